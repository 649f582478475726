// A plan whose nodes can never agree is refused before anything is renewed.
import { describe, expect, it } from "vitest";
import type { ManyPart } from "../../../src/core/plan/arrange.ts";
import { quorumReach } from "../../../src/core/plan/quorum-reach.ts";

const host = (
  node: string,
  told: number,
  consumers = ["etcd", "kube-apiserver"],
): ManyPart["live"][number] => ({
  inventory: {
    node,
    processes: consumers.map((consumer) => ({ consumer })) as never,
    etcd: consumers.includes("etcd") ? ({ members: told } as never) : null,
    runtimeEndpoint: null,
  },
  processes: new Map(),
  served: new Map(),
});

const part = (live: ManyPart["live"], away: readonly string[], more: Partial<ManyPart> = {}): ManyPart => ({
  live,
  takesSnapshot: true,
  members: [],
  acceptOutage: false,
  unreachable: away.map((node) => ({ node, reason: "" })),
  skipsUnreachable: true,
  ...more,
});

const outage = { order: "outage", members: [], acceptOutage: false } as const;

describe("masters that can be reached", () => {
  it("and are too few for a quorum refuse the plan, with who is missing and how many it takes", () => {
    // kubeadm tells the first member of itself alone.
    expect(quorumReach(outage, part([host("m1", 1)], ["m2", "m3"]))).toEqual([
      { code: "quorum-out-of-reach", nodes: ["m2", "m3"], coveredNodes: ["m1"], needed: 2, voters: 3 },
    ]);
  });

  it("and are enough, or have a quorum now, refuse nothing", () => {
    expect(quorumReach(outage, part([host("m1", 1), host("m2", 2)], ["m3"]))).toEqual([]);
    expect(quorumReach({ ...outage, order: "rolling" }, part([host("m1", 3)], ["m2", "m3"]))).toEqual([]);
  });

  it("are enough where the nodes that are away are workers, or have no member", () => {
    expect(quorumReach(outage, part([host("m1", 1)], ["w1", "w2"], { workers: ["w1", "w2"] }))).toEqual([]);
    expect(quorumReach(outage, part([host("e1", 1, ["etcd"])], ["m2", "m3"]))).toEqual([]);
  });

  it("are believed to be enough by the operator's word", () => {
    expect(quorumReach({ ...outage, acceptOutage: true }, part([host("m1", 3)], ["m2", "m3"]))).toEqual([]);
  });
});
