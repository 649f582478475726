// The rows of the overview for clusters that cannot be scanned, have an interrupted run, or are due.
import { expect, it } from "vitest";
import { defaultRenewalPolicy } from "../../src/core/model/cluster/renewal-policy.ts";
import { noReason } from "../../src/core/model/reason.ts";
import type { ClusterRecord } from "../../src/daemon/model/records.ts";
import type { ScanResult, ScannedCertificate } from "../../src/daemon/model/scan-result.ts";
import { defaultSettings } from "../../src/daemon/model/settings.ts";
import { type Reconciled, reconcile } from "../../src/daemon/policy/reconcile.ts";
import { toClusterView } from "../../src/daemon/views/cluster.ts";
import type { Overview } from "../../src/daemon/views/documents.ts";
import { toOverview } from "../../src/daemon/views/overview.ts";
import { serveMessages } from "../../src/report/text/checks/cluster-status-text.ts";
import { finding } from "../report/check-samples.ts";
import { createFile, dayMs, recordWith, start as now } from "./simulated.ts";

const reason = { en: "m1 refuses the key", zh: "m1 拒绝了密钥" };
const emptyScan: ScanResult = {
  at: now,
  cluster: "lab",
  profile: "kubeadm",
  nodes: ["m1"],
  worst: null,
  certificates: [],
  served: [],
  loaded: [],
  findings: [],
  probes: { proved: 0, failed: 0, skipped: 0 },
};

function assess(fields: Partial<ClusterRecord>): Reconciled {
  return reconcile(recordWith(fields), { now, settings: defaultSettings });
}

function overview(fields: Partial<ClusterRecord>): Overview {
  return toOverview({ now, clusters: [assess(fields)], directory: ".", isLoaded: true, problems: [] }, "en");
}

it("shows why a scan failed, with or without an earlier scan", () => {
  const scanning = { ...recordWith().scanning, failure: { since: now, count: 1, reason } };
  for (const scan of [null, emptyScan])
    expect(overview({ scan, scanning }).clusters).toMatchObject([
      { status: "unreachable", detail: `Cause: ${reason.en}` },
    ]);
});

it("shows an invalid cluster file, and asks for no approval", () => {
  const { headline, clusters } = overview({ file: createFile({ error: reason, target: null }) });
  expect(headline).toBe(serveMessages("en").overview.join([serveMessages("en").overview.unknown(1)]));
  expect(clusters).toMatchObject([
    { status: "invalid", detail: `Cause: ${reason.en}`, action: { kind: "look" } },
  ]);
});

it("lists an interrupted run before other findings", () => {
  const findings = [
    finding("api-not-writable", { reason: noReason }),
    finding("run-unfinished", { run: "r1" }),
  ];
  expect(
    toClusterView(assess({ scan: { ...emptyScan, findings } }), now, "en").findings.map(({ code }) => code),
  ).toEqual(["run-unfinished", "api-not-writable"]);
});

it("shows an open key rotation, and keeps the cluster healthy", () => {
  const open = finding("rotation-open", { keys: ["ca"], startedAt: now }, { severity: "warning" });
  const scan = { ...emptyScan, findings: [open] };
  expect(overview({ scan }).clusters).toMatchObject([
    { status: "healthy", detail: "A key rotation is not finished." },
  ]);
  expect(toClusterView(assess({ scan }), now, "en").findings).toMatchObject([{ code: "rotation-open" }]);
});

it("offers to resume an interrupted run instead of a plan", () => {
  const findings = [
    finding("run-unfinished", { run: "r1" }),
    finding("api-not-writable", { reason: noReason }),
  ];
  const { clusters } = overview({ scan: { ...emptyScan, findings } });
  expect(clusters).toMatchObject([
    {
      status: "down",
      detail: "Run r1 was interrupted. Resume it or roll it back first.",
      command: "perennial resume -f lab.yaml",
      action: { kind: "resume", run: null },
    },
  ]);
  const own = { reach: "ssh", where: "m1" } as const;
  const elsewhere = { ...emptyScan, findings: [finding("run-unfinished", { run: "r1", own })] };
  expect(overview({ scan: elsewhere }).clusters).toMatchObject([{ action: { kind: "look" } }]);
});

it.each([
  ["leaf", 20, /^perennial renew -f /],
  ["leaf", 46, /^perennial renew --within 47d -f /],
  ["authority", 46, /^perennial renew --ca etcd-ca -f /],
] as const)("shows the command that renews a %s that expires in %i days", (kind, days, command) => {
  const dates = { notBefore: now - 3000 * dayMs, notAfter: now + days * dayMs };
  const certificate = {
    kind,
    name: "etcd-ca",
    node: "m1",
    state: "ok",
    management: "renew",
    usedBy: ["etcd"] as readonly string[],
    usages: ["serverAuth"] as readonly string[],
    ...dates,
  } as ScannedCertificate;
  const file = createFile({ policy: { ...defaultRenewalPolicy, before: { ms: 60 * dayMs } } });
  expect(
    overview({ scan: { ...emptyScan, certificates: [certificate] }, file }).clusters[0]?.command,
  ).toMatch(command);
});
