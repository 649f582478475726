// Finds and replaces the certificates of renewed CAs in PEM text, such as a bundle or a chain.
import { attempt, isAppError } from "../model/errors.ts";
import { type Certificate, parseCertificate } from "../pki/certificate.ts";
import { equalBytes } from "../pki/der.ts";
import { authorityIdentity } from "../pki/fingerprints.ts";
import { encodePem, type PemBlock, parsePem, replacePemBlocks } from "../pki/pem.ts";
import { withDescription } from "./described-block.ts";

/**
 * Returns a hash of the subject and public key of a root CA certificate. Returns null if the certificate is not self-issued,
 * because a certificate that another CA issued has a different chain.
 */
export function rootCaIdentity({ issuerDer, subjectDer, spkiDer }: Certificate): string | null {
  return equalBytes(issuerDer, subjectDer) ? authorityIdentity({ subjectDer, spkiDer }) : null;
}

interface AnchorBlock {
  readonly block: PemBlock;
  readonly certificate: Certificate;
  readonly identity: string;
}

export function anchorBlocks(pem: Uint8Array): readonly AnchorBlock[] {
  return parsePem(pem).blocks.flatMap((block) => {
    const certificate = block.label === "CERTIFICATE" ? attempt(() => parseCertificate(block.der)) : null;
    if (certificate === null || isAppError(certificate)) return [];
    const identity = rootCaIdentity(certificate);
    return identity === null ? [] : [{ block, certificate, identity }];
  });
}

/** Replaces root CA certificates in PEM text. `anchors` maps the result of `rootCaIdentity` to the DER of the new certificate. */
export function withAnchors(pem: Uint8Array, anchors: ReadonlyMap<string, Uint8Array>): Uint8Array {
  const edits = anchorBlocks(pem).flatMap(({ block, certificate, identity }) => {
    const der = anchors.get(identity);
    if (der === undefined || equalBytes(der, certificate.der)) return [];
    return [[withDescription(pem, block), encodePem(block.label, der)] as const];
  });
  return edits.length === 0 ? pem : replacePemBlocks(pem, new Map(edits));
}
