// Defines `Facts`, the parsed state of the nodes at one point in time. Checks and plans are pure functions of this state.
import type { EntrySettings } from "../formats/kubeconfig-settings.ts";
import type { Address, NodeName } from "../model/address.ts";
import type { ClockWitness } from "../model/cluster/clock.ts";
import { memoize } from "../model/memoize.ts";
import type {
  AuthoritySlot,
  CertificateSlot,
  Inventory,
  KeyPairSlot,
  Setting,
  SlotId,
  ExpectedSan,
} from "../model/pki/inventory.ts";
import { isExpired } from "../model/pki/validity.ts";
import type { RotationRecord } from "../model/plan/key-rotation.ts";
import type { ConfiguredValidity } from "../model/plan/lifetime.ts";
import type { Reason } from "../model/reason.ts";
import type { HardLinks, Permissions } from "../model/run/file-record.ts";
import type { Certificate } from "../pki/certificate.ts";
import { equalBytes } from "../pki/der.ts";
import type { KeySpec } from "../pki/keys.ts";
import type { Profile } from "../profile/profile.ts";

/** The raw result of reading one file or Secret. `Readings` maps formatted addresses to values of this type. */
export type ObjectReading =
  | {
      readonly state: "present";
      readonly bytes: Uint8Array;
      readonly facts: ObjectFacts;
      /** True for collected facts, where `bytes` holds a public key in place of each private key. */
      readonly isKeyFree?: true;
    }
  | { readonly state: "absent"; readonly address: Address; readonly danglingLink: string | null }
  | { readonly state: "unreadable"; readonly address: Address; readonly reason: Reason };

export type Readings = ReadonlyMap<string, ObjectReading>;

/**
 * The hash and attributes of a file or Secret. They are used for a plan's preconditions and for checking file modes and owners.
 */
export interface ObjectFacts {
  readonly address: Address;
  readonly sha256: string;
  readonly size: number;
  /** The mode and owner. Set only for files. */
  readonly permissions?: Permissions;
  readonly link: string | null;
  readonly linkLeavesTree: boolean;
  readonly hardLinks?: HardLinks;
  /** The modification time in ms since the epoch. Absent for a missing object. Guards ignore it. */
  readonly mtimeMs?: number;
}

/**
 * The state of a stored certificate or key: present, missing, unreadable (it could not be read) or broken (it could not be
 * parsed). The `fault` value `not-a-key` means that a key file is intact but contains something other than a key.
 */
export type Stored<T> =
  | { readonly state: "present"; readonly value: T }
  | { readonly state: "missing"; readonly address: Address; readonly danglingLink: string | null }
  | { readonly state: "unreadable"; readonly address: Address; readonly reason: Reason }
  | {
      readonly state: "broken";
      readonly address: Address;
      readonly fault: "certificate" | "key" | "not-a-key" | "kubeconfig";
      readonly reason: Reason;
    }
  /** `bytes` is 0 if the size is unknown. */
  | {
      readonly state: "broken";
      readonly address: Address;
      readonly fault: "truncated";
      readonly reason: Reason;
      readonly bytes: number;
    }
  /** `reason` is the format of the encrypted key. */
  | {
      readonly state: "broken";
      readonly address: Address;
      readonly fault: "encrypted";
      readonly format: string;
      readonly reason: Reason;
    };

export interface CertificateFacts {
  /** All certificates of the slot, in file order. Never empty. */
  readonly certificates: readonly Certificate[];
  /** The leaf certificate: the first in the file (RFC 8446 section 4.4.2), unless only a later certificate matches the key. */
  readonly leaf: Certificate;
  readonly leafIndex: number;
  /** The line of a truncated PEM block in a file that also has readable certificates, or null. */
  readonly truncatedAtLine: number | null;
}

/** The non-secret properties of a private key. The data read from a node never includes the key itself. */
export interface KeyFacts {
  readonly spkiDer: Uint8Array;
  readonly spec: KeySpec;
  readonly address: Address;
}

export interface SlotFacts {
  readonly slot: CertificateSlot;
  readonly certificate: Stored<CertificateFacts>;
  readonly key: Stored<KeyFacts>;
  /** The reason why the slot's files cannot be replaced. Set only during planning; see app/operations/renew/plan.ts. */
  readonly unwritable?: Reason;
  /** The CA certificates that the slot's kubeconfig embeds for the user's cluster, or null if there are none. */
  readonly trusted: readonly Certificate[] | null;
  /** The kubeconfig's entry for the user's cluster. */
  readonly cluster?: ClusterEntry;
  readonly objects: readonly ObjectFacts[];
}

/** An entry in the `clusters` list of a kubeconfig. */
export interface ClusterEntry {
  readonly object: ObjectFacts;
  readonly name: string;
  readonly server: string | null;
  /** True if the CA is embedded, and false if it is a file path or absent. */
  readonly isEmbedded: boolean;
  /** The CA file that the entry refers to. `certificates` is empty if that file was not read. */
  readonly named?: { readonly file: Address; readonly certificates: readonly Certificate[] };
}

/** One user of a kubeconfig, with the cluster that a context pairs it with. */
export interface KubeconfigEntry extends EntrySettings, Pick<SlotFacts, "trusted" | "cluster"> {
  readonly file: Address;
  /** The name in the `users` list. Null if the file has no such user, or could not be parsed. */
  readonly name: string | null;
  /** The slot of the user's client certificate, if there is one. */
  readonly slot: SlotId | null;
  /** True if the user has a token, a password or a plugin. */
  readonly hasOtherCredential: boolean;
  /** The cluster's `tls-server-name`. */
  readonly serverName: string | null;
  /** The key file of an embedded certificate. */
  readonly keyFile?: Address;
  /** The content of `keyFile`, once it has been read. */
  readonly key?: Stored<KeyFacts>;
  /** The names of the contexts that have this user. */
  readonly contexts: readonly string[];
  readonly currentContext: string | null;
  /** True if the file defines its current context. */
  readonly hasCurrentContext: boolean;
  /** True if the current context has this user. */
  readonly isCurrent: boolean;
  /** True if the file has no other user and no other cluster. */
  readonly isAlone: boolean;
}

export interface AuthorityFacts {
  readonly slot: AuthoritySlot;
  readonly certificate: Stored<CertificateFacts>;
  readonly key: Stored<KeyFacts>;
  /** The certificate in the bundle that matches the key, or the first one if there is no key. */
  readonly signing: Certificate | null;
  /**
   * The file that holds `signing`, if that is not the CA's own file. For example, an intermediate may be stored after a
   * leaf certificate that it signed.
   */
  readonly signingAt?: ObjectFacts;
  readonly objects: readonly ObjectFacts[];
  /** Set if the plan issues this CA. With `isRenewed`, the other fields describe the old certificate for the same key. */
  readonly plannedIssue?: { readonly notAfter: number; readonly isRenewed?: true };
}

export interface KeyPairFacts {
  readonly slot: KeyPairSlot;
  readonly privateKey: Stored<KeyFacts>;
  /** The SubjectPublicKeyInfo of each key that verifies tokens. The file may hold public keys, private keys or certificates. */
  readonly publicKeys: Stored<readonly Uint8Array[]>;
  readonly objects: readonly ObjectFacts[];
}

/** The certificates of a PEM file, or those that a kubeconfig embeds for `cluster`. */
export interface FoundBundle {
  readonly cluster: string | null;
  readonly certificates: readonly Certificate[];
}

export interface IntactFile {
  readonly state: "present";
  readonly address: Address;
  readonly object: ObjectFacts;
  readonly codec: "pem" | "kubeconfig";
  readonly bundles: readonly FoundBundle[];
  /** True if the file is one PEM block. */
  readonly isSingle: boolean;
}

/** A file that the search has found and that has no slot. It may be unrelated to the cluster. */
export type FoundFile =
  | IntactFile
  | { readonly state: "der"; readonly address: Address; readonly certificate: Certificate }
  | { readonly state: "inline"; readonly address: Address; readonly certificates: readonly Certificate[] }
  | { readonly state: "damaged"; readonly address: Address };

export interface Facts {
  /** The time at which all checks are evaluated, in ms since the epoch. */
  readonly at: number;
  readonly inventory: Inventory;
  /** The profile with which the inventory was built. Absent for a distribution that Perennial only monitors. */
  readonly profile?: Profile;
  readonly slots: ReadonlyMap<SlotId, SlotFacts>;
  /** The contents of `NodeInventory.filesOfOtherNodes`. Merging the facts of a cluster turns most of them into slots. */
  readonly filesOfOtherNodes?: readonly SlotFacts[];
  readonly foundFiles?: readonly FoundFile[];
  readonly kubeconfigs?: readonly KubeconfigEntry[];
  /** The CAs, by `NODE/NAME`. */
  readonly authorities: ReadonlyMap<SlotId, AuthorityFacts>;
  readonly keyPairs: readonly KeyPairFacts[];
  /** The settings whose values change when a CA is renewed. */
  readonly settings?: readonly SettingFacts[];
  /** The static pod manifests that were moved away, and where each was found. */
  readonly movedManifests?: readonly MovedManifest[];
  /** The records of unfinished key rotations, at most one per node. */
  readonly openRotations?: readonly OpenRotation[];
  /** The backups and defaults from which missing files can be recreated. Collected only for planning. */
  readonly recreationSources?: RecreationSources;
  /** Independent evidence of the current time. Absent if the clock was not checked. */
  readonly clock?: readonly ClockWitness[];
  /** The CA key that the operator supplied as a file. */
  readonly authorityKey?: SuppliedAuthorityKey;
}

export interface OpenRotation {
  readonly address: Address;
  /** Null if the file is damaged. */
  readonly record: RotationRecord | null;
}

export interface MovedManifest {
  /** The manifest's proper location. */
  readonly manifest: Address;
  readonly found: ObjectFacts;
}

export interface SettingFacts {
  readonly setting: Setting;
  readonly object: ObjectFacts;
}

export interface SuppliedAuthorityKey {
  readonly key: Stored<KeyFacts>;
  /** The key file, or null if it does not exist. */
  readonly object: ObjectFacts | null;
}

/**
 * Returns the CA that signs the certificate at `slot`. If the certificate's node lacks the CA's key, as workers do, returns the
 * same CA from a node that has the key.
 */
export function findSigningAuthority(facts: Facts, slot: CertificateSlot): AuthorityFacts | null {
  const own = namedAuthority(facts, slot);
  if (own === null || !isExternallyManaged(own)) return own;
  return findAuthorityWithKey(facts, own) ?? own;
}

/**
 * Returns the CA that is configured for the certificate at `slot`. Unlike `findSigningAuthority`, does not look for the
 * CA's key on other nodes.
 */
export function namedAuthority(facts: Facts, slot: CertificateSlot): AuthorityFacts | null {
  if (slot.authority === null) return null;
  return facts.authorities.get(`${slot.authorityNode ?? slot.node}/${slot.authority}`) ?? null;
}

/** Returns the new expiry date if the plan renews or recreates the CA, and otherwise the CA's current expiry date. */
export function plannedExpiry(authority: AuthorityFacts | null): number | undefined {
  return authority?.plannedIssue?.notAfter ?? authority?.signing?.notAfter;
}

/** Returns the same CA on another node that has its key, or undefined. */
export function findAuthorityWithKey(facts: Facts, own: AuthorityFacts): AuthorityFacts | undefined {
  return [...facts.authorities.values()].find((other) => isTwinWithKey(other, own));
}

function isTwinWithKey(other: AuthorityFacts, own: AuthorityFacts): boolean {
  const isSame = other.slot.name === own.slot.name && other.slot.node !== own.slot.node;
  const [a, b] = [other.signing?.spkiDer, own.signing?.spkiDer];
  return isSame && other.key.state === "present" && a !== undefined && b !== undefined && equalBytes(a, b);
}

/** Checks whether a CA's certificate is present without its key, which kubeadm calls "externally managed". */
export function isExternallyManaged(authority: AuthorityFacts): boolean {
  return (
    authority.certificate.state === "present" &&
    authority.key.state === "missing" &&
    authority.key.danglingLink === null
  );
}

/** Checks whether a CA is shown as externally managed. A worker never has the key, so only the control plane can show that. */
export function hasExternalKey(facts: Facts, authority: AuthorityFacts): boolean {
  if (!isExternallyManaged(authority)) return false;
  const workers = listWorkers(facts.inventory);
  if (!workers.has(authority.slot.node)) return true;
  return workers.size < facts.inventory.nodes.length && !findAuthorityWithKey(facts, authority);
}

/**
 * Returns `{ isWorker: true }` if the node is a worker, and otherwise an empty object. The result is spread into the
 * parameters of a finding.
 */
export function workerFlag({ inventory }: Facts, node: NodeName): { readonly isWorker?: true } {
  return listWorkers(inventory).has(node) ? { isWorker: true } : {};
}

const listWorkers = memoize(
  ({ nodes }: Facts["inventory"]) =>
    new Set(nodes.filter(({ isWorker }) => isWorker).map(({ node }) => node)),
);

/** Checks whether peers reject a stored certificate because the certificate or its CA has expired. */
export function isSlotRefused(facts: Facts, slot: SlotId): boolean {
  const found = facts.slots.get(slot);
  const signing = found ? findSigningAuthority(facts, found.slot)?.signing : undefined;
  return isSlotExpired(facts, slot) || (signing != null && isExpired(signing, facts.at));
}

/** Checks whether a stored certificate has expired. Returns false if the certificate is missing or cannot be parsed. */
export function isSlotExpired({ slots, at }: Facts, slot: SlotId): boolean {
  const certificate = slots.get(slot)?.certificate;
  return certificate?.state === "present" && isExpired(certificate.value.leaf, at);
}

/** A file that may contain an old copy of a missing certificate, such as a file in a backup directory. */
export interface BackupFile {
  readonly address: Address;
  readonly bytes: Uint8Array;
  readonly facts: ObjectFacts;
}

/** The identity with which a missing certificate is recreated if no old copy of it is found. */
export interface RoleDefaults {
  /** The organizations that kubeadm sets in the installed version. */
  readonly organizations: readonly string[];
  /** The SANs, each with its source. Null if the role needs SANs and they are unknown. */
  readonly names: readonly ExpectedSan[] | null;
  /** True if a process on this node uses the certificate. */
  readonly isUsedHere: boolean;
}

/** An old copy of a CA certificate, with its key if that was found. */
export interface AuthorityBackup {
  readonly certificate: BackupFile;
  readonly key: BackupFile | null;
}

/** The backups and defaults from which missing files can be recreated. */
export interface RecreationSources {
  readonly roles: ReadonlyMap<SlotId, RoleDefaults>;
  /** The files that may hold an old certificate or kubeconfig of each slot, best location first. */
  readonly certificates: ReadonlyMap<SlotId, readonly BackupFile[]>;
  /** The old copies of each CA, by `NODE/NAME`. */
  readonly authorities: ReadonlyMap<SlotId, readonly AuthorityBackup[]>;
  /** The paths of old service account private keys, by slot ID. */
  readonly keyPairs: ReadonlyMap<SlotId, readonly string[]>;
  /** The CAs that `--recreate-ca` may create, as a map from name to common name. */
  readonly recreatable: ReadonlyMap<string, string>;
  /** The API server URLs for each node with a missing file, best first, each with the file that it came from. */
  readonly servers: ReadonlyMap<NodeName, readonly { readonly url: string; readonly path: string }[]>;
  /** The cluster name in the existing kubeconfigs, or kubeadm's default. */
  readonly clusterName: string;
  /** The path of the kubelet's bootstrap kubeconfig if that file is missing, otherwise null. */
  readonly missingBootstrap: string | null;
  /** Set if kubeadm configures the cluster. `validity` comes from its configuration file on a node. */
  readonly kubeadm?: { readonly validity: ConfiguredValidity | null };
}

/**
 * Returns false for an optional certificate that is missing, such as kubeadm's super-admin.conf, which exists on one node only.
 */
export function isExpectedOrPresent(slot: SlotFacts): boolean {
  return !(
    slot.slot.optional &&
    slot.certificate.state === "missing" &&
    slot.certificate.danglingLink === null
  );
}

/** Returns the addresses that a node's configuration, etcd member or kubelet certificate has, and the node no longer has. */
export function listLostAddresses({ inventory }: Facts, node: NodeName): readonly string[] {
  return inventory.nodes.find((one) => one.node === node)?.lostAddresses?.map(({ address }) => address) ?? [];
}
