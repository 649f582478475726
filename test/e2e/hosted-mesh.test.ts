// A hosted mesh on a real kubelet, with real etcd and kube-apiserver, for each place in which etcd can keep its data.
import { setTimeout as sleep } from "node:timers/promises";
import { describe, expect, it } from "vitest";
import type { Json } from "../../src/core/model/untrusted-json.ts";
import { en } from "../../src/report/catalog/en.ts";
import { anyText, anyExcept, messagePattern } from "../support/catalog-patterns.ts";
import { readCommands } from "../support/guides.ts";
import { needs } from "../support/prerequisites.ts";
import { typeAdvice } from "../support/type-advice.ts";
import { startCluster } from "./cluster/cluster.ts";
import type { CommandResult } from "./cluster/process.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { importImages } from "./hosted-images.ts";
import {
  apiAddress,
  apiServer,
  certificateObjects,
  createCertificates,
  expireCertificates,
  login,
  mesh,
  workloadObjects,
} from "./hosted-mesh-objects.ts";
import { createHostedNamespace } from "./hosted-namespace.ts";
import { byDefault } from "./tags.ts";

const hostPath = (): Json => ({
  hostPath: { path: `/var/lib/mesh-${Date.now()}`, type: "DirectoryOrCreate" },
});

/** Returns the parameters of the `process-holds-old` findings in the JSON output of `verify`. */
function listOutdated({ out }: CommandResult): readonly Json[] {
  const { findings } = JSON.parse(out) as { findings: readonly { code: string; params: Json }[] };
  return findings.filter(({ code }) => code === "process-holds-old").map(({ params }) => params);
}

describe("a hosted mesh", { ...needs("cluster"), timeout: 1_200_000 }, () => {
  const getCluster = useCluster(() => startCluster({ masters: 1, workers: 0 }));

  /** Installs a healthy mesh and stores an object in its API. */
  async function install(dataVolume: Json | null) {
    const cluster = await getCluster();
    const namespace = await createHostedNamespace(cluster, {
      namespace: "istio-system",
      profile: "hosted-mesh",
      server: `https://${apiAddress}:6443`,
      serverName: apiServer,
      login,
    });
    await createCertificates(cluster);
    await namespace.apply([
      ...certificateObjects(cluster),
      ...workloadObjects(await importImages(cluster), dataVolume),
    ]);
    await namespace.untilReady();
    await namespace.storeObject();
    const signal = async (container: string, name: string): Promise<void> => {
      const path = `{.items[*].status.containerStatuses[?(@.name=="${container}")].containerID}`;
      const id = (await namespace.kubectl("get", "pods", "-o", `jsonpath=${path}`)).replace(/.*\//, "");
      await cluster.exec("m1", `ctr -n k8s.io tasks kill -s ${name} ${id}`);
    };
    return {
      namespace,
      signal,
      shell: (command: string) => cluster.ssh("m1", command.replace(/^perennial renew/, "$& --yes")),
      /** Replaces the certificates with expired ones, and restarts everything but etcd: the outage. */
      async expire(): Promise<void> {
        expireCertificates(cluster);
        await namespace.apply(certificateObjects(cluster));
        await namespace.kubectl("annotate", "pods", "--all", "refresh=now");
        await namespace.kubectl("delete", "pods", "-l", `app!=${apiServer}`);
        await signal("hosted-apiserver", "SIGKILL");
        expect(await namespace.perennial("check")).toMatchObject({ code: 3 });
      },
      /** Runs the renewal and checks its result independently. Returns the containers that were not restarted. */
      async renew(args: string): Promise<readonly string[]> {
        const [before, oldContainers] = [await namespace.values(), await namespace.containerIds()];
        const out = await namespace.succeed(`renew --yes ${args}`);
        expect(out).toMatch(messagePattern(`[verify] ${anyText}${en.live.events.proved(4, true, null)}`));
        expect(await namespace.findExpiring()).toEqual([]);
        const after = await namespace.values();
        for (const name of Object.keys(before).filter((each) => /(?:ca\.crt|ca\.key|sa\.key)$/.test(each)))
          expect(after[name], name).toBe(before[name]);
        expect(after[`mspider-mcpc-remote-kube-api-server/${mesh}-hosted`]).toBe(after[login.join("/")]);
        await namespace.expectObject();
        await namespace.succeed("verify");
        return (await namespace.containerIds()).filter((id) => oldContainers.includes(id));
      },
    };
  }

  it("recovers from expiry with one command, and rolls back with another", byDefault, async () => {
    const { namespace, ...test } = await install(hostPath());
    await test.expire();
    const expired = await namespace.values();
    expect(await test.renew("")).toEqual([]);
    await namespace.succeed("rollback last --yes");
    expect(await namespace.values()).toEqual(expired);
  });

  it("is recovered by the commands of its guide", async () => {
    const { namespace, ...test } = await install(hostPath());
    const [check = "", renew = ""] = readCommands("../distributions/hosted.md", "#")
      .replace("ID", mesh)
      .split("\n");
    await test.expire();
    expect(await test.shell(check)).toMatchObject({ code: 3 });
    expect(await test.shell(renew)).toMatchObject({ code: 0 });
    await namespace.expectObject();
  });

  it("keeps the pod whose etcd data is in an emptyDir through renewal, rollback and recovery", async () => {
    const { namespace, ...test } = await install({ emptyDir: {} });
    const pod = await namespace.podUids(apiServer);
    expect(await test.renew("--all")).toEqual([]);
    await namespace.succeed("rollback last --yes");
    await namespace.expectObject();
    await test.expire();
    expect(await test.renew("")).toEqual([]);
    expect(await namespace.podUids(apiServer)).toEqual(pod);
  });

  it("never restarts an etcd whose data is in the container's file system", async () => {
    const { namespace, ...test } = await install(null);
    expect(await test.renew("--all")).toHaveLength(1);
    const refused = await namespace.perennial("renew --yes --ca etcd-ca");
    expect([refused.code, refused.err]).toEqual([
      4,
      expect.stringContaining(
        en.refusals["process-not-startable"](anyExcept({ because: "data-in-container" })),
      ),
    ]);
    await namespace.succeed("rollback last --yes");
    await namespace.expectObject();
  });

  it("gives advice that works for outdated and hanging processes", async () => {
    const { namespace, shell, signal } = await install(hostPath());
    const verify = () => namespace.perennial("verify -o json");
    const patience = { interval: 2000, timeout: 180_000 };
    const renewWithoutRestarts = async (): Promise<void> => {
      // The API keeps times to the second.
      await sleep(2000);
      await namespace.succeed("renew --all --no-probe --yes");
    };

    await renewWithoutRestarts();
    await typeAdvice("hosted served-differs: kubectl, perennial renew", await verify(), { shell });
    await expect.poll(verify, patience).toMatchObject({ code: 0 });

    await renewWithoutRestarts();
    await typeAdvice("hosted process-holds-old: kubectl", await verify(), { shell });
    // A rollout would start a second etcd on the same data, so only `renew` is advised for its pod.
    await expect
      .poll(async () => listOutdated(await verify()), patience)
      .toEqual([expect.objectContaining({ consumer: "etcd", isRolloutUnsafe: true })]);
    await typeAdvice("hosted process-holds-old: perennial renew", await verify(), { shell });
    await expect.poll(verify, patience).toMatchObject({ code: 0 });

    await signal("etcd", "SIGSTOP");
    const hanging = await verify();
    for (const advice of [
      "hosted endpoint-unreachable: kubectl, perennial diagnose",
      "hosted etcd-unwell: kubectl, perennial diagnose",
    ] as const)
      expect(await typeAdvice(advice, hanging, { shell })).toContain("etcdserver");
    await typeAdvice("hosted api-not-writable: perennial diagnose", hanging, { shell });
    expect(hanging.out).not.toContain("--kubeconfig /istio-system/");
    await namespace.kubectl(
      "wait",
      "pods",
      "-l",
      `app=${apiServer}`,
      "--for=condition=Ready=false",
      "--timeout=120s",
    );
    await typeAdvice("hosted process-down: kubectl, perennial diagnose", await verify(), { shell });
  });
});
