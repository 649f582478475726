// Records on each node the files that the operator selected for renewal by path, so that later commands also check them.
import type { Plan } from "../../core/model/plan/plan.ts";
import { parseRemembered, rememberedName } from "../../drivers/discovery/files/remembered-paths.ts";
import { pathOnNode } from "../../drivers/discovery/files/requested-files.ts";
import { listAffectedNodes, resolvePlaces } from "./engine-ports.ts";
import type { Target } from "./target.ts";

export async function rememberPaths(target: Target, plan: Plan): Promise<void> {
  const names = plan.request.names.filter((name) => name.includes("/") && !name.includes("\n"));
  if (names.length === 0) return;
  const changed = plan.decisions.filter(({ action }) => action === "renew").map(({ slot }) => slot);
  for (const { name: node, place } of resolvePlaces(target, listAffectedNodes(plan))) {
    // A certificate that has no name in the profile is named after its path, followed by `#USER` for some kubeconfigs.
    const paths = names
      .map((name) => pathOnNode(name, node))
      .filter(
        (path) =>
          path.lastIndexOf("/") > 0 && changed.some((slot) => `${slot}#`.startsWith(`${node}${path}#`)),
      );
    if (paths.length === 0) continue;
    const state = place.state("");
    const known = parseRemembered((await state.read(rememberedName)) ?? new Uint8Array());
    const lines = [...new Set([...known, ...paths])].map((path) => `${path}\n`);
    await state.replace(rememberedName, Buffer.from(lines.join("")));
  }
}
