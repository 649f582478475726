// An error on one of many nodes names that node, and no other.
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { makeAuthorities, makeControlPlane, makeWorker } from "../../src/lab/control-plane.ts";
import { runCli } from "../support/cli.ts";
import { issuedAt, today } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";

/** More nodes than are read at a time. */
const workers = Array.from({ length: 40 }, (_, index) => `worker-${index}`);
const broken = "worker-36";

/** Runs a command after `damage` has changed one node. The directories are numbered, so that no path reveals a node's name. */
async function runWithDamage(args: readonly string[], damage: (root: string) => void) {
  const base = freshFolder();
  const keys = { keySpec: "ECDSA-P256", issuedAt };
  const common = { ...keys, authorities: await makeAuthorities(keys), endpoint: "192.0.2.1" };
  const lines = ["apiVersion: perennial/v1", "kind: Cluster", "name: large", "nodes:"];
  for (const [index, node] of ["m1", ...workers].entries()) {
    const directory = join(base, String(index));
    await (index === 0 ? makeControlPlane : makeWorker)({
      ...common,
      directory,
      node,
      address: `192.0.2.${index + 1}`,
    });
    if (node === broken) damage(directory);
    lines.push(`- { name: ${node}, root: ${directory}${index === 0 ? "" : ", roles: [worker]"} }`);
  }
  const file = join(base, "cluster.yaml");
  writeFileSync(file, lines.join("\n"));
  return runCli([...args, "-f", file, "--state-dir", join(base, "state")], { now: today });
}

function listNamedWorkers(text: string): readonly string[] {
  return [...new Set(text.match(/worker-\d+/g))];
}

describe("one of 41 nodes", () => {
  it("is named by check if it cannot be read", async () => {
    const { code, out } = await runWithDamage(["check", "-o", "json"], (root) =>
      rmSync(root, { recursive: true }),
    );
    const { findings } = JSON.parse(out) as { findings: { code: string }[] };
    expect(code).toBe(3);
    expect(findings.filter((one) => one.code === "node-unreachable")).toMatchObject([{ node: broken }]);
  });

  it("is named by the refusal of renew if it cannot be read", async () => {
    const { code, err } = await runWithDamage(["renew", "--ca", "ca", "--yes"], (root) =>
      rmSync(root, { recursive: true }),
    );
    expect(code).toBe(4);
    expect(listNamedWorkers(err), err).toEqual([broken]);
  });
});
