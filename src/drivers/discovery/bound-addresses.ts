// Finds the IP addresses on which the etcd member and the kubelet of a node depend.
import { isLoopback, toCanonicalIp, toEndpointHost } from "../../core/formats/hosts.ts";
import { type StaticPod, resolveHostPath } from "../../core/formats/manifest.ts";
import type { BoundAddress } from "../../core/model/cluster/moved-node.ts";
import { distinctBy, distinct } from "../../core/model/distinct.ts";
import { attempt, isAppError } from "../../core/model/errors.ts";
import type { Consumer } from "../../core/model/pki/inventory.ts";
import { subjectAltNames } from "../../core/pki/extensions.ts";
import { type Discovery, flagValue, expandPathTemplate } from "./context.ts";
import { readCertificateFile } from "./files/find-issuer.ts";
import type { KubeletSettings } from "./files/kubelet-files.ts";
import { requestsCertificate } from "./files/kubelet-serving.ts";
import { discoverConfiguredNodeNames } from "./node-name.ts";

export async function listBoundAddresses(
  discovery: Discovery,
  kubelet: KubeletSettings,
  consumers: readonly Consumer[],
): Promise<readonly BoundAddress[]> {
  const etcd = discovery.pods.get("etcd")?.pod;
  const configured = [
    ...bindTo("etcd", (etcd && flagValue(etcd, "listen-peer-urls")?.split(",")) ?? []),
    ...bindTo("kubelet", kubelet.flags.get("node-ip")?.split(",") ?? []),
  ];
  if (configured.length === 0) return inferForKubelet(discovery, kubelet);
  const former = etcd ? await inferForEtcd(discovery, etcd) : [];
  // Other members reject that certificate, and still dial its address. A single member works with it.
  const hasPeers = consumers.some(({ members }) => members !== undefined);
  const certified = hasPeers
    ? bindTo(
        "etcd",
        former.map(({ address }) => address),
      )
    : former;
  return distinctBy([...configured, ...certified], ({ address }) => address);
}

/** Returns the addresses for which the kubelet last got a certificate. A cloud provider would add external ones. */
async function inferForKubelet(
  discovery: Discovery,
  kubelet: KubeletSettings,
): Promise<readonly BoundAddress[]> {
  if (requestsCertificate(kubelet) !== true || kubelet.flags.has("cloud-provider")) return [];
  return readCertified(
    discovery,
    "kubelet",
    expandPathTemplate(discovery, discovery.profile.kubelet.rotatedServing),
  );
}

/** Returns the peer certificate's only address if the manifest has another, as after a manual edit. */
async function inferForEtcd(discovery: Discovery, etcd: StaticPod): Promise<readonly BoundAddress[]> {
  const path = flagValue(etcd, "peer-cert-file");
  const certified = path?.startsWith("/")
    ? await readCertified(discovery, "etcd", resolveHostPath(etcd, path))
    : [];
  const advertised = toAddresses(flagValue(etcd, "initial-advertise-peer-urls")?.split(",") ?? []);
  return certified.length === 1 && advertised.length > 0
    ? certified.filter(({ address }) => !advertised.includes(address))
    : [];
}

/** Ignores a certificate that does not name this node: a copy of another node's file has that node's address. */
async function readCertified(
  { view, profile, params }: Discovery,
  component: BoundAddress["component"],
  path: string,
): Promise<readonly BoundAddress[]> {
  const [leaf] = await readCertificateFile(view, path);
  if (!leaf) return [];
  const names = attempt(() => subjectAltNames(leaf).map(({ value }) => value.toLowerCase()));
  if (isAppError(names)) return [];
  const configured = await discoverConfiguredNodeNames(view, profile, params);
  if (!configured.some((name) => names.includes(name.toLowerCase()))) return [];
  return bindTo(component, names).map(({ address }) => ({ address, component, isInferred: true }));
}

function bindTo(component: BoundAddress["component"], values: readonly string[]): readonly BoundAddress[] {
  return toAddresses(values)
    .filter((address) => !isLoopback(address))
    .map((address) => ({ address, component }));
}

/** Returns the specific IP addresses among hosts and URLs. */
export function toAddresses(values: readonly string[]): readonly string[] {
  return distinct(values.flatMap((value) => toCanonicalIp(toEndpointHost(value)) ?? [])).filter(
    (address) => address !== "0.0.0.0" && address !== "::",
  );
}
