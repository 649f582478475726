// The etcd cluster as a whole, as reported by `verify -f`.
import { describe, expect, it } from "vitest";
import {
  etcdClusterFindings,
  etcdClusterProofs,
  buildEtcdReport,
} from "../../../src/core/checks/verify/cluster.ts";
import type { MemberReading, MemberStatus } from "../../../src/core/model/cluster/quorum.ts";
import { bad } from "../../../src/core/model/observation.ts";
import { foreignText } from "../../../src/core/model/reason.ts";

const members = ["1", "2", "3"].map((id) => ({ id, name: `m${id}`, isLearner: false }));

function member(id: string, changed: Partial<MemberStatus> = {}): MemberReading {
  return {
    node: `m${id}`,
    answer: {
      clusterId: "9",
      memberId: id,
      version: "3.5.9",
      leaderId: "1",
      raftTerm: "4",
      raftIndex: "100",
      appliedIndex: "100",
      errors: [],
      members,
      alarms: [],
      readFailure: null,
      ...changed,
    },
  };
}

const away: MemberReading = { node: "m3", answer: { unreachable: bad(foreignText("no route")) } };

function reported(readings: readonly MemberReading[]): unknown {
  return etcdClusterFindings(readings).map(({ severity, params }) => [
    severity,
    (params as { readonly objections: readonly { readonly code: string }[] }).objections.map(
      ({ code }) => code,
    ),
  ]);
}

describe("the members of one cluster", () => {
  it("pass verification when they agree", () => {
    const all = [member("1"), member("2"), member("3")];
    expect(reported(all)).toEqual([]);
    expect(etcdClusterProofs(all)).toMatchObject([
      { outcome: "proved", evidence: { code: "members", healthy: 3, voters: 3 } },
    ]);
    expect([reported([]), etcdClusterProofs([])]).toEqual([[], []]);
  });

  it("count an unreachable member as absent, which is reported for its own node", () => {
    expect(reported([member("1"), member("2"), away])).toEqual([]);
    expect(etcdClusterProofs([member("1"), member("2"), away])).toMatchObject([
      { outcome: "failed", evidence: { healthy: 2, voters: 3 } },
    ]);
    expect(buildEtcdReport([away], "m3")).toEqual({ state: "bad", reason: "no route" });
  });

  it("are critical without quorum or when split into two clusters, and a warning when one lags", () => {
    const lost = { leaderId: null, readFailure: bad(foreignText("timeout")) };
    expect(reported([member("1"), member("2", lost), away])).toEqual([["critical", ["too-few-voters"]]]);
    expect(reported([member("1"), member("2"), member("3", { clusterId: "8" })])).toEqual([
      ["critical", ["clusters-differ"]],
    ]);
    expect(reported([member("1"), member("2"), member("3", { raftTerm: "5" })])).toEqual([
      ["warning", ["terms-differ"]],
    ]);
  });

  it("are reported per node in the form that etcd-unwell uses", () => {
    const alarm = { alarms: [{ kind: "NOSPACE", memberId: "255" }] };
    expect(buildEtcdReport([member("2", alarm)], "m2")).toMatchObject({
      state: "seen",
      value: { hasLeader: true, alarms: [{ kind: "NOSPACE", member: "ff" }] },
    });
    expect(buildEtcdReport([member("2")], "w1")).toEqual({ state: "skipped" });
  });
});
