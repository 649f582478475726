// Converts the stored form of reasons back to `Reason` values. Only code that reads stored or serialized records may import this
// file (ADR 0029).
import type { ReasonCode } from "./reason-codes.ts";
import { isReasonField } from "./reason-fields.ts";
import { CodedReason, type Reason, type ReasonParam, foreignText, isReason, makeReason } from "./reason.ts";
import { placeholder, releasedSentences } from "./released-reasons.ts";
import { objectOrEmpty, tryParseJsonBytes } from "./untrusted-json.ts";

/**
 * Returns a copy of parsed JSON in which the stored reasons are `Reason` values. The copy serializes to the same JSON, except
 * that a tagged reason becomes its sentence. `code` is that of the error or finding whose parameters `record` holds.
 */
export function decodeReasons<T>(record: T, code?: string): T;
export function decodeReasons(record: unknown, code = ""): unknown {
  return decodeField(record, code, "");
}

function decodeField(value: unknown, code: string, field: string): unknown {
  if (typeof value === "string") return isReasonField(code, field) ? decodeReason(value) : value;
  if (Array.isArray(value)) return value.map((item: unknown) => decodeField(item, code, field));
  if (typeof value !== "object" || value === null || isReason(value)) return value;
  const owner = "code" in value && typeof value.code === "string" ? value.code : code;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, decodeField(item, owner, key)]));
}

/** Converts the stored form of a reason back to a `Reason`. Any other text becomes foreign text. */
export function decodeReason(text: string): Reason {
  return (
    decodeFixed(text) ??
    decodeTagged(text) ??
    decodeTemplate(text) ??
    decodeDetail(text) ??
    decodeSubject(text) ??
    foreignText(text)
  );
}

function decodeFixed(text: string): Reason | null {
  const code = getSentences().fixed.get(text);
  return code === undefined ? null : new CodedReason(code, {});
}

/** Decodes `reason:CODE PARAMS`, in which version 0.2.0 stored eight reasons. All their parameters are strings. */
function decodeTagged(text: string): Reason | null {
  const [, code = "", json = "{}"] = /^reason:([a-z\d-]+)(?: (\{.*\}))?$/s.exec(text) ?? [];
  if (!isReasonCode(code)) return null;
  const stored = objectOrEmpty(tryParseJsonBytes(Buffer.from(json)));
  const params: Record<string, string> = {};
  for (const [, name = "", type = "word"] of releasedSentences[code].matchAll(placeholder)) {
    const value = stored[name];
    if (type !== "word" || typeof value !== "string") return null;
    params[name] = value;
  }
  return new CodedReason(code, params);
}

function decodeTemplate(text: string): Reason | null {
  for (const { code, pattern, placeholders } of getSentences().templates) {
    const match = pattern.exec(text);
    if (!match) continue;
    const params = placeholders.map(([, name = "", type], index): [string, ReasonParam] => {
      const value = match[index + 1] ?? "";
      if (type === "reason") return [name, decodeReason(value)];
      return [name, type === "number" ? Number(value) : value];
    });
    return new CodedReason(code, Object.fromEntries(params));
  }
  return null;
}

/** Decodes `SUMMARY (DETAIL)`. Both parts may contain parentheses. */
function decodeDetail(text: string): Reason | null {
  if (!text.endsWith(")")) return null;
  for (let at = text.indexOf(" ("); at >= 0; at = text.indexOf(" (", at + 1)) {
    const summary = decodeFixed(text.slice(0, at)) ?? decodeTagged(text.slice(0, at));
    if (summary) return makeReason("with-detail", { summary, detail: decodeReason(text.slice(at + 2, -1)) });
  }
  return null;
}

function decodeSubject(text: string): Reason | null {
  const [, subject, rest] = /^([^\s:]+): (.+)$/s.exec(text) ?? [];
  if (subject === undefined || rest === undefined) return null;
  return makeReason("with-subject", { subject, cause: decodeReason(rest) });
}

interface Template {
  readonly code: ReasonCode;
  readonly pattern: RegExp;
  readonly placeholders: readonly RegExpExecArray[];
}

interface Sentences {
  readonly fixed: ReadonlyMap<string, ReasonCode>;
  /** Those with the most literal text come first, so that the most specific one matches. */
  readonly templates: readonly Template[];
}

/** The reasons whose released sentence another program could also write. They are read back as foreign text. */
export const ambiguousCodes: readonly ReasonCode[] = [
  "parameter-unknown",
  "setting-requires-flag",
  "special-file",
  "not-json",
  "path-missing",
  "archive-read-failed",
  "value-null",
  "files-missing-in",
  "value-differs",
  "size-differs",
  "data-truncated",
  "bbolt-page-size-invalid",
  "probe-interrupted",
  "connect-timed-out",
  "peer-certificate-missing",
  "grpc-several-messages",
  "no-message",
  "protobuf-field-out-of-range",
  "exit-code",
  "no-answer",
  "host-closed",
  "shell-not-started",
  "runtime-socket-missing",
  "runtime-not-installed",
  "node-not-ready",
];

let sentences: Sentences | undefined;

/** Indexes the released sentences on first use. Those that consist only of punctuation would match too much, and are left out. */
function getSentences(): Sentences {
  if (sentences) return sentences;
  const all = Object.keys(releasedSentences)
    .filter(isReasonCode)
    .map((code) => ({
      code,
      sentence: releasedSentences[code],
      literal: releasedSentences[code].replace(placeholder, ""),
    }))
    .filter(({ code }) => !ambiguousCodes.includes(code));
  sentences = {
    fixed: new Map(all.filter((one) => one.literal === one.sentence).map((one) => [one.sentence, one.code])),
    templates: all
      .filter(({ literal, sentence }) => literal !== sentence && /\w/.test(literal))
      .toSorted((a, b) => b.literal.length - a.literal.length)
      .map(({ code, sentence }) => compileTemplate(code, sentence)),
  };
  return sentences;
}

function compileTemplate(code: ReasonCode, sentence: string): Template {
  const source = sentence.replace(/[.*+?^$()|[\]\\]/g, "\\$&").replace(placeholder, (_, _name, type) => {
    if (type === "number") return String.raw`(0|[1-9]\d{0,14})`;
    return type === "word" ? String.raw`(\S+)` : "(.+)";
  });
  return { code, pattern: new RegExp(`^${source}$`, "s"), placeholders: [...sentence.matchAll(placeholder)] };
}

function isReasonCode(code: string): code is ReasonCode {
  return Object.hasOwn(releasedSentences, code);
}
