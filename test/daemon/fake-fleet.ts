// Small clusters whose files, certificates and failures a test controls. Each has three nodes with one certificate.
import { createHash } from "node:crypto";
import { fileAddress } from "../../src/core/model/address.ts";
import type { AnyFinding } from "../../src/core/model/checks/finding.ts";
import { defaultRenewalPolicy, type RenewalPolicy } from "../../src/core/model/cluster/renewal-policy.ts";
import type { OperationRequest } from "../../src/core/model/plan/operation-request.ts";
import { noReason } from "../../src/core/model/reason.ts";
import type { Clock } from "../../src/daemon/clock.ts";
import type { Commands, PlanOutcome, Journal, ProposalOutcome } from "../../src/daemon/commands/commands.ts";
import type { ClusterFile } from "../../src/daemon/model/cluster-file.ts";
import type { Notification } from "../../src/daemon/model/events.ts";
import type { RunOrder } from "../../src/daemon/model/run.ts";
import type { ScannedCertificate, ScanResult, InClusterScan } from "../../src/daemon/model/scan-result.ts";
import type { Requests } from "../../src/daemon/service.ts";
import { jsonColumn } from "../../src/daemon/store/sql.ts";
import { actor, fakeRuns } from "./fake-runs.ts";
import { nextTurn } from "./manual-clock.ts";
import {
  createFile,
  dayMs,
  type Simulated,
  type SimulatedOverrides,
  simulated,
  start,
  onlyClusters,
} from "./simulated.ts";

export interface ClusterSpec extends Partial<RenewalPolicy> {
  readonly id: string;
  /** The days until the certificates expire. */
  readonly days: number;
  readonly labels?: ClusterFile["labels"];
  readonly runError?: string;
  readonly requiredApprovals?: number;
  readonly inCluster?: ScanResult["inCluster"];
}

export interface FakeCluster {
  file: ClusterFile;
  fileState: "valid" | "invalid" | "removed";
  /** The expiry date of the certificate on m1, m2 and m3. */
  expiries: readonly number[];
  unreachable: "none" | "m3" | "all";
  /** The error code with which runs fail, or null if they succeed. */
  runError: string | null;
  inCluster: ScanResult["inCluster"];
  /** Further findings about the control plane. */
  findings: readonly AnyFinding[];
  /** The run that is in progress. */
  run: RunOrder | null;
  runMs: number;
  /** How the next runs end instead: killed, or interrupted by a signal from outside the daemon. */
  interruption: "killed" | "interrupted" | null;
  /** The outcome of a run that the daemon stops; null if the run finishes first. */
  onStop: "abandoned" | "interrupted" | null;
  /** Newest first. */
  journals: readonly Journal[];
  /** False if the last scan failed, or missed a node or the webhooks. */
  wasFullyScanned: boolean;
  scannedAt: number;
  /** True if the last successful scan found an expired certificate on every node. */
  wasSeenDown: boolean;
}

export interface FakeFleet extends Simulated {
  readonly cluster: (id: string) => FakeCluster;
  /** All runs that were started, oldest first. */
  readonly orders: readonly RunOrder[];
  readonly commands: Commands;
  /** Returns the commands of another machine, which has no runs yet. */
  readonly createCommands: (clock: Clock) => Commands;
  /** Starts a replica on another machine. With `ids`, its directory has only those files. */
  readonly addReplica: (name: string, ids?: readonly string[]) => Promise<Simulated>;
}

export interface FleetOptions extends SimulatedOverrides {
  /** Called before a run starts. */
  readonly onStart?: (order: RunOrder, clusters: ReadonlyMap<string, FakeCluster>, now: number) => void;
}

export const runMs = 5_000;
const path = "/etc/kubernetes/pki/apiserver.crt";
const nodes = ["m1", "m2", "m3"];
const text = (message: string) => ({ en: message, zh: message });

export async function startFleet(
  specs: readonly ClusterSpec[],
  { onStart, ...overrides }: FleetOptions = {},
): Promise<FakeFleet> {
  const clusters = new Map(specs.map((spec) => [spec.id, createCluster(spec)]));
  const cluster = (id: string): FakeCluster => clusters.get(id)!;
  const orders: RunOrder[] = [];
  const source = { directory: "clusters", list: async () => [...clusters.values()].flatMap(readFile) };
  const createCommands = (clock: Clock): Commands => {
    const runs = fakeRuns(cluster, clock);
    return {
      ...runs,
      scan: async ({ id }) => {
        const { unreachable, inCluster } = cluster(id);
        const wasFullyScanned = unreachable === "none" && inCluster !== forbiddenWebhooks;
        Object.assign(cluster(id), { wasFullyScanned, scannedAt: clock.now() });
        return unreachable === "all"
          ? { failure: text("timed out") }
          : { scan: scan(cluster(id), clock.now()) };
      },
      plan: async ({ id }, { withinMs, isEarly }) =>
        plan(cluster(id), clock.now(), isEarly ? Infinity : withinMs),
      propose: async (_, request) => propose(request),
      listJournals: async ({ id }) => (cluster(id).unreachable === "all" ? null : cluster(id).journals),
      renderPlan: () => "",
      start: (order, document) => {
        onStart?.(order, clusters, clock.now());
        orders.push(order);
        return runs.start(order, document);
      },
    };
  };
  let commands!: Commands;
  const daemon = await simulated(0, ({ clock }) => ({
    source,
    commands: (commands = createCommands(clock)),
    ...overrides,
  }));
  const addReplica: FakeFleet["addReplica"] = (replica, ids) =>
    daemon.startReplica({
      replica,
      source: ids ? onlyClusters(source, ids) : source,
      commands: createCommands(daemon.clock),
      notify: undefined,
    });
  return { ...daemon, cluster, orders, commands, createCommands, addReplica };
}

const forbiddenItem = {
  items: ["validatingwebhookconfigurations.admissionregistration.k8s.io"],
  count: 1,
  reason: noReason,
  isForbidden: true,
};
const notChecked = { node: "", code: "in-cluster-not-checked", severity: "warning" } as const;

/** The result of a scan whose user may not list webhooks. */
export const forbiddenWebhooks: InClusterScan = {
  certificates: [],
  callers: [],
  pendingCsrs: 0,
  unchecked: {},
  omitted: { certificates: 0, callers: 0 },
  findings: [
    { ...notChecked, slot: null, name: "cluster", address: fileAddress("", ""), params: forbiddenItem },
  ],
  findingCounts: [{ ...notChecked, count: 1 }],
};

/** Plans an operation, and advances the clock until the daemon has responded. */
export async function planOperation(
  { service, clock }: Simulated,
  ...request: Parameters<Requests["planOperation"]>
): Promise<string> {
  const planning = service.planOperation(...request);
  const ended = Promise.allSettled([planning]);
  for (let ms = 1; (await Promise.race([ended, nextTurn()])) === undefined; ms *= 10) await clock.jump(ms);
  return planning;
}

/** Returns the stored notifications, oldest first. */
export async function listNotifications({
  query,
}: Pick<Simulated, "query">): Promise<readonly Notification[]> {
  const rows = await query("SELECT body FROM notifications ORDER BY id");
  return rows.map((row) => jsonColumn<Notification>(row, "body"));
}

function createCluster({
  id,
  days,
  labels = {},
  runError,
  inCluster,
  requiredApprovals = 1,
  ...policy
}: ClusterSpec): FakeCluster {
  return {
    file: createFile({ id, labels, requiredApprovals, policy: { ...defaultRenewalPolicy, ...policy } }),
    fileState: "valid",
    expiries: nodes.map(() => start + days * dayMs),
    unreachable: "none",
    runError: runError ?? null,
    inCluster,
    findings: [],
    run: null,
    runMs,
    interruption: null,
    onStop: null,
    journals: [],
    wasFullyScanned: false,
    scannedAt: 0,
    wasSeenDown: false,
  };
}

function readFile({ file, fileState }: FakeCluster): readonly ClusterFile[] {
  if (fileState === "invalid") return [createFile({ id: file.id, target: null, error: text("invalid") })];
  return fileState === "valid" ? [file] : [];
}

function scan(cluster: FakeCluster, at: number): ScanResult {
  const read = cluster.expiries.slice(0, cluster.unreachable === "m3" ? 2 : 3);
  const certificates = read.map((notAfter, index) => createCertificate(nodes[index]!, notAfter));
  const findings = [...cluster.findings, ...certificates.flatMap((one) => listExpiryFindings(one, at))];
  if (cluster.unreachable === "m3")
    findings.push({
      code: "node-unreachable",
      severity: "critical",
      node: "m3",
      slot: null,
      name: "m3",
      address: fileAddress("m3", "/"),
      params: {
        reach: "ssh",
        where: "m3",
        roles: ["control-plane"],
        error: { code: "internal", params: { reason: noReason } },
      },
    });
  if (cluster.run !== null) findings.push(createLockFinding(cluster.run, at));
  cluster.wasSeenDown = read.length === 3 && read.every((notAfter) => notAfter <= at);
  const probes = { proved: 0, failed: 0, skipped: 0 };
  return {
    at,
    cluster: cluster.file.id,
    profile: "kubeadm",
    nodes,
    worst: null,
    certificates,
    served: [],
    loaded: [],
    findings,
    ...(cluster.inCluster && { inCluster: cluster.inCluster }),
    probes,
  };
}

function createLockFinding({ key: run, startedAt: sinceAt }: RunOrder, heardAt: number): AnyFinding {
  const params = { run, what: "renew", holder: "root", ...actor, sinceAt, heardAt, life: "alive" } as const;
  return {
    code: "run-locked",
    severity: "warning",
    node: "m1",
    slot: null,
    name: run,
    address: fileAddress("m1", "/"),
    params,
  };
}

function propose(request: OperationRequest): ProposalOutcome {
  const digest = `sha256:${createHash("sha256").update(JSON.stringify(request)).digest("hex")}`;
  const risk = request.suspendWebhooks ? "suspension" : null;
  return { proposal: { digest, document: digest, preview: { text: text("preview"), risk, dependants: [] } } };
}

function createCertificate(node: string, notAfter: number): ScannedCertificate {
  return {
    slot: `${node}/apiserver`,
    kind: "leaf",
    node,
    name: "apiserver",
    state: "ok",
    management: "renew",
    usedBy: ["kube-apiserver"],
    authority: "ca",
    externallyManaged: false,
    path,
    notBefore: notAfter - 365 * dayMs,
    notAfter,
    subject: "CN=kube-apiserver",
    issuer: "CN=kubernetes",
    isEmbedded: false,
    serialHex: "01",
    sha256: String(notAfter),
    sans: [],
    usages: ["serverAuth"],
    keyAlgorithm: "RSA-2048",
  };
}

function listExpiryFindings(
  { node, slot, name, ...certificate }: ScannedCertificate,
  at: number,
): AnyFinding[] {
  const [notAfter, withinMs] = [certificate.notAfter!, 30 * dayMs];
  const location = { node, slot, name, address: fileAddress(node, path) };
  if (notAfter > at + withinMs) return [];
  if (notAfter > at)
    return [
      { code: "certificate-expiring", severity: "warning", ...location, params: { notAfter, withinMs } },
    ];
  const served = {
    consumer: "kube-apiserver",
    endpoint: node,
    serialHex: "01",
    notAfter,
    storedNotAfter: notAfter,
  };
  return [
    { code: "certificate-expired", severity: "critical", ...location, params: { notAfter } },
    { code: "served-expired", severity: "critical", ...location, params: served },
  ];
}

/** As with real plans, the digest depends only on the certificates. */
function plan({ file, expiries }: FakeCluster, now: number, withinMs: number): PlanOutcome {
  const endsAt = Math.min(...expiries);
  if (endsAt > now + withinMs) return { nothing: true };
  const digest = `sha256:${createHash("sha256").update(expiries.join()).digest("hex")}`;
  return {
    document: digest,
    summary: {
      digest,
      madeAt: now,
      cluster: file.id,
      order: "rolling",
      nodes,
      members: 3,
      certificates: 3,
      authorities: [],
      restarts: [],
      steps: [],
      changes: [{ name: "apiserver", nodes, path, was: endsAt }],
      endsAt,
      mustAllow: false,
      work: [],
      proofs: [],
    },
  };
}
