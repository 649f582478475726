// Adds the details from a log line to a diagnosis: the specific cause, who presented the certificate, and a step toward the remedy.
import type { DiagnosisStep, Symptom } from "../../model/checks/diagnosis.ts";
import type {
  Explanation,
  ExplanationCode,
  CertificatePresenter,
  LineFault,
} from "../../model/checks/explanation.ts";
import { withAddedNames } from "../../model/cluster/owner.ts";
import type { DiagnosisDraft } from "./draft.ts";
import { findHolder, isAnonymous, isApiServerName } from "./holder.ts";
import { type NodeKnowledge, slotsNamed } from "./knowledge.ts";
import { isLocalTarget, isThisNode } from "./node-addresses.ts";
import { compareTokenKeysStep } from "./token-keys.ts";

interface ExplanationInput {
  readonly symptom: Symptom;
  readonly draft: DiagnosisDraft;
  readonly node: NodeKnowledge | null;
  readonly holder: CertificatePresenter;
}

interface Reading {
  readonly code: ExplanationCode;
  readonly name?: string | null | undefined;
  readonly holder?: CertificatePresenter;
  readonly step?: DiagnosisStep | undefined;
  /**
   * True if the log line alone establishes the cause, for any client or server. `step` then overrides every other step
   * except a repair of the node.
   */
  readonly isDecisive?: true;
}

const onWriter = { code: "diagnose-writer" } as const;

export function explain(draft: DiagnosisDraft, symptom: Symptom, node: NodeKnowledge | null): DiagnosisDraft {
  if (draft.certainty === "rejected") return draft;
  const input = { symptom, draft, node, holder: findHolder(symptom) };
  const reading = draft.certainty === "confirmed" ? readConfirmed(input) : readUnconfirmed(input);
  if (reading === null) return draft;
  const { code, name = null, holder = input.holder, step, isDecisive = false } = reading;
  const { notAfter, notBefore, currentAt, side, peer } = symptom.params;
  const limit = notBefore ?? notAfter;
  const address = side === "client" ? peer : side === "own" ? undefined : findEndpoint(symptom);
  const explanation: Explanation = {
    code,
    holder,
    address: address ?? null,
    name,
    ...(limit === undefined || currentAt === undefined ? {} : { validity: { limit, currentAt } }),
    isHeadline: isDecisive || (holder !== "unknown" && !titleIdentifiesParty(draft, code)),
  };
  // A health probe without a certificate or without TLS causes the same errors, and is harmless.
  const isLikely = isDecisive && code !== "no-client-certificate" && code !== "plain-client";
  return {
    ...draft,
    ...(isLikely && draft.certainty === "possible" ? { certainty: "likely" } : {}),
    explained: { explanation, isDecisive, ...(step === undefined ? {} : { step }) },
  };
}

/**
 * Returns true if the default title of the diagnosis already identifies the certificate's owner and is as specific about
 * the cause.
 */
function titleIdentifiesParty({ service, attribution }: DiagnosisDraft, code: ExplanationCode): boolean {
  if (code === "replaced-ca" || code === "missing-client-usage") return false;
  const role = attribution !== undefined && "role" in attribution ? attribution.role : null;
  return service !== undefined || role === "client" || role === "verifier";
}

function findEndpoint({ params: { target, port } }: Symptom): string | undefined {
  return target === undefined || port === undefined ? undefined : `${target}:${port}`;
}

function inspect(symptom: Symptom): DiagnosisStep | undefined {
  const target = findEndpoint(symptom);
  // A node cannot resolve the name of a Service. The default step for a Service reads the Secrets in its namespace instead.
  if (target === undefined || /\.svc[.:]/.test(target)) return undefined;
  return { code: "inspect", target, ...(isLocalTarget(symptom.params.target ?? "") && { isOnWriter: true }) };
}

/**
 * Explains a confirmed diagnosis. Only a missing name in the kubelet's serving certificate needs this, because the remedy depends
 * on who issues that certificate.
 */
function readConfirmed({ draft, node, holder }: ExplanationInput): Reading | null {
  if (draft.cause === "join-refused") return readJoin(draft);
  if (draft.cause !== "wrong-name" || holder !== "kubelet-server") return null;
  const reading = { code: "missing-name", name: draft.subject } as const;
  const owner = node?.facts.inventory.nodes[0]?.owner;
  if (node === null || owner === undefined) return reading;
  const procedures = slotsNamed(node, ["kubelet-server"])[0]?.slot.ownerProcedures ?? owner.ways;
  const found = procedures.find(
    (procedure) => procedure.for === "sign" || (procedure.for === "all" && owner.renews === "at-start"),
  );
  if (found === undefined) return { ...reading, step: { code: "none" }, isDecisive: true };
  const { run, signs } = withAddedNames(found, [draft.subject ?? []].flat());
  const step = { code: "owner", title: owner.title, run, ...(signs && { signs }) } as const;
  return { ...reading, step, isDecisive: true };
}

function readJoin({ subject }: DiagnosisDraft): Reading | null {
  if (subject === "anonymous") return { code: "anonymous-denied", holder: "unknown" };
  return subject === "bootstrap" ? { code: "bootstrap-token", holder: "unknown" } : null;
}

function readUnconfirmed(input: ExplanationInput): Reading | null {
  const { symptom, draft, node, holder } = input;
  const { code, params } = symptom;
  if (params.fault !== undefined) return readFault(params.fault.code, params.fault.name, input);
  if (draft.cause === "renewed-not-loaded") return { code: "stale-process" };
  if (draft.cause === "loopback-certificate-expired") return { code: "loopback", holder: "unknown" };
  if (draft.cause === "clock-wrong" && code !== "not-yet-valid")
    return { code: "clocks-differ", holder: "unknown" };
  if (draft.cause === "kubelet-self-signed") return { code: "self-signed-kubelet", holder: "unknown" };
  if (draft.cause === "join-refused") return readJoin(draft);
  if (draft.cause === "hosted-mesh-certificate" || draft.cause === "copied-certificate") return null;
  const step = node === null ? onWriter : undefined;
  const file = { name: params.path || null, holder: "unknown", step } as const;
  const readers: Partial<Readonly<Record<Symptom["code"], () => Reading | null>>> = {
    "not-yet-valid": () => readStart(input),
    expired: () => readExpired(input),
    "unknown-authority": () => readAuthority(input),
    "wrong-name": () => readName(input),
    "wrong-usage": () => readUsage(input),
    "refused-by-peer": () => ({ code: "alert", step: node === null ? examinePeerStep(symptom) : undefined }),
    // No command can fetch a database's certificate, so the fix is the only advice.
    refused: () => (holder === "datastore" ? { code: "alert" } : null),
    unauthorized: () => readUnauthorized(input),
    "key-mismatch": () => ({ ...file, code: "mismatched-key" }),
    "file-broken": () => ({ ...file, code: "unreadable-file" }),
    "file-missing": () => ({ ...file, code: "missing-file" }),
    "bootstrap-missing": () => ({ ...file, code: "kubelet-bootstrap" }),
    "kubelet-client-file": () => ({ ...file, code: "kubelet-bootstrap" }),
    "component-user": () => ({ code: "component-user", holder: "unknown" }),
    "address-unavailable": () => ({ code: "address-unavailable", holder: "unknown", name: draft.subject }),
    "other-node": () => ({ code: "node-name", holder: "unknown", step }),
  };
  const reading = readers[code]?.() ?? null;
  // The kubelet's files can be checked only on the node that logged the line.
  const isOfKubelet = node === null && holder === "kubelet-client";
  return reading !== null && isOfKubelet ? { ...reading, step: onWriter } : reading;
}

function readFault(code: LineFault, name: string | null, { symptom, node }: ExplanationInput): Reading {
  const leftover = node?.facts.inventory.nodes[0]?.owner?.leftover;
  const isOfServer = !/^(?:kubelet|kube-proxy|(?:k3s|rke2)-controller)\//.test(name ?? "");
  if (code === "expiry-warning" && leftover !== undefined && isOfServer)
    return {
      code: "leftover-server",
      name: leftover,
      step: { code: "move-leftover", path: leftover },
      isDecisive: true,
    };
  const requestHeader = { code: "requestheader" } as const;
  const steps: Partial<Readonly<Record<LineFault, DiagnosisStep | undefined>>> = {
    "requestheader-name": requestHeader,
    "requestheader-missing": requestHeader,
    "proxy-as-user": requestHeader,
    "kubelet-forbidden": { code: "kubelet-access" },
    "no-kubeconfig": { code: "client-config" },
    "supervisor-port": { code: "join-url" },
    "etcdctl-without-ca": inspect(symptom) ?? { code: "inspect", target: "127.0.0.1:2379", isOnWriter: true },
    "https-proxy": { code: "proxy-settings" },
    "expiry-warning": node === null ? onWriter : undefined,
    "swapped-files": node === null ? onWriter : undefined,
    "files-of-other-ca": node === null ? onWriter : undefined,
    // In these cases the certificate cannot be fetched or is not the problem.
    "plain-server": { code: "none" },
    "plain-client": { code: "none" },
    "tls-version": { code: "none" },
    "no-system-roots": { code: "none" },
    "no-client-certificate": { code: "none" },
    "etcd-allowed-name": { code: "none" },
  };
  const serverStep = symptom.params.side === "dialled" ? inspect(symptom) : undefined;
  return {
    code,
    name,
    step: code in steps ? steps[code] : (serverStep ?? { code: "none" }),
    isDecisive: true,
  };
}

/**
 * Explains a "not yet valid" line. It yields one draft for the certificate and one for the clock; only the more certain is
 * explained.
 */
function readStart({ draft: { cause, certainty } }: ExplanationInput): Reading | null {
  if (certainty === "possible" || cause === "service-certificate") return null;
  return { code: "starts-later", step: { code: "clock" }, isDecisive: true };
}

function readExpired({ symptom: { params }, node, holder }: ExplanationInput): Reading {
  const code = params.isUndated === true ? "outside-validity" : "expired";
  const isOnOtherHost = node === null && (holder === "kubelet-server" || holder.startsWith("etcd-"));
  const host = holder === "etcd-client" || isLocalTarget(params.target ?? "") ? undefined : params.target;
  return { code, step: isOnOtherHost && host !== undefined ? { code: "other-host", host } : undefined };
}

/**
 * Explains an unknown CA. Go adds "candidate authority" to its error only if a trusted CA has the name of the certificate's
 * issuer.
 */
function readAuthority({ symptom, draft, node, holder }: ExplanationInput): Reading {
  const { authority, target, side } = symptom.params;
  const serverStep = side === "dialled" ? inspect(symptom) : undefined;
  const clientStep = symptom.component === "kubectl" ? ({ code: "client-config" } as const) : undefined;
  const step = node === null ? (serverStep ?? clientStep) : undefined;
  if (authority !== undefined) return { code: "replaced-ca", name: authority, step };
  // The kubeconfigs of these components were read, and they trust the CA that signed the node's API server certificate.
  const isChecked =
    draft.attribution?.owner === "node" &&
    /^kube(?:let|-scheduler|-controller-manager)$/.test(symptom.component ?? "");
  const isIntermediary = node !== null && target !== undefined && isThisNode(target, node) === false;
  return isChecked && isIntermediary && holder === "api-server"
    ? { code: "intermediary", step: serverStep, isDecisive: true }
    : { code: "unknown-issuer", step };
}

function readName({ symptom, draft, node, holder }: ExplanationInput): Reading {
  const { wanted, isCut, names = [], side, peer } = symptom.params;
  const name = isCut === true || wanted === "" ? undefined : wanted;
  // etcd compares the certificate of a peer with the address that it connects from.
  if (side === "client") return { code: "missing-name", name: peer ?? name, holder: "etcd-peer" };
  // Without these names, the server may not be an API server.
  const isApiServer = holder === "api-server" && names.some(isApiServerName);
  if (holder === "api-server" && names.length > 0 && !isApiServer && draft.certificates === undefined)
    return { code: "missing-name", name, holder: "server", step: inspect(symptom) };
  if (node !== null) return { code: "missing-name", name };
  const step =
    isApiServer && name !== undefined ? ({ code: "add-name-there", name } as const) : inspect(symptom);
  return { code: "missing-name", name, step };
}

/**
 * Explains a wrong key usage. etcd's gRPC gateway connects to etcd's own client port with the serving certificate (etcd#9785).
 */
function readUsage({ symptom, node, holder }: ExplanationInput): Reading {
  const { side, peer } = symptom.params;
  if (holder === "etcd-client" && peer !== undefined && isLocalTarget(peer)) {
    const step = { code: "inspect", target: "127.0.0.1:2379", isOnWriter: true } as const;
    return { code: "etcd-own-usage", step, isDecisive: true };
  }
  if (side === "client" || side === "own") return { code: "missing-client-usage" };
  return { code: "missing-server-usage", step: node === null ? inspect(symptom) : undefined };
}

/** Returns a step that examines the peer. A TLS alert has no details, but the log of its sender does. */
function examinePeerStep({ params: { side, target, peer } }: Symptom): DiagnosisStep | undefined {
  const host = side === "own" ? target : undefined;
  if (host !== undefined) return isLocalTarget(host) ? onWriter : { code: "other-host", host };
  return peer === undefined || isLocalTarget(peer) ? undefined : { code: "address", address: peer };
}

function readUnauthorized({ symptom, draft, node, holder }: ExplanationInput): Reading | null {
  const { token, service } = symptom.params;
  if (token === "login" || service?.kind === "oidc") return null;
  if (draft.areFilesValid && isAnonymous(symptom)) return { code: "no-client-certificate" };
  if (draft.areFilesValid)
    return { code: holder === "kubeconfig" ? "other-kubeconfig" : "valid-credentials" };
  if (token === undefined) {
    const isOfUser = node === null && holder === "kubeconfig";
    return { code: "unauthorized", step: isOfUser ? { code: "client-config" } : undefined };
  }
  if (token === "expired" || token === "gone") return { code: "token-stale", holder: "unknown" };
  const step: DiagnosisStep = token === "audience" ? { code: "none" } : compareTokenKeysStep(node);
  return { code: `token-${token}`, holder: "unknown", step };
}
