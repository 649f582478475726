// How far in the future a file or log timestamp may be and still count as normal clock skew between hosts.
export const clockToleranceMs = 10 * 60_000;
