// Reissues the etcd client certificate that the production cluster has only in a Secret.
import { X509Certificate } from "node:crypto";
import { expect, it } from "vitest";
import type { Cluster } from "./cluster/cluster.ts";
import { initOnM1 } from "./cluster/planned-change.ts";

/** Defines the test. Call it inside `describe`. */
export function testReissuedSecret(getCluster: () => Promise<Cluster>): void {
  it("reissues the certificate in a Secret, restarts its pod, and rolls back", async () => {
    const cluster = await getCluster();
    const enter = await initOnM1(cluster);
    const get = (...args: readonly string[]) => cluster.kubectl(["-n", "kube-system", "get", ...args]);
    const readPods = () => get("pods", "-l", "app=etcd-reader", "-o", "name");
    const readLeaf = async () =>
      new X509Certificate(
        Buffer.from(await get("secret", "etcd-reader", "-o", "jsonpath={.data.etcd\\.crt}"), "base64"),
      );
    const [old, pods] = [await readLeaf(), await readPods()];

    await cluster.exec(
      "m1",
      `${enter} && perennial renew secret/kube-system/etcd-reader -f cluster.yaml --yes`,
    );

    const leaf = await readLeaf();
    expect(leaf.subject).toBe(old.subject);
    expect(leaf.publicKey.equals(old.publicKey)).toBe(false);
    await expect.poll(readPods, { interval: 1000 }).not.toContain(pods.trim());
    await cluster.prove();

    await cluster.exec("m1", `${enter} && perennial rollback last -f cluster.yaml --yes`);
    expect((await readLeaf()).fingerprint256).toBe(old.fingerprint256);
    await cluster.exec("m1", `${enter} && perennial verify -f cluster.yaml`);
  });
}
