// Evaluates one symptom against the facts: its cause, the affected certificates, and whether the facts confirm it.
import type { Attribution } from "../../model/checks/attribution.ts";
import type { CauseCode, Symptom, SymptomCode } from "../../model/checks/diagnosis.ts";
import { tryParseIpAddress } from "../../pki/ip-address.ts";
import { isSignedByCluster } from "../kubeconfigs/relation.ts";
import { attribute, attributeLineAlone } from "./attribute.ts";
import { isRefusal } from "./certificate-rejections.ts";
import { type DiagnosisDraft, logEvidence } from "./draft.ts";
import {
  evaluateBootstrap,
  evaluateEtcdTimeout,
  evaluateKubeletFile,
  evaluateMissingFile,
  evaluateNotRunning,
  evaluateOtherNode,
  evaluateUnauthorized,
} from "./evaluate-components.ts";
import {
  evaluateUnknownAuthority,
  evaluateBrokenFile,
  evaluateKeyMismatch,
  evaluateVerificationFailure,
  evaluatePeerRejection,
  evaluateUsage,
} from "./evaluate-identity.ts";
import { evaluateJoin } from "./evaluate-join.ts";
import { evaluateComponentUser } from "./evaluate-kubeconfigs.ts";
import { evaluateNameMismatch } from "./evaluate-names.ts";
import {
  evaluateOtherClient,
  evaluateOtherServer,
  evaluateUnattributed,
  reassign,
} from "./evaluate-others.ts";
import {
  evaluateMesh,
  evaluateMeshConfiguration,
  evaluateService,
  evaluateWeb,
} from "./evaluate-services.ts";
import { evaluateClock, evaluateExpired, evaluateLoopback, evaluateNotYetValid } from "./evaluate-time.ts";
import { explain } from "./explain.ts";
import { type NodeKnowledge, slotsNamed } from "./knowledge.ts";
import { withDownload } from "./manifest-download.ts";
import { evaluateUnavailableAddress } from "./moved-node.ts";
import { evaluateFormerAddress } from "./moved-server.ts";
import { isEtcdMember, isLocalTarget, isThisNode } from "./node-addresses.ts";
import { isStartupError } from "./obsolete-errors.ts";
import { isOwnProgram } from "./programs.ts";
import { evaluateStrictClient } from "./strict-clients.ts";
import { applyHistory } from "./superseded-failures.ts";
import { weighAgainstFiles } from "./weigh-against-files.ts";

export type SymptomEvaluator = (symptom: Symptom, node: NodeKnowledge | null) => readonly DiagnosisDraft[];

const symptomEvaluators: Readonly<Record<SymptomCode, SymptomEvaluator>> = {
  expired: evaluateExpired,
  "not-yet-valid": evaluateNotYetValid,
  "unknown-authority": evaluateUnknownAuthority,
  "wrong-name": evaluateNameMismatch,
  "wrong-usage": evaluateUsage,
  "key-mismatch": evaluateKeyMismatch,
  "deadline-exceeded": evaluateEtcdTimeout,
  "connection-refused": evaluateNotRunning,
  "refused-by-peer": evaluatePeerRejection,
  unauthorized: evaluateUnauthorized,
  "bootstrap-missing": evaluateBootstrap,
  "file-missing": evaluateMissingFile,
  "loopback-expired": evaluateLoopback,
  "kubelet-client-file": evaluateKubeletFile,
  "clock-difference": evaluateClock,
  "web-certificate": evaluateWeb,
  "mesh-alert": evaluateMesh,
  "mesh-not-configured": evaluateMeshConfiguration,
  refused: evaluateVerificationFailure,
  misconfigured: evaluateMisconfigured,
  "request-pending": likely("certificate-request-pending"),
  "plugin-credentials": likely("network-plugin-credentials"),
  "join-refused": evaluateJoin,
  // This is a network problem, unless `evaluateFormerAddress` has explained it.
  unreachable: () => [],
  "file-broken": evaluateBrokenFile,
  "other-node": evaluateOtherNode,
  "component-user": evaluateComponentUser,
  "address-unavailable": evaluateUnavailableAddress,
  "other-fault": evaluateOther,
  shortened: evaluateShortened,
  unreadable: evaluateUnreadable,
};

/** Creates an evaluator that reports a cause as likely from the line alone, without consulting the node's files. */
function likely(cause: CauseCode): SymptomEvaluator {
  return (symptom) => {
    const { subject = null } = symptom.params;
    return [{ cause, certainty: "likely", evidence: [logEvidence(symptom)], subject }];
  };
}

/** Reports a failure that is unrelated to certificates, so that the operator looks elsewhere. */
function evaluateOther(symptom: Symptom, node: NodeKnowledge | null): readonly DiagnosisDraft[] {
  if (node !== null && isStartupError(symptom, node)) return [];
  const { subject = null } = symptom.params;
  return [{ cause: "other-fault", certainty: "possible", evidence: [logEvidence(symptom)], subject }];
}

/** Reports a TLS misconfiguration that involves no stored certificate. `explain` raises the certainty if the line allows it. */
function evaluateMisconfigured(symptom: Symptom): readonly DiagnosisDraft[] {
  return [{ cause: "misconfigured", certainty: "possible", evidence: [logEvidence(symptom)] }];
}

/** Reports a log that could not be read, and therefore rules nothing out. */
function evaluateUnreadable({ params, source }: Symptom): readonly DiagnosisDraft[] {
  const { unread = { form: "binary", isPacked: false } } = params;
  const step = { code: "unpack", path: source, form: unread } as const;
  return [{ cause: "log-unreadable", certainty: "confirmed", evidence: [], subject: source, unread, step }];
}

/** Reports an error line that was truncated before its cause. */
function evaluateShortened(symptom: Symptom): readonly DiagnosisDraft[] {
  const { subject = null } = symptom.params;
  return [{ cause: "log-shortened", certainty: "likely", evidence: [logEvidence(symptom)], subject }];
}

/**
 * Returns the preliminary diagnoses for one logged error. Determines which host or program the error concerns and what may have
 * caused it, and then checks whether a later renewal or restart has resolved it.
 */
export function evaluateSymptom(logged: Symptom, node: NodeKnowledge | null): readonly DiagnosisDraft[] {
  const symptom = node === null ? logged : resolveOwnMember(logged, node);
  const ofFindings = node && (evaluateFormerAddress(symptom, node) ?? evaluateStrictClient(symptom, node));
  if (ofFindings !== null) return ofFindings;
  const drafts =
    symptom.code === "misconfigured"
      ? evaluateMisconfigured(symptom)
      : node === null
        ? evaluateLineAlone(symptom)
        : evaluateAttributed(symptom, attribute(symptom, node), node).flatMap((draft) =>
            weighAgainstFiles(draft, symptom, node),
          );
  const explained = drafts.map((draft) => explain(draft, symptom, node));
  return withDownload(applyHistory(explained, symptom, node), symptom);
}

/** Replaces an etcd member's ID with its address if the name that the client requested belongs to this node. */
function resolveOwnMember(symptom: Symptom, node: NodeKnowledge): Symptom {
  const { service, ...params } = symptom.params;
  const { wanted, isCut } = params;
  if (service?.kind !== "etcd-member" || wanted === undefined || isCut === true) return symptom;
  if (isLocalTarget(wanted) || isThisNode(wanted, node) !== true) return symptom;
  return { ...symptom, params: { ...params, side: "dialled", target: wanted, port: 2380 } };
}

function evaluateLineAlone(symptom: Symptom): readonly DiagnosisDraft[] {
  const drafts = evaluateAsWritten(symptom, null);
  const attribution = attributeLineAlone(symptom);
  if (attribution === null) return drafts;
  const refusal = isRefusal(symptom.code) ? { refusal: symptom.code } : {};
  if (attribution.role === "client") return drafts.map((draft) => ({ ...draft, ...refusal, attribution }));
  return reassign(drafts, symptom, attribution);
}

function evaluateAttributed(
  symptom: Symptom,
  attribution: Attribution,
  node: NodeKnowledge,
): readonly DiagnosisDraft[] {
  // `kubeadm join` runs on another host, and this node's API server decides whether it is admitted.
  if (symptom.code === "join-refused" && symptom.params.subject === "anonymous")
    return evaluateJoin(symptom, node);
  if (attribution.owner === "host" || attribution.owner === "program") {
    if (attribution.role === "writer" || attribution.role === "holder")
      return reassign(evaluateAsWritten(symptom, null), symptom, attribution);
    if (attribution.role === "server") return evaluateServerElsewhere(symptom, attribution, node);
    // The client may have rejected this node's certificate for a valid reason.
    const own = attribution.role === "verifier" ? evaluateAsWritten(symptom, node) : [];
    if (own.some(isConfirmed)) return own;
    if (own.some(({ cause }) => cause === "kubelet-self-signed") && !hasCaSignedKubelet(node))
      return own.map((draft) => ({ ...draft, attribution: { owner: "node" } }));
    return isEtcdPeerNameError(symptom, attribution, node)
      ? evaluateNameMismatch(symptom, node).map((draft) => ({ ...draft, attribution }))
      : [evaluateOtherClient(symptom, attribution, node)];
  }
  const drafts = evaluateAsWritten(symptom, node);
  if (attribution.owner !== "unknown") return drafts.map((draft) => ({ attribution, ...draft }));
  return needsOwner(symptom, drafts, node) ? [evaluateUnattributed(symptom, node)] : drafts;
}

/** Returns true if the drafts only guess that a failed handshake concerns this node. */
function needsOwner(
  { code, component, params }: Symptom,
  drafts: readonly DiagnosisDraft[],
  node: NodeKnowledge,
): boolean {
  // A certificate that is not valid yet indicates a wrong clock, regardless of whose certificate it is.
  if ((!isRefusal(code) && code !== "refused-by-peer") || code === "not-yet-valid") return false;
  if (drafts.some((draft) => isConfirmed(draft) || draft.cause === "kubelet-self-signed")) return false;
  if (component === null || !isOwnProgram(component, node)) return true;
  // In these two cases, the times of renewals and restarts determine the diagnosis.
  const isRuledOut = drafts.every(({ certainty }) => certainty === "rejected");
  return !isRuledOut && !(code === "expired" && params.side === "client");
}

function evaluateServerElsewhere(
  symptom: Symptom,
  attribution: Extract<Attribution, { readonly owner: "host" }>,
  node: NodeKnowledge,
): readonly DiagnosisDraft[] {
  if (!isRefusal(symptom.code))
    return isStartupError(symptom, node)
      ? []
      : reassign(evaluateAsWritten(symptom, null), symptom, attribution);
  return isSelfSignedKubelet(symptom, node) && symptom.code !== "expired"
    ? reassign(evaluateAsWritten(symptom, null), symptom, attribution)
    : evaluateOtherServer(symptom, attribution.host, node);
}

/** Checks for etcd rejecting a peer whose certificate lacks its address. It matters only if the address can be a member's. */
function isEtcdPeerNameError({ code }: Symptom, attribution: Attribution, node: NodeKnowledge): boolean {
  return (
    code === "wrong-name" && attribution.owner === "host" && isEtcdMember(attribution.host, node) !== false
  );
}

function hasCaSignedKubelet(node: NodeKnowledge): boolean {
  return slotsNamed(node, ["kubelet-server"]).some((slot) => isSignedByCluster(node.facts, slot));
}

function isConfirmed({ certainty }: DiagnosisDraft): boolean {
  return certainty === "confirmed";
}

/** Evaluates a symptom against the node's files, without checking whether it concerns this node. */
function evaluateAsWritten(symptom: Symptom, node: NodeKnowledge | null): readonly DiagnosisDraft[] {
  const drafts = evaluateService(symptom) ?? symptomEvaluators[symptom.code](symptom, node);
  return isSelfSignedKubelet(symptom, node) && !drafts.some(isConfirmed)
    ? likely("kubelet-self-signed")(symptom, node)
    : drafts;
}

/**
 * Checks whether the line is about a self-signed kubelet certificate. Without `serverTLSBootstrap`, a kubelet signs its own, for
 * its host name and one year. One with IP addresses was signed by a CA, as are those of the read-only distributions.
 */
function isSelfSignedKubelet({ code, params }: Symptom, node: NodeKnowledge | null): boolean {
  const { port, side, names = [], wanted } = params;
  if (port !== 10_250 || side !== "dialled" || node?.facts.inventory.nodes[0]?.owner !== undefined)
    return false;
  if (code !== "wrong-name") return code === "unknown-authority" || code === "expired";
  const hasNoDnsName = params.names?.length === 0 && tryParseIpAddress(wanted ?? "") === undefined;
  if (hasNoDnsName || (node !== null && hasInstalledKubeletCertificate(node))) return false;
  return names.every((name) => tryParseIpAddress(name) === undefined);
}

/** Checks whether the kubelet is configured with a CA-signed certificate. An installer does that on every node. */
function hasInstalledKubeletCertificate(node: NodeKnowledge): boolean {
  return slotsNamed(node, ["kubelet-server"]).some(
    (one) => one.slot.origin.kind !== "default" && isSignedByCluster(node.facts, one),
  );
}
