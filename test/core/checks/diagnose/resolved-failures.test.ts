// The logs of a live node contain failures that are already resolved. They do not affect the diagnosis, and
// the last error of a crashing process is shown.
import { describe, expect, it } from "vitest";
import { nodeKnowledge } from "../../../../src/app/snapshot/node-knowledge.ts";
import { diagnose, needsAttention } from "../../../../src/core/checks/diagnose/diagnose.ts";
import { type NodeKnowledge, changedAt, slotsNamed } from "../../../../src/core/checks/diagnose/knowledge.ts";
import { createLogReader } from "../../../../src/core/checks/diagnose/log-reader.ts";
import { chooseOverallStep } from "../../../../src/core/checks/diagnose/steps.ts";
import { recogniseLine } from "../../../../src/core/checks/diagnose/symptoms.ts";
import { createTally } from "../../../../src/core/checks/diagnose/tally.ts";
import { factsOf, nodeAt } from "../../../support/control-plane.ts";
import { fixture } from "../../../support/fixtures.ts";

const now = Date.UTC(2026, 11, 25, 12);
const minute = 60_000;
const root = fixture("kubeadm-valid/m1");

/** m1 is running, and etcd's members are 192.0.2.11 and 192.0.2.12. */
async function runningNode(overrides: Partial<NodeKnowledge> = {}): Promise<NodeKnowledge> {
  const read = await factsOf(root, now);
  const storedMembers = [11, 12].map((last) => ({ name: "", peerUrl: `https://192.0.2.${last}:2380` }));
  const nodes = read.inventory.nodes.map((node) => ({
    ...node,
    consumers: node.consumers.map((one) => (one.name === "etcd" ? { ...one, storedMembers } : one)),
  }));
  const facts = { ...read, inventory: { ...read.inventory, nodes } };
  return {
    ...nodeKnowledge(nodeAt(root), facts, { findings: [] }),
    areLogsRead: true,
    startedAt: new Map(["etcd", "kubelet"].map((name) => [name, now - 600 * minute])),
    localNetwork: { listening: new Set([2379, 2380, 6443]), addresses: new Set(["192.0.2.11"]) },
    ...overrides,
  };
}

/** `logs` are the lines of each container, by `COMPONENT/FILE`, in the order in which they are read. */
function judge(known: NodeKnowledge, logs: Readonly<Record<string, readonly string[]>>) {
  const tally = createTally(recogniseLine);
  for (const [source, lines] of Object.entries(logs)) {
    const reader = createLogReader({ source, component: source.split("/")[0] ?? null }, tally);
    reader.push(`${lines.join("\n")}\n`);
    reader.end();
  }
  const node = { ...known, lastErrors: tally.lastErrors() };
  const diagnoses = diagnose(tally.symptoms(), node, tally.newest);
  return { diagnoses, next: chooseOverallStep(diagnoses, node).code, isAlarm: needsAttention(diagnoses) };
}

function lineAt(at: number, message: string): string {
  return `${new Date(at).toISOString()} stderr F ${message}`;
}

function ago(minutes: number, message: string): string {
  return lineAt(now - minutes * minute, message);
}

function past(evidence: string) {
  return {
    diagnoses: [{ certainty: "rejected", isPast: true, evidence: [{ code: evidence }, expect.anything()] }],
    next: "verify",
    isAlarm: false,
  };
}

describe("an Unauthorized from the node's join", () => {
  const refused = "failed to run Kubelet: cannot create certificate signing request: Unauthorized";

  it("is ruled out by a certificate that the kubelet obtained afterwards", async () => {
    const node = await runningNode();
    const issuedAt = changedAt(slotsNamed(node, ["kubelet.conf"])[0]!)!;
    expect(judge(node, { "kubelet/0.log": [lineAt(issuedAt - 2000, refused)] })).toMatchObject(
      past("renewed-since"),
    );
  });

  it("is ruled out without a date only if it comes from the node's own logs", async () => {
    const logs = { "kubelet/0.log": [refused] };
    expect(judge(await runningNode(), logs)).toMatchObject(past("renewed-since"));
    expect(judge(await runningNode({ areLogsRead: false }), logs)).toMatchObject({
      next: "join",
      isAlarm: true,
    });
  });

  it("is not a cause in the log of an API server that was starting at the time", async () => {
    const node = await runningNode({ startedAt: new Map([["kube-apiserver", now - 5 * minute]]) });
    const rejected = '"Unable to authenticate the request" err="invalid bearer token"';
    expect(judge(node, { "kube-apiserver/0.log": [ago(4.9, rejected)] }).diagnoses).toEqual([]);
    expect(judge(node, { "kube-apiserver/0.log": [ago(1, rejected)] }).diagnoses).toHaveLength(1);
  });

  it("is ruled out by a later registration, and not by an earlier one", async () => {
    const node = await runningNode();
    const registered = '"Successfully registered node" node="m1"';
    expect(judge(node, { "kubelet/0.log": [ago(5, refused), ago(4, registered)] })).toMatchObject(
      past("later-success"),
    );
    expect(judge(node, { "kubelet/0.log": [ago(5, registered), ago(4, refused)] })).toMatchObject({
      next: "join",
      isAlarm: true,
    });
  });
});

describe("a client that presents this node's peer certificate", () => {
  const rejected = (address: string): string =>
    `rejected connection from "${address}:5312" (error "tls: \\"${address}\\" does not match any of DNSNames [\\"localhost\\" \\"m1\\"]", ServerName "")`;

  it("needs its own certificate if it is a member", async () => {
    expect(judge(await runningNode(), { "etcd/0.log": [ago(1, rejected("192.0.2.12"))] })).toMatchObject({
      diagnoses: [{ cause: "copied-certificate", certainty: "confirmed" }],
      next: "renew-there",
    });
  });

  it("causes no alarm or renewal if it is not a member", async () => {
    const lines = [3, 2, 1].map((minutes) => ago(minutes, rejected("10.78.0.10")));
    expect(judge(await runningNode(), { "etcd/0.log": lines })).toMatchObject({
      diagnoses: [{ certainty: "possible", attribution: { owner: "host", host: "10.78.0.10" } }],
      next: "address",
      isAlarm: false,
    });
  });

  it.each(["10.78.0.10", "192.0.2.12"])(
    "does not affect the diagnosis 45 minutes later: %s",
    async (address) => {
      const { diagnoses, ...rest } = judge(await runningNode(), {
        "etcd/0.log": [ago(45, rejected(address))],
      });
      expect(rest).toEqual({ next: "verify", isAlarm: false });
      expect(diagnoses.map(({ isPast, evidence }) => [isPast, evidence[0]?.code])).toEqual([
        [true, "not-repeated"],
      ]);
    },
  );

  it("does not affect the diagnosis in the log of a dead container", async () => {
    const node = await runningNode({ startedAt: new Map([["etcd", now - 3 * minute]]) });
    expect(judge(node, { "etcd/0.log": [ago(5, rejected("10.78.0.10"))] })).toMatchObject(
      past("running-since"),
    );
  });
});

it("another member's expired certificate counts as resolved once a renewal has verified the cluster", async () => {
  const message =
    'rejected connection from "192.0.2.12:5312" (error "x509: certificate has expired or is not yet valid")';
  const logs = { "etcd/0.log": [5, 4, 3].map((minutes) => ago(minutes, message)) };
  expect(judge(await runningNode(), logs)).toMatchObject({ next: "other-host", isAlarm: true });
  const proved = { from: now - 4 * minute, until: now - 2 * minute };
  expect(judge(await runningNode({ proved }), logs)).toMatchObject(past("verified-since"));
});

it("an aggregated API server that rejects a client is not blamed, and a renewal resolves its error", async () => {
  const logs = {
    "metrics-server/0.log": [
      ago(3, '"Unable to authenticate the request" err="x509: certificate has expired or is not yet valid"'),
    ],
  };
  expect(judge(await runningNode(), logs)).toMatchObject({
    diagnoses: [{ certainty: "possible", attribution: { owner: "unknown" } }],
  });
  const proved = { from: now - 4 * minute, until: now - 2 * minute };
  expect(judge(await runningNode({ proved }), logs)).toMatchObject(past("verified-since"));
});

describe("an API server that is down", () => {
  const outage = {
    node: "m1",
    endpoint: "192.0.2.11:6443",
    state: "down",
    failing: "kube-apiserver",
    mayUseOldCertificate: false,
  } as const;
  const lastError = async (logs: Parameters<typeof judge>[1]) => {
    const { diagnoses, next } = judge(await runningNode({ outage }), logs);
    expect([diagnoses[0]?.cause, diagnoses[0]?.certainty, next]).toEqual([
      "api-server-down",
      "confirmed",
      "container-log",
    ]);
    return diagnoses[0]?.evidence.flatMap((one) => (one.code === "last-error" ? [one.text] : []));
  };

  it("is explained by the fatal error of its newest container", async () => {
    expect(
      await lastError({
        "kube-apiserver/4.log": [
          ago(1, "Error: unknown flag: --bad"),
          ago(1, "Usage:"),
          ago(0.9, "E1225 11:59:06.000000 1 run.go:1] shutting down"),
        ],
        "kube-apiserver/3.log": [ago(9, "Error: an earlier one")],
      }),
    ).toEqual(["Error: unknown flag: --bad"]);
  });

  it("leads to the host of an external etcd whose certificate has expired", async () => {
    const failure = "createTransport failed to connect to {192.0.2.41:2379}: x509: certificate has expired";
    expect(judge(await runningNode({ outage }), { "kube-apiserver/0.log": [ago(1, failure)] }).next).toBe(
      "other-host",
    );
  });

  it("is explained by the kubelet if its container never ran", async () => {
    const failure =
      '"Error syncing pod" err="failed to \\"StartContainer\\" for \\"kube-apiserver\\" with ErrImagePull: not found"';
    expect(
      await lastError({ "kubelet/0.log": [ago(1, `E1225 11:59:00.000000 8 pod_workers.go:1] ${failure}`)] }),
    ).toEqual([failure]);
  });
});
