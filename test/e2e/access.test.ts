// The commands of the guide on kubeconfigs, from a workstation that reaches the node over SSH.
import { copyFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { describe, expect, it } from "vitest";
import { freshFolder } from "../support/fixtures.ts";
import { readCommands } from "../support/guides.ts";
import { needs, programPath } from "../support/prerequisites.ts";
import { startCluster } from "./cluster/cluster.ts";
import { requireSuccess } from "./cluster/process.ts";
import { expectKubeadmWorks } from "./cluster/reconfigure.ts";
import { useCluster } from "./cluster/use-cluster.ts";

const program = resolve(import.meta.dirname, "../../bin/perennial");

describe("the kubeconfigs on a workstation", needs("cluster"), () => {
  const getCluster = useCluster(() => startCluster({ masters: 1, workers: 0 }));

  it("are issued, and refreshed after an expiry and after a revocation", async () => {
    const cluster = await getCluster({ leavesChange: true });
    const home = freshFolder();
    const prelude = `cd ${home}; export KUBECONFIG=${home}/admin.conf
      kubectl() { ${programPath("kubectl")} --cache-dir ${home}/cache "$@"; }
      perennial() {
        case "$1 $2" in check* | "rotate status") ;; *) set -- "$@" --yes ;; esac
        ${program} "\${@/#cluster.yaml/${cluster.directory}/cluster.yaml}" --state-dir ${home}/state
      }`;
    const shell = async (script: string): Promise<string> =>
      requireSuccess(script, await cluster.start(["net", "bash", "-ec", `${prelude}\n${script}`]).result);
    const whoAmI = (file: string) =>
      shell(
        `kubectl auth whoami --kubeconfig ${file} -o 'jsonpath={.status.userInfo.username}' || echo -n refused`,
      );
    const refresh = readCommands("kubeconfigs.md", "Refresh your kubeconfig");

    await cluster.expire("-reboot");
    copyFileSync(cluster.path("m1", "/etc/kubernetes/admin.conf"), join(home, "admin.conf"));
    expect(await shell("perennial renew -f cluster.yaml --accept-outage")).toContain("kubeconfig refresh");
    expect(await whoAmI("admin.conf")).toBe("refused");
    await shell(refresh);
    expect(await whoAmI("admin.conf")).toBe("kubernetes-admin");

    await shell(readCommands("kubeconfigs.md", "Issue a kubeconfig"));
    expect([await whoAmI("oncall.conf"), await whoAmI("ci.conf")]).toEqual(["oncall", "ci"]);
    expect(await shell("perennial check -f cluster.yaml")).toContain("user/oncall");

    const status = "perennial rotate status -f cluster.yaml || [ $? = 3 ]";
    expect(await shell("perennial rotate ca -f cluster.yaml --revoke-now --accept-outage")).toContain(
      "kubeconfig refresh",
    );
    expect(await shell(status)).toContain("user/oncall");
    expect(await whoAmI("oncall.conf")).toBe("refused");
    await shell(`KUBECONFIG=admin.conf:oncall.conf; ${refresh}`);
    expect([await whoAmI("admin.conf"), await whoAmI("oncall.conf"), await whoAmI("ci.conf")]).toEqual([
      "kubernetes-admin",
      "oncall",
      "refused",
    ]);
    expect(await shell(status)).not.toContain("user/oncall");

    // The nodes have no record of this certificate, and its CA is revoked.
    await expect(shell(`KUBECONFIG=ci.conf; ${refresh}`)).rejects.toThrow("--context");
    await shell(`KUBECONFIG=ci.conf; ${refresh.trim()} --context ci@kubernetes`);
    expect(await whoAmI("ci.conf")).toBe("ci");
  });
});

describe("the kubeconfigs of a node with the production workloads", needs("cluster"), () => {
  const getCluster = useCluster(() =>
    startCluster({ masters: 1, workers: 0, isStandalone: true, isProduction: true }),
  );

  it("stay intact if a refresh is killed, and disturb no workload", async () => {
    const cluster = await getCluster({ leavesChange: true });
    const refresh = "perennial kubeconfig refresh --kubeconfig /tmp/mine --yes";
    await cluster.exec(
      "m1",
      "tee /tmp/mine </etc/kubernetes/admin.conf >/tmp/old && perennial renew admin.conf --yes",
    );

    expect(
      await cluster.ssh("m1", `PERENNIAL_FAILPOINT=kubeconfig.after-backup ${refresh}; exit $?`),
    ).toMatchObject({ code: 137 });

    await cluster.exec("m1", "cmp /tmp/old /tmp/mine && cmp /tmp/old /tmp/mine.*.bak");
    expect((await cluster.ssh("m1", refresh)).err).toContain("/tmp/mine.lock");
    await cluster.exec("m1", `rm /tmp/mine.lock && ${refresh} && ! cmp /tmp/old /tmp/mine`);
    await cluster.exec("m1", "perennial kubeconfig issue ci --out /tmp/ci --kubeconfig /tmp/mine --yes");
    expect(await cluster.exec("m1", "kubectl auth whoami --kubeconfig /tmp/ci")).toMatch(/Username +ci\n/);
    await cluster.prove();
    await expectKubeadmWorks(cluster, "m1", "w1");
  });
});
