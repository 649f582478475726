// Chooses the next step for a diagnosed cause. The choice takes the node's findings into account, and is never a renewal that would
// be refused.
import type { CauseCode, Diagnosis, Service, DiagnosisStep } from "../../model/checks/diagnosis.ts";
import type { SlotId } from "../../model/pki/inventory.ts";
import { isSignedByCluster } from "../kubeconfigs/relation.ts";
import { memberCountBeyondNode } from "../nodes/several-members.ts";
import { addNameStep } from "./add-name-step.ts";
import { type NodeKnowledge, slotsNamed, adminFile } from "./knowledge.ts";
import { otherFaultStep } from "./other-fault-step.ts";
import { recoveryStep, stepForCertificates, stepForOtherProblems } from "./recovery-step.ts";
import { listLoadingComponents, restartStep } from "./restart-step.ts";
import { compareTokenKeysStep } from "./token-keys.ts";
import { isOtherFault } from "./unrelated-failures.ts";

/** A diagnosis whose next step has not been chosen yet. */
export type DiagnosisWithoutStep = Omit<Diagnosis, "step">;

/** The candidate steps for a node: `way` is the recovery that its findings call for, and `look` is the fallback check. */
interface CandidateSteps {
  readonly node: NodeKnowledge;
  readonly way: DiagnosisStep | null;
  readonly look: DiagnosisStep;
  /** The step that verifies the running processes. */
  readonly running: DiagnosisStep;
}

type OnNode = (diagnosis: DiagnosisWithoutStep, candidates: CandidateSteps) => DiagnosisStep;

/**
 * Returns the next step for a diagnosis. If `node` is null, only log text is available and the step is usually a check on the
 * node.
 */
export function chooseDiagnosisStep(
  diagnosis: DiagnosisWithoutStep,
  node: NodeKnowledge | null,
): DiagnosisStep {
  const elsewhere = certificateElsewhere(diagnosis, node);
  if (elsewhere?.code === "other-fault" && elsewhere.fault === "etcd-full" && canQueryEtcd(node))
    return { code: "verify" };
  if (elsewhere !== null) return elsewhere;
  if (node === null)
    return { code: diagnosis.cause === "certificate-request-pending" ? "requests" : "check-there" };
  const running: DiagnosisStep = { code: canVerify(node) ? "verify" : "verify-there" };
  // `check` is advised only if it has something to report.
  const hasFindings = node.findings.some(({ severity }) => severity !== "info");
  const checkStep: DiagnosisStep =
    node.localNetwork === undefined && hasFindings ? { code: "check" } : running;
  if (diagnosis.certainty === "rejected")
    return diagnosis.cause === "etcd-unreachable" ? ownLog(node, "etcd") : checkStep;
  const isStored = diagnosis.evidence.some(({ code }) => code === "finding" || code === "ended");
  const way = recoveryStep(node) ?? (isStored ? stepForCertificates(diagnosis.certificates, node) : null);
  return onNode[diagnosis.cause](diagnosis, { node, way, look: checkStep, running });
}

/** Returns the step for a cause that involves none of this node's files, or null for other causes. */
function certificateElsewhere(
  { cause, subject, service, certainty }: DiagnosisWithoutStep,
  node: NodeKnowledge | null,
): DiagnosisStep | null {
  const fixed: Partial<Readonly<Record<CauseCode, DiagnosisStep | null>>> = {
    "clock-wrong": { code: "clock" },
    "service-certificate": service === undefined ? null : serviceStep(service),
    "platform-web-certificate":
      subject === null ? { code: "listeners" } : { code: "restart-platform", component: subject },
    "hosted-mesh-certificate": subject === null ? { code: "meshes" } : { code: "mesh", mesh: subject },
    "copied-certificate": subject === null ? null : { code: "renew-there", host: subject },
    "kubelet-self-signed": certainty === "rejected" ? null : servingStep(node),
    "network-plugin-credentials": { code: "plugin-pods", ...(subject !== null && { plugin: subject }) },
    "other-fault": isOtherFault(subject) ? otherFaultStep(subject, node) : null,
    "join-refused": { code: "join", isForCerts: subject === "certs" },
    "log-shortened": { code: "unit-log", unit: subject ?? "kubelet", isMeant: true },
    "credentials-refused": certainty === "confirmed" ? null : tokenStep(subject),
  };
  return fixed[cause] ?? null;
}

const recoverOrCheck: OnNode = (_, { way, look }) => way ?? look;

const onNode: Readonly<Record<CauseCode, OnNode>> = {
  "authority-expired": (_, { way }) => way ?? { code: "check" },
  "certificate-expired": recoverOrCheck,
  "certificate-not-yet-valid": (_, { node, way }) => notYetValidStep(way, node),
  "certificate-expiring": recoverOrCheck,
  "clock-wrong": recoverOrCheck,
  "unknown-authority": (diagnosis, { node, way, look }) =>
    way ?? kubectlStep(diagnosis) ?? compareNodes(diagnosis, node) ?? look,
  "mesh-not-configured": recoverOrCheck,
  "node-moved": recoverOrCheck,
  "server-moved": recoverOrCheck,
  "nonstandard-certificate": recoverOrCheck,
  "api-server-down": ({ subject }, { node, running }) =>
    node.outage?.mayUseOldCertificate === true ? running : ownLog(node, subject ?? "kube-apiserver"),
  "key-mismatch": recoverOrCheck,
  "etcd-unreachable": recoverOrCheck,
  "bootstrap-kubeconfig-missing": recoverOrCheck,
  "platform-web-certificate": recoverOrCheck,
  "hosted-mesh-certificate": recoverOrCheck,
  "service-certificate": recoverOrCheck,
  "copied-certificate": recoverOrCheck,
  "certificate-request-pending": (_, { way }) => way ?? { code: "requests" },
  "kubelet-self-signed": recoverOrCheck,
  "network-plugin-credentials": recoverOrCheck,
  "join-refused": recoverOrCheck,
  "other-fault": recoverOrCheck,
  "log-unreadable": recoverOrCheck,
  "log-shortened": recoverOrCheck,
  "file-missing": (_, { way }) => way ?? { code: "check" },
  "file-unusable": (_, { way }) => way ?? { code: "check" },
  "renewed-not-loaded": (diagnosis, { node, way, running }) =>
    way ?? staleProcessStep(diagnosis, node) ?? running,
  "loopback-certificate-expired": (_, { node, way, running }) =>
    way ?? restartStep(["kube-apiserver"], node) ?? running,
  "wrong-name": (diagnosis, candidates) => blocking(candidates.way) ?? byName(diagnosis, candidates),
  "wrong-usage": (diagnosis, candidates) => blocking(candidates.way) ?? byName(diagnosis, candidates),
  "wrong-kubelet-client": recoverOrCheck,
  "kubeconfig-of-other-cluster": (_, { way }) => way ?? { code: "check" },
  "kubeconfig-of-component": (_, { way }) => way ?? { code: "check" },
  "process-not-running": ({ subject }, { node, way }) => way ?? ownLog(node, subject ?? "kubelet"),
  "credentials-refused": (diagnosis, { node, way, look }) =>
    diagnosis.subject === "token" || diagnosis.subject === "token-unknown"
      ? compareTokenKeysStep(node)
      : (way ?? kubectlStep(diagnosis) ?? look),
  "certificate-refused": (diagnosis, { node, way, look }) =>
    way ?? (diagnosis.refusal === "unknown-authority" ? compareNodes(diagnosis, node) : null) ?? look,
  misconfigured: recoverOrCheck,
};

/** Advises synchronizing the clock, unless only leaf certificates start in the future and a renewal replaces them. */
function notYetValidStep(recovery: DiagnosisStep | null, { findings }: NodeKnowledge): DiagnosisStep {
  const isCaAffected = findings.some(({ code }) => code === "authority-not-yet-valid");
  if (recovery === null || recovery.code === "check" || recovery.code === "clock")
    return { code: "sync-clock" };
  return isCaAffected && recovery.code !== "run" ? { code: "sync-clock" } : recovery;
}

/**
 * Advises restarting the processes that probably hold an old certificate. A restart of the API server or the kubelet interrupts
 * its clients, so `verify` confirms the cause first if it can reach the processes.
 */
function staleProcessStep(
  { certainty, certificates }: DiagnosisWithoutStep,
  node: NodeKnowledge,
): DiagnosisStep | null {
  const components = listLoadingComponents(certificates, node);
  const hasClients = components.some((one) => one === "kube-apiserver" || one === "kubelet");
  return certainty === "possible" || (hasClients && canVerify(node)) ? null : restartStep(components, node);
}

/**
 * Advises checking kubectl's configuration. If kubectl fails although the node's files are usable, it must be reading
 * another kubeconfig.
 */
function kubectlStep({ certainty, evidence, subject }: DiagnosisWithoutStep): DiagnosisStep | null {
  const isOfKubectl = evidence.some((one) => one.code === "log" && one.component === "kubectl");
  return isOfKubectl && subject === null && certainty !== "confirmed" ? { code: "client-config" } : null;
}

/** Advises comparing nodes. This node's files are consistent, but its CA may differ from that of its peers. */
function compareNodes({ certainty }: DiagnosisWithoutStep, { facts }: NodeKnowledge): DiagnosisStep | null {
  return certainty !== "confirmed" && memberCountBeyondNode(facts) !== null
    ? { code: "compare-nodes" }
    : null;
}

function tokenStep(subject: string | null): DiagnosisStep | null {
  if (subject === "token-expired" || subject === "token-gone") return { code: "oldest-pods" };
  return subject === "oidc" || subject === "token-login" ? { code: "identity" } : null;
}

function serviceStep({ kind, address }: Service): DiagnosisStep {
  // SQL databases negotiate TLS in their own protocols, which `inspect` does not support.
  if (kind === "datastore") return { code: "none" };
  const [, namespace] = /^[\w-]+\.([\w-]+)\.svc\b/.exec(address ?? "") ?? [];
  // The fault may be in the `caBundle`, which no Secret shows. `check` does not connect to a webhook with a URL.
  if (kind === "aggregated-api") return { code: "api-services" };
  if (kind === "webhook" && (namespace !== undefined || address === null)) return { code: "check-backends" };
  if (namespace !== undefined) return { code: "secrets", namespace };
  if (kind === "etcd-member" && address === null) return { code: "other-host", host: null };
  if (kind === "webhook") return { code: "webhooks" };
  return address === null ? { code: "listeners" } : { code: "inspect", target: address };
}

/** Returns the recovery step if it must precede a renewal by name, otherwise null. */
function blocking(recovery: DiagnosisStep | null): DiagnosisStep | null {
  return recovery === null || recovery.code === "renew" || recovery.code === "request" ? null : recovery;
}

function byName(
  { cause, certificates, subject, certainty }: DiagnosisWithoutStep,
  { node, look }: CandidateSteps,
): DiagnosisStep {
  const slots = certificates.flatMap(({ slot }) => (slot !== null && canReissue(slot, node) ? [slot] : []));
  const added =
    cause === "wrong-name" && subject !== null ? ownerNameStep(subject, certificates, node) : null;
  if (added !== null) return added;
  if (slots.length === 0 && certificates[0]?.name === "kubelet-server") return servingStep(node);
  if (slots.length === 0 || certainty === "possible") return look;
  if (cause === "wrong-usage") return { code: "renew", slots, sans: [] };
  return subject === null ? look : addNameStep(slots, subject, node);
}

/** Checks whether a renewal can correct a certificate. It does not help a kubelet that signs or requests its own. */
function canReissue(id: SlotId, { facts }: NodeKnowledge): boolean {
  const stored = facts.slots.get(id);
  if (stored?.slot.management === "observe") return false;
  if (stored?.slot.name !== "kubelet-server") return true;
  return stored.slot.isRotatedByKubelet !== true && isSignedByCluster(facts, stored);
}

/**
 * Returns the step that adds an API server name on a read-only distribution, which takes the names from its own configuration.
 */
function ownerNameStep(
  name: string,
  certificates: DiagnosisWithoutStep["certificates"],
  node: NodeKnowledge,
): DiagnosisStep | null {
  const { owner } = node.facts.inventory.nodes[0] ?? {};
  const isApiServer = slotsNamed(node, ["apiserver"]).some(({ slot }) =>
    certificates.some((one) => one.slot === slot.id),
  );
  const run = owner?.ways[0]?.run;
  if (owner?.names === undefined || run === undefined || !isApiServer) return null;
  return { code: "owner", title: owner.title, run, addName: { name, ...owner.names } };
}

/** Advises `diagnose` on the node if its logs have not been read yet, and otherwise reading the component's log. */
function ownLog({ areLogsRead, facts }: NodeKnowledge, component: string): DiagnosisStep {
  if (areLogsRead !== true) return { code: "diagnose" };
  const processes = facts.inventory.nodes.flatMap((node) => node.processes ?? []);
  const hasOwnProcess = processes.some((one) => one.component === component);
  const unit = hasOwnProcess
    ? processes.find((one) => one.component === component && one.runBy === "unit")?.name
    : facts.inventory.nodes[0]?.owner?.unit;
  return unit !== undefined || component === "kubelet"
    ? { code: "unit-log", unit: unit ?? component, isMeant: false }
    : { code: "container-log", component };
}

/**
 * Returns the overall next step, which is normally the step of the first diagnosis that was not ruled out. If there is no such
 * diagnosis, recommends `verify` where possible, because the running processes have not been checked.
 */
export function chooseOverallStep(
  diagnoses: readonly Diagnosis[],
  node: NodeKnowledge | null,
): DiagnosisStep {
  const cause = diagnoses.find(({ certainty }) => certainty !== "rejected");
  if (cause?.cause === "api-server-down")
    return (diagnoses.find(explainsOutage) ?? diagnoses.find(needsCompleteLog) ?? cause).step;
  // If the node could not join, that explains its missing files.
  if (cause?.cause === "file-missing")
    return (diagnoses.find(({ step }) => step.code === "join-url") ?? cause).step;
  if (cause !== undefined) return cause.step;
  // This node's files are correct, but those of another node in its cluster are not.
  if (node?.next?.code === "repair-files") return { code: "replace", repair: node.next };
  const etcdDiagnosis = diagnoses.find(({ cause: one }) => one === "etcd-unreachable");
  if (etcdDiagnosis !== undefined) return etcdDiagnosis.step;
  if (node === null) return { code: "none" };
  return stepForOtherProblems(node) ?? { code: canVerify(node) ? "verify" : "none" };
}

/** Checks whether a diagnosis explains an API server outage, so that reading the server's log would add nothing. */
function explainsOutage({ cause, certainty, service, subject, evidence }: Diagnosis): boolean {
  if (certainty === "rejected" || evidence.some(({ code }) => code === "not-repeated")) return false;
  if (cause === "other-fault")
    return subject !== "webhook-silent" && subject !== "admin-unbound" && subject !== "handshake-timeout";
  return service?.kind === "etcd-member";
}

/** Checks whether a supplied log was incomplete or unreadable, and may still contain the cause. */
function needsCompleteLog({ step }: Diagnosis): boolean {
  return step.code === "unit-log" || step.code === "unpack";
}

/** Checks whether `verify` can reach the running processes with the same arguments. */
function canVerify({ localNetwork, canProbe }: NodeKnowledge): boolean {
  return localNetwork !== undefined || canProbe === true;
}

/** Checks whether `verify` can query etcd, to see if an alarm is still active and to show the etcdctl command for this node. */
function canQueryEtcd(node: NodeKnowledge | null): boolean {
  return (
    node !== null &&
    canVerify(node) &&
    node.facts.inventory.nodes.some(({ consumers }) => consumers.some(({ name }) => name === "etcd"))
  );
}

/** Lists the CSRs, unless the node's configuration shows that kubelets create none yet. */
function servingStep(node: NodeKnowledge | null): DiagnosisStep {
  const installation = node?.facts.inventory.nodes[0]?.installation;
  if (installation?.kubelet.requestsServing !== false) return { code: "requests" };
  if (installation.isKubeadm && node !== null && adminFile(node).admin !== undefined)
    return { code: "migrate-kubelets" };
  const { servingSource: path, unit, isAppendable } = installation.kubelet;
  return { code: "enable-serving-requests", path, unit, isAppendable, isKubeadm: installation.isKubeadm };
}
