// Helpers for the steps that provide certificates: the guarded objects' bytes, and certificate metadata for the journal.
import type { MakingStep } from "../../core/model/making-step.ts";
import type { Issued } from "../../core/model/run.ts";
import type { Certificate } from "../../core/pki/certificate.ts";
import { sha256Hex } from "../../core/pki/fingerprints.ts";
import type { RunContext } from "../run-context.ts";

/** Returns the bytes of the guarded objects that exist, by address. */
export function foundBytes({ found }: RunContext): ReadonlyMap<string, Uint8Array> {
  const present = [...found].flatMap(([address, observation]) =>
    observation.state === "present" ? [[address, observation.bytes] as const] : [],
  );
  return new Map(present);
}

/** Returns the public metadata of a certificate, for the journal. */
export function factsOf(step: MakingStep, certificate: Certificate): Issued {
  return {
    slot: step.slot,
    serialHex: certificate.serialHex,
    notBefore: certificate.notBefore,
    notAfter: certificate.notAfter,
    spkiSha256: sha256Hex(certificate.spkiDer),
    certificateSha256: sha256Hex(certificate.der),
  };
}
