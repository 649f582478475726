// Reads the certificates in a file returned by an external CA: PEM with any surrounding text, or one DER certificate.
import {
  type OpaqueFormat,
  decodeInspectInput,
  cleanPastedText,
  decodePastedBase64,
} from "../../checks/inspect/inspect-input.ts";
import { toReasonWithLine } from "../../model/error-reason.ts";
import { AppError, attempt, isAppError } from "../../model/errors.ts";
import { type Reason, makeReason } from "../../model/reason.ts";
import { parseCertificate, type Certificate } from "../../pki/certificate.ts";
import { sha256Hex } from "../../pki/fingerprints.ts";
import { parsePem } from "../../pki/pem.ts";

export interface SignedFileContent {
  /** The certificates in file order. An entry is null if it cannot be parsed. */
  readonly certificates: readonly (Certificate | null)[];
  /** Problems found while parsing the file. */
  readonly faults: readonly Reason[];
}

/** More than any realistic bundle holds. Further certificates in a file are ignored, and a problem is reported. */
const maxCertificates = 500;

/**
 * Parses a file returned by an external CA. Never throws on bad content. A PEM or text file without certificates, such as a CSR
 * or a note, yields neither certificates nor problems.
 */
export function parseSignedFile(saved: Uint8Array): SignedFileContent {
  const input = decodeInspectInput(saved);
  if (input.state === "closed") return reportOpaqueFormat(input.form);
  const found = certificatesIn(input.bytes);
  if (hasCertificate(found)) return found;
  const clean = cleanPastedText(input.bytes);
  const fromCleaned = clean === null ? found : certificatesIn(clean);
  if (hasCertificate(fromCleaned)) return fromCleaned;
  const inner = decodePastedBase64(clean ?? input.bytes);
  const copied = inner === null ? found : certificatesIn(inner);
  return hasCertificate(copied) || copied.faults.length > found.faults.length ? copied : found;
}

function hasCertificate({ certificates }: SignedFileContent): boolean {
  return certificates.some((certificate) => certificate !== null);
}

/** Reports a container format that has to be unpacked. Images, PDFs and unknown binary files are ignored. */
function reportOpaqueFormat(form: OpaqueFormat): SignedFileContent {
  const isIgnored = form === "image" || form === "pdf" || form === "binary";
  return {
    certificates: [],
    faults: isIgnored ? [] : [makeReason("archive-not-extracted", { format: form })],
  };
}

function certificatesIn(bytes: Uint8Array): SignedFileContent {
  const { blocks, faults } = parsePem(bytes);
  if (blocks.length === 0 && faults.length === 0) return fromDer(bytes);
  const all = blocks.filter(({ label }) => label === "CERTIFICATE");
  const parsed = all.slice(0, maxCertificates).map((block) => ({
    block,
    result: attempt(() => parseCertificate(block.der)),
  }));
  return {
    certificates: parsed.map(({ result }) => (isAppError(result) ? null : result)),
    faults: [
      ...faults.map(({ kind, line }) => makeReason("at-line", { cause: makeReason(kind), line })),
      ...parsed.flatMap(({ block, result }) =>
        isAppError(result)
          ? [makeReason("certificate-at-line", { line: block.line, cause: toReasonWithLine(result) })]
          : [],
      ),
      ...(all.length > maxCertificates
        ? [makeReason("too-many-certificates", { limit: maxCertificates })]
        : []),
      ...(blocks.some(({ label }) => /^PKCS ?#?7$|^CMS$/.test(label)) ? [makeReason("pkcs7-pem")] : []),
    ],
  };
}

function fromDer(bytes: Uint8Array): SignedFileContent {
  if (bytes[0] !== 0x30) return { certificates: [], faults: [] };
  if (isSignedData(bytes))
    return {
      certificates: [],
      faults: [makeReason("pkcs7-der")],
    };
  const certificate = attempt(() => parseCertificate(bytes));
  return isAppError(certificate)
    ? { certificates: [], faults: [makeReason("not-pem-or-der")] }
    : { certificates: [certificate], faults: [] };
}

/**
 * Returns the signed certificate that a plan identifies by its index in the file and its hash.
 * @throws AppError `step-failed` if the file no longer holds that certificate
 */
export function findPlannedCertificate(
  bytes: Uint8Array | undefined,
  place: { readonly file: string; readonly index: number; readonly sha256: string },
): Certificate {
  const found = bytes && parseSignedFile(bytes).certificates[place.index];
  if (found && sha256Hex(found.der) === place.sha256) return found;
  throw new AppError("step-failed", {
    step: place.file,
    reason: makeReason("signed-differs-from-plan"),
  });
}

/** Detects DER PKCS#7, such as a Microsoft CA's .p7b: SEQUENCE { OID 1.2.840.113549.1.7.2 ... } (RFC 5652, section 3). */
function isSignedData(bytes: Uint8Array): boolean {
  const oid = Buffer.from(bytes.subarray(0, 20)).indexOf("06092a864886f70d010702", "hex");
  return oid >= 2 && oid <= 6;
}
