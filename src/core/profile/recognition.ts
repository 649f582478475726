// The rules that match a node to a profile: files that must exist, and files that must not.

export interface Recognition {
  /** At least one of these files must exist. If this is absent, `all` decides. */
  readonly any?: readonly string[] | undefined;
  readonly all?: readonly string[] | undefined;
  /** None of these files may exist. */
  readonly none?: readonly string[] | undefined;
}

/** Normalizes the rule by which a profile is detected on a node. A plain list of files is equivalent to `{ any: files }`. */
export function normalizeRecognition(said: readonly string[] | Recognition): Recognition {
  return isList(said) ? { any: said } : said;
}

/** Returns every file that a profile's detection rule checks. */
export function listRecognitionFiles(said: readonly string[] | Recognition): readonly string[] {
  const { any = [], all = [], none = [] } = normalizeRecognition(said);
  return [...all, ...any, ...none];
}

function isList(said: readonly string[] | Recognition): said is readonly string[] {
  return Array.isArray(said);
}
