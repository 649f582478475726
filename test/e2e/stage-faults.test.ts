// A run with three stages is killed, disturbed and cut off from its API on a real cluster.
import { existsSync, rmSync } from "node:fs";
import { describe, expect, it, vi } from "vitest";
import { needs } from "../support/prerequisites.ts";
import { storedFiles } from "./cluster/stored-files.ts";
import { startTkeStack, type TkeStack } from "./cluster/tkestack.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { byDefault } from "./tags.ts";

const renew = "perennial renew apiserver-etcd-client etcd-healthcheck-client --copies all --yes";
const secret = ["-n", "monitoring", "secret", "etcd-client-cert"];

/** The certificates and keys of tke/certs, the ClusterCredential and Prometheus's Secret, in this order. */
async function readCopies(cluster: TkeStack): Promise<readonly string[]> {
  const get = (object: readonly string[], path: string) =>
    cluster.kubectl(["get", ...object, "-o", `jsonpath={${path}}`]);
  const decode = (text: string): string => Buffer.from(text, "base64").toString();
  // An availability check that dialed the platform API's previous pod can mark the API unavailable after it has responded.
  const credential = (field: string) =>
    vi.waitFor(() => get(["clustercredential", "cc-global"], field), { timeout: 180_000, interval: 1000 });
  const pair = [String.raw`.data.etcd\.crt`, String.raw`.data.etcd\.key`];
  return Promise.all([
    ...pair.map((path) => get(["-n", "tke", "configmap", "certs"], path)),
    ...[".etcdAPIClientCert", ".etcdAPIClientKey"].map((field) => credential(field).then(decode)),
    ...pair.map((path) => get(secret, path).then(decode)),
  ]);
}

async function readSources(cluster: TkeStack): Promise<readonly string[]> {
  const names = ["apiserver-etcd-client", "apiserver-etcd-client", "etcd/healthcheck-client"];
  const files = names.flatMap((name) => [`${name}.crt`, `${name}.key`]);
  return Promise.all(files.map((file) => cluster.exec("m1", `cat /etc/kubernetes/pki/${file}`)));
}

async function readState(cluster: TkeStack) {
  return { files: storedFiles(cluster), copies: await readCopies(cluster) };
}

/** Holds the run at a failpoint while `meanwhile` acts. */
async function renewWithPause(cluster: TkeStack, point: string, meanwhile: () => Promise<unknown>) {
  const hold = cluster.path("m1", "/root/hold");
  const running = cluster.ssh("m1", `PERENNIAL_FAILPOINT=${point}:hold=/root/hold ${renew}`);
  await expect.poll(() => existsSync(hold), { timeout: 300_000 }).toBe(true);
  await meanwhile();
  rmSync(hold);
  return running;
}

describe("a run with stages", needs("cluster"), () => {
  const getCluster = useCluster(startTkeStack);

  for (const [moment, point] of [
    ["within the nodes' stage", "run.after-swap"],
    ["before the second stage", "stage.after-ended:1"],
    ["between two writes of the second stage", "object.after-write:1"],
    ["during its restarts", "workload.after-restart:1"],
    ["before the third stage", "stage.after-ended:2"],
    ["within the third stage", "object.after-write:3"],
  ] as const)
    it(
      `is resumed and rolled back after SIGKILL ${moment}`,
      point === "object.after-write:1" ? byDefault : {},
      async () => {
        const cluster = await getCluster();
        const kill = async (): Promise<void> => {
          const { code, out, err } = await cluster.ssh("m1", `PERENNIAL_FAILPOINT=${point} exec ${renew}`);
          // ssh exits with 255 when the command dies from a signal.
          expect(code, out + err).toBe(255);
        };
        const first = await readState(cluster);

        await kill();
        await cluster.exec("m1", "perennial resume");
        const resumed = await readState(cluster);
        expect(resumed.copies).toEqual(await readSources(cluster));
        for (const [index, copy] of resumed.copies.entries()) expect(copy).not.toBe(first.copies[index]);

        await kill();
        await cluster.exec("m1", "perennial rollback last --yes");
        expect(await readState(cluster)).toEqual(resumed);
      },
    );

  it("is rolled back to equality after it has succeeded, even if the rollback is killed", async () => {
    const cluster = await getCluster();
    const before = await readState(cluster);
    await cluster.exec("m1", renew);

    const killed = await cluster.ssh(
      "m1",
      "PERENNIAL_FAILPOINT=object.after-restore:2 exec perennial rollback last --yes",
    );
    await cluster.exec("m1", "perennial resume");

    expect(killed.code, killed.out + killed.err).toBe(255);
    expect(await readState(cluster)).toEqual(before);
  });

  it("leaves an object alone that another writer changes during the run", async () => {
    const cluster = await getCluster();
    const theirs = `${(await readCopies(cluster))[4]}# changed\n`;
    const patch = JSON.stringify({ stringData: { "etcd.crt": theirs } });

    const { code, out } = await renewWithPause(cluster, "stage.after-started:1", () =>
      cluster.kubectl(["patch", ...secret, "-p", patch]),
    );

    expect(code, out).toBe(3);
    const [copies, sources] = [await readCopies(cluster), await readSources(cluster)];
    expect(copies.slice(0, 5)).toEqual([...sources.slice(0, 4), theirs]);
    await cluster.kubectl([
      "patch",
      ...secret,
      "-p",
      JSON.stringify({ stringData: { "etcd.crt": theirs.replace("# changed\n", "") } }),
    ]);
    await cluster.exec("m1", `${out.trimEnd().split("\n").at(-1)?.replace("Next: ", "")} --yes`);
    expect(await readCopies(cluster)).toEqual(sources);
  });

  it("stays open when the API is lost in the second stage, and is finished by the advised resume", async () => {
    const cluster = await getCluster();
    const manifest = "/etc/kubernetes/manifests/kube-apiserver.yaml";

    const { code, err } = await renewWithPause(cluster, "object.after-write:1", () =>
      cluster.exec("m1", `mv ${manifest} /root/ && sleep 3; pkill -KILL -x kube-apiserver; true`),
    );

    expect(code, err).toBe(6);
    expect(err.trimEnd()).toMatch(/perennial resume$/);
    await cluster.exec("m1", `mv /root/kube-apiserver.yaml ${manifest} && perennial resume`);
    expect(await readCopies(cluster)).toEqual(await readSources(cluster));
  });
});
