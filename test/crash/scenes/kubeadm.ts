// The parts that the scenes on an in-memory kubeadm cluster share.
import { expect } from "vitest";
import type { Plan } from "../../../src/core/model/plan/plan.ts";
import type { MemoryKubeadm } from "../../support/memory-kubeadm.ts";
import type { Scene } from "./scene.ts";

/** Returns a scene whose cluster must end healthy, and must keep the quorum if it has one. */
export function kubeadmScene(cluster: MemoryKubeadm, plan: Plan, expectChanged: () => void): Scene {
  const hadQuorum = cluster.many.hasQuorum();
  const expectHealthy = (): void => {
    expect(cluster.listProblems()).toEqual([]);
    expect(hadQuorum && cluster.hasLostQuorum, "etcd lost its quorum").toBe(false);
  };
  return {
    plan,
    spawn: (options) => cluster.spawn(options),
    kill: (process) => cluster.many.kill(process),
    advance: (ms) => cluster.many.advance(ms),
    snapshot: () => cluster.snapshot(),
    listDisruptions: () => [
      ...cluster.many.listDisruptions(),
      ...(cluster.hasLostQuorum ? ["quorum lost"] : []),
    ],
    expectApplied() {
      expectChanged();
      expectHealthy();
    },
    expectRolledBack: expectHealthy,
  };
}
