// Maintenance and recovery of a cluster with production workloads. `prove` judges what happened to them; see cluster/README.md.
import { expect, it } from "vitest";
import { type ClusterOptions, startCluster } from "./cluster/cluster.ts";
import { enterNewDirectory, followAdvice, transcript } from "./cluster/operator.ts";
import { expectAvailable, initOnM1 } from "./cluster/planned-change.ts";
import { expectReplaced, storedFiles } from "./cluster/stored-files.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { testReissuedSecret } from "./reissue-secret-case.ts";
import { onAllPlatforms } from "./tags.ts";

export interface ProductionLayout {
  readonly layout: NonNullable<ClusterOptions["layout"]>;
  /** The paths below /etc of certificates that every control-plane node has. */
  readonly leaves: readonly string[];
  readonly cas: readonly string[];
}

/** Defines the tests. Call it inside `describe`. */
export function testProductionCluster({ layout, leaves, cas }: ProductionLayout): void {
  const getCluster = useCluster(() => startCluster({ workers: 2, layout, isProduction: true }));

  it("stays available during renew --all", onAllPlatforms, async () => {
    const cluster = await getCluster();
    const enter = await initOnM1(cluster);
    const before = storedFiles(cluster, "/etc");

    const load = await cluster.underLoad(() =>
      cluster.exec("m1", `${enter} && perennial renew --all -f cluster.yaml --yes`),
    );

    expectAvailable(load);
    for (const file of leaves) expectReplaced(cluster, before, file, "/etc");
    await cluster.prove();
  });

  it("loses no request while a renewal and its rollback restart all kubelets", onAllPlatforms, async () => {
    const cluster = await getCluster();
    const enter = await initOnM1(cluster);

    for (const command of ["renew kubelet.conf", "rollback"]) {
      const events = await cluster.exec(
        "m1",
        `${enter} && perennial ${command} -f cluster.yaml --yes -o json 2>&1`,
      );
      expect(events).toContain("pods-awaited");
      expect(events).not.toContain("pods-not-ready");
    }

    await cluster.prove();
  });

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
