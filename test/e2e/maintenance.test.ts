// Planned renewals of a running cluster: refused, interrupted and rolled back.
import { describe, expect, it } from "vitest";
import { hideInterpreters } from "../support/interpreters.ts";
import { needs } from "../support/prerequisites.ts";
import { startCluster } from "./cluster/cluster.ts";
import { followAdvice, transcript } from "./cluster/operator.ts";
import { initOnM1 } from "./cluster/planned-change.ts";
import { expectReplaced, storedFiles } from "./cluster/stored-files.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { byDefaultAndOnAllPlatforms, onAllPlatforms } from "./tags.ts";

const renewAll = "perennial renew --all -f cluster.yaml --yes";

describe("three control-plane nodes and a worker", needs("cluster"), () => {
  const getCluster = useCluster(startCluster);

  it("are left unchanged, and not reported as down, while sshd refuses forwarding and no relay can run", async () => {
    const cluster = await getCluster();
    const enter = await initOnM1(cluster);
    const before = storedFiles(cluster);
    const editSshd = async (script: string): Promise<void> => {
      for (const host of ["m2", "m3"]) {
        await cluster.exec(host, `sed -i '${script}' /etc/ssh/sshd_config && systemctl restart ssh`);
        await expect.poll(() => cluster.ssh(host, "true")).toMatchObject({ code: 0 });
      }
    };
    try {
      for (const host of ["m2", "m3"]) hideInterpreters(cluster.path(host, "opt/minimal"));
      await editSshd(String.raw`1i AllowTcpForwarding no\nSetEnv PATH=/opt/minimal:/usr/bin`);

      const refused = await cluster.ssh("m1", `${enter} && ${renewAll}`);
      const verified = await cluster.ssh("m1", `${enter} && perennial verify -f cluster.yaml -o json`);

      expect(refused.code, refused.out + refused.err).toBe(4);
      expect(refused.err).toMatch(/m2, m3.*AllowTcpForwarding/s);
      expect(verified.out).toContain("health-unknown");
      expect(verified.out).not.toMatch(/etcd-(cluster-)?unwell|process-down/);
      expect(storedFiles(cluster)).toEqual(before);
    } finally {
      await editSshd("/^AllowTcpForwarding no$/d; /^SetEnv/d");
    }
    await cluster.exec("m1", `${enter} && perennial plan --all -f cluster.yaml`);
  });

  it("finish a killed renewal with the advised command", byDefaultAndOnAllPlatforms, async () => {
    const cluster = await getCluster();
    const enter = await initOnM1(cluster);
    const before = storedFiles(cluster);
    let kill: Promise<string> | undefined;
    const killed = await cluster.ssh("m1", `${enter} && echo $$ >pid && exec ${renewAll} --verbose`, {
      onLine: (line) => {
        if (/^\[restart\].* stopping/.test(line))
          kill ??= cluster.exec("m1", `${enter} && kill -KILL $(cat pid)`);
      },
    });
    await kill;
    // ssh exits with 255 when the command dies from a signal.
    expect(killed.code, killed.out + killed.err).toBe(255);

    const steps = await followAdvice(cluster, "m1", { first: "perennial -f cluster.yaml", enter });

    expect(steps.at(-1)?.command, transcript(steps)).toMatch(/^perennial resume/);
    expectReplaced(cluster, before, "pki/apiserver.crt");
    await cluster.prove();
  });

  it("have and serve their previous files after a rollback", onAllPlatforms, async () => {
    const cluster = await getCluster();
    const enter = await initOnM1(cluster);
    const before = storedFiles(cluster);
    await cluster.exec("m1", `${enter} && ${renewAll}`);
    expectReplaced(cluster, before, "pki/apiserver.crt");

    await followAdvice(cluster, "m1", { first: "perennial rollback last -f cluster.yaml", enter });

    expect(storedFiles(cluster)).toEqual(before);
    await cluster.prove();
  });

  it("recover from expired CAs with the advised commands", async () => {
    const cluster = await getCluster();
    await cluster.expire("-ca");
    await followAdvice(cluster, "m1");
    await cluster.prove();
  });
});
