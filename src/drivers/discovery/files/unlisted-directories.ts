// Records the directories that discovery fails to list, so that none passes for an empty one.
import type { NodeInventory } from "../../../core/model/pki/inventory.ts";
import { hasReason, type Reason } from "../../../core/model/reason.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";

/** Runs `discover`, and adds the directories that it could neither list nor report itself. */
export async function withUnlistedDirectories(
  view: NodeView,
  discover: (view: NodeView) => Promise<NodeInventory>,
): Promise<NodeInventory> {
  const failures = new Map<string, Reason>();
  const inventory = await discover({
    ...view,
    async list(path) {
      const names = await view.list(path);
      // `collect` omits most directories by design.
      if (names !== null && "unreadable" in names && !hasReason(names.unreadable, "not-collected"))
        failures.set(path, names.unreadable);
      return names;
    },
  });
  for (const { address } of inventory.notes) failures.delete(address.path);
  for (const { path } of inventory.processes?.flatMap(({ unread }) => unread) ?? []) failures.delete(path);
  const unlistedDirectories = [...failures].map(([path, reason]) => ({ path, reason }));
  return failures.size === 0 ? inventory : { ...inventory, unlistedDirectories };
}
