// Runs the data steps of the guide to restoring etcd on three plain etcd processes. test/e2e/restore-etcd.test.ts runs all steps.
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { localColdCopy } from "../../src/drivers/etcd/local-cold-copy.ts";
import { etcdctl, startEtcd } from "../support/etcd-server.ts";
import { freshFolder } from "../support/fixtures.ts";
import { freePorts } from "../support/free-ports.ts";
import { readCommands } from "../support/guides.ts";
import { needs } from "../support/prerequisites.ts";

const step = (number: string): string => readCommands("restore-etcd.md", `${number}. `);

/** Runs commands after step 2, with a member's directory in place of the node's. Ignores the etcd processes of other tests. */
function type(directory: string, commands: string): string {
  const settings = step("2").replaceAll(/\/var\/lib|\/etc\/kubernetes\/manifests/g, directory);
  const programs = 'BIN=$(dirname "$(command -v etcd)"); export ETCDCTL_API=3; pidof() { false; }';
  const script = [settings, programs, commands].join("\n");
  return execFileSync("bash", ["-c", script], { encoding: "utf8", stdio: "pipe", timeout: 300_000 });
}

it(
  "restores writes that are only in the WAL, and keeps the old data",
  needs("root", "lab-hosts"),
  async () => {
    const ports = await freePorts(6);
    const members = [0, 1, 2].map((index) => {
      const [name, directory, peer] = [`m${index}`, freshFolder(), `http://127.0.0.1:${ports[index + 3]}`];
      const flags = [
        `--name=${name}`,
        `--initial-advertise-peer-urls=${peer}`,
        `--data-dir=${directory}/data`,
      ];
      if (index > 0) flags.push(`--wal-dir=${directory}/${index === 1 ? "wal" : "data/member/wal"}`);
      writeFileSync(join(directory, "etcd.yaml"), flags.map((flag) => `    - ${flag}\n`).join(""));
      return { name, directory, peer, flags, ports: [ports[index]!, ports[index + 3]!] };
    });
    const cluster = members.map(({ name, peer }) => `${name}=${peer}`).join(",");
    const startAll = () =>
      Promise.all(
        members.map(async (member) => {
          const more = [...member.flags, `--initial-cluster=${cluster}`, "--backend-batch-interval=1h"];
          const server = await startEtcd({ ...member, more });
          onTestFinished(() => server.stop());
          return server;
        }),
      );
    const request = (port: number, ...args: string[]) =>
      etcdctl(`--endpoints=127.0.0.1:${port}`, "--command-timeout=60s", ...args);
    const [first, source] = [members[0]!.directory, members[1]!.directory];
    const backup = join(freshFolder(), "etcd-data");

    const servers = await startAll();
    const staleDatabase = readFileSync(join(source, "data/member/snap/db"));
    request(ports[1]!, "put", "key", "only-in-the-wal");
    // etcd writes the commit index to the WAL together with the next entry.
    for (const value of ["1", "2"]) request(ports[1]!, "put", "next", value);
    await localColdCopy({ dataDirectory: join(source, "data"), walDirectory: join(source, "wal") }, backup);
    writeFileSync(join(backup, "member/snap/db"), staleDatabase);
    request(ports[0]!, "put", "key", "after-the-backup");
    await Promise.all(servers.map((server) => server.stop()));

    type(first, step("4b").replace("BACKUP", backup));
    for (const { directory } of members) {
      expect(() => type(directory, step("7"))).toThrow("Command failed");
      if (directory !== first)
        type(directory, step("4a").replace("BACKUP", `${first}/etcd-restore-1/snapshot.db`));
      type(directory, step("5").replace(/^MEMBERS=.*/, `MEMBERS=${cluster}`));
      expect(type(directory, step("7"))).toContain("replaced");
      expect(() => type(directory, step("7"))).toThrow("Command failed");
    }

    for (const { port } of await startAll()) {
      expect(request(port, "get", "key")).toBe("key\nonly-in-the-wal\n");
      expect(request(port, "member", "list").trim().split("\n")).toHaveLength(3);
    }
    for (const old of [`${first}/data/old-1/member/wal`, `${source}/wal/old-1`])
      expect(readdirSync(old).filter((name) => name.endsWith(".wal"))).toHaveLength(1);
  },
);
