// Transwarp TOS with real docker, kubelets, etcd, API servers and MariaDB. It needs Kubernetes 1.20.
import { describe, expect, it } from "vitest";
import { needs, programPath } from "../support/prerequisites.ts";
import { startHosts } from "./cluster/hosts.ts";
import { enterNewDirectory, followAdvice, transcript } from "./cluster/operator.ts";
import { useCluster } from "./cluster/use-cluster.ts";

const clusterFile = `apiVersion: perennial/v1
kind: Cluster
name: tos
nodes:
- {name: tos1, address: 10.77.0.21, ssh: {user: root}}
- {name: tos2, address: 10.77.0.22, ssh: {user: root}}
- {name: tos3, address: 10.77.0.23, ssh: {user: root}}
- {name: manager, address: 10.77.0.20, roles: [worker], ssh: {user: root}}
`;

describe("a TOS cluster of three nodes and a manager", needs("cluster", "cfssl", "mariadbd"), () => {
  const getCluster = useCluster(() =>
    startHosts("tos.sh", { KUBEBUILDER_ASSETS: programPath("kubernetes") }),
  );

  it.each([
    ["expired, with restarted kubelets", "-reboot"],
    ["about to expire", "-soon"],
  ] as const)("%s, is renewed from the manager by the advised command", async (_, flag) => {
    const cluster = await getCluster();
    const enter = enterNewDirectory();
    await cluster.exec("manager", `${enter} && cat >cluster.yaml`, { input: clusterFile });
    await cluster.expire(flag);
    await expect(cluster.prove({ only: "valid for at least a year" })).rejects.toThrow("FALSE");

    const steps = await followAdvice(cluster, "manager", { first: "perennial -f cluster.yaml", enter });

    expect(steps.at(-1)?.command, transcript(steps)).toMatch(/^perennial renew/);
    await cluster.prove();
  });

  it("gets a new etcd CA key from rotate", async () => {
    const cluster = await getCluster();
    const enter = enterNewDirectory();
    await cluster.exec("manager", `${enter} && cat >cluster.yaml`, { input: clusterFile });
    await cluster.mark();

    await cluster.exec("manager", `${enter} && perennial rotate etcd-ca --finish -f cluster.yaml --yes`);

    await cluster.prove({ rolled: [] });
  });
});
