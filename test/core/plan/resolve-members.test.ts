// How an address change treats etcd members that are lost, outdated or learners. test/lab/lost-member uses real etcd.
import { expect, it } from "vitest";
import type { MemberReading } from "../../../src/core/model/cluster/quorum.ts";
import { allSteps } from "../../../src/core/plan/common/steps.ts";
import { findProcess } from "../../../src/core/plan/reconfigure/input.ts";
import { operationText } from "../../../src/report/text/plans/operation-text.ts";
import { all, move, oldAddress, planChange, readCluster } from "../../support/reconfiguration-input.ts";

interface Members {
  readonly read?: readonly string[];
  readonly moved?: readonly string[];
  /** The members in the database files, and those that running members list. By default, none runs. */
  readonly stored?: readonly string[];
  readonly listed?: readonly string[];
  readonly learner?: string;
  readonly version?: string;
  readonly skipsUnreachable?: boolean;
}

const toUrl = (node: string): string => `https://${oldAddress(node)}:2380`;

async function plan({
  read = all,
  moved = read,
  stored = all,
  listed,
  learner,
  version = "3.6.4",
  skipsUnreachable = false,
}: Members) {
  const input = await readCluster({ read, ...(listed ? { both: moved } : { left: moved, isDown: true }) });
  for (const [index, one] of input.nodes.entries()) {
    const storedMembers = stored.map((name) => ({
      name,
      peerUrl: toUrl(name),
      isOwn: name === one.node,
      isLearner: name === learner,
    }));
    Object.assign(
      input.facts.inventory.nodes[index]!.consumers.find(({ name }) => name === "etcd")!,
      { storedMembers, members: stored.length },
    );
    Object.assign(one.live.inventory.etcd!, { members: stored.length });
    Object.assign(findProcess(one, "etcd")!, { version });
  }
  const members =
    listed &&
    read.map((node): MemberReading => ({
      node,
      answer: {
        clusterId: "1",
        memberId: node,
        version,
        leaderId: "m1",
        raftTerm: "1",
        raftIndex: "1",
        appliedIndex: "1",
        errors: [],
        alarms: [],
        readFailure: null,
        members: listed.map((name) => ({ id: name, name, isLearner: name === learner })),
      },
    }));
  Object.assign(input.frame.clusterInput!, { skipsUnreachable }, members && { members });
  return planChange(input, moved.map(move));
}

it("ignores a former member that only the database file lists", async () => {
  const { notices } = await plan({ stored: [...all, "m4"], listed: all, moved: ["m2"] });
  expect(notices.filter(({ code }) => code.startsWith("members"))).toEqual([]);
});

it.each<[string, string, Members]>([
  ["nodes-missing", `m4 (${toUrl("m4")})`, { stored: [...all, "m4"] }],
  ["nodes-missing", "m4", { listed: [...all, "m4"] }],
  ["member-removable", "m4", { listed: [...all, "m4"], skipsUnreachable: true }],
  ["member-needed", `m2 (${toUrl("m2")}), m3 (${toUrl("m3")})`, { read: ["m1"], skipsUnreachable: true }],
  ["member-learner", "m3", { learner: "m3" }],
  ["member-learner", "m3", { learner: "m3", listed: all, version: "3.5.16" }],
])("refuses with %s, and names %s", async (why, node, members) => {
  await expect(plan(members)).rejects.toMatchObject({ params: { why, node } });
});

it("leaves out lost members, and counts them in the quorum that needs redirects", async () => {
  const planned = await plan({ stored: [...all, "m4", "m5"], moved: ["m1"], skipsUnreachable: true });
  expect(planned.reconfiguration).toMatchObject({ omittedPeers: ["m4", "m5"].map(toUrl) });
  expect(allSteps(planned).find(({ kind }) => kind === "update-members")).toMatchObject({
    redirects: [move("m1")],
  });
});

it("recovers the only voter without its learner", async () => {
  const planned = await plan({ read: ["m1"], stored: ["m1", "m2"], learner: "m2", skipsUnreachable: true });
  expect(planned.reconfiguration).toMatchObject({ omittedPeers: [toUrl("m2")] });
});

it("does not believe a learner in the file of a version that records no promotion", async () => {
  expect((await plan({ learner: "m3", version: "3.5.16" })).refusals).toEqual([]);
});

it.each([
  ["3.4.13", false],
  ["3.5.0", false],
  ["3.5.1", true],
  ["3.5.19", true],
  ["3.5.20", false],
])("after a move with etcd %s, warns about an upgrade to 3.6: %s", async (version, warns) => {
  const text = operationText(await plan({ version }), "en", []);
  const outputs = [
    text.plan({ lang: "en", color: false, isVerbose: false, stateDirectory: "/state" }),
    text.succeeded?.("RUN").join(),
  ];
  expect(outputs.map((output) => output?.includes("3.5.20"))).toEqual([warns, warns]);
});
