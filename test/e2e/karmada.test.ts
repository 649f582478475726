// Karmada as its three installers lay it out, on a real kubelet with real etcd, kube-apiserver and kube-controller-manager.
import { describe, expect, it } from "vitest";
import { en } from "../../src/report/catalog/en.ts";
import { verifyEn } from "../../src/report/catalog/verify/en.ts";
import { anyText, anyValue, messagePattern } from "../support/catalog-patterns.ts";
import { readCommands } from "../support/guides.ts";
import { expiringIn } from "../support/hosted-objects.ts";
import { type Installer, makeKarmada } from "../support/karmada.ts";
import { needs } from "../support/prerequisites.ts";
import { startCluster } from "./cluster/cluster.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { importImages } from "./hosted-images.ts";
import { createHostedNamespace } from "./hosted-namespace.ts";
import { byDefault } from "./tags.ts";

describe("Karmada", { ...needs("cluster"), timeout: 1_200_000 }, () => {
  const getCluster = useCluster(() => startCluster({ masters: 1, workers: 0 }));

  /** Installs a healthy Karmada whose certificates expire in ten days, and stores an object in its API. */
  async function install(installer: Installer) {
    const cluster = await getCluster();
    const karmada = await makeKarmada(installer);
    const { instance, apiAddress, login } = karmada;
    const namespace = await createHostedNamespace(cluster, {
      namespace: "karmada-system",
      profile: "karmada",
      server: `https://${apiAddress}:5443`,
      serverName: `${instance}-apiserver`,
      login,
    });
    await namespace.apply([
      ...karmada.secrets(expiringIn(10)),
      ...karmada.workloads(await importImages(cluster)),
    ]);
    await namespace.untilReady();
    await namespace.storeObject();
    const tokenKey = async () => (await namespace.values())[`${instance}-cert/karmada.key`];
    const originalKey = await tokenKey();
    return {
      karmada,
      namespace,
      /** Replaces the certificates with expired ones, and restarts everything but etcd: the outage. */
      async expire(): Promise<void> {
        await namespace.apply(karmada.secrets(expiringIn(-1)));
        await namespace.kubectl("annotate", "pods", "-l", `app=${karmada.etcd}`, "refresh=now");
        await namespace.kubectl("delete", "pods", "-l", `app!=${karmada.etcd}`);
      },
      /** Runs the renewal and checks its result independently. Returns the command's output. */
      async renew(args: string): Promise<string> {
        const oldContainers = await namespace.containerIds();
        const out = await namespace.succeed(`renew --yes ${args}`);
        expect(out).toMatch(
          messagePattern(`[verify] ${anyText}${en.live.events.proved(anyValue, true, null)}`),
        );
        expect(await namespace.findExpiring()).toEqual([]);
        expect(await tokenKey()).toBe(originalKey);
        expect((await namespace.containerIds()).filter((id) => oldContainers.includes(id))).toEqual([]);
        await namespace.expectObject();
        return out;
      },
    };
  }

  it(
    "recovers an expired installation of karmadactl on a cluster without a spare node",
    byDefault,
    async () => {
      const { namespace, ...test } = await install("karmadactl");
      const strategies = () =>
        namespace.kubectl("get", "deployments", "-o", "jsonpath={.items[*].spec.strategy}");
      const before = await strategies();
      await test.expire();
      await test.renew("");
      expect(await strategies()).toBe(before);
      expect(await namespace.succeed("verify")).toMatch(
        messagePattern(`etcd :2379 ${anyText}${verifyEn.skipped["pod-ip-only"]}`),
      );
    },
  );

  it("renews an installation of the Helm chart with etcd on a claim, and rolls it back", async () => {
    const { namespace, ...test } = await install("helm");
    const { findings } = JSON.parse((await namespace.perennial("check -o json")).out) as {
      findings: readonly { code: string }[];
    };
    expect(findings.map(({ code }) => code).filter((code) => code.includes("missing"))).toEqual([]);
    const before = await namespace.values();
    await test.renew("");
    await namespace.succeed("verify");
    await namespace.succeed("rollback last --yes");
    expect(await namespace.values()).toEqual(before);
    await namespace.expectObject();
  });

  it("recovers an expired installation of the operator and keeps the etcd pods with their emptyDir", async () => {
    const { karmada, namespace, ...test } = await install("operator");
    const pods = await namespace.podUids(karmada.etcd);
    expect(pods).toHaveLength(3);
    await test.expire();
    await test.renew("");
    await namespace.succeed("verify");
    expect(await namespace.podUids(karmada.etcd)).toEqual(pods);
  });

  it("resumes a renewal of the operator's etcd CA that was killed between two members, and rolls it back", async () => {
    const { karmada, namespace } = await install("operator");
    const [pods, before] = [await namespace.podUids(karmada.etcd), await namespace.values()];
    const oldContainers = await namespace.containerIds();
    const countKept = async () =>
      (await namespace.containerIds()).filter((id) => oldContainers.includes(id)).length;
    const cluster = await getCluster();
    const renew = `${readCommands("../distributions/hosted.md", "#").split("\n").at(-1)} --yes --all --ca etcd-ca`;
    const pid = await cluster.exec("m1", `${renew} >/root/renew.log 2>&1 </dev/null & echo $!`);
    await expect.poll(countKept, { interval: 200, timeout: 240_000 }).toBeLessThan(oldContainers.length);
    await cluster.exec("m1", `kill -KILL ${pid}`);

    await namespace.succeed("resume");
    expect(await countKept()).toBe(0);
    await namespace.expectObject();
    await namespace.succeed("rollback last --yes");
    expect(await namespace.values()).toEqual(before);
    expect(await namespace.podUids(karmada.etcd)).toEqual(pods);
    await namespace.expectObject();
  });
});
