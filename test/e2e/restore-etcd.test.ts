// Restores a three-member etcd from both kinds of backup, with the commands of the guide.
import { describe, expect, it } from "vitest";
import { readCommands } from "../support/guides.ts";
import { needs } from "../support/prerequisites.ts";
import { type Cluster, startCluster } from "./cluster/cluster.ts";
import { initOnM1 } from "./cluster/planned-change.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { perennial, tryPerennial } from "./cluster/workstation.ts";

const step = (number: string): string => readCommands("restore-etcd.md", `${number}. `);

function onMembers(cluster: Cluster, command: string): Promise<string[]> {
  return Promise.all(cluster.controlPlane.map((host) => cluster.exec(host, command)));
}

/** Follows the guide for the newest backup with this name. Every step has a new shell, and so repeats steps 2 and 3. */
async function restore(cluster: Cluster, name: string, attempt: number): Promise<void> {
  const shell = ["set -e", step("2").replace("ATTEMPT=1", `ATTEMPT=${attempt}`), step("3"), ""].join("\n");
  const typeOnAll = async (commands: string) => (await onMembers(cluster, shell + commands)).join("");

  const listings = await onMembers(cluster, step("1"));
  const suffix = listings
    .join("")
    .match(new RegExp(`/runs/.*/${name}$`, "gm"))
    ?.toSorted()
    .at(-1);
  if (suffix === undefined) throw new Error(`no node has ${name}`);
  const source = cluster.controlPlane[listings.findIndex((out) => out.includes(suffix))]!;
  const backup = listings
    .join("")
    .split("\n")
    .find((path) => path.endsWith(suffix))!;
  const members = (await typeOnAll("")).match(/(?<=^member: )\S+/gm)!.join(",");
  await cluster.exec(source, shell + step(name === "etcd-data" ? "4b" : "4a").replace("BACKUP", backup));
  for (const host of cluster.controlPlane.filter((one) => one !== source))
    await cluster.exec(source, `${shell}scp "$WORK/snapshot.db" "${host}:$WORK/"`);
  const ready = (await typeOnAll(step("5").replace(/^MEMBERS=.*/, `MEMBERS=${members}`))).match(
    /^ready: .*/gm,
  )!;
  expect(ready).toEqual([ready[0], ready[0], ready[0]]);
  for (const number of ["6", "7", "8", "9"]) await typeOnAll(step(number));
  await Promise.all(cluster.nodes.map((host) => cluster.exec(host, step("10"))));
  await typeOnAll(step("11"));
}

describe("the guide restores etcd", needs("cluster"), () => {
  const getCluster = useCluster(() => startCluster());
  let attempt = 0;

  it.each([
    ["a snapshot, in place of running members", "etcd-snapshot.db"],
    ["copied files, after two members have lost their data", "etcd-data"],
  ])("from %s", async (_, name) => {
    const cluster = await getCluster({ leavesChange: true });
    attempt += 1;
    const [before, after] = [`before-${attempt}`, `after-${attempt}`];
    const create = (object: string) =>
      cluster.kubectl(["create", "configmap", object, "-o", "jsonpath={.metadata.resourceVersion}"]);
    const enter = await initOnM1(cluster);
    const stop = (host: string) =>
      cluster.exec(host, "systemctl stop kubelet; kill -KILL $(pidof etcd kube-apiserver)");
    // Without a running member, the renewal copies the files. Those of m1 lack the last write.
    if (name === "etcd-data") await stop("m1");
    await expect
      .poll(() => cluster.kubectl(["label", "--overwrite", "namespace", "default", `${before}=yes`]), {
        timeout: 60_000,
        interval: 1000,
      })
      .toContain("labeled");
    await create(before);
    if (name === "etcd-data") await Promise.all(["m2", "m3"].map(stop));
    await cluster.exec("m1", `${enter} && perennial renew admin.conf -f cluster.yaml --yes`);
    await expect
      .poll(() => cluster.kubectl(["get", "--raw", "/readyz"]), { timeout: 60_000, interval: 1000 })
      .toBe("ok");
    await cluster.kubectl(["delete", "configmap", before]);
    const revision = await create(after);
    if (name === "etcd-data")
      for (const host of ["m2", "m3"]) await cluster.exec(host, "rm -r /var/lib/etcd/member");

    await restore(cluster, name, attempt);

    // The restored leases name the previous leaders. A new pod shows that their successors have taken over.
    await cluster.prove({ only: "new Deployment" });
    await cluster.prove({
      only: "etcd has|API server is ready|accept a write|data written|leases|new Service|business",
    });
    const stored = await onMembers(
      cluster,
      'kubectl --server "https://$(hostname):6443" get configmaps -o name',
    );
    for (const names of stored) {
      expect(names).toContain(before);
      expect(names).not.toContain(after);
    }
    expect(Number(await create(after))).toBeGreaterThan(Number(revision));
    await expect(cluster.run(["etcdctl", "get", "health", `--rev=${revision}`])).rejects.toThrow("compacted");
    await cluster.exec("m1", `grep -rq ${after} /var/lib/etcd/old-${attempt}/member`);
  });

  it("only if needed: a recovery backs up an intact member, and continues once the damaged one is replaced", async () => {
    const cluster = await getCluster({ leavesChange: true });
    await cluster.expire("-reboot");
    await cluster.exec(
      "m1",
      "systemctl stop kubelet; kill -KILL $(pidof etcd) || true; truncate -s 1M /var/lib/etcd/member/snap/db",
    );

    const { out, err } = await tryPerennial(cluster, "renew --yes");

    expect(out).toMatch(/\[snapshot\].* m[23]:/);
    expect(err).toMatch(/^error: (?=.*etcd).*m1/m);
    const member = (...words: string[]) => cluster.run(["etcdctl", "member", ...words]);
    const [, id = "", url = ""] = /^(\w+), started, m1, (\S+),/m.exec(await member("list")) ?? [];
    await member("remove", id);
    const [, peers] =
      /ETCD_INITIAL_CLUSTER="(.+)"/.exec(await member("add", "m1", `--peer-urls=${url}`)) ?? [];
    await cluster.exec(
      "m1",
      `systemctl stop kubelet; rm -r /var/lib/etcd/member
      sed -i 's|--initial-cluster=.*|--initial-cluster=${peers}\\n    - --initial-cluster-state=existing|' /etc/kubernetes/manifests/etcd.yaml
      systemctl start kubelet`,
    );
    await perennial(cluster, "resume");
    await cluster.prove({
      only: "leaf certificate|API server is ready|accept a write|data written|new Deployment",
    });
  });
});
