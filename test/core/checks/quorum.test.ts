// The health gate: what blocks it, and 1,000 random schedules in which it never loses quorum.
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  lacksEtcdQuorum,
  findEtcdInstability,
  leaderNode,
  checkEtcdQuorum,
  quorumSize,
  checkSpareVoter,
  stopObjections,
  chooseNextLeader,
} from "../../../src/core/checks/nodes/quorum.ts";
import type { MemberReading, MemberStatus } from "../../../src/core/model/cluster/quorum.ts";
import { bad, unknown } from "../../../src/core/model/observation.ts";
import { foreignText, makeReason } from "../../../src/core/model/reason.ts";

function status(id: number, voters: number, change: Partial<MemberStatus> = {}): MemberStatus {
  return {
    clusterId: "9",
    memberId: String(id),
    version: "3.4.23",
    leaderId: "1",
    raftTerm: "4",
    raftIndex: "1000",
    appliedIndex: "1000",
    errors: [],
    members: Array.from({ length: voters }, (_, index) => ({
      id: String(index + 1),
      name: `m${index + 1}`,
      isLearner: false,
    })),
    alarms: [],
    readFailure: null,
    ...change,
  };
}

function cluster(voters: number, changes: Readonly<Record<number, Partial<MemberStatus> | "down">> = {}) {
  return Array.from({ length: voters }, (_, index): MemberReading => {
    const change = changes[index + 1];
    const node = `m${index + 1}`;
    if (change === "down") return { node, answer: { unreachable: bad(foreignText("refused")) } };
    return { node, answer: status(index + 1, voters, change) };
  });
}

function codes(objections: readonly { readonly code: string }[]): readonly string[] {
  return objections.map(({ code }) => code);
}

describe("the quorum", () => {
  it("is not known to be lost while members behind a refused tunnel could form it", () => {
    const refused = { node: "m3", answer: { unreachable: unknown(makeReason("ssh-forwarding-disabled")) } };
    expect(lacksEtcdQuorum(cluster(3, { 2: "down" }).with(2, refused))).toBe(false);
    expect(lacksEtcdQuorum(cluster(3, { 1: "down", 2: "down" }).with(2, refused))).toBe(true);
  });

  it("matches the table in etcd's documentation", () => {
    expect([1, 2, 3, 4, 5, 6, 7].map((n) => [n, quorumSize(n), n - quorumSize(n)])).toEqual([
      [1, 1, 0],
      [2, 2, 0],
      [3, 2, 1],
      [4, 3, 1],
      [5, 3, 2],
      [6, 4, 2],
      [7, 4, 3],
    ]);
  });

  it("is met with two of three members, but not with one", () => {
    expect(checkEtcdQuorum(cluster(3, { 2: "down" }))).toEqual([]);
    expect(checkEtcdQuorum(cluster(3, { 2: "down", 3: "down" }))).toEqual([
      { code: "member-unreachable", node: "m2", reason: "refused" },
      { code: "member-unreachable", node: "m3", reason: "refused" },
      { code: "too-few-voters", voters: 3, healthy: 1, needed: 2 },
    ]);
  });

  it("does not count a member that responds but has no leader or cannot serve a read", () => {
    const without = { leaderId: null };
    expect(lacksEtcdQuorum(cluster(3, { 1: without, 2: without, 3: without }))).toBe(true);
    expect(
      lacksEtcdQuorum(cluster(3, { 1: { readFailure: bad(foreignText("timed out")) }, 2: without })),
    ).toBe(true);
    expect(lacksEtcdQuorum(cluster(3, { 1: without }))).toBe(false);
  });
});

describe("stability", () => {
  it("accepts three members that agree", () => {
    expect(findEtcdInstability(cluster(3))).toEqual([]);
  });

  it.each([
    ["member-unreachable", { 2: "down" as const }],
    ["no-leader", { 2: { leaderId: null } }],
    ["member-unhealthy", { 2: { readFailure: bad(foreignText("etcdserver: request timed out")) } }],
    ["member-unhealthy", { 2: { errors: ["NOSPACE"] } }],
    ["leaders-differ", { 2: { leaderId: "3" } }],
    ["terms-differ", { 2: { raftTerm: "5" } }],
    ["clusters-differ", { 2: { clusterId: "10" } }],
    ["behind", { 2: { raftIndex: "900000", appliedIndex: "900000" } }],
    ["behind", { 2: { appliedIndex: "1" }, 1: { raftIndex: "1002", appliedIndex: "1002" } }],
    ["alarm", { 2: { alarms: [{ memberId: "2", kind: "NOSPACE" }] } }],
    ["learner", { 1: { members: [{ id: "1", name: "m1", isLearner: true }] } }],
  ] as const)("reports a problem: %s", (code, changes) => {
    expect(codes(findEtcdInstability(cluster(3, changes)))).toContain(code);
  });

  it("names the node of an alarm's member, and no node for an unknown member", () => {
    const raised = (memberId: string) => cluster(3, { 1: { alarms: [{ memberId, kind: "NOSPACE" }] } });
    expect(findEtcdInstability(raised("2"))).toEqual([
      { code: "alarm", memberId: "2", on: "m2", kind: "NOSPACE" },
    ]);
    expect(findEtcdInstability(raised("7"))).toEqual([
      { code: "alarm", memberId: "7", on: null, kind: "NOSPACE" },
    ]);
  });

  it("includes the quorum calculation only once a voter is lost", () => {
    const needed = { code: "no-spare-voter", voters: 3, healthy: 2, needed: 2 };
    expect(checkSpareVoter(cluster(3, { 2: "down" }))).toEqual([needed]);
    expect(checkSpareVoter(cluster(3))).toEqual([]);
    expect(checkSpareVoter(cluster(1))).toEqual([]);
    expect(checkSpareVoter(cluster(5, { 2: "down" }))).toEqual([]);
  });

  it("reports no lag for a member before 3.4, which does not expose it", () => {
    expect(findEtcdInstability(cluster(3, { 2: { appliedIndex: null } }))).toEqual([]);
  });

  it("reports a member that is on no node of the plan, once all members respond", () => {
    const readings = cluster(4).slice(0, 3);
    expect(findEtcdInstability(readings)).toEqual([{ code: "member-unknown", memberId: "4", name: "m4" }]);
    expect(codes(findEtcdInstability(cluster(3, { 2: "down" })))).toEqual(["member-unreachable"]);
  });

  it("detects inconsistent member lists", () => {
    const members = [
      { id: "1", name: "m1", isLearner: false },
      { id: "2", name: "m2", isLearner: false },
    ];
    expect(codes(findEtcdInstability(cluster(3, { 3: { members } })))).toContain("members-differ");
  });
});

describe("stopping a member", () => {
  it("is allowed with three healthy members, but not when another is down", () => {
    expect(stopObjections(cluster(3), "m2")).toEqual([]);
    expect(codes(stopObjections(cluster(3, { 1: "down" }), "m2"))).toEqual([
      "too-few-voters",
      "member-unreachable",
    ]);
  });

  it("is refused in a cluster of one or two", () => {
    expect(codes(stopObjections(cluster(1), "m1"))).toEqual(["too-few-voters"]);
    expect(codes(stopObjections(cluster(2), "m1"))).toEqual(["too-few-voters"]);
  });

  it("counts members that are on no node of the plan as voters", () => {
    expect(codes(stopObjections(cluster(5).slice(0, 3), "m2"))).toContain("too-few-voters");
  });

  it("is allowed if that member is already down", () => {
    expect(stopObjections(cluster(3, { 2: "down" }), "m2")).toEqual([]);
  });

  it("finds the leader, and prefers an already renewed successor", () => {
    expect(leaderNode(cluster(3))).toBe("m1");
    expect(leaderNode(cluster(3, { 2: { leaderId: "3" }, 3: { leaderId: "3" } }))).toBe("m3");
    expect(leaderNode(cluster(3, { 2: "down", 3: "down" }))).toBeNull();
    expect(chooseNextLeader(cluster(3), "m1", (node) => node === "m3")).toEqual({
      node: "m3",
      memberId: "3",
    });
    expect(chooseNextLeader(cluster(3), "m1", () => false)).toEqual({ node: "m2", memberId: "2" });
    expect(chooseNextLeader(cluster(3, { 2: "down", 3: "down" }), "m1", () => false)).toBeNull();
  });
});

type Act = "crash" | "return" | "hang" | "stop";

/** The true state of a cluster, and what a status query reports. */
function readingOf(state: readonly ("up" | "hung" | "down")[]): readonly MemberReading[] {
  const voters = state.length;
  const up = state.filter((each) => each === "up").length;
  const leader = up >= quorumSize(voters) ? String(state.indexOf("up") + 1) : null;
  return state.map((each, index) => {
    const node = `m${index + 1}`;
    if (each === "down") return { node, answer: { unreachable: bad(foreignText("refused")) } };
    const readFailure = each === "hung" || leader === null ? bad(foreignText("timed out")) : null;
    return { node, answer: status(index + 1, voters, { leaderId: leader, readFailure }) };
  });
}

describe("1,000 random schedules", () => {
  it("never stop a member whose loss would break quorum", async () => {
    const act = fc.tuple(
      fc.constantFrom<Act>("crash", "return", "return", "hang", "stop", "stop"),
      fc.nat(6),
    );
    let stops = 0;
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 7 }), fc.array(act, { maxLength: 40 }), (voters, acts) => {
        const state: ("up" | "hung" | "down")[] = Array.from({ length: voters }, () => "up");
        for (const [what, number] of acts) {
          const index = number % voters;
          if (what === "crash") state[index] = "down";
          if (what === "return") state[index] = "up";
          if (what === "hang") state[index] = "hung";
          if (what === "stop" && stopObjections(readingOf(state), `m${index + 1}`).length === 0) {
            state[index] = "down";
            stops += 1;
            expect(state.filter((each) => each === "up").length).toBeGreaterThanOrEqual(quorumSize(voters));
          }
        }
      }),
      { numRuns: 1000 },
    );
    expect(stops).toBeGreaterThan(100);
  });
});
