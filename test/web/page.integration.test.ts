// The dashboard of `perennial serve` in a real browser, served by the daemon's HTTP server with its security
// headers.
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join, resolve } from "node:path";
import { hashSync } from "bcryptjs";
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import type { RenewalPolicy } from "../../src/core/model/cluster/renewal-policy.ts";
import { type RunningHttp, startHttp } from "../../src/daemon/http/start-http.ts";
import type { Log } from "../../src/daemon/log.ts";
import type { Service } from "../../src/daemon/service.ts";
import { type Simulated, simulated } from "../daemon/simulated.ts";
import { startBrowser } from "../support/browser.ts";
import { freshFolder } from "../support/fixtures.ts";
import { createMemoryStore } from "../support/memory-store.ts";
import { needs } from "../support/prerequisites.ts";
import { type FakeService, createFakeService, planDigest, planId, runId } from "./fake-service.ts";

const root = resolve(import.meta.dirname, "../..");
const axe = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");

interface Shown {
  readonly service: FakeService;
  readonly http: RunningHttp;
}

describe("the dashboard", needs("chromium", "cjk-fonts"), () => {
  let folder: string;
  let browser: Browser;
  let page: Page;
  let cleanups: (() => Promise<void>)[] = [];
  /** Browser errors, including content security policy violations. */
  let browserErrors: string[] = [];

  beforeAll(async () => {
    folder = join(freshFolder(), "web");
    const program = `import { bundlePage } from ${JSON.stringify(join(root, "scripts/bundle-page.mjs"))}; await bundlePage(${JSON.stringify(folder)});`;
    execFileSync(process.execPath, ["--input-type=module", "-e", program]);
    browser = await startBrowser();
    // All tests share one page. Each has its own server and origin, so no state carries over. Reduced motion avoids
    // redrawing spinners at 60 fps.
    page = await browser.newPage({ locale: "en-US", reducedMotion: "reduce", colorScheme: "light" });
    page.setDefaultTimeout(60_000);
    page.on("pageerror", (error) => browserErrors.push(String(error)));
    page.on("console", (message) => {
      // Tests that stop the daemon cause load failures, and assert on the page instead.
      if (message.type() === "error" && !message.text().startsWith("Failed to load resource"))
        browserErrors.push(message.text());
    });
  });
  afterAll(() => browser.close());
  afterEach(async () => {
    await page.goto("about:blank");
    for (const cleanup of cleanups) await cleanup();
    cleanups = [];
    const errors = browserErrors;
    browserErrors = [];
    expect(errors).toEqual([]);
  });

  async function show(path: string, width = 1440): Promise<Shown> {
    const service = createFakeService();
    const http = await serve(service, "127.0.0.1:0");
    await page.setViewportSize({ width, height: 900 });
    await page.goto(http.url + path);
    await page.locator("h1").waitFor();
    await expect.poll(() => page.locator("[aria-busy=true]").count()).toBe(0);
    return { service, http };
  }

  async function serve(
    service: Service,
    listen: string,
    webConfig: string | null = null,
  ): Promise<RunningHttp> {
    const log: Log = (level, event, fields) => {
      if (level === "error") browserErrors.push(`${event} ${JSON.stringify(fields)}`);
    };
    const options = { listen, page: folder, localUser: "wei", webConfig, log };
    // Tests replace methods of the service later, so the server must not get a copy.
    const http = await startHttp(
      async () => Object.assign(service, { store: createMemoryStore(log) }),
      options,
    );
    cleanups.push(() => http.close());
    return http;
  }

  const headline = (): Promise<string> => page.locator("h1").innerText();
  const query = (): string => new URL(page.url()).search;
  const rows = (): Promise<readonly string[]> => page.locator(".which > a").allInnerTexts();

  it("lists down clusters first, with a button and no command, and names them in the tab title", async () => {
    await show("/");
    expect(await headline()).toBe("pay-prod is down, 3 more need attention");
    expect(await page.title()).toBe("pay-prod is down, 3 more need attention · Perennial");
    expect(await page.locator(".group h2").allInnerTexts()).toEqual([
      "Down 1",
      "Needs attention 3",
      "In progress 1",
      "Unreachable 1",
      "Healthy 4",
    ]);
    const first = page.locator(".row").first();
    expect(await first.locator("code").count()).toBe(0);
    await first.getByRole("link", { name: "Review and renew pay-prod" }).click();
    await expect.poll(() => page.url()).toContain(`/plans/${planId}`);
  });

  it("plans an operation with the chosen names and options", async () => {
    const { service, http } = await show("/");
    const { cluster } = service;
    const offer = {
      operation: "rotate",
      names: ["ca", "sa"],
      options: ["restartWorkloads", "acceptOutage", "ignore"],
      role: "admin",
    } as const;
    service.cluster = (id, lang) => ({ ...cluster(id, lang)!, operations: { offered: [offer], plans: [] } });
    await page.goto(`${http.url}/clusters/pay-prod`);
    await page.getByRole("button", { name: "Rotate keys" }).click();
    await page.getByLabel("sa", { exact: true }).check();
    await page.getByLabel("--restart-workloads").check();
    await page.getByLabel("--ignore").fill(" node/w1，node/w2 ");
    await page.getByRole("button", { name: "Create plan" }).click();
    await page.waitForURL(`**/plans/${planId}`);
    expect(service.requests).toEqual([
      'plan {"operation":"rotate","restartWorkloads":true,"ignore":["node/w1","node/w2"],"names":["sa"]} for pay-prod by wei',
    ]);
  });

  it("exports the history of the chosen user", async () => {
    await show("/history");
    await page.getByLabel("User", { exact: true }).fill("wei");
    await page.getByRole("button", { name: "Filter" }).click();
    await page.locator('a[download][href*="user=wei"]').waitFor();
    const [download] = await Promise.all([
      page.waitForEvent("download"),
      page.getByRole("link", { name: "Export" }).click(),
    ]);
    expect([query(), download.suggestedFilename()]).toEqual(["?user=wei", "perennial-history.jsonl"]);
  });

  it("keeps the range, sort order and selected months in the URL", async () => {
    await show("/");
    await page.getByRole("button", { name: "3 months" }).click();
    await page.getByRole("button", { name: "Name" }).click();
    expect(query()).toBe("?range=90&order=name");
    expect((await rows()).slice(0, 2)).toEqual(["billing-dev", "ci-runners"]);
    await page.getByRole("button", { name: "1 year" }).click();
    await page.locator(".axis a").last().click();
    await expect.poll(() => rows()).toEqual(["edge-hz", "shop-prod"]);
    await page.reload();
    await expect.poll(() => rows()).toEqual(["edge-hz", "shop-prod"]);
    await page.getByRole("link", { name: "Show all" }).click();
    await expect.poll(async () => (await rows()).length).toBe(10);
  });

  it("filters by labels, and keeps them in the URL", async () => {
    await show("/");
    await page.getByRole("link", { name: "env=prod" }).first().click();
    await expect.poll(() => rows()).toEqual(["pay-prod", "shop-prod"]);
    await page.getByRole("link", { name: "site=sh" }).click();
    await page.reload();
    await expect.poll(() => headline()).toBe("1 cluster with env=prod, site=sh");
    expect(await rows()).toEqual(["pay-prod"]);
    await page.getByRole("link", { name: "Show all" }).click();
    await expect.poll(async () => (await rows()).length).toBe(10);
  });

  it("groups invalid, stale and unknown clusters apart from healthy ones, with the age of their scan", async () => {
    const { service } = await show("/");
    const overview = service.overview("en");
    const healthy = overview.clusters.at(-1)!;
    const clusters = [
      { ...healthy, id: "a", status: "invalid", standing: "unreachable" },
      { ...healthy, id: "b", status: "stale", readAt: Date.now() - 3 * 86_400_000 },
      { ...healthy, id: "c", status: "unknown", readAt: null },
      healthy,
    ];
    Object.assign(service, { overview: () => ({ ...overview, clusters }) });
    await page.reload();
    await expect
      .poll(() => page.locator(".group h2").allInnerTexts())
      .toEqual(["Invalid file 1", "Stale 1", "Unknown 1", "Healthy 1"]);
    expect(await page.locator(".scan-age").nth(1).innerText()).toBe("scanned 3 days ago");
  });

  it("shows why automatic renewals are paused, and acknowledges the failure", async () => {
    const { service } = await show("/");
    const overview = service.overview("en");
    const listPausing = (): readonly string[] => (service.requests.length === 0 ? ["edge-hz"] : []);
    Object.assign(service, { overview: () => ({ ...overview, pausedBy: listPausing() }) });
    service.emit({ kind: "cluster", id: "edge-hz" });
    await page.getByText("paused, because a run of edge-hz failed").waitFor();
    expect(await findViolationsInBothThemes(page)).toEqual([]);
    await page.getByRole("button", { name: "Acknowledge and continue" }).click();
    await expect.poll(() => page.locator(".note").count()).toBe(0);
    expect(service.requests).toEqual(["acknowledge edge-hz by wei"]);
  });

  it("explains that a cancelled run was removed", async () => {
    const { service } = await show(`/runs/${runId}`);
    Object.assign(service, { run: async () => null });
    service.emit({ kind: "run", id: runId });
    await expect.poll(() => headline()).toBe("Run not found");
  });

  /** Serves a real daemon with simulated clusters. */
  async function serveDaemon(
    policy: Partial<RenewalPolicy> = {},
  ): Promise<Simulated & { url: string; plan: string }> {
    const daemon = await simulated(12, ({ source }) => ({
      source: {
        ...source,
        list: async () =>
          (await source.list()).map((file) => ({ ...file, policy: { ...file.policy, ...policy } })),
      },
    }));
    const { url } = await serve(daemon.service, "127.0.0.1:0");
    cleanups.push(daemon.close);
    const state = policy.leaves === "alone" ? "approved" : "waiting";
    return { ...daemon, url, plan: daemon.service.plans("en").find((one) => one.state === state)!.id };
  }

  it("shows the end of a rejection, and withdraws it", async () => {
    const { url, plan, service } = await serveDaemon();
    await page.goto(`${url}/plans/${plan}`);
    await page.getByRole("textbox", { name: "Ticket or reason" }).fill("not this week");
    await page.getByRole("button", { name: "Reject" }).click();
    await page.getByText(/Rejected until Mar \d+, 2031/).waitFor();
    await page.getByText("not this week").waitFor();
    await page.getByRole("button", { name: "Withdraw rejection" }).click();
    await page.getByRole("button", { name: "Approve and start" }).waitFor();
    expect((await service.plan(plan, "en"))?.state).toBe("waiting");
  });

  it("starts an automatically approved plan before its window", async () => {
    const windows = [{ days: [6], from: 120, to: 300, zone: "UTC" }];
    const { url, plan, service } = await serveDaemon({ leaves: "alone", windows });
    await page.goto(`${url}/plans/${plan}`);
    await page.getByText("Approved by the renewal policy").waitFor();
    await page.getByRole("button", { name: "Approve and start" }).click();
    await page.getByRole("link", { name: "View progress" }).waitFor();
    expect(await service.plan(plan, "en")).toMatchObject({ state: "running", answeredBy: "wei" });
  });

  it("reports a database outage, and not an unresponsive daemon", async () => {
    const { url, plan, setDatabaseDown } = await serveDaemon();
    setDatabaseDown(true);
    for (const path of ["/history", `/plans/${plan}`, `/runs/${runId}`]) {
      await page.goto(url + path);
      await page.locator(".void").getByRole("alert").getByText("connection refused").waitFor();
    }
    await page.goto(url);
    await page.locator(".note").getByText("The last known state is shown").waitFor();
    expect(await rows()).toHaveLength(12);
    // The server logs each failed request.
    browserErrors = browserErrors.filter((text) => !text.includes("connection refused"));
  });

  it("searches clusters and certificates, and opens a result", async () => {
    await show("/plans");
    await page.getByRole("searchbox").fill("data-lake.int");
    await expect.poll(() => rows()).toEqual(["data-lake"]);
    expect(query()).toBe("?find=data-lake.int");
    expect(await page.locator("mark").innerText()).toBe("data-lake.int");
    expect(await findViolationsInBothThemes(page)).toEqual([]);
    await page.locator(".hit a").click();
    await page.locator(".details").waitFor();
    expect(new URL(page.url()).pathname + query()).toBe("/clusters/data-lake?open=apiserver");
    expect(await page.locator(".details").innerText()).toContain("data-lake.internal");
    // A healthy cluster also offers a rescan, to show manual changes.
    await page.getByRole("button", { name: "Scan now data-lake" }).waitFor();
  });

  it("shows which node serves a certificate that differs from the stored one", async () => {
    await show("/clusters/shop-prod");
    const drifted = page.locator(".branch", { has: page.locator(".differs") });
    expect(await drifted.locator(".certificate b").innerText()).toBe("apiserver");
    expect(await drifted.locator(".cell").last().locator(".line").allInnerTexts()).toEqual([
      "m2 kube-apiserver :6443 serves the old certificate, which expires in 9 days",
      "m1 m3 kube-apiserver :6443",
    ]);
    expect(await page.locator(".findings code").allInnerTexts()).toEqual([
      "perennial renew apiserver -f shop-prod.yaml",
    ]);
  });

  it("approves a plan once, after the required confirmation", async () => {
    const { service } = await show(`/plans/${planId}`);
    const approve = page.getByRole("button", { name: "Approve and start" });
    await approve.click();
    expect(service.requests).toEqual([]);
    await page.getByRole("checkbox").check();
    await page.getByRole("textbox", { name: "Ticket or reason" }).fill("INC-7");
    await approve.click();
    await page.getByRole("link", { name: "View progress" }).waitFor();
    expect(service.requests).toEqual(["approve now INC-7 true by wei"]);
    expect(await page.locator(".answer-box").innerText()).toContain("Approved by wei");
  });

  it("approves a plan for the selected maintenance window", async () => {
    const { service } = await show(`/plans/${planId}`);
    await page.getByRole("radio", { name: "Sat, 02:00–05:00" }).check();
    await page.getByRole("checkbox").check();
    await page.locator(".answer-box").getByRole("button", { name: "Approve" }).click();
    await expect.poll(() => service.requests).toEqual(["approve 1798000000000  true by wei"]);
  });

  it("redirects a digest-only link to the plan's URL", async () => {
    await show(`/plans/${planDigest}`);
    await expect.poll(() => page.url()).toContain(`/plans/${planId}`);
    await page.getByText("sha256:5f0c1d7a…b2a1").waitFor();
  });

  it("rejects a plan with a reason", async () => {
    const { service } = await show(`/plans/${planId}`);
    await page.getByRole("textbox", { name: "Ticket or reason" }).fill("not before the release");
    await page.getByRole("button", { name: "Reject" }).click();
    await page.getByText("Rejected by wei").waitFor();
    expect(service.requests).toEqual(["reject not before the release by wei"]);
  });

  it("follows a run, announces finished steps, and offers a rollback at the end", async () => {
    const { service } = await show(`/runs/${runId}`);
    expect(await headline()).toBe("edge-hz: in progress on m3, 3 of 3");
    expect(await page.locator(".way code").innerText()).toBe("kill -INT 4242");
    expect(await page.locator(".way small").innerText()).toBe("Run this command on ops-1.");
    expect(await page.locator(".log div").first().innerText()).toContain("[check] etcd");
    const third = page.locator(".run-grid tbody tr").nth(2);
    await expect.poll(() => third.locator(".live").allInnerTexts()).toContain("kube-apiserver");
    service.step();
    await expect.poll(() => page.locator("[role=status]").innerText()).toBe("m3: restart completed");
    service.step();
    await expect.poll(() => headline()).toBe("edge-hz: completed and verified");
    expect(await page.locator(".way code").innerText()).toBe(`perennial rollback ${runId} -f edge-hz.yaml`);
    await page.getByRole("button", { name: "Roll back…" }).click();
    expect(await findViolationsInBothThemes(page)).toEqual([]);
    await page.getByRole("button", { name: "Confirm rollback" }).click();
    await expect.poll(() => service.requests).toEqual([`undo ${runId} by wei`]);
  });

  it("does not reorder rows while the pointer is over the list", async () => {
    const { service } = await show("/");
    const before = await rows();
    await page.locator("#c-data-lake").hover();
    service.expire("ci-runners");
    await expect.poll(() => headline()).toBe("pay-prod and ci-runners are down, 3 more need attention");
    expect(await rows()).toEqual(before);
    await page.mouse.move(2, 2);
    await expect.poll(async () => (await rows()).slice(0, 2)).toEqual(["pay-prod", "ci-runners"]);
  });

  it("switches to Chinese on request, and records the language in the URL", async () => {
    await show("/");
    await page.getByRole("button", { name: "中文" }).click();
    await expect.poll(() => headline()).toBe("pay-prod 不可用，另有 3 个需要处理");
    expect(query()).toBe("?lang=zh");
    expect(await page.locator("html").getAttribute("lang")).toBe("zh-CN");
    await page.getByRole("link", { name: "历史" }).click();
    await expect.poll(() => headline()).toBe("历史");
    expect(await page.locator("td").allInnerTexts()).toContain("续期，wei 批准");
  });

  it("can be used with the keyboard alone", async () => {
    await show("/");
    await page.keyboard.press("j");
    await page.keyboard.press("j");
    await page.keyboard.press("Enter");
    await expect.poll(() => headline()).toContain("shop-prod");
    await page.keyboard.press("Escape");
    await expect.poll(() => headline()).toContain("pay-prod is down");
    await page.keyboard.press("/");
    await page.keyboard.type("edge");
    await expect.poll(() => rows()).toEqual(["edge-hz"]);
    await page.keyboard.press("Escape");
    await expect.poll(async () => (await rows()).length).toBe(10);
    await page.keyboard.press("g");
    await page.keyboard.press("h");
    await expect.poll(() => headline()).toBe("History");
    await page.keyboard.press("?");
    await page.getByRole("dialog").waitFor();
    await page.keyboard.press("Escape");
    await expect.poll(() => page.getByRole("dialog").count()).toBe(0);
    expect(await headline()).toBe("History");
  });

  it("approves, follows and rolls back a run with the keyboard alone", async () => {
    const { service } = await show("/");
    const { keyboard } = page;
    /** Presses Tab until the control has focus, as a screen reader user would. */
    const tabTo = async (name: string): Promise<void> => {
      for (let step = 0; step < 60; step += 1) {
        await keyboard.press("Tab");
        const focused = await page.evaluate<string>(
          "(document.activeElement.labels?.[0] ?? document.activeElement).textContent",
        );
        if (focused.trim().startsWith(name)) return;
      }
      throw new Error(`${name} cannot be reached`);
    };
    await tabTo("Review and renew");
    await keyboard.press("Enter");
    await expect.poll(() => headline()).toContain("pay-prod: Renew");
    await tabTo("etcd may stop");
    await keyboard.press("Space");
    await tabTo("Approve and start");
    await keyboard.press("Enter");
    await page.getByText("Approved by wei").waitFor();
    await tabTo("View progress");
    await keyboard.press("Enter");
    await expect.poll(() => headline()).toBe("edge-hz: in progress on m3, 3 of 3");
    service.step();
    service.step();
    await expect.poll(() => headline()).toBe("edge-hz: completed and verified");
    await tabTo("Roll back…");
    await keyboard.press("Enter");
    await tabTo("Confirm rollback");
    await keyboard.press("Enter");
    await expect.poll(() => service.requests).toEqual(["approve now  true by wei", `undo ${runId} by wei`]);
  });

  it("keeps the focus when the content changes", async () => {
    const { service } = await show("/");
    await page.locator("#c-ci-runners").focus();
    service.expire("ci-runners");
    await expect.poll(() => headline()).toContain("ci-runners");
    expect(await page.evaluate("document.activeElement.id")).toBe("c-ci-runners");
  });

  it("shows why an action was refused next to its control", async () => {
    const { service } = await show("/");
    await page.getByRole("button", { name: "Review plan tke-global" }).click();
    const error = page.locator(".row", { hasText: "tke-global" }).getByRole("alert");
    await expect.poll(() => error.innerText()).toContain(runId);
    expect(service.requests).toEqual(["plan tke-global by wei"]);
  });

  it("shows the age of its data while the daemon is down, and resumes when it is back", async () => {
    const { service, http } = await show("/");
    await http.close();
    await page.getByText("The daemon is not responding. The clusters are not affected").waitFor();
    expect(await rows()).toHaveLength(10);
    expect(await findViolationsInBothThemes(page)).toEqual([]);
    service.expire("ci-runners");
    await serve(service, new URL(http.url).host);
    await expect.poll(() => headline()).toContain("ci-runners");
    await expect.poll(() => page.locator(".note").count()).toBe(0);
  });

  it("requires a login if the daemon has users, and hides forbidden actions from viewers", async () => {
    const file = join(freshFolder(), "web.yaml");
    writeFileSync(
      file,
      `basic_auth_users: { li: "${hashSync("right", 4)}" }\nperennial_roles: { li: viewer }\n`,
    );
    const http = await serve(createFakeService(), "127.0.0.1:0", file);
    await page.goto(`${http.url}/plans/${planId}`);
    await page.getByLabel("User").fill("li");
    expect(await findViolationsInBothThemes(page)).toEqual([]);
    await page.getByLabel("Password").fill("wrong");
    await page.keyboard.press("Enter");
    await page.getByRole("alert").waitFor();
    await page.getByLabel("Password").fill("right");
    await page.keyboard.press("Enter");
    await page.getByText("Only an approver or an admin").waitFor();
    expect(await page.getByRole("button", { name: "Approve" }).count()).toBe(0);
    await page.getByRole("button", { name: "Log out" }).click();
    await page.getByLabel("Password").waitFor();
  });

  it("explains how to add the first cluster, and reports an unknown cluster", async () => {
    await show("/clusters/nothing");
    await page.getByRole("alert").waitFor();
    await page.route("**/api/overview*", async (route) => {
      const answer = await route.fetch();
      const overview = (await answer.json()) as object;
      await route.fulfill({ response: answer, json: { ...overview, clusters: [] } });
    });
    await page.goto(new URL("/", page.url()).href);
    await expect.poll(() => headline()).toBe("No clusters yet");
    expect(await findViolationsInBothThemes(page)).toEqual([]);
    expect(await page.locator(".void code").allInnerTexts()).toEqual([
      "/etc/perennial/clusters",
      "perennial init -o /etc/perennial/clusters/prod.yaml",
    ]);
  });

  const paths = [
    "/",
    "/clusters/shop-prod?open=apiserver",
    "/plans",
    `/plans/${planId}`,
    "/runs",
    `/runs/${runId}`,
    "/history",
  ];

  it.each(paths)("fits phones and wide screens, with no serious axe violations: %s", async (path) => {
    const wide = { width: 1920, height: 900 };
    const narrow = { width: 360, height: 800 };
    await show(path, wide.width);
    const widthOf = (): Promise<number> => page.evaluate<number>("document.documentElement.scrollWidth");
    const seen = [await widthOf()];
    const violations = await findViolations(page);
    await page.getByRole("button", { name: "Dark" }).click();
    await page.setViewportSize(narrow);
    seen.push(await widthOf());
    violations.push(...(await findViolations(page)));
    await page.getByRole("button", { name: "中文" }).click();
    await page.getByRole("link", { name: "集群" }).first().waitFor();
    seen.push(await widthOf());
    await page.setViewportSize(wide);
    seen.push(await widthOf());
    expect({ violations, seen }).toEqual({ violations: [], seen: [1920, 360, 360, 1920] });
  });

  it("collapses a long list of names, but not a long reason", async () => {
    const { service, http } = await show("/");
    const view = service.cluster("edge-hz", "en")!;
    const findings = [
      { summary: "its key is not known here; ".repeat(20), names: "" },
      { summary: "20 certificates expired", names: "m1/apiserver, ".repeat(20) },
    ].map(({ summary, names }) => ({
      code: "node-unreachable" as const,
      severity: "critical" as const,
      sentence: `${summary} ${names}`,
      summary,
      names,
      next: [],
      actions: [],
    }));
    Object.assign(service, { cluster: () => ({ ...view, findings }) });
    await page.goto(`${http.url}/clusters/edge-hz`);
    await page.getByText("Show list").first().waitFor();
    expect(await page.getByText("its key is not known").isVisible()).toBe(true);
    expect(await page.getByText("m1/apiserver, ").isVisible()).toBe(false);
  });
});

interface Violation {
  readonly impact: string;
  readonly id: string;
  readonly at: string;
}

async function findViolationsInBothThemes(page: Page): Promise<Violation[]> {
  const violations: Violation[] = [];
  for (const theme of ["dark", "light"]) {
    await page.evaluate(`document.documentElement.dataset.theme = "${theme}"`);
    violations.push(...(await findViolations(page)));
  }
  return violations;
}

async function findViolations(page: Page): Promise<Violation[]> {
  if (!(await page.evaluate<boolean>("'axe' in window"))) await page.evaluate(axe);
  const found = await page.evaluate<readonly Violation[]>(
    `axe.run({ resultTypes: ["violations"] }).then(({ violations }) =>
      violations.map(({ impact, id, nodes }) => ({ impact, id, at: nodes.map(({ target }) => target).join() })))`,
  );
  return found.filter(({ impact }) => impact === "serious" || impact === "critical");
}
