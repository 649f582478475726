// Compares certificate dates with a clock. All such comparisons belong here. Timestamps are ms since the epoch.
import { dayMs } from "../duration.ts";

interface HasStartDate {
  readonly notBefore: number;
}
interface HasExpiryDate {
  readonly notAfter: number;
}

/**
 * Checks whether a certificate has expired at time `at`. The validity period includes notAfter (RFC 5280 section 4.1.2.5), but
 * any fraction of a second after it counts as expired, as in Go's crypto/x509, which the control plane uses.
 */
export function isExpired({ notAfter }: HasExpiryDate, at: number): boolean {
  return at > notAfter;
}

export function isNotYetValid({ notBefore }: HasStartDate, at: number): boolean {
  return at < notBefore;
}

/** Checks whether a certificate expires within `ms` after `at`, or has already expired. */
export function expiresWithin({ notAfter }: HasExpiryDate, at: number, ms: number): boolean {
  return notAfter - at < ms;
}

const decadesMs = 20 * 365 * dayMs;

/** Checks whether a certificate is valid for more than 20 years. */
export function isValidForDecades({ notBefore, notAfter }: HasStartDate & HasExpiryDate): boolean {
  return notAfter - notBefore > decadesMs;
}
