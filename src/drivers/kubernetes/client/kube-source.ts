// Finds the settings for connecting to a cluster: a given kubeconfig, KUBECONFIG, ~/.kube/config, or the pod's service account in
// /var/run/secrets/kubernetes.io/serviceaccount.
import { existsSync } from "node:fs";
import { stat } from "node:fs/promises";
import { homedir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import {
  type ClusterAccess,
  readClusterAccess,
  kubeconfigUnusable,
} from "../../../core/formats/cluster-access.ts";
import { urlHost } from "../../../core/model/cluster/live.ts";
import { AppError } from "../../../core/model/errors.ts";
import { foreignText, noReason } from "../../../core/model/reason.ts";
import { errnoOf } from "../../system/errno.ts";
import { readBoundedFile } from "./kubeconfig-files.ts";
import type { KubeSession } from "./session.ts";

export type Environment = Readonly<Record<string, string | undefined>>;

export interface KubeSourceOptions {
  readonly environment: Environment;
  /** The session of the command. Without one, the client is unattended and shares nothing. */
  readonly session?: KubeSession | undefined;
  /** The kubeconfig's path; null to search as kubectl does. */
  readonly kubeconfig: string | null;
  /** The directory of the pod's service account. Default: the standard Kubernetes path. */
  readonly serviceAccountDirectory?: string;
}

/** The source of connection settings: kubeconfig `files` (the first wins), the `pod`'s service account, or `none`. */
export type KubeSource =
  | { readonly kind: "files"; readonly paths: readonly string[] }
  | { readonly kind: "pod"; readonly folder: string }
  | { readonly kind: "none"; readonly tried: readonly string[] };

const defaultDirectory = "/var/run/secrets/kubernetes.io/serviceaccount";

/**
 * Determines where the Kubernetes connection settings come from: a kubeconfig or the pod's service account. Reads no settings. A
 * kubeconfig that was specified explicitly is selected even if it does not exist.
 */
export function kubeSource({
  environment,
  kubeconfig,
  serviceAccountDirectory,
}: KubeSourceOptions): KubeSource {
  if (kubeconfig !== null) return { kind: "files", paths: [kubeconfig] };
  const named = (environment["KUBECONFIG"] ?? "").split(delimiter).filter((path) => path !== "");
  const candidates = named.length > 0 ? named : [join(environment["HOME"] ?? homedir(), ".kube/config")];
  const paths = [...new Set(candidates)].filter((path) => existsSync(path));
  if (paths.length > 0) return { kind: "files", paths };
  const directory = serviceAccountDirectory ?? defaultDirectory;
  const isPod = (environment["KUBERNETES_SERVICE_HOST"] ?? "") !== "" && existsSync(join(directory, "token"));
  return isPod ? { kind: "pod", folder: directory } : { kind: "none", tried: candidates };
}

/**
 * Reads the Kubernetes connection settings from a kubeconfig or from the pod's service account.
 * @throws AppError `kubeconfig-missing`, `kubeconfig-unusable`, `input-unreadable`
 */
export async function openKubeSource(
  source: KubeSource,
  {
    environment,
    session,
    context,
  }: Pick<KubeSourceOptions, "environment" | "session"> & { readonly context: string | null },
): Promise<ClusterAccess> {
  switch (source.kind) {
    case "none":
      throw new AppError("kubeconfig-missing", { tried: source.tried });
    case "files": {
      const files = await Promise.all(source.paths.map((path) => readInput(path, session)));
      return readClusterAccess(files, context, (warning) => session?.operator?.warn(warning));
    }
    case "pod":
      // A service account has no contexts. Fail instead of silently ignoring the requested context.
      if (context !== null)
        throw kubeconfigUnusable(
          { path: source.folder, entry: `contexts/${context}` },
          "context-unknown",
          noReason,
        );
      return podAccess(source.folder, environment);
  }
}

export async function readInput(
  path: string,
  session?: KubeSession,
): Promise<{ readonly path: string; readonly bytes: Uint8Array }> {
  try {
    const absolute = resolve(path);
    const isPipe = !(await stat(path)).isFile();
    const bytes = session?.pipes.get(absolute) ?? readBoundedFile(path);
    if (isPipe) session?.pipes.set(absolute, bytes);
    return { path, bytes: await bytes };
  } catch (cause) {
    throw new AppError(
      "input-unreadable",
      { path, reason: foreignText(errnoOf(cause) ?? "unknown") },
      { cause },
    );
  }
}

/** Builds the in-cluster settings, like client-go's rest.InClusterConfig. */
async function podAccess(directory: string, environment: Environment): Promise<ClusterAccess> {
  const host = environment["KUBERNETES_SERVICE_HOST"] ?? "";
  const port = environment["KUBERNETES_SERVICE_PORT"] ?? "443";
  const namespace = new TextDecoder().decode((await readInput(join(directory, "namespace"))).bytes).trim();
  const place = { path: directory, entry: "" };
  return {
    context: null,
    namespace: namespace === "" ? "default" : namespace,
    cluster: {
      place,
      server: `https://${urlHost(host)}:${port}`,
      authority: { form: "file", path: join(directory, "ca.crt") },
    },
    user: { place, tokenFile: join(directory, "token") },
  };
}
