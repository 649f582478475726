// Finds the outdated certificates in an API object, and the certificates on the nodes that replace them.
import { readPem } from "../../checks/key-rotation/ca-history.ts";
import { blocksInField, changeField } from "../../codec/object-field.ts";
import { type ApiObject, type Field, isSameObject } from "../../model/cluster/api-object.ts";
import { attempt, isAppError } from "../../model/errors.ts";
import type { ReplacedCertificate, RuleAuthority } from "../../model/plan/stage.ts";
import { type Certificate, parseCertificate } from "../../pki/certificate.ts";
import { equalBytes } from "../../pki/der.ts";
import { extendedKeyUsages, subjectAltNames } from "../../pki/extensions.ts";
import { sha256Hex, authorityIdentity } from "../../pki/fingerprints.ts";
import {
  encodePrivateKey,
  formatFor,
  type KeyFormat,
  type PrivateKey,
  readPrivateKey,
} from "../../pki/keys.ts";
import { commonName, organizations, parseName } from "../../pki/names.ts";
import { encodePem, type PemBlock } from "../../pki/pem.ts";
import { isSamePublicKey } from "../../pki/public-keys.ts";
import { canSignFor, isSignedBy } from "../../pki/verify.ts";

/** A certificate on the nodes from which copies in Kubernetes API objects are updated. */
export interface CopySource extends Pick<RuleAuthority, "isExternal" | "retired"> {
  /** The slot of a leaf certificate, or the name of a CA. */
  readonly id: string;
  readonly name: string;
  readonly certificate: Certificate;
  /** The old certificate that the run replaces. During planning, it is the same as `certificate`. */
  readonly replaces: ReplacedCertificate | undefined;
}

export interface CopySources {
  /** The CAs whose copies are selected. */
  readonly authorities: readonly CopySource[];
  /** The leaf certificates, latest expiry date first. */
  readonly leaves: readonly (CopySource & { readonly issuer: Certificate })[];
  /** All CA and leaf certificates that the stage knows, including those whose copies must not be updated. */
  readonly stored?: Stored;
}

interface Stored {
  readonly authorities: readonly CopySource[];
  readonly leaves: readonly CopySource[];
}

export interface CopyMatch {
  /** The JSON pointer of the field with the outdated certificate. */
  readonly pointer: string;
  readonly old: Certificate;
  readonly source: CopySource;
  /**
   * The private key in the object. `kept` means that the new certificate has the same key. `absent` means that the object
   * does not hold the old certificate's key.
   */
  readonly key: HeldKey | "kept" | "absent";
}

interface HeldKey {
  /** The fields that hold the private key, each with the content of its PEM block. */
  readonly blocks: readonly {
    readonly pointer: string;
    readonly der: Uint8Array;
    readonly format: KeyFormat;
  }[];
}

interface FieldPemBlock {
  readonly pointer: string;
  readonly block: PemBlock;
}

/** Returns the outdated certificates in a Kubernetes API object, each with the certificate on the nodes that replaces it. */
export function matchObject({ ref, fields }: ApiObject, sources: CopySources): readonly CopyMatch[] {
  const retired = sources.authorities.flatMap((source) =>
    source.retired?.objects.some((one) => isSameObject(one, ref)) === true
      ? readPem(source.retired.pem).map((certificate) => ({ source, certificate }))
      : [],
  );
  const candidates = { leaves: sources.leaves, authorities: [...sources.authorities, ...retired] };
  const pemBlocks = fields.flatMap((field) =>
    blocksInField(field).map((block) => ({ pointer: field.pointer, block })),
  );
  return pemBlocks.flatMap(({ pointer, block }): readonly CopyMatch[] => {
    const old = readCandidate(block, candidates);
    if (old === null) return [];
    const authority =
      sources.authorities.find((source) => isOlderAuthority(old, source)) ??
      // A CA next to its private key is an issuer, and must keep matching that key.
      retired.find(
        ({ certificate }) =>
          authorityIdentity(certificate) === authorityIdentity(old) && findKey(old, pemBlocks) === "absent",
      )?.source;
    if (authority !== undefined) {
      const hasCurrent = pemBlocks.some(
        (one) => one.pointer === pointer && isCurrent(one.block.der, authority),
      );
      return hasCurrent ? [] : [{ pointer, old, source: authority, key: "kept" }];
    }
    const source = findLeaf(old, sources.leaves);
    if (source === undefined) return [];
    const isKept = !isPending(source) && isSamePublicKey(old.spkiDer, source.certificate.spkiDer);
    return [{ pointer, old, source, key: isKept ? "kept" : findKey(old, pemBlocks) }];
  });
}

/**
 * Parses a PEM block if it is a certificate that contains the issuer name of a certificate on the nodes. Otherwise returns null.
 * Most blocks contain no such name, and searching for the name is much cheaper than parsing.
 */
export function readCandidate(
  { label, der }: PemBlock,
  { authorities, leaves }: Readonly<Record<keyof Stored, readonly Pick<CopySource, "certificate">[]>>,
): Certificate | null {
  if (label !== "CERTIFICATE") return null;
  const bytes = Buffer.from(der.buffer, der.byteOffset, der.byteLength);
  const names = ({ certificate }: Pick<CopySource, "certificate">): boolean =>
    bytes.includes(Buffer.from(certificate.issuerDer));
  if (!authorities.some(names) && !leaves.some(names)) return null;
  const certificate = attempt(() => parseCertificate(der));
  return isAppError(certificate) ? null : certificate;
}

/** Checks whether the run is going to replace this certificate on the nodes and has not done so yet. */
export function isPending({ certificate, replaces }: CopySource): boolean {
  return replaces?.sha256 === sha256Hex(certificate.der);
}

function isCurrent(der: Uint8Array, source: CopySource): boolean {
  return equalBytes(der, source.certificate.der) && !isPending(source);
}

/**
 * Checks whether the node's certificate supersedes `old`. A certificate that expires later than the node's was issued
 * separately, and must not be replaced.
 */
function isSuperseded(old: Certificate, source: CopySource): boolean {
  return source.replaces?.sha256 === sha256Hex(old.der) || old.notAfter <= source.certificate.notAfter;
}

function isOlderAuthority(old: Certificate, source: CopySource): boolean {
  const { subjectDer, issuerDer, spkiDer } = source.certificate;
  return (
    equalBytes(old.subjectDer, subjectDer) &&
    equalBytes(old.issuerDer, issuerDer) &&
    equalBytes(old.spkiDer, spkiDer) &&
    isSuperseded(old, source)
  );
}

function findLeaf(old: Certificate, leaves: CopySources["leaves"]): CopySource | undefined {
  if (leaves.some((source) => isCurrent(old.der, source))) return undefined;
  const sha256 = sha256Hex(old.der);
  return (
    leaves.find(({ replaces }) => replaces?.sha256 === sha256) ??
    leaves.find(
      (source) =>
        equalBytes(old.issuerDer, source.certificate.issuerDer) &&
        isSuperseded(old, source) &&
        grantsNoMore(source.certificate, old) &&
        isSignedBy(old, source.issuer),
    )
  );
}

/**
 * Checks whether `current` has the same identity as `old` and belongs to no additional Kubernetes groups. Fewer groups are
 * allowed, because kubeadm 1.29 removed `system:masters` from its etcd client certificates.
 */
export function grantsNoMore(current: Certificate, old: Certificate): boolean {
  const groups = organizations(parseName(old.subjectDer));
  return (
    describeIdentity(current) === describeIdentity(old) &&
    organizations(parseName(current.subjectDer)).every((group) => groups.includes(group))
  );
}

function describeIdentity(certificate: Certificate): string {
  return JSON.stringify([
    commonName(parseName(certificate.subjectDer)),
    [...new Set(subjectAltNames(certificate).map(({ kind, value }) => `${kind}:${value}`))].toSorted(),
    extendedKeyUsages(certificate)?.usages.toSorted(),
  ]);
}

export function findKey(certificate: Certificate, pemBlocks: readonly FieldPemBlock[]): HeldKey | "absent" {
  const blocks = pemBlocks.flatMap(({ pointer, block: { label, der } }) => {
    if (!label.endsWith("PRIVATE KEY")) return [];
    const key = attempt(() => readPrivateKey(encodePem(label, der)));
    return !isAppError(key) && canSignFor(certificate, key) ? [{ pointer, der, format: key.format }] : [];
  });
  return blocks.length === 0 ? "absent" : { blocks };
}

/** Returns the fields of a Kubernetes API object that contain the outdated certificates or keys in `matches`. */
export function changedFields({ fields }: ApiObject, matches: readonly CopyMatch[]): readonly Field[] {
  const pointers = new Set(
    matches.flatMap(({ pointer, key }) => {
      if (key === "absent") return [];
      return key === "kept" ? [pointer] : [pointer, ...key.blocks.map((block) => block.pointer)];
    }),
  );
  return fields.filter(({ pointer }) => pointers.has(pointer));
}

/**
 * Returns the fields of a Kubernetes API object that an update changes, with their new values. `keys` maps the ID of each
 * certificate whose key is replaced to the new private key.
 */
export function updateFields(
  object: ApiObject,
  matches: readonly CopyMatch[],
  keys: ReadonlyMap<string, PrivateKey>,
): readonly Field[] {
  const change = (pointer: string, { label, der }: PemBlock): Uint8Array | null => {
    for (const { old, source, key, ...match } of matches) {
      if (key === "absent") continue;
      if (match.pointer === pointer && equalBytes(der, old.der))
        return encodePem(label, source.certificate.der);
      const block = key === "kept" ? undefined : key.blocks.find((one) => equalBytes(one.der, der));
      if (block === undefined) continue;
      const current = keys.get(source.id);
      if (current === undefined) throw new TypeError(`the key of ${source.id} was not read`);
      return encodePrivateKey(current.keyObject, formatFor(current.spec, block.format));
    }
    return null;
  };
  return changedFields(object, matches).map((field) => ({
    ...field,
    value: changeField(field, (block) => change(field.pointer, block)),
  }));
}
