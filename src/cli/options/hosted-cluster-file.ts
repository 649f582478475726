// Expands the cluster file of a hosted control plane into the equivalent options, so that commands need only one code path.
import { clusterFileArguments, readClusterFile } from "../../app/target/cluster-files.ts";
import { peekConfigFile } from "../../app/target/config-file.ts";
import type { Cluster } from "../../core/model/cluster/cluster.ts";
import type { Io } from "../terminal/io.ts";
import { warnOfUnsafeSettings } from "./unsafe-settings.ts";

/** Reads the cluster file of a hosted control plane. Returns null for any other file and for a directory. */
export async function readHostedClusterFile(path: string): Promise<Cluster | null> {
  if (!(await mayBeHostedClusterFile(path))) return null;
  const cluster = await readClusterFile(path);
  return cluster.api === undefined || cluster.scope !== undefined ? null : cluster;
}

/** Checks cheaply whether a file may describe a hosted control plane. Errors are reported later, when the target opens it. */
async function mayBeHostedClusterFile(path: string): Promise<boolean> {
  const lookUp = await peekConfigFile(path).catch(() => null);
  return lookUp?.("profile") !== undefined && lookUp("nodes") === undefined;
}

/**
 * Replaces `-f FILE` with the equivalent options if the file describes a hosted control plane. Explicit options take precedence.
 */
export async function expandHostedClusterFile(args: readonly string[], io: Io): Promise<readonly string[]> {
  const at = args.findIndex((arg) => /^(?:-f|--file(?:=|$))/.test(arg));
  const word = args[at];
  if (word === undefined) return args;
  const hasSeparateValue = word === "-f" || word === "--file";
  const path = hasSeparateValue ? args[at + 1] : word.replace(/^(?:--file=|-f)/, "");
  if (path === undefined) return args;
  const found = await readHostedClusterFile(path);
  if (found === null) return args;
  await warnOfUnsafeSettings(found, path, io);
  const options = clusterFileArguments(found, "");
  // The options alternate between a flag and its value.
  const wanted = options.filter((_, index) => {
    const flag = index - (index % 2);
    return !isOptionGiven(options[flag] ?? "", options[flag + 1] ?? "", args);
  });
  return args.toSpliced(at, hasSeparateValue ? 2 : 1, ...wanted);
}

function isOptionGiven(flag: string, value: string, args: readonly string[]): boolean {
  if (flag !== "--set") return args.some((arg) => arg === flag || arg.startsWith(`${flag}=`));
  const start = value.slice(0, value.indexOf("=") + 1);
  return args.some((arg) => arg.replace(/^--set=/, "").startsWith(start));
}
