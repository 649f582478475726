// Serial numbers and validity times for the certificates that the engine signs.
import type { Randomness } from "../../ports/environment.ts";

/**
 * How far `notBefore` is backdated, so that a new certificate is valid on nodes whose clock is behind. kubeadm and client-go
 * allow for the same skew.
 */
export const backdateMs = 5 * 60_000;

/**
 * Generates a serial number: positive and at most 20 bytes (RFC 5280, 4.1.2.2), with at least 64 random bits (CA/Browser Forum).
 */
export function newSerial(randomness: Randomness): Uint8Array {
  const serial = Uint8Array.from(randomness.bytes(16));
  serial[0] = (serial[0] ?? 0) & 0x7f;
  return serial.every((byte) => byte === 0) ? newSerial(randomness) : serial;
}

/** Rounds a time in ms down to a whole second, because X.509 times have no fractions. */
export function wholeSeconds(ms: number): number {
  return Math.floor(ms / 1000) * 1000;
}
