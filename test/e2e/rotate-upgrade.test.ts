// Perennial is upgraded while a rotation is paused. The release that started it created no cross-signed certificates.
import { describe, it } from "vitest";
import { buildRelease } from "../support/build-release.ts";
import { needs } from "../support/prerequisites.ts";
import { type Cluster, startCluster } from "./cluster/cluster.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { perennial, readAdvice } from "./cluster/workstation.ts";

const release = "6ed9d155";

describe(`a rotation that ${release} paused`, needs("cluster"), () => {
  const getCluster = useCluster(() => startCluster({ masters: 1, workers: 0 }));

  async function pause(cluster: Cluster): Promise<string> {
    await cluster.mark();
    return perennial(cluster, "rotate all --restart-workloads --accept-outage --yes", {
      program: buildRelease(release),
    });
  }

  it("is rolled back", async () => {
    const cluster = await getCluster();
    await pause(cluster);

    await perennial(cluster, "rollback last --yes");

    await cluster.prove();
  });

  it("is finished by the command that rotate status prints", async () => {
    const cluster = await getCluster();
    await pause(cluster);
    const finish = readAdvice(await perennial(cluster, "rotate status"));

    await perennial(cluster, `${finish} --yes`);

    await cluster.prove({ rolled: [] });
  });
});
