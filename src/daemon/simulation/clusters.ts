// Simulates a fleet for `perennial serve --simulate`, tests and benchmarks. The same seed gives the same clusters.
import { setTimeout as sleep } from "node:timers/promises";
import { defaultRenewalPolicy } from "../../core/model/cluster/renewal-policy.ts";
import { AppError } from "../../core/model/errors.ts";
import { foreignText } from "../../core/model/reason.ts";
import type { Clock } from "../clock.ts";
import type { Commands, ScanOutcome } from "../commands/commands.ts";
import type { ClusterFile, ClusterSource } from "../model/cluster-file.ts";
import { localizeError } from "../model/localized-text.ts";
import { createCluster, examples, type SimulatedCluster } from "./fleet.ts";
import { simulateRuns } from "./runs.ts";
import { type ScanContext, simulateScan } from "./scan.ts";

const hourMs = 3_600_000;

export interface Simulation {
  readonly source: ClusterSource;
  readonly commands: Commands;
}

export interface SimulationOptions {
  readonly count: number;
  readonly seed: string;
  readonly clock: Clock;
  /** The duration of a scan in real time; 0 in tests. */
  readonly scanMs: number;
  /** The time between two events of a run. */
  readonly stepMs: number;
}

export const defaultSimulated = examples.length;

export function simulate({ count, seed, clock, scanMs, stepMs }: SimulationOptions): Simulation {
  const start = clock.now();
  const clusters = Array.from({ length: count }, (_, index) => createCluster(index, seed));
  const files = clusters.map(toClusterFile);
  const contexts = new Map(clusters.map((cluster, index) => [cluster.id, { cluster, index, seed, start }]));
  const get = (id: string): ScanContext => {
    const context = contexts.get(id);
    if (context === undefined) throw new TypeError(`no simulated cluster ${id}`);
    return context;
  };
  const update = (id: string, change: Partial<SimulatedCluster>): void =>
    void contexts.set(id, { ...get(id), cluster: { ...get(id).cluster, ...change } });
  return {
    source: { directory: "clusters", list: () => Promise.resolve(files) },
    commands: {
      scan: async ({ id }, signal) => {
        if (scanMs > 0) await sleep(scanMs, undefined, { signal });
        return toScanOutcome(get(id), clock.now());
      },
      ...simulateRuns({
        clock,
        stepMs,
        scan: (id) => simulateScan(get(id), clock.now()),
        setInterruptedRun: (id, interruptedRun) => update(id, { interruptedRun }),
        renew: (id, renewal) => update(id, { renewals: [...get(id).cluster.renewals, renewal] }),
        rollBack: (id, run) =>
          update(id, { renewals: get(id).cluster.renewals.filter(({ journalId }) => journalId !== run) }),
        preview: (id, renewal) =>
          simulateScan({ ...get(id), cluster: { ...get(id).cluster, renewals: [renewal] } }, clock.now()),
      }),
    },
  };
}

function toScanOutcome(context: ScanContext, now: number): ScanOutcome {
  const { id, problem } = context.cluster;
  const scan = simulateScan(context, now);
  if (problem !== "unreachable") return { scan };
  const error = new AppError("host-unreachable", {
    host: `${id}-m1`,
    reason: "timeout",
    detail: foreignText("ssh: connect to host port 22: Connection timed out"),
  });
  return {
    failure: localizeError(error, `clusters/${id}.yaml`),
    lastKnown: { ...scan, at: context.start - 9 * hourMs },
  };
}

function toClusterFile({ id, isAutomatic }: SimulatedCluster): ClusterFile {
  const policy = isAutomatic ? { ...defaultRenewalPolicy, leaves: "alone" as const } : defaultRenewalPolicy;
  const path = `clusters/${id}.yaml`;
  return {
    id,
    path,
    targetArgs: ["-f", path],
    labels: { env: id.endsWith("-prod") ? "production" : "staging" },
    policy,
    target: id,
    isLive: true,
    error: null,
  };
}
