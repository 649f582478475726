// Provides the defaults for recreating a lost certificate: its subject Organization, its SANs, and whether the node needs it.
// Sources: kubernetes/cmd/kubeadm/app/util/pkiutil (GetAPIServerAltNames, GetEtcdAltNames, GetEtcdPeerAltNames).
import type { RoleDefaults } from "../../../core/checks/facts.ts";
import { imageVersion } from "../../../core/formats/manifest.ts";
import type {
  CertificateSlot,
  ExpectedSan,
  NodeInventory,
  SlotId,
} from "../../../core/model/pki/inventory.ts";
import { componentOrder, type DeclaredConsumer } from "../../../core/profile/declared-consumer.ts";
import type { VersionedOrganizations } from "../../../core/profile/profile.ts";
import { type Discovery, flagValue } from "../context.ts";
import { sansFromUrl, san, deduplicateSans } from "./expected-names.ts";

export interface KnownClusterNames {
  readonly servers: readonly { readonly url: string; readonly path: string }[];
  /** The kubelet's cluster domain. */
  readonly domain: string | undefined;
}

export function buildRoleDefaults(
  discovery: Discovery,
  node: NodeInventory,
  known: KnownClusterNames,
): ReadonlyMap<SlotId, RoleDefaults> {
  const { profile } = discovery;
  const described = [...profile.certificates, ...profile.kubeconfigs];
  return new Map(
    node.certificates.flatMap((slot): readonly (readonly [SlotId, RoleDefaults])[] => {
      const description = described.find(({ name }) => name === slot.name);
      if (!description) return [];
      const role: RoleDefaults = {
        organizations: organizationsOf(discovery, description),
        names: namesOf(discovery, slot, known),
        isUsedHere: isUsedHere(discovery, slot) || (slot.management === "kubelet" && node.isWorker === true),
      };
      return [[slot.id, role]];
    }),
  );
}

interface OrganizationSource {
  readonly organizations: readonly (readonly string[])[];
  readonly writes?: readonly VersionedOrganizations[] | undefined;
}

/**
 * Returns the possible subject Organization (O) lists of a certificate, which differ between Kubernetes versions. The list for
 * this node's version is first.
 */
export function orderOrganizationSets(
  discovery: Discovery,
  description: OrganizationSource,
): readonly (readonly string[])[] {
  const own = organizationsOf(discovery, description);
  const isOwn = (set: readonly string[]): boolean => set.join("\n") === own.join("\n");
  const { organizations: all } = description;
  return [...all.filter(isOwn), ...all.filter((set) => !isOwn(set))];
}

function organizationsOf(discovery: Discovery, description: OrganizationSource): readonly string[] {
  const version = apiserverVersion(discovery);
  const written = description.writes?.find(({ before }) => before === undefined || isBelow(version, before));
  return written?.organizations ?? description.organizations[0] ?? [];
}

/** Returns the API server's version as [major, minor, patch] from its image tag, or null if it is unknown. */
function apiserverVersion({ pods }: Discovery): readonly number[] | null {
  const images = pods.get("kube-apiserver")?.pod.containers.map(({ image }) => imageVersion(image)) ?? [];
  const version = images.find((one) => one !== undefined);
  return version ? [version.major, version.minor, version.patch] : null;
}

/**
 * Checks whether a version is older than `before`. An unknown version counts as older, because the older organizations work
 * everywhere.
 */
function isBelow(version: readonly number[] | null, before: string): boolean {
  if (version === null) return true;
  const differences = before.split(".").map((part, index) => (version[index] ?? 0) - Number(part));
  return (differences.find((difference) => difference !== 0) ?? 0) < 0;
}

/**
 * Returns the SANs for a recreated certificate, or null if a server's SANs cannot be determined. A kubeadm certificate gets all
 * of kubeadm's names, which requires the manifest for its addresses.
 */
function namesOf(
  discovery: Discovery,
  slot: CertificateSlot,
  known: KnownClusterNames,
): readonly ExpectedSan[] | null {
  const namesFunction = discovery.profile.certificates.find(({ name }) => name === slot.name)?.names;
  const { usages, sans } = slot.expected;
  if (namesFunction === undefined) return usages.includes("serverAuth") && sans.length === 0 ? null : sans;
  if (namesFunction === "apiserver") return apiserverNames(discovery, slot, known);
  const pod = discovery.pods.get("etcd");
  if (!pod) return null;
  const fixed = ["localhost", "127.0.0.1", "::1"].flatMap((name) => san(name, "every kubeadm etcd"));
  return deduplicateSans([...nodeName(discovery), ...slot.expected.sans, ...fixed]);
}

function apiserverNames(
  discovery: Discovery,
  slot: CertificateSlot,
  { servers, domain }: KnownClusterNames,
): readonly ExpectedSan[] | null {
  const entry = discovery.pods.get("kube-apiserver");
  if (!entry) return null;
  const issuer = flagValue(entry.pod, "service-account-issuer");
  const ofIssuer = /^https:\/\/kubernetes\.default\.svc\.([a-z0-9.-]+)$/.exec(issuer ?? "")?.[1];
  const [name, source] =
    domain !== undefined
      ? [domain, "clusterDomain of the kubelet"]
      : ofIssuer !== undefined
        ? [ofIssuer, `--service-account-issuer of ${entry.manifest}`]
        : ["cluster.local", "kubeadm's default domain"];
  return deduplicateSans([
    ...nodeName(discovery),
    ...slot.expected.sans,
    ...san(`kubernetes.default.svc.${name}`, source),
    ...servers.flatMap(({ url, path }) => sansFromUrl(url, path)),
  ]);
}

function nodeName({ view }: Discovery): readonly ExpectedSan[] {
  return san(view.node, "the node's name");
}

/**
 * Checks whether a certificate is needed on this node, which means that a process here reads it. One without a reader in the
 * profile (admin.conf) is needed if a process reads another certificate of the same CA. The kubelet's is needed wherever there
 * are static pods.
 */
function isUsedHere({ profile, pods }: Discovery, slot: CertificateSlot): boolean {
  if (slot.management === "kubelet") return pods.size > 0;
  const isNewReader = ({ name, reads }: DeclaredConsumer): boolean =>
    !componentOrder.has(name) && reads.includes(slot.name);
  if (profile.declared?.some(isNewReader) === true) return true;
  const readers = profile.consumers.filter(({ reads }) => reads.includes(slot.name));
  if (readers.length > 0) return readers.some(({ name }) => pods.has(name));
  const siblings = profile.certificates.filter(({ authority }) => authority === slot.authority);
  return profile.consumers.some(
    ({ name, reads }) => pods.has(name) && siblings.some((sibling) => reads.includes(sibling.name)),
  );
}
