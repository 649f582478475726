// Evaluates one symptom against the facts: its cause, the affected certificates, and whether the facts confirm it.
import type { Attribution } from "../../model/attribution.ts";
import type { CauseCode, Symptom, SymptomCode } from "../../model/diagnosis.ts";
import { tryParseIpAddress } from "../../pki/ip-address.ts";
import { attribute, attributeLineAlone } from "./attribute.ts";
import { explain } from "./explain.ts";
import { judgeOtherClient, judgeOtherServer, judgeUnattributed, reassign } from "./judge-others.ts";
import { isEtcdMember } from "./node-addresses.ts";
import { applyHistory } from "./overtaken.ts";
import { isOwnProgram } from "./programs.ts";
import { isRefusal } from "./refusals.ts";
import { judgeClock, judgeExpired, judgeLoopback, judgeNotYetValid } from "./judge-time.ts";
import {
  judgeAuthority,
  judgeBroken,
  judgeKey,
  judgeRefusal,
  judgeRefused,
  judgeUsage,
} from "./judge-identity.ts";
import {
  judgeBootstrap,
  judgeDeadline,
  judgeKubeletFile,
  judgeMissing,
  judgeNotRunning,
  judgeOtherNode,
  judgeUnauthorized,
} from "./judge-components.ts";
import { isOfStart } from "./past-complaints.ts";
import { judgeName } from "./judge-names.ts";
import { judgeMesh, judgeMeshConfiguration, judgeService, judgeWeb } from "./judge-services.ts";
import { type Draft, logEvidence } from "./draft.ts";
import type { NodeKnowledge } from "./knowledge.ts";

export type Judge = (symptom: Symptom, node: NodeKnowledge | null) => readonly Draft[];

const judges: Readonly<Record<SymptomCode, Judge>> = {
  expired: judgeExpired,
  "not-yet-valid": judgeNotYetValid,
  "unknown-authority": judgeAuthority,
  "wrong-name": judgeName,
  "wrong-usage": judgeUsage,
  "key-mismatch": judgeKey,
  "deadline-exceeded": judgeDeadline,
  "connection-refused": judgeNotRunning,
  "refused-by-peer": judgeRefused,
  unauthorized: judgeUnauthorized,
  "bootstrap-missing": judgeBootstrap,
  "file-missing": judgeMissing,
  "loopback-expired": judgeLoopback,
  "kubelet-client-file": judgeKubeletFile,
  "clock-difference": judgeClock,
  "web-certificate": judgeWeb,
  "mesh-alert": judgeMesh,
  "mesh-not-configured": judgeMeshConfiguration,
  refused: judgeRefusal,
  misconfigured: judgeMisconfigured,
  "request-pending": likely("certificate-request-pending"),
  "plugin-credentials": likely("network-plugin-credentials"),
  "join-refused": likely("join-refused"),
  "file-broken": judgeBroken,
  "other-node": judgeOtherNode,
  "other-fault": judgeOther,
  shortened: judgeShortened,
  unreadable: judgeUnreadable,
};

/** Creates an evaluator that reports a cause as likely from the line alone, without consulting the node's files. */
function likely(cause: CauseCode): Judge {
  return (symptom) => {
    const { subject = null } = symptom.params;
    return [{ cause, certainty: "likely", evidence: [logEvidence(symptom)], subject }];
  };
}

/** Reports a failure that is unrelated to certificates, so that the operator looks elsewhere. */
function judgeOther(symptom: Symptom, node: NodeKnowledge | null): readonly Draft[] {
  if (node !== null && isOfStart(symptom, node)) return [];
  const { subject = null } = symptom.params;
  return [{ cause: "other-fault", certainty: "possible", evidence: [logEvidence(symptom)], subject }];
}

/** Reports a TLS misconfiguration that involves no stored certificate. `explain` raises the certainty if the line allows it. */
function judgeMisconfigured(symptom: Symptom): readonly Draft[] {
  return [{ cause: "misconfigured", certainty: "possible", evidence: [logEvidence(symptom)] }];
}

/** Reports a log that could not be read, and therefore rules nothing out. */
function judgeUnreadable({ params, source }: Symptom): readonly Draft[] {
  const { unread = { form: "binary", isPacked: false } } = params;
  const step = { code: "unpack", path: source, form: unread } as const;
  return [{ cause: "log-unreadable", certainty: "confirmed", evidence: [], subject: source, unread, step }];
}

/** Reports an error line that was truncated before its cause. */
function judgeShortened(symptom: Symptom): readonly Draft[] {
  const { subject = null } = symptom.params;
  return [{ cause: "log-shortened", certainty: "likely", evidence: [logEvidence(symptom)], subject }];
}

/** Attributes, evaluates and explains a symptom, and then checks whether later events have superseded it. */
export function judge(symptom: Symptom, node: NodeKnowledge | null): readonly Draft[] {
  const drafts =
    symptom.code === "misconfigured"
      ? judgeMisconfigured(symptom)
      : node === null
        ? judgeLineAlone(symptom)
        : judgeAttributed(symptom, attribute(symptom, node), node);
  return applyHistory(
    drafts.map((draft) => explain(draft, symptom, node)),
    symptom,
    node,
  );
}

function judgeLineAlone(symptom: Symptom): readonly Draft[] {
  const drafts = judgeAsWritten(symptom, null);
  const attribution = attributeLineAlone(symptom);
  if (attribution === null) return drafts;
  const refusal = isRefusal(symptom.code) ? { refusal: symptom.code } : {};
  if (attribution.role === "client") return drafts.map((draft) => ({ ...draft, ...refusal, attribution }));
  return reassign(drafts, symptom, attribution);
}

function judgeAttributed(symptom: Symptom, attribution: Attribution, node: NodeKnowledge): readonly Draft[] {
  if (attribution.owner === "host" || attribution.owner === "program") {
    if (attribution.role === "writer" || attribution.role === "holder")
      return reassign(judgeAsWritten(symptom, null), symptom, attribution);
    if (attribution.role === "server") return judgeServerElsewhere(symptom, attribution, node);
    // A client may be right to reject this node's certificate.
    const own = attribution.role === "verifier" ? judgeAsWritten(symptom, node) : [];
    if (own.some(isConfirmed)) return own;
    return isEtcdPeerNameError(symptom, attribution, node)
      ? judgeName(symptom, node).map((draft) => ({ ...draft, attribution }))
      : [judgeOtherClient(symptom, attribution, node)];
  }
  const drafts = judgeAsWritten(symptom, node);
  if (attribution.owner !== "unknown") return drafts.map((draft) => ({ attribution, ...draft }));
  return needsOwner(symptom, drafts, node) ? [judgeUnattributed(symptom, node)] : drafts;
}

/** Returns true if the drafts only guess that a failed handshake concerns this node. */
function needsOwner(
  { code, component, params }: Symptom,
  drafts: readonly Draft[],
  node: NodeKnowledge,
): boolean {
  // A certificate that is not valid yet points to a clock, whoever owns it.
  if ((!isRefusal(code) && code !== "refused-by-peer") || code === "not-yet-valid") return false;
  if (drafts.some((draft) => isConfirmed(draft) || draft.cause === "kubelet-self-signed")) return false;
  if (component === null || !isOwnProgram(component, node)) return true;
  // These are decided by the times of renewals and restarts.
  const isOver = drafts.every(({ certainty }) => certainty === "rejected");
  return !isOver && !(code === "expired" && params.side === "client");
}

function judgeServerElsewhere(
  symptom: Symptom,
  attribution: Extract<Attribution, { readonly owner: "host" }>,
  node: NodeKnowledge,
): readonly Draft[] {
  if (!isRefusal(symptom.code))
    return isOfStart(symptom, node) ? [] : reassign(judgeAsWritten(symptom, null), symptom, attribution);
  return isSelfSignedKubelet(symptom, node) && symptom.code !== "expired"
    ? reassign(judgeAsWritten(symptom, null), symptom, attribution)
    : judgeOtherServer(symptom, attribution.host, node);
}

/** Checks for etcd rejecting a peer whose certificate lacks its address. It matters only if the address can be a member's. */
function isEtcdPeerNameError({ code }: Symptom, attribution: Attribution, node: NodeKnowledge): boolean {
  return (
    code === "wrong-name" && attribution.owner === "host" && isEtcdMember(attribution.host, node) !== false
  );
}

function isConfirmed({ certainty }: Draft): boolean {
  return certainty === "confirmed";
}

/** Evaluates a symptom against the node's files, without checking whether it concerns this node. */
function judgeAsWritten(symptom: Symptom, node: NodeKnowledge | null): readonly Draft[] {
  const drafts = judgeService(symptom) ?? judges[symptom.code](symptom, node);
  return isSelfSignedKubelet(symptom, node) && !drafts.some(isConfirmed)
    ? likely("kubelet-self-signed")(symptom, node)
    : drafts;
}

/**
 * Checks whether the line is about a self-signed kubelet certificate. Without `serverTLSBootstrap`, a kubelet signs its own, for
 * its host name and one year. One with IP addresses was signed by a CA, as are those of the read-only distributions.
 */
function isSelfSignedKubelet({ code, params }: Symptom, node: NodeKnowledge | null): boolean {
  const { port, side, names = [] } = params;
  if (port !== 10_250 || side !== "dialled" || node?.facts.inventory.nodes[0]?.owner !== undefined)
    return false;
  if (code === "wrong-name") return names.every((name) => tryParseIpAddress(name) === undefined);
  return code === "unknown-authority" || code === "expired";
}
