// Progress output on a terminal, in a pipe and as JSON, and the response to Ctrl-C.
import { describe, expect, it, vi } from "vitest";
import type { Io } from "../../src/cli/terminal/io.ts";
import { whileReading } from "../../src/cli/terminal/status-line.ts";
import { displayWidth } from "../../src/core/model/display-width.ts";
import type { RunEvent } from "../../src/core/model/run/event.ts";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { cliMessages } from "../../src/report/cli-messages.ts";
import {
  reduceStatusLine,
  formatStatusLine,
  noPhase,
  statusLineMessages,
} from "../../src/report/text/runs/status-line.ts";
import { anyCount, catalogPattern, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { expiredMaster, renewal } from "../support/operator.ts";

const redraw = "\r\u001b[K";

const restart: readonly RunEvent[] = [
  { type: "phase-started", phase: "restart", steps: 3 },
  { type: "process", consumer: "kube-apiserver", state: "stopping" },
];

function stateAfter(events: readonly RunEvent[]) {
  return events.reduce(reduceStatusLine, noPhase);
}

/** Returns the text that remains visible after all redrawn lines are erased. */
function seen(out: string): string {
  return out
    .split("\n")
    .map((line) => line.slice(line.lastIndexOf(redraw) + (line.includes(redraw) ? redraw.length : 0)))
    .join("\n");
}

describe("the progress line", () => {
  it("shows the phase, the step, the elapsed seconds and what it is waiting for", () => {
    const elapsedMs = 12_900;
    expect(formatStatusLine(stateAfter(restart), { lang: "en", width: 80, elapsedMs })).toBe(
      "[restart] step 1 of 3, 12 s, waiting for kube-apiserver",
    );
    expect(formatStatusLine(stateAfter(restart), { lang: "zh", width: 80, elapsedMs })).toBe(
      "[restart] 第 1/3 步，12 秒，等待 kube-apiserver",
    );
    const healthy: RunEvent = { type: "process", consumer: "kube-apiserver", state: "well" };
    expect(formatStatusLine(stateAfter([...restart, healthy]), { lang: "en", width: 80, elapsedMs })).toBe(
      "[restart] step 1 of 3, 12 s",
    );
  });

  it("shows that nodes are being read after one second, and leaves no output behind", async () => {
    vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
    let out = "";
    let now = 0;
    const io = {
      lang: "en",
      width: 60,
      hasColor: true,
      now: () => now,
      out: (text: string) => (out += text),
    };
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion
    const answer = whileReading(io as unknown as Io, async (onWait) => {
      now = 900;
      vi.advanceTimersByTime(900);
      expect(out).toBe("");
      now = 3100;
      vi.advanceTimersByTime(2200);
      expect(out).toContain("reading the current state, 3 s");
      onWait("m1 etcd");
      expect(out).toContain("reading the current state, 3 s, waiting for m1 etcd");
      return 7;
    });
    expect(await answer).toBe(7);
    expect(seen(`${out}\n`)).toBe("\n");
    vi.useRealTimers();
  });

  it.each(["en", "zh"] as const)("never fills the last column of a terminal: %s", (lang) => {
    for (let width = 1; width < 70; width++) {
      const line = formatStatusLine(stateAfter(restart), { lang, width, elapsedMs: 0 });
      expect(displayWidth(line)).toBeLessThan(width);
    }
  });

  it("is redrawn on a terminal and erased at the end, leaving the same output as in a pipe", async () => {
    const args = (root: string): readonly string[] => [...renewal, "--root", root];
    const terminal = await runCli(args(expiredMaster()), { width: 60, hasColor: true });
    expect(terminal.code).toBe(0);
    const { step, comma, seconds } = statusLineMessages.en;
    const stepCounter = catalogPattern(step, anyCount, anyCount);
    expect(terminal.out).toMatch(
      regex`${redraw}\[replace\] ${stepCounter}${comma}${catalogPattern(seconds, anyCount)}`,
    );
    const left = seen(terminal.out);
    expect(left).not.toMatch(stepCounter);
    const steady = (text: string): readonly string[] =>
      text.match(/^\[(?:back-up|stage|replace|issue)\] \d+/gm) ?? [];
    for (const plain of [{ width: 60 }, {}]) {
      const { out, code } = await runCli(args(expiredMaster()), plain);
      expect(code).toBe(0);
      expect(out).not.toContain("\r");
      expect(steady(left)).toEqual(steady(out));
    }
  });

  it("does not affect -o json", async () => {
    const { out } = await runCli([...renewal, "-o", "json", "--root", expiredMaster()], {
      width: 60,
      hasColor: true,
    });
    expect(out).not.toContain("\r");
    for (const line of out.trim().split("\n")) expect(JSON.parse(line)).toHaveProperty("type");
  });
});

describe("the first Ctrl-C", () => {
  it("is acknowledged immediately, and followed by the outcome", async () => {
    const controller = new AbortController();
    const aborting = runCli([...renewal, "--root", expiredMaster()], { signal: controller.signal });
    controller.abort("SIGINT");
    const { code, err } = await aborting;
    expect(code).toBe(130);
    expect(err).toMatch(regex`${cliEn.failedAbandoned}|${en.errors.interrupted({ signal: "SIGINT" })}`);
  });

  it("explains what a second one does", async () => {
    const lines = (["en", "zh"] as const).map((lang) => `${cliMessages(lang).stopping("SIGINT")}\n`);
    await expect(lines.join("")).toMatchFileSnapshot("golden/stopping.txt");
  });
});

describe("the closing line", () => {
  it("reports where the run was verified", async () => {
    const { done } = cliMessages("en");
    const lines = [
      done({ issued: 2, files: 3 }, "r", { isLive: true, isCluster: false }),
      done({ issued: 2, files: 3 }, "r", { isLive: false, isCluster: false }),
      done({ issued: 2, files: 3 }, "r", { isLive: true, isCluster: true }),
      done({ issued: 0, files: 0 }, "r", { isLive: true, isCluster: false }),
    ];
    expect(new Set(lines).size).toBe(lines.length);
    await expect(`${lines.join("\n")}\n`).toMatchFileSnapshot("golden/closing-lines.en.txt");
  });
});
