// Words a reason in one language.
import { type CodedReason, type Reason, isReason } from "../core/model/reason.ts";
import type { Language } from "./language.ts";
import { messagesFor } from "./messages.ts";

/** Returns the displayed text of a reason. Foreign text is unchanged, except that a system error code at its end is explained. */
export function reasonText(reason: Reason, lang: Language): string {
  if (reason.code === "foreign-text") return explainTerm(reason.text, lang);
  const { reasons } = messagesFor(lang);
  const wording = reasons[reason.code];
  return typeof wording === "string"
    ? wording
    : String(Reflect.apply(wording, null, [wordParams(reason, lang)]));
}

function wordParams(
  { code, params }: CodedReason,
  lang: Language,
): Readonly<Record<string, string | number>> {
  const word = (nested: Reason): string =>
    // The summary already explains the error code in the detail.
    code === "with-detail" && nested.code === "foreign-text" ? nested.text : reasonText(nested, lang);
  return Object.fromEntries(
    Object.entries(params).map(([name, value]) => [name, isReason(value) ? word(value) : value]),
  );
}

/** Replaces a system error code, a certificate anomaly or a key format with its explanation, if `text` is one or ends with one. */
export function explainTerm(text: string, lang: Language): string {
  const terms: Readonly<Record<string, string>> = messagesFor(lang).terms;
  const start = text.includes(": ") ? text.lastIndexOf(": ") + 2 : 0;
  const term = text.slice(start);
  return Object.hasOwn(terms, term) ? `${text.slice(0, start)}${terms[term] ?? term}` : text;
}
