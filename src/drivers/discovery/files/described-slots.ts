// Builds the certificate locations (slots) that a profile lists, using the paths in the flags of the node's processes.
import { posix } from "node:path";
import { addressAt } from "../../../core/model/address.ts";
import type { ConfiguredProcess } from "../../../core/model/cluster/processes.ts";
import type { AuthoritySlot, CertificateSlot, KeyPairSlot } from "../../../core/model/pki/inventory.ts";
import type { AuthorityDescription, CertificateDescription, Profile } from "../../../core/profile/profile.ts";
import { type Discovery, flagPath, expandPathTemplate } from "../context.ts";
import type { EtcdTopology } from "../processes/etcd-topology.ts";
import { isEtcdRunByUnit } from "../profile-parts.ts";
import { findAuthorityFiles, findSigningKey } from "./authority-files.ts";
import { expectedNames, san, deduplicateSans } from "./expected-names.ts";
import { observedSlot, nullIfEmpty } from "./observed-slot.ts";
import { expandPattern, firstPresent } from "./patterns.ts";
import { orderOrganizationSets } from "./recreate-roles.ts";

export async function authoritySlot(
  discovery: Discovery,
  description: AuthorityDescription,
  { etcd, processes }: { readonly etcd: EtcdTopology; readonly processes: readonly ConfiguredProcess[] },
): Promise<AuthoritySlot> {
  const { node } = discovery.view;
  const { origin, ...files } = await findAuthorityFiles(discovery, description);
  const usual = files.key;
  const isStored = (await discovery.view.read(files.certificate)).state !== "absent";
  const certificate = isStored
    ? files.certificate
    : ((await inOtherDirectory(discovery, description, "certificate")) ?? files.certificate);
  const isHere = (await discovery.view.read(usual)).state !== "absent";
  const key = isHere
    ? usual
    : ((await findSigningKey(discovery.view, certificate, processes)) ??
      (await inOtherDirectory(discovery, description, "key")) ??
      usual);
  const isForeign = description.part === "etcd" && (etcd === "elsewhere" || isEtcdRunByUnit(discovery));
  return {
    id: `${node}/${description.name}`,
    node,
    name: description.name,
    certificate: addressAt(discovery.view, certificate),
    key: addressAt(discovery.view, key),
    origin,
    ...(isForeign ? { isOutsideKubeadm: true } : {}),
    ...(description.renewed === "when-due" ? { isRenewedWhenDue: true } : {}),
  };
}

function inOtherDirectory(
  discovery: Discovery,
  { directories = [], ...description }: AuthorityDescription,
  which: "certificate" | "key",
): Promise<string | undefined> {
  const name = posix.basename(description[which]);
  return firstPresent(
    discovery,
    directories.map((directory) => `${directory}/${name}`),
  );
}

export function certificateSlot(
  discovery: Discovery,
  description: CertificateDescription,
  found: {
    readonly etcd: EtcdTopology;
    readonly authorities: readonly AuthoritySlot[];
    readonly servers: readonly { readonly url: string; readonly path: string }[];
    /** The name of the CA that signed the certificate; null to use the profile's. */
    readonly issuer: string | null;
  },
): CertificateSlot {
  const { node } = discovery.view;
  const { flags } = description;
  const certificate = flagPath(discovery, flags?.of, flags?.certificate, description.certificate);
  const key = flagPath(discovery, flags?.of, flags?.key, description.key);
  const isClient = description.part === "etcd-client";
  const isOfUnit = description.part !== undefined && isEtcdRunByUnit(discovery);
  // An etcd that kubeadm did not set up can have certificates with any subject.
  const isForeign = isOfUnit || (isClient && found.etcd === "elsewhere");
  // `kubeadm certs renew` covers the client certificate for an external etcd only at its default path.
  const keepsValidity =
    description.validity === "as-before" ||
    isOfUnit ||
    (isForeign && certificate.path !== expandPathTemplate(discovery, description.certificate));
  const isNamed = found.authorities.some(({ name }) => name === description.authority);
  const isManuallyCreated = isForeign || discovery.profile.processes === "units";
  const isExternallySigned = isManuallyCreated && !isNamed && found.issuer === null;
  return {
    id: `${node}/${description.name}`,
    node,
    name: description.name,
    holder: {
      form: "pem",
      certificate: addressAt(discovery.view, certificate.path),
      // A path that comes only from a flag has no default key path.
      key:
        discovery.profile.processes === "units" && flags !== undefined && key.origin.kind === "default"
          ? null
          : addressAt(discovery.view, key.path),
    },
    authority: isExternallySigned ? null : (found.issuer ?? description.authority),
    expected: {
      commonNames: isForeign
        ? null
        : nullIfEmpty(description.commonNames.map((name) => name.replace("{node}", node))),
      organizations: isForeign ? null : nullIfEmpty(orderOrganizationSets(discovery, description)),
      usages: isForeign ? [] : description.usages,
      ...(isForeign &&
        flags !== undefined && {
          minimalUsages: description.usages.includes("serverAuth") ? ["serverAuth"] : description.usages,
        }),
      sans: deduplicateSans([
        ...(description.names ? expectedNames(discovery, description.names, found.servers) : []),
        ...(description.sans ?? []).flatMap((name) =>
          san(expandPathTemplate(discovery, name), `profile ${discovery.profile.id}`).map((one) => ({
            ...one,
            isRequired: true as const,
          })),
        ),
      ]),
    },
    management: isExternallySigned ? "observe" : "renew",
    sharing: description.shared === true ? "shared" : "per-node",
    // In kubeadm's guide for external etcd, this certificate is created on the etcd hosts and copied to the control-plane nodes,
    // so an etcd host may not have it.
    optional:
      description.optional === true ||
      (isClient && found.etcd === "alone") ||
      (isOfUnit && flags === undefined),
    copyOf: [],
    ...(keepsValidity ? { keepsValidity } : {}),
    origin: certificate.origin,
    ...(isForeign ? { isOutsideKubeadm: true } : {}),
  };
}

export function keyPairSlot(discovery: Discovery, pair: Profile["keyPairs"][number]): KeyPairSlot {
  const { node } = discovery.view;
  const publicKey = flagPath(discovery, pair.flags?.of, pair.flags?.publicKey, pair.publicKey);
  const privateKey = flagPath(discovery, pair.flags?.of, pair.flags?.privateKey, pair.privateKey);
  return {
    id: `${node}/${pair.name}`,
    node,
    name: pair.name,
    publicKey: addressAt(discovery.view, publicKey.path),
    privateKey: addressAt(discovery.view, privateKey.path),
    origin: privateKey.origin,
  };
}

/**
 * Finds the files that match the profile's scan patterns and have not been discovered yet. Returns them as certificates to check
 * but not renew, because an unknown program may use them.
 */
export async function scanUnlistedCertificates(
  discovery: Discovery,
  known: readonly CertificateSlot[],
  {
    authorities,
    tokenKeys,
  }: { readonly authorities: readonly AuthoritySlot[]; readonly tokenKeys: ReadonlySet<string> },
): Promise<readonly CertificateSlot[]> {
  const taken = new Set([
    // The validity of a certificate that only verifies tokens is irrelevant.
    ...tokenKeys,
    ...known.flatMap(({ holder }) => (holder.form === "pem" ? [holder.certificate.path] : [])),
    ...authorities.map((authority) => authority.certificate.path),
  ]);
  const found: CertificateSlot[] = [];
  for (const pattern of discovery.profile.scan) {
    for (const path of await expandPattern(discovery, pattern)) {
      if (taken.has(path)) continue;
      taken.add(path);
      const reading = await discovery.view.read(path);
      if (reading.state === "present" && !Buffer.from(reading.bytes).includes("-----BEGIN CERTIFICATE-----"))
        continue;
      found.push(
        observedSlot(discovery.view, {
          name: path.slice(1),
          certificate: path,
          key: null,
          origin: { kind: "scan", source: path },
        }),
      );
    }
  }
  return found;
}
