// The last line of a successful run claims only what the run verified.
import { expect, it } from "vitest";
import { reportRun } from "../../src/cli/operation/run-output.ts";
import type { Io } from "../../src/cli/terminal/io.ts";
import type { RestartStep, ServedExpectation } from "../../src/core/model/plan/live-step.ts";
import type { RunResult } from "../../src/engine/run/run-result.ts";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { samplePlan } from "../report/plan-samples.ts";
import { catalogPattern } from "../support/catalog-patterns.ts";

function report(demands: readonly ServedExpectation[], restarted: readonly string[] = []): string {
  const check = { form: "none" } as const;
  const restarts = restarted.map(
    (consumer) => ({ kind: "bounce", consumer, health: check, demands }) as RestartStep,
  );
  const step = {
    kind: "prove-live",
    id: "m1/prove-live",
    demands,
    access: null,
    health: restarted.map((consumer) => ({ consumer, check })),
    api: null,
  } as const;
  const plan = samplePlan({
    phases: [{ id: "prove-live", nodes: [{ node: "m1", steps: [...restarts, step] }] }],
  });
  const result: RunResult = {
    run: "r",
    outcome: "succeeded",
    issued: [],
    changed: ["file:m1:/apiserver.crt"],
    error: null,
    rolledBack: false,
    leftAlone: [],
    restarted: null,
    down: null,
    stages: [],
  };
  let out = "";
  const io: Pick<Io, "lang" | "out"> = { lang: "en", out: (text) => void (out += text) };
  reportRun(result, { plan, options: { output: "text", root: "/", set: [] }, io: io as Io });
  return out;
}

it("reports a run as verified on the running node only if it checked a listener", () => {
  const endpoint = { scheme: "https", host: "127.0.0.1", port: 6443, serverName: null } as const;
  expect(report([{ id: "m1/kube-apiserver", endpoint, slot: null, sha256: null }])).toMatch(
    catalogPattern(cliEn.done, { issued: 0, files: 1 }, undefined, { isLive: true, isCluster: false }),
  );
  expect(report([])).toMatch(
    catalogPattern(cliEn.done, { issued: 0, files: 1 }, undefined, { isLive: false }),
  );
});

it("names the restarts and the API write that it did not verify", () => {
  expect(report([])).not.toMatch(/not verified/i);
  expect(report([], ["kube-vip"])).toContain(cliEn.unverifiedProcesses("kube-vip"));
  expect(report([], ["kube-vip"])).not.toContain(cliEn.unverifiedWrite);
  expect(report([], ["kube-apiserver"])).toContain(cliEn.unverifiedWrite);
});
