// Measures how long the dashboard blocks the browser's main thread with hundreds of clusters. Requires Chromium.
// It uses CPU time from Chromium's tracing, which other load on the machine hardly affects.
import { setTimeout as sleep } from "node:timers/promises";
import type { Browser, Page } from "playwright-core";
import { locateProgram } from "../../scripts/programs.mjs";
import { summarizeMetrics, waitUntilIdle, withSimulatedDaemon } from "../support/simulated-daemon.ts";

export const interactionNames = ["scroll", "search", "range"] as const;
export type Interaction = (typeof interactionNames)[number];

/** The CPU milliseconds of the main-thread tasks that took at least 1 ms. */
interface TaskTimes {
  readonly longest: number;
  /** The 95th percentile. */
  readonly usual: number;
}

export interface BrowserResult {
  readonly clusters: number;
  readonly certificates: number;
  readonly tasks: Readonly<Record<Interaction, TaskTimes>>;
}

interface TraceEvent {
  readonly name: string;
  readonly pid: number;
  readonly tid: number;
  /** CPU time in microseconds. */
  readonly tdur?: number;
  readonly args: { readonly name?: string };
}

async function scroll(page: Page): Promise<void> {
  await page.mouse.move(700, 500);
  for (let turn = 0; turn < 40; turn += 1) {
    await page.mouse.wheel(0, 120);
    await sleep(16);
  }
}

async function search(page: Page): Promise<void> {
  await page.getByRole("searchbox").pressSequentially("edge", { delay: 120 });
  await sleep(600);
  await page.keyboard.press("Escape");
  await sleep(300);
}

async function changeRange(page: Page): Promise<void> {
  for (const name of ["3 months", "10 years", "1 year"]) {
    await page.getByRole("button", { name, exact: true }).click();
    await sleep(300);
  }
}

export async function measureBrowser(): Promise<readonly BrowserResult[] | null> {
  const executablePath = locateProgram("chromium");
  if (executablePath === null) return null;
  const { chromium } = await import("playwright-core");
  const browser = await chromium.launch({ executablePath });
  try {
    return [await measureDashboard(browser, 200), await measureDashboard(browser, 600)];
  } finally {
    await browser.close();
  }
}

function measureDashboard(browser: Browser, clusters: number): Promise<BrowserResult> {
  return withSimulatedDaemon(clusters, async ({ url }) => {
    const page = await browser.newPage({ locale: "en-US", viewport: { width: 1440, height: 900 } });
    await page.goto(url);
    await waitUntilIdle(url);
    const { certificates } = await summarizeMetrics(url);
    const tasks = {
      scroll: await trace(browser, page, scroll),
      search: await trace(browser, page, search),
      range: await trace(browser, page, changeRange),
    };
    await page.close();
    return { clusters, certificates, tasks };
  });
}

async function trace(
  browser: Browser,
  page: Page,
  interact: (page: Page) => Promise<void>,
): Promise<TaskTimes> {
  await page.evaluate("scrollTo(0, 0)");
  await sleep(500);
  await browser.startTracing(page, { categories: ["toplevel"] });
  await interact(page);
  const { traceEvents } = JSON.parse((await browser.stopTracing()).toString()) as {
    traceEvents: TraceEvent[];
  };
  const threadId = ({ pid, tid }: TraceEvent): string => `${pid} ${tid}`;
  const mainThreads = new Set(
    traceEvents
      .filter(({ name, args }) => name === "thread_name" && args.name === "CrRendererMain")
      .map(threadId),
  );
  const times = traceEvents
    .filter((event) => event.name === "ThreadControllerImpl::RunTask" && mainThreads.has(threadId(event)))
    .map(({ tdur = 0 }) => Math.round(tdur / 100) / 10)
    .filter((ms) => ms >= 1)
    .toSorted((a, b) => b - a);
  return { longest: times[0] ?? 0, usual: times[Math.floor(times.length / 20)] ?? 0 };
}
