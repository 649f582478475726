// Determines how to connect to a node's etcd member: endpoints, trusted CA and client identity.
import { hasMatchingKey } from "../../checks/certificates/issuer-checks.ts";
import {
  type AuthorityFacts,
  type Facts,
  type ObjectFacts,
  type SlotFacts,
  findSigningAuthority,
} from "../../checks/facts.ts";
import { formatAddress, type NodeName } from "../../model/address.ts";
import { type Container, type LiveFacts, formatEndpointUrl } from "../../model/cluster/live.ts";
import type { EtcdClient } from "../../model/cluster/quorum.ts";
import { parseAddress } from "../../model/parse-address.ts";
import type { EtcdAccess } from "../../model/plan/live-step.ts";
import { sha256Hex } from "../../pki/fingerprints.ts";
import type { SignedInstall } from "../external-ca/match-signed-certificates.ts";

/** Returns the connection details of the node's etcd member, or null if there is no member or its CA is unknown. */
export function etcdAccess(
  facts: Facts,
  { inventory }: LiveFacts,
  installs: readonly SignedInstall[] = [],
): EtcdAccess | null {
  const { etcd } = inventory;
  if (etcd === null) return null;
  const server = facts.slots.get(etcd.server);
  const authority = server && findSigningAuthority(facts, server.slot);
  if (!server || !authority) return null;
  const client = etcd.client === null ? undefined : facts.slots.get(etcd.client);
  const install = installs.find(({ slot }) => slot.slot.id === etcd.client);
  return {
    endpoints: etcd.clients,
    authorityCertificate: formatAddress(authority.slot.certificate),
    authorityKey: canSign(authority) ? formatAddress(authority.key.value.address) : null,
    client: (install && signedPair(install)) ?? (client ? storedPair(client) : null),
    // With `auth enable` the common name is the user. Snapshots need the root role, which etcd guarantees for the user root.
    commonName: "root",
    server: etcd.server,
    serverKeys:
      server.certificate.state === "present" ? [sha256Hex(server.certificate.value.leaf.spkiDer)] : [],
  };
}

/** Returns the files with which a run connects to the node's etcd member. */
export function listEtcdAccessFiles(
  facts: Facts,
  { inventory: { etcd } }: LiveFacts,
): readonly ObjectFacts[] {
  const server = etcd && facts.slots.get(etcd.server);
  const authority = server && findSigningAuthority(facts, server.slot);
  // The stored client certificate is used if there is no CA key to sign a new one.
  const client = authority && canSign(authority) ? undefined : facts.slots.get(etcd?.client ?? "");
  return [...(authority?.objects ?? []), ...(client?.objects ?? [])];
}

/** Returns the connection details for an etcdctl command, or an empty object if no client certificate is stored. */
export function etcdClient(
  node: NodeName,
  access: EtcdAccess | null,
  container: Container | undefined,
): { readonly client?: EtcdClient } {
  const [endpoint] = access?.endpoints ?? [];
  if (!access?.client || endpoint === undefined) return {};
  return {
    client: {
      node,
      ...(container && { container }),
      url: formatEndpointUrl(endpoint),
      authority: parseAddress(access.authorityCertificate).path,
      certificate: parseAddress(access.client.certificate).path,
      key: parseAddress(access.client.key).path,
    },
  };
}

type SigningAuthority = AuthorityFacts & {
  readonly key: Extract<AuthorityFacts["key"], { state: "present" }>;
};

export function canSign(authority: AuthorityFacts): authority is SigningAuthority {
  const { key, signing } = authority;
  return key.state === "present" && signing !== null && hasMatchingKey(signing, key);
}

function storedPair({ slot: { holder }, certificate }: SlotFacts): EtcdAccess["client"] {
  if (holder.form !== "pem" || holder.key === null || certificate.state !== "present") return null;
  return { certificate: formatAddress(holder.certificate), key: formatAddress(holder.key) };
}

/**
 * Returns an externally signed client certificate and its key, which can be used before they are installed. Returns null
 * if the certificate is not the first in its file or needs intermediates.
 */
function signedPair({ slot, signed: answer, chain, pending }: SignedInstall): EtcdAccess["client"] {
  const { holder } = slot.slot;
  const key = pending?.key.address ?? (holder.form === "pem" ? holder.key : null);
  if (key === null || answer.index !== 0 || chain.length > 0) return null;
  return { certificate: formatAddress(answer.file.address), key: formatAddress(key) };
}
