// Advice for a key rotation that is open, or that cannot start or continue.
import { assertNever, type ErrorParams } from "../../core/model/errors.ts";
import {
  type Dependant,
  type RotatedKeyName,
  rotatedKeyNames,
  type RotationStatus,
} from "../../core/model/key-rotation.ts";
import { flags } from "../flags.ts";
import { shellQuote } from "../shell.ts";
import { plainTool, type Tool } from "../tool-command.ts";
import { type Action, note, run, when } from "./action.ts";
import type { ErrorAdvisers } from "./errors.ts";
import { adviseVerifiers } from "./rotation-verifiers.ts";

/** Returns the command that continues an open rotation or its rollback. Disconnected workloads are restarted without finishing. */
export function nextRotationCommand(status: RotationStatus, tool: Tool): string {
  const { record, isPaused, isRollingBack, dependants } = status;
  if (isRollingBack) return tool("resume");
  if (!isPaused) return tool(withRestarts("resume", dependants));
  const isUrgent = dependants.some(({ isDisconnected }) => isDisconnected);
  const target = isUrgent ? record.keys.map(({ name }) => name).join(" ") : "finish";
  return tool(withRestarts(`rotate ${target}`, dependants));
}

/** Returns the option that selects one workload for a restart. */
export function restartOption(name: string): string {
  return `${flags.restart} ${shellQuote(name)}`;
}

/** Adds the missing options that restart every workload among `dependants`. */
function withRestarts(command: string, dependants: readonly Dependant[]): string {
  if (!dependants.some(({ kind }) => kind === "workload")) return command;
  return dependants
    .filter(({ mustBeNamed }) => mustBeNamed !== undefined)
    .map(({ name }) => restartOption(name))
    .reduce((line, option) => withFlag(line, option), withFlag(command, flags.restartWorkloads));
}

export type RestartEffect = NonNullable<Dependant["mustBeNamed"]> | "kept-token";

/** Returns what the operator must know before restarting the workloads that must be named. */
export function listRestartEffects(dependants: readonly Dependant[]): readonly RestartEffect[] {
  const effects = dependants.flatMap(({ mustBeNamed, key }): readonly RestartEffect[] => {
    if (mustBeNamed === undefined) return [];
    return mustBeNamed === "bare-pod" && key === "sa" ? [mustBeNamed, "kept-token"] : [mustBeNamed];
  });
  return [...new Set(effects)];
}

/** Returns the command that starts a rotation of `keys`, or continues the open one even if it is partly rolled back. */
export function rotateKeysCommand(keys: readonly RotatedKeyName[], tool: Tool): string {
  return tool(`rotate ${keys.join(" ")}`);
}

function withFlag(command: string, flag: string): string {
  return `${command} `.includes(` ${flag} `) ? command : `${command} ${flag}`;
}

/** Operators tend to run the last line, so the override is never last. It is omitted if naming the workloads is enough. */
function adviseDependants(dependants: readonly Dependant[], retry: string): readonly Action[] {
  const has = (kind: Dependant["kind"]): boolean => dependants.some((one) => one.kind === kind);
  const restart = withRestarts(retry, dependants);
  const effects = listRestartEffects(dependants).map((effect) => note(`rotation-${effect}`));
  const isNamingEnough =
    effects.length > 0 && restart !== retry && dependants.every(({ kind }) => kind === "workload");
  return [
    ...when(!isNamingEnough, run("rotation-ignore", `${retry} ${flags.ignore} NAME`)),
    ...when(has("node"), note("rotation-reach-nodes")),
    ...when(has("certificate") || has("token-secret") || has("copy"), note("rotation-replace-copies")),
    ...when(has("workload") && restart === retry, note("rotation-restart-yourself")),
    ...effects,
    restart === retry ? run("rotation-retry", retry) : run("rotation-restart", restart),
  ];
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
  return when(keys.length > 0, run("rotate-lost-key", tool(["rotate", ...keys, ...options].join(" "))));
}

function adviseRefusal(refusal: ErrorParams["rotation-refused"], tool: Tool): readonly Action[] {
  const retry = (fallback = "resume"): string => refusal.retry ?? tool(fallback);
  const status = run("rotation-status", tool("rotate status"));
  switch (refusal.why) {
    case "profile":
      return [note("rotation-use-distribution"), run("rotation-check", tool("check"))];
    case "not-running":
      return [run("rotation-needs-processes", tool("verify"))];
    case "key-unknown":
      return refusal.known.length === 0
        ? [run("rotation-check", tool("check"))]
        : [run("rotation-known-keys", tool(`rotate ${refusal.known.join(" ")} --dry-run`))];
    case "other-nodes":
      return tool.isCluster
        ? [run("rotation-add-nodes", retry("rotate KEY"))]
        : [run("rotation-cluster-file", `${tool("init")} && ${plainTool("rotate KEY -f cluster.yaml")}`)];
    case "already-open":
      return [note("rotation-finish-first"), status];
    case "not-open":
      return [run("rotation-start", tool("rotate KEY"))];
    case "record-invalid":
      return [run("rotation-restore-record", tool("rotate status"))];
    case "key-missing":
      return [
        note("rotation-find-key"),
        note("rotation-external-ca"),
        run(
          "rotation-lost-key",
          withFlag(withFlag(retry(`rotate ${refusal.key}`), flags.lostKey), flags.restartWorkloads),
        ),
      ];
    case "damaged-files":
      return [
        note("rotation-ignore-file"),
        ...(refusal.openRun === undefined
          ? [run("rotation-repair-first", tool("check"))]
          : [
              run("rotation-restore-files", retry()),
              run("rotation-close-run", `${tool(`runs close ${refusal.openRun}`)} && ${tool("check")}`),
            ]),
      ];
    case "duplicate-manifests":
      return [run("rotation-repair-first", tool("check"))];
    case "key-differs":
    case "layout":
      return [run("rotation-check", tool("check"))];
    case "standby-missing":
      return [run("rotation-roll-back", tool("rollback")), run("rotation-restore-standby", retry())];
    case "external-signer":
      return [
        note("rotation-use-signer"),
        ...adviseRefusal({ why: "key-unknown", key: "sa", known: refusal.others }, tool),
      ];
    case "cannot-cross-sign":
      return [
        run("rotation-without-chain", tool(`rotate ca ${flags.lostKey} --finish ${flags.restartWorkloads}`)),
      ];
    case "supplied-invalid":
      return [
        note("rotation-supply-root"),
        run("rotation-inspect", plainTool(`inspect ${shellQuote(refusal.path)}`)),
      ];
    case "outage":
      return [
        run(
          "rotation-accept-outage",
          withFlag(withFlag(retry(), flags.acceptOutage), flags.restartWorkloads),
        ),
      ];
    case "dependants":
      return (
        adviseVerifiers(refusal.dependants, tool("resume")) ??
        adviseDependants(refusal.dependants, retry("rotate finish"))
      );
    case "renew-first":
      return [run("rotation-renew-first", tool("renew"))];
    case "lost-first":
      return [
        run(
          "rotation-lost-first",
          tool(
            `rotate ${refusal.lost.join(" ")} ${flags.lostKey} ${flags.acceptOutage} ${flags.restartWorkloads}`,
          ),
        ),
      ];
    case "not-read":
      return [
        run("rotation-ignore", `${retry()} ${flags.ignore} NAME`),
        status,
        run("rotation-retry", retry()),
      ];
    case "new-dependants":
      return adviseDependants(refusal.dependants, retry("rollback"));
    case "forward-only":
    case "run-closed":
    case "run-missing":
      return [run("rotation-go-forward", refusal.forward ?? tool("resume"))];
    case "nodes-lag":
      return [run("rotation-catch-up", refusal.forward ?? tool("resume"))];
    case "gate":
    case "api":
      return [run("rotation-diagnose", tool("diagnose")), run("rotation-retry", retry())];
    case "no-progress":
      return [note("rotation-other-writer"), status];
    case "revoked":
      return [run("rotation-trust-old-keys", withFlag(retry("rollback"), flags.trustOldKeys))];
    default:
      return assertNever(refusal);
  }
}

export const rotationAdvisers = { "rotation-refused": adviseRefusal } satisfies Partial<ErrorAdvisers>;
