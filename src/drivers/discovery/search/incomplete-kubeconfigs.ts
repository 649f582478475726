// Finds the kubeconfigs whose client certificate is missing. No signature relates such a file to the cluster.
import { posix } from "node:path";
import { currentUser, parseKubeconfig } from "../../../core/formats/kubeconfig.ts";
import { attempt, isAppError } from "../../../core/model/errors.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";

/** Returns the `paths` whose current user refers to a missing certificate for which `isOfCluster` is true. */
export async function selectIncompleteKubeconfigs(
  view: NodeView,
  paths: readonly string[],
  isOfCluster: (certificate: string) => boolean,
): Promise<readonly string[]> {
  const selected = paths.map(async (path) => {
    const reading = await view.read(path);
    if (reading.state !== "present" || !Buffer.from(reading.bytes).includes("client-certificate:")) return [];
    const kubeconfig = attempt(() => parseKubeconfig(reading.bytes));
    if (isAppError(kubeconfig)) return [];
    const { certificate } = currentUser(kubeconfig) ?? kubeconfig.users[0] ?? {};
    if (certificate?.form !== "file") return [];
    const target = posix.resolve(posix.dirname(path), certificate.path);
    return isOfCluster(target) && (await view.read(target)).state === "absent" ? [path] : [];
  });
  return (await Promise.all(selected)).flat();
}
