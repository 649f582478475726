// Shows where a measured command spends its time.

/** Returns a function that prints a line to stderr, with the seconds since this call. */
export function createTimedLog(): (line: string) => void {
  const startedAt = Date.now();
  return (line) => console.error(`  ${((Date.now() - startedAt) / 1000).toFixed(1).padStart(6)} s  ${line}`);
}
