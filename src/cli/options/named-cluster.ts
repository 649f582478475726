// Handles `--kubeconfig` and `--context`. Every command uses these options, rejects them, or warns that it does not use them.
import type { NamedCluster } from "../../core/model/cluster/named-cluster.ts";
import { AppError } from "../../core/model/errors.ts";
import { foreignText } from "../../core/model/reason.ts";
import { namedClusterEn } from "../../report/catalog/phrases/en.ts";
import { namedClusterZh } from "../../report/catalog/phrases/zh.ts";
import { safeData, safeText } from "../../report/escape.ts";
import { flags } from "../../report/flags.ts";
import type { Io } from "../terminal/io.ts";
import { clusterCommands, type NodeOptions } from "./options.ts";

type ClusterOptions = Pick<NodeOptions, "kubeconfig" | "context">;
const names = ["kubeconfig", "context"] as const;

/** Warns that a read-only command reports nodes that do not belong to the selected cluster. */
export function warnOfOtherCluster(named: NamedCluster, io: Io): void {
  const { sentence, changeNodes } = messages(io);
  io.err(`warning: ${sentence(safeData(named))}\nhint: ${changeNodes}\n`);
}

interface UnusedFlagOptions extends ClusterOptions {
  readonly facts?: string;
  readonly bundle?: string;
  readonly script?: boolean;
  readonly printRules?: boolean;
}

/**
 * Handles `--kubeconfig` and `--context` for a command on which they have no effect. The daemon and the commands that change a
 * lab reject them, and read-only commands warn.
 * The parser accepts both options for every command, because the root command declares them.
 * @throws AppError `usage`
 */
export function reportUnusedFlags(command: string, options: UnusedFlagOptions, io: Io): void {
  const flagName = names.find((name) => options[name] !== undefined);
  if (flagName === undefined) return;
  const readsNodes =
    command === "collect"
      ? options.bundle !== undefined && options.script !== true
      : clusterCommands.has(command) || command === "init" || command === "job";
  if (readsNodes && options.facts === undefined) return;
  const call = readsNodes ? `${command} ${flags.facts}` : command;
  const reason = messages(io).unused(flags[flagName], call);
  const writes = command === "serve" ? options.printRules !== true : /^lab (?!status$)/.test(command);
  if (writes) throw new AppError("usage", { reason: foreignText(reason) });
  io.err(`warning: ${reason}\n`);
}

/**
 * Rejects `--kubeconfig` or `--context` if the cluster file at `path` specifies a different value. It is called for each file
 * when `-f` names a directory of cluster files.
 * @throws AppError `usage`
 */
export function refuseOverriddenFlags(
  flagValues: ClusterOptions,
  { path, ...used }: ClusterOptions & { readonly path: string },
  io: Io,
): void {
  const overridden = names.find((name) => flagValues[name] !== undefined && flagValues[name] !== used[name]);
  if (overridden !== undefined)
    throw new AppError("usage", {
      reason: foreignText(messages(io).conflict(flags[overridden], safeText(path))),
    });
}

function messages({ lang }: Io): typeof namedClusterEn {
  return lang === "zh" ? namedClusterZh : namedClusterEn;
}
