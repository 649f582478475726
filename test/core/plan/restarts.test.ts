// Which processes are restarted, and every reason for it.
import { copyFileSync } from "node:fs";
import { beforeAll, describe, expect, it } from "vitest";
import { findReloadSupport } from "../../../src/core/checks/restart/reloads.ts";
import type { RestartDecision } from "../../../src/core/model/cluster/live.ts";
import { bad, unknown } from "../../../src/core/model/observation.ts";
import { foreignText, makeReason } from "../../../src/core/model/reason.ts";
import { decideRestarts } from "../../../src/core/plan/common/restarts.ts";
import { controlPlane, day, issuedAt, today, pki } from "../../support/control-plane.ts";
import {
  rewritten,
  type FakeLiveScan,
  fakeLiveScan,
  startedAt,
  withProcess,
  withRotatedPair,
  withServed,
  withVersion,
  withKeysWrittenAt,
} from "../../support/live-facts.ts";

const base = {} as { healthy: FakeLiveScan; expired: FakeLiveScan };

beforeAll(async () => {
  // No process started before the cluster's CAs were created.
  const root = await controlPlane({ kubelet: "embedded", caIssuedAt: issuedAt - 400 * day });
  base.healthy = await fakeLiveScan(root);
  base.expired = await fakeLiveScan(root, issuedAt + 366 * day);
});

function decide(situation: FakeLiveScan, changed: readonly string[] = []): readonly RestartDecision[] {
  return decideRestarts({ ...situation, changed: new Set(changed.map((name) => `m1/${name}`)) });
}

/** `bounce reads-once`, `keep nothing-changes`. */
function of(consumer: string, decisions: readonly RestartDecision[]): string {
  const { action, reasons } = decisions.find((decision) => decision.consumer === consumer)!;
  return `${action} ${reasons.map(({ code }) => code).join(" ")}`;
}

const reasonsOf = (consumer: string, decisions: readonly RestartDecision[]) =>
  decisions.find((decision) => decision.consumer === consumer)?.reasons;

describe("restarts", () => {
  it("are not needed when nothing changes, with one decision per process in restart order", () => {
    expect(decide(base.healthy)).toEqual(
      ["kubelet", "etcd", "kube-apiserver", "kube-scheduler", "kube-controller-manager"].map((consumer) => ({
        consumer,
        action: "keep",
        reasons: [{ code: "nothing-changes" }],
      })),
    );
  });

  it.each(["exited", "absent"] as const)("are needed for a dead process (%s)", (state) => {
    const decisions = decide(withProcess(base.healthy, { consumer: "etcd", state }));
    expect(reasonsOf("etcd", decisions)).toEqual([{ code: "dead", state }]);
    expect(of("etcd", decisions)).toBe("bounce dead");
  });

  it("never include one etcd member of several, even if its files change, and the notice remains", () => {
    const { facts, live } = withVersion(base.healthy, "etcd", "3.1.18");
    const etcd = live.inventory.etcd && { ...live.inventory.etcd, members: 3 };
    const several = { facts, live: { ...live, inventory: { ...live.inventory, etcd } } };
    expect(reasonsOf("etcd", decide(several, ["etcd-server"]))).toEqual([
      { code: "several-members", members: 3 },
    ]);
    // Restarting a dead member does not affect quorum.
    expect(of("etcd", decide(withProcess(several, { consumer: "etcd", state: "exited" })))).toBe(
      "bounce dead",
    );
  });

  it("are needed for a process that reports itself unhealthy", () => {
    const healthFailure = "/readyz is answered with 500: [-]etcd failed";
    const decisions = decide(
      withProcess(base.healthy, {
        consumer: "kube-apiserver",
        healthFailure: bad(foreignText(healthFailure)),
      }),
    );
    expect(reasonsOf("kube-apiserver", decisions)).toEqual([{ code: "unwell", ailment: healthFailure }]);
  });

  it("are not caused by a health check timeout alone", () => {
    const late = withProcess(base.healthy, {
      consumer: "kube-scheduler",
      healthFailure: unknown(
        makeReason("no-response", { request: "/healthz", cause: makeReason("timed-out") }),
      ),
    });
    expect(of("kube-scheduler", decide(late))).toBe("keep nothing-changes");
    expect(of("kube-scheduler", decide(late, ["scheduler.conf"]))).toBe("bounce reads-once");
  });

  it("are needed for a process that does not reload a changed file", () => {
    const decisions = decide(base.healthy, ["scheduler.conf", "kubelet.conf"]);
    expect(of("kube-scheduler", decisions)).toBe("bounce reads-once");
    expect(of("kubelet", decisions)).toBe("bounce reads-once");
    expect(of("kube-controller-manager", decisions)).toBe("keep nothing-changes");
  });

  it("are needed for an API server that reloads only once a minute and holds an expired certificate", () => {
    const decisions = decide(withVersion(base.expired, "kube-apiserver", "1.22.17"), [
      "etcd-server",
      "apiserver-etcd-client",
    ]);
    expect(reasonsOf("kube-apiserver", decisions)).toEqual([
      { code: "holds-expired", slot: expect.stringMatching(/^m1\/apiserver/) as unknown },
    ]);
    expect(of("etcd", decisions)).toBe("await reloads");
  });

  it("are needed for a process that started before its file was last written", () => {
    const decisions = decide(rewritten(base.healthy, "m1/scheduler.conf", startedAt + 1));
    expect(reasonsOf("kube-scheduler", decisions)).toEqual([
      { code: "started-before", slot: "m1/scheduler.conf", startedAt },
    ]);
    expect(of("kube-scheduler", decide(rewritten(base.healthy, "m1/scheduler.conf", startedAt)))).toBe(
      "keep nothing-changes",
    );
  });

  it("are needed for the processes that started before the service account keys were repaired", () => {
    const facts = withKeysWrittenAt(base.healthy.facts, startedAt + 1);
    expect(decide({ ...base.healthy, facts }).filter(({ action }) => action === "bounce")).toEqual(
      ["kube-apiserver", "kube-controller-manager"].map((consumer) => ({
        consumer,
        action: "bounce",
        reasons: [{ code: "started-before", slot: "m1/sa", startedAt }],
      })),
    );
  });

  it("do not make a working process load a newer file that is wrong", async () => {
    const root = await controlPlane({ caIssuedAt: issuedAt - 400 * day });
    copyFileSync(pki(root, "../scheduler.conf"), pki(root, "../controller-manager.conf"));
    copyFileSync(pki(root, "apiserver.key"), pki(root, "sa.key"));
    const { facts, live } = rewritten(await fakeLiveScan(root), "m1/controller-manager.conf", startedAt + 1);
    const decisions = decide({ live, facts: withKeysWrittenAt(facts, startedAt + 1) });
    expect(decisions.filter(({ action }) => action !== "keep")).toEqual([]);
  });

  it("are not needed for a newer file if the process reloads it or its start time is unknown", () => {
    expect(of("etcd", decide(rewritten(base.healthy, "m1/etcd-server", startedAt + 1)))).toBe(
      "keep nothing-changes",
    );
    const undated = withProcess(base.healthy, { consumer: "kube-scheduler", startedAt: null });
    expect(of("kube-scheduler", decide(rewritten(undated, "m1/scheduler.conf", today)))).toBe(
      "keep nothing-changes",
    );
  });

  it("are needed when the served serial differs from the stored one", () => {
    const endpoint = base.healthy.live.inventory.processes.find(
      ({ consumer }) => consumer === "kube-apiserver",
    )!.endpoints[0]!.id;
    const other = withServed(base.healthy, endpoint, { serialHex: "0abc" });
    expect(reasonsOf("kube-apiserver", decide(other))).toEqual([
      { code: "serves-other", endpoint, serialHex: "0abc" },
    ]);
    // Certificates that the plan changes are compared after the run.
    expect(of("kube-apiserver", decide(other, ["apiserver"]))).toBe("await reloads");
    const silent = withServed(base.healthy, endpoint, {
      state: "bad",
      reason: foreignText("ECONNREFUSED"),
    });
    expect(of("kube-apiserver", decide(silent))).toBe("keep nothing-changes");
  });

  it("are not decided for a process that cannot be inspected", () => {
    const through = "process-unknowable";
    const decisions = decide(withProcess(base.healthy, { consumer: "etcd", state: "unknown", through }), [
      "etcd-server",
    ]);
    expect(decisions.find(({ consumer }) => consumer === "etcd")).toEqual({
      consumer: "etcd",
      action: "keep",
      reasons: [{ code: "not-here", through }],
    });
  });
});

describe("the API server's loopback certificate", () => {
  const id = "m1/kube-apiserver/127.0.0.1:6443@apiserver-loopback-client";
  const at = (situation: FakeLiveScan, notAfter: number) => withServed(situation, id, { notAfter });
  const unseen = (situation: FakeLiveScan) =>
    withServed(situation, id, { state: "bad", reason: foreignText("x") });

  it("is renewed by a restart when it expires within 30 days", () => {
    const decisions = decide(at(base.healthy, today + 30 * day));
    expect(reasonsOf("kube-apiserver", decisions)).toEqual([
      { code: "loopback-certificate", startedAt, notAfter: today + 30 * day },
    ]);
    expect(of("kube-apiserver", decide(at(base.healthy, today + 30 * day + 1)))).toBe("keep nothing-changes");
  });

  it("is assumed, if not observed, to last a year from startup before 1.33 and indefinitely since", () => {
    const old = withProcess(base.healthy, { consumer: "kube-apiserver", startedAt: today - 336 * day });
    expect(of("kube-apiserver", decide(unseen(withVersion(old, "kube-apiserver", "1.32.9"))))).toBe(
      "bounce loopback-certificate",
    );
    expect(of("kube-apiserver", decide(unseen(withVersion(old, "kube-apiserver", "1.33.0"))))).toBe(
      "keep nothing-changes",
    );
    const younger = withProcess(base.healthy, { consumer: "kube-apiserver", startedAt: today - 334 * day });
    expect(of("kube-apiserver", decide(unseen(withVersion(younger, "kube-apiserver", "1.32.9"))))).toBe(
      "keep nothing-changes",
    );
  });

  it("uses the observed expiry in any version", () => {
    const seenSoon = at(withVersion(base.healthy, "kube-apiserver", "1.34.0"), today + day);
    expect(of("kube-apiserver", decide(seenSoon))).toBe("bounce loopback-certificate");
  });
});

describe("the kubelet", () => {
  it("does not use kubelet.conf while its rotated pair is valid", () => {
    const valid = withRotatedPair(base.healthy, "m1/kubelet.conf", today + day);
    expect(of("kubelet", decide(valid, ["kubelet.conf"]))).toBe("keep nothing-changes");
    expect(of("kubelet", decide(valid, ["kubelet-client"]))).toBe("bounce reads-once");
    const expired = withRotatedPair(base.healthy, "m1/kubelet.conf", today - 1000);
    expect(of("kubelet", decide(expired, ["kubelet.conf"]))).toBe("bounce reads-once");
  });

  it("is not restarted for key pairs that it wrote itself after starting", async () => {
    const pair = withRotatedPair(base.healthy, "m1/kubelet.conf", today + day);
    expect(of("kubelet", decide(rewritten(pair, "m1/kubelet-client", startedAt + 1)))).toBe(
      "keep nothing-changes",
    );
    const linked = await fakeLiveScan(await controlPlane({ kubelet: "linked" }));
    expect(of("kubelet", decide(rewritten(linked, "m1/kubelet.conf", startedAt + 1)))).toBe(
      "keep nothing-changes",
    );
    expect(of("kubelet", decide(rewritten(base.healthy, "m1/kubelet.conf", startedAt + 1)))).toBe(
      "bounce started-before",
    );
  });
});

describe("reloading", () => {
  const slot = (consumer: string, version: string | null) => ({
    ...base.healthy.live.inventory.processes[0]!,
    consumer,
    version,
  });

  it.each([
    ["etcd", "3.1.18", null],
    ["etcd", "3.2.0", { code: "reloads", since: "3.2", version: "3.2.0" }],
    ["etcd", "3.10.0", { code: "reloads", since: "3.2", version: "3.10.0" }],
    ["etcd", "4.0.0", { code: "reloads", since: "3.2", version: "4.0.0" }],
    ["etcd", null, null],
    ["kube-apiserver", "1.18.20", null],
    ["kube-apiserver", "1.19.0", { code: "reloads", since: "1.19", version: "1.19.0" }],
    ["kube-apiserver", null, null],
    ["kube-scheduler", "1.34.0", null],
    ["kube-controller-manager", "1.34.0", null],
    ["kubelet", "1.34.0", null],
  ] as const)("of %s %s", (consumer, version, expected) => {
    expect(findReloadSupport(slot(consumer, version))).toEqual(expected);
  });

  it.each([
    ["etcd", "3.1.18", "etcd-server", "bounce reads-once"],
    ["etcd", "3.4.13", "etcd-server", "await reloads"],
    ["etcd", null, "etcd-server", "bounce reads-once"],
    ["kube-apiserver", "1.18.20", "apiserver", "bounce reads-once"],
    ["kube-apiserver", "1.19.0", "apiserver", "await reloads"],
    ["kube-apiserver", null, "apiserver", "bounce reads-once"],
  ] as const)("decides for %s %s when %s changes: %s", (consumer, version, slotName, expected) => {
    const decisions = decide(withVersion(base.healthy, consumer, version), [slotName]);
    expect(of(consumer, decisions)).toBe(expected);
  });
});
