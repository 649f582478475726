// Time zone names in cluster files.

/**
 * The abbreviations that ICU accepts as the name of one zone, although they are in common use for another. ICU rejects most
 * other abbreviations, and resolves the rest, such as `JST`, `CET` or `UTC`, to their usual meaning.
 */
const ambiguous: ReadonlyMap<string, readonly string[]> = new Map([
  ["ACT", ["America/Rio_Branco", "Australia/Darwin", "Australia/Sydney"]],
  ["ART", ["America/Argentina/Buenos_Aires", "Africa/Cairo"]],
  ["AST", ["America/Halifax", "Asia/Riyadh", "America/Anchorage"]],
  ["BST", ["Europe/London", "Asia/Dhaka"]],
  ["CST", ["Asia/Shanghai", "America/Chicago", "America/Havana"]],
  ["ECT", ["America/Guayaquil", "Europe/Paris"]],
  ["IST", ["Asia/Kolkata", "Asia/Jerusalem", "Europe/Dublin"]],
  ["MIT", ["Pacific/Marquesas", "Pacific/Apia"]],
  ["NST", ["America/St_Johns", "Pacific/Auckland"]],
  ["PST", ["America/Los_Angeles", "Asia/Manila"]],
  ["SST", ["Pacific/Pago_Pago", "Asia/Singapore", "Pacific/Guadalcanal"]],
]);

/** Returns the IANA zones that an ambiguous abbreviation may mean, or undefined for any other name. */
export function findZoneMeanings(zone: string): readonly string[] | undefined {
  return ambiguous.get(zone.toUpperCase());
}

export function isZone(zone: string): boolean {
  try {
    return new Intl.DateTimeFormat("en", { timeZone: zone }).resolvedOptions().timeZone !== "";
  } catch {
    return false;
  }
}
