// A test that is in the wrong tier fails on every machine, whether or not its programs are installed.
import { expect, it } from "vitest";
import { startApiServer } from "./api-server.ts";
import { builtCli } from "./cli.ts";
import { startEtcd } from "./etcd-server.ts";
import { needs } from "./prerequisites.ts";
import { startSshd } from "./sshd.ts";

it.each([
  ["etcd", () => startEtcd()],
  ["an API server", () => startApiServer()],
  ["sshd", () => startSshd()],
  ["a process of Perennial", async () => builtCli()],
  ["a lab", async () => needs("lab")],
])("refuses %s in the first tier", async (_, start) => {
  await expect(start()).rejects.toThrow("belongs in a file named *.integration.test.ts");
});
