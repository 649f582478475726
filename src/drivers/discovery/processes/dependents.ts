// Finds non-static pods that read the node's certificates, by examining the mounts of their Docker containers.
import type { ProcessSlot } from "../../../core/model/cluster/live.ts";
import type { CertificateSlot } from "../../../core/model/pki/inventory.ts";
import { arrayOrEmpty, objectOrEmpty, stringOrEmpty } from "../../../core/model/untrusted-json.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import { listDirectoryOrEmpty } from "../files/list-directory-or-empty.ts";
import { parseContainerJson, dockerContainersDirectory, parseDockerMounts } from "./commands.ts";

/**
 * Finds the Docker containers of non-static pods that mount one of the given certificates. Skips the containers named in `known`,
 * which belong to static pods.
 */
export async function findDependentContainers(
  view: NodeView,
  slots: readonly CertificateSlot[],
  known: ReadonlySet<string>,
): Promise<readonly ProcessSlot[]> {
  const ids = await listDirectoryOrEmpty(view, dockerContainersDirectory);
  const found = await Promise.all(
    ids.map(async (id): Promise<readonly ProcessSlot[]> => {
      const reading = await view.read(`${dockerContainersDirectory}/${id}/config.v2.json`);
      if (reading.state !== "present") return [];
      const container = parseContainerJson(Buffer.from(reading.bytes));
      const labels = objectOrEmpty(objectOrEmpty(container["Config"])["Labels"]);
      const name = stringOrEmpty(labels["io.kubernetes.container.name"]);
      if (name === "" || name === "POD" || known.has(name)) return [];
      // Skip leftovers of a removed static pod, which the kubelet does not restart. Their UID is a hash; API pods have a UUID.
      if (/^[0-9a-f]{32}$/.test(stringOrEmpty(labels["io.kubernetes.pod.uid"]))) return [];
      // A completed init container or job has no certificate loaded and need not run again.
      const state = objectOrEmpty(container["State"]);
      const hasRun = !stringOrEmpty(state["StartedAt"]).startsWith("0001-");
      if (hasRun && state["Running"] === false && state["ExitCode"] === 0) return [];
      const reads = slots.filter((slot) => isGiven(slot, container)).map((slot) => slot.id);
      if (reads.length === 0) return [];
      const grace = Number(
        stringOrEmpty(labels["annotation.io.kubernetes.pod.terminationGracePeriod"]) || 30,
      );
      return [dependent(view.node, name, { reads, graceSeconds: grace })];
    }),
  );
  return [...new Map(found.flat().map((one) => [one.consumer, one])).values()].toSorted((one, other) =>
    one.consumer < other.consumer ? -1 : 1,
  );
}

/**
 * Checks whether a container reads a slot's file. If its command names files in a mounted directory, only those count; otherwise
 * all do.
 */
function isGiven({ holder }: CertificateSlot, container: ReturnType<typeof parseContainerJson>): boolean {
  if (holder.form !== "pem") return false;
  const { path } = holder.certificate;
  const inside = parseDockerMounts(container).flatMap(([target, onNode]) =>
    path === onNode || path.startsWith(`${onNode}/`)
      ? [{ target, file: target + path.slice(onNode.length) }]
      : [],
  );
  const commandLine = [
    stringOrEmpty(container["Path"]),
    ...arrayOrEmpty(container["Args"]).map(stringOrEmpty),
  ].join(" ");
  return inside.some(({ target, file }) => commandLine.includes(file) || !commandLine.includes(`${target}/`));
}

function dependent(
  node: string,
  name: string,
  own: Pick<ProcessSlot, "reads" | "graceSeconds">,
): ProcessSlot {
  return {
    node,
    consumer: name,
    manifest: null,
    isFromApi: true,
    version: null,
    endpoints: [],
    health: { form: "none" },
    ...own,
  };
}
