// Reads, tests and replaces the operator's own kubeconfig files.
import { stat } from "node:fs/promises";
import { certificatesIn } from "../../core/checks/observe.ts";
import { readClusterAccess, withEntryContext } from "../../core/formats/cluster-access.ts";
import { type KubeconfigFile, parseKubeconfigInput } from "../../core/formats/kubeconfig-input.ts";
import {
  emptyMap,
  type KubeconfigSource,
  readKubeconfig,
  readNamedEntries,
} from "../../core/formats/kubeconfig.ts";
import { toFailureReason } from "../../core/model/error-reason.ts";
import { AppError, isAppError } from "../../core/model/errors.ts";
import type { OperatorKubeconfig, OtherServer } from "../../core/plan/access/contexts.ts";
import { createOperatorFile } from "../../drivers/files/operator-files.ts";
import { kubeSource, readInput } from "../../drivers/kubernetes/client/kube-source.ts";
import { readBoundedFile, readPem } from "../../drivers/kubernetes/client/kubeconfig-files.ts";
import { connectKubeClient } from "../../drivers/kubernetes/client/open-kube-client.ts";
import { withKubeconfigLock, withReplacement } from "../../drivers/kubernetes/client/replace-kubeconfig.ts";
import { errnoOf } from "../../drivers/system/errno.ts";
import { failpointsFromEnvironment } from "../../drivers/system/system-ports.ts";
import type { Target } from "./target.ts";

/** Reads the files that kubectl would merge. @throws AppError `kubeconfig-missing`, `kubeconfig-unusable`, `input-unreadable` */
export function readOperatorKubeconfigs(
  { environment }: Target,
  kubeconfig: string | null,
): Promise<readonly OperatorKubeconfig[]> {
  const source = kubeSource({ environment, kubeconfig });
  if (source.kind !== "files")
    throw new AppError("kubeconfig-missing", { tried: source.kind === "none" ? source.tried : [] });
  return Promise.all(source.paths.map(readEntries));
}

async function readEntries(path: string): Promise<OperatorKubeconfig> {
  const file = await readInput(path);
  const place = { path, entry: "" };
  const root = withEntryContext(place, () => parseKubeconfigInput(file).root ?? emptyMap);
  const { contexts, clusters, users } = withEntryContext(place, () => readKubeconfig(root));
  const fields = readNamedEntries(root, "users", "user").map(({ body }) => [...body.entries.keys()]);
  const read = async (source: KubeconfigSource | { readonly form: "none" } | undefined, entry: string) => {
    try {
      const pem = source?.form === "none" ? undefined : await readPem(source, { path, entry });
      return { certificates: pem === undefined ? [] : certificatesIn(pem) };
    } catch (error) {
      if (!isAppError(error, "kubeconfig-unusable")) throw error;
      // The missing file of another cluster's entry is no obstacle.
      return { certificates: [], readError: error };
    }
  };
  return {
    ...file,
    contexts,
    clusters: await Promise.all(
      clusters.map(async ({ name, server, authority }, index) => ({
        server: server ?? null,
        path,
        index,
        name,
        ...(await read(authority, `clusters/${name}`)),
      })),
    ),
    users: await Promise.all(
      users.map(async ({ name, certificate }, index) => ({
        path,
        index,
        name,
        ...(await read(certificate, `users/${name}`)),
        hasOtherFields: (fields[index] ?? []).some((field) => !field.startsWith("client-")),
      })),
    ),
  };
}

/** Sends a request that every authenticated user may send, and no anonymous one. @throws AppError `kubeconfig-test-failed` */
export async function testContext(
  { environment, session }: Target,
  files: readonly KubeconfigFile[],
  {
    context,
    signal,
    otherServer,
  }: { readonly context: string; readonly otherServer: OtherServer | null; readonly signal: AbortSignal },
): Promise<void> {
  const client = connectKubeClient({ access: readClusterAccess(files, context), environment, session }, []);
  try {
    await client.text("/api", { signal });
  } catch (error) {
    signal.throwIfAborted();
    if (!isAppError(error)) throw error;
    throw new AppError("kubeconfig-test-failed", {
      context,
      server: client.server,
      ...(otherServer && { otherServer }),
      reason: toFailureReason(error),
    });
  } finally {
    client.close();
  }
}

export interface ReplacedKubeconfig {
  readonly backup: string;
  /** True if other users have lost their access to the file. */
  readonly isRestricted: boolean;
}

/** Backs up a file and replaces it, unless it has changed. @throws AppError `access-refused`, `out-failed` */
export async function replaceKubeconfig(
  { environment }: Target,
  { path, bytes: old }: KubeconfigFile,
  { bytes, hasNewKey, at }: { readonly bytes: Uint8Array; readonly hasNewKey: boolean; readonly at: number },
): Promise<ReplacedKubeconfig> {
  const backup = `${path}.${new Date(at).toISOString().replaceAll(/[-:.]/g, "")}.bak`;
  try {
    return await withKubeconfigLock(path, async (resolved) => {
      if (!(await readBoundedFile(resolved)).equals(old))
        throw new AppError("access-refused", { why: "changed", name: path });
      const { mode } = await stat(resolved);
      // A group keeps its access to an embedded key. It may have had none to a key that the file only referred to.
      const forbidden = countKeys(bytes) > countKeys(old) ? 0o077 : 0o007;
      const isRestricted = hasNewKey && (mode & forbidden) !== 0;
      await withReplacement(
        resolved,
        async (replace) => {
          createOperatorFile(backup, old, 0o600);
          await failpointsFromEnvironment(environment).hit("kubeconfig.after-backup");
          await replace(bytes);
        },
        isRestricted ? 0o600 : 0o777,
      );
      return { backup, isRestricted };
    });
  } catch (error) {
    if (isAppError(error)) throw error;
    const cause = errnoOf(error) ?? "unknown";
    if (cause === "EEXIST") throw new AppError("access-refused", { why: "locked", name: `${path}.lock` });
    throw new AppError("out-failed", { path, cause }, { cause: error });
  }
}

function countKeys(bytes: Uint8Array): number {
  return Buffer.from(bytes).toString().split("client-key-data").length - 1;
}
