// The commands of `loadBalancer` in the cluster file.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { parseCluster } from "../../src/app/target/cluster-files.ts";
import { openLoadBalancer } from "../../src/app/target/load-balancer.ts";
import { freshFolder } from "../support/fixtures.ts";

it("passes the node in the environment, and reports the last line of a failed command", async () => {
  const stateDirectory = freshFolder();
  const file = {
    apiVersion: "perennial/v1",
    kind: "Cluster",
    name: "prod",
    nodes: [{ name: "m1", address: "192.0.2.1" }],
    loadBalancer: {
      removeBackend: 'echo "$NODE_NAME $NODE_ADDRESS $REGION"',
      addBackend: "echo adding; echo denied >&2; exit 1",
    },
  };
  const cluster = parseCluster(JSON.stringify(file), join(stateDirectory, "cluster.yaml"));
  const { changeBackend } = openLoadBalancer({
    cluster,
    stateDirectory,
    environment: { ...process.env, REGION: "north" },
  });

  expect([await changeBackend?.("remove", "m1"), await changeBackend?.("add", "m1")]).toEqual([
    null,
    "denied",
  ]);
  expect(readFileSync(join(stateDirectory, "processes/load-balancer-remove.log"), "utf8")).toBe(
    "m1 192.0.2.1 north\n",
  );
});
