// Turns the options of a command into its targets, and prints the results of a query for each of them.
import { openTarget } from "../../app/target/open-target.ts";
import { closeTarget, type Passwords, type Target } from "../../app/target/target.ts";
import { toolVersion } from "../../app/version.ts";
import type { CheckResult } from "../../core/model/checks/check.ts";
import type { Cluster } from "../../core/model/cluster/cluster.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import { foreignText } from "../../core/model/reason.ts";
import { cliMessages } from "../../report/cli-messages.ts";
import { setSuggestedFile } from "../../report/commands/cluster-file.ts";
import { renderJson, renderYaml } from "../../report/json/data-text.ts";
import { type ClusterPart, clustersToJson, renderClusters } from "../../report/text/checks/clusters.ts";
import { exitCodeOfError, exitCodes } from "../exit-codes.ts";
import { isKubectlPlugin } from "../terminal/called-name.ts";
import type { Io } from "../terminal/io.ts";
import { getKubeSession } from "./kube-session.ts";
import { askPasswords, createLoginPrompts } from "./login-prompts.ts";
import { refuseOverriddenFlags, warnOfOtherCluster } from "./named-cluster.ts";
import { type NodeOptions, nodeArguments } from "./options.ts";
import { parseLiveChoice, parseProfileChoice } from "./requests.ts";
import { chooseClusterFile } from "./suggested-file.ts";
import { warnOfUnsafeSettings } from "./unsafe-settings.ts";

/**
 * Opens the target, runs `action` and closes the target. It has no nodes if a kubeconfig selects the cluster and this machine is
 * not one of its nodes. Reading nodes then fails; see `requireNodes`.
 * @throws AppError `cluster-mismatch` if `--kubeconfig` or `--context` selects a cluster that the target's nodes do not belong
 *   to, unless `isQuery` is set
 */
export async function withTarget<T>(
  options: NodeOptions,
  io: Io,
  action: (target: Target) => Promise<T>,
): Promise<T> {
  const opening = { options, io, passwords: () => askPasswords(options, io) };
  return withTargetOf(options.file ?? null, opening, action);
}

/**
 * Opens a target for an existing run, runs `action` and closes the target. Unlike {@link withTarget}, it tolerates a missing
 * or invalid profile file, because the run's plan contains the profile.
 */
export async function withRunTarget<T>(
  options: NodeOptions,
  io: Io,
  action: (target: Target) => Promise<T>,
): Promise<T> {
  const opening = {
    options: { ...options, isForRuns: true },
    io,
    passwords: () => askPasswords(options, io),
    isProfileOptional: true,
  };
  return withTargetOf(options.file ?? null, opening, action);
}

interface OpenOptions {
  readonly options: NodeOptions;
  readonly io: Io;
  readonly passwords: () => Promise<Passwords>;
  /** True if `--kubeconfig` and `--context` say nothing about the nodes. */
  readonly ignoresKubeconfig?: boolean | undefined;
  readonly isProfileOptional?: boolean;
}

/**
 * Opens a target, runs `action` and closes it. `file` is a cluster file, or null for the single node that the options select.
 */
async function withTargetOf<T>(
  file: string | null,
  { options, io, passwords, ignoresKubeconfig = false, isProfileOptional = false }: OpenOptions,
  action: (target: Target) => Promise<T>,
): Promise<T> {
  const target = await openTarget({
    file,
    root: options.root,
    at: io.now(),
    environment: io.environment,
    session: getKubeSession(io),
    isMachineClock: io.isMachineClock,
    allowLinksTo: options.allowLinksTo ?? [],
    stateDirectory: options.stateDir ?? null,
    choice: parseProfileChoice(options),
    live:
      file === null
        ? parseLiveChoice(options)
        : options.probe === false
          ? null
          : parseLiveChoice({ ...options, probe: true }),
    isProbed: options.probe === true,
    kubeconfig: options.kubeconfig ?? null,
    context: options.context ?? null,
    kubeconfigUse: ignoresKubeconfig ? "ignore" : options.isAboutThisMachine === true ? "compare" : "select",
    usesDefaultKubeconfig: isKubectlPlugin(io.environment),
    isQuery: options.isQuery === true,
    reusesFiles: options.reusesFiles === true,
    isForRuns: options.isForRuns === true,
    isProfileOptional,
    askPasswords: passwords,
    prepareLogin: () => ({ prompts: createLoginPrompts(io), signal: io.signal }),
    onClusterFile: (cluster, path) => reviewClusterFile(cluster, path, options, io),
  });
  try {
    if (target.named && target.named.match !== "same") warnOfOtherCluster(target.named, io);
    setSuggestedFile(await chooseClusterFile(target));
    return await action(target);
  } catch (error) {
    if (!isAppError(error, "locked")) throw error;
    const { canFollow } = await import("../../app/target/command-logs.ts");
    if (!(await canFollow(target, error.params))) throw error;
    throw new AppError("locked", { ...error.params, canFollow: true }, { cause: error.cause });
  } finally {
    await closeTarget(target);
  }
}

/** Warns about unsafe settings, and rejects the flags that a cluster file with only a kubeconfig would override. */
async function reviewClusterFile(
  cluster: Cluster,
  path: string,
  options: NodeOptions,
  io: Io,
): Promise<void> {
  await warnOfUnsafeSettings(cluster, path, io);
  if (cluster.api === undefined || cluster.scope === undefined) return;
  const { clusterFileOptions } = await import("../../app/target/cluster-files.ts");
  refuseOverriddenFlags(options, { ...clusterFileOptions(cluster), path }, io);
}

export interface QueryResult<T> {
  readonly answer: T;
  readonly exitCode: number;
}

/** The result or the error for one cluster file, or for a single node. In a directory, an error does not stop the other files. */
type ClusterOutcome<T> = {
  /** The path of the cluster file. Empty for a single node. */
  readonly path: string;
  /** The arguments that select the same nodes again. */
  readonly targetArgs: readonly string[];
  readonly exitCode: number;
} & ({ readonly answer: T } | { readonly error: AppError });

export interface ClusterOutcomes<T> {
  readonly isFolder: boolean;
  readonly answers: readonly ClusterOutcome<T>[];
  readonly exitCode: number;
}

/**
 * Runs the read-only query `query` on each selected cluster, one cluster at a time. The nodes of a cluster are read in parallel.
 * If `-f` names a directory of cluster files, errors are returned per file. Otherwise, errors are thrown.
 */
export async function eachTarget<T>(
  { ignoresKubeconfig, ...given }: NodeOptions & Pick<OpenOptions, "ignoresKubeconfig">,
  io: Io,
  query: (target: Target, targetArgs: readonly string[]) => Promise<QueryResult<T>>,
): Promise<ClusterOutcomes<T>> {
  const options = { ...given, isQuery: true, reusesFiles: true };
  if (options.file === undefined) {
    const targetArgs = nodeArguments(options);
    const opening = { options, io, ignoresKubeconfig, passwords: () => askPasswords(options, io) };
    return singleOutcome(
      await withTargetOf(null, opening, (target) => query(target, targetArgs)),
      targetArgs,
    );
  }
  // The cluster file reader is loaded only with `-f`, to keep the start-up of a single-node command short.
  const { clusterFileArguments, clusterFileOptions, findClusterFiles, requireRegularFile } =
    await import("../../app/target/cluster-files.ts");
  const { readHostedClusterFile } = await import("./hosted-cluster-file.ts");
  const { paths, isFolder } = await findClusterFiles(options.file);
  if (isFolder && options.stateDir !== undefined)
    throw new AppError("usage", {
      reason: foreignText(cliMessages(io.lang).usage.excludes("--state-dir", "--file DIR")),
    });
  let pendingPasswords: Promise<Passwords> | null = null;
  // Prompt once for all files, and only after one of them has proved valid.
  const passwords = (): Promise<Passwords> => (pendingPasswords ??= askPasswords(options, io));
  const answers: ClusterOutcome<T>[] = [];
  for (const path of paths) {
    let targetArgs = nodeArguments({ ...options, file: path });
    try {
      io.signal.throwIfAborted();
      if (isFolder) await requireRegularFile(path);
      const ofApi = isFolder ? await readHostedClusterFile(path) : null;
      if (ofApi !== null) {
        await warnOfUnsafeSettings(ofApi, path, io);
        targetArgs = clusterFileArguments(ofApi, path);
      }
      const own = ofApi === null ? options : { ...options, ...clusterFileOptions(ofApi) };
      refuseOverriddenFlags(options, { ...own, path }, io);
      const opening = { options: own, io, passwords, ignoresKubeconfig };
      const answered = await withTargetOf(ofApi === null ? path : null, opening, (target) =>
        query(target, targetArgs),
      );
      answers.push({ path, targetArgs, ...answered });
    } catch (error) {
      if (!isFolder || !isAppError(error) || error.code === "interrupted") throw error;
      answers.push({ path, targetArgs, error, exitCode: exitCodeOfError(error.code) });
    }
  }
  return { ...combineOutcomes(answers), isFolder };
}

/**
 * Combines the per-cluster results for a directory of cluster files into one value, whose exit code is the most severe of theirs.
 */
export function combineOutcomes<T>(answers: ClusterOutcomes<T>["answers"]): ClusterOutcomes<T> {
  return { isFolder: true, answers, exitCode: worstOf(answers.map(({ exitCode }) => exitCode)) };
}

/** Wraps the result for a single node, or for a file written by `collect`, so that {@link printOutcomes} can print it. */
export function singleOutcome<T>(
  { answer, exitCode }: QueryResult<T>,
  targetArgs: readonly string[],
): ClusterOutcomes<T> {
  return { isFolder: false, answers: [{ path: "", targetArgs, answer, exitCode }], exitCode };
}

/** Returns the most severe exit code. Errors and invalid files rank above findings. */
function worstOf(codes: readonly number[]): number {
  const order = [exitCodes.failed, exitCodes.usage, exitCodes.refused, exitCodes.attention];
  return order.find((code) => codes.includes(code)) ?? Math.max(...codes);
}

interface OutputFormatters<T> {
  /** The value of `-o`. */
  readonly output: string;
  /** The `kind` of the JSON object that wraps several clusters. */
  readonly kind: string;
  readonly at: number;
  readonly data: (result: T, targetArgs: readonly string[], exitCode: number) => unknown;
  readonly text: (result: T, targetArgs: readonly string[]) => string;
}

/** Prints the results in the chosen format and returns the exit code. */
export function printOutcomes<T>(
  found: ClusterOutcomes<T>,
  { output, kind, at, data, text }: OutputFormatters<T>,
  io: Io,
): number {
  const { isFolder, exitCode } = found;
  const isText = output !== "json" && output !== "yaml";
  const parts = found.answers.map((one): ClusterPart => {
    const { path, targetArgs, exitCode: own } = one;
    if ("error" in one) return { path, exitCode: own, shown: { error: one.error } };
    const shown = isText
      ? { text: text(one.answer, targetArgs) }
      : { data: data(one.answer, targetArgs, own) };
    return { path, exitCode: own, shown };
  });
  if (isText) io.out(renderClusters(parts, { isFolder, lang: io.lang, hasColor: io.hasColor }));
  else {
    const whole = clustersToJson(parts, { isFolder, kind, version: toolVersion, at, exitCode });
    io.out(output === "json" ? renderJson(whole) : renderYaml(whole));
  }
  return exitCode;
}

type KubeconfigText = typeof import("../../report/text/checks/in-cluster-text.ts");

/** Returns a function that gives the renderers for a result without nodes, and undefined for any other result. */
export async function loadKubeconfigText<T>(
  { answers }: ClusterOutcomes<T>,
  toResult: (answer: T) => CheckResult | undefined,
): Promise<(result: CheckResult) => KubeconfigText | undefined> {
  const isNeeded = answers.some((one) => "answer" in one && toResult(one.answer)?.skippedNodes !== undefined);
  const text = isNeeded ? await import("../../report/text/checks/in-cluster-text.ts") : undefined;
  return ({ skippedNodes }) => skippedNodes && text;
}
