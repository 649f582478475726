// The parts of messages that are the same in every language.
import type { AffectedBackend } from "../../core/model/checks/backend-findings.ts";
import type { ObjectName } from "../../core/model/cluster/api-object.ts";
import { type CallEffect, formatRepairTarget, repairTargetFor } from "../../core/model/cluster/in-cluster.ts";
import { formatMemberId } from "../../core/model/cluster/quorum.ts";
import type { ErrorCode, ErrorParams } from "../../core/model/errors.ts";
import type { PlanDifference } from "../../core/model/faults.ts";
import type { RefusalCode } from "../../core/model/plan/refusal-fields.ts";
import type { Refusal } from "../../core/model/plan/refusal.ts";
import type { Worded } from "./types.ts";
import type { ErrorMessages, RefusalMessages } from "./types.ts";

/** Returns `NAMESPACE/NAME`. */
export function objectPath({ namespace, name }: ObjectName): string {
  return namespace === null ? name : `${namespace}/${name}`;
}

/** Returns the affected configurations, except the one that the finding is named after. */
export function otherCallers({ callers, target }: AffectedBackend): readonly string[] {
  const names = new Set(callers.map((caller) => formatRepairTarget(repairTargetFor(caller))));
  return [...names].filter((name) => name !== formatRepairTarget(target));
}

/** Combines the effects with the same code into one that names all their resources or APIs, joined by `list`. */
export function combineEffects(
  effects: readonly CallEffect[],
  list: (names: readonly string[]) => string,
): readonly CallEffect[] {
  const resource = list(effects.flatMap((one) => (one.code === "conversion-fails" ? one.resource : [])));
  const groupVersion = list(
    effects.flatMap((one) => (one.code === "api-unavailable" ? one.groupVersion : [])),
  );
  return effects
    .filter(({ code }, index) => effects.findIndex((one) => one.code === code) === index)
    .map((effect) => {
      if (effect.code === "conversion-fails") return { code: effect.code, resource };
      return effect.code === "api-unavailable" ? { code: effect.code, groupVersion } : effect;
    });
}

/**
 * The word that confirms a rollback to expired certificates. It is not translated, because server consoles cannot input Chinese.
 */
export const wordForExpired = "expired";

/** Formats a member's name and ID. A learner that has never started has no name. */
export function memberText(name: string, id: string): string {
  return name === "" ? formatMemberId(id) : `${name} (${formatMemberId(id)})`;
}

/** The maximum number of nodes to list by name. The rest are only counted. */
export const mostNames = 8;

interface Coded<C extends ErrorCode> {
  readonly code: C;
  readonly params: Worded<ErrorParams[C]>;
}

export function saidError<C extends ErrorCode>({ code, params }: Coded<C>, errors: ErrorMessages): string {
  return errors[code](params);
}

const most = 10;

interface Words {
  readonly change: (difference: PlanDifference) => string;
  readonly separator: string;
  readonly colon?: string;
  /** The prefix that is used if there is only one file. */
  readonly lead?: string;
  readonly more: (count: number) => string;
}

/** Formats the first ten files and the number of the remaining ones. A single file continues the current line. */
export function staleFiles(
  differences: readonly PlanDifference[],
  { change, separator, colon = ": ", lead = " ", more }: Words,
): string {
  const files = [...new Set(differences.map(({ address }) => address))];
  const lines = files.map((file) => {
    const own = differences.filter(({ address }) => address === file).map(change);
    return `${file === "" ? "" : `${file}${colon}`}${own.join(separator)}`;
  });
  if (lines.length === 1) return `${lead}${lines[0] ?? ""}`;
  const shown = lines.length > most ? [...lines.slice(0, most), more(lines.length - most)] : lines;
  return shown.map((line) => `\n  ${line}`).join("");
}

export function wordRefusal<C extends RefusalCode>(
  messages: RefusalMessages,
  refusal: Worded<Refusal<C>> & { readonly code: C },
): string {
  const code: C = refusal.code;
  return messages[code](refusal);
}

export const platformNames = { tkestack: "TKEStack" } as const;
