// Converts a refusal to the stable format of plan files, journals and JSON output. decode-refusal.ts reads that format.
import type { ProcessFacts } from "../cluster/live.ts";
import type { BudgetName } from "../cluster/live.ts";
import type { CodedError } from "../errors.ts";
import type { Reason } from "../reason.ts";
import type { RefusalCode, SigningBundleNotice } from "./refusal-fields.ts";
import { callForRefusal, type Refusal, type RefusalTable, refusedNames } from "./refusal.ts";

/**
 * A refusal in the stable format of plan files and JSON output. The meaning of `slot`, `address` and `detail` depends on the
 * code. The other fields are the same as in {@link Refusal}.
 */
export interface StoredRefusal {
  readonly code: RefusalCode;
  readonly slot: string;
  readonly address: string;
  readonly detail: string;
  readonly budget?: BudgetName;
  readonly atMostDays?: number;
  readonly bundle?: SigningBundleNotice;
  readonly authorities?: readonly string[];
  readonly members?: number;
  readonly isWorker?: true;
  readonly fingerprints?: { readonly certificate: string; readonly key: string };
  readonly process?: Pick<ProcessFacts, "through" | "container">;
  readonly error?: CodedError;
  readonly isInApi?: true;
  readonly lacksManager?: true;
  readonly withoutKubeadm?: true;
}

/** The optional fields, in the order in which they are serialized. */
const optionalFields = [
  "atMostDays",
  "bundle",
  "budget",
  "authorities",
  "members",
  "isWorker",
  "fingerprints",
  "process",
  "error",
  "isInApi",
  "lacksManager",
  "withoutKubeadm",
] as const satisfies readonly (keyof StoredRefusal)[];

type OptionalFields = Pick<StoredRefusal, (typeof optionalFields)[number]>;

/** Separates the items of a list that is stored as one string. */
export const listSeparator = ", ";

type Pair = readonly [address: string, detail: string];

const timestamp = (ms: number): string => new Date(ms).toISOString();

const withReason = (r: { address: string; reason: Reason }): Pair => [r.address, String(r.reason)];
const withAuthority = (r: { address: string; authority: string }): Pair => [r.address, r.authority];
const withTime = (r: { address: string; at: number }): Pair => [r.address, timestamp(r.at)];
const withName = (r: { address: string; name: string }): Pair => [r.address, r.name];
const withPath = (r: { address: string; path: string }): Pair => [r.address, r.path];

function withMissing({ address, missing }: Refusal<"san-lost" | "eku-lost" | "ku-lost">): Pair {
  return [address, missing.join(listSeparator)];
}

function partialQuorum(r: Refusal<"quorum-out-of-reach" | "members-missing">): Pair {
  return [r.coveredNodes.join(listSeparator), `${r.needed}/${r.voters}`];
}

const encoders: RefusalTable<Pair> = {
  "outlives-authority": withTime,
  "authority-ending": withTime,
  "authority-expired": withTime,
  "authority-not-usable": withReason,
  "authority-key-mismatch": withAuthority,
  "key-encrypted": (r) => [r.address, r.format],
  "key-not-usable": withReason,
  "certificate-not-usable": withReason,
  "certificate-damaged": withReason,
  "identity-unproven": (r) => [r.address, r.subject],
  "link-leaves-tree": (r) => [r.address, r.target],
  "externally-managed": withAuthority,
  "authority-not-renewable": withName,
  "kubelet-managed": withName,
  "renewed-elsewhere": (r) => [r.address, r.procedure ?? ""],
  "missing-not-recreated": withPath,
  "authority-missing": (r) => [r.address, r.oldCopy ?? ""],
  "authority-not-recreatable": (r) => [r.address, r.because],
  "authority-key-absent": withAuthority,
  "authority-key-other": withAuthority,
  "authority-not-self-signed": (r) => [r.address, r.issuer],
  "outage-not-accepted": (r) => ["", `${r.needed}/${r.voters}`],
  "node-unreachable": (r) => [r.canBeSkipped ? "" : "etcd", String(r.reason)],
  "manifest-missing": (r) => [r.path, r.component],
  "not-observed": (r) => [r.mayBeHung ? "hung" : r.needsRuntime ? "runtime" : "", String(r.reason)],
  "quorum-out-of-reach": partialQuorum,
  "members-missing": partialQuorum,
  "shared-file-wrong": withPath,
  "api-server-stranded": withPath,
  "platform-too-old": (r) => [r.path ?? "", r.version ?? ""],
  "platform-not-here": (r) => ["", r.platform],
  "signing-bundle": () => ["", ""],
  "process-not-startable": (r) => [r.subject, r.because],
  "snapshot-impossible": (r) => [r.address, r.clientExpiredAt === null ? "" : timestamp(r.clientExpiredAt)],
  "clock-behind-file": withTime,
  "clock-behind-run": (r) => [r.run, timestamp(r.at)],
  "clock-behind-certificate": withTime,
  "clock-differs": (r) => [r.url, timestamp(r.at)],
  "answer-not-signed": withReason,
  "answer-expired": withTime,
  "answer-not-yet-valid": withTime,
  "answer-is-authority": (r) => [r.address, r.serialHex],
  "answer-unmatched": (r) => [r.address, r.isForCurrentKey ? "present-key" : "no-request"],
  "answers-differ": (r) => [r.address, `${r.other.path}${listSeparator}${r.other.serialHex}`],
  "other-node": (r) => [r.address, r.node],
  "subject-differs": (r) => [r.address, r.expected],
  "san-lost": withMissing,
  "eku-lost": withMissing,
  "ku-lost": withMissing,
  "missing-not-requested": withPath,
  "authority-key-here": withAuthority,
};

/** Converts a refusal to the stable format of plan files and JSON output. */
export function encodeRefusal(refusal: Refusal): StoredRefusal {
  // A code of a later version: the decoder has left it as it was stored.
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  if (!Object.hasOwn(encoders, refusal.code)) return refusal as unknown as StoredRefusal;
  const [address, detail] = callForRefusal(encoders, refusal);
  const source: OptionalFields = refusal;
  const optional = optionalFields
    .filter((name) => name in source)
    .map((name) => [name, source[name]] as const);
  const slot = refusedNames(refusal).join(listSeparator);
  return { code: refusal.code, slot, address, detail, ...Object.fromEntries(optional) };
}
