// Plans, events, runs and inspections as text, in both languages.
import { describe, expect, it } from "vitest";
import type { ReadyCount } from "../../src/core/model/cluster/readiness.ts";
import { AppError } from "../../src/core/model/errors.ts";
import type { InspectResult } from "../../src/core/model/pki/inspect.ts";
import type { PhaseId } from "../../src/core/model/plan/plan.ts";
import { makeReason } from "../../src/core/model/reason.ts";
import type { RunEvent } from "../../src/core/model/run/event.ts";
import type { RunSummary } from "../../src/core/model/run/run.ts";
import { en } from "../../src/report/catalog/en.ts";
import { zh } from "../../src/report/catalog/zh.ts";
import { reasonText } from "../../src/report/reason-text.ts";
import { inspectToJson, renderInspect } from "../../src/report/text/checks/inspect-text.ts";
import { renderError } from "../../src/report/text/error-text.ts";
import { renderPlan } from "../../src/report/text/plans/plan-text.ts";
import { createProgress, formatProgressLine } from "../../src/report/text/runs/events-text.ts";
import { renderRun, renderRuns } from "../../src/report/text/runs/runs-text.ts";
import { anyValue, anyExcept, messagePattern } from "../support/catalog-patterns.ts";
import { expiredAuthority, samplePlan } from "./plan-samples.ts";
import { hostile } from "./samples.ts";

const at = Date.UTC(2026, 10, 22, 16);
const issued = {
  slot: "m1/apiserver",
  serialHex: "0a0b",
  notBefore: at,
  notAfter: Date.UTC(2027, 10, 22, 16),
  spkiSha256: "aa",
  certificateSha256: "bb",
};

describe("a plan as text", () => {
  it("shows once what changes, where and why, then the order, the conditions and the rollback", async () => {
    await expect(renderPlan(samplePlan(), { lang: "en", color: false })).toMatchFileSnapshot(
      "golden/sample-plan.en.txt",
    );
  });

  it("is translated into Chinese, and uses colour only on request", async () => {
    const text = renderPlan(samplePlan(), { lang: "zh", color: false });
    await expect(text).toMatchFileSnapshot("golden/sample-plan.zh.txt");
    expect(text).not.toContain("\u001b");
    expect(renderPlan(samplePlan(), { lang: "en", color: true })).toContain(
      `\u001b[1m${en.plan.title("kubernetes", "m1", "kubeadm")}`,
    );
  });

  it("repeats the summary before a prompt", () => {
    const text = renderPlan(samplePlan(), { lang: "en", color: false, isAsked: true });
    const [, head = ""] = text.split(/(?<=\n\n)/);
    expect(head.split("\n")).toHaveLength(7);
    expect(text.endsWith(`${head.trimEnd()}\n${en.plan.summary(2, 0, 1, 0)}\n`)).toBe(true);
  });

  it("lists a repeated refusal once with its next step, and offers nothing to apply", () => {
    const refusals = [expiredAuthority, { ...expiredAuthority, slots: ["m1/admin.conf"] }];
    const text = renderPlan(samplePlan({ refusals, phases: [], root: "/mnt/m1" }), {
      lang: "en",
      color: false,
    });
    expect(text).toContain(
      `${en.plan.refusalsHeading}\n  - m1/apiserver, m1/admin.conf: ${en.refusals["authority-expired"](anyExcept({ address: "m1:/etc/kubernetes/pki/ca.crt", at: Date.UTC(2025, 0, 1) }))}`,
    );
    expect(text).toContain(`-> ${en.actions["renew-ca"]}: perennial renew --ca ca --root /mnt/m1\n`);
    expect(text).toContain(`${en.plan.refused(2)}\n`);
    expect(text).not.toMatch(messagePattern(en.plan.digest(anyValue)));
  });
});

describe("progress", () => {
  const swap = { kind: "swap", id: "m1/swap/a", object: "file:m1:/a" } as const;
  const done = (phase: PhaseId, changed: boolean): RunEvent => ({
    type: "step-done",
    phase,
    step: swap,
    changed,
  });
  const started = (phase: PhaseId, steps: number): RunEvent => ({ type: "phase-started", phase, steps });
  const reported = (events: readonly RunEvent[], lang: "en" | "zh" = "en"): readonly string[] => {
    const progress = createProgress({ lang, stateDirectory: "/var/lib/perennial" });
    return events.flatMap((event) => progress.linesFor(event)).map(formatProgressLine);
  };
  const whole: readonly RunEvent[] = [
    { type: "run-started", run: "r1", steps: 8 },
    started("issue", 1),
    { type: "issued", name: "apiserver", issued },
    done("issue", true),
    started("back-up", 2),
    done("back-up", true),
    done("back-up", true),
    started("stage", 2),
    done("stage", true),
    done("stage", false),
    started("swap", 2),
    done("swap", true),
    done("swap", false),
    started("prove", 1),
    { type: "proved", name: "apiserver", issued },
    done("prove", false),
    { type: "run-ended", run: "r1", outcome: "succeeded" },
  ];

  it("prints one line per finished phase, and one per certificate", () => {
    expect(reported(whole)).toEqual([
      `[renew] ${en.runs.events.started("r1")}`,
      `[issue] ${en.runs.events.phases.issue(1)}`,
      `[back-up] ${en.runs.events.phases["back-up"](2, "/var/lib/perennial/runs/r1/before")}`,
      `[stage] ${en.runs.events.phases.stage(1, 1)}`,
      `[replace] ${en.runs.events.phases.swap(1, 1)}`,
      `[renew] ${en.runs.events.renewed("apiserver", "0a0b", Date.parse("2027-11-22T16:00Z"))}`,
    ]);
  });

  it("has the same lines in Chinese", () => {
    const lines = reported(whole, "zh");
    expect(lines.length).toBe(6);
    for (const line of lines) expect(line).toMatch(/^\[[a-z-]+\].*[\u4e00-\u9fff]/);
  });

  it("ends with the nodes that did not report, and how to recover them", () => {
    const count: ReadyCount = {
      ready: 3,
      of: 4,
      needed: 3,
      silent: [{ node: "w1", why: "no-heartbeat", reason: "" }],
    };
    const progress = createProgress({ lang: "en", stateDirectory: "/s" });
    progress.linesFor({ type: "nodes-ready", step: "m1/ready", count });
    const ended = (outcome: "succeeded" | "rolled-back") =>
      progress.linesFor({ type: "run-ended", run: "R", outcome }).map(formatProgressLine).join("\n");
    expect(ended("succeeded")).toBe(`[ready] ${en.live.events.stillSilent(["w1"])}`);
    expect(ended("succeeded")).toContain("roles: [worker]");
    expect(ended("rolled-back")).toBe("");
  });

  it("shows how far a failed phase got, and never reports it as verified", () => {
    const lines = reported([
      { type: "run-started", run: "r1", steps: 8 },
      started("stage", 3),
      done("stage", true),
      { type: "step-failed", step: hostile, code: "store-write-failed" },
      { type: "run-ended", run: "r1", outcome: "abandoned" },
    ]);
    expect(lines).toEqual([
      `[renew] ${en.runs.events.started("r1")}`,
      `[stage] ${en.runs.events.cutOff(1, 3)}`,
      `[failed] ${en.runs.events.failed("evil\\x1b[31m\\x0aroot\\u202egnp\\u200b\\u{e0041}`|<b>", "store-write-failed")}`,
    ]);
  });

  it("reports failures outside a step, and names files by node and path", () => {
    const failed = (step: string, code: string, lang: "en" | "zh" = "en"): readonly string[] =>
      reported([{ type: "step-failed", step, code }], lang);
    expect(failed("", "interrupted")).toEqual([`[failed] ${en.runs.events.failed("", "interrupted")}`]);
    expect(failed("", "interrupted", "zh")).toEqual([`[failed] ${zh.runs.events.failed("", "interrupted")}`]);
    expect(failed("file:m3:/etc/a.crt", "store-write-failed")).toEqual([
      `[failed] ${en.runs.events.failed("m3:/etc/a.crt", "store-write-failed")}`,
    ]);
  });

  it("counts what a rollback restores", () => {
    const lines = reported([
      { type: "rollback-started", run: "r1", cause: "operator" },
      { type: "undone", step: "s", object: "a" },
      { type: "undone", step: "t", object: "b" },
      { type: "run-ended", run: "r1", outcome: "rolled-back" },
      { type: "swept", paths: [] },
    ]);
    expect(lines).toEqual([
      `[rollback] ${en.runs.events.rollback("r1", false)}`,
      `[rollback] ${en.runs.events.restored(2)}`,
    ]);
  });

  it("omits a phase that a resumed run skips", () => {
    expect(reported([{ type: "run-resumed", run: "r1" }, started("issue", 2), started("swap", 2)])).toEqual([
      "[resume] run r1 resumed",
    ]);
  });
});

const run: RunSummary = {
  run: "20261122T160000Z-3f9a1c",
  startedAt: at,
  endedAt: null,
  state: "running-or-crashed",
  actor: {
    user: "root",
    sudoUser: hostile,
    sshConnection: null,
    host: "m1",
    pid: 7,
    processStart: "1",
    bootId: "b",
  },
  planDigest: "sha256:cd",
  ticket: null,
  reason: "expired",
  steps: [
    { id: "m1/issue/apiserver", effectAt: at },
    { id: "m1/swap/a", intentAt: at },
    { id: "m1/prove/a" },
  ],
  issued: [issued],
  objects: [{ object: "file:m1:/a", before: "ab".repeat(32), after: null }],
};

describe("etcd's data", () => {
  const dir = "/var/lib/perennial/clusters/prod";
  const saved = (form: "snapshot" | "cold-copy", file: string): RunEvent => ({
    type: "snapshot-taken",
    node: "m2",
    snapshot: { form, file, bytes: 7, sha256: "aa", hasV2Data: false },
  });

  it("is reported with its location: a snapshot locally, and a stopped member's files on its node", () => {
    const progress = createProgress({ lang: "en", stateDirectory: "/home/op/prod", nodeDirectory: dir });
    progress.linesFor({ type: "run-started", run: "R1", steps: 1 });
    expect(progress.linesFor(saved("snapshot", "etcd-snapshot.db")).map(formatProgressLine)).toEqual([
      `[snapshot] ${en.live.events.snapshot("/home/op/prod/runs/R1/etcd-snapshot.db", 7, "snapshot")}`,
    ]);
    const snapshot = {
      form: "snapshot",
      file: "s.db",
      bytes: 7,
      sha256: "",
      hasV2Data: false,
      node: "m2",
    } as const;
    expect(progress.linesFor({ type: "snapshot-taken", snapshot }).map(formatProgressLine)).toEqual([
      `[snapshot] ${en.live.events.snapshot(`m2:${dir}/runs/R1/s.db`, 7, "snapshot")}`,
    ]);
    expect(progress.linesFor(saved("cold-copy", "etcd-data")).map(formatProgressLine)).toEqual([
      `[snapshot] ${en.live.events.snapshot(`m2:${dir}/runs/R1/etcd-data`, 7, "cold-copy")}`,
    ]);
  });
});

describe("runs as text", () => {
  it("are rendered as a table and a detail page, safely escaped", () => {
    const text = renderRuns([run], { lang: "en" });
    expect(text.split("\n")[0]).toMatch(/^RUN +STARTED +STATE +BY +STEPS +TICKET$/);
    expect(text).toContain("1/3");
    expect(text).not.toMatch(/[\u001b\u202e]/);
    const page = renderRun(run, { lang: "en" });
    expect(page).toContain(`${en.runs.labels.steps} 1/3\n`);
    expect(page).toContain(`${en.runs.progress.begun} Nov 22, 2026 16:00 UTC`);
    expect(page).toContain(`abababababab   ->   ${en.runs.notWritten}`);
    expect(page).toMatch(messagePattern(en.runs.openHint("perennial resume", anyValue)));
    expect(renderRun(run, { lang: "zh" })).toContain(zh.runs.states["running-or-crashed"]);
    expect(renderRuns([], { lang: "zh" })).toBe(`${zh.runs.none}\n`);
  });
});

describe("the detail page of a run", () => {
  const steps = Array.from({ length: 85 }, (_, index) => ({ id: `m1/swap/${index}` }));

  it("starts with why and where it failed and a hint, and has one line for steps that never started", () => {
    const params = { step: "m1/bounce/etcd", reason: makeReason("timed-out") } as const;
    const failure = {
      step: "m1/bounce/etcd",
      at,
      code: "step-failed",
      detail: `step-failed ${JSON.stringify(params)}`,
    };
    const page = renderRun({ ...run, failure, steps: [...run.steps.slice(0, 2), ...steps] }, { lang: "en" });
    expect(
      page
        .split("\n")
        .slice(2, 4)
        .map((line) => line.trim().replace(/ +/g, " ")),
    ).toEqual([
      `${en.runs.labels.failed} Nov 22, 2026 16:00 UTC ${en.runs.atStep(params.step)}: ${renderError(new AppError("step-failed", params), "en").error}`,
      `-> ${en.actions.rollback}: perennial rollback last`,
    ]);
    expect(page).toContain(`${en.runs.notBegun(85, "m1/swap/0")}   ${en.runs.progress.open}\n`);
    expect(page.split(en.runs.progress.open)).toHaveLength(2);
    const foreign = { ...failure, code: "of-tomorrow", detail: hostile };
    expect(renderRun({ ...run, failure: foreign }, { lang: "zh" })).not.toMatch(/[\u001b\u202e]/);
  });

  it("translates a reason with arguments that was read from the journal", () => {
    const reason = makeReason("not-created", { name: "m1/apiserver" });
    const { code, message } = new AppError("step-failed", { step: "m1/issue", reason });
    const page = renderRun(
      { ...run, failure: { step: "m1/issue", at, code, detail: message } },
      { lang: "zh" },
    );
    expect(page).toContain(reasonText(reason, "zh"));
    expect(page).not.toContain(String(reason));
  });

  it("counts every step of a successful run, and shows what was rolled back for others", () => {
    const ended = { ...run, state: "succeeded", endedAt: at, steps } as const;
    expect(renderRuns([ended], { lang: "en" })).toContain(" 85/85 ");
    expect(renderRun(ended, { lang: "en" })).not.toContain(en.runs.progress.open);
    const undone = steps.map((step, index) =>
      index < 24 ? { ...step, effectAt: at, undoneAt: at } : { ...step, effectAt: at },
    );
    const back = { ...run, state: "rolled-back", steps: undone } as const;
    expect(renderRuns([back], { lang: "en" })).toContain(` 61/85${en.runs.undone(24)} `);
  });
});

describe("inspection as text", () => {
  const result: InspectResult = {
    at,
    path: "/a\u001b.pem",
    form: "pem",
    items: [
      {
        kind: "certificate",
        where: "line 1",
        subject: `CN=${hostile}`,
        issuer: "CN=kubernetes",
        serialHex: "0a",
        notBefore: at - 86_400_000 * 3,
        notAfter: at - 86_400_000 * 2,
        isAuthority: false,
        sans: ["DNS:m1"],
        usages: ["serverAuth"],
        keyUsages: [],
        keyAlgorithm: "RSA-2048",
        signatureAlgorithm: "sha256",
        sha256: "aa",
        spkiSha256: "bb",
        subjectKeyId: null,
        authorityKeyId: null,
        anomalies: [],
        otherExtensions: [],
        keyAt: null,
      },
      {
        kind: "private-key",
        where: "line 20",
        format: "PKCS#1",
        keyAlgorithm: "RSA-2048",
        spkiSha256: "bb",
        matches: ["line 1"],
      },
    ],
    faults: [{ line: 40, fault: makeReason("truncated") }],
  };

  it("lists every item and all damage", async () => {
    const text = renderInspect(result, { lang: "en" });
    await expect(text).toMatchFileSnapshot("golden/sample-inspect.en.txt");
    expect(text).not.toMatch(/[\u001b\u202e]/);
    await expect(renderInspect(result, { lang: "zh" })).toMatchFileSnapshot("golden/sample-inspect.zh.txt");
  });

  it("has RFC 3339 timestamps in JSON", () => {
    expect(inspectToJson(result).items[0]).toMatchObject({ notAfter: "2026-11-20T16:00:00Z" });
  });
});
