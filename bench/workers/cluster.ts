// Measures recovery and planned maintenance on a real cluster (test/e2e/cluster), and prints the rounds as JSON.
// Arguments: PART ROUNDS [METHOD,...]
import { rmSync } from "node:fs";
import { join } from "node:path";
import { type Cluster, startCluster } from "../../test/e2e/cluster/cluster.ts";
import { describeLoad } from "../../test/e2e/cluster/load-report.ts";
import type { RecoveryTimes } from "../../test/e2e/cluster/timeline.ts";
import { perennial } from "../../test/e2e/cluster/workstation.ts";
import { allowForwarding } from "../support/allow-forwarding.ts";
import { installedProgram } from "../support/package.ts";
import { sumCpuSeconds } from "../support/process-usage.ts";
import { manualProcedure, measureRecovery, quickChecks } from "../support/recovery.ts";
import { createTimedLog } from "../support/timed-log.ts";

/** `perennial` runs on m1, and `workstation` outside the nodes. */
export type Method = "perennial" | "workstation" | "manual";

interface Round {
  readonly method: Method;
  /** The Kubernetes version. */
  readonly version: string;
  /** The time until the command exited. */
  readonly endMs: number;
}

export type RecoveryRound = Round & RecoveryTimes;

export interface LoadRound extends Round {
  readonly writes: number;
  readonly failed: number;
  readonly longestGapMs: number;
  /** The CPU time of Perennial and its ssh clients, if it ran outside the nodes. */
  readonly cpuMs?: number;
}

const clusterFile = "/root/bench/cluster.yaml";
interface Part {
  readonly masters: number;
  readonly methods: readonly Method[];
  /** The planned change to make under load. Without it, the part measures a recovery. */
  readonly command?: string;
}

const rotation = "rotate all --finish --restart-workloads";
const parts: Readonly<Record<string, Part>> = {
  "recover-one": { masters: 1, methods: ["perennial", "manual"] },
  "recover-three": { masters: 3, methods: ["perennial", "workstation", "manual"] },
  "load-all": { masters: 3, methods: ["workstation"], command: "renew --all" },
  "load-authority": {
    masters: 3,
    methods: ["workstation"],
    command: "renew --ca ca --ca etcd-ca --ca front-proxy-ca",
  },
  "load-rotate": { masters: 3, methods: ["workstation", "manual"], command: rotation },
};

function runPerennial(cluster: Cluster, method: Method, command: string): Promise<string> {
  const onLine = createTimedLog();
  if (method !== "perennial")
    return perennial(cluster, `${command} --yes`, { onLine, program: installedProgram(cluster) });
  const target = cluster.nodes.length > 1 ? `-f ${clusterFile}` : "";
  return cluster.exec("m1", `perennial ${command} --yes ${target}`, { onLine });
}

function recover(cluster: Cluster, method: Method): Promise<unknown> {
  return method === "manual"
    ? Promise.all(cluster.controlPlane.map((host) => cluster.exec(host, manualProcedure)))
    : runPerennial(cluster, method, "renew");
}

async function measureLoad(
  cluster: Cluster,
  method: Method,
  command: string,
): Promise<Omit<LoadRound, "version" | "method">> {
  // Every round starts without earlier runs.
  rmSync(join(cluster.directory, "state"), { recursive: true, force: true });
  for (const host of cluster.nodes) await cluster.exec(host, "rm -rf /var/lib/perennial");
  await cluster.mark();
  let [endMs, cpuMs] = [0, 0];
  const load = await cluster.underLoad(async () => {
    const startedAt = Date.now();
    const cpuSeconds = sumCpuSeconds(["/proc/self"]);
    await (method === "manual" ? cluster.run(["rotate"]) : runPerennial(cluster, method, command));
    cpuMs = Math.round((sumCpuSeconds(["/proc/self"]) - cpuSeconds) * 1000);
    endMs = Date.now() - startedAt;
  });
  console.error(describeLoad(load));
  const { writers, lost } = load;
  if (lost.length > 0) throw new Error(`acknowledged writes were lost: ${lost.join(", ")}`);
  await cluster.prove(command === rotation ? { rolled: [] } : { only: quickChecks });
  return {
    writes: writers.reduce((sum, { writes }) => sum + writes, 0),
    failed: writers.reduce((sum, { failed, retried }) => sum + failed + retried, 0),
    longestGapMs: Math.max(...writers.map(({ longestGapMs }) => longestGapMs)),
    endMs,
    ...(method !== "manual" && { cpuMs }),
  };
}

async function main([name = "", count = "", only = ""]: readonly string[]): Promise<void> {
  const part = parts[name];
  if (part === undefined) throw new Error(`unknown part ${name}`);
  const methods = part.methods.filter((method) => only === "" || only.split(",").includes(method));
  if (methods.length === 0) throw new Error(`unknown method ${only}: use ${part.methods.join(" or ")}`);
  const cluster = await startCluster({ masters: part.masters, workers: part.masters > 1 ? 1 : 0 });
  const rounds: object[] = [];
  const record = (round: Omit<RecoveryRound, "version"> | Omit<LoadRound, "version">): void => {
    rounds.push({ version: cluster.version, ...round });
    console.error(`${name}: ${JSON.stringify(rounds.at(-1))}`);
  };
  try {
    await cluster.installCli();
    if (name === "recover-three") await allowForwarding(cluster);
    if (cluster.nodes.length > 1)
      await cluster.exec("m1", "rm -rf /root/bench && mkdir /root/bench && cd /root/bench && perennial init");
    for (let round = 0; round < Number(count); round += 1) {
      for (const method of methods) {
        const { command } = part;
        record({
          method,
          ...(await (command === undefined
            ? measureRecovery(cluster, () => recover(cluster, method))
            : measureLoad(cluster, method, command))),
        });
      }
    }
  } finally {
    await cluster.down();
  }
  console.log(JSON.stringify(rounds));
}

main(process.argv.slice(2)).catch((error: unknown) => {
  console.error(error);
  process.exitCode = 1;
});
