// Measures recovery and planned maintenance on a real cluster (test/e2e/cluster), and prints the rounds as JSON.
// Arguments: PART ROUNDS [METHOD,...]
import { rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Cluster, startCluster } from "../../test/e2e/cluster/cluster.ts";
import { describeLoad } from "../../test/e2e/cluster/load-report.ts";
import { type RecoveryTimes, recoveryTimes, type Sample } from "../../test/e2e/cluster/timeline.ts";
import { perennial } from "../../test/e2e/cluster/workstation.ts";
import { sumCpuSeconds } from "../support/process-usage.ts";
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

/** The control plane must work for this long before a recovery counts as complete. */
const stableMs = 10_000;
const recoveryTimeoutMs = 300_000;
const clusterFile = "/root/bench/cluster.yaml";
const quickChecks = "leaf certificate|serves the stored|manifests|data written|business pods";

const restartControlPlane = `for name in etcd kube-apiserver kube-controller-manager kube-scheduler; do
  for id in $(ctr -n k8s.io containers ls -q "labels.\\"io.kubernetes.container.name\\"==$name"); do
    ctr -n k8s.io tasks kill -s KILL "$id" || true
  done
done
systemctl restart kubelet`;
const manualProcedure = `set -e
kubeadm certs renew all
${restartControlPlane}
cp /etc/kubernetes/admin.conf /root/.kube/config`;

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
  if (method !== "perennial") return perennial(cluster, `${command} --yes`, { onLine });
  const target = cluster.nodes.length > 1 ? `-f ${clusterFile}` : "";
  return cluster.exec("m1", `perennial ${command} --yes ${target}`, { onLine });
}

async function measureRecovery(cluster: Cluster, method: Method): Promise<RecoveryTimes & { endMs: number }> {
  await cluster.expire();
  // An API server that keeps its connection to etcd stays ready. Restarted with expired certificates, it crashes.
  if (cluster.nodes.length === 1) await cluster.exec("m1", `${restartControlPlane}\nsleep 20`);
  const samples: Sample[] = [];
  const observer = cluster.start(["observe"], { onLine: (line) => samples.push(JSON.parse(line) as Sample) });
  try {
    await waitFor("the first failed write", () => samples.find(({ probe, ok }) => probe === "write" && !ok));
    const startedAt = Date.now();
    await (method === "manual"
      ? Promise.all(cluster.controlPlane.map((host) => cluster.exec(host, manualProcedure)))
      : runPerennial(cluster, method, "renew"));
    const endMs = Date.now() - startedAt;
    const times = await waitFor("the recovery", () => {
      const found = recoveryTimes(samples, startedAt);
      if (found === null) return undefined;
      const latestMs = Math.max(found.readyMs, found.writesMs, found.leadersMs, endMs);
      return Date.now() - startedAt > latestMs + stableMs ? found : undefined;
    });
    await cluster.prove({ only: quickChecks });
    return { ...times, endMs };
  } finally {
    await observer.stop();
  }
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

async function waitFor<T>(description: string, find: () => T | undefined): Promise<T> {
  for (const deadline = Date.now() + recoveryTimeoutMs; Date.now() < deadline; await sleep(250)) {
    const found = find();
    if (found !== undefined) return found;
  }
  throw new Error(`timed out waiting for ${description}`);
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
    if (cluster.nodes.length > 1)
      await cluster.exec("m1", "rm -rf /root/bench && mkdir /root/bench && cd /root/bench && perennial init");
    for (let round = 0; round < Number(count); round += 1) {
      for (const method of methods) {
        const { command } = part;
        record({
          method,
          ...(await (command === undefined
            ? measureRecovery(cluster, method)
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
