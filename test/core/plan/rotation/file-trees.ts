// Runs the stages of a key rotation directly on file trees, without the engine.
import { randomBytes } from "node:crypto";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { toObjectFacts } from "../../../../src/app/snapshot/node-view.ts";
import type { Facts } from "../../../../src/core/checks/facts.ts";
import { mergeFacts } from "../../../../src/core/checks/merge-facts.ts";
import { formatAddress } from "../../../../src/core/model/address.ts";
import type { RotatedKeyName, RotationRecord } from "../../../../src/core/model/plan/key-rotation.ts";
import type { PrivateKey } from "../../../../src/core/pki/keys.ts";
import type { StageChanges } from "../../../../src/core/plan/rotation/changes.ts";
import { listRotationFiles, type RotationFile } from "../../../../src/core/plan/rotation/files.ts";
import { findNextStage, listOldLeaves } from "../../../../src/core/plan/rotation/progress.ts";
import { composeStage } from "../../../../src/core/plan/rotation/stage-changes.ts";
import type { ComposedStage } from "../../../../src/core/plan/rotation/stage-drafts.ts";
import { type BeginRequest, beginRotation } from "../../../../src/core/plan/rotation/start.ts";
import { makeKey } from "../../../../src/lab/lab-issuer.ts";
import { type CliResult, runCli } from "../../../support/cli.ts";
import { factsOf, nodeAt } from "../../../support/control-plane.ts";
import { freshFolder } from "../../../support/fixtures.ts";

export interface TreeState {
  readonly facts: Facts;
  readonly files: ReadonlyMap<string, RotationFile>;
  readonly roots: ReadonlyMap<string, string>;
}

export async function readTrees(roots: readonly string[]): Promise<TreeState> {
  const at = Date.now();
  const each = await Promise.all(roots.map((root) => factsOf(root, at)));
  const byNode = new Map(each.map(({ inventory }, index) => [inventory.nodes[0]!.node, roots[index]!]));
  const facts = mergeFacts("test", each);
  const files = new Map<string, RotationFile>();
  for (const address of listRotationFiles(facts).filter(({ kind }) => kind === "file")) {
    const root = byNode.get(address.node)!;
    const store = nodeAt(root).openStore(address.node);
    const found = await store.read(address).finally(() => store.close());
    if (found.state === "present")
      files.set(formatAddress(address), { object: toObjectFacts(found, address), bytes: found.bytes });
  }
  return { facts, files, roots: byNode };
}

export interface TreeRotation {
  readonly record: RotationRecord;
  next(): Promise<string>;
  /** Applies a stage to all nodes but `offline`. Only the first stage gets the new keys. */
  run(stage: ComposedStage, offline?: string): Promise<StageChanges>;
}

/** Runs a command with a cluster file that lists the trees. */
export async function runOnTrees(roots: readonly string[], ...args: readonly string[]): Promise<CliResult> {
  const directory = freshFolder();
  const nodes = [...(await readTrees(roots)).roots].map(([name, root]) => ({ name, root }));
  const file = join(directory, "cluster.yaml");
  writeFileSync(file, JSON.stringify({ apiVersion: "perennial/v1", kind: "Cluster", name: "test", nodes }));
  return runCli([...args, "-f", file, "--state-dir", join(directory, "state")], { now: Date.now() });
}

/** Runs the stages up to the pause, and renews the client and serving certificates together. */
export async function runToPause(roots: readonly string[], rotation: TreeRotation): Promise<void> {
  for (const stage of ["trust", "signer"] as const) await rotation.run(stage);
  const leaves = listOldLeaves((await readTrees(roots)).facts, rotation.record);
  // On the command line, the path of a copy would select it as a separate certificate.
  const names = leaves.flatMap(({ slot: { slot }, isRenewable }) =>
    isRenewable && slot.management !== "copy" ? slot.id : [],
  );
  const { code, out, err } = await runOnTrees(roots, "renew", ...names, "--yes");
  expect(code, out + err).toBe(0);
  if (rotation.record.revokesNow) await rotation.run("distrust");
}

export async function beginOnTrees(
  roots: readonly string[],
  keys: readonly RotatedKeyName[],
  options: Partial<BeginRequest> = {},
): Promise<TreeRotation> {
  const newKeys = new Map<RotatedKeyName, PrivateKey>(options.newKeys);
  for (const name of keys) if (!newKeys.has(name)) newKeys.set(name, await makeKey("ECDSA-P256"));
  const start = await readTrees(roots);
  const record = beginRotation(start.facts, start.files, {
    id: "20260101-abcd",
    keys,
    revokesNow: false,
    acceptsLostKey: false,
    newSerial: () => randomBytes(12),
    ...options,
    newKeys,
  });
  return {
    record,
    async next() {
      const { facts, files } = await readTrees(roots);
      return findNextStage(facts, files, record);
    },
    async run(stage, offline) {
      const state = await readTrees(roots);
      const changes = composeStage(state.facts, state.files, { record, stage, newKeys });
      newKeys.clear();
      for (const { object, bytes } of changes.writes) {
        const { address, link, permissions } = object;
        if (address.node === offline) continue;
        writeFileSync(join(state.roots.get(address.node)!, link ?? address.path), bytes, {
          mode: permissions!.mode,
        });
      }
      for (const { address } of changes.removals)
        if (address.node !== offline) rmSync(join(state.roots.get(address.node)!, address.path));
      return changes;
    },
  };
}
