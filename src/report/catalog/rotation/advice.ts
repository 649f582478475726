// Advice for key rotations.
import { formatCopyName } from "../../../core/checks/key-rotation/api-bundles.ts";
import type { NamingReason } from "../../../core/model/cluster/workload.ts";
import { distinct } from "../../../core/model/distinct.ts";
import {
  type Dependant,
  type RotatedKeyName,
  rotatedKeyNames,
  type RotationStatus,
} from "../../../core/model/plan/key-rotation.ts";
import { listStages, selectBlocking } from "../../../core/plan/rotation/sequence.ts";
import { flags } from "../../flags.ts";
import { shellQuote } from "../../shell.ts";
import { type Tool, remoteTool } from "../../tool-command.ts";
import { type Action, run, when, onControlPlane } from "../action.ts";

/** Returns the command that continues an open rotation or its rollback. Disconnected workloads are restarted without finishing. */
export function nextRotationCommand(status: RotationStatus, tool: Tool): string {
  const { record, isPaused, isRollingBack, dependants } = status;
  if (isRollingBack) return tool("resume");
  const blocking = listNextBlockers(status);
  if (!isPaused) return tool(resolveDependants("resume", blocking));
  if (dependants.some(({ isDisconnected }) => isDisconnected))
    return tool(resolveDependants(`rotate ${record.keys.map(({ name }) => name).join(" ")}`, blocking));
  // The restarted pods trust the old CA too, until they restart again. An excluded Secret must stay excluded.
  const { restartsWorkloads, namedWorkloads = [], ignored = [] } = status.approved ?? {};
  const repeated = [
    ...(status.finishNeedsOutage ? [flags.acceptOutage] : []),
    ...(restartsWorkloads ? [flags.restartWorkloads] : []),
    ...namedWorkloads.map((name) => restartOption(formatCopyName(name))),
    ...dependants.flatMap(({ kind, name }) =>
      kind === "copy" && ignored.includes(name) ? `${flags.ignore} ${shellQuote(name)}` : [],
    ),
  ];
  return tool(resolveDependants(repeated.reduce(withFlag, "rotate finish"), blocking));
}

/** Returns the dependants that the next command must resolve. The others keep working until a later one. */
export function listNextBlockers({
  record,
  next,
  isPaused,
  dependants,
}: RotationStatus): readonly Dependant[] {
  const disconnected = dependants.filter(({ isDisconnected }) => isDisconnected);
  if (disconnected.length > 0) return disconnected;
  return listStages(record, next, isPaused).flatMap((stage) => selectBlocking(record, stage, dependants));
}

/** Returns the option that selects one workload for a restart. */
export function restartOption(name: string): string {
  return `${flags.restart} ${shellQuote(name)}`;
}

export type RestartEffect = NamingReason | "kept-token" | "outside-token";

/** Returns what the operator must know before running the command that resolves these dependants. */
export function listRestartEffects(dependants: readonly Dependant[]): readonly RestartEffect[] {
  return distinct(
    dependants.flatMap(({ mustBeNamed, keepsToken, isUsedOutside }): readonly RestartEffect[] => {
      if (isUsedOutside) return ["outside-token"];
      if (keepsToken) return ["kept-token"];
      return mustBeNamed ? [mustBeNamed] : [];
    }),
  );
}

/** Returns the command that starts a rotation of `keys`, or continues the open one even if it is partly rolled back. */
export function rotateKeysCommand(keys: readonly RotatedKeyName[], tool: Tool): string {
  return tool(`rotate ${keys.join(" ")}`);
}

/**
 * Returns the rotation that replaces the lost keys of these CAs, or nothing if `rotate` knows none of them. If certificates have
 * expired, the rotation is refused without `--accept-outage`.
 */
export function replaceLostKeys(
  authorities: readonly string[],
  tool: Tool,
  { hasExpired = false } = {},
): readonly Action[] {
  const keys = rotatedKeyNames.filter((name) => authorities.includes(name));
  const options = [flags.lostKey, flags.restartWorkloads, ...(hasExpired ? [flags.acceptOutage] : [])];
  const args = ["rotate", ...keys, ...options].join(" ");
  // A rotation needs the running control plane, which neither `--facts` nor `--root` alone reaches.
  const isRunning = (tool.root === "/" && !tool.isCollected) || tool.isProbe;
  return when(
    keys.length > 0,
    isRunning ? run("rotate-lost-key", tool(args)) : onControlPlane(run("rotate-lost-key", remoteTool(args))),
  );
}

/** Checks whether the options that {@link resolveDependants} adds are enough for a dependant. */
export function isResolvable({ kind, keepsToken }: Dependant): boolean {
  return kind === "token-secret" || (kind === "workload" && !keepsToken);
}

/** Adds the missing options that restart the workloads among `dependants`, and that give up the tokens used outside the cluster. */
export function resolveDependants(command: string, dependants: readonly Dependant[]): string {
  return dependants
    .filter(isResolvable)
    .flatMap(({ name, mustBeNamed, isUsedOutside }) =>
      isUsedOutside
        ? [`${flags.ignore} ${shellQuote(name)}`]
        : [flags.restartWorkloads, ...(mustBeNamed ? [restartOption(name)] : [])],
    )
    .reduce(withFlag, command);
}

export function withFlag(command: string, flag: string): string {
  return `${command} `.includes(` ${flag} `) ? command : `${command} ${flag}`;
}
