// Assembles the input of a diagnosis other than logs: the node's facts, its findings and its most recently changed file.
import type { NodeKnowledge } from "../../core/checks/diagnose/knowledge.ts";
import type { Facts, ObjectFacts } from "../../core/checks/facts.ts";
import type { CheckResult } from "../../core/model/checks/check.ts";
import { type NewestChange, newestChange } from "../../drivers/discovery/files/newest-change.ts";
import {
  componentStarts,
  listeningPorts,
  ownAddresses,
} from "../../drivers/discovery/processes/local-processes.ts";
import { isCollected } from "../target/collected-node.ts";
import { type ReadableNode, isThisMachine } from "../target/place.ts";

/**
 * Returns the information about a node that a diagnosis needs in addition to logs.
 * For a remote node, or one loaded from the output of `collect`, file modification times are not read again.
 */
export function nodeKnowledge(
  node: ReadableNode,
  facts: Facts,
  { findings }: Pick<CheckResult, "findings">,
): NodeKnowledge {
  const objects = [...facts.slots.values()].flatMap((slot) => slot.objects);
  return { facts, findings, newestFile: newestOf(node, objects), startedAt: new Map() };
}

function newestOf(node: ReadableNode, objects: readonly ObjectFacts[]): NewestChange | null {
  const paths = [...new Set(objects.map(({ address }) => address.path))];
  if (node.isLocal) return newestChange(node.root, paths);
  const times = isCollected(node)
    ? paths.map((path) => {
        const file = node.collected.files.get(path);
        return { path, at: file?.state === "found" ? file.mtimeMs : undefined };
      })
    : objects.map(({ address, mtimeMs }) => ({ path: address.path, at: mtimeMs }));
  return times.reduce<NewestChange | null>((newest, { path, at }) => {
    if (at === undefined || (newest !== null && at <= newest.at)) return newest;
    return { path, at };
  }, null);
}

/** Returns the processes, listeners and addresses of this machine, if it is the node. */
export function liveKnowledge(
  local: ReadableNode,
  files: readonly string[],
): Partial<Pick<NodeKnowledge, "areLogsRead" | "startedAt" | "localNetwork" | "canProbe">> {
  const areLogsRead = files.length === 0;
  if (!isThisMachine(local)) return { areLogsRead, ...(local.logs ? { canProbe: true } : {}) };
  const localNetwork = { listening: listeningPorts(), addresses: ownAddresses() };
  return { areLogsRead, startedAt: componentStarts(), localNetwork };
}
