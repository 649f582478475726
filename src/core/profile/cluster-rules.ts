// The checks of cluster.yaml that span several nodes: duplicate nodes, and more than one local node.
import type { ClusterNode, NodeConnection } from "../model/cluster.ts";
import { type YamlNode, child } from "../kubeconfig/yaml-tree.ts";
import { type ClusterReader, keyAt } from "./cluster-reader.ts";

interface ReadNode {
  readonly item: YamlNode;
  readonly at: string;
  readonly node: ClusterNode;
}

export function checkNodeConflicts(nodes: readonly ReadNode[], reader: ClusterReader): void {
  reportDuplicates(nodes, { key: "name", of: ({ name }) => name }, reader);
  reportDuplicates(nodes, { key: "address", of: ({ address }) => address ?? "" }, reader);
  reportDuplicates(
    nodes,
    { key: "root", of: ({ reach }) => (reach.kind === "root" ? reach.root : "") },
    reader,
  );
  reportDuplicates(nodes, { key: "ssh", of: ({ reach }) => loginOf(reach) }, reader);
  const [, ...others] = nodes.filter(({ node }) => node.reach.kind === "local");
  for (const { item, at, node } of others)
    reader.fault(fieldOrParent(item, "local"), keyAt(at, "local"), "second-local", { value: node.name });
}

interface Trait {
  readonly key: string;
  /** Returns the value that must be unique. Empty values are ignored. */
  readonly of: (node: ClusterNode) => string;
}

function reportDuplicates(nodes: readonly ReadNode[], { key, of }: Trait, reader: ClusterReader): void {
  const first = new Map<string, number>();
  for (const { item, at, node } of nodes) {
    const value = of(node);
    if (value === "") continue;
    const place = fieldOrParent(item, key);
    const line = first.get(value);
    if (line === undefined) first.set(value, reader.lineOf(place));
    else reader.fault(place, keyAt(at, key), "duplicate", { value, detail: String(line) });
  }
}

/** Returns a key for an SSH target. Hosts with the same name are distinct if their port or jump host differs. */
function loginOf(reach: NodeConnection): string {
  if (reach.kind !== "ssh" || reach.host === "") return "";
  const port = reach.port === null ? "" : `:${reach.port}`;
  return `${reach.host}${port}${reach.jump === null ? "" : ` (${reach.jump})`}`;
}

function fieldOrParent(item: YamlNode, key: string): YamlNode {
  return (item.kind === "map" ? child(item, key) : undefined) ?? item;
}
