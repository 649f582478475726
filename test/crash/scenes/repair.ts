// Scenes of repairs inside the cluster.
import { expect } from "vitest";
import { configuration, MemoryRepair, policyPointer } from "../../support/memory-repair.ts";
import type { Scene } from "./scene.ts";

/** An expired webhook that blocks writes to its own Secret, so the run has to suspend it. */
export function webhookRepair(): Scene {
  const cluster = new MemoryRepair({ leafDays: -1, resource: "secrets" });
  const expectClean = (): void => {
    expect(cluster.value(configuration, policyPointer)).toBe("Fail");
    expect([...cluster.world.state.keys()].filter((name) => name.endsWith("tls.key"))).toEqual([]);
  };
  return {
    plan: cluster.plan(),
    spawn: (options) => cluster.spawn(options),
    kill: (process) => cluster.world.kill(process),
    snapshot: () => cluster.snapshot(),
    expectApplied() {
      expect([cluster.isTrusted(), cluster.bundle().length]).toEqual([true, 1]);
      expectClean();
    },
    expectRolledBack: expectClean,
  };
}

/** An approval is final, so a rollback must leave the CSRs as the crash left them. */
export function csrApproval(): Scene {
  const cluster = new MemoryRepair();
  const csrs = ["w1", "w2"].map((node) => cluster.requestCertificate(node));
  const readDecisions = () => csrs.map((csr) => cluster.value(csr, "/status/conditions/0/type"));
  let atCrash = readDecisions();
  return {
    plan: cluster.plan([{ kind: "kubelet-csrs" }]),
    spawn: (options) => cluster.spawn(options),
    kill(process) {
      cluster.world.kill(process);
      atCrash = readDecisions();
    },
    snapshot: () => csrs.map((csr) => cluster.get(csr)?.["spec"]),
    expectApplied: () => expect(readDecisions()).toEqual(["Approved", "Approved"]),
    expectRolledBack: () => expect(readDecisions()).toEqual(atCrash),
  };
}
