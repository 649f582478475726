// Selects and opens the target of a command.
import { resolve } from "node:path";
import type { Cluster, KubeconfigSelection } from "../../core/model/cluster/cluster.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import { isProfilePath } from "../../core/profile/is-profile-path.ts";
import { resolveParams } from "../../core/profile/profile.ts";
import { type LoginRequest, resolveHostKeys, tryLogins } from "./log-in.ts";
import type { ProfileChoice } from "./profile-registry.ts";
import { apiProfileIds, findProfile, isReadOnly } from "./profile-registry.ts";
import {
  type ClusterOptions,
  type Passwords,
  type Target,
  closeTarget,
  openCluster,
  openNode,
} from "./target.ts";

export interface TargetRequest extends Omit<ClusterOptions, "passwords">, KubeconfigSelection {
  /** The cluster file, or null for the node at `root`. */
  readonly file: string | null;
  readonly root: string;
  /** The current time, in ms since the epoch. */
  readonly at: number;
  /** True if the command changes nothing. Its nodes then need not belong to the cluster of the kubeconfig. */
  readonly isQuery: boolean;
  /** True if the command takes a snapshot before it changes anything. That snapshot reuses the files read until then. */
  readonly reusesFiles: boolean;
  /** True for a repair and for the commands on stored runs. */
  readonly isForRuns: boolean;
  /** Tolerates a missing or invalid profile file, because a stored plan contains the profile. */
  readonly isProfileOptional: boolean;
  /** Whether a kubeconfig may replace this machine as the target, is only compared with the nodes, or has another purpose. */
  readonly kubeconfigUse: "select" | "compare" | "ignore";
  /** True if kubectl's default kubeconfig counts as selected. */
  readonly usesDefaultKubeconfig: boolean;
  /** Called with a valid cluster file, before anything is opened. */
  readonly onClusterFile: (cluster: Cluster, path: string) => Promise<void>;
  readonly askPasswords: () => Promise<Passwords>;
  /** Called if there are SSH nodes. With prompts, all of them are connected at once, instead of on first use. */
  readonly prepareLogin?: () => LoginRequest;
}

/**
 * Opens the target that `request` selects. The caller closes it.
 * @throws AppError `cluster-mismatch` if a command would change nodes outside the cluster of its kubeconfig; the errors of the
 *   cluster file, the profile and the kubeconfig
 */
export async function openTarget(request: TargetRequest): Promise<Target> {
  const { file, kubeconfig, context, isQuery } = request;
  const opened = await (file === null ? openWithoutFile(request) : openClusterFile(file, request));
  const target: Target = request.reusesFiles ? { files: new Map(), ...opened } : opened;
  const isCompared = request.kubeconfigUse !== "ignore" && (kubeconfig ?? context) !== null;
  if (!isCompared || target.kind === "hosted" || target.kind === "kubeconfig" || target.named) return target;
  try {
    const { compareNamedCluster } = await import("./kubeconfig-target.ts");
    const named = await compareNamedCluster(target, { kubeconfig, context }, request.at);
    if (named.match !== "same" && !isQuery) throw new AppError("cluster-mismatch", named);
    return { ...target, named };
  } catch (error) {
    await closeTarget(target);
    throw error;
  }
}

async function openWithoutFile(request: TargetRequest): Promise<Target> {
  const { root, kubeconfig, context } = request;
  const { choice, failure } = await loadChoice(request.choice, request.isProfileOptional);
  const profile = choice.loaded && !isReadOnly(choice.loaded) ? choice.loaded.profile : null;
  if (profile?.place !== undefined) {
    const { connectHostedTarget } = await import("./api-place.ts");
    return (await connectHostedTarget(profile, { ...request, choice })).target;
  }
  const node = openNode(root, { ...request, choice });
  if (failure !== undefined) {
    // The unreadable profile may describe a hosted control plane. Use this node's runs only if one of them used that profile.
    const { hasRunOfProfile } = await import("./runs-of-profile.ts");
    if (await hasRunOfProfile(node, choice.id ?? "")) return node;
    throw failure;
  }
  const isImplied = kubeconfig === null && context === null;
  if (root !== "/" || request.kubeconfigUse !== "select" || (isImplied && !request.usesDefaultKubeconfig))
    return node;
  const { selectByKubeconfig } = await import("./kubeconfig-target.ts");
  const local = request.reusesFiles ? { ...node, files: new Map() } : node;
  let selected: Target | undefined;
  try {
    selected = await selectByKubeconfig(local, { kubeconfig, context }, { ...request, isImplied });
    return selected;
  } finally {
    if (selected?.kind !== "node") await closeTarget(local);
  }
}

async function openClusterFile(path: string, request: TargetRequest): Promise<Target> {
  const cluster = await (await import("./cluster-files.ts")).readClusterFile(path);
  await request.onClusterFile(cluster, path);
  if (cluster.api !== undefined && cluster.scope !== undefined) {
    const { openKubeconfigTarget } = await import("./kubeconfig-target.ts");
    return { ...(await openKubeconfigTarget(cluster.api, request)), file: cluster };
  }
  // Options on the command line override the cluster file.
  const { id, params } = request.choice;
  const wanted = { id: id ?? cluster.profile, params: { ...cluster.params, ...params } };
  const { choice } = await loadChoice(wanted, request.isProfileOptional);
  const target = await openCluster(cluster, { ...request, choice, passwords: await request.askPasswords() });
  const logins = target.places.flatMap((place) => place.login ?? []);
  const login = logins.length === 0 ? undefined : request.prepareLogin?.();
  try {
    // The command reports the remaining failures when it reads the nodes.
    if (login?.prompts) await resolveHostKeys(await tryLogins(logins, login), login);
  } catch (error) {
    await closeTarget(target);
    throw error;
  }
  return { ...target, path: resolve(path) };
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
