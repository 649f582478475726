// Brings the files of a cluster to the state before a stage of a rotation.
import { expect } from "vitest";
import {
  type RotatedKeyName,
  type RotationStage,
  rotationStages,
} from "../../src/core/model/plan/key-rotation.ts";
import { listOldLeaves } from "../../src/core/plan/rotation/progress.ts";
import { beginOnTrees, readTrees, runOnTrees } from "../core/plan/rotation/file-trees.ts";

export async function runStagesBefore(
  roots: readonly string[],
  keys: readonly RotatedKeyName[],
  next: RotationStage,
): Promise<void> {
  if (next === "trust") return;
  const rotation = await beginOnTrees(roots, keys);
  for (const stage of rotationStages.slice(0, rotationStages.indexOf(next))) {
    if (stage !== "clients" && stage !== "servers") {
      await rotation.run(stage);
      continue;
    }
    const names = listOldLeaves((await readTrees(roots)).facts, rotation.record)
      .filter((leaf) => leaf.isRenewable && leaf.stage === stage)
      .map(({ slot }) => slot.slot.id);
    const { code, out, err } = await runOnTrees(roots, "renew", ...names, "--yes");
    expect(code, out + err).toBe(0);
  }
  expect(await rotation.next()).toBe(next);
}
