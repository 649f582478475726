// The page of a run, rendered from its output.
import { expect, it } from "vitest";
import type { PlanSummary } from "../../src/daemon/model/plan-summary.ts";
import type { RunLine, RunOrder } from "../../src/daemon/model/run.ts";
import { createRun, recordOutput, toRunScope } from "../../src/daemon/policy/runs.ts";
import { countNodesDone, includeEarlierLines } from "../../src/daemon/views/run-table.ts";
import { type RunDetails, toRunView } from "../../src/daemon/views/run.ts";
import { recordWith } from "./simulated.ts";

const nodes = ["m1", "m2", "m3"];
const plan: PlanSummary = {
  digest: "sha256:1",
  madeAt: 0,
  cluster: "lab",
  order: "rolling",
  nodes,
  members: 3,
  certificates: 3,
  authorities: [],
  restarts: [],
  steps: [],
  changes: [],
  endsAt: null,
  mustAllow: false,
  proofs: [],
  work: nodes.flatMap((node) => [
    { node, column: "gate", ids: [`${node}/before`, `${node}/after`] },
    { node, column: "swap", ids: [`${node}/swap`] },
  ]),
  sequence: nodes.flatMap((node) => [`${node}/before`, `${node}/swap`, `${node}/after`]),
};
const order: RunOrder = {
  key: "k",
  cluster: "lab",
  path: "lab.yaml",
  what: "apply",
  plan: "1",
  run: null,
  by: "wei",
  ticket: "",
  window: null,
  startedAt: 0,
};

function runWith(...lines: readonly RunLine[]): RunDetails {
  const queued = recordWith({ runs: [createRun(order, toRunScope(plan), false)] });
  const record = recordOutput(queued, { lines, nodesDone: 0, now: 0 });
  return { record, run: record.runs[0]!, plan, output: { lines, resumed: null }, now: 0 };
}

it("shows the current node first, at its next step", () => {
  const passed = { type: "step-done", phase: "roll", step: { kind: "gate", id: "m2/before" } };
  const run = runWith({ at: 1, event: { type: "node-started", node: "m2" } }, {
    at: 2,
    event: passed,
  } as RunLine);
  expect(toRunView(run, "en").nodes[0]).toMatchObject({
    node: "m2",
    cells: [{ text: "1/2" }, { state: "now" }],
  });
  expect(countNodesDone(plan, [{ at: 3, event: { type: "node-done", node: "m2" } }])).toBe(1);
});

it.each(["interrupted", "rolled-back"])(
  "shows the cause and the advice, but no quorum, for a run that was %s",
  (outcome) => {
    const error = {
      code: "store-conflict",
      message: { en: "changed", zh: "" },
      next: { en: ["find the other writer"], zh: [] },
    };
    const run = runWith(
      { at: 1, error },
      { at: 1, result: { run: "r1", outcome, rolledBack: false } },
      { at: 1, gone: true },
    );
    expect(toRunView(run, "en")).toMatchObject({ next: ["changed", "find the other writer"], quorum: null });
  },
);

it("keeps the progress after a resume only if all files that are not deferred were staged", () => {
  const staging: PlanSummary = { ...plan, work: [{ node: "m1", column: "stage", ids: ["first", "later"] }] };
  const event = { type: "step-done", phase: "stage", step: { kind: "stage", id: "first" } };
  const earlier = [{ at: 1, event } as RunLine];
  const output = { lines: [], resumed: { lines: earlier, resumed: null } };
  expect(includeEarlierLines(staging, output)).toEqual([]);
  expect(includeEarlierLines({ ...staging, deferred: ["later"] }, output)).toEqual(earlier);
});
