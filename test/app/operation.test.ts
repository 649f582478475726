// An operation that only this test defines gets approval, pause, resume and rollback from the common loop.
import { readFileSync } from "node:fs";
import { beforeEach, expect, it, vi } from "vitest";
import type { Operation } from "../../src/app/operations/operation.ts";
import { type Interrupted, runOperation } from "../../src/app/operations/run-operation.ts";
import { findRunToResume } from "../../src/app/operations/run/runs.ts";
import { isBeingRolledBack, listStoredRuns } from "../../src/app/snapshot/stored-runs.ts";
import type { Target } from "../../src/app/target/target.ts";
import type { RunEvent } from "../../src/core/model/run/event.ts";
import { canBeUndone } from "../../src/engine/journal/derive-run.ts";
import { controlPlane, pki } from "../support/control-plane.ts";
import { renewRequest } from "../support/renew-request.ts";
import { nodeSession } from "../support/sessions.ts";
import { planFor } from "../support/snapshots.ts";

const names = ["apiserver", "front-proxy-client"];
let session: Target;
let read: () => readonly string[];
let original: readonly string[];

beforeEach(async () => {
  const root = await controlPlane();
  session = nodeSession(root);
  read = () => names.map((name) => readFileSync(pki(root, `${name}.crt`), "utf8"));
  original = read();
});

const listChanged = (): readonly string[] => names.filter((_, index) => read()[index] !== original[index]);

/** Renews one certificate in each of its two stages. */
function twoStages({ pauses = false } = {}): Operation<readonly string[], string, string> {
  return {
    withSnapshot: (use) => use(listChanged()),
    async next(changed, done) {
      const name = names.find((one) => !changed.includes(one));
      if (name === undefined) return { type: "end" };
      if (pauses && changed.length > 0) return { type: "pause", status: name };
      const plan = await planFor(session, { request: { ...renewRequest, names: [name] }, at: Date.now() });
      return { type: "plan", plan, preview: done.length === 0 ? name : undefined };
    },
    listRunsToUndo: async () => (await listStoredRuns(session)).filter(({ view }) => canBeUndone(view)),
  };
}

/** Runs the operation until the run of a stage has replaced its files. */
async function interruptIn(stage: number): Promise<Interrupted> {
  const controller = new AbortController();
  let swaps = 0;
  const onEvent = (event: RunEvent): void => {
    if (event.type === "phase-started" && event.phase === "swap" && ++swaps === stage)
      controller.abort("SIGINT");
  };
  const end = await runOperation(session, twoStages(), { run: { signal: controller.signal, onEvent } });
  expect(end).toMatchObject({ outcome: "stopped", result: { outcome: "interrupted" } });
  return { ...(await findRunToResume(session, null))!, run: null };
}

it("changes nothing without approval", async () => {
  const approve = (): Promise<void> => Promise.reject(new Error("declined"));
  await expect(runOperation(session, twoStages(), { run: {}, approve })).rejects.toThrow("declined");
  expect(await listStoredRuns(session)).toEqual([]);
});

it("zeroes the keys of a plan that a signal prevents from starting", async () => {
  const [controller, key, stages] = [new AbortController(), Uint8Array.of(1, 2), twoStages()];
  const next: typeof stages.next = async (changed, done) => {
    const move = await stages.next(changed, done);
    if (done.length === 0) return move;
    controller.abort("SIGINT");
    return { ...move, supplied: new Map([["key", key]]) };
  };
  await expect(
    runOperation(session, { ...stages, next }, { run: { signal: controller.signal } }),
  ).rejects.toMatchObject({ code: "interrupted" });
  expect([...key]).toEqual([0, 0]);
  expect(listChanged()).toEqual(names.slice(0, 1));
});

it("pauses, and continues after another approval", async () => {
  const approve = vi.fn<(name: string) => Promise<void>>();
  expect(await runOperation(session, twoStages({ pauses: true }), { run: {}, approve })).toEqual({
    outcome: "paused",
    status: names[1],
  });
  expect(await runOperation(session, twoStages(), { run: {}, approve })).toMatchObject({
    outcome: "finished",
  });
  expect(approve.mock.calls.flat()).toEqual(names);
  expect(listChanged()).toEqual(names);
});

it("resumes the interrupted stage, and then runs the other one", async () => {
  const end = await runOperation(session, twoStages(), { run: {}, interrupted: await interruptIn(1) });
  expect(end).toMatchObject({ outcome: "finished", runs: [{ action: "resume" }, { action: "apply" }] });
  expect(listChanged()).toEqual(names);
});

it("rolls back the interrupted stage, and then the completed one", async () => {
  await interruptIn(2);
  const end = await runOperation(session, twoStages(), { run: {}, rollback: { acceptExpired: false } });
  const runs = names.toReversed().map((name) => ({ action: "undo", plan: { request: { names: [name] } } }));
  expect(end).toMatchObject({ outcome: "rolled-back", runs });
  expect(listChanged()).toEqual([]);
  expect(isBeingRolledBack(await listStoredRuns(session))).toBe(true);
});
