// Runs the suites in on-node/ on a host of a real cluster. They call drivers directly, so they need that node's own / and network.
import { execFileSync } from "node:child_process";
import { mkdirSync, rmSync } from "node:fs";
import { resolve } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { bootMachine } from "../support/systemd-machine.ts";
import { typeAdvice } from "../support/type-advice.ts";
import { type Cluster, startCluster } from "./cluster/cluster.ts";
import { useCluster } from "./cluster/use-cluster.ts";

const checkout = resolve(import.meta.dirname, "../..");

/** The copy is writable, which vitest requires. */
function copyCheckout(cluster: Cluster): void {
  const target = cluster.path("m1", "/root/checkout");
  rmSync(target, { recursive: true, force: true });
  mkdirSync(target);
  const sources = ["package.json", "tsconfig.json", "node_modules", "profiles", "scripts", "src", "test"];
  execFileSync("cp", ["-RH", ...sources, target], { cwd: checkout });
  execFileSync("cp", [process.execPath, target]);
}

describe("a control-plane node", needs("cluster", "busybox"), () => {
  const getCluster = useCluster(() => startCluster({ masters: 1, workers: 0 }));

  it("advises commands that show the log of a node that is not ready", needs("systemd"), async () => {
    const cluster = await getCluster();
    const worker = await bootMachine(freshFolder());
    onTestFinished(worker.stop);
    await worker.must(
      "systemd-run -u kubelet sh -c 'echo running with swap on is not supported; exec sleep 600'",
    );
    await cluster.kubectl(["create", "-f", "-"], {
      input: "apiVersion: v1\nkind: Node\nmetadata: {name: w2}",
    });
    const verify = () => cluster.ssh("m1", "perennial verify -o json");
    await expect.poll(async () => (await verify()).out, { interval: 1000 }).toContain('"node-not-ready"');

    expect(await typeAdvice("finding node-not-ready: journalctl", await verify(), worker)).toContain(
      "swapon --show",
    );

    await cluster.kubectl(["delete", "node", "w2"]);
  });

  it.each(["advice-suite.ts", "processes-suite.ts"])("passes on-node/%s", async (suite) => {
    const cluster = await getCluster({ leavesChange: true });
    copyCheckout(cluster);
    const vitest = "./node node_modules/vitest/vitest.mjs run --config test/e2e/on-node/vitest.config.ts";

    const output = await cluster.exec("m1", `cd /root/checkout && NO_COLOR=1 ${vitest} ${suite}`);

    expect(output).toMatch(/Tests +\d+ passed \(\d+\)/);
  });
});
