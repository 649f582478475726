// Maintenance and recovery of a cluster with production workloads. `prove` judges what happened to them; see cluster/README.md.
import { expect, it } from "vitest";
import type { Cluster } from "./cluster/cluster.ts";
import { enterNewDirectory, followAdvice, transcript } from "./cluster/operator.ts";
import { expectReplaced, storedFiles } from "./cluster/stored-files.ts";
import { testReissuedSecret } from "./reissue-secret-case.ts";
import { onAllPlatforms } from "./tags.ts";

/**
 * Defines the tests that run on both layouts. Call it inside `describe`.
 * @param cas the paths below /etc of the CA certificates
 */
export function testProductionCluster(getCluster: () => Promise<Cluster>, cas: readonly string[]): void {
  testReissuedSecret(getCluster);

  it("gets its expiring CAs renewed by the advised commands", onAllPlatforms, async () => {
    const cluster = await getCluster();
    await cluster.expire("-soon", "-ca");
    const before = storedFiles(cluster, "/etc");
    const enter = enterNewDirectory();

    const steps = await followAdvice(cluster, "m1", { enter });

    expect(steps.at(-1)?.command, transcript(steps)).toContain("--restart-workloads");
    for (const file of cas) expectReplaced(cluster, before, file, "/etc");
    // Only the storage plugin and the ledger are left for the operator to restart.
    const [, named = ""] = /: (perennial renew --restart .*)$/m.exec(steps.at(-1)?.output ?? "") ?? [];
    expect(named.match(/(?<=--restart )\S+/g), transcript(steps)).toEqual([
      "daemonset/kube-system/csi-fuse",
      "deployment/prod/ledger",
    ]);
    await cluster.prove();
  });

  it("is recovered after expiry and a power cut by the advised commands", onAllPlatforms, async () => {
    const cluster = await getCluster();
    await cluster.expire("-reboot");
    const enter = enterNewDirectory();

    const steps = await followAdvice(cluster, "m1", { enter });

    expect(
      steps.map(({ command }) => command),
      transcript(steps),
    ).toEqual([
      "perennial",
      "perennial init",
      "perennial renew -f cluster.yaml",
      "perennial csr approve -f cluster.yaml",
    ]);
    await cluster.prove();
    const verified = await cluster.ssh("m1", `${enter} && perennial verify -f cluster.yaml`);
    expect(verified.code, verified.out + verified.err).toBe(0);
  });
}
