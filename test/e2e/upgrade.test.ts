// Perennial is upgraded while a run of an earlier release is open.
import { describe, expect, it } from "vitest";
import { buildRelease, previousRelease } from "../support/build-release.ts";
import { needs } from "../support/prerequisites.ts";
import { type Cluster, startCluster } from "./cluster/cluster.ts";
import { expectReplaced, storedFiles } from "./cluster/stored-files.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { perennial, readAdvice, tryPerennial } from "./cluster/workstation.ts";

const releaseWithoutCrossSigning = "6ed9d155";

const startNode = (): Promise<Cluster> => startCluster({ masters: 1, workers: 0 });

describe(`a renewal that ${previousRelease.commit} left with a stopped component`, needs("cluster"), () => {
  const getCluster = useCluster(startNode);

  it("is resumed, and then rolled back", async () => {
    const cluster = await getCluster();
    await cluster.mark();
    const before = storedFiles(cluster);
    const killed = await tryPerennial(cluster, "renew --all --accept-outage --yes", {
      program: buildRelease(previousRelease.commit),
      env: { PERENNIAL_FAILPOINT: "run.after-stop" },
    });
    expect(killed.code, killed.err).toBe(-1);

    await perennial(cluster, "resume --yes");

    expectReplaced(cluster, before, "pki/apiserver.crt");
    await cluster.prove();

    await perennial(cluster, "rollback last --yes");

    expect(storedFiles(cluster)).toEqual(before);
    await cluster.prove();
  });
});

describe(`a rotation that ${releaseWithoutCrossSigning} paused`, needs("cluster"), () => {
  const getCluster = useCluster(startNode);

  async function pause(cluster: Cluster): Promise<string> {
    await cluster.mark();
    return perennial(cluster, "rotate all --restart-workloads --accept-outage --yes", {
      program: buildRelease(releaseWithoutCrossSigning),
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
