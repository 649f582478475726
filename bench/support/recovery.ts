// Times the recovery of a real cluster from expired certificates.
import { setTimeout as sleep } from "node:timers/promises";
import type { Cluster } from "../../test/e2e/cluster/cluster.ts";
import { type RecoveryTimes, recoveryTimes, type Sample } from "../../test/e2e/cluster/timeline.ts";

/** The control plane must work for this long before a recovery counts as complete. */
const stableMs = 10_000;
const recoveryTimeoutMs = 300_000;
export const quickChecks = "leaf certificate|serves the stored|manifests|data written|business pods";

const restartControlPlane = `for name in etcd kube-apiserver kube-controller-manager kube-scheduler; do
  for id in $(ctr -n k8s.io containers ls -q "labels.\\"io.kubernetes.container.name\\"==$name"); do
    ctr -n k8s.io tasks kill -s KILL "$id" || true
  done
done
systemctl restart kubelet`;
export const manualProcedure = `set -e
kubeadm certs renew all
${restartControlPlane}
cp /etc/kubernetes/admin.conf /root/.kube/config`;

/** Lets the certificates expire, and calls `recover` as soon as a write has failed. */
export async function measureRecovery(
  cluster: Cluster,
  recover: () => Promise<unknown>,
): Promise<RecoveryTimes & { endMs: number }> {
  await cluster.expire();
  // An API server that keeps its connection to etcd stays ready. Restarted with expired certificates, it crashes.
  if (cluster.nodes.length === 1) await cluster.exec("m1", `${restartControlPlane}\nsleep 20`);
  const samples: Sample[] = [];
  const observer = cluster.start(["observe"], { onLine: (line) => samples.push(JSON.parse(line) as Sample) });
  try {
    await waitFor("the first failed write", () => samples.find(({ probe, ok }) => probe === "write" && !ok));
    const startedAt = Date.now();
    await recover();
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

async function waitFor<T>(description: string, find: () => T | undefined): Promise<T> {
  for (const deadline = Date.now() + recoveryTimeoutMs; Date.now() < deadline; await sleep(250)) {
    const found = find();
    if (found !== undefined) return found;
  }
  throw new Error(`timed out waiting for ${description}`);
}
