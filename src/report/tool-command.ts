// Builds the Perennial command lines that hints suggest. They repeat the current node-selecting options, if the command accepts
// them.
import { flags } from "./flags.ts";
import { defaultProgramName, languageArguments, programName } from "./program-name.ts";
import { shellQuote } from "./shell.ts";
import { isUnderSudo } from "./sudo.ts";

/** The options with which Perennial was called, as far as they affect suggested commands. */
export interface Invocation {
  /** The name of the program, quoted for the shell. */
  readonly program: string;
  /** `/` for the live node. */
  readonly root: string;
  /** True with a cluster file. */
  readonly isCluster: boolean;
  /** True with `--probe`. */
  readonly isProbe: boolean;
  /** True with `--facts`. */
  readonly isCollected: boolean;
  /** The options that select the same cluster for kubectl. */
  readonly kubectlOptions: readonly string[];
}

/**
 * A function that builds a Perennial command line for a hint, and carries the options of the current invocation as properties.
 * `args` starts with the subcommand and must already be quoted for the shell.
 */
export type Tool = Invocation & ((args: string) => string);

/** Creates a command builder that appends `targetArgs`, the arguments that select the nodes, such as `["--root", "/mnt/m1"]`. */
export function toolCommand(targetArgs: readonly string[], program = programName()): Tool {
  const options = pairsOf(targetArgs);
  const find = (name: string) => options.find(([arg]) => arg === name);
  const invocation: Invocation = {
    program,
    root: find(flags.root)?.[1] ?? "/",
    isCluster: find("-f") !== undefined,
    isProbe: find(flags.probe) !== undefined,
    isCollected: find(flags.facts) !== undefined,
    kubectlOptions: options.filter(([arg]) => arg === flags.kubeconfig || arg === flags.context).flat(),
  };
  const build = (args: string): string =>
    [
      program,
      ...(args === "" ? [] : [args]),
      ...acceptedOptions(targetArgs, args).map(shellQuote),
      ...(/(?:^| )--lang\b/.test(args) ? [] : languageArguments()),
    ].join(" ");
  return Object.assign(build, invocation);
}

/** Returns a Perennial command line with `args` only, without the node-selecting options of the current invocation. */
export function plainTool(args: string): string {
  return toolCommand([])(args);
}

/**
 * Returns a Perennial command line to run on another machine.
 * It uses the default program name, whatever the name is on this machine. Under sudo it keeps the path, which `secure_path` may lack.
 */
export function remoteTool(args: string): string {
  return toolCommand([], isUnderSudo() ? programName() : defaultProgramName)(args);
}

/**
 * Returns the Perennial command line for `args`, prefixed with `sudo`.
 * The prefix is omitted with `-f`, because the cluster file configures sudo per node.
 */
export function sudoCommand(tool: Tool, args: string): string {
  return tool.isCluster || isUnderSudo() ? tool(args) : `sudo ${tool(args)}`;
}

/** Returns the arguments `--root ROOT`, or an empty list if `root` is `/`. */
export function rootArguments(root: string): readonly string[] {
  return root === "/" ? [] : [flags.root, root];
}

/**
 * Returns the `--root` directory of the current invocation, quoted for the shell, for use as a prefix of paths on the node.
 * Returns an empty string if the root is `/`.
 */
export function quotedRootPrefix(tool: Tool): string {
  return tool.root === "/" ? "" : shellQuote(tool.root);
}

const clusterWords = ["-f", "-k", "-K"];
const fileWords = [flags.root, flags.profile, "--set", flags.kubeconfig, flags.context, flags.stateDir];
const liveWords = ["--probe", flags.noProbe, flags.runtime];
const scopeWords = ["-n", "-l"];
const withValue: ReadonlySet<string> = new Set([
  "-f",
  ...fileWords,
  ...scopeWords,
  flags.runtime,
  flags.facts,
]);
/** The options that each command accepts (see test/cli/hints.test.ts). Other commands accept `clusterWords` and `fileWords`. */
const optionsByCommand: Readonly<Record<string, readonly string[]>> = {
  ...Object.fromEntries(
    ["plan", "renew", "apply", "repair", "csr", "rotate", "change-address", "resume", "rollback"].map(
      (command) => [command, [...clusterWords, ...fileWords, ...liveWords]],
    ),
  ),
  verify: [...clusterWords, ...fileWords, ...liveWords, ...scopeWords],
  // Only a few commands accept collected facts. All others are run on the node.
  check: [...clusterWords, ...fileWords, ...scopeWords, flags.facts],
  diagnose: [...clusterWords, ...fileWords, flags.facts],
  init: ["-k", "-K", ...fileWords, ...liveWords],
  collect: [flags.root],
  "collect --bundle": [...clusterWords, ...fileWords],
  inspect: [flags.facts],
  lab: [],
  profile: [],
  version: [],
  completion: [],
};

/** Returns the options in `targetArgs` that the command in `args` accepts and does not already specify. */
function acceptedOptions(targetArgs: readonly string[], args: string): readonly string[] {
  const own = args.split(" ");
  const command = own[0]?.startsWith("-") === true ? "" : (own[0] ?? "");
  const takes = optionsByCommand[`${command} ${own[1]}`] ??
    optionsByCommand[command] ?? [...clusterWords, ...fileWords];
  const profile = own.find((_, at) => own[at - 1] === flags.profile);
  // `--set` parameters apply to one profile only.
  const isOtherProfile = profile !== undefined && !targetArgs.includes(profile);
  const hasProbeFlag = own.includes("--probe") || own.includes(flags.noProbe);
  return pairsOf(targetArgs)
    .filter(([arg]) => takes.includes(arg))
    .filter(([arg]) => !(profile !== undefined && arg === flags.profile))
    .filter(([arg]) => !(isOtherProfile && arg === flags.set))
    .filter(([arg, pair = ""]) => !(arg === flags.set && args.includes(`${arg} ${pair.replace(/=.*/, "=")}`)))
    .filter(([arg]) => !(hasProbeFlag && (arg === "--probe" || arg === flags.noProbe)))
    .flat();
}

/** Groups each option with its value. */
function pairsOf(argv: readonly string[]): readonly (readonly [string, ...string[]])[] {
  const pairs: (readonly [string, ...string[]])[] = [];
  for (let at = 0; at < argv.length; at += 1) {
    const arg = argv[at] ?? "";
    const value = withValue.has(arg) ? argv[at + 1] : undefined;
    pairs.push(value === undefined ? [arg] : [arg, value]);
    if (value !== undefined) at += 1;
  }
  return pairs;
}
