// Converts refusals from the stable JSON format of plan files and of a child process's output. Other code uses typed refusals.
import type { NotStartable } from "../cluster/live.ts";
import { decodeReason, decodeReasons } from "../decode-reason.ts";
import { AppError } from "../errors.ts";
import type { StoredDecision, StoredError, StoredPlan } from "../run/encode-records.ts";
import type { Decision } from "./decision.ts";
import { listSeparator, type StoredRefusal } from "./encode-refusal.ts";
import type { Plan } from "./plan.ts";
import type { RefusalCode } from "./refusal-fields.ts";
import type { Refusal } from "./refusal.ts";

type Stored = Pick<StoredRefusal, "slot" | "address" | "detail">;

const list = (text: string): readonly string[] => (text === "" ? [] : text.split(listSeparator));

const slots = ({ slot }: Stored) => ({ slots: list(slot) });
const nodes = ({ slot }: Stored) => ({ nodes: list(slot) });
const slotsAt = (s: Stored) => ({ ...slots(s), address: s.address });
const withReason = (s: Stored) => ({ ...slotsAt(s), reason: decodeReason(s.detail) });
const withAuthority = (s: Stored) => ({ ...slotsAt(s), authority: s.detail });
const withTime = (s: Stored) => ({ ...slotsAt(s), at: Date.parse(s.detail) });
const withMissing = (s: Stored) => ({ ...slotsAt(s), missing: list(s.detail) });
const withPath = (s: Stored) => ({ ...slotsAt(s), path: s.detail });
/** A subject may itself contain the separator. */
const signedFile = ({ slot, address }: Stored) => ({ subjects: [slot], address });

/** `detail` is `NEEDED/VOTERS`. */
function quorum({ detail }: Stored): { readonly needed: number; readonly voters: number } {
  const [needed = 0, voters = 0] = detail.split("/").map(Number);
  return { needed, voters };
}

const partialQuorum = (s: Stored) => ({ ...quorum(s), coveredNodes: list(s.address) });

/** `text` is `NAME (HOST)`, or `HOST` if both are the same. */
function member(text: string): { readonly name: string; readonly host: string } {
  const [, name = text, host = text] = /^(.*) \((.*)\)$/.exec(text) ?? [];
  return { name, host };
}

/** `detail` is `PATH, SERIAL`. */
function otherCertificate({ detail }: Stored): { readonly path: string; readonly serialHex: string } {
  const parts = list(detail);
  return { path: parts.slice(0, -1).join(listSeparator), serialHex: parts.at(-1) ?? "" };
}

function oneOf<T extends string>(text: string, values: readonly T[], otherwise: T): T {
  return values.find((value) => value === text) ?? otherwise;
}

const startProblems: readonly NotStartable[] = [
  "launch-unreadable",
  "ambiguous",
  "unit-masked",
  "forbidden",
  "pods-forbidden",
  "data-in-container",
  "budget",
  "paused",
];

const decoders: { readonly [C in RefusalCode]: (stored: Stored) => Omit<Refusal<C>, "code"> } = {
  "outlives-authority": withTime,
  "authority-ending": withTime,
  "authority-expired": withTime,
  "authority-not-usable": withReason,
  "authority-key-mismatch": withAuthority,
  "key-encrypted": (s) => ({ ...slotsAt(s), format: s.detail }),
  "key-not-usable": withReason,
  "certificate-not-usable": withReason,
  "certificate-damaged": withReason,
  "identity-unproven": (s) => ({ ...slotsAt(s), subject: s.detail }),
  "link-leaves-tree": (s) => ({ ...slotsAt(s), target: s.detail }),
  "externally-managed": withAuthority,
  "authority-not-renewable": (s) => ({
    ...slotsAt(s),
    name: s.detail,
    isServiceAccountKey: /(?:^|\/)sa(?:\.|$)/.test(s.detail),
  }),
  "kubelet-managed": (s) => ({ ...slotsAt(s), name: s.detail }),
  "renewed-elsewhere": (s) => ({ ...slotsAt(s), procedure: s.detail || null }),
  "missing-not-recreated": withPath,
  "authority-missing": (s) => ({ ...slotsAt(s), oldCopy: s.detail || null }),
  "authority-not-recreatable": (s) => ({
    ...slotsAt(s),
    because: oneOf(s.detail, ["there", "key-there"], "not-allowed"),
  }),
  "authority-key-absent": withAuthority,
  "authority-key-other": withAuthority,
  "authority-not-self-signed": (s) => ({ ...slotsAt(s), issuer: s.detail }),
  "outage-not-accepted": (s) => ({ ...slots(s), ...quorum(s) }),
  "node-unreachable": (s) => ({
    ...nodes(s),
    reason: decodeReason(s.detail),
    canBeSkipped: s.address === "",
  }),
  "manifest-missing": (s) => ({ ...nodes(s), path: s.address, component: s.detail }),
  "not-observed": (s) => ({
    ...slots(s),
    reason: decodeReason(s.detail),
    mayBeHung: s.address === "hung",
    ...(s.address === "runtime" && { needsRuntime: true }),
  }),
  "quorum-out-of-reach": (s) => ({ ...nodes(s), ...partialQuorum(s) }),
  "members-missing": (s) => ({ missingMembers: list(s.slot).map(member), ...partialQuorum(s) }),
  "shared-file-wrong": (s) => ({ ...nodes(s), address: s.address, path: s.detail }),
  "api-server-stranded": (s) => ({ ...nodes(s), address: s.address, path: s.detail }),
  "platform-too-old": (s) => ({ ...nodes(s), path: s.address || null, version: s.detail || null }),
  "platform-not-here": (s) => ({ ...nodes(s), platform: s.detail }),
  "signing-bundle": slots,
  "process-not-startable": (s) => ({
    ...slots(s),
    subject: s.address,
    because: oneOf(s.detail, startProblems, "not-known"),
  }),
  "snapshot-impossible": (s) => ({
    ...slotsAt(s),
    clientExpiredAt: s.detail === "" ? null : Date.parse(s.detail),
  }),
  "clock-behind-file": (s) => ({ ...nodes(s), address: s.address, at: Date.parse(s.detail) }),
  "clock-behind-run": (s) => ({ ...nodes(s), run: s.address, at: Date.parse(s.detail) }),
  "clock-behind-certificate": withTime,
  "clock-differs": (s) => ({ ...nodes(s), url: s.address, at: Date.parse(s.detail) }),
  "answer-not-signed": withReason,
  "answer-expired": withTime,
  "answer-not-yet-valid": withTime,
  "answer-is-authority": (s) => ({ ...slotsAt(s), serialHex: s.detail }),
  "answer-unmatched": (s) => ({ ...signedFile(s), isForCurrentKey: s.detail === "present-key" }),
  "answers-differ": (s) => ({ ...slotsAt(s), other: otherCertificate(s) }),
  "other-node": (s) => ({ ...signedFile(s), node: s.detail }),
  "subject-differs": (s) => ({ ...slotsAt(s), expected: s.detail }),
  "san-lost": withMissing,
  "eku-lost": withMissing,
  "ku-lost": withMissing,
  "missing-not-requested": withPath,
  "authority-key-here": withAuthority,
};

/**
 * Converts a refusal (a reason not to run a plan) from its stored JSON format, reversing `encodeRefusal`. A refusal with
 * an unknown code is left unchanged, so that a run of a later Perennial version can still be rolled back.
 */
export function decodeRefusal(stored: StoredRefusal): Refusal {
  const { code, slot, address, detail, ...optional } = stored;
  const decoded = Object.hasOwn(decoders, code)
    ? { code, ...decoders[code]({ slot, address, detail }), ...decodeReasons(optional) }
    : stored;
  // The table ties each code to its fields, which the compiler cannot follow through the union.
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  return decoded as Refusal;
}

/** Converts a plan from its stored JSON format, reversing `encodePlan`. */
export function decodePlan(plan: StoredPlan): Plan {
  return {
    ...plan,
    decisions: plan.decisions.map(decodeDecision),
    notices: plan.notices.map((notice) =>
      notice.code === "clock-accepted"
        ? { ...notice, doubts: notice.doubts.map(decodeRefusal) }
        : decodeReasons(notice),
    ),
    refusals: plan.refusals.map(decodeRefusal),
    ...(plan.restarts && { restarts: decodeReasons(plan.restarts) }),
    ...(plan.preview && { preview: decodeReasons(plan.preview) }),
  };
}

function decodeDecision(decision: StoredDecision): Decision {
  if (decision.action !== "keep") return decision;
  const reasons = decision.reasons.map((reason) =>
    reason.code === "refused" ? { ...reason, refusal: decodeRefusal(reason.refusal) } : decodeReasons(reason),
  );
  return { ...decision, reasons };
}

/** Converts an error from its stored JSON format, reversing `encodeError`. */
export function decodeError({ code, params }: StoredError): AppError {
  return code === "refused"
    ? new AppError(code, { refusals: params.refusals.map(decodeRefusal) })
    : new AppError(code, decodeReasons(params, code));
}
