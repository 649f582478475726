// Finds pods created through the API that read the node's certificates. They are identified by their docker mounts, not by name.
import { arrayOf, objectOf, textOf } from "../../core/model/foreign-json.ts";
import type { CertificateSlot } from "../../core/model/inventory.ts";
import type { ProcessSlot } from "../../core/model/live.ts";
import type { NodeView } from "../../engine/ports/node-view.ts";
import { containerIn, containersFolder, mountsOf } from "./commands.ts";
import { namesIn } from "./names-in.ts";

/**
 * Returns one process for each container that mounts a file of these slots. `known` lists static pod containers, which are
 * skipped.
 */
export async function dependentsOf(
  view: NodeView,
  slots: readonly CertificateSlot[],
  known: ReadonlySet<string>,
): Promise<readonly ProcessSlot[]> {
  const ids = await namesIn(view, containersFolder);
  const found = await Promise.all(
    ids.map(async (id): Promise<readonly ProcessSlot[]> => {
      const reading = await view.read(`${containersFolder}/${id}/config.v2.json`);
      if (reading.state !== "present") return [];
      const container = containerIn(Buffer.from(reading.bytes));
      const labels = objectOf(objectOf(container["Config"])["Labels"]);
      const name = textOf(labels["io.kubernetes.container.name"]);
      if (name === "" || name === "POD" || known.has(name)) return [];
      // Skip leftovers of a removed static pod, which the kubelet does not restart. Their UID is a hash; API pods have a UUID.
      if (/^[0-9a-f]{32}$/.test(textOf(labels["io.kubernetes.pod.uid"]))) return [];
      // A completed init container or job has no certificate loaded and need not run again.
      const state = objectOf(container["State"]);
      const hasRun = !textOf(state["StartedAt"]).startsWith("0001-");
      if (hasRun && state["Running"] === false && state["ExitCode"] === 0) return [];
      const reads = slots.filter((slot) => isGiven(slot, container)).map((slot) => slot.id);
      if (reads.length === 0) return [];
      const grace = Number(textOf(labels["annotation.io.kubernetes.pod.terminationGracePeriod"]) || 30);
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
function isGiven({ holder }: CertificateSlot, container: ReturnType<typeof containerIn>): boolean {
  if (holder.form !== "pem") return false;
  const { path } = holder.certificate;
  const inside = mountsOf(container).flatMap(([target, onNode]) =>
    path === onNode || path.startsWith(`${onNode}/`)
      ? [{ target, file: target + path.slice(onNode.length) }]
      : [],
  );
  const said = [textOf(container["Path"]), ...arrayOf(container["Args"]).map(textOf)].join(" ");
  return inside.some(({ target, file }) => said.includes(file) || !said.includes(`${target}/`));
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
