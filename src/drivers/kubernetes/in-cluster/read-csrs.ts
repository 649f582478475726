// Reads the pending CertificateSigningRequests of kubelets, and the names and addresses that they are compared with.
import type { CsrFacts, NodeAddresses, PendingCsr } from "../../../core/checks/in-cluster/facts.ts";
import { readControlPlaneEndpoint } from "../../../core/formats/kubeadm-config.ts";
import { AppError } from "../../../core/model/errors.ts";
import type { Json } from "../../../core/model/untrusted-json.ts";
import { parseCertificate } from "../../../core/pki/certificate.ts";
import { subjectAltNames } from "../../../core/pki/extensions.ts";
import type { KubeClient } from "../client/client.ts";
import { bareHost } from "../client/server-url.ts";
import { parseCsr } from "../resources/csrs.ts";
import { parseDataObject } from "../resources/data-objects.ts";
import { allAddresses, parseEndpoints } from "../resources/endpoints.ts";
import { parseLease } from "../resources/leases.ts";
import { parseNode } from "../resources/nodes.ts";
import { parseServiceAddresses } from "../resources/services.ts";
import { type ApiReader, withApiReader } from "./api-reader.ts";

export const noCsrs: CsrFacts = {
  pending: [],
  nodes: [],
  services: [],
  endpointHosts: [],
  apiServerAddresses: [],
};

const core = { group: "", version: "v1" };
const requests = {
  group: "certificates.k8s.io",
  version: "v1",
  resource: "certificatesigningrequests",
  isRequired: true,
} as const;
const apiServerLeases = {
  group: "coordination.k8s.io",
  version: "v1",
  resource: "leases",
  namespace: "kube-system",
  labelSelector: "apiserver.kubernetes.io/identity=kube-apiserver",
};
const signers = new Set(["kubernetes.io/kubelet-serving", "kubernetes.io/kube-apiserver-client-kubelet"]);

/** @throws AppError `api-refused` or `endpoint-unreachable` if the CSRs cannot be listed; the signal's reason */
export function readCsrFacts(
  client: KubeClient,
  { signal }: { readonly signal?: AbortSignal | undefined } = {},
): Promise<CsrFacts> {
  return withApiReader(client, signal, async (reader) => {
    const pending = await reader.list(requests, parsePendingCsr);
    if (pending.state === "failed") throw pending.error;
    return addAddresses(reader, pending.items);
  });
}

/** Reads the same facts as `readCsrFacts`, and records a failure as unchecked. */
export async function readCsrs(reader: ApiReader): Promise<CsrFacts> {
  return addAddresses(reader, (await reader.list(requests, parsePendingCsr)).items);
}

async function addAddresses(reader: ApiReader, pending: readonly PendingCsr[]): Promise<CsrFacts> {
  return pending.length === 0 ? noCsrs : readAddresses(reader, pending);
}

/** Reads the names and addresses that future CSRs will be compared with. @throws AppError `refused` if they cannot be read */
export function readClusterNames(client: KubeClient): Promise<CsrFacts> {
  return withApiReader(client, undefined, async (reader) => {
    const names = await readAddresses(reader, []);
    const unread = names.nodes === null || names.services === null ? reader.unchecked() : [];
    if (unread.length === 0) return names;
    throw new AppError("refused", {
      refusals: unread.map(({ what, reason }) => ({
        code: "not-observed",
        slots: [what],
        reason,
        mayBeHung: false,
      })),
    });
  });
}

async function readAddresses(reader: ApiReader, pending: readonly PendingCsr[]): Promise<CsrFacts> {
  const [nodes, services, endpoints, clusterInfo, kubeadm, hostnames] = await Promise.all([
    reader.list({ ...core, resource: "nodes" }, parseNodeAddresses),
    reader.list({ ...core, resource: "services" }, parseServiceAddresses),
    reader.get({ ...core, resource: "endpoints", namespace: "default", name: "kubernetes" }),
    reader.get({ ...core, resource: "configmaps", namespace: "kube-public", name: "cluster-info" }),
    reader.get({ ...core, resource: "configmaps", namespace: "kube-system", name: "kubeadm-config" }),
    reader.list(
      apiServerLeases,
      (lease) => parseLease(lease).metadata.labels["kubernetes.io/hostname"] || null,
    ),
  ]);
  const presented = reader.client.presented();
  const servers = [
    reader.client.server,
    ...parseServers(parseDataObject(clusterInfo).data["kubeconfig"] ?? ""),
    readControlPlaneEndpoint(parseDataObject(kubeadm).data["ClusterConfiguration"] ?? ""),
    // A virtual IP behind a DNS name appears only here.
    ...(presented === null ? [] : subjectAltNames(parseCertificate(presented)).map(({ value }) => value)),
  ];
  // The API is itself a Service, so the comparison with Services is incomplete without all of its names and addresses.
  const isApiKnown = presented !== null && ![endpoints, clusterInfo, kubeadm].includes(undefined);
  return {
    pending,
    nodes: nodes.state === "listed" ? nodes.items : null,
    services: services.state === "listed" && isApiKnown ? services.items : null,
    endpointHosts: [...new Set(servers.map(parseHost))].filter((host) => host !== ""),
    apiServerHostnames: hostnames.items,
    apiServerAddresses: allAddresses(parseEndpoints(endpoints)).map(({ ip }) => ip),
  };
}

/** Returns null for another signer, and for a CSR that is approved, denied or failed. */
export function parsePendingCsr(item: Json): PendingCsr | null {
  const { metadata, spec, status } = parseCsr(item);
  const isDecided = status.conditions.some(({ type }) => ["Approved", "Denied", "Failed"].includes(type));
  if (isDecided || !signers.has(spec.signerName)) return null;
  return {
    name: metadata.name,
    uid: metadata.uid,
    createdAt: metadata.creationTimestamp ?? 0,
    ...spec,
    request: Uint8Array.from(Buffer.from(spec.request, "base64")),
  };
}

function parseNodeAddresses(item: Json): NodeAddresses {
  const { name, addresses } = parseNode(item);
  return { name, addresses };
}

/** Returns the servers in a kubeconfig. kubeadm's `cluster-info` has a cluster without a name, which `parseKubeconfig` rejects. */
function parseServers(kubeconfig: string): readonly string[] {
  return Array.from(
    kubeconfig.matchAll(/\bserver["']?\s*:\s*["']?([^\s"',}]+)/g),
    ([, server = ""]) => server,
  );
}

/** Returns the host of a URL or of `HOST[:PORT]`. Other text, such as a bare IPv6 address, is returned unchanged. */
function parseHost(server: string): string {
  const url = server.includes("://") ? server : `https://${server}`;
  return URL.canParse(url) ? bareHost(new URL(url)) : server;
}
