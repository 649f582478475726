// Finds the IP addresses on which the etcd member and the kubelet of a node depend.
import { type Discovery, flagValue, expandPathTemplate } from "./context.ts";
import type { KubeletSettings } from "./files/kubelet-files.ts";
import { requestsCertificate } from "./files/kubelet-serving.ts";
import type { BoundAddress } from "../../core/model/cluster/moved-node.ts";
import { toCanonicalIp, toEndpointHost } from "../../core/formats/hosts.ts";
import { distinctBy, distinct } from "../../core/model/distinct.ts";
import { isLoopback } from "../../core/checks/certificates/former-addresses.ts";
import type { Consumer } from "../../core/model/pki/inventory.ts";
import { type StaticPod, resolveHostPath } from "../../core/formats/manifest.ts";
import { subjectAltNames } from "../../core/pki/extensions.ts";
import { readCertificateFile } from "./files/find-issuer.ts";
import { attempt, isAppError } from "../../core/model/errors.ts";

export async function listBoundAddresses(
  discovery: Discovery,
  kubelet: KubeletSettings,
  consumers: readonly Consumer[],
): Promise<readonly BoundAddress[]> {
  const etcd = discovery.pods.get("etcd")?.pod;
  const configured = [
    ...bindTo("etcd", etcd ? listPeerUrls(etcd, consumers) : []),
    ...bindTo("kubelet", kubelet.flags.get("node-ip")?.split(",") ?? []),
  ];
  if (configured.length === 0) return inferForKubelet(discovery, kubelet);
  const inferred = etcd ? await inferForEtcd(discovery, etcd) : [];
  return distinctBy([...configured, ...inferred], ({ address }) => address);
}

/** After a manual edit of the manifest, the other members still dial the URL in etcd's data. */
function listPeerUrls(etcd: StaticPod, consumers: readonly Consumer[]): readonly string[] {
  const readUrls = (flag: string): readonly string[] => flagValue(etcd, flag)?.split(",") ?? [];
  const members = consumers.flatMap(({ storedMembers = [] }) => storedMembers);
  const own = members.filter(({ isOwn }) => isOwn).map(({ peerUrl }) => peerUrl);
  const isCurrent = readUrls("initial-advertise-peer-urls").some((url) => own.includes(url));
  return [...readUrls("listen-peer-urls"), ...(isCurrent || members.length === own.length ? [] : own)];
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

/** Returns the peer certificate's only address if the manifest has another. `check` does not read etcd's data over SSH. */
async function inferForEtcd(discovery: Discovery, etcd: StaticPod): Promise<readonly BoundAddress[]> {
  const path = flagValue(etcd, "peer-cert-file");
  const certified = path?.startsWith("/")
    ? await readCertified(discovery, "etcd", resolveHostPath(etcd, path))
    : [];
  const advertised = toAddresses(flagValue(etcd, "initial-advertise-peer-urls")?.split(",") ?? []);
  return certified.length === 1 ? certified.filter(({ address }) => !advertised.includes(address)) : [];
}

async function readCertified(
  { view }: Discovery,
  component: BoundAddress["component"],
  path: string,
): Promise<readonly BoundAddress[]> {
  const [leaf] = await readCertificateFile(view, path);
  const names = leaf ? attempt(() => subjectAltNames(leaf).map(({ value }) => value)) : [];
  return bindTo(component, isAppError(names) ? [] : names).map(({ address }) => ({
    address,
    component,
    isInferred: true,
  }));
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
