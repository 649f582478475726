// Key rotations on a running cluster.
import { describe, expect, it } from "vitest";
import { needs } from "../support/prerequisites.ts";
import { startCluster } from "./cluster/cluster.ts";
import { expectNoRequestLost, initOnM1 } from "./cluster/planned-change.ts";
import { useCluster } from "./cluster/use-cluster.ts";

const flags = "--restart-workloads -f cluster.yaml --yes";

describe("a key rotation", needs("cluster"), () => {
  const getCluster = useCluster(startCluster);

  it("replaces all keys without losing a request", async () => {
    const cluster = await getCluster();
    const enter = await initOnM1(cluster);

    const load = await cluster.underLoad(() =>
      cluster.exec("m1", `${enter} && perennial rotate all --finish ${flags}`),
    );

    await cluster.prove({ rolled: [] });
    expectNoRequestLost(load);
  });

  it("refuses a leaked kubeconfig after --revoke-now, while a pod from before keeps working", async () => {
    const cluster = await getCluster();
    const enter = await initOnM1(cluster);
    const listPods = (): Promise<string> => cluster.kubectl(["-n", "clients", "get", "pods", "-o", "name"]);
    const pods = await listPods();
    await cluster.exec("m1", `${enter} && cp /etc/kubernetes/admin.conf leaked`);

    await cluster.exec("m1", `${enter} && perennial rotate ca --revoke-now -f cluster.yaml --yes`);

    const thief = await cluster.ssh("m1", `${enter} && kubectl --kubeconfig leaked get --raw /api`);
    expect(thief.err).toContain("You must be logged in");
    expect(await listPods()).toBe(pods);
    await cluster.prove({ only: "the client with" });
    await cluster.exec("m1", `${enter} && perennial rotate finish ${flags}`);
    await cluster.prove({ rolled: ["ca"] });
  });

  it("replaces a lost CA key", async () => {
    const cluster = await getCluster();
    const enter = await initOnM1(cluster);
    for (const host of cluster.controlPlane) await cluster.exec(host, "rm /etc/kubernetes/pki/ca.key");

    await cluster.exec("m1", `${enter} && perennial rotate ca --lost-key --finish ${flags}`);

    await cluster.prove({ rolled: ["ca"] });
  });
});
