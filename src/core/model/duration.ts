// Durations as operators write them: `30d`, `12h`, `1y`, and Go's `8760h0m0s`.

const secondsPerUnit: Readonly<Record<string, number>> = {
  s: 1,
  m: 60,
  h: 3600,
  d: 86_400,
  w: 604_800,
  y: 31_536_000,
};

/** 8,000 years, because X.509 dates end with the year 9999. */
const maxSeconds = 8000 * 31_536_000;

/** Returns whole seconds, or null if the text is not a duration. */
export function tryParseDuration(text: string): number | null {
  const seconds = sumTerms(text, /(\d+)([smhdwy])/g, secondsPerUnit);
  return seconds !== null && seconds <= maxSeconds ? seconds : null;
}

const secondsPerGoUnit: Readonly<Record<string, number>> = {
  ns: 1e-9,
  us: 1e-6,
  µs: 1e-6,
  ms: 1e-3,
  s: 1,
  m: 60,
  h: 3600,
};

/** Returns the seconds of a Kubernetes component's flag, such as `1m10s`, `7.5s` or `500ms`, or null if it is not a duration. */
export function tryParseGoDuration(text: string): number | null {
  return sumTerms(text, /(\d+\.?\d*|\.\d+)([nuµm]?s|m|h)/g, secondsPerGoUnit);
}

/** Adds up the matches of `term`, each a number and a unit. Returns null if the text contains anything else. */
function sumTerms(text: string, term: RegExp, units: Readonly<Record<string, number>>): number | null {
  const terms = [...text.matchAll(term)];
  if (terms.length === 0 || terms.map(([whole]) => whole).join("") !== text) return null;
  return terms.reduce((sum, [, count, unit = "s"]) => sum + Number(count) * (units[unit] ?? 0), 0);
}
