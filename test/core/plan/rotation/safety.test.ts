import { describe, expect, it } from "vitest";
import { listNewKeyDependants } from "../../../../src/core/checks/key-rotation/api-workloads.ts";
import type { CredentialPod } from "../../../../src/core/checks/key-rotation/pod-credentials.ts";
import { listTokenDependants } from "../../../../src/core/checks/key-rotation/token-secrets.ts";
import {
  type BlindSpot,
  isForwardOnly,
  type RotatedKey,
  type RotatedKeyName,
  type RotationStage,
  rotationStages,
} from "../../../../src/core/model/plan/key-rotation.ts";
import { foreignText } from "../../../../src/core/model/reason.ts";
import type { RunState } from "../../../../src/core/model/run/run-state.ts";
import { hasLaggingNode, type NodeKeyState } from "../../../../src/core/plan/rotation/agreement.ts";
import {
  awaitsClients,
  type ExpiredLeaf,
  findExpiryRefusal,
  needsOutage,
} from "../../../../src/core/plan/rotation/outage.ts";
import {
  findUncoveredMembers,
  listBlockingBlindSpots,
  unreadApiName,
} from "../../../../src/core/plan/rotation/sequence.ts";
import { findUndoRefusal, isCatchUp, type StageRun } from "../../../../src/core/plan/rotation/undo.ts";
import { credentialPod, keyPolicy, keyState, podSurvey } from "../../../support/key-surveys.ts";

const kept = (name: RotatedKeyName): RotatedKey => ({ name, oldPem: "", newPem: "" });
const lost = (name: RotatedKeyName): RotatedKey => ({ ...kept(name), isLost: true });
const run = (stage: RotationStage, state: RunState = "succeeded"): StageRun => ({
  run: stage,
  stage,
  state,
  allStaged: true,
});

describe("a rotation of a lost key", () => {
  it("is not rolled back once the control plane needs the replacement", () => {
    const keys = [lost("ca"), lost("etcd-ca"), kept("sa")];
    expect(findUndoRefusal({ keys }, [run("trust")])).toEqual({ why: "forward-only", keys: ["ca"] });
    expect(
      findUndoRefusal({ keys }, [{ ...run("trust", "running-or-crashed"), allStaged: false }]),
    ).toBeNull();
    expect(findUndoRefusal({ keys: [lost("etcd-ca")] }, [run("trust")])).toBeNull();
  });

  it.each([
    ["trust", lost("sa"), true],
    ["signer", lost("sa"), false],
    ["trust", kept("sa"), false],
  ] as const)("decides whether a failed run stays open: %s, %j", (stage, key, staysOpen) => {
    const record = { format: "perennial/rotation/v1", id: "a", startedAt: 0, keys: [key] } as const;
    expect(isForwardOnly({ id: "a", stage, keys: ["sa"], record })).toBe(staysOpen);
  });
});

describe("expired certificates", () => {
  const serving: ExpiredLeaf = { id: "m1/apiserver", key: "ca", stage: "servers", isOfServer: true };
  const admin: ExpiredLeaf = { id: "m1/admin.conf", key: "ca", stage: "clients", isOfServer: false };

  it("need an outage only if their key is lost and a server needs them", () => {
    const record = { keys: [lost("ca"), lost("etcd-ca")] };
    expect(needsOutage(record, [serving])).toBe(true);
    expect(needsOutage(record, [{ ...serving, key: "etcd-ca", stage: "clients" }])).toBe(true);
    expect(needsOutage(record, [admin, { ...serving, isOfServer: false }])).toBe(false);
    expect(needsOutage({ keys: [kept("ca")] }, [serving])).toBe(false);
  });

  it("must be renewed first if their key exists", () => {
    expect(findExpiryRefusal({ keys: [kept("ca")] }, [admin])).toEqual({
      why: "renew-first",
      certificates: [admin.id],
    });
  });

  it("restrict an outage to the lost keys", () => {
    const keys = [lost("ca"), kept("etcd-ca")];
    expect(findExpiryRefusal({ keys }, [serving])).toEqual({ why: "lost-first", lost: ["ca"] });
    expect(findExpiryRefusal({ keys }, [admin])).toBeNull();
    expect(findExpiryRefusal({ keys: [lost("ca")] }, [serving])).toBeNull();
  });

  it("postpone the API step until the clients are renewed", () => {
    expect(awaitsClients({ keys: [lost("ca")] }, [admin])).toBe(true);
    expect(awaitsClients({ keys: [lost("ca")] }, [serving])).toBe(false);
  });
});

describe("an unreadable API", () => {
  const spots: readonly BlindSpot[] = [
    { code: "process-memory" },
    { code: "not-read", what: "Kubernetes API", reason: foreignText("timeout") },
  ];

  it.each([
    [{ keys: [kept("sa")] }, ["distrust"]],
    [{ keys: [kept("ca")], revokesNow: true as const }, ["servers", "distrust", "close"]],
    [{ keys: [{ ...kept("ca"), crossPem: "" }, kept("sa")] }, ["distrust", "close"]],
    [{ keys: [kept("etcd-ca")] }, ["servers", "distrust"]],
    [{ keys: [kept("front-proxy-ca")] }, []],
  ])("blocks the stages that can break pods: %j", (record, stages) => {
    expect(
      rotationStages.filter((stage) =>
        listBlockingBlindSpots(record, stage, spots).some(({ name }) => name === unreadApiName),
      ),
    ).toEqual(stages);
  });

  it("does not hide the other etcd members", () => {
    const etcd = { name: "etcd", members: 3 };
    expect(findUncoveredMembers([etcd, { name: "kubelet" }, { name: "kubelet" }], 0)).toBe(3);
    expect(findUncoveredMembers([etcd, etcd], 1)).toBeNull();
    expect(findUncoveredMembers([{ name: "etcd" }], 0)).toBeNull();
  });
});

describe("a rollback", () => {
  const record = { keys: [kept("ca")] };

  it("needs every applied run", () => {
    expect(findUndoRefusal(record, [run("signer", "closed"), run("trust")])).toEqual({
      why: "run-closed",
      run: "signer",
    });
    expect(findUndoRefusal(record, [run("trust"), run("signer")])).toEqual({ why: "run-missing" });
    expect(findUndoRefusal(record, [run("signer", "rolled-back"), run("trust")])).toBeNull();
  });

  it("recognizes the runs of a node that caught up", () => {
    expect(isCatchUp("trust", [run("signer"), run("trust")])).toBe(true);
    expect(isCatchUp("signer", [run("trust")])).toBe(false);
  });

  const hour = 3_600_000;
  const pod = (name: string, at: number): CredentialPod =>
    credentialPod(
      { kind: "deployment", namespace: "shop", name, hasEmptyDir: false },
      { createdAt: at * hour, startedAt: at * hour, projectedSeconds: 86_400 },
    );
  const survey = podSurvey({
    pods: [pod("early", 1), pod("late", 3), pod("restarted", 5)],
    tokens: new Map([
      ["secret/ci/new", { signer: "new", isInUse: true }],
      ["secret/ci/old", { signer: "old", isInUse: true }],
    ]),
    timeline: { id: "a", ca: { set: "both", since: 4 * hour }, tokens: { signs: "old", since: 4 * hour } },
    now: 5 * hour,
  });
  const policy = keyPolicy({ states: [keyState("ca"), keyState("sa", { signs: "old" })] });

  it("omits a pod whose token cannot have been refreshed while the new key signed", () => {
    const found = listNewKeyDependants(survey, policy, { of: "trust", since: 2 * hour, kubeletsSince: 0 });
    expect(found.map(({ name }) => name)).toEqual(["deployment/shop/late"]);
  });

  it("finds the pods that started while only the new CA was published", () => {
    const found = listNewKeyDependants(survey, policy, { of: "servers", since: 2 * hour });
    expect(found.map(({ name }) => name)).toEqual(["deployment/shop/late"]);
  });

  it("finds the tokens that the new key may have signed", () => {
    const found = [
      ...listNewKeyDependants(survey, policy, { of: "trust", since: 2 * hour, kubeletsSince: null }),
      ...listTokenDependants(survey, "new"),
    ];
    expect(found.map(({ name }) => name)).toEqual([
      "deployment/shop/early",
      "deployment/shop/late",
      "secret/ci/new",
    ]);
  });
});

describe("a lagging node", () => {
  const signing: NodeKeyState = { isWorker: false, trustsOld: true, trustsNew: true, signs: "new" };
  const worker: NodeKeyState = { ...signing, isWorker: true, signs: null };

  it.each<[string, NodeKeyState[], boolean]>([
    ["none", [signing, signing, worker], false],
    ["missed trust", [signing, { ...worker, trustsNew: false }], true],
    ["missed signer", [signing, { ...signing, signs: "old" }], true],
    ["missed distrust", [{ ...signing, trustsOld: false }, worker], true],
    ["a worker that is ahead", [signing, { ...worker, trustsOld: false }], false],
  ])("is recognized: %s", (_, nodes, isLagging) => {
    expect(hasLaggingNode(nodes)).toBe(isLagging);
  });
});
