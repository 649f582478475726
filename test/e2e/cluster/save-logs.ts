// Keeps the logs of a cluster on which `up` or a test has failed, because the failure may not happen again.
import { copyFileSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import type { CommandResult } from "./process.ts";

interface LogSource {
  readonly directory: string;
  readonly nodes: readonly string[];
  ssh(host: string, command: string): Promise<CommandResult>;
}

const commands = {
  "journal.log": "journalctl --no-pager -o short-iso-precise",
  "pods.log": "tail -n 2000 /var/log/pods/*/*/*.log /var/log/production/log",
  "connections.log": "conntrack -L",
};

/** Saves the logs of every host, or the reason why they cannot be read, and prints their directory. */
export async function saveLogs(hosts: LogSource): Promise<void> {
  const directory = resolve(import.meta.dirname, "../../../.cache/e2e-failures", new Date().toISOString());
  mkdirSync(directory, { recursive: true });
  for (const name of ["perennial.log", "load.log", "haproxy.log"])
    if (existsSync(join(hosts.directory, name)))
      copyFileSync(join(hosts.directory, name), join(directory, name));
  const saves = hosts.nodes.flatMap((host) =>
    Object.entries(commands).map(async ([name, command]) => {
      const { out, err } = await hosts.ssh(host, command);
      writeFileSync(join(directory, `${host}-${name}`), out + err);
    }),
  );
  await Promise.all(saves);
  console.error(`The logs of the cluster are in ${directory}`);
}
