// A plan whose nodes cannot reach quorum is refused before anything is renewed.
import { describe, expect, it } from "vitest";
import { noReason } from "../../../src/core/model/reason.ts";
import type { ClusterPlanInput } from "../../../src/core/plan/common/arrange.ts";
import {
  refuseMissingMembers,
  refuseUnreachableQuorum,
} from "../../../src/core/plan/common/quorum-refusals.ts";

const host = (
  node: string,
  reported: number,
  consumers = ["etcd", "kube-apiserver"],
): ClusterPlanInput["live"][number] => ({
  inventory: {
    node,
    processes: consumers.map((consumer) => ({ consumer })) as never,
    etcd: consumers.includes("etcd") ? ({ members: reported } as never) : null,
    runtimeEndpoint: null,
  },
  processes: new Map(),
  served: new Map(),
});

const part = (
  live: ClusterPlanInput["live"],
  away: readonly string[],
  more: Partial<ClusterPlanInput> = {},
): ClusterPlanInput => ({
  live,
  takesSnapshot: true,
  members: [],
  acceptOutage: false,
  unreachable: away.map((node) => ({ node, reason: noReason })),
  skipsUnreachable: true,
  ...more,
});

const outage = { order: "outage", members: [], acceptOutage: false } as const;

describe("reachable control-plane nodes", () => {
  it("cause a refusal if too few for quorum, naming the missing nodes and the required count", () => {
    // kubeadm configures the first member with only itself as the initial cluster.
    expect(refuseUnreachableQuorum(outage, part([host("m1", 1)], ["m2", "m3"]))).toEqual([
      { code: "quorum-out-of-reach", nodes: ["m2", "m3"], coveredNodes: ["m1"], needed: 2, voters: 3 },
    ]);
  });

  it("cause no refusal if there are enough or they currently have quorum", () => {
    expect(refuseUnreachableQuorum(outage, part([host("m1", 1), host("m2", 2)], ["m3"]))).toEqual([]);
    expect(
      refuseUnreachableQuorum({ ...outage, order: "rolling" }, part([host("m1", 3)], ["m2", "m3"])),
    ).toEqual([]);
  });

  it("are enough when the unreachable nodes are workers or run no etcd member", () => {
    expect(
      refuseUnreachableQuorum(outage, part([host("m1", 1)], ["w1", "w2"], { workers: ["w1", "w2"] })),
    ).toEqual([]);
    expect(refuseUnreachableQuorum(outage, part([host("e1", 1, ["etcd"])], ["m2", "m3"]))).toEqual([]);
  });

  it("are assumed to be enough when the operator overrides the check", () => {
    expect(
      refuseUnreachableQuorum({ ...outage, acceptOutage: true }, part([host("m1", 3)], ["m2", "m3"])),
    ).toEqual([]);
  });
});

describe("etcd members outside the plan", () => {
  const live = [host("m1", 3)];
  const m2 = { name: "m2", host: "192.0.2.12" };
  const m3 = { name: "m3", host: "192.0.2.13" };

  it("cause a refusal if the quorum needs one that is unavailable", () => {
    const outsideMembers = [m2, m3].map((member) => ({ ...member, isAvailable: false }));
    expect(refuseMissingMembers({ live, outsideMembers })).toEqual([
      { code: "members-missing", missingMembers: [m2, m3], coveredNodes: ["m1"], needed: 2, voters: 3 },
    ]);
  });

  it("cause no refusal if the available ones complete the quorum", () => {
    const outsideMembers = [m2, m3].map((member) => ({ ...member, isAvailable: member === m2 }));
    expect(refuseMissingMembers({ live, outsideMembers })).toEqual([]);
  });
});
