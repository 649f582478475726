// Kills a repair and its rollback at every failpoint, and then resumes or rolls back the run.
import { describe, expect, it } from "vitest";
import { isAppError } from "../../src/core/model/errors.ts";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { objectFailpoints, repairFailpoints } from "../../src/engine/failpoints.ts";
import { listRuns } from "../../src/engine/journal/runs.ts";
import { rollbackRun } from "../../src/engine/rollback/rollback-run.ts";
import { resumeRun } from "../../src/engine/run/resume-run.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import { selectHits } from "../support/crash-points.ts";
import { configuration, MemoryRepair, policyPointer, type WebhookSetup } from "../support/memory-repair.ts";
import { Crash, type MemoryProcess } from "../support/memory-world.ts";

interface Scenario extends WebhookSetup {
  readonly name: string;
  readonly reloadsItself?: true;
}

const scenarios: readonly Scenario[] = [
  { name: "a new CA before the expiry" },
  { name: "pods that reload", reloadsItself: true },
  { name: "a webhook that blocks its Secret", leafDays: -1, resource: "secrets" },
  {
    name: "a webhook that blocks its pods, with an expired CA",
    leafDays: -1,
    caDays: -1,
    hasCaKey: true,
    resource: "pods",
  },
];

const rollBack = ({ ports }: MemoryProcess) => rollbackRun(ports, "last", { acceptExpired: true });

/** Runs `action` to its end, which must pass more than `minimum` failpoints, and selects where to kill it. */
async function selectKills(
  cluster: MemoryRepair,
  minimum: number,
  action: (process: MemoryProcess) => Promise<unknown>,
): Promise<readonly number[]> {
  const process = cluster.spawn();
  await action(process);
  expect(process.hits.length).toBeGreaterThan(minimum);
  const selected = selectHits(process.hits);
  expect(selected).not.toEqual([]);
  return selected;
}

/** Runs `action` in a process that dies at its nth failpoint. */
async function dies(
  cluster: MemoryRepair,
  dieAt: number,
  action: (process: MemoryProcess) => Promise<unknown>,
): Promise<void> {
  const process = cluster.spawn({ dieAt });
  await action(process).catch((error: unknown) => {
    if (!(error instanceof Crash) && !(process.isDead && isAppError(error))) throw error;
  });
  cluster.world.reboot(true);
  expect(process.isDead, `at ${dieAt}`).toBe(true);
}

async function stateOf(cluster: MemoryRepair): Promise<string> {
  return (await listRuns(cluster.spawn().ports.state)).at(0)?.view?.state ?? "none";
}

async function finish(cluster: MemoryRepair, plan: Plan): Promise<void> {
  const state = await stateOf(cluster);
  if (state === "succeeded") return;
  const { ports } = cluster.spawn();
  const { error } = await (state === "none" ? runPlan(ports, plan) : resumeRun(ports, undefined));
  expect(error).toBeNull();
}

function expectClean(cluster: MemoryRepair, { leafDays = 10 }: Scenario, label: string): void {
  const found = {
    policy: cluster.value(configuration, policyPointer),
    isMarked: JSON.stringify(cluster.get(configuration)).includes("perennial/"),
    keys: [...cluster.world.state.keys()].filter((name) => name.endsWith("tls.key")),
    outages: leafDays > 0 ? cluster.outages : 0,
  };
  expect(found, label).toEqual({ policy: "Fail", isMarked: false, keys: [], outages: 0 });
}

describe.each(scenarios)("a crash in the repair of $name", (scenario) => {
  const create = (): MemoryRepair =>
    Object.assign(new MemoryRepair(scenario), { reloadsItself: scenario.reloadsItself === true });
  const selectKillsOfRun = (): Promise<readonly number[]> => {
    const cluster = create();
    const plan = cluster.plan();
    return selectKills(cluster, 40, ({ ports }) => runPlan(ports, plan));
  };

  it("is resumed", async () => {
    for (const dieAt of await selectKillsOfRun()) {
      const cluster = create();
      const plan = cluster.plan();
      await dies(cluster, dieAt, ({ ports }) => runPlan(ports, plan));
      await finish(cluster, plan);
      expect([await stateOf(cluster), cluster.isTrusted(), cluster.bundle().length], `at ${dieAt}`).toEqual([
        "succeeded",
        true,
        1,
      ]);
      expect(cluster.pods.map(({ leaf }) => leaf.serialHex)).not.toContain(
        cluster.leaf.certificate.serialHex,
      );
      expectClean(cluster, scenario, `at ${dieAt}`);
    }
  });

  it("is rolled back", async () => {
    for (const dieAt of await selectKillsOfRun()) {
      const cluster = create();
      const [plan, before] = [cluster.plan(), cluster.snapshot()];
      await dies(cluster, dieAt, ({ ports }) => runPlan(ports, plan));
      if ((await stateOf(cluster)) !== "none") expect((await rollBack(cluster.spawn())).error).toBeNull();
      expect(cluster.snapshot(), `at ${dieAt}`).toEqual(before);
      expectClean(cluster, scenario, `at ${dieAt}`);
    }
  });

  it("leaves a rollback that can be finished", async () => {
    const repaired = create();
    await finish(repaired, repaired.plan());
    for (const dieAt of await selectKills(repaired, 20, rollBack)) {
      const cluster = create();
      const before = cluster.snapshot();
      await finish(cluster, cluster.plan());
      await dies(cluster, dieAt, rollBack);
      const state = await stateOf(cluster);
      if (state === "succeeded") await rollBack(cluster.spawn());
      if (state === "rolling-back") await resumeRun(cluster.spawn().ports, undefined);
      expect([await stateOf(cluster), cluster.snapshot()], `at ${dieAt}`).toEqual(["rolled-back", before]);
      expectClean(cluster, scenario, `at ${dieAt}`);
    }
  });
});

describe("a crash in the approval of CSRs", () => {
  it("is resumed", async () => {
    const whole = new MemoryRepair();
    for (const node of ["w1", "w2"]) whole.requestCertificate(node);
    const approval = whole.plan([{ kind: "kubelet-csrs" }]);
    for (const dieAt of await selectKills(whole, 20, ({ ports }) => runPlan(ports, approval))) {
      const cluster = new MemoryRepair();
      const refs = ["w1", "w2"].map((node) => cluster.requestCertificate(node));
      const plan = cluster.plan([{ kind: "kubelet-csrs" }]);
      await dies(cluster, dieAt, ({ ports }) => runPlan(ports, plan));
      await finish(cluster, plan);
      expect(refs.map((ref) => cluster.value(ref, "/status/conditions/0/type"))).toEqual([
        "Approved",
        "Approved",
      ]);
    }
  });
});

it("reaches every failpoint of a repair", async () => {
  const cluster = new MemoryRepair({ leafDays: -1, resource: "secrets" });
  cluster.requestCertificate("w1");
  const process = cluster.spawn();
  await runPlan(process.ports, cluster.plan([{ kind: "webhook", name: "policy" }, { kind: "kubelet-csrs" }]));
  await rollBack(process);
  expect([...objectFailpoints, ...repairFailpoints].filter((point) => !process.hits.includes(point))).toEqual(
    [],
  );
});
