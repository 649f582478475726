// The main path of the README on a real cluster. This is the one real recovery that CI runs.
import { describe, expect, it } from "vitest";
import { readCommands } from "../support/guides.ts";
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

    const commands = readCommands("recover.md", "Recover the cluster").split("\n");
    const enter = enterNewDirectory();
    const steps = await followAdvice(cluster, "m1", { enter });

    expect(
      steps.map(({ command }) => command),
      transcript(steps),
    ).toEqual(commands.slice(0, -1));
    await cluster.prove();
    const verified = await cluster.ssh("m1", `${enter} && ${commands.at(-1)}`);
    expect(verified.code, verified.out + verified.err).toBe(0);
  });
});
