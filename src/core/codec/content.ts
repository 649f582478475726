// A plan's content, whatever its codec: what it consists of, the bytes that it gives, and what an object holds of it.
import type { SlotId } from "../model/inventory.ts";
import type { Anchor, Content } from "../model/plan.ts";
import { makeReason } from "../model/reason.ts";
import type { Certificate } from "../pki/certificate.ts";
import { readPublicHalf } from "../pki/public-half.ts";
import { withJsonFields } from "../kubeconfig/json-fields.ts";
import { anchorBlocks, withAnchors } from "./anchors.ts";
import {
  type Codec,
  type ContentOf,
  type IssuedMaterial,
  lacking,
  type Part,
  type StoredPart,
} from "./codec.ts";
import { kubeconfig } from "./kubeconfig.ts";
import { certificateAt, pem } from "./pem.ts";

/** The codec of each form that plans store. A new codec is a file beside this one and a row here. */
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
};

export function codecOf(content: Content): Codec {
  return content.form === "anchors" ? { pem, kubeconfig }[content.codec] : codecs[content.form];
}

export function partsOf(content: Content): readonly Part[] {
  return content.form === "anchors" ? [] : (codecOf(content).pem?.parts(content) ?? []);
}

/** formatAddress of the other objects that an object's bytes are made from. */
export function sourcesOfContent(content: Content): readonly string[] {
  return content.form === "anchors" ? [] : (codecOf(content).sources?.(content) ?? []);
}

export function anchorsOf(content: Content): readonly Anchor[] {
  return "anchors" in content ? (content.anchors ?? []) : [];
}

/** The slots whose certificates or keys go into an object. */
export function slotsOfContent(content: Content): readonly SlotId[] {
  return [...new Set([...partsOf(content), ...anchorsOf(content)].map(({ slot }) => slot))];
}

export function getsCertificate(content: Content, slot: SlotId): boolean {
  return [...partsOf(content).filter(({ kind }) => kind !== "key"), ...anchorsOf(content)].some(
    (each) => each.slot === slot,
  );
}

/** The slot of which the object gets only the key or only the certificate. */
export function halfOf(content: Content): SlotId | null {
  const [part, ...others] = partsOf(content);
  return part === undefined || part.kind === "user" || others.length > 0 ? null : part.slot;
}

/** The users that get this slot, or any. */
export function usersOf(content: Content, slot?: SlotId): readonly string[] {
  return partsOf(content).flatMap((part) =>
    part.kind === "user" && part.slot === (slot ?? part.slot) ? [part.user] : [],
  );
}

/** True when the object that is replaced may hold a private key. */
export function replacesKey(content: Content): boolean {
  return codecOf(content).hidesKeys ?? partsOf(content).some(({ kind }) => kind !== "certificate");
}

export interface ComposeRequest {
  readonly old: Uint8Array;
  readonly content: Content;
  readonly issued: ReadonlyMap<SlotId, IssuedMaterial>;
  /** Bytes of another object by formatAddress, for contents that start from one. */
  readonly read?: (address: string) => Uint8Array;
}

/**
 * An object's new bytes: exactly the certificates and keys of the plan change.
 * @throws AppError `step-failed` when the old bytes lack what is to be replaced or nothing was issued for a slot; what `spliceKubeconfig` throws
 */
export function composeObject({ old, content, issued: all, read = noOther }: ComposeRequest): Uint8Array {
  const issued = (slot: SlotId): IssuedMaterial => {
    const material = all.get(slot);
    if (!material) throw lacking(slot, "nothing was issued for this slot");
    return material;
  };
  const codec = codecOf(content);
  const bytes = content.form === "anchors" ? old : codec.compose(content, { old, issued, read });
  const anchors = new Map(
    anchorsOf(content).map(({ slot, identity }) => [identity, issued(slot).certificateDer]),
  );
  return anchors.size === 0 || !codec.pem
    ? bytes
    : codec.pem.map(bytes, (text) => withAnchors(text, anchors));
}

function noOther(address: string): never {
  throw lacking("stage", makeReason("{} was not read", address));
}

/** @throws AppError of the codec's format; `step-failed` when a part is not there */
export function storedParts(bytes: Uint8Array, content: Content): readonly StoredPart[] {
  return codecOf(content).pem?.read(bytes, partsOf(content)) ?? [];
}

export interface Extract {
  readonly slot: SlotId;
  /** null for a part that is only the key. */
  readonly certificate: Certificate | null;
  /** Public half of the key in the part, null when it holds none. */
  readonly spkiDer: Uint8Array | null;
}

export function extractSlots(bytes: Uint8Array, content: Content): readonly Extract[] {
  return storedParts(bytes, content).map((stored) => ({
    ...leafOf(stored),
    spkiDer: stored.key && readPublicHalf(stored.key).spkiDer,
  }));
}

/** Certificates only, so it works on objects whose key cannot be read any more. */
export function extractCertificates(
  bytes: Uint8Array,
  content: Content,
): readonly Omit<Extract, "spkiDer">[] {
  return [
    ...storedParts(bytes, content)
      .map(leafOf)
      .filter(({ certificate }) => certificate !== null),
    ...anchorsIn(bytes, content),
  ];
}

/** Every certificate of the content's anchors in an object. */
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

function leafOf({ part, certificates }: StoredPart): Omit<Extract, "spkiDer"> {
  const index = part.kind === "certificate" ? part.index : 0;
  return { slot: part.slot, certificate: certificates && certificateAt(certificates, index) };
}
