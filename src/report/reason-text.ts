// Translates a reason into one language.
import { type ComposedReason, type ReasonOrText, isFixedReason } from "../core/model/reason.ts";
import type { Language } from "./language.ts";
import { messagesFor } from "./messages.ts";
import type { ReasonWords } from "./messages/types.ts";

/** Returns the translated text of an error cause. Other text, such as a path or a server's message, is returned unchanged. */
export function reasonText(reason: ReasonOrText, lang: Language): string {
  return word(reason, messagesFor(lang).reasons);
}

function word(reason: ReasonOrText, words: ReasonWords): string {
  if (typeof reason === "string")
    return isFixedReason(reason) ? (words.reasons[reason] ?? reason) : wordCode(reason, words);
  const { id, args } = reason;
  const worded = args.map((arg, index) => (isVerbatim(reason, arg, index) ? String(arg) : word(arg, words)));
  return fill(words.reasons[id] ?? id, worded);
}

/** True for the name of a subject, and for a quoted message: the reason before it already explains its error code. */
function isVerbatim({ id }: ComposedReason, arg: ReasonOrText, index: number): boolean {
  if (typeof arg !== "string") return false;
  return index === 0 ? id === "{}: {}" : id === "{} ({})" && !isFixedReason(arg);
}

/** Explains the code of a certificate anomaly or of a system call, also at the end of another program's message. */
function wordCode(text: string, { codes }: ReasonWords): string {
  const start = text.includes(": ") ? text.lastIndexOf(": ") + 2 : 0;
  const code = text.slice(start);
  return Object.hasOwn(codes, code) ? `${text.slice(0, start)}${codes[code] ?? code}` : text;
}

/** `{}` takes the next argument, and `{2}` the second. */
function fill(wording: string, args: readonly string[]): string {
  let next = 0;
  return wording.replace(
    /\{(\d?)\}/g,
    (_, digit: string) => args[digit === "" ? next++ : Number(digit) - 1] ?? "",
  );
}
