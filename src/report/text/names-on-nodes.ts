// Formats lists of certificate names. A name that occurs on several nodes appears once, followed by those nodes.
import type { AnyFinding } from "../../core/model/checks/finding.ts";
import { safeText } from "../escape.ts";
import { groupAcrossNodes } from "./group-across-nodes.ts";

type Named = Pick<AnyFinding, "name" | "node">;

/** Returns a finding's name, prefixed with its node if `nodes` has several entries: `m1/apiserver`, or `m1:/etc/x` for a path. */
export function qualifiedFindingName({ node, name }: Named, nodes: readonly string[]): string {
  const isPlain = nodes.length < 2 || node === "" || name === node;
  return `${isPlain ? "" : `${safeText(node)}${name.startsWith("/") ? ":" : "/"}`}${safeText(name)}`;
}

/**
 * Formats the names of findings, grouped by the nodes on which they occur.
 * `list` is the separator between items, and `on` formats a list of names together with its list of nodes.
 */
export function namesOnNodes(
  findings: readonly Named[],
  nodes: readonly string[],
  { list, on }: { readonly list: string; readonly on: (names: string, nodes: string) => string },
): string {
  const byName = groupAcrossNodes(
    findings.map((one) => ({ node: one.node, value: one })),
    ({ value }) => value.name,
  ).map(({ nodes: all, value }) => ({ nodes: [...new Set(all)], value }));
  const isOnOneNode = (one: { readonly nodes: readonly string[] }): boolean => one.nodes.length < 2;
  const onSeveralNodes = byName
    .filter((one) => !isOnOneNode(one))
    .map(({ nodes: all, value }) => ({ places: all.map(safeText).join(list), name: safeText(value.name) }));
  const places = [...new Set(onSeveralNodes.map((one) => one.places))];
  return [
    ...places.map((same) =>
      on(
        onSeveralNodes
          .filter((one) => one.places === same)
          .map(({ name }) => name)
          .join(list),
        same,
      ),
    ),
    ...byName.filter(isOnOneNode).map(({ value }) => qualifiedFindingName(value, nodes)),
  ].join(list);
}
