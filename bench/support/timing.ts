// Times an action, and reads the number of rounds and the sizes from the environment.

/** Returns the wall time of a synchronous action in milliseconds. */
export function timeMs(action: () => unknown): number {
  const start = performance.now();
  action();
  return performance.now() - start;
}

/** Returns PERENNIAL_BENCH_<PART>_ROUNDS, or else PERENNIAL_BENCH_ROUNDS, or else `fallback`. */
export function roundsFor(part: string, fallback: number): number {
  const text = process.env[`PERENNIAL_BENCH_${part}_ROUNDS`] ?? process.env["PERENNIAL_BENCH_ROUNDS"];
  const rounds = Number(text ?? fallback);
  if (!Number.isInteger(rounds) || rounds < 1)
    throw new Error(`the number of rounds must be a positive integer, not "${text}"`);
  return rounds;
}

/** Returns the sizes in PERENNIAL_BENCH_<PART>_COUNTS, or else `fallback`. */
export function countsFor(part: string, fallback: readonly number[]): readonly number[] {
  const name = `PERENNIAL_BENCH_${part}_COUNTS`;
  const text = process.env[name] ?? fallback.join(",");
  if (!/^[1-9]\d*(?:,[1-9]\d*)*$/.test(text))
    throw new Error(`${name} must be a list such as 100,1000, not "${text}"`);
  return text.split(",").map(Number);
}
