// Defines the options that several commands share. They are interpreted in requests.ts, which loads much more code.
import type { Command } from "commander";
import { dayMs, defaultWithinMs } from "../../core/model/duration.ts";
import type { CliMessages } from "../../report/cli-messages.ts";
import { flags } from "../../report/flags.ts";
import { addOptionAliases } from "./option-aliases.ts";

export interface NodeOptions {
  readonly root: string;
  readonly profile?: string;
  readonly set: readonly string[];
  readonly stateDir?: string;
  /** The kubeconfig of the cluster to work on, or of the cluster that hosts the control plane. */
  readonly kubeconfig?: string;
  readonly context?: string;
  readonly allowLinksTo?: readonly string[];
  readonly probe?: boolean;
  readonly runtime?: string;
  readonly askPass?: boolean;
  readonly askBecomePass?: boolean;
  /** `--file`: a cluster file or a directory of them, for the commands in {@link clusterCommands}. */
  readonly file?: string;
  /** Set by a command that is about this machine, whichever cluster the kubeconfig points to. */
  readonly isAboutThisMachine?: boolean;
  /** Set by a repair and by the commands on existing runs, which must all use the same state directory. */
  readonly isForRuns?: boolean;
  /** Set by a command that changes no node. If the kubeconfig selects another cluster, it warns and still reads the nodes. */
  readonly isQuery?: boolean;
  /** Set by a command that starts with a snapshot, which can reuse the files that were read to open its target. */
  readonly reusesFiles?: boolean;
}

export interface RenewOptions extends NodeOptions {
  readonly all?: boolean;
  readonly within?: string;
  readonly validity?: string;
  readonly keepKey?: boolean;
  readonly keyAlgorithm?: string;
  readonly addSan?: readonly string[];
  /** False for `--no-snapshot`. */
  readonly snapshot?: boolean;
  readonly process?: readonly string[];
  readonly backupTo?: string;
  readonly backupRecipient?: readonly string[];
  readonly recreateCa?: readonly string[];
  readonly ca?: readonly string[];
  readonly caKey?: string;
  readonly caValidity?: string;
  readonly acceptClock?: boolean;
  readonly copies?: string;
  readonly copy?: readonly string[];
  readonly restartWorkloads?: boolean;
  readonly restart?: readonly string[];
}

export const defaultWithin = `${defaultWithinMs / dayMs}d`;

/** Appends a value to a repeatable option. */
export function collect(value: string, previous: readonly string[]): readonly string[] {
  return [...previous, value];
}

export function addNodeOptions(command: Command, { options }: CliMessages): Command {
  return command
    .option("--root <dir>", options.root, "/")
    .option("--profile <id>", options.profile)
    .option("--set <name=value>", options.set, collect, [])
    .option("--kubeconfig <file>", options.kubeconfig)
    .option("--context <name>", options.context)
    .option("--state-dir <dir>", options.stateDir);
}

export function addRenewOptions(command: Command, messages: CliMessages): Command {
  const { options } = messages;
  addSelectionOptions(addNodeOptions(command, messages), messages)
    .option("--validity <duration>", options.validity)
    .option("--ca <name>", options.authority, collect, [])
    .option("--ca-key <file>", options.authorityKey)
    .option("--ca-validity <duration>", options.authorityValidity)
    .option("--recreate-ca <name>", options.recreateAuthority, collect, []);
  return addOptionAliases(addInstallOptions(command, messages), {
    "--authority": "--ca",
    "--authority-key": "--ca-key",
    "--authority-validity": "--ca-validity",
    "--recreate-authority": "--recreate-ca",
  });
}

/** Adds the options that select leaf certificates, their keys and their names. */
export function addSelectionOptions(command: Command, { options }: CliMessages): Command {
  return command
    .option("--all", options.all)
    .option("--within <duration>", options.within, defaultWithin)
    .option("--keep-key", options.keepKey)
    .option("--key-algorithm <name>", options.keyAlgorithm)
    .option("--add-san <name>", options.addSan, collect, []);
}

/** Adds the options that control how new certificates are installed. */
export function addInstallOptions(command: Command, { options }: CliMessages): Command {
  return command
    .option("--copies <known|all|none>", options.copies)
    .option("--copy <object>", options.copy, collect, [])
    .option("--restart-workloads", options.restartWorkloads)
    .option("--restart <workload>", options.restart, collect, [])
    .option("--allow-links-to <path>", options.allowLinksTo, collect, [])
    .option("--no-snapshot", options.noSnapshot)
    .option("--process <name.action=command>", options.process, collect, [])
    .option("--accept-clock", options.acceptClock)
    .option("--backup-to <path>", options.backupTo)
    .option("--backup-recipient <age1...|file>", options.backupRecipient, collect, []);
}

/**
 * The commands that accept `-f`. The entry `perennial` stands for the overview, which has no subcommand.
 * Other commands reject `-f`, because they would act on this machine instead of the cluster.
 */
export const clusterCommands: ReadonlySet<string> = new Set([
  "perennial",
  "check",
  "verify",
  "diagnose",
  "copies",
  "collect",
  "serve-operation",
  "plan",
  "renew",
  "apply",
  "repair",
  "csr generate",
  "csr install",
  "csr approve",
  "csr migrate-kubelets",
  "change-address",
  "rotate",
  "rotate status",
  "rotate finish",
  "kubeconfig refresh",
  "kubeconfig issue",
  "resume",
  "rollback",
  "runs list",
  "runs show",
  "runs follow",
  "runs report",
  "runs close",
  "runs prune",
]);

/** Adds `-f` and the password options to a command that can act on a whole cluster. */
export function addClusterOption(command: Command, { options }: CliMessages): Command {
  const acceptsDirectory =
    command.parent === null || ["check", "verify", "diagnose", "copies"].includes(command.name());
  return command
    .option(`-f, --file ${acceptsDirectory ? "<file|dir>" : "<file>"}`, options.file)
    .option("-k, --ask-pass", options.askPass)
    .option("-K, --ask-become-pass", options.askBecomePass);
}

/** Adds the options that narrow the check inside the cluster. */
export function addScopeOptions(command: Command, { options }: CliMessages): Command {
  return command
    .option("-n, --namespace <name>", options.scopeNamespace, collect, [])
    .option("-l, --selector <labels>", options.scopeSelector);
}

/** The options that {@link addPlanningOptions} adds for planning across the nodes of a cluster. */
export interface PlanningOptions {
  readonly acceptOutage?: boolean;
  readonly skipUnreachable?: boolean;
  readonly minReady?: string;
  readonly batch?: string;
}

/**
 * Returns the first of `--skip-unreachable`, `--min-ready` and `--batch` that was given, or null if none was given.
 * These flags require a cluster file.
 */
export function planningOptionIn(options: PlanningOptions): string | null {
  const names = ["skipUnreachable", "minReady", "batch"] as const;
  const flagName = names.find((name) => options[name] !== undefined);
  return flagName === undefined ? null : flags[flagName];
}

/** Adds the cluster options and the {@link PlanningOptions} to a command that creates a plan. */
export function addPlanningOptions(command: Command, messages: CliMessages): Command {
  const { options } = messages;
  return addClusterOption(command, messages)
    .option("--accept-outage", options.acceptOutage)
    .option("--skip-unreachable", options.skipUnreachable)
    .option("--min-ready <count|percent%>", options.minReady)
    .option("--batch <count|percent%>", options.batch);
}

/**
 * Adds `--probe`, `--no-probe` and `--runtime` to a command. Pass `only-looks` as `restarts` if the command restarts no
 * processes, so that the help text does not mention restarts.
 */
export function addLiveOptions(
  command: Command,
  { options }: CliMessages,
  restarts: "restarts" | "only-looks" = "restarts",
): Command {
  const [probe, noProbe] =
    restarts === "restarts" ? [options.probe, options.noProbe] : [options.probeOnly, options.noProbeOnly];
  return command
    .option("--probe", probe)
    .option("--no-probe", noProbe)
    .option("--runtime <name>", options.runtime);
}

/** Checks whether `--dry-run` is in effect. As in kubectl, `client` and `server` enable it and `none` does not. */
export function isDryRun({ dryRun }: { readonly dryRun?: string | true }): boolean {
  return dryRun !== undefined && dryRun !== "none";
}

export function addRunOptions(command: Command, { options }: CliMessages): Command {
  return command
    .option("-y, --yes", options.yes)
    .option("--verbose", options.verbose)
    .option("--ticket <id>", options.ticket)
    .option("--reason <text>", options.reason)
    .option("--break-lock", options.breakLock);
}

/**
 * Returns the arguments that select nodes, like {@link nodeArguments}, but accepts the options of any command.
 * Returns an empty list for a command that selects no node.
 */
export function nodeArgumentsIn(
  options: Partial<NodeOptions> & { readonly facts?: string },
): readonly string[] {
  return nodeArguments({ ...options, root: options.root ?? "/", set: options.set ?? [] });
}

/** Returns the command-line arguments that selected the nodes, such as `-f FILE`, so that suggested commands can repeat them. */
export function nodeArguments(options: NodeOptions & { readonly facts?: string }): readonly string[] {
  return [
    ...(options.file === undefined ? [] : ["-f", options.file]),
    ...(options.askPass === true ? ["-k"] : []),
    ...(options.askBecomePass === true ? ["-K"] : []),
    ...(options.facts === undefined ? [] : ["--facts", options.facts]),
    ...(options.root === "/" ? [] : ["--root", options.root]),
    ...(options.profile === undefined ? [] : ["--profile", options.profile]),
    ...options.set.flatMap((pair) => ["--set", pair]),
    ...(options.kubeconfig === undefined ? [] : ["--kubeconfig", options.kubeconfig]),
    ...(options.context === undefined ? [] : ["--context", options.context]),
    ...(options.stateDir === undefined ? [] : ["--state-dir", options.stateDir]),
    ...(options.probe === undefined ? [] : [options.probe ? "--probe" : "--no-probe"]),
    ...(options.runtime === undefined ? [] : ["--runtime", options.runtime]),
  ];
}
