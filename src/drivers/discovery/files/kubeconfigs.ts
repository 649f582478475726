// Discovers kubeconfigs: those in the profile, copies in home directories, and unlisted ones next to them.
import { posix } from "node:path";
import { hasTruncatedUser } from "../../../core/checks/certificates/found-files.ts";
import { chainsToAnchor } from "../../../core/checks/certificates/issuer-checks.ts";
import { type OwnContext, ownContext } from "../../../core/checks/certificates/own-context.ts";
import { certificatesIn } from "../../../core/checks/observe.ts";
import {
  type Kubeconfig,
  type KubeconfigUser,
  currentUser,
  parseKubeconfig,
} from "../../../core/formats/kubeconfig.ts";
import { addressAt } from "../../../core/model/address.ts";
import { toReasonWithLine } from "../../../core/model/error-reason.ts";
import { attempt, isAppError } from "../../../core/model/errors.ts";
import type { CertificateSlot, Holder, Management, Origin } from "../../../core/model/pki/inventory.ts";
import { hasReason } from "../../../core/model/reason.ts";
import type { Certificate } from "../../../core/pki/certificate.ts";
import type { KubeconfigDescription } from "../../../core/profile/profile.ts";
import {
  type Discovery,
  flagPath,
  isFlagged,
  type DiscoveryContext,
  expandPathTemplate,
  hasControlPlane,
} from "../context.ts";
import { findAuthorityFiles } from "./authority-files.ts";
import { isBackupName } from "./backup-copies.ts";
import { readCertificateFile } from "./find-issuer.ts";
import { anyIdentity, nullIfEmpty } from "./observed-slot.ts";
import { expandPattern } from "./patterns.ts";
import { orderOrganizationSets } from "./recreate-roles.ts";

export interface FoundKubeconfigs {
  readonly slots: readonly CertificateSlot[];
  /** The `server:` URLs in the profile's kubeconfigs that point to this cluster. */
  readonly servers: readonly { readonly url: string; readonly path: string }[];
}

export async function discoverKubeconfigs(discovery: Discovery, nodeName: string): Promise<FoundKubeconfigs> {
  const slots: CertificateSlot[] = [];
  const servers: { readonly url: string; readonly path: string }[] = [];
  const known = new Set<string>();
  for (const described of discovery.profile.kubeconfigs) {
    const description = { ...described, path: await findKubeconfigPath(discovery, described) };
    if (!(await isExpected(discovery, description))) continue;
    const { path, origin } = flagPath(
      discovery,
      description.flags?.of,
      description.flags?.certificate,
      description.path,
    );
    known.add(path);
    const kubeconfig = await readKubeconfig(discovery, path, "told by its slot");
    const commonNames = description.commonNames.map((name) => name.replace("{node}", nodeName));
    const anchors = await anchorsOf(discovery, description.authority);
    const own = ownContext(kubeconfig ?? nothing, { anchors, commonNames });
    slots.push(ownSlot(discovery, { description, path, origin, kubeconfig, own, commonNames }));
    servers.push(...own.servers.map((url) => ({ url, path })));
  }
  for (const pattern of [...discovery.profile.copies.files, ...discovery.profile.copies.scan]) {
    const isAnyName = posix.basename(pattern).includes("*");
    for (const path of await expandPattern(discovery, pattern)) {
      if (known.has(path)) continue;
      known.add(path);
      if (isAnyName && isBackupName(posix.basename(path))) continue;
      slots.push(...(await copySlots(discovery, path, isAnyName ? "note as found" : "note")));
    }
  }
  for (const pattern of discovery.profile.copies.search ?? []) {
    for (const path of await expandPattern(discovery, pattern)) {
      if (!known.has(path) && (await isSignedHere(discovery, path)))
        slots.push(...(await copySlots(discovery, path, "note")));
      known.add(path);
    }
  }
  return { slots, servers };
}

/**
 * Returns the kubeconfig's default path or, if that is missing, the first alternative with a user signed by this cluster's CA.
 */
async function findKubeconfigPath(
  discovery: Discovery,
  { path, otherPaths }: KubeconfigDescription,
): Promise<string> {
  if (
    otherPaths === undefined ||
    (await discovery.view.read(expandPathTemplate(discovery, path))).state !== "absent"
  )
    return path;
  for (const other of otherPaths)
    if (await isSignedHere(discovery, expandPathTemplate(discovery, other))) return other;
  return path;
}

/** Checks whether the CA named `authority` signed at least one of the given client certificates. */
export async function hasSignedAny(
  discovery: Discovery,
  authority: string,
  slots: readonly CertificateSlot[],
): Promise<boolean> {
  const anchors = await anchorsOf(discovery, authority);
  for (const { holder } of slots.filter((slot) => slot.authority === authority)) {
    if (holder.form === "pem") {
      const [leaf, ...others] = await readCertificateFile(discovery.view, holder.certificate.path);
      if (leaf !== undefined && chainsToAnchor(leaf, others, anchors)) return true;
    } else if (await isSignedHere(discovery, holder.file.path, authority)) return true;
  }
  return false;
}

/** Checks whether an arbitrary file is a kubeconfig with a user signed by this control plane's CA. */
async function isSignedHere(discovery: Discovery, path: string, authority = "ca"): Promise<boolean> {
  const reading = await discovery.view.read(path);
  if (reading.state !== "present" || !Buffer.from(reading.bytes).includes("client-certificate-data"))
    return false;
  const kubeconfig = attempt(() => parseKubeconfig(reading.bytes));
  if (isAppError(kubeconfig)) return false;
  const anchors = await anchorsOf(discovery, authority);
  return kubeconfig.users.some(({ certificate }) => {
    const [leaf, ...others] = certificate?.form === "embedded" ? certificatesIn(certificate.pem) : [];
    return leaf !== undefined && chainsToAnchor(leaf, others, anchors);
  });
}

/** Checks whether a kubeconfig is expected. With `processes: units`, a flag must name it or, if it has no flag, it must exist. */
async function isExpected(discovery: Discovery, { flags, path }: KubeconfigDescription): Promise<boolean> {
  if (discovery.profile.processes !== "units" || isFlagged(discovery, flags)) return true;
  // On a worker, the file at the admin kubeconfig's path is a copy, and may belong to any user or cluster.
  if (
    !hasControlPlane(discovery) &&
    discovery.profile.copies.files.includes(expandPathTemplate(discovery, path))
  )
    return false;
  return (
    flags === undefined && (await discovery.view.read(expandPathTemplate(discovery, path))).state !== "absent"
  );
}

const nothing: Kubeconfig = { contexts: [], clusters: [], users: [] };

/** Returns the certificates of the named CA, or none if they cannot be read. */
async function anchorsOf(discovery: Discovery, name: string): Promise<readonly Certificate[]> {
  const description = discovery.profile.authorities.find((authority) => authority.name === name);
  if (!description) return [];
  const { certificate } = await findAuthorityFiles(discovery, description);
  return readCertificateFile(discovery.view, certificate);
}

/**
 * Reads and parses a kubeconfig. Returns undefined if the file is missing, unreadable or malformed. Pass `note` as `whenBroken` to
 * record a warning for an unreadable or malformed file, or `note as found` if the file may be unused.
 * Otherwise the problem is left for the certificate checks to report.
 */
export async function readKubeconfig(
  discovery: DiscoveryContext,
  path: string,
  whenBroken: "told by its slot" | "note" | "note as found",
): Promise<Kubeconfig | undefined> {
  const reading = await discovery.view.read(path);
  const address = addressAt(discovery.view, path);
  // The output of `perennial collect` does not include every path where a copy may be.
  const isUnknown = reading.state === "unreadable" && hasReason(reading.reason, "not-collected");
  if (reading.state === "unreadable" && whenBroken !== "told by its slot" && !isUnknown) {
    discovery.notes.push({ code: "kubeconfig-unreadable", address, detail: reading.reason });
  }
  if (reading.state !== "present") return undefined;
  try {
    return parseKubeconfig(reading.bytes);
  } catch (error) {
    if (!isAppError(error)) throw error;
    if (whenBroken === "note as found" && !isEnvironment(reading.bytes))
      discovery.notes.push({ code: "found-kubeconfig-broken", address, detail: "" });
    if (whenBroken === "note" && !isEnvironment(reading.bytes))
      discovery.notes.push({ code: "kubeconfig-broken", address, detail: toReasonWithLine(error) });
    return undefined;
  }
}

/**
 * Checks for an environment file (`KUBE_APISERVER_OPTS="--v=2 ..."`). Guides for systemd setups store these next to kubeconfigs,
 * with the same extension.
 */
function isEnvironment(bytes: Uint8Array): boolean {
  const text = Buffer.from(bytes).toString("latin1");
  return /^(?:export )?[A-Z][A-Z0-9_]*=/m.test(text) && !/^\s*(?:apiVersion|clusters|users)\b/m.test(text);
}

function ownSlot(
  discovery: Discovery,
  found: {
    readonly description: KubeconfigDescription;
    readonly path: string;
    readonly origin: Origin;
    readonly kubeconfig: Kubeconfig | undefined;
    readonly own: OwnContext;
    readonly commonNames: readonly string[];
  },
): CertificateSlot {
  const { description, path, kubeconfig, own } = found;
  const { node } = discovery.view;
  const { user } = own;
  const { holder, origin } = holderOf(discovery, { path, own, origin: found.origin });
  if (kubeconfig && user && !currentUser(kubeconfig)) {
    const leading = kubeconfig.contexts.find(
      (context) => context.user === user.name && (own.cluster === null || context.cluster === own.cluster),
    );
    const detail = leading?.name ?? "";
    discovery.notes.push({ code: "context-missing", address: addressAt(discovery.view, path), detail });
  }
  if (kubeconfig && !user?.certificate) noteCredential(discovery, path, user ? [user] : []);
  return {
    id: `${node}/${description.name}`,
    node,
    name: description.name,
    holder,
    authority: description.authority,
    expected: {
      commonNames: nullIfEmpty(found.commonNames),
      organizations: nullIfEmpty(orderOrganizationSets(discovery, description)),
      usages: ["clientAuth"],
      sans: [],
    },
    management: managementOf(description, user),
    sharing: "per-node",
    optional: description.optional,
    ...(holder.form === "pem"
      ? { namedBy: { file: addressAt(discovery.view, path), cluster: own.cluster } }
      : {}),
    copyOf: [],
    origin,
  };
}

/** Returns how a kubeconfig's user is managed. A user with a token or exec plugin intentionally has no certificate to renew. */
function managementOf({ role }: KubeconfigDescription, user: KubeconfigUser | undefined): Management {
  if (user && !user.certificate && user.other.length > 0) return "observe";
  return role === "kubelet" ? "kubelet" : "renew";
}

/** Returns where a user's certificate is: embedded, or in files whose relative paths start at the kubeconfig's directory. */
function holderOf(
  discovery: DiscoveryContext,
  found: {
    readonly path: string;
    readonly own: Pick<OwnContext, "user" | "cluster">;
    readonly origin: Origin;
  },
): { readonly holder: Holder; readonly origin: Origin } {
  const {
    path,
    own: { user, cluster },
  } = found;
  const absolute = (file: string): string => posix.resolve(posix.dirname(path), file);
  if (user?.certificate?.form === "file") {
    const certificate = addressAt(discovery.view, absolute(user.certificate.path));
    const key = user.key?.form === "file" ? addressAt(discovery.view, absolute(user.key.path)) : null;
    return {
      holder: { form: "pem", certificate, key },
      origin: { kind: "kubeconfig", source: path, field: "client-certificate" },
    };
  }
  const holder: Holder = {
    form: "kubeconfig",
    file: addressAt(discovery.view, path),
    user: user?.name ?? "",
    cluster,
  };
  return { holder, origin: found.origin };
}

function noteCredential(discovery: Discovery, path: string, users: readonly KubeconfigUser[]): void {
  const detail = users.flatMap((user) => user.other)[0] ?? "no credential";
  const address = addressAt(discovery.view, path);
  discovery.notes.push({ code: "kubeconfig-without-certificate", address, detail });
}

/**
 * Lists the client certificates of a kubeconfig, one per user, as certificates to check but not renew. For a missing or unreadable
 * file, returns a single entry without a user.
 */
export async function readKubeconfigUserSlots(
  discovery: DiscoveryContext,
  path: string,
  origin: Origin,
): Promise<readonly CertificateSlot[]> {
  const kubeconfig = await readKubeconfig(discovery, path, "told by its slot");
  const users = kubeconfig?.users.filter(({ certificate }) => certificate !== undefined) ?? [undefined];
  return users.map((user): CertificateSlot => {
    const singleUserConfig = kubeconfig && user && { ...kubeconfig, users: [user] };
    const cluster = singleUserConfig
      ? ownContext(singleUserConfig, { anchors: [], commonNames: [] }).cluster
      : null;
    const found = holderOf(discovery, { path, own: { user, cluster }, origin });
    const name = `${path.slice(1)}${users.length > 1 ? `#${user?.name ?? ""}` : ""}`;
    return {
      id: `${discovery.view.node}/${name}`,
      node: discovery.view.node,
      name,
      ...found,
      authority: null,
      expected: anyIdentity,
      management: "observe",
      sharing: "per-node",
      optional: false,
      copyOf: [],
    };
  });
}

/**
 * Returns a slot for each user of a kubeconfig copy that has a certificate. The kubeconfig that it was copied from is determined
 * later.
 */
async function copySlots(
  discovery: Discovery,
  path: string,
  whenBroken: "note" | "note as found",
): Promise<readonly CertificateSlot[]> {
  const kubeconfig = await readKubeconfig(discovery, path, whenBroken);
  if (!kubeconfig) return [];
  if (whenBroken === "note as found" && hasTruncatedUser(kubeconfig)) {
    discovery.notes.push({
      code: "found-kubeconfig-broken",
      address: addressAt(discovery.view, path),
      detail: "",
    });
    return [];
  }
  const { node } = discovery.view;
  const originals = discovery.profile.kubeconfigs.filter((description) => description.role !== "kubelet");
  const preferred = [...discovery.profile.copies.of, ...originals.map((description) => description.name)];
  const anchors = await anchorsOf(discovery, "ca");
  const withCertificate = kubeconfig.users.filter((user) => user.certificate !== undefined);
  if (withCertificate.length === 0) noteCredential(discovery, path, kubeconfig.users);
  return withCertificate.map((user): CertificateSlot => {
    const singleUserConfig = { ...kubeconfig, users: [user] };
    const { cluster } = ownContext(singleUserConfig, { anchors, commonNames: [] });
    const { holder, origin } = holderOf(discovery, {
      path,
      own: { user, cluster },
      origin: { kind: "scan", source: path },
    });
    const name = `${path.slice(1)}${kubeconfig.users.length > 1 ? `#${user.name}` : ""}`;
    const management: Management = holder.form === "kubeconfig" ? "copy" : "observe";
    return {
      id: `${node}/${name}`,
      node,
      name,
      holder,
      authority: "ca",
      expected: anyIdentity,
      management,
      sharing: "per-node",
      optional: true,
      copyOf: [...new Set(preferred)].map((original) => `${node}/${original}`),
      origin,
    };
  });
}
