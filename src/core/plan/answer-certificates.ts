// The certificates in a file that a CA team hands back: PEM with anything around it, or one DER certificate.
import { AppError, attempt, isAppError } from "../model/errors.ts";
import { reasonOf } from "../model/error-reason.ts";
import { type ReasonOrText, makeReason } from "../model/reason.ts";
import { parseCertificate, type Certificate } from "../pki/certificate.ts";
import { sha256Hex } from "../pki/fingerprints.ts";
import { parsePem } from "../pki/pem.ts";
import { type ClosedForm, inputOf, tidied, unwrapped } from "../policy/inspect-input.ts";

export interface AnswerContent {
  /** By their number among the certificates of the file; null for one that cannot be read. */
  readonly certificates: readonly (Certificate | null)[];
  /** What in it could not be read. */
  readonly faults: readonly ReasonOrText[];
}

/** More than any bundle of answers and intermediates; the rest of a larger file is not looked at, and said so. */
const maxCertificates = 500;

/** Never throws on content. A file without certificates (a request, a note) has none and no faults. */
export function answerCertificates(saved: Uint8Array): AnswerContent {
  const input = inputOf(saved);
  if (input.state === "closed") return closedAnswer(input.form);
  const found = certificatesIn(input.bytes);
  if (hasCertificate(found)) return found;
  const clean = tidied(input.bytes);
  const again = clean === null ? found : certificatesIn(clean);
  if (hasCertificate(again)) return again;
  const inner = unwrapped(clean ?? input.bytes);
  const copied = inner === null ? found : certificatesIn(inner);
  return hasCertificate(copied) || copied.faults.length > found.faults.length ? copied : found;
}

function hasCertificate({ certificates }: AnswerContent): boolean {
  return certificates.some((certificate) => certificate !== null);
}

/** A picture or a note beside the answers is no fault. */
function closedAnswer(form: ClosedForm): AnswerContent {
  const isNote = form === "image" || form === "pdf" || form === "binary";
  return {
    certificates: [],
    faults: isNote ? [] : [makeReason("packed ({}): unpack it into the folder", form)],
  };
}

function certificatesIn(bytes: Uint8Array): AnswerContent {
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
      ...faults.map(({ kind, line }) => makeReason("{} (line {})", kind, line)),
      ...parsed.flatMap(({ block, result }) =>
        isAppError(result) ? [makeReason("certificate at line {}: {}", block.line, reasonOf(result))] : [],
      ),
      ...(all.length > maxCertificates ? [makeReason("more than {} certificates", maxCertificates)] : []),
      ...(blocks.some(({ label }) => /^PKCS ?#?7$|^CMS$/.test(label))
        ? ["PKCS#7; convert it: openssl pkcs7 -print_certs -in FILE -out FILE.pem"]
        : []),
    ],
  };
}

function fromDer(bytes: Uint8Array): AnswerContent {
  if (bytes[0] !== 0x30) return { certificates: [], faults: [] };
  if (isSignedData(bytes))
    return {
      certificates: [],
      faults: ["PKCS#7; convert it: openssl pkcs7 -inform DER -print_certs -in FILE -out FILE.pem"],
    };
  const certificate = attempt(() => parseCertificate(bytes));
  return isAppError(certificate)
    ? { certificates: [], faults: ["neither PEM nor a DER certificate"] }
    : { certificates: [certificate], faults: [] };
}

/** The certificate that a plan names. @throws AppError `step-failed` when it is not there */
export function answerAt(
  bytes: Uint8Array | undefined,
  place: { readonly file: string; readonly index: number; readonly sha256: string },
): Certificate {
  const found = bytes && answerCertificates(bytes).certificates[place.index];
  if (found && sha256Hex(found.der) === place.sha256) return found;
  throw new AppError("step-failed", {
    step: place.file,
    reason: "the answer is not the one that was planned",
  });
}

/** SEQUENCE { OID 1.2.840.113549.1.7.2 ... } (RFC 5652, section 3): the .p7b of Microsoft's CA. */
function isSignedData(bytes: Uint8Array): boolean {
  const oid = Buffer.from(bytes.subarray(0, 20)).indexOf("06092a864886f70d010702", "hex");
  return oid >= 2 && oid <= 6;
}
