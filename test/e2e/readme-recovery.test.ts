// The main path of the README on a real cluster. This is the one real recovery that `npm test` runs with CI=true.
import { describe, expect, it } from "vitest";
import { needs } from "../support/prerequisites.ts";
import { startCluster } from "./cluster/cluster.ts";
import { enterNewDirectory, followAdvice, transcript } from "./cluster/operator.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { onAllPlatforms } from "./tags.ts";

describe("three control-plane nodes and a worker, expired and rebooted", needs("cluster"), () => {
  const getCluster = useCluster(startCluster);

  it("are recovered from m1 by the commands of the README", onAllPlatforms, async () => {
    const cluster = await getCluster();
    await cluster.expire("-reboot");
    await expect(cluster.prove({ only: "leaf certificate matches" })).rejects.toThrow("FALSE");

    const enter = enterNewDirectory();
    const steps = await followAdvice(cluster, "m1", { enter });

    expect(
      steps.map(({ command }) => command),
      transcript(steps),
    ).toEqual(["perennial", "perennial init", "perennial renew -f cluster.yaml"]);
    await cluster.prove();
    const verified = await cluster.ssh("m1", `${enter} && perennial verify -f cluster.yaml`);
    expect(verified.code, verified.out + verified.err).toBe(0);
  });
});
