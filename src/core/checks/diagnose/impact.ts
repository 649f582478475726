// Maps certificates and causes to their impact, and components and ports to the certificates that they use.
import type { CauseCode, Diagnosis, ImpactCode, UnaffectedCode } from "../../model/checks/diagnosis.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import { fatalCodes } from "../fatal-codes.ts";

const impactsBySlot: Readonly<Record<string, readonly ImpactCode[]>> = {
  apiserver: ["api-refused"],
  "apiserver-etcd-client": ["api-down"],
  "apiserver-kubelet-client": ["exec-logs"],
  "etcd-server": ["api-down", "etcd-clients"],
  "etcd-peer": ["quorum"],
  "etcd-healthcheck-client": ["etcd-probe"],
  "front-proxy-client": ["aggregated-apis"],
  "controller-manager.conf": ["controllers"],
  "scheduler.conf": ["scheduling"],
  "kubelet.conf": ["node-not-ready", "kubelet-start"],
  "kubelet-client": ["node-not-ready"],
  "kubelet-server": ["exec-logs"],
  "kubelet-server-unverified": ["kubelet-clients"],
  "kubelet-server-unknown": ["exec-logs-if-verified"],
  "admin.conf": ["admin-access"],
  "super-admin.conf": ["emergency-access"],
  user: ["user-access"],
  "handed-out": ["handed-out"],
  "api-address": ["api-address"],
  "worker-client": ["worker-clients"],
  ca: ["everything-signed", "api-refused"],
  "etcd-ca": ["everything-signed", "api-down"],
  "front-proxy-ca": ["aggregated-apis"],
  sa: ["tokens"],
};

/** Returns the impact of invalid certificates by slot name. A kubeconfig in a home directory affects admin access. */
function impactsOfSlots(names: readonly string[]): readonly ImpactCode[] {
  const impacts = names.flatMap(
    (name) => impactsBySlot[name] ?? (name.includes(".kube/") ? (["admin-access"] as const) : []),
  );
  return sortImpacts(impacts);
}

/** Removes duplicates from a list of failure impacts and sorts it, most severe first. Impacts outside the control plane come last. */
export function sortImpacts(impacts: readonly ImpactCode[]): readonly ImpactCode[] {
  return [...new Set(impacts)].sort((a, b) => rankImpact(a) - rankImpact(b));
}

/** Returns the severity rank of an impact, where 0 is the most severe. */
export function rankImpact(impact: ImpactCode): number {
  const rank = worstFirst.indexOf(impact);
  return rank < 0 ? worstFirst.length : rank;
}

const worstFirst: readonly ImpactCode[] = [
  "everything-signed",
  "api-down",
  "quorum",
  "api-refused",
  "api-address",
  "node-not-ready",
  "kubelet-start",
  "controllers",
  "scheduling",
  "tokens",
  "admin-access",
  "emergency-access",
  "exec-logs",
  "aggregated-apis",
  "etcd-clients",
  "etcd-probe",
  "user-access",
];

const fallbackImpacts: Partial<Readonly<Record<CauseCode, readonly ImpactCode[]>>> = {
  "etcd-unreachable": ["api-down"],
  "bootstrap-kubeconfig-missing": ["kubelet-start", "node-not-ready"],
  "wrong-kubelet-client": ["node-not-ready"],
  "loopback-certificate-expired": ["api-refused", "controllers"],
  "renewed-not-loaded": ["old-in-memory"],
  "platform-web-certificate": ["web-page"],
  "hosted-mesh-certificate": ["mesh-control"],
  "certificate-expiring": ["soon"],
  "kubelet-self-signed": ["metrics"],
  "network-plugin-credentials": ["new-pods"],
  "join-refused": ["join"],
  "nonstandard-certificate": ["strict-clients"],
  "kubeconfig-of-component": ["user-access"],
  "node-moved": ["node-not-ready"],
  "other-fault": ["node-not-ready"],
  "mesh-not-configured": ["mesh-control"],
};

/** Causes whose impact is not the loss of the certificates that they list. */
const withUsableFiles: ReadonlySet<CauseCode> = new Set([
  "join-refused",
  "kubelet-self-signed",
  "nonstandard-certificate",
  "renewed-not-loaded",
] as const);

/**
 * Returns the functionality that a failure breaks. The result is based on the certificates in `names` if their impact is known,
 * and otherwise on the default for the cause.
 */
export function listImpacts(cause: CauseCode, names: readonly string[]): readonly ImpactCode[] {
  if (cause === "certificate-expiring") return ["soon"];
  if (cause === "api-server-down") return [];
  // The local files are correct. The other member is the one that cannot join.
  if (cause === "copied-certificate") return ["quorum"];
  const own = impactsOfSlots(names);
  const fallback = fallbackImpacts[cause] ?? [];
  if (own.length > 0 && !withUsableFiles.has(cause)) return own;
  return fallback.length > 0 ? fallback : ["unknown"];
}

const unaffectedByCause: Partial<Readonly<Record<CauseCode, readonly UnaffectedCode[]>>> = {
  "hosted-mesh-certificate": ["mesh-traffic"],
  "platform-web-certificate": ["cluster"],
  "certificate-expiring": ["now"],
  "renewed-not-loaded": ["files", "containers", "data"],
  "loopback-certificate-expired": ["files", "containers", "data"],
  "bootstrap-kubeconfig-missing": ["containers", "data"],
  "wrong-kubelet-client": ["containers", "data"],
  "credentials-refused": ["containers"],
  "process-not-running": ["containers"],
  "api-server-down": ["containers"],
  "mesh-not-configured": ["cluster"],
};

/** Returns the functionality that keeps working despite a diagnosed failure, such as running containers and stored data. */
export function listUnaffected(cause: CauseCode): readonly UnaffectedCode[] {
  return unaffectedByCause[cause] ?? ["containers", "data", "tokens"];
}

/** Removes the entries that a finding contradicts from the unaffected functionality of every diagnosis. */
export function correctUnaffected(
  diagnoses: readonly Diagnosis[],
  findings: readonly AnyFinding[],
): readonly Diagnosis[] {
  const problems = findings.filter(({ severity }) => severity !== "info");
  const affected = new Set<UnaffectedCode>();
  if (problems.some(({ name }) => name === "sa")) affected.add("tokens");
  if (problems.some(({ code }) => fatalCodes.has(code))) affected.add("now");
  return diagnoses.map((one) => ({ ...one, spares: one.spares.filter((code) => !affected.has(code)) }));
}

/** The certificates that each component presents or receives. They are checked first when it logs an error. */
const slotsByComponent: Readonly<Record<string, readonly string[]>> = {
  "kube-apiserver": [
    "etcd-server",
    "apiserver-etcd-client",
    "apiserver-kubelet-client",
    "kubelet-server",
    "admin.conf",
    "controller-manager.conf",
    "scheduler.conf",
    "kubelet.conf",
    "kubelet-client",
    "front-proxy-client",
  ],
  etcd: ["etcd-server", "etcd-peer", "apiserver-etcd-client", "etcd-healthcheck-client"],
  kubelet: ["kubelet.conf", "kubelet-client", "apiserver", "kubelet-server"],
  "kube-controller-manager": ["apiserver", "controller-manager.conf"],
  "kube-scheduler": ["apiserver", "scheduler.conf"],
  kubectl: ["apiserver", "admin.conf"],
};

const atPort: Readonly<Record<number, readonly string[]>> = {
  2379: ["etcd-server", "apiserver-etcd-client", "etcd-healthcheck-client"],
  2380: ["etcd-peer"],
  6443: ["apiserver"],
  8443: ["apiserver"],
  10250: ["kubelet-server", "apiserver-kubelet-client"],
};

/** The names of the certificates that the API server's connection to etcd depends on. */
export const etcdPath: readonly string[] = ["apiserver-etcd-client", "etcd-server", "etcd-peer", "etcd-ca"];

/**
 * Returns the names of the certificates to check for a component and port, most relevant first. Returns null if neither the
 * component nor the port is known.
 */
export function findSuspectSlots(
  component: string | null,
  port: number | undefined,
): readonly string[] | null {
  const byPort = port === undefined ? undefined : atPort[port];
  const byComponent = component === null ? undefined : slotsByComponent[component];
  if (byPort && byComponent) {
    const both = byComponent.filter((name) => byPort.includes(name));
    return both.length > 0 ? both : byPort;
  }
  return byPort ?? byComponent ?? null;
}
