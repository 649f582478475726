// Reasons, which explain an error, a finding or a decision: how they are created, compared and serialized (ADR 0029).
import type { FixedReasonCode, ReasonCode, ReasonParamsByCode } from "./reason-codes.ts";
import { placeholder, releasedSentences } from "./released-reasons.ts";

/**
 * Why something failed or was decided. Create one with {@link makeReason} or {@link foreignText}. Equal reasons are distinct
 * objects, so compare their codes or use {@link isSameReason}.
 */
export type Reason = CodedReason | ForeignText;

export type ReasonParams = ReasonParamsByCode<Reason>;

export type ReasonParam = string | number | Reason;

/** The daemon and the lab are separate bundles with their own copy of the classes, so `instanceof` is not enough. */
const brand: unique symbol = Symbol.for("perennial.reason");

abstract class SerializableReason {
  get [brand](): true {
    return true;
  }

  /** Returns the stored form. Use `reasonText` to display a reason. */
  abstract toString(): string;

  toJSON(): string {
    return this.toString();
  }
}

/** One of Perennial's own reasons, which is worded in each language. */
export class CodedReason extends SerializableReason {
  readonly code: ReasonCode;
  readonly params: Readonly<Record<string, ReasonParam>>;

  constructor(code: ReasonCode, params: Readonly<Record<string, ReasonParam>>) {
    super();
    this.code = code;
    this.params = params;
  }

  override toString(): string {
    return releasedSentences[this.code].replace(placeholder, (_, name: string) => String(this.params[name]));
  }
}

/** Text that Perennial did not write, such as a path, the error code of a system call or another program's message. */
export class ForeignText extends SerializableReason {
  readonly code = "foreign-text";
  readonly text: string;

  constructor(text: string) {
    super();
    this.text = text;
  }

  override toString(): string {
    return this.text;
  }
}

/** An exception that carries a reason. The caller catches it and includes the reason in its result. */
export class ReasonError extends Error {
  readonly reason: Reason;

  constructor(reason: Reason) {
    super(String(reason));
    this.reason = reason;
  }
}

export function makeReason(code: FixedReasonCode): CodedReason;
export function makeReason<C extends keyof ReasonParams>(code: C, params: ReasonParams[C]): CodedReason;
export function makeReason(code: ReasonCode, params: CodedReason["params"] = {}): CodedReason {
  return new CodedReason(code, params);
}

export function foreignText(text: string): ForeignText {
  return new ForeignText(text);
}

/** The value of a required field for which no reason is known. It is stored as the empty string. */
export const noReason: Reason = foreignText("");

export function isEmptyReason(reason: Reason): boolean {
  return reason.code === "foreign-text" && reason.text === "";
}

/** Checks whether a reason is exactly one of these error codes of a system call. */
export function isSystemCode(reason: Reason, ...codes: readonly `E${string}`[]): boolean {
  return reason.code === "foreign-text" && codes.some((code) => code === reason.text);
}

/** Returns the reason that a thrown value carries, or else `message` as foreign text. */
export function toThrownReason(error: unknown, message: string): Reason {
  return error instanceof ReasonError ? error.reason : foreignText(message);
}

export function isReason(value: unknown): value is Reason {
  return typeof value === "object" && value !== null && brand in value;
}

/** Returns the parameters of `reason` if it has this code, and otherwise null. */
export function matchReason<C extends keyof ReasonParams>(reason: Reason, code: C): ReasonParams[C] | null;
export function matchReason(reason: Reason, code: ReasonCode): unknown {
  return reason.code === code ? reason.params : null;
}

/** Returns the reasons among the parameters of `reason`. */
export function listNestedReasons(reason: Reason): readonly Reason[] {
  return reason.code === "foreign-text" ? [] : Object.values(reason.params).filter(isReason);
}

/** Checks whether a reason, or one of the reasons nested in it, has this code. */
export function hasReason(reason: Reason, code: ReasonCode): boolean {
  return reason.code === code || listNestedReasons(reason).some((nested) => hasReason(nested, code));
}

export function isSameReason(a: Reason, b: Reason): boolean {
  if (a.code === "foreign-text") return b.code === "foreign-text" && a.text === b.text;
  if (b.code !== a.code) return false;
  return Object.entries(a.params).every(([name, value]) => {
    const other = b.params[name];
    return isReason(value) && isReason(other) ? isSameReason(value, other) : value === other;
  });
}

/** Joins independent reasons with semicolons. Returns {@link noReason} for an empty list. */
export function joinReasons(reasons: readonly Reason[]): Reason {
  if (reasons.length === 0) return noReason;
  return reasons.reduceRight((second, first) => makeReason("both", { first, second }));
}

/** Returns a copy of `reason` in which `change` was applied to all foreign text and to every string parameter. */
export function mapReasonText(reason: Reason, change: (text: string) => string): Reason {
  if (reason.code === "foreign-text") return foreignText(change(reason.text));
  const params = Object.entries(reason.params).map(([name, value]): [string, ReasonParam] => {
    if (typeof value === "number") return [name, value];
    return [name, typeof value === "string" ? change(value) : mapReasonText(value, change)];
  });
  return new CodedReason(reason.code, Object.fromEntries(params));
}
