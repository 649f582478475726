// Chooses the actions for an error.
import { type AppError, type ErrorCode, type ErrorParams, isAppError } from "../../../core/model/errors.ts";
import type { Tool } from "../../tool-command.ts";
import { accessAdvice } from "../access/advice.ts";
import { type Action, distinctActions } from "../action.ts";
import { archiveAdvice } from "../archive/advice.ts";
import { atAddress } from "../at-address.ts";
import { clusterAccessAdvice } from "../cluster-access/advice.ts";
import { configurationAdvice } from "../configuration/advice.ts";
import { contentAdvice } from "../content/advice.ts";
import { daemonAdvice } from "../daemon/advice.ts";
import { hostsAdvice } from "../hosts/advice.ts";
import { reconfigurationErrorsAdvice } from "../reconfiguration-errors/advice.ts";
import { repairErrorsAdvice } from "../repair-errors/advice.ts";
import { rotationErrorsAdvice } from "../rotation-errors/advice.ts";
import { runFailuresAdvice } from "../run-failures/advice.ts";
import { runStateAdvice } from "../run-state/advice.ts";
import { serversAdvice } from "../servers/advice.ts";
import { storesAdvice } from "../stores/advice.ts";
import type { ErrorAdvisers } from "../subject.ts";
import { mergeTables } from "../topic.ts";
import { usageAdvice } from "../usage/advice.ts";

export const errorAdvisers: ErrorAdvisers = mergeTables(
  [
    accessAdvice,
    archiveAdvice,
    clusterAccessAdvice,
    configurationAdvice,
    contentAdvice,
    daemonAdvice,
    hostsAdvice,
    reconfigurationErrorsAdvice,
    repairErrorsAdvice,
    rotationErrorsAdvice,
    runFailuresAdvice,
    runStateAdvice,
    serversAdvice,
    storesAdvice,
    usageAdvice,
  ],
  "errors",
);

interface Coded<C extends ErrorCode> {
  readonly code: C;
  readonly params: ErrorParams[C];
}

/**
 * Returns the advice for an error that is part of a finding or a refusal.
 * The caller must set the machine on which each action is run.
 */
export function adviseCodedError<C extends ErrorCode>(
  { code, params }: Coded<C>,
  tool: Tool,
): readonly Action[] {
  return errorAdvisers[code](params, tool);
}

/** Returns the advice for an error. For a failed node, this includes the advice for its causes, which names that node. */
export function adviseError(error: AppError, tool: Tool): readonly Action[] {
  const advise = ({ code, params }: AppError, node: string | null): readonly Action[] =>
    atAddress(params, tool, (local) => adviseCodedError({ code, params: local }, tool), node);
  const failedNode = isAppError(error, "node-failed") ? error.params.node : null;
  const ofCauses = causesOfFailedNode(error).flatMap((cause) => advise(cause, failedNode));
  // The node's own advice explains how to continue, so it comes last.
  return distinctActions([
    ...ofCauses.filter(({ code }) => code !== "resume" && code !== "rollback"),
    ...advise(error, null),
  ]);
}

/**
 * Returns the error that made a run fail on a node, followed by the error that prevented the node's rollback, if any.
 * Returns an empty list if `error` is not a node failure.
 */
export function causesOfFailedNode(error: AppError): readonly AppError[] {
  if (error.code !== "node-failed") return [];
  const { cause } = error;
  return [cause, isAppError(cause) ? cause.cause : undefined].filter((each) => isAppError(each));
}

/**
 * Removes the advice to roll back from `actions`.
 * Use this if no run is unfinished, because `rollback last` would undo an earlier run that succeeded.
 */
export function withoutRollback(actions: readonly Action[], tool: Tool): readonly Action[] {
  return actions.filter(({ command }) => command !== tool("rollback last"));
}
