// Builds the facts of a cluster with webhooks, using real certificates.
import { randomBytes } from "node:crypto";
import type {
  AdmissionSettings,
  Backend,
  BackendPod,
  Caller,
  InClusterFacts,
  ObjectMetadata,
  StoredObject,
} from "../../src/core/checks/in-cluster/facts.ts";
import type { ObjectRef } from "../../src/core/model/cluster/api-object.ts";
import {
  type BackendAddress,
  type CallerRef,
  wholeCluster,
} from "../../src/core/model/cluster/in-cluster.ts";
import type { Workload } from "../../src/core/model/cluster/workload.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import { type Certificate, parseCertificate } from "../../src/core/pki/certificate.ts";
import { sha256Hex } from "../../src/core/pki/fingerprints.ts";
import { issueAuthority, issueLeaf } from "../../src/core/pki/issue-from-scratch.ts";
import { asPrivateKey, type PrivateKey } from "../../src/core/pki/keys.ts";
import { newKeyPair } from "./key-pair.ts";

export const now = Date.UTC(2026, 5, 1);
export const day = 86_400_000;

export interface Pair {
  readonly certificate: Certificate;
  readonly key: PrivateKey;
}

/** A validity period in days from {@link now}. */
interface Period {
  readonly from?: number;
  readonly to?: number;
}

function newKey(): PrivateKey {
  return asPrivateKey(newKeyPair("ec", { namedCurve: "P-256" }).privateKey);
}

function validity(from: number, to: number): { serial: Uint8Array; notBefore: number; notAfter: number } {
  return {
    serial: Uint8Array.of(1, ...randomBytes(8)),
    notBefore: now + from * day,
    notAfter: now + to * day,
  };
}

export function makeCa({
  from = -400,
  to = 3000,
  name = "webhook-ca",
  key = newKey(),
}: Period & { readonly name?: string; readonly key?: PrivateKey } = {}): Pair {
  return {
    certificate: parseCertificate(issueAuthority({ commonName: name, key, ...validity(from, to) })),
    key,
  };
}

export function makeLeaf(
  ca: Pair,
  {
    from = -365,
    to = 300,
    names = ["policy.shop.svc"],
    usages = ["serverAuth"],
  }: Period & { readonly names?: readonly string[]; readonly usages?: readonly string[] } = {},
): Pair {
  const key = newKey();
  const der = issueLeaf({
    issuer: ca.certificate,
    issuerKey: ca.key,
    publicKeySpki: key.spkiDer,
    commonName: names[0] ?? "server",
    organizations: [],
    usages,
    sans: names.map((value) => ({ kind: "dns", value })),
    ...validity(from, to),
  });
  return { certificate: parseCertificate(der), key };
}

export function makeMetadata(ref: ObjectRef, changes: Partial<ObjectMetadata> = {}): ObjectMetadata {
  const uid = `uid-${ref.resource}-${ref.name}`;
  return {
    ref,
    uid,
    labels: {},
    annotations: {},
    ownerReferences: [],
    managers: [],
    writers: [],
    managedBy: null,
    ...changes,
  };
}

/** Builds a Secret in the namespace `shop`. Each value lists the certificates and keys of one field. */
export function makeSecret(
  name: string,
  data: Readonly<Record<string, readonly (Certificate | PrivateKey)[]>>,
  { namespace = "shop", ...metadata }: Partial<ObjectMetadata> & { readonly namespace?: string } = {},
): StoredObject {
  const ref = { group: "", version: "v1", resource: "secrets", namespace, name };
  const fields = Object.entries(data).map(([key, items]) => {
    const publicKeys = items.flatMap((item) => ("keyObject" in item ? [item.spkiDer] : []));
    return {
      key,
      form: "pem" as const,
      sha256: sha256Hex(Buffer.concat(items.map((item) => ("der" in item ? item.der : item.spkiDer)))),
      certificates: items.filter((item) => "der" in item),
      hasPrivateKey: publicKeys.length > 0,
      publicKeys,
    };
  });
  return {
    metadata: makeMetadata(ref, metadata),
    type: "Opaque",
    isImmutable: false,
    fields,
    isInScope: true,
  };
}

/** Builds the Secret `policy-tls`, which {@link makePod} mounts. */
export function makeTlsSecret(
  leaf: Pair,
  ca?: Pair,
  metadata: Parameters<typeof makeSecret>[2] = {},
): StoredObject {
  const data = {
    "tls.crt": [leaf.certificate],
    "tls.key": [leaf.key],
    ...(ca && { "ca.crt": [ca.certificate] }),
  };
  return makeSecret("policy-tls", data, metadata);
}

export const policyAddress = { kind: "service", namespace: "shop", name: "policy", port: 443 } as const;
export const policyWorkload: Workload = {
  namespace: "shop",
  kind: "deployment",
  name: "policy",
  hasEmptyDir: false,
};

const resources: Readonly<Record<CallerRef["kind"], Pick<ObjectRef, "group" | "resource">>> = {
  validating: { group: "admissionregistration.k8s.io", resource: "validatingwebhookconfigurations" },
  mutating: { group: "admissionregistration.k8s.io", resource: "mutatingwebhookconfigurations" },
  conversion: { group: "apiextensions.k8s.io", resource: "customresourcedefinitions" },
  apiservice: { group: "apiregistration.k8s.io", resource: "apiservices" },
};

export interface CallerOptions extends Partial<Omit<Caller, "admission" | "metadata">> {
  readonly kind?: CallerRef["kind"];
  readonly name?: string;
  readonly admission?: Partial<AdmissionSettings>;
  readonly metadata?: Partial<ObjectMetadata>;
}

export function makeRule(
  resource: string,
  group = "",
  operations = ["CREATE", "UPDATE"],
): AdmissionSettings["rules"][number] {
  return { operations, apiGroups: [group], resources: [resource], scope: "*" };
}

/** Builds a caller. By default it is the fail-closed validating webhook `policy` for ConfigMaps. */
export function makeCaller(
  bundle: readonly Pair[],
  { kind = "validating", name = "policy", admission, metadata, ...changes }: CallerOptions = {},
): Caller {
  const object = { ...resources[kind], version: "v1", namespace: null, name };
  const isAdmission = kind === "validating" || kind === "mutating";
  const index = admission?.index ?? 0;
  const all = { matchLabels: {}, matchExpressions: [] };
  const certificates = bundle.map(({ certificate }) => certificate);
  const pointers = {
    conversion: "/spec/conversion/webhook/clientConfig/caBundle",
    apiservice: "/spec/caBundle",
  };
  return {
    ref: { kind, object, webhook: isAdmission ? `hook${index}.${name}.example.com` : null },
    metadata: makeMetadata(object, metadata),
    address: policyAddress,
    bundle: {
      pointer: isAdmission ? `/webhooks/${index}/clientConfig/caBundle` : pointers[kind],
      sha256: bundle.length === 0 ? null : sha256Hex(Buffer.concat(certificates.map(({ der }) => der))),
      certificates,
    },
    skipsVerification: false,
    admission: isAdmission
      ? {
          index,
          failurePolicy: "Fail",
          rules: [makeRule("configmaps")],
          namespaceSelector: all,
          objectSelector: all,
          hasMatchConditions: false,
          ...admission,
        }
      : null,
    versions: kind === "conversion" ? 2 : 0,
    call: { state: "not-sent" },
    isInScope: true,
    ...changes,
  };
}

/** Builds a Ready pod that serves `leaf`, or that was not probed if `leaf` is null. */
export function makePod(leaf: Pair | null, changes: Partial<BackendPod> = {}): BackendPod {
  const name = changes.name ?? "policy-1";
  return {
    name,
    uid: `uid-${name}`,
    labels: { app: "policy" },
    workload: policyWorkload,
    isReady: true,
    port: 8443,
    secrets: ["policy-tls"],
    served:
      leaf === null
        ? { state: "not-checked", reason: foreignText("forbidden") }
        : { state: "served", chain: [leaf.certificate] },
    ...changes,
  };
}

export function makeBackend(pods: readonly BackendPod[], address: BackendAddress = policyAddress): Backend {
  const { workload = policyWorkload, secrets = ["policy-tls"], labels = { app: "policy" } } = pods[0] ?? {};
  const workloads =
    workload.kind === "pod"
      ? []
      : [{ workload, labels: {}, podLabels: labels, hasRestartGap: false, secrets }];
  return { address, state: "found", pods, workloads };
}

export function makeFacts(changes: Partial<InClusterFacts> = {}): InClusterFacts {
  return {
    at: now,
    scope: wholeCluster,
    connection: null,
    clusterCa: [],
    callers: [],
    backends: [],
    stored: [],
    users: new Map(),
    hasAllUsers: true,
    renewalTimes: new Map(),
    namespaceLabels: new Map([["shop", { "kubernetes.io/metadata.name": "shop" }]]),
    csrs: { pending: [], nodes: [], services: [], endpointHosts: [], apiServerAddresses: [] },
    unchecked: [],
    ...changes,
  };
}

/** Builds a cluster with one webhook whose `caBundle`, Secret and pod agree on `ca` and `leaf`. */
export function makeWebhookFacts(
  ca: Pair,
  leaf: Pair,
  changes: Partial<InClusterFacts> = {},
): InClusterFacts {
  return makeFacts({
    callers: [makeCaller([ca])],
    backends: [makeBackend([makePod(leaf)])],
    stored: [makeTlsSecret(leaf, ca)],
    ...changes,
  });
}
