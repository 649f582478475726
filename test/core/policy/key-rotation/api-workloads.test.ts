// The selection of workloads during a key rotation.
import { describe, expect, it } from "vitest";
import { workloadObject } from "../../../../src/core/model/ca-copies.ts";
import type { KeyState } from "../../../../src/core/model/key-rotation.ts";
import {
  beginChanges,
  completeChanges,
  parseTimeline,
  type Timeline,
} from "../../../../src/core/policy/key-rotation/api-timeline.ts";
import {
  type CredentialPod,
  listPodDependants,
  selectRestarts,
  type WorkloadPolicy,
} from "../../../../src/core/policy/key-rotation/api-workloads.ts";

const minute = 60_000;
const since = 100 * minute;
const workload = { kind: "deployment", namespace: "kube-system", name: "dns", hasEmptyDir: false } as const;
const both: Timeline = { id: "r1", ca: { set: "both", since }, newCaSince: since };
const unchanged = { isCaBehind: false, resigning: [] };

function state(name: "ca" | "sa", more: Partial<KeyState> = {}): KeyState {
  return { key: { name, oldPem: "", newPem: "" }, signs: "new", trustsOld: true, trustsNew: true, ...more };
}

function decide(
  timeline: Timeline,
  pod: Partial<CredentialPod>,
  options: Partial<WorkloadPolicy> = {},
  now = since,
): [isRestarted: boolean, isDependant: boolean] {
  const pods = [
    {
      workload,
      name: "dns-1",
      uid: "1",
      node: "w1",
      isReady: true,
      createdAt: 0,
      loadedAt: 0,
      mountsCa: true,
      tokenSecrets: [],
      projectedSeconds: 3600,
      ...pod,
    },
  ];
  const survey = { pods, signers: new Map(), timeline, now };
  const policy = {
    states: [state("ca")],
    revokesNow: false,
    restartsWorkloads: false,
    namedWorkloads: [],
    ignored: [],
    ...options,
  };
  return [selectRestarts(survey, policy).length > 0, listPodDependants(survey, policy).length > 0];
}

describe("workloads that mount the CA", () => {
  it("are stale until they are recreated, or restart after their volume was refreshed", () => {
    expect(decide(both, { createdAt: since - 1000, loadedAt: since + 1000 })).toEqual([true, true]);
    expect(decide(both, { createdAt: since, loadedAt: since })).toEqual([false, false]);
    expect(decide(both, { loadedAt: since + 3 * minute })).toEqual([false, false]);
  });

  it("must be named if a restart would delete an emptyDir", () => {
    const pod = { workload: { ...workload, hasEmptyDir: true } };
    expect(decide(both, pod, { restartsWorkloads: true })).toEqual([false, true]);
    expect(decide(both, pod, { namedWorkloads: [workloadObject(workload)] })).toEqual([true, true]);
  });

  it("are skipped on an ignored node", () => {
    expect(decide(both, {}, { ignored: ["node/w1"] })).toEqual([false, false]);
  });

  it("keep running with --revoke-now, and are dependants only if they predate the new CA", () => {
    const timeline: Timeline = { ...both, ca: { set: "new", since: since + 9 * minute } };
    const options = { states: [state("ca", { trustsOld: false })], revokesNow: true };
    expect(decide(timeline, {}, options)).toEqual([false, true]);
    expect(decide(timeline, { createdAt: since, loadedAt: since }, options)).toEqual([false, false]);
    expect(decide(timeline, {}, { ...options, restartsWorkloads: true })).toEqual([true, true]);
  });

  it("are restarted by a rollback only if they loaded the new CA", () => {
    const timeline: Timeline = { ...both, ca: { set: "old", since: since + 9 * minute } };
    const options = { states: [state("ca", { signs: "old", trustsNew: false })] };
    expect(decide(timeline, {}, options)[0]).toBe(false);
    expect(decide(timeline, { createdAt: since, loadedAt: since }, options)[0]).toBe(true);
  });
});

describe("a projected token", () => {
  it("stops being a dependant after its refresh", () => {
    const timeline: Timeline = { id: "r1", tokens: { signs: "new", since } };
    const options = { states: [state("sa")] };
    expect(decide(timeline, {}, options, since + 47 * minute)).toEqual([true, true]);
    expect(decide(timeline, {}, options, since + 51 * minute)).toEqual([false, false]);
  });
});

describe("the timeline", () => {
  it("keeps its times when only the signer changes", () => {
    expect(beginChanges(both, "r1", [state("ca")], unchanged)).toEqual(both);
  });

  it("keeps the time of the new CA when the old one is removed", () => {
    const begun = beginChanges(both, "r1", [state("ca", { trustsOld: false })], unchanged);
    expect(begun && completeChanges(begun, 2 * since)).toEqual({
      ...both,
      ca: { set: "new", since: 2 * since },
    });
  });

  it("is not shared between rotations", () => {
    expect(parseTimeline(JSON.stringify(both), "r1")).toEqual(both);
    expect(parseTimeline(JSON.stringify(both), "r2")).toBeNull();
  });
});
