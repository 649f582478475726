import { expect, it } from "vitest";
import { runCli } from "../support/cli.ts";
import { treeCluster } from "../support/tree-cluster.ts";

it.each([
  ["", 2, "specify OLD=NEW"],
  ["192.0.2.11", 2, "two IP addresses"],
  ["192.0.2.11=fd00::1", 2, "same family"],
  ["--endpoint api.example:99999", 2, "HOST:PORT"],
  ["--endpoint 192.0.2.300", 2, "HOST:PORT"],
  ["192.0.2.11=192.0.2.21", 4, "needs the running nodes"],
])("rejects change-address %s and changes nothing", async (args, code, message) => {
  const cluster = treeCluster(["m1"]);
  const result = await runCli(cluster.words(...`change-address --yes ${args}`.trim().split(" ")));
  expect(result.err).toContain(message);
  expect(result.code).toBe(code);
  expect(cluster.trees()).toEqual(cluster.before);
});
