// Reasons as data: the constructor, the released string form, and the tests that decisions use (ADR 0029).
import { type Connective, type ReasonTemplate, connectives, reasonTemplates } from "./reasons.ts";

type TemplateWithArguments = Extract<ReasonTemplate, `${string}{}${string}`> | Connective;

/** A reason without arguments. It is its own identifier. */
export type FixedReason = Exclude<ReasonTemplate, TemplateWithArguments>;

/** One of this program's reasons. */
export type Reason = FixedReason | ComposedReason;

/** A reason, or text from another source: a path, the error code of a system call, another program's message. */
export type ReasonOrText = string | ComposedReason;

/** One argument for each `{}`. */
type Arguments<T extends string> = T extends `${string}{}${infer Rest}`
  ? [ReasonOrText | number, ...Arguments<Rest>]
  : [];

/** The daemon and the lab are separate bundles with their own copy of the class, so `instanceof` is not enough. */
const brand: unique symbol = Symbol.for("perennial.reason");

/**
 * A reason with arguments. Create it with {@link makeReason}. Two equal reasons are different objects: compare them with {@link
 * isSameReason}.
 */
export class ComposedReason {
  readonly id: TemplateWithArguments;
  readonly args: readonly ReasonOrText[];

  constructor(id: TemplateWithArguments, args: readonly ReasonOrText[]) {
    this.id = id;
    this.args = args;
  }

  get [brand](): true {
    return true;
  }

  /** Returns the released form: the identifier with its arguments filled in. */
  toString(): string {
    let next = 0;
    return this.id.replaceAll("{}", () => String(this.args[next++]));
  }

  toJSON(): string {
    return this.toString();
  }
}

/** Carries a reason to a caller that reports it as data. */
export class ReasonError extends Error {
  readonly reason: ReasonOrText;

  constructor(reason: ReasonOrText) {
    super(String(reason));
    this.reason = reason;
  }
}

export function makeReason<T extends TemplateWithArguments>(id: T, ...args: Arguments<T>): ComposedReason;
export function makeReason(id: TemplateWithArguments, ...args: (ReasonOrText | number)[]): ComposedReason {
  return new ComposedReason(
    id,
    args.map((arg) => (typeof arg === "number" ? String(arg) : arg)),
  );
}

/** Returns the empty string for an empty list. */
export function joinReasons(parts: readonly ReasonOrText[], connective: "{}: {}" | "{}; {}"): ReasonOrText {
  return parts.length === 0 ? "" : parts.reduceRight((rest, part) => makeReason(connective, part, rest));
}

/** Applies `change` to a text, or to every text among the arguments of a reason. */
export function mapReasonText(value: ReasonOrText, change: (text: string) => string): ReasonOrText {
  if (typeof value === "string") return change(value);
  return new ComposedReason(
    value.id,
    value.args.map((arg) => mapReasonText(arg, change)),
  );
}

export function isComposedReason(value: unknown): value is ComposedReason {
  return typeof value === "object" && value !== null && brand in value;
}

export function isReasonOrText(value: unknown): value is ReasonOrText {
  return typeof value === "string" || isComposedReason(value);
}

export function isFixedReason(text: string): text is FixedReason {
  return !text.includes("{}") && (reasonTemplates as readonly string[]).includes(text);
}

/** Checks whether a value is one of this program's reasons, and not other text or two parts joined only by punctuation. */
export function isReason(value: ReasonOrText): value is Reason {
  return typeof value === "string" ? isFixedReason(value) : !connectives.some((id) => id === value.id);
}

export function isSameReason(a: ReasonOrText, b: ReasonOrText): boolean {
  if (typeof a === "string" || typeof b === "string") return a === b;
  return a.id === b.id && a.args.every((arg, index) => isSameReason(arg, b.args[index] ?? ""));
}

/** Checks whether `id` identifies the reason itself or one of its causes. */
export function hasReason(value: ReasonOrText, id: ReasonTemplate): boolean {
  if (typeof value === "string") return value === id;
  return value.id === id || value.args.some((arg) => hasReason(arg, id));
}

/** The fields of errors, findings, plans and results that hold a {@link ReasonOrText}. */
export const reasonFields: ReadonlySet<string> = new Set([
  "ailment",
  "cause",
  "detail",
  "expected",
  "reason",
]);
