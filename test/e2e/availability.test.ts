// The load test detects a broken guarantee on a real cluster, and a shutdown delay prevents all failed writes.
import { describe, expect, it } from "vitest";
import { needs } from "../support/prerequisites.ts";
import { type Cluster, startCluster } from "./cluster/cluster.ts";
import { findViolations } from "./cluster/load-report.ts";
import { expectAvailable, initOnM1 } from "./cluster/planned-change.ts";
import { useCluster } from "./cluster/use-cluster.ts";

const patience = { interval: 1000, timeout: 180_000 };

/** Runs a command that ends the host's API server, and waits until the load balancer uses the next one. */
async function replaceApiServer(cluster: Cluster, host: string, command: string): Promise<void> {
  const pid = (await cluster.exec(host, `pid=$(pidof kube-apiserver) && ${command} && echo $pid`)).trim();
  const readyz = `! kill -0 ${pid} && curl -sk https://127.0.0.1:6443/readyz`;
  await expect.poll(() => cluster.exec(host, readyz), patience).toBe("ok");
  const socket = ["net", "socat", "-", "ABSTRACT-CONNECT:haproxy,unix-tightsocklen=0"];
  await expect
    .poll(() => cluster.run(socket, { input: "show stat\n" }), patience)
    .toMatch(new RegExp(`^api,${host},.*,UP,`, "m"));
}

/** Ends the host's scheduler, and waits until the kubelet has started the next one. */
async function replaceScheduler(cluster: Cluster, host: string): Promise<void> {
  const healthz = "curl -sk https://127.0.0.1:10259/healthz";
  await expect.poll(() => cluster.exec(host, healthz), patience).toBe("ok");
  const pid = (await cluster.exec(host, "pid=$(pidof kube-scheduler) && kill $pid && echo $pid")).trim();
  await expect.poll(() => cluster.exec(host, `! kill -0 ${pid} && ${healthz}`), patience).toBe("ok");
}

describe("the load test", needs("cluster"), () => {
  const getCluster = useCluster(startCluster);

  it("fails if an acknowledged object is removed", async () => {
    const cluster = await getCluster();
    let name = "";

    const load = await cluster.underLoad(async () => {
      name = await cluster.kubectl([
        "-n",
        "shop",
        "get",
        "leases",
        "-o",
        "jsonpath={.items[0].metadata.name}",
      ]);
      await cluster.kubectl(["-n", "shop", "delete", "lease", name]);
    });

    expect(findViolations(load)).toEqual([{ rule: "lost-write", detail: name }]);
  });

  it("fails if two API servers stop together", async () => {
    const cluster = await getCluster();

    const load = await cluster.underLoad(() =>
      Promise.all(["m2", "m3"].map((host) => replaceApiServer(cluster, host, "kill -KILL $pid"))),
    );

    expect(findViolations(load)).toContainEqual({
      rule: "stopped-together",
      detail: expect.stringMatching(/m2, m3|m3, m2/),
    });
    expect(load.lost).toEqual([]);
  });

  it("records a change of etcd's leader", async () => {
    const cluster = await getCluster();
    const status = await cluster.run(["etcdctl", "endpoint", "status"]);
    const [, follower = ""] = /^\S+, (\w+), .*, false, false, /m.exec(status) ?? [];

    const load = await cluster.underLoad(async () => {
      await cluster.run(["etcdctl", "move-leader", follower]);
      await cluster.prove({ only: "etcd has healthy members" });
    });

    expect(load).toMatchObject({ elections: [expect.any(Number)], stops: [], lost: [] });
  });

  it("has no failed write while API servers with a shutdown delay restart", async () => {
    const cluster = await getCluster({ leavesChange: true });
    const manifest = "/etc/kubernetes/manifests/kube-apiserver.yaml";
    // haproxy needs three failed checks, 2 s apart.
    const addDelay = `sed 's/^    - kube-apiserver$/&\\n    - --shutdown-delay-duration=10s/' ${manifest} >manifest && mv manifest ${manifest}`;
    for (const host of cluster.controlPlane) await replaceApiServer(cluster, host, addDelay);
    // Those outages have raised each scheduler's back-off, which would add to the rotation's for two minutes.
    await Promise.all(cluster.controlPlane.map((host) => replaceScheduler(cluster, host)));
    const enter = await initOnM1(cluster);

    // This restarts the API servers, which would only reload renewed certificates, and leaves etcd's leader in place.
    const rotate = "perennial rotate front-proxy-ca --finish --restart-workloads -f cluster.yaml --yes";
    const load = await cluster.underLoad(() => cluster.exec("m1", `${enter} && ${rotate}`));

    expectAvailable(load, { maxFailures: 0 });
    expect(new Set(load.stops.flatMap(({ hosts }) => hosts))).toEqual(new Set(cluster.controlPlane));
    await cluster.prove({ rolled: ["front-proxy-ca"] });
  });
});
