// Measures recovery and planned maintenance on a real cluster (test/e2e/cluster), and prints the rounds as JSON.
// Arguments: PART ROUNDS [perennial|manual]
import { setTimeout as sleep } from "node:timers/promises";
import { type Cluster, startCluster } from "../../test/e2e/cluster/cluster.ts";
import { type RecoveryTimes, recoveryTimes, type Sample } from "../../test/e2e/cluster/timeline.ts";

type Method = "perennial" | "manual";

interface Round {
  /** The Kubernetes version. */
  readonly version: string;
  /** The time until the command exited. */
  readonly endMs: number;
}

export interface RecoveryRound extends Round, RecoveryTimes {
  readonly method: Method;
}

export interface LoadRound extends Round {
  readonly writes: number;
  readonly failed: number;
  readonly longestGapMs: number;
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

const allAuthorities = "--ca ca --ca etcd-ca --ca front-proxy-ca";
const parts: Readonly<Record<string, { readonly masters: number; readonly renewal?: string }>> = {
  "recover-one": { masters: 1 },
  "recover-three": { masters: 3 },
  "load-all": { masters: 3, renewal: "--all" },
  "load-authority": { masters: 3, renewal: allAuthorities },
};

function renew(cluster: Cluster, flags: string): Promise<string> {
  const target = cluster.nodes.length > 1 ? `-f ${clusterFile}` : "";
  const started = Date.now();
  return cluster.exec("m1", `perennial renew --yes ${flags} ${target}`, {
    onLine: (line) => console.error(`  ${((Date.now() - started) / 1000).toFixed(1).padStart(6)} s  ${line}`),
  });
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
    await (method === "perennial"
      ? renew(cluster, "")
      : Promise.all(cluster.controlPlane.map((host) => cluster.exec(host, manualProcedure))));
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

async function measureLoad(cluster: Cluster, flags: string): Promise<Omit<LoadRound, "version">> {
  await cluster.mark();
  let endMs = 0;
  const { writers, errors } = await cluster.underLoad(async () => {
    const startedAt = Date.now();
    await renew(cluster, flags);
    endMs = Date.now() - startedAt;
  });
  if (errors !== "") console.error(errors);
  await cluster.prove({ only: quickChecks });
  return {
    writes: writers.reduce((sum, { writes }) => sum + writes, 0),
    failed: writers.reduce((sum, { failed }) => sum + failed, 0),
    longestGapMs: Math.max(...writers.map(({ longestGapMs }) => longestGapMs)),
    endMs,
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
  const methods = (["perennial", "manual"] as const).filter((method) => only === "" || method === only);
  if (methods.length === 0) throw new Error(`unknown method ${only}: use perennial or manual`);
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
      if (part.renewal !== undefined) record(await measureLoad(cluster, part.renewal));
      else for (const method of methods) record({ method, ...(await measureRecovery(cluster, method)) });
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
