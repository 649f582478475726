// Types the commands of the guides on rotations and webhooks on a real node.
import { describe, expect, it } from "vitest";
import { readCommands } from "../support/guides.ts";
import { needs } from "../support/prerequisites.ts";
import { type Cluster, startCluster } from "./cluster/cluster.ts";
import { enterNewDirectory, typeCommand } from "./cluster/operator.ts";
import { useCluster } from "./cluster/use-cluster.ts";
import { deployScenario } from "./cluster/webhooks.ts";

/** Exit code 3 only reports findings. A single node needs no cluster file. */
async function typeAll(cluster: Cluster, commands: string): Promise<void> {
  const enter = enterNewDirectory();
  for (const command of commands.replaceAll(" -f cluster.yaml", "").split("\n")) {
    const { code, out } = await typeCommand(cluster, "m1", `${enter} && ${command}`);
    expect([0, 3], `${command}\n${out}`).toContain(code);
  }
}

describe("the commands of a guide", needs("cluster"), () => {
  const getCluster = useCluster(() => startCluster({ masters: 1, workers: 0 }));

  it("repair a webhook and roll the repair back", async () => {
    const cluster = await getCluster();
    const webhook = await deployScenario(cluster, "mismatched");
    const [check, repair, rollBack = ""] = readCommands("in-cluster.md", "#")
      .replace("NAME", webhook.name)
      .split("\n");
    await typeAll(cluster, `${check}\n${repair}`);
    expect(await webhook.request()).toMatchObject({ failed: 0 });
    await typeAll(cluster, rollBack);
    await expect.poll(() => webhook.request(), { interval: 1000 }).toMatchObject({ failed: 1 });
  });

  it("repair a webhook that blocks itself", async () => {
    const cluster = await getCluster();
    const webhook = await deployScenario(cluster, "self-blocking");
    await typeAll(
      cluster,
      readCommands("in-cluster.md", "A webhook that blocks").replace("NAME", webhook.name),
    );
    expect(await webhook.request()).toMatchObject({ failed: 0 });
  });

  const finish = "\nperennial rotate finish --restart-workloads";
  it.each([
    { heading: "Plan a rotation", rolled: ["ca"], before: "", after: "" },
    { heading: "Revoke a leaked kubeconfig", rolled: ["ca"], before: "", after: finish },
    { heading: "Replace a leaked key", rolled: [], before: "", after: "" },
    {
      heading: "Recover from a lost CA key",
      rolled: ["ca"],
      before: "rm /etc/kubernetes/pki/ca.key\n",
      after: finish,
    },
  ])("rotate keys: $heading", async ({ heading, rolled, before, after }) => {
    const cluster = await getCluster({ leavesChange: true });
    await cluster.mark();
    await typeAll(cluster, before + readCommands("rotate.md", heading) + after);
    await cluster.prove({ rolled });
  });
});
