// Chooses the output language from the options or the locale.
export type Language = "en" | "zh";

/** Checks whether `value` names a supported language: `en`, `zh`, or a locale such as `zh_CN.UTF-8`. */
export function isLanguage(value: string): boolean {
  return /^(?:en|zh)(?:[-_.@]|$)/i.test(value);
}

/** Returns the language from `--lang`, PERENNIAL_LANG, or the locale variables in POSIX order. The default is English. */
export function chooseLanguage(from: {
  readonly flag?: string | undefined;
  readonly env: Readonly<Record<string, string | undefined>>;
}): Language {
  const { flag, env } = from;
  const candidates = [flag, env["PERENNIAL_LANG"], env["LC_ALL"], env["LC_MESSAGES"], env["LANG"]];
  const chosen = candidates.find((value) => value !== undefined && value !== "") ?? "en";
  return /^(?:zh|cmn|chinese)(?:[-_.@]|$)/i.test(chosen) ? "zh" : "en";
}
