// Plans, runs and rollbacks across three control-plane nodes, each represented by a directory tree.
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { applyPlan } from "../../src/app/operations/run/apply.ts";
import { resume, rollback } from "../../src/app/operations/run/runs.ts";
import type { Target } from "../../src/app/target/target.ts";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { systemProcesses } from "../../src/drivers/system/processes.ts";
import { systemClock } from "../../src/drivers/system/system-ports.ts";
import { acquireLock } from "../../src/engine/lock/lock.ts";
import { fixture } from "../support/fixtures.ts";
import { renewRequest } from "../support/renew-request.ts";
import { clusterSession } from "../support/sessions.ts";
import { planFor } from "../support/snapshots.ts";
import { snapshotTree } from "../support/tree.ts";

const names = ["m1", "m2", "m3"] as const;

interface Scene {
  readonly session: Target;
  readonly roots: readonly string[];
}

function setUp(environment: Readonly<Record<string, string>> = {}): Scene {
  const roots = names.map((name) => fixture(`kubeadm-ha-expired/${name}`));
  const nodes = names.map((name, index) => ({ name, root: roots[index] ?? "" }));
  return { roots, session: clusterSession(nodes, { environment }) };
}

function plan({ session }: Scene): Promise<Plan> {
  return planFor(session, {
    // Generating ten RSA keys per node is slow.
    request: { ...renewRequest, keyAlgorithm: "ECDSA-P256" },
    // The validity of new certificates starts at the system time.
    at: Date.now(),
    acceptOutage: false,
    skipsUnreachable: false,
  });
}

/** Excludes Perennial's own state. */
function trees({ roots }: Scene): readonly unknown[] {
  return roots.map((root) => snapshotTree(root));
}

describe("a plan for three control-plane nodes", () => {
  it("stages files on all nodes before changing any, then proceeds node by node", async () => {
    const made = await plan(setUp());
    expect(made.refusals).toEqual([]);
    expect(made.nodes).toMatchObject({ members: [], acceptOutage: false });
    const order = made.phases.map(({ id, nodes }) => [id, nodes.map(({ node }) => node)]);
    expect(order.slice(0, 3)).toEqual([
      ["back-up", names],
      ["issue", names],
      ["stage", names],
    ]);
    const last = made.phases.filter(({ id }) => id === "roll" || id === "swap" || id === "prove");
    expect(last.flatMap(({ nodes }) => nodes.map(({ node }) => node))).toEqual(
      last.length === 1 ? names : [...names, ...names],
    );
  });

  it("has the same digest when it is planned twice", async () => {
    const scene = setUp();
    const [first, second] = [await plan(scene), await plan(scene)];
    expect(second.digest).toBe(first.digest);
  });
});

describe("a run on three control-plane nodes", () => {
  it("renews all nodes, keeps old keys on their nodes, replicates the journal, and rolls back to the original state", async () => {
    const scene = setUp();
    const before = trees(scene);
    const made = await plan(scene);
    const result = await applyPlan(scene.session, made, {});
    expect(result).toMatchObject({ outcome: "succeeded", error: null });
    expect((await plan(scene)).phases).toEqual([]);
    for (const [index, root] of scene.roots.entries()) {
      const kept = Object.keys(snapshotTree(root, [])).filter((path) =>
        path.includes(`clusters/prod/runs/${result.run}`),
      );
      expect(kept.some((path) => path.endsWith("journal.jsonl"))).toBe(true);
      const foreign = names.filter((_, other) => other !== index);
      for (const name of foreign) expect(kept.filter((path) => path.includes(`before/${name}/`))).toEqual([]);
    }
    const own = Object.keys(snapshotTree(scene.session.stateDirectory));
    expect(own.filter((path) => path.includes("/before/"))).toEqual([]);
    const undone = await rollback(scene.session, "last", { acceptExpired: true });
    expect(undone).toMatchObject({ outcome: "rolled-back", error: null });
    expect(trees(scene)).toEqual(before);
  });

  it("is blocked by a lock on any node, and leaves no lock on the others", async () => {
    const scene = setUp();
    const made = await plan(scene);
    const [, second] = scene.session.places;
    const state = second!.state("");
    const ports = { processes: systemProcesses(), clock: systemClock, failpoints: { hit: () => {} } };
    const held = await acquireLock({ ...ports, state }, { what: "renew" });
    await expect(applyPlan(scene.session, made, {})).rejects.toMatchObject({
      code: "locked",
      params: { path: `${state.path}/lock`, node: "m2" },
    });
    await held.release();
    expect(await applyPlan(scene.session, made, {})).toMatchObject({ outcome: "succeeded" });
  });

  it("writes to no node if one node is not writable", async () => {
    const scene = setUp();
    const made = await plan(scene);
    const before = trees(scene);
    const broken = { ...made, guards: made.guards };
    const { chmodSync } = await import("node:fs");
    chmodSync(join(scene.roots[2] ?? "", "etc/kubernetes/pki/apiserver.crt"), 0o600);
    await expect(applyPlan(scene.session, broken, {})).rejects.toMatchObject({ code: "plan-stale" });
    chmodSync(join(scene.roots[2] ?? "", "etc/kubernetes/pki/apiserver.crt"), 0o644);
    expect(trees(scene)).toEqual(before);
  });

  it("cannot be resumed against another cluster", async () => {
    const scene = setUp();
    await applyPlan(scene.session, await plan(scene), {});
    const other = {
      ...scene.session,
      kind: "cluster" as const,
      cluster: { ...scene.session.cluster!, name: "other" },
    };
    await expect(rollback(other, "last", { acceptExpired: true })).rejects.toMatchObject({
      code: "plan-invalid",
    });
    expect(await resume(scene.session, null, {})).toBeNull();
  });
});
