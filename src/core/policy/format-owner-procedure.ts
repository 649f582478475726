// Formats the first procedure of the tool that renews a node's certificates as one line. Empty if none is known.
import type { Inventory } from "../model/inventory.ts";

export function formatOwnerProcedure({ nodes }: Inventory, node: string): string {
  const { owner } = nodes.find((one) => one.node === node) ?? {};
  return owner?.ways[0]?.run.join(owner.renews === "by-hand" ? ", " : " && ") ?? "";
}
