// The selection of workloads during a key rotation.
import { describe, expect, it } from "vitest";
import {
  beginChanges,
  completeChanges,
  parseTimeline,
  type Timeline,
  beginObjectChange,
  findChange,
} from "../../../../src/core/checks/key-rotation/api-timeline.ts";
import {
  listPodDependants,
  previewRestarts,
  selectRestarts,
} from "../../../../src/core/checks/key-rotation/api-workloads.ts";
import type { CredentialPod, KeyPolicy } from "../../../../src/core/checks/key-rotation/pod-credentials.ts";
import { selectTokenSecrets } from "../../../../src/core/checks/key-rotation/token-secrets.ts";
import { workloadObject, formatWorkload } from "../../../../src/core/model/cluster/workload.ts";
import { credentialPod, keyPolicy, keyState, podSurvey } from "../../../support/key-surveys.ts";

const minute = 60_000;
const since = 100 * minute;
const workload = { kind: "deployment", namespace: "kube-system", name: "dns", hasEmptyDir: false } as const;
const both: Timeline = { id: "r1", ca: { set: "both", since }, newCaSince: since };
const unchanged = { isCaBehind: false, resigning: [] };

function decide(
  timeline: Timeline,
  pod: Partial<CredentialPod>,
  options: Partial<KeyPolicy> = {},
  now = since,
): [isRestarted: boolean, isDependant: boolean] {
  const survey = podSurvey({ pods: [credentialPod(workload, pod)], timeline, now });
  const policy = keyPolicy(options);
  return [selectRestarts(survey, policy).length > 0, listPodDependants(survey, policy).length > 0];
}

describe("workloads that mount the CA", () => {
  it("are stale until they are recreated, or restart after their volume was refreshed", () => {
    expect(decide(both, { createdAt: since - 1000, startedAt: since + 1000 })).toEqual([true, true]);
    expect(decide(both, { createdAt: since, startedAt: since })).toEqual([false, false]);
    expect(decide(both, { startedAt: since + 3 * minute })).toEqual([false, false]);
  });

  it("must be named if a restart would delete an emptyDir", () => {
    const pod = { workload: { ...workload, hasEmptyDir: true } };
    expect(decide(both, pod, { restartsWorkloads: true })).toEqual([false, true]);
    expect(decide(both, pod, { namedWorkloads: [workloadObject(workload)] })).toEqual([true, true]);
  });

  it.each([{ isOnDelete: true }, { isStoragePlugin: true }] as const)("must be named with %j", (risk) => {
    expect(decide(both, { workload: { ...workload, ...risk } }, { restartsWorkloads: true })).toEqual([
      false,
      true,
    ]);
  });

  it("are skipped on an ignored node", () => {
    expect(decide(both, {}, { ignored: ["node/w1"] })).toEqual([false, false]);
  });

  it("keep running with --revoke-now, and are dependants only if they predate the new CA", () => {
    const timeline: Timeline = { ...both, ca: { set: "new", since: since + 9 * minute } };
    const options = {
      states: [keyState("ca", { trustsOld: false })],
      record: { ...keyPolicy().record, revokesNow: true },
    } as const;
    expect(decide(timeline, {}, options)).toEqual([false, true]);
    expect(decide(timeline, { createdAt: since, startedAt: since }, options)).toEqual([false, false]);
    expect(decide(timeline, {}, { ...options, restartsWorkloads: true })).toEqual([true, true]);
  });

  it("are restarted by a rollback only if they loaded the new CA", () => {
    const timeline: Timeline = { ...both, ca: { set: "old", since: since + 9 * minute } };
    const options = { states: [keyState("ca", { signs: "old", trustsNew: false })] };
    expect(decide(timeline, {}, options)[0]).toBe(false);
    expect(decide(timeline, { createdAt: since, startedAt: since }, options)[0]).toBe(true);
  });
});

describe("a projected token", () => {
  it("stops being a dependant after its refresh", () => {
    const timeline: Timeline = { id: "r1", tokens: { signs: "new", since } };
    const options = { states: [keyState("sa")] };
    expect(decide(timeline, {}, options, since + 47 * minute)).toEqual([true, true]);
    expect(decide(timeline, {}, options, since + 51 * minute)).toEqual([false, false]);
  });

  const switched: Timeline = { id: "r1", tokens: { signs: "new", since } };
  const ofSa = { states: [keyState("sa")] };

  it("of a network plugin stays a dependant until the pod restarts", () => {
    const plugin = { hostPaths: ["/etc/cni/net.d"] };
    expect(decide(switched, plugin, ofSa, since + 600 * minute)).toEqual([true, true]);
    expect(decide(switched, { ...plugin, createdAt: since, startedAt: since }, ofSa)).toEqual([false, false]);
  });

  it("is a dependant in an initializing pod, but not in one without a node", () => {
    expect(decide(switched, { startedAt: null }, ofSa)).toEqual([false, true]);
    expect(decide(switched, { startedAt: null, node: "" }, ofSa)).toEqual([false, false]);
  });

  it("is replaced together with the pod of an operator, but not by restarting a bare pod", () => {
    const bare = { ...workload, kind: "pod" } as const;
    const options = { ...ofSa, restartsWorkloads: true };
    expect(
      decide(switched, { workload: { ...bare, owner: { kind: "Volume", name: "a" } } }, options),
    ).toEqual([true, true]);
    expect(
      decide(switched, { workload: bare }, { ...options, namedWorkloads: [workloadObject(bare)] }),
    ).toEqual([false, true]);
  });
});

describe("a pod that loads the etcd CA from a Secret", () => {
  it.each([
    ["before the Secret changed", since - minute, { "secret/a/etcd": since }, ["trusts-only-old-ca"]],
    ["after the Secret changed", since, { "secret/a/etcd": since }, []],
    ["before the operator changed the Secret", since - minute, {}, ["trusts-only-old-ca"]],
    ["after the operator changed the Secret", since, {}, []],
    ["before a rotation that recorded no change", 0, {}, ["trusts-only-old-ca"]],
  ])("and started %s", (_, at, extended, reasons) => {
    const survey = podSurvey({
      pods: [credentialPod(workload, { objects: ["secrets/a/etcd"], createdAt: at, startedAt: at })],
      copies: new Map([
        ["secret/a/etcd", [{ key: "etcd-ca", trusts: ["old", "new"], signedBy: [], writtenAt: since }]],
      ]),
      timeline: { id: "r1", extended },
    });
    const policy = keyPolicy({ states: [keyState("etcd-ca")] });
    expect(listPodDependants(survey, policy).map(({ why }) => why)).toEqual(reasons);
    expect(selectRestarts(survey, policy)).toHaveLength(reasons.length);
  });
});

it("signs a shared token again only if each of its workloads is restarted or ignored", () => {
  const plugin = { ...workload, name: "plugin", isOnDelete: true } as const;
  const survey = podSurvey({
    pods: [workload, plugin].map((one) => credentialPod(one, { objects: ["secrets/a/token"] })),
    tokens: new Map([["secret/a/token", { signer: "old", isInUse: false }]]),
  });
  const policy = keyPolicy({ states: [keyState("sa")], finishes: true });
  expect(selectTokenSecrets(survey, policy)).toEqual([]);
  expect(selectTokenSecrets(survey, { ...policy, ignored: [formatWorkload(plugin)] })).toEqual([
    "secret/a/token",
  ]);
});

describe("the timeline", () => {
  it("keeps its times when only the signer changes", () => {
    expect(beginChanges(both, "r1", [keyState("ca")], unchanged)).toEqual(both);
  });

  it("keeps the time of the new CA when the old one is removed", () => {
    const begun = beginChanges(both, "r1", [keyState("ca", { trustsOld: false })], unchanged);
    expect(begun && completeChanges(begun, 2 * since)).toEqual({
      ...both,
      ca: { set: "new", since: 2 * since },
    });
  });

  it("stays small if thousands of objects change", () => {
    const names = Array.from({ length: 5000 }, (_, index) => `secret/a/${index}`);
    const timeline = completeChanges(beginObjectChange(both, "resigned", names), 2 * since);
    expect(JSON.stringify(timeline).length).toBeLessThan(1000);
    expect(findChange(timeline, "resigned", "secret/a/7")).toBe(2 * since);
  });

  it("is not shared between rotations", () => {
    expect(parseTimeline(JSON.stringify(both), "r1")).toEqual(both);
    expect(parseTimeline(JSON.stringify(both), "r2")).toBeNull();
  });
});

it("restarts a workload with a data volume only if it is named, and previews its downtime", () => {
  const ledger = { ...workload, stopsFirst: "recreate", hasDowntime: true } as const;
  const survey = podSurvey({ pods: [credentialPod(ledger)], timeline: both });
  const names = [formatWorkload(ledger)];
  expect(previewRestarts(survey, keyPolicy({ restartsWorkloads: true }))).toEqual({
    restarted: [],
    withDowntime: [],
    notSelected: names,
  });
  expect(previewRestarts(survey, keyPolicy({ namedWorkloads: [workloadObject(ledger)] }))).toEqual({
    restarted: names,
    withDowntime: names,
    notSelected: [],
  });
});
