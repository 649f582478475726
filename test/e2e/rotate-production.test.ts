// A rotation of all keys on a cluster with production workloads. After the first command, only printed commands are typed.
import { describe, expect, it } from "vitest";
import type { RunEvent } from "../../src/core/model/run/event.ts";
import { needs } from "../support/prerequisites.ts";
import { type Cluster, startCluster } from "./cluster/cluster.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { perennial, readAdvice, startPerennial, tryPerennial } from "./cluster/workstation.ts";

const rotate = "rotate all --restart-workloads --yes";
/** The checks of the workloads. Those of the files do not expect two CAs. */
const workloadChecks =
  "production pod|web |storage plugin|DNS|always ready|queue|ledger|webhook|reaches the API|etcd client|outside the cluster|client with|business";

/** Kills the rotation after it has evicted one of an operator's pods, and before its replacement is ready. */
async function killDuringRestarts(cluster: Cluster): Promise<void> {
  const running = startPerennial(cluster, `${rotate} -o json`, {
    onLine: (line) => {
      const event = JSON.parse(line) as RunEvent;
      if (event.type === "workload" && event.state === "restarting" && event.workload.name === "volume-2")
        setTimeout(() => void running.stop("SIGKILL"), 3000);
    },
  });
  const { code, err } = await running.result;
  expect(code, `the rotation was not killed\n${err}`).toBe(-1);
}

describe(
  "a key rotation with production workloads and Kubespray's layout",
  needs("cluster", "coredns"),
  () => {
    const getCluster = useCluster(() =>
      startCluster({ workers: 2, layout: "kubespray", isProduction: true }),
    );

    it("survives SIGKILL during the pod restarts and rollback", async () => {
      const cluster = await getCluster();
      await cluster.mark();
      await killDuringRestarts(cluster);

      await perennial(cluster, "rollback last --yes");

      await cluster.prove();
    });
  },
);

describe("a key rotation with production workloads and stacked etcd", needs("cluster", "coredns"), () => {
  const getCluster = useCluster(() => startCluster({ workers: 2, layout: "kubeadm", isProduction: true }));

  it(
    "survives SIGKILL and resume, and loses only what rotate finish names",
    { timeout: 3_600_000 },
    async () => {
      const cluster = await getCluster();
      await cluster.mark();
      await killDuringRestarts(cluster);

      const finish = readAdvice(await perennial(cluster, "resume"));

      // The open rotation is a warning, so the exit code is 3.
      expect((await tryPerennial(cluster, "verify")).out).toMatch(/ 0 failed.*\n0 critical, 1 warning/);
      await cluster.prove({ only: workloadChecks });
      expect(finish).toBe(
        "rotate finish --restart-workloads --restart daemonset/kube-system/csi-fuse --restart deployment/prod/ledger --ignore secret/kube-system/deployer",
      );
      await perennial(cluster, readAdvice(await perennial(cluster, `${finish} --yes`)));
      await cluster.prove({
        rolled: [],
        except: "storage plugin was not restarted|used outside the cluster",
      });
    },
  );
});
