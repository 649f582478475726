// Finds the certificates and private keys in one value of a Secret or ConfigMap. Malformed content is skipped.
import type { StoredField } from "../../../core/checks/in-cluster/facts.ts";
import { embeddedPem, pemMarks } from "../../../core/codec/object-field.ts";
import { attempt, isAppError } from "../../../core/model/errors.ts";
import { type Certificate, parseCertificate } from "../../../core/pki/certificate.ts";
import { derivePublicKey } from "../../../core/pki/derive-public-key.ts";
import { encodePem, parsePem } from "../../../core/pki/pem.ts";

export type PemValue = Omit<StoredField, "key" | "sha256">;

/** Also matches a block that is indented in YAML, or whose line breaks are escaped in JSON. */
const certificateBlock = /-----BEGIN CERTIFICATE-----([^-]+)-----END CERTIFICATE-----/g;
const privateKeyBlock = /-----BEGIN ((?:[A-Z]+ )?PRIVATE KEY)-----([^-]+)-----END /g;
const privateKeyStart = /-----BEGIN (?:[A-Z]+ )?PRIVATE KEY-----/;
const nestedBlock = /[^\n\xBF-]-----BEGIN /;
const escapedBlank = /\\[nrt]/g;
const kubeconfigFields = ["client-certificate", "certificate-authority", "client-key"].map(
  (name) => new RegExp(`${name}-data["']?\\s*:\\s*(?:[>|]-?\\s+|["'])?([A-Za-z\\d+/]+=*)`, "g"),
);

/**
 * Parses a value, which is text or bytes decoded as Latin-1. Returns null if it has no certificate and no private key. A
 * kubeconfig's client certificates come before its CAs.
 */
export function parsePemValue(text: string, readsKeys: boolean): PemValue | null {
  const { form, pem } = unwrap(text);
  const certificates = parseCertificates(
    Array.from(pem.matchAll(certificateBlock), ([, body = ""]) => decodeBody(body)),
  );
  const hasPrivateKey = privateKeyStart.test(pem);
  if (certificates.length === 0 && !hasPrivateKey) return null;
  return {
    form,
    certificates,
    hasPrivateKey,
    publicKeys: hasPrivateKey && readsKeys ? readPublicKeys(pem) : [],
  };
}

/** Returns the certificates of a PEM bundle as Go reads it, which ignores indented and damaged blocks. */
export function parseBundle(pem: Uint8Array): readonly Certificate[] {
  return parseCertificates(
    parsePem(pem).blocks.flatMap(({ label, der }) => (label === "CERTIFICATE" ? [der] : [])),
  );
}

export function parseCertificates(ders: readonly Uint8Array[]): readonly Certificate[] {
  return ders
    .map((der) => attempt(() => parseCertificate(der)))
    .filter((one): one is Certificate => !isAppError(one));
}

/** Determines the form of a value, and decodes the PEM that it embeds as base64. */
function unwrap(text: string): { readonly form: StoredField["form"]; readonly pem: string } {
  if (text.startsWith(pemMarks[0]) && !text.includes(pemMarks[1])) return { form: "pem", pem: text };
  const inKubeconfig = kubeconfigFields.flatMap((field) =>
    Array.from(text.matchAll(field), ([, data = ""]) => data),
  );
  const isKubeconfig = inKubeconfig.length > 0 && (/^clusters:/m.test(text) || /"clusters"\s*:/.test(text));
  if (isKubeconfig) return { form: "kubeconfig", pem: inKubeconfig.map(decodeText).join("\n") };
  const embedded = (text.match(embeddedPem) ?? []).map(decodeText);
  // Comments and the output of openssl may precede the blocks of a PEM file.
  const isPem = embedded.length === 0 && !nestedBlock.test(text) && text.trimEnd().endsWith("-----");
  return { form: isPem ? "pem" : "text", pem: [text, ...embedded].join("\n") };
}

export function decodeText(base64: string): string {
  return Buffer.from(base64, "base64").toString("latin1");
}

function decodeBody(body: string): Uint8Array {
  return Buffer.from(body.includes("\\") ? body.replaceAll(escapedBlank, "") : body, "base64");
}

function readPublicKeys(pem: string): readonly Uint8Array[] {
  return [...pem.matchAll(privateKeyBlock)].flatMap(([, label = "", body = ""]) => {
    const key = attempt(() => derivePublicKey(encodePem(label, decodeBody(body))));
    // Copy the bytes, because a view could share its buffer with the private key.
    return isAppError(key) ? [] : [Uint8Array.from(key.spkiDer)];
  });
}
