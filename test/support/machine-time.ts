// Validity periods relative to this machine's clock, for certificates that real servers check.
export const day = 86_400_000;
export const now = Math.floor(Date.now() / 1000) * 1000;
export const valid = { notBefore: now - day, notAfter: now + day };
export const expired = { notBefore: now - 2 * day, notAfter: now - day };
/** A CA's validity, which covers both `valid` and `expired`. */
export const years = { notBefore: now - 9 * day, notAfter: now + 9 * day };
