// Facts: what was read, parsed, at one instant. Checks and plans are pure functions of them.
import type { Profile } from "../profile/profile.ts";
import type { ClockWitness } from "../model/clock.ts";
import type { Address, NodeName } from "../model/address.ts";
import type {
  AuthoritySlot,
  CertificateSlot,
  Inventory,
  KeyPairSlot,
  Setting,
  SlotId,
  ExpectedSan,
} from "../model/inventory.ts";
import type { ConfiguredValidity } from "../model/plan.ts";
import { isExpired } from "../model/validity.ts";
import type { Certificate } from "../pki/certificate.ts";
import type { KeySpec } from "../pki/keys.ts";
import { equalBytes } from "../pki/der.ts";
import type { HardLinks, Permissions } from "../model/file-record.ts";
import type { Reason, ReasonOrText } from "../model/reason.ts";

/** One object as it was read; key by formatAddress of the object. */
export type ObjectReading =
  | {
      readonly state: "present";
      readonly bytes: Uint8Array;
      readonly facts: ObjectFacts;
      /** Set for collected facts: the bytes hold the public half where the node's file holds a private key. */
      readonly isKeyFree?: true;
    }
  | { readonly state: "absent"; readonly address: Address; readonly danglingLink: string | null }
  | { readonly state: "unreadable"; readonly address: Address; readonly reason: ReasonOrText };

export type Readings = ReadonlyMap<string, ObjectReading>;

/** What a guard compares, and what the checks of modes and owners look at. */
export interface ObjectFacts {
  readonly address: Address;
  readonly sha256: string;
  readonly size: number;
  /** Of a file. */
  readonly permissions?: Permissions;
  readonly link: string | null;
  readonly linkLeavesTree: boolean;
  readonly hardLinks?: HardLinks;
  /** ms since the epoch; not guarded, for it says nothing of the content. Absent for an object that is not there. */
  readonly mtimeMs?: number;
}

/** `not-a-key` is a whole file of something else. Missing, unreadable and broken are three different things; each knows the object it speaks of. */
export type Stored<T> =
  | { readonly state: "present"; readonly value: T }
  | { readonly state: "missing"; readonly address: Address; readonly danglingLink: string | null }
  | { readonly state: "unreadable"; readonly address: Address; readonly reason: ReasonOrText }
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
  /** `reason` is the format of the key. */
  | {
      readonly state: "broken";
      readonly address: Address;
      readonly fault: "encrypted";
      readonly reason: string;
    };

export interface CertificateFacts {
  /** Every certificate of the slot in file order; never empty. */
  readonly certificates: readonly Certificate[];
  /** The one that is the slot's: the first (RFC 8446 section 4.4.2), unless only a later one fits the key. */
  readonly leaf: Certificate;
  readonly leafIndex: number;
  /** Damage beside the readable certificates, e.g. a second block without its END line. */
  readonly truncatedAtLine: number | null;
}

/** Public facts of a private key; the key itself does not travel. */
export interface KeyFacts {
  readonly spkiDer: Uint8Array;
  readonly spec: KeySpec;
  readonly address: Address;
}

export interface SlotFacts {
  readonly slot: CertificateSlot;
  readonly certificate: Stored<CertificateFacts>;
  readonly key: Stored<KeyFacts>;
  /** Why its files cannot be replaced. Known only while a plan is made, see app/plan/unwritable-leaves.ts. */
  readonly unwritable?: ReasonOrText;
  /** Set for kubeconfigs: trust anchors that they have for the cluster of the user's context. */
  readonly trusted: readonly Certificate[] | null;
  /** Likewise: where these stand, and what is dialled there. */
  readonly cluster?: ClusterEntry;
  readonly objects: readonly ObjectFacts[];
}

/** A kubeconfig's entry below `clusters:`. */
export interface ClusterEntry {
  readonly object: ObjectFacts;
  readonly name: string;
  readonly server: string | null;
  /** False when its CA is a path, or is not there. */
  readonly isEmbedded: boolean;
  /** The file that it names as its CA; no certificates where that was not read. */
  readonly named?: { readonly file: Address; readonly certificates: readonly Certificate[] };
}

export interface AuthorityFacts {
  readonly slot: AuthoritySlot;
  readonly certificate: Stored<CertificateFacts>;
  readonly key: Stored<KeyFacts>;
  /** The certificate of the bundle that the key belongs to; the first one when there is no key. */
  readonly signing: Certificate | null;
  /** Where that one stands, when the CA's own file does not hold it: an intermediate found behind a leaf that it signed. */
  readonly signingAt?: ObjectFacts;
  readonly objects: readonly ObjectFacts[];
  /** Set when the plan makes it: there is nothing yet to look at, or, with `isRenewed`, the old certificate of the same key. */
  readonly toBeMade?: { readonly notAfter: number; readonly isRenewed?: true };
}

export interface KeyPairFacts {
  readonly slot: KeyPairSlot;
  readonly privateKey: Stored<KeyFacts>;
  /** SubjectPublicKeyInfo of every key that tokens are verified with; the flag may name a public key, a private key or a certificate. */
  readonly publicKeys: Stored<readonly Uint8Array[]>;
  readonly objects: readonly ObjectFacts[];
}

export interface Facts {
  /** ms since the epoch: the one instant all checks answer for. */
  readonly at: number;
  readonly inventory: Inventory;
  /** The profile that the inventory was made with; absent for a read-only distribution. */
  readonly profile?: Profile;
  readonly slots: ReadonlyMap<SlotId, SlotFacts>;
  /** By `NODE/NAME`. */
  readonly authorities: ReadonlyMap<SlotId, AuthorityFacts>;
  readonly keyPairs: readonly KeyPairFacts[];
  /** Files with members that a renewed authority changes. */
  readonly settings?: readonly SettingFacts[];
  /** Manifests that somebody has moved away, and where each was found. */
  readonly movedManifests?: readonly MovedManifest[];
  /** What was found to make missing things again; looked for by plans only. */
  readonly remains?: Remains;
  /** Who else says what time it is; absent when no clock was asked. */
  readonly clock?: readonly ClockWitness[];
  /** The key of authorities that the operator named a file for. */
  readonly authorityKey?: GivenKey;
}

export interface MovedManifest {
  /** Where it belongs. */
  readonly manifest: Address;
  readonly found: ObjectFacts;
}

export interface SettingFacts {
  readonly setting: Setting;
  readonly object: ObjectFacts;
}

export interface GivenKey {
  readonly key: Stored<KeyFacts>;
  /** null when there is no such file. */
  readonly object: ObjectFacts | null;
}

/**
 * The facts of the authority that a slot names: on the slot's own node, or, when its key is not there, the same authority on
 * another node of the cluster that has it. Workers have no keys of CAs.
 */
export function authorityOf(facts: Facts, slot: CertificateSlot): AuthorityFacts | null {
  const own = namedAuthority(facts, slot);
  if (own === null || !isExternallyManaged(own)) return own;
  return twinWithKey(facts, own) ?? own;
}

/** Returns the CA that a slot names, whether or not its key is stored with it. */
export function namedAuthority(facts: Facts, slot: CertificateSlot): AuthorityFacts | null {
  if (slot.authority === null) return null;
  return facts.authorities.get(`${slot.authorityNode ?? slot.node}/${slot.authority}`) ?? null;
}

/** Returns the CA's expiry date, or the one that the plan gives it. */
export function plannedExpiry(authority: AuthorityFacts | null): number | undefined {
  return authority?.toBeMade?.notAfter ?? authority?.signing?.notAfter;
}

/** The same CA where another node of the cluster has its key; undefined when none has. */
export function twinWithKey(facts: Facts, own: AuthorityFacts): AuthorityFacts | undefined {
  return [...facts.authorities.values()].find((other) => isTwinWithKey(other, own));
}

function isTwinWithKey(other: AuthorityFacts, own: AuthorityFacts): boolean {
  const isSame = other.slot.name === own.slot.name && other.slot.node !== own.slot.node;
  const [a, b] = [other.signing?.spkiDer, own.signing?.spkiDer];
  return isSame && other.key.state === "present" && a !== undefined && b !== undefined && equalBytes(a, b);
}

/** A CA whose certificate is here and whose key is not: kubeadm's "externally managed". */
export function isExternallyManaged(authority: AuthorityFacts): boolean {
  return (
    authority.certificate.state === "present" &&
    authority.key.state === "missing" &&
    authority.key.danglingLink === null
  );
}

/** Returns `{ isWorker: true }` for a worker, to be spread into the parameters of a finding. */
export function workerFlag({ inventory }: Facts, node: NodeName): { readonly isWorker?: true } {
  return inventory.nodes.some((one) => one.node === node && one.isWorker) ? { isWorker: true } : {};
}

/** No peer accepts it: it has ended, or its CA has. */
export function isSlotRefused(facts: Facts, slot: SlotId): boolean {
  const found = facts.slots.get(slot);
  const signing = found ? authorityOf(facts, found.slot)?.signing : undefined;
  return isSlotExpired(facts, slot) || (signing != null && isExpired(signing, facts.at));
}

/** As it is stored now; nothing that is missing or broken has ended. */
export function isSlotExpired({ slots, at }: Facts, slot: SlotId): boolean {
  const certificate = slots.get(slot)?.certificate;
  return certificate?.state === "present" && isExpired(certificate.value.leaf, at);
}

/** A file found where backups and copies lie. */
export interface Remain {
  readonly address: Address;
  readonly bytes: Uint8Array;
  readonly facts: ObjectFacts;
}

/** What a role is when no old certificate is found. */
export interface RoleDefaults {
  /** kubeadm's choice for the version that runs here. */
  readonly organizations: readonly string[];
  /** Every name with who says so; null when the role has names and nothing says which. */
  readonly names: readonly ExpectedSan[] | null;
  /** True when a process of this node uses it. */
  readonly isUsedHere: boolean;
}

export interface AuthorityRemains {
  readonly certificate: Remain;
  readonly key: Remain | null;
}

export interface Remains {
  readonly roles: ReadonlyMap<SlotId, RoleDefaults>;
  /** Files that may hold an old certificate of the slot (for kubeconfigs: an old kubeconfig), the best place first. */
  readonly certificates: ReadonlyMap<SlotId, readonly Remain[]>;
  /** By `NODE/NAME` of the authority. */
  readonly authorities: ReadonlyMap<SlotId, readonly AuthorityRemains[]>;
  /** Where old halves of key pairs lie: paths of private keys, by slot id. */
  readonly keyPairs: ReadonlyMap<SlotId, readonly string[]>;
  /** Authorities that `--recreate-authority` may make, by name, with their common name. */
  readonly recreatable: ReadonlyMap<string, string>;
  /** Where the API is for each node on which a file is missing, best first, with the file that says so. */
  readonly servers: ReadonlyMap<NodeName, readonly { readonly url: string; readonly path: string }[]>;
  /** Name of the cluster in kubeconfigs that are here, or kubeadm's own. */
  readonly clusterName: string;
  /** The kubelet's bootstrap kubeconfig when it is not there. */
  readonly missingBootstrap: string | null;
  /** Set if kubeadm configures the cluster. `validity` comes from its configuration file on a node. */
  readonly kubeadm?: { readonly validity: ConfiguredValidity | null };
}
