// Prepares the parameters of a message: escapes them for display and translates the reasons among them.
import { specialFileTypes } from "../core/model/file-type-reason.ts";
import type { FixedReasonCode } from "../core/model/reason-codes.ts";
import { isReason, makeReason } from "../core/model/reason.ts";
import type { Worded } from "./catalog/types.ts";
import { safeData } from "./escape.ts";
import type { Language } from "./language.ts";
import { explainTerm, reasonText } from "./reason-text.ts";

/** The fields whose string values may be codes, such as a system error code or a file type. */
const codeFields: ReadonlySet<string> = new Set(["anomaly", "cause", "detail", "format", "reason", "type"]);

/** The PEM faults and the file types, which are worded like the reason with the same code. */
const reasonCodes: readonly FixedReasonCode[] = [
  "truncated",
  "bad-base64",
  "label-differs",
  "nested-begin",
  ...specialFileTypes,
];

/** Returns a copy of `value` in which every string is escaped by {@link safeData} and every reason is worded. */
export function prepareForDisplay<T>(value: T, lang: Language): Worded<T>;
export function prepareForDisplay(value: unknown, lang: Language): unknown {
  return translate(safeData(value), lang);
}

function translate(value: unknown, lang: Language): unknown {
  if (isReason(value)) return reasonText(value, lang);
  if (Array.isArray(value)) return value.map((each: unknown) => translate(each, lang));
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, item]: readonly [string, unknown]) => [
      key,
      codeFields.has(key) && typeof item === "string" ? wordCode(item, lang) : translate(item, lang),
    ]),
  );
}

function wordCode(text: string, lang: Language): string {
  const code = reasonCodes.find((each) => each === text);
  return code === undefined ? explainTerm(text, lang) : reasonText(makeReason(code), lang);
}
