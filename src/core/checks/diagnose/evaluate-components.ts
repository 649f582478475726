// Evaluates component-specific symptoms: etcd timeouts, kubelet credentials, missing files, rejected logins and refused
// connections.
import type { Evidence, Symptom } from "../../model/checks/diagnosis.ts";
import { isInHome } from "../../model/pki/kubeconfig-file.ts";
import { listenerOn } from "../nodes/consumers.ts";
import { type DiagnosisDraft, logEvidence } from "./draft.ts";
import { etcdPath } from "./impact.ts";
import {
  type NodeKnowledge,
  buildValidEvidence,
  toConcernedCertificate,
  findConcernedCertificate,
  toFindingEvidence,
  fatalFindings,
  isOfAnotherAuthority,
  storedLeaf,
  slotCertificatePath,
  findSlotByPath,
  slotsNamed,
} from "./knowledge.ts";
import { isStartupError, isObsoleteError } from "./obsolete-errors.ts";
import { findLastError } from "./outage-draft.ts";

const kubeletNames: readonly string[] = ["kubelet.conf", "kubelet-client"];

/**
 * Diagnoses an etcd timeout. A timeout can be caused by the network, the disk, lost quorum or certificates, so the result
 * depends on whether the certificates for the API server's connection to etcd are valid.
 */
export function evaluateEtcdTimeout(symptom: Symptom, node: NodeKnowledge | null): readonly DiagnosisDraft[] {
  const log = logEvidence(symptom);
  const cause = "etcd-unreachable";
  if (node === null) return [{ cause, certainty: "possible", evidence: [log, { code: "no-facts" }] }];
  const findings = fatalFindings(node, etcdPath);
  if (findings.length > 0) {
    const certificates = findings.map((finding) => findConcernedCertificate(node, finding));
    return [
      { cause, certainty: "confirmed", certificates, evidence: [...findings.map(toFindingEvidence), log] },
    ];
  }
  const slots = slotsNamed(node, etcdPath);
  if (slots.length === 0) return [{ cause, certainty: "possible", evidence: [log] }];
  if (isStartupError(symptom, node) || isObsoleteError(symptom, node, slots)) return [];
  return [
    {
      cause,
      certainty: "rejected",
      certificates: slots.map(toConcernedCertificate),
      evidence: [buildValidEvidence(slots), log],
    },
  ];
}

/**
 * Diagnoses a kubelet error about a missing bootstrap kubeconfig. The kubelet looks for that file only if its own client
 * certificate is unusable.
 */
export function evaluateBootstrap(symptom: Symptom, node: NodeKnowledge | null): readonly DiagnosisDraft[] {
  const log = logEvidence(symptom);
  const base = { cause: "bootstrap-kubeconfig-missing", subject: symptom.params.path ?? null } as const;
  if (node === null) return [{ ...base, certainty: "likely", evidence: [log, { code: "no-facts" }] }];
  const findings = fatalFindings(node, kubeletNames);
  if (findings.length > 0) {
    const certificates = findings.map((finding) => findConcernedCertificate(node, finding));
    return [
      { ...base, certainty: "confirmed", certificates, evidence: [...findings.map(toFindingEvidence), log] },
    ];
  }
  const slots = slotsNamed(node, kubeletNames).filter((slot) => storedLeaf(slot) !== null);
  if (slots.length === 0) return [{ ...base, certainty: "likely", evidence: [log] }];
  return [
    {
      ...base,
      certainty: "rejected",
      certificates: slots.map(toConcernedCertificate),
      evidence: [buildValidEvidence(slots), log],
    },
  ];
}

export function evaluateKubeletFile(symptom: Symptom, node: NodeKnowledge | null): readonly DiagnosisDraft[] {
  const log = logEvidence(symptom);
  const path = symptom.params.path ?? "";
  if (node === null)
    return [
      {
        cause: "wrong-kubelet-client",
        certainty: "likely",
        evidence: [log, { code: "no-facts" }],
        subject: path,
      },
    ];
  const slots = slotsNamed(node, kubeletNames);
  const fromOtherCa = slots.filter((slot) => isOfAnotherAuthority(node, slot));
  if (fromOtherCa.length > 0) {
    const evidence = fromOtherCa.map((slot): Evidence => ({
      code: "finding",
      finding: "wrong-issuer",
      name: slot.slot.name,
      path: slotCertificatePath(slot),
    }));
    const certificates = fromOtherCa.map(toConcernedCertificate);
    const isLinked = fromOtherCa.some(({ slot }) => slot.name === "kubelet.conf");
    const subject = isLinked ? "linked" : "other-authority";
    return [
      {
        cause: "wrong-kubelet-client",
        certainty: "confirmed",
        certificates,
        evidence: [...evidence, log],
        subject,
      },
    ];
  }
  // Findings about the files are more precise than the log line.
  const findings = fatalFindings(node, kubeletNames);
  if (findings.length > 0) {
    const certificates = findings.map((finding) => findConcernedCertificate(node, finding));
    const cause = findings.some(({ code }) => code === "certificate-expired")
      ? "certificate-expired"
      : "file-unusable";
    return [
      { cause, certainty: "confirmed", certificates, evidence: [...findings.map(toFindingEvidence), log] },
    ];
  }
  const readable = slots.filter((slot) => storedLeaf(slot) !== null);
  const isNamed = readable.some((slot) => slotCertificatePath(slot) === path);
  const certainty = isNamed ? "rejected" : "likely";
  const evidence = [...(isNamed ? [buildValidEvidence(readable)] : []), log];
  return [{ cause: "wrong-kubelet-client", certainty, evidence, subject: path }];
}

/** Evaluates a line in which the API server rejects a kubelet because its credentials belong to another node. */
export function evaluateOtherNode(symptom: Symptom, node: NodeKnowledge | null): readonly DiagnosisDraft[] {
  const log = logEvidence(symptom);
  const base = { cause: "wrong-kubelet-client", subject: "other-node" } as const;
  const findings = (node?.findings ?? []).filter(
    ({ code, name }) => code === "common-name-unexpected" && kubeletNames.includes(name),
  );
  if (node === null || findings.length === 0)
    return [{ ...base, certainty: "likely", evidence: [log, ...noFacts(node)] }];
  const certificates = findings.map((finding) => findConcernedCertificate(node, finding));
  return [
    { ...base, certainty: "confirmed", certificates, evidence: [...findings.map(toFindingEvidence), log] },
  ];
}

export function evaluateMissingFile(symptom: Symptom, node: NodeKnowledge | null): readonly DiagnosisDraft[] {
  const log = logEvidence(symptom);
  const path = symptom.params.path ?? "";
  const base = { cause: "file-missing" } as const;
  if (node === null)
    return [
      { ...base, certainty: "likely", certificates: [fileOnly(path)], evidence: [log, { code: "no-facts" }] },
    ];
  const slot = findSlotByPath(node, path);
  if (wasRead(node, path)) {
    const certificates = [slot === null ? fileOnly(path) : toConcernedCertificate(slot)];
    return [
      { ...base, certainty: "rejected", certificates, evidence: [{ code: "file-is-there", path }, log] },
    ];
  }
  const findings = node.findings.filter(
    ({ address, severity }) => address.path === path && severity !== "info",
  );
  if (findings.length > 0) {
    const certificates = findings.map((finding) => findConcernedCertificate(node, finding));
    return [
      { ...base, certainty: "confirmed", certificates, evidence: [...findings.map(toFindingEvidence), log] },
    ];
  }
  const certificates = [fileOnly(path)];
  if (slot === null && isUnusedKubeadmFile(symptom, node))
    return [{ ...base, certainty: "rejected", certificates, evidence: [{ code: "file-unused", path }, log] }];
  return [{ ...base, certainty: "likely", certificates, evidence: [log] }];
}

/**
 * Checks whether kubeadm missed a default file that this control plane does not use, as happens with an external etcd. A CA's key
 * is excluded, because kubeadm itself needs it.
 */
function isUnusedKubeadmFile({ component, text, params }: Symptom, { facts }: NodeKnowledge): boolean {
  const name = /^\/etc\/kubernetes\/(?:pki|ssl)(\/.+)$/.exec(params.path ?? "")?.[1];
  const isFromKubeadm =
    component === "kubeadm" || (component === null && /(?:fail\w+ (?:to )?|couldn't )load/.test(text));
  if (name === undefined || name.endsWith("ca.key") || !isFromKubeadm) return false;
  const processes = facts.inventory.nodes.flatMap((one) => one.processes ?? []);
  const isComplete =
    processes.some((one) => one.component === "kube-apiserver") &&
    processes.every(({ unread }) => unread.length === 0);
  // The directory can be a symbolic link, so only the path below it is compared.
  const paths = processes.flatMap(({ files }) => files.flatMap(({ path, key }) => [path, key ?? ""]));
  return isComplete && !paths.some((path) => path.endsWith(name));
}

/** Checks whether a certificate, CA or key file exists, whatever its content. */
function wasRead({ facts }: NodeKnowledge, path: string): boolean {
  return [...facts.slots.values(), ...facts.authorities.values(), ...facts.keyPairs].some(({ objects }) =>
    objects.some(
      ({ address, size, mtimeMs }) => address.path === path && (size > 0 || mtimeMs !== undefined),
    ),
  );
}

function fileOnly(path: string): NonNullable<DiagnosisDraft["certificates"]>[number] {
  return { slot: null, name: path, path, notBefore: null, notAfter: null };
}

/**
 * Diagnoses a rejected token. Only an invalid signature indicates a problem with the service account keys. Other errors
 * concern the token's user or issuer.
 */
function evaluateToken(symptom: Symptom, node: NodeKnowledge | null): readonly DiagnosisDraft[] {
  const log = logEvidence(symptom);
  const cause = "credentials-refused";
  const { token = "unknown", service } = symptom.params;
  const subject = service?.kind === "oidc" ? "oidc" : tokenSubjects[token];
  if (node === null || (token !== "signature" && token !== "unknown")) {
    const certainty = token === "unknown" ? "possible" : "likely";
    return [{ cause, certainty, evidence: [log, ...noFacts(node)], subject }];
  }
  const findings = node.findings.filter(({ code }) => code === "service-account-pair-differs");
  // A starting API server rejects bootstrap tokens until its caches are filled.
  if (findings.length === 0 && token === "unknown" && isStartupError(symptom, node)) return [];
  if (findings.length === 0) return [{ cause, certainty: "possible", evidence: [log], subject }];
  const certificates = findings.map((finding) => findConcernedCertificate(node, finding));
  const evidence = [...findings.map(toFindingEvidence), log];
  return [{ cause, certainty: "confirmed", certificates, evidence, subject: "token" }];
}

function noFacts(node: NodeKnowledge | null): readonly Evidence[] {
  return node === null ? [{ code: "no-facts" }] : [];
}

const tokenSubjects = {
  signature: "token",
  expired: "token-expired",
  audience: "token-audience",
  gone: "token-gone",
  login: "token-login",
  unknown: "token-unknown",
} as const;

/** The credentials of each component that logs "Unauthorized". For other writers, admin and kubelet credentials are checked. */
const loginsOf: Readonly<Record<string, readonly string[]>> = {
  kubelet: kubeletNames,
  "kube-scheduler": ["scheduler.conf"],
  "kube-controller-manager": ["controller-manager.conf"],
};

export function evaluateUnauthorized(
  symptom: Symptom,
  node: NodeKnowledge | null,
): readonly DiagnosisDraft[] {
  if (symptom.params.token !== undefined) return evaluateToken(symptom, node);
  const log = logEvidence(symptom);
  const cause = "credentials-refused";
  if (node === null) return [{ cause, certainty: "possible", evidence: [log, { code: "no-facts" }] }];
  const mayBePerson = symptom.component === null || symptom.component === "kubectl";
  const homeKubeconfigs = [...node.facts.slots.values()]
    .map(({ slot }) => slot.name)
    .filter((name) => mayBePerson && isInHome(name));
  // A kubelet has rejected the API server's credentials, and the API server relays that error to the user.
  const subject = symptom.params.port === 10_250 ? "kubelet" : null;
  const logins = loginsOf[symptom.component ?? ""] ?? ["admin.conf", ...homeKubeconfigs, ...kubeletNames];
  const names = subject === null ? logins : ["apiserver-kubelet-client"];
  const findings = fatalFindings(node, names);
  if (findings.length === 0) {
    const isObsolete =
      isObsoleteError(symptom, node, slotsNamed(node, names)) || isStartupError(symptom, node);
    return isObsolete ? [] : [{ cause, certainty: "possible", evidence: [log], subject }];
  }
  const certificates = findings.map((finding) => findConcernedCertificate(node, finding));
  return [
    { cause, certainty: "confirmed", certificates, evidence: [...findings.map(toFindingEvidence), log] },
  ];
}

/**
 * Diagnoses a "connection refused" error, which is either a consequence of another failure or unrelated to certificates. If
 * Perennial runs on the node, it checks whether the port is still closed.
 */
export function evaluateNotRunning(symptom: Symptom, node: NodeKnowledge | null): readonly DiagnosisDraft[] {
  const { port = 0, target = "" } = symptom.params;
  const log = logEvidence(symptom);
  const subject = listenerOn(port) ?? String(port);
  const draft = { cause: "process-not-running", subject } as const;
  const network = node?.localNetwork;
  const isLocalTarget =
    network !== undefined && (target === "" || network.addresses.has(target.replace(/^\[|\]$/g, "")));
  if (!isLocalTarget || network.listening === null) {
    const isObsolete = node !== null && isStartupError(symptom, node);
    return isObsolete ? [] : [{ ...draft, certainty: "possible", evidence: [log] }];
  }
  if (network.listening.has(port)) return [];
  const lastError = node === null ? [] : findLastError(subject, node);
  return [
    {
      ...draft,
      certainty: "confirmed",
      evidence: [{ code: "listening", port, isThere: false }, ...lastError, log],
    },
  ];
}
