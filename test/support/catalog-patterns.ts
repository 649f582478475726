// Builds regular expressions from the message catalog, so that a test identifies a message by its key instead of its wording.
import { faultReasons } from "../../src/core/model/fault-reasons.ts";
import type { ReasonCode } from "../../src/core/model/reason-codes.ts";
import { en } from "../../src/report/catalog/en.ts";
import type { Language } from "../../src/report/language.ts";
import { messagesFor } from "../../src/report/messages.ts";
import { formatDate, formatDateIso, formatDay, formatDayIso, spanEn, spanZh } from "../../src/report/time.ts";

type DeepPartial<T> = T extends object ? { readonly [K in keyof T]?: DeepPartial<T[K]> | undefined } : T;

/** Matches any text within a line when it is part of a string parameter. */
export const anyText = "\uE000";

/** `anyText` for a parameter of any type. Use it only for values that the message prints as they are. */
// oxlint-disable-next-line typescript/no-unsafe-type-assertion
export const anyValue = anyText as never;

/** The value of an omitted parameter. It is truthy and prints as `anyValue`, and so do its properties and their results. */
const omitted: unknown = new Proxy(() => null, {
  apply: () => omitted,
  get: (_, key) => {
    if (key === Symbol.toPrimitive) return () => anyText;
    return key === Symbol.iterator ? () => [omitted].values() : omitted;
  },
});

/** A timestamp that matches any date. Use it instead of omitting a date that the message compares with another. */
export const anyTime = Date.UTC(8888, 7, 8);

/** A count above 1 that matches any number. */
export const anyCount = 88_888;

/** The formatted dates and durations that match any text. */
const omittedTexts = [
  ...[formatDate, formatDateIso, formatDay, formatDayIso].flatMap((format) => [
    format(anyTime),
    format(Number.NaN),
  ]),
  ...[spanEn, spanZh, String].map((format) => format(Number.NaN)),
];

function withOmitted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withOmitted);
  if (typeof value !== "object" || value === null) return value;
  return new Proxy(value, {
    get: (target, key) => (key in target ? withOmitted(Reflect.get(target, key)) : omitted),
  });
}

/** Returns the parameters for calling a catalog entry directly. Every field that is not given is `anyValue`. */
export function anyExcept<T extends object>(given: Partial<NoInfer<T>>): T {
  const params = new Proxy(given, {
    get: (target, key): unknown => (key in target ? Reflect.get(target, key) : anyText),
  });
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  return params as T;
}

function escape(text: string): string {
  return text.replace(/[$()*+.?[\\\]^{|}]/g, "\\$&");
}

/**
 * Returns a pattern for a rendered message. Spaces match exactly, and each `anyText` or `anyValue` becomes a capturing group.
 * Prefer {@link catalogPattern} unless you need the groups, flags or the exact layout.
 */
export function messagePattern(message: string, flags = ""): RegExp {
  return new RegExp(toSource(message, "(.*)"), flags);
}

function toSource(message: string, wildcardSource: string): string {
  // Such a pattern would never match, so a negative assertion could not fail.
  if (/undefined|NaN|\[object /.test(message)) throw new TypeError(`invalid message parameter: ${message}`);
  return escape(message).replaceAll(anyText, wildcardSource).replaceAll(String(anyCount), "\\d+");
}

function toPattern(text: string): RegExp {
  const marked = omittedTexts.reduce((result, each) => result.replaceAll(each, anyText), text);
  if (marked.replaceAll(anyText, "").trim() === "")
    throw new Error(`the message needs a parameter that selects its text: ${marked}`);
  return new RegExp(toSource(marked, ".*").replace(/ +/g, "\\s+"));
}

/**
 * Returns a pattern for a catalog entry. Omitted parameters match any text within a line.
 * Pass every parameter that selects a variant of the message, such as a count of 1, especially for a negative match.
 *
 * @example expect(err).toMatch(catalogPattern(en.errors["run-not-open"], { state: "succeeded" }));
 */
export function catalogPattern<A extends readonly unknown[]>(
  entry: string | ((...parameters: A) => string),
  ...parameters: NoInfer<{ [K in keyof A]?: DeepPartial<A[K]> | undefined }>
): RegExp {
  if (typeof entry === "string") return toPattern(entry);
  const values = Array.from({ length: Math.max(entry.length, parameters.length) }, (_, index) =>
    parameters[index] === undefined ? omitted : withOmitted(parameters[index]),
  );
  return toPattern(String(Reflect.apply(entry, undefined, values)));
}

/** Returns a pattern for a reason. Omitted parameters match any text. */
export function reasonPattern(
  code: ReasonCode,
  params: Readonly<Record<string, string>> = {},
  lang: Language = "en",
): RegExp {
  const wording = messagesFor(lang).reasons[code];
  return toPattern(
    typeof wording === "string" ? wording : String(Reflect.apply(wording, null, [anyExcept(params)])),
  );
}

/** Returns a pattern for the error `host-unreachable`, with any cause. */
export function unreachablePattern(host: string): RegExp {
  const message = en.errors["host-unreachable"]({ host, reason: "timeout", detail: anyValue });
  return messagePattern(message.replace(en.reasons[faultReasons.timeout], anyText));
}

/** A template tag for a regular expression. Interpolated patterns are embedded, and interpolated strings match literally. */
export function regex(template: TemplateStringsArray, ...parts: readonly (string | RegExp)[]): RegExp {
  const sources = parts.map((part) => (typeof part === "string" ? escape(part) : `(?:${part.source})`));
  return new RegExp(String.raw(template, ...sources));
}

/** Like {@link regex}, but `^` and `$` match at every line. */
export function multilineRegex(
  template: TemplateStringsArray,
  ...parts: readonly (string | RegExp)[]
): RegExp {
  return new RegExp(regex(template, ...parts), "m");
}
