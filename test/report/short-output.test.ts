// The short and the verbose form of a plan and a run. After changing a message, update the golden files with `vitest -u`.
//
// The fixture was recorded from `lab up --hosts 3 --workers 1`, with `plan --out` and `-o json`: `outage` after `lab expire`, and
// `rolling` with `--all` on the healthy lab.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { brotliDecompressSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { confirmReconstructed } from "../../src/cli/operation/confirm.ts";
import type { Io } from "../../src/cli/terminal/io.ts";
import { displayWidth } from "../../src/core/model/display-width.ts";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import type { RunEvent } from "../../src/core/model/run/event.ts";
import { parsePlan } from "../../src/core/plan/common/parse-plan.ts";
import { en } from "../../src/report/catalog/en.ts";
import type { Language } from "../../src/report/language.ts";
import { renderPlan } from "../../src/report/text/plans/plan-text.ts";
import { renderShortPlan } from "../../src/report/text/plans/short-plan.ts";
import { formatProgressLine } from "../../src/report/text/runs/events-text.ts";
import { createShortProgress } from "../../src/report/text/runs/short-progress.ts";
import { anyValue, messagePattern } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { fixture } from "../support/fixtures.ts";

type TimedEvent = RunEvent & { readonly at?: number };
type Order = "outage" | "rolling";

const recorded = JSON.parse(
  brotliDecompressSync(
    readFileSync(join(import.meta.dirname, "../fixtures/lab-renewals.json.br")),
  ).toString(),
) as Record<Order, { readonly plan: unknown; readonly events: readonly TimedEvent[] }>;
const stateDirectory = "/var/lib/perennial/clusters/lab";
const screen = {
  color: false,
  width: 100,
  stateDirectory,
  targetArgs: ["-f", "cluster.yaml"],
  next: "perennial renew -f cluster.yaml",
};

function recordedPlan(order: Order): Plan {
  return parsePlan(order, Buffer.from(JSON.stringify(recorded[order].plan)));
}

function replay(events: readonly TimedEvent[], lang: Language = "en", isVerbose = false): string {
  let at = 0;
  const options = { lang, stateDirectory, now: () => at };
  const progress = createShortProgress({ ...options, isVerbose });
  const lines = events.flatMap((event) => {
    at = event.at ?? at;
    return progress.linesFor(event);
  });
  return lines.map((line) => `${formatProgressLine(line)}\n`).join("");
}

/** Returns the recorded events up to and including the first one that matches. */
function until(order: Order, isLast: (event: RunEvent) => boolean): readonly TimedEvent[] {
  const { events } = recorded[order];
  return events.slice(0, events.findIndex(isLast) + 1);
}

describe.each([
  ["outage", "en"],
  ["outage", "zh"],
  ["rolling", "en"],
  ["rolling", "zh"],
] as const)("%s order (%s)", (order, lang) => {
  const golden = (name: string): string => `golden/${order}-${name}.${lang}.txt`;

  it("matches the golden files", async () => {
    const plan = recordedPlan(order);
    const { events } = recorded[order];
    await expect(renderShortPlan(plan, { ...screen, lang })).toMatchFileSnapshot(golden("plan"));
    await expect(renderPlan(plan, { ...screen, lang })).toMatchFileSnapshot(golden("plan-verbose"));
    await expect(replay(events, lang)).toMatchFileSnapshot(golden("run"));
    await expect(replay(events, lang, true)).toMatchFileSnapshot(golden("run-verbose"));
  });

  it("fits the plan for three control-plane nodes and a worker in 40 lines of 100 columns", () => {
    const lines = renderShortPlan(recordedPlan(order), { ...screen, lang })
      .trimEnd()
      .split("\n");
    expect(lines.length).toBeLessThanOrEqual(40);
    expect(lines.filter((line) => displayWidth(line) > 100)).toEqual([]);
    expect(lines.at(-1)).toContain(screen.next);
  });
});

it.each(["outage", "rolling"] as const)("accounts for every staged file and times the run (%s)", (order) => {
  for (const isVerbose of [false, true]) {
    const text = replay(recorded[order].events, "en", isVerbose);
    const replaced = [...text.matchAll(/(\d+) files? replaced/g)].reduce(
      (sum, [, count]) => sum + Number(count),
      0,
    );
    expect(text).toContain(`[stage] ${en.runs.events.phases.stage(replaced, 0)}`);
    expect(text).toMatch(/^\[verify\] .*\d s\)?$/m);
    expect(text).toMatch(/\[renew\] run finished in [\d.]+ s\n$/);
    expect(text).not.toMatch(/\[(?:swap|prove|gate)\]/);
  }
});

it.each(["en", "zh"] as const)(
  "shows the summary above the prompt on a terminal of 80 by 24 (%s)",
  (lang) => {
    const { next: _, ...options } = { ...screen, lang, width: 80 };
    const plan = recordedPlan("outage");
    const [summary = ""] = renderShortPlan(plan, options).split("\n\n");
    const text = renderShortPlan(plan, { ...options, isAsked: true });
    const lines = text.slice(text.indexOf(summary)).split("\n");
    const rows = lines.reduce((sum, line) => sum + Math.max(1, Math.ceil(displayWidth(line) / 80)), 0);
    expect(summary).toContain("perennial rollback last");
    expect(text).toContain(summary);
    expect(rows).toBeLessThanOrEqual(24);
  },
);

describe("an outage with a missing and a truncated certificate", () => {
  const [missing, truncated] = ["m2/apiserver-kubelet-client", "m3/etcd-peer"];
  const names = [
    { kind: "dns", value: "m3", sources: ["the node's name"] },
    {
      kind: "ip",
      value: "10.78.0.23",
      sources: ["--initial-advertise-peer-urls of /etc/kubernetes/manifests/etcd.yaml"],
    },
    { kind: "dns", value: "localhost", sources: ["every kubeadm etcd"] },
    { kind: "ip", value: "127.0.0.1", sources: ["every kubeadm etcd"] },
    { kind: "ip", value: "::1", sources: ["every kubeadm etcd"] },
  ] as const;

  function damagedPlan(slots: readonly string[]): Plan {
    const plan = recordedPlan("outage");
    return {
      ...plan,
      notices: [...plan.notices, { code: "reconstructed", slots }],
      decisions: plan.decisions.map((decision) =>
        decision.action === "renew" && slots.includes(decision.slot)
          ? {
              ...decision,
              reasons: [{ code: decision.slot === missing ? "missing" : "truncated", from: null }],
            }
          : decision,
      ),
      phases: plan.phases.map((phase) => ({
        ...phase,
        nodes: phase.nodes.map((node) => ({
          ...node,
          steps: node.steps.map((step) =>
            step.kind === "issue" && slots.includes(step.slot)
              ? { ...step, recreates: { object: "", names: step.slot === truncated ? names : [] } }
              : step,
          ),
        })),
      })),
    };
  }

  /** Returns what `renew` prints up to and including the question about the recreated certificates. */
  async function prompted(plan: Plan, lang: Language): Promise<string> {
    const { next: _, ...options } = screen;
    let text = renderShortPlan(plan, { ...options, lang, isAsked: true });
    const prompt = (question: string): Promise<string> => {
      text += question;
      return Promise.resolve("yes");
    };
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion
    const io = { lang, width: 100, isInteractive: true, unwritten: () => null, prompt } as unknown as Io;
    await confirmReconstructed(plan, { isYes: false, command: "renew", io });
    return text;
  }

  it.each(["en", "zh"] as const)("fits in 40 lines of 100 columns, with every SAN (%s)", async (lang) => {
    const plan = damagedPlan([missing, truncated]);
    // The recording has no super-admin.conf, which takes another row. `renew` also has a second prompt.
    const screens = [
      { text: renderShortPlan(plan, { ...screen, lang }), reserved: 1 },
      { text: await prompted(plan, lang), reserved: 2 },
    ];
    for (const { text, reserved } of screens) {
      const lines = text.trimEnd().split("\n");
      expect(lines.length + reserved, text).toBeLessThanOrEqual(40);
      expect(lines.filter((line) => displayWidth(line) > 100)).toEqual([]);
      for (const part of [missing, truncated, ...names.map(({ value }) => value)])
        expect(text).toContain(part);
    }
  });

  it("names the damaged node, and shows the sources of the SANs with --verbose", () => {
    const plan = damagedPlan([missing, truncated]);
    expect(renderShortPlan(plan, { ...screen, lang: "en" })).toMatch(
      /^etcd-peer .* expired \(m1, m2\); truncated \(m3\)$/m,
    );
    expect(renderPlan(plan, { ...screen, lang: "en" })).toContain("ip:::1 (from kubeadm's defaults)");
  });

  it("does not ask to check the SANs of a client certificate", async () => {
    const plan = damagedPlan([missing]);
    for (const text of [renderShortPlan(plan, { ...screen, lang: "en" }), await prompted(plan, "en")]) {
      expect(text).toContain(missing);
      expect(text.slice(text.indexOf(en.plan.noticesHeading))).not.toContain("SAN");
    }
  });
});

describe("the short progress", () => {
  it("does not report a failed phase as done, and shows the failure and the rollback", () => {
    const text = replay([
      ...until("outage", (event) => event.type === "process" && event.state === "well"),
      { type: "step-failed", step: "m1/bounce/kubelet", code: "process-unwell" },
      { type: "rollback-started", run: "r1", cause: "failure" },
      { type: "undone", step: "s", object: "o" },
      { type: "step-failed", step: "m2/bounce/etcd", code: "process-unwell", staysDown: "m2 etcd" },
      { type: "process", node: "m1", consumer: "kubelet", state: "well" },
      { type: "run-ended", run: "r1", outcome: "rolled-back" },
    ]);
    expect(text.trimEnd().split("\n").slice(-5)).toEqual([
      expect.stringMatching(
        messagePattern(
          `[replace] ${en.runs.shortProgress.verified(en.runs.events.phases.swap(anyValue, 0))} `,
        ),
      ),
      expect.stringMatching(/^\[failed\] .*m1\/bounce\/kubelet.*process-unwell/),
      expect.stringContaining(`[rollback] ${en.runs.events.rollback("r1", true)}`),
      `[restart] m2 ${en.live.events.process.lost("etcd")}`,
      `[rollback] ${en.runs.shortProgress.timed(`${en.runs.events.restored(1)}; ${en.runs.shortProgress.restarted("kubelet", "m1")}`, "0.0")}`,
    ]);
  });

  it.each([false, true])("reports a node as updated if the run renews nothing (verbose: %s)", (isVerbose) => {
    const events = [
      { type: "node-started", node: "w1" },
      { type: "node-done", node: "w1", renewsNothing: true },
    ] as const;
    expect(replay(events, "en", isVerbose)).toContain("w1 updated and verified");
    expect(replay(events, "en", isVerbose)).not.toContain("renewed");
    expect(replay(events, "zh", isVerbose)).toContain("w1 已更新并通过验证");
  });

  it("reports a failed worker at once, and the rest of its batch afterwards", () => {
    const text = replay([
      { type: "node-started", node: "w1" },
      { type: "node-started", node: "w2" },
      { type: "worker-failed", node: "w1", code: "host-lost", outcome: "untouched" },
      { type: "node-done", node: "w2" },
    ]);
    const { timed, renewed } = en.runs.shortProgress;
    expect(text.split("\n")).toEqual([
      expect.stringMatching(/^\[workers\] w1 .*host-lost/),
      `[workers] ${timed(renewed("w2"), "0.0")}`,
      "",
    ]);
  });

  it("does not wait for a process that a rollback has restarted", () => {
    let at = 0;
    const progress = createShortProgress({ lang: "en", stateDirectory, now: () => at });
    progress.linesFor({ type: "rollback-started", run: "20260101T000000Z-000000", cause: "operator" });
    progress.linesFor({ type: "process", node: "m1", consumer: "etcd", state: "stopping" });
    progress.linesFor({ type: "process", node: "m1", consumer: "etcd", state: "returned" });
    progress.linesFor({ type: "process", node: "m2", consumer: "etcd", state: "stopping" });
    at = 30_000;
    const { timed, waiting } = en.runs.shortProgress;
    expect(progress.waitingLines().map(formatProgressLine)).toEqual([
      `[rollback] ${timed(waiting("m2 etcd"), "30.0")}`,
    ]);
  });

  it("names an awaited worker once, and no worker that has failed", () => {
    let at = 0;
    const progress = createShortProgress({ lang: "en", stateDirectory, now: () => at });
    for (const node of ["w1", "w2"]) {
      progress.linesFor({ type: "node-started", node });
      progress.linesFor({ type: "process", node, consumer: "kubelet", state: "stopping" });
    }
    const failure = {
      node: "w1",
      code: "bounce-failed",
      reason: foreignText("exit 1"),
      outcome: "left",
    } as const;
    expect(progress.linesFor({ type: "worker-failed", ...failure })[0]?.text).toContain("exit 1");
    at = 30_000;
    const { timed, waiting } = en.runs.shortProgress;
    expect(progress.waitingLines()).toMatchObject([{ text: timed(waiting("w2 kubelet"), "30.0") }]);
  });

  it("names the awaited process and activity", () => {
    let at = 0;
    const progress = createShortProgress({ lang: "en", stateDirectory, now: () => at });
    progress.linesFor({ type: "phase-started", phase: "restart", steps: 1 });
    progress.linesFor({ type: "process", node: "m1", consumer: "etcd", state: "stopping" });
    const lines = [30, 60].flatMap((seconds) => {
      at = seconds * 1000;
      return progress.waitingLines("a probe").map(formatProgressLine);
    });
    const { timed, waiting } = en.runs.shortProgress;
    expect(lines).toEqual(
      ["30.0", "60.0"].map((seconds) => `[restart] ${timed(waiting("m1 etcd, a probe"), seconds)}`),
    );
  });
});

it("prints files and serial numbers only with --verbose", async () => {
  const run = async (...words: readonly string[]): Promise<string> => {
    const { out, code } = await runCli([...words, "--root", fixture("kubeadm-ecdsa-expired/m1")]);
    expect(code).toBe(0);
    return out;
  };
  const [file, serial] = ["pki/apiserver.{key,crt}", "apiserver renewed: serial"];
  expect(await run("plan", "--verbose")).toContain(file);
  expect(await run("renew", "--yes", "--verbose")).toContain(serial);
  const short = await run("renew", "--yes");
  expect(short).toContain("--verbose");
  expect(short).not.toContain(file);
  expect(short).not.toContain(serial);
});
