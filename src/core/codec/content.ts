// Lists, builds and reads back the certificates and keys that a plan writes to a file or Secret, in any supported file format.
import { withJsonFields } from "../formats/yaml/json-fields.ts";
import type { SlotId } from "../model/pki/inventory.ts";
import type { Anchor, Content } from "../model/plan/plan.ts";
import { makeReason } from "../model/reason.ts";
import type { Certificate } from "../pki/certificate.ts";
import { derivePublicKey } from "../pki/derive-public-key.ts";
import { anchorBlocks, withAnchors } from "./anchors.ts";
import {
  type Codec,
  type ContentOf,
  type IssuedMaterial,
  stepFailedError,
  type Part,
  type StoredPart,
} from "./codec.ts";
import { kubeconfig } from "./kubeconfig.ts";
import { certificateAt, pem } from "./pem.ts";
import { supplied } from "./supplied.ts";

/** The codec for each content form that plans store. To add a codec, add a file to this directory and an entry here. */
const codecs: { readonly [Form in Exclude<Content["form"], "anchors">]: Codec<ContentOf<Form>> } = {
  "pem-certificate": pem,
  "pem-key": pem,
  "pem-combined": pem,
  kubeconfig,
  "kubeconfig-new": kubeconfig,
  json: { name: "json", compose: ({ fields }, { old }) => withJsonFields(old, fields) },
  copy: {
    name: "bytes",
    hidesKeys: true,
    compose: ({ from }, { read }) => Uint8Array.from(read(from)),
    sources: ({ from }) => [from],
  },
  supplied,
};

export function codecOf(content: Content): Codec {
  return content.form === "anchors" ? { pem, kubeconfig }[content.codec] : codecs[content.form];
}

export function listContentParts(content: Content): readonly Part[] {
  return content.form === "anchors" ? [] : (codecOf(content).pem?.parts(content) ?? []);
}

/** Returns the formatted addresses of the other files or Secrets that must be read to build the new content. */
export function sourcesOfContent(content: Content): readonly string[] {
  return content.form === "anchors" ? [] : (codecOf(content).sources?.(content) ?? []);
}

/** Returns the formatted addresses of the CA files that replace a kubeconfig's embedded CAs. */
export function listEmbeddedAuthorities(content: Content): readonly string[] {
  return content.form === "kubeconfig" ? (content.clusters ?? []).map(({ authority }) => authority) : [];
}

/** Checks whether the caller of the run must supply the bytes. */
export function isSupplied(content: Content): boolean {
  return content.form === "supplied";
}

export function anchorsOf(content: Content): readonly Anchor[] {
  return "anchors" in content ? (content.anchors ?? []) : [];
}

/** Returns the IDs of the certificates that the new content contains, or contains the private key of. */
export function slotsOfContent(content: Content): readonly SlotId[] {
  return [...new Set([...listContentParts(content), ...anchorsOf(content)].map(({ slot }) => slot))];
}

export function getsCertificate(content: Content, slot: SlotId): boolean {
  return [...listContentParts(content).filter(({ kind }) => kind !== "key"), ...anchorsOf(content)].some(
    (each) => each.slot === slot,
  );
}

/** Returns a certificate's ID if the new content replaces only that certificate or only its key. Otherwise returns null. */
export function singlePartSlot(content: Content): SlotId | null {
  const [part, ...others] = listContentParts(content);
  return part === undefined || part.kind === "user" || others.length > 0 ? null : part.slot;
}

/**
 * Returns the kubeconfig users that receive the certificate with the ID `slot`. If `slot` is omitted, returns the users that
 * receive any certificate.
 */
export function listContentUsers(content: Content, slot?: SlotId): readonly string[] {
  return listContentParts(content).flatMap((part) =>
    part.kind === "user" && part.slot === (slot ?? part.slot) ? [part.user] : [],
  );
}

/** Checks whether the file or Secret that `content` replaces may contain a private key. */
export function replacesKey(content: Content): boolean {
  if (content.form === "supplied") return content.hasKey;
  return codecOf(content).hidesKeys ?? listContentParts(content).some(({ kind }) => kind !== "certificate");
}

export interface ComposeRequest {
  readonly old: Uint8Array;
  readonly content: Content;
  readonly issued: ReadonlyMap<SlotId, IssuedMaterial>;
  /** Returns the bytes of another file or Secret by its formatted address. Needed if the new content is based on that file. */
  readonly read?: (address: string) => Uint8Array;
  readonly supplied?: Uint8Array | undefined;
}

/**
 * Returns the new bytes of a file or Secret. Only the planned certificates and keys differ from the old bytes.
 * @throws AppError `step-failed` if a certificate or key to replace is not in the old bytes, or its replacement was not issued
 * @throws the errors of `spliceKubeconfig`
 */
export function composeObject({
  old,
  content,
  issued: all,
  read = noOther,
  supplied: given,
}: ComposeRequest): Uint8Array {
  const issued = (slot: SlotId): IssuedMaterial => {
    const material = all.get(slot);
    if (!material) throw stepFailedError(slot, makeReason("nothing-issued"));
    return material;
  };
  const codec = codecOf(content);
  const bytes =
    content.form === "anchors" ? old : codec.compose(content, { old, issued, read, supplied: given });
  const anchors = new Map(
    anchorsOf(content).map(({ slot, identity }) => [identity, issued(slot).certificateDer]),
  );
  return anchors.size === 0 || !codec.pem
    ? bytes
    : codec.pem.map(bytes, (text) => withAnchors(text, anchors));
}

function noOther(address: string): never {
  throw stepFailedError("stage", makeReason("not-read", { name: address }));
}

/**
 * Returns the PEM that `bytes` holds for each certificate and key that `content` replaces.
 * @throws AppError for a parse error, or `step-failed` if one of these certificates or keys is missing
 */
export function storedParts(bytes: Uint8Array, content: Content): readonly StoredPart[] {
  return codecOf(content).pem?.read(bytes, listContentParts(content)) ?? [];
}

export interface ExtractedPart {
  readonly slot: SlotId;
  /** Null if only the key is stored at this position. */
  readonly certificate: Certificate | null;
  /** The public key of the private key at this position, or null if there is no private key. */
  readonly spkiDer: Uint8Array | null;
}

export function extractSlots(bytes: Uint8Array, content: Content): readonly ExtractedPart[] {
  return storedParts(bytes, content).map((stored) => ({
    ...leafOf(stored),
    spkiDer: stored.key && derivePublicKey(stored.key).spkiDer,
  }));
}

/**
 * Returns the certificates in `bytes` at the positions that `content` replaces. Private keys are not parsed, so a damaged key
 * does not cause an error.
 */
export function extractCertificates(
  bytes: Uint8Array,
  content: Content,
): readonly Omit<ExtractedPart, "spkiDer">[] {
  return [
    ...storedParts(bytes, content)
      .map(leafOf)
      .filter(({ certificate }) => certificate !== null),
    ...anchorsIn(bytes, content),
  ];
}

/** Finds the CA certificates in `bytes` that have the same subject and key as a CA whose certificate `content` replaces. */
export function anchorsIn(
  bytes: Uint8Array,
  content: Content,
): readonly { readonly slot: SlotId; readonly certificate: Certificate }[] {
  const anchors = anchorsOf(content);
  if (anchors.length === 0) return [];
  return (codecOf(content).pem?.all(bytes) ?? [])
    .flatMap(anchorBlocks)
    .flatMap(({ certificate, identity }) =>
      anchors.filter((anchor) => anchor.identity === identity).map(({ slot }) => ({ slot, certificate })),
    );
}

function leafOf({ part, certificates }: StoredPart): Omit<ExtractedPart, "spkiDer"> {
  const index = part.kind === "certificate" ? part.index : 0;
  return { slot: part.slot, certificate: certificates && certificateAt(certificates, index) };
}
