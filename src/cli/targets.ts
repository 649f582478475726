// Opens the sessions that a command line selects: a single node, the cluster of a kubeconfig, or the nodes of `-f`, one cluster at
// a time.
import { resolveParams } from "../core/profile/profile.ts";
import type { ProfileChoice } from "../app/snapshot/gather.ts";
import { isProfilePath } from "../core/profile/is-profile-path.ts";
import { apiProfileIds, findProfile, isReadOnly } from "../app/target/profile-registry.ts";
import { closeSession, openCluster, openNode, type Passwords, type Session } from "../app/target/target.ts";
import { AppError, isAppError } from "../core/model/errors.ts";
import type { NamedCluster } from "../core/model/named-cluster.ts";
import { cliMessages } from "../report/cli-messages.ts";
import { type ClusterPart, clustersToJson, renderClusters } from "../report/clusters.ts";
import { renderJson, renderYaml } from "../report/data-text.ts";
import { toolVersion } from "../app/version.ts";
import { isKubectlPlugin } from "./called-name.ts";
import { exitCodeOfError, exitCodes } from "./exit-codes.ts";
import type { Io } from "./io.ts";
import { compareWithFlags, refuseOverriddenFlags, warnOfOtherCluster } from "./named-cluster.ts";
import { type NodeOptions, nodeArguments } from "./options.ts";
import { askPasswords } from "./passwords.ts";
import { parseLiveChoice, parseProfileChoice } from "./requests.ts";

/**
 * Opens the session, runs `action` and closes the session. It has no nodes if a kubeconfig selects the cluster and this machine is
 * not one of its nodes. Reading nodes then fails; see `requireNodes`.
 * @throws AppError `cluster-mismatch` if `--kubeconfig` or `--context` selects a cluster that the session's nodes do not belong
 *   to, unless `isQuery` is set
 */
export async function withSession<T>(
  options: NodeOptions,
  io: Io,
  action: (session: Session) => Promise<T>,
): Promise<T> {
  const opening = { options, io, passwords: () => askPasswords(options, io) };
  return withSessionOf(options.file ?? null, opening, action);
}

/**
 * Opens a session for an existing run, runs `action` and closes the session. Unlike {@link withSession}, it tolerates a missing
 * or invalid profile file, because the run's plan contains the profile.
 */
export async function withRunSession<T>(
  options: NodeOptions,
  io: Io,
  action: (session: Session) => Promise<T>,
): Promise<T> {
  const opening = {
    options: { ...options, isForRuns: true },
    io,
    passwords: () => askPasswords(options, io),
    isProfileOptional: true,
  };
  return withSessionOf(options.file ?? null, opening, action);
}

/**
 * Loads a profile file once for all nodes. It also loads the profile of a hosted control plane, which specifies where to connect.
 */
async function loadChoice(
  choice: ProfileChoice,
  isOptional: boolean,
): Promise<{ readonly choice: ProfileChoice; readonly failure?: AppError }> {
  const { id } = choice;
  if (id === null || !(isProfilePath(id) || apiProfileIds().includes(id))) return { choice };
  try {
    const loaded = await findProfile(id);
    // Validate --set now, so that an error names the profile file as it was typed and not by its `id`.
    if (!isReadOnly(loaded)) resolveParams({ ...loaded.profile, id }, choice.params);
    return { choice: { ...choice, loaded } };
  } catch (error) {
    if (isOptional && isAppError(error)) return { choice, failure: error };
    throw error;
  }
}

/**
 * Checks, before a command accesses nodes, that they belong to the cluster of `--kubeconfig` and `--context`. It is not called
 * for a hosted control plane, for which these options select the cluster.
 */
type ClusterGuard = (session: Session, options: NodeOptions, io: Io) => Promise<unknown>;

/** Refuses the nodes of another cluster, or warns about them if the command only reads. Returns the comparison. */
export async function guardCluster(
  session: Session,
  options: NodeOptions,
  io: Io,
): Promise<NamedCluster | null> {
  const named = await compareWithFlags(session, options, io);
  if (named === null || named.match === "same") return named;
  if (options.isQuery !== true) throw new AppError("cluster-mismatch", named);
  warnOfOtherCluster(named, io);
  return named;
}

interface OpenOptions {
  readonly options: NodeOptions;
  readonly io: Io;
  readonly passwords: () => Promise<Passwords>;
  readonly guard?: ClusterGuard | undefined;
  readonly isProfileOptional?: boolean;
}

/**
 * Opens a session, runs `action` and closes it. `file` is a cluster file, or null for the single node that the options select.
 */
async function withSessionOf<T>(
  file: string | null,
  { options, io, passwords, guard = guardCluster, isProfileOptional = false }: OpenOptions,
  action: (session: Session) => Promise<T>,
): Promise<T> {
  const { environment, isMachineClock } = io;
  const common = {
    environment,
    isMachineClock,
    allowLinksTo: options.allowLinksTo ?? [],
    stateDirectory: options.stateDir ?? null,
  };
  const profileChoice = parseProfileChoice(options);
  const guarded = async (session: Session): Promise<T> => {
    await guard(session, options, io);
    return action(session);
  };
  if (file === null) {
    const { choice, failure } = await loadChoice(profileChoice, isProfileOptional);
    const singleNodeOptions = { ...common, choice, live: parseLiveChoice(options) };
    const profile = choice.loaded && !isReadOnly(choice.loaded) ? choice.loaded.profile : null;
    if (profile?.place === undefined) {
      const session = openNode(options.root, singleNodeOptions);
      if (failure === undefined) return guarded(await followKubeconfig(session, options, io));
      // The unreadable profile may describe a hosted control plane. Use this node's runs only if one of them used that profile.
      const { hasRunOfProfile } = await import("../app/target/runs-of-profile.ts");
      if (await hasRunOfProfile(session, profileChoice.id ?? "")) return guarded(session);
      throw failure;
    }
    const { openHostedSession } = await import("../app/target/api-place.ts");
    const { kubeconfig = null, context = null } = options;
    return runAndClose(
      await openHostedSession(profile, { ...singleNodeOptions, kubeconfig, context }),
      action,
    );
  }
  const { clusterFileOptions, readClusterFile } = await import("../app/target/cluster-files.ts");
  const cluster = await readClusterFile(file);
  if (cluster.unsafeSettings !== undefined) {
    const { renderError } = await import("../report/error-text.ts");
    const problem = new AppError("cluster-invalid", { path: file, faults: cluster.unsafeSettings });
    io.err(cliMessages(io.lang).warning(renderError(problem, io.lang).error));
  }
  if (cluster.api !== undefined && cluster.scope !== undefined) {
    refuseOverriddenFlags(options, { ...clusterFileOptions(cluster), path: file }, io);
    const { openKubeconfigSession } = await import("../app/target/kubeconfig-target.ts");
    return guarded({ ...(await openKubeconfigSession(cluster.api, common)), kubeconfigFile: cluster });
  }
  // Options on the command line override the cluster file.
  const wanted = {
    id: profileChoice.id ?? cluster.profile,
    params: { ...cluster.params, ...profileChoice.params },
  };
  const session = await openCluster(cluster, {
    ...common,
    choice: (await loadChoice(wanted, isProfileOptional)).choice,
    live: options.probe === false ? null : parseLiveChoice({ ...options, probe: true }),
    isProbed: options.probe === true,
    passwords: await passwords(),
  });
  return runAndClose(session, guarded);
}

/** Replaces the session of this machine if `--kubeconfig`, `--context` or kubectl's own configuration selects the cluster. */
async function followKubeconfig(local: Session, options: NodeOptions, io: Io): Promise<Session> {
  const { kubeconfig = null, context = null, stateDir = null, isForRuns = false, isQuery = false } = options;
  const { environment, isMachineClock } = io;
  const isImplied = kubeconfig === null && context === null;
  if (options.root !== "/" || options.isAboutThisMachine === true) return local;
  if (isImplied && !isKubectlPlugin(environment)) return local;
  const { selectByKubeconfig } = await import("../app/target/kubeconfig-target.ts");
  return selectByKubeconfig(
    local,
    { kubeconfig, context },
    { environment, isMachineClock, stateDirectory: stateDir, isImplied, isForRuns, isQuery, at: io.now() },
  );
}

async function runAndClose<T>(session: Session, action: (session: Session) => Promise<T>): Promise<T> {
  try {
    return await action(session);
  } finally {
    await closeSession(session);
  }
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
export async function eachSession<T>(
  { guard, ...given }: NodeOptions & Pick<OpenOptions, "guard">,
  io: Io,
  query: (session: Session, targetArgs: readonly string[]) => Promise<QueryResult<T>>,
): Promise<ClusterOutcomes<T>> {
  const options = { ...given, isQuery: true };
  if (options.file === undefined) {
    const targetArgs = nodeArguments(options);
    const opening = { options, io, guard, passwords: () => askPasswords(options, io) };
    return singleOutcome(
      await withSessionOf(null, opening, (session) => query(session, targetArgs)),
      targetArgs,
    );
  }
  // The cluster file reader is loaded only with `-f`, to keep the start-up of a single-node command short.
  const { clusterFileArguments, clusterFileOptions, findClusterFiles, requireRegularFile } =
    await import("../app/target/cluster-files.ts");
  const { readHostedClusterFile } = await import("./hosted-cluster-file.ts");
  const { paths, isFolder } = await findClusterFiles(options.file);
  if (isFolder && options.stateDir !== undefined)
    throw new AppError("usage", { reason: cliMessages(io.lang).usage.excludes("--state-dir", "--file DIR") });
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
      if (ofApi !== null) targetArgs = clusterFileArguments(ofApi, path);
      const own = ofApi === null ? options : { ...options, ...clusterFileOptions(ofApi) };
      refuseOverriddenFlags(options, { ...own, path }, io);
      const opening = { options: own, io, passwords, guard };
      const answered = await withSessionOf(ofApi === null ? path : null, opening, (session) =>
        query(session, targetArgs),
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
