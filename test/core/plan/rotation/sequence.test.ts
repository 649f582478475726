import { describe, expect, it } from "vitest";
import {
  type Dependant,
  type RotationRecord,
  rotationStages,
} from "../../../../src/core/model/plan/key-rotation.ts";
import { listStages, selectBlocking, reachesPause } from "../../../../src/core/plan/rotation/sequence.ts";

const ca = { name: "ca", oldPem: "", newPem: "" } as const;
const planned: Pick<RotationRecord, "keys" | "revokesNow"> = {
  keys: [
    { ...ca, crossPem: "" },
    { ...ca, name: "etcd-ca" },
  ],
};
const revoking = { ...planned, revokesNow: true } as const;

describe("the stages of a command", () => {
  it("end before the old keys are distrusted", () => {
    expect(listStages(planned, "trust", false)).toEqual(["trust", "signer", "clients", "servers"]);
    expect(listStages(planned, "distrust", false)).toEqual([]);
  });

  it("include the revocation with --revoke-now", () => {
    expect(listStages(revoking, "servers", false)).toEqual(["servers", "distrust"]);
  });

  it("continue to the end with --finish, or once the pause is over", () => {
    expect(listStages(planned, "servers", true)).toEqual(["servers", "distrust", "close"]);
    expect(listStages(planned, "close", false)).toEqual(["close"]);
  });
});

describe("a dependant", () => {
  const pod: Dependant = {
    kind: "workload",
    name: "deployment/shop/web",
    key: "ca",
    why: "trusts-only-old-ca",
  };
  const node: Dependant = { kind: "node", name: "node/w1", key: "ca", why: "unreachable" };
  const token: Dependant = {
    kind: "token-secret",
    name: "secret/ci/token",
    key: "sa",
    why: "signed-by-old-key",
  };

  it.each([
    ["a pod with only the old CA", pod, planned, ["distrust", "close"]],
    ["that pod with --revoke-now", pod, revoking, ["close"]],
    ["that pod without a chain", pod, { keys: [ca] }, ["servers", "distrust"]],
    [
      "a pod whose CA has no chain, although another has",
      { ...pod, key: "etcd-ca" as const },
      planned,
      ["servers", "distrust"],
    ],
    ["an old token", token, planned, ["distrust"]],
    ["an offline node", node, planned, rotationStages],
  ])("blocks the stages that would break it: %s", (_, dependant, record, stages) => {
    expect(rotationStages.filter((stage) => selectBlocking(record, stage, [dependant]).length > 0)).toEqual(
      stages,
    );
  });
});

it.each([
  [["sa"], false, ["signer", "clients", "servers"]],
  [["sa", "front-proxy-ca"], false, ["clients", "servers"]],
  [["ca"], false, ["servers"]],
  [["ca"], true, ["distrust"]],
] as const)("pauses the rotation of %j (revoking: %s) after %j", (names, revokesNow, stages) => {
  const keys = names.map((name) => ({ name, oldPem: "", newPem: "" }));
  expect(
    rotationStages.filter((stage) => reachesPause({ keys, ...(revokesNow && { revokesNow }) }, stage)),
  ).toEqual(stages);
});
