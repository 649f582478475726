// The API stays available behind a virtual IP, a proxy on each node, and a load balancer with slow checks.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { needs } from "../support/prerequisites.ts";
import { type Cluster, type EndpointKind, startCluster } from "./cluster/cluster.ts";
import { expectAvailable } from "./cluster/planned-change.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { perennial, startPerennial, tryPerennial } from "./cluster/workstation.ts";
import { byDefault } from "./tags.ts";

const limits = { maxGapMs: 3000 };
const renewCa = "renew --all --ca etcd-ca --yes --verbose";

const descriptions = {
  "kube-vip": "is a virtual IP of kube-vip",
  nginx: "is a proxy on each node",
} as const;

describe("the API", needs("cluster", "keepalived", "nginx-stream"), () => {
  const getCluster = useCluster(startCluster);
  const behind = async (kind: EndpointKind): Promise<Cluster> => {
    const cluster = await getCluster({ leavesChange: true });
    await cluster.setEndpoint(kind);
    await cluster.mark();
    return cluster;
  };

  it("has no failed write behind a load balancer without checks, whose backends the operator's commands change", async () => {
    const cluster = await behind("haproxy");
    const file = join(cluster.directory, "cluster.yaml");
    const original = readFileSync(file, "utf8");
    onTestFinished(() => writeFileSync(file, original));
    const socat = "socat - ABSTRACT-CONNECT:haproxy,unix-tightsocklen=0";
    const setChecks = (verb: string): Promise<string> =>
      cluster.run(["net", ...socat.split(" ")], {
        input: `${cluster.controlPlane.map((host) => `${verb} health api/${host}`).join(";")}\n`,
      });
    const setState = (state: string): string =>
      `echo set server api/$NODE_NAME state ${state} | nsenter -t $(cat ${cluster.directory}/pid) -n ${socat}`;
    const settings = { pause: "2s", removeBackend: setState("drain"), addBackend: setState("ready") };
    writeFileSync(file, `${original}loadBalancer: ${JSON.stringify(settings)}\n`);
    await setChecks("disable");
    let out = "";

    const load = await cluster.underLoad(async () => (out = await perennial(cluster, renewCa)));

    await setChecks("enable");
    expect(out.match(/(?:removed|added)(?= \w+ the load balancer)/g)).toEqual(
      cluster.controlPlane.flatMap(() => ["removed", "added"]),
    );
    // Only a change of etcd's leader may fail a write.
    expectAvailable({ ...load, stops: [] });
    await cluster.prove();
  });

  // The sites renew a CA behind keepalived, and rotate keys behind both kinds of virtual IP.
  for (const kind of ["nginx", "kube-vip"] as const)
    it(
      `stays available behind ${kind} during a CA renewal`,
      kind === "kube-vip" ? byDefault : {},
      async () => {
        const cluster = await behind(kind);
        let out = "";

        const load = await cluster.underLoad(async () => (out = await perennial(cluster, renewCa)));

        expectAvailable(load, limits);
        expect(load.stops).toHaveLength(3);
        expect(out.replaceAll(/\s+/g, " ")).toContain(descriptions[kind]);
        expect(out.match(/works after the restart/g)).toHaveLength(3);
        for (const host of cluster.controlPlane)
          expect(await cluster.exec(host, "iptables -S INPUT")).not.toContain("perennial");
        await cluster.prove();
      },
    );

  it("stays available behind nginx during a rotation", async () => {
    const cluster = await behind("nginx");

    const load = await cluster.underLoad(() =>
      perennial(cluster, "rotate ca --finish --restart-workloads --yes"),
    );

    expectAvailable(load, limits);
    await cluster.prove({ rolled: ["ca"] });
  });

  it.each(["renew --ca etcd-ca", "rotate front-proxy-ca --finish"])(
    "is interrupted by %s only with --accept-outage, if no standby takes the virtual IP",
    async (command) => {
      const cluster = await behind("keepalived");
      const signalStandbys = (signal: string): Promise<unknown> =>
        Promise.all(
          ["m2", "m3"].map((host) => cluster.exec(host, `systemctl kill --signal ${signal} keepalived`)),
        );
      await signalStandbys("STOP");

      const load = await cluster.underLoad(async () => {
        for (const attempt of [`${command} --yes`, "resume"])
          expect((await tryPerennial(cluster, attempt)).err).toContain("resume --accept-outage");
      });
      const out = await perennial(cluster, "resume --accept-outage");

      await signalStandbys("CONT");
      expectAvailable(load, limits);
      expect(out).toContain("restarts on m1 interrupt the API");
    },
  );

  it("stays available while a run that was killed with keepalived stopped is resumed and rolled back", async () => {
    const cluster = await behind("keepalived");
    const readUnits = (): Promise<string[]> =>
      Promise.all(
        cluster.controlPlane.map(async (host) =>
          (await cluster.ssh(host, "systemctl is-active keepalived")).out.trim(),
        ),
      );

    const load = await cluster.underLoad(async () => {
      const running = startPerennial(cluster, renewCa, {
        onLine: (line) => void (/virtual IP \S+ moved/.test(line) && running.stop("SIGKILL")),
      });
      const { out } = await running.result;
      expect(out.replaceAll(/\s+/g, " ")).toContain("is a virtual IP of keepalived");
      expect(await readUnits()).toEqual(["inactive", "active", "active"]);
      await perennial(cluster, "resume --yes");
      await perennial(cluster, "rollback last --yes");
    });

    expectAvailable(load, limits);
    expect(await readUnits()).toEqual(["active", "active", "active"]);
    await cluster.prove();
  });
});
