// Starts one sshd that simulates many hosts, named h1, h2 and so on.
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { runCommand } from "./commands.ts";

export const sshd = "/usr/sbin/sshd";

export function canStartSshd(): boolean {
  return process.getuid?.() === 0 && existsSync(sshd) && spawnSync("unshare", ["-m", "true"]).status === 0;
}

/** Writes a cluster file for the first `count` hosts, and returns its path. The hosts after `controlPlaneCount` are workers. */
export function writeClusterFile(base: string, count: number, controlPlaneCount = count): string {
  const nodes = Array.from({ length: count }, (_, index) => {
    const roles = index < controlPlaneCount ? "" : ", roles: [worker]";
    return `  - { name: h${index + 1}, ssh: { host: h${index + 1} }${roles} }`;
  });
  const head = ["apiVersion: perennial/v1", "kind: Cluster", `name: c${count}`, "profile: kubeadm"];
  const file = join(base, `c${count}.yaml`);
  writeFileSync(
    file,
    [...head, "ssh:", `  config: ${join(base, "ssh_config")}`, "nodes:", ...nodes, ""].join("\n"),
  );
  return file;
}

/**
 * Starts the server and writes the client configuration to BASE/ssh_config. Each login runs in its own mount namespace, with
 * /etc, /var and /root from BASE/t/HOST.
 */
export async function startSshd(base: string, hostCount: number): Promise<ChildProcess> {
  const port = await findFreePort();
  for (const name of ["host", "user"])
    runCommand("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-C", "", "-f", join(base, name)]);
  mkdirSync("/run/sshd", { recursive: true });
  const login = join(base, "login");
  const mounts = ["etc", "var", "root"].map(
    (name) => `mount --bind "${base}/t/$PERENNIAL_HOST/${name}" /${name}`,
  );
  const inside = `${mounts.join(" && ")} && exec /bin/sh -c "$SSH_ORIGINAL_COMMAND"`;
  writeFileSync(login, `#!/bin/sh\nexec unshare -m sh -c '${inside}'\n`, { mode: 0o755 });
  const server = [
    `Port ${port}`,
    "ListenAddress 127.0.0.1",
    `HostKey ${join(base, "host")}`,
    `AuthorizedKeysFile ${join(base, "user.pub")}`,
    `PidFile ${join(base, "pid")}`,
    `ForceCommand ${login}`,
    "AcceptEnv PERENNIAL_HOST",
    "UsePAM no",
    "StrictModes no",
    "PermitRootLogin yes",
    "PrintMotd no",
    "SetEnv SHLVL=1",
    "MaxStartups 300",
  ];
  writeFileSync(join(base, "sshd_config"), `${server.join("\n")}\n`);
  writeFileSync(join(base, "known"), `perennial-bench ${readFileSync(join(base, "host.pub"), "utf8")}`);
  const aliases = Array.from(
    { length: hostCount },
    (_, index) => `Host h${index + 1}\n  SetEnv PERENNIAL_HOST=h${index + 1}`,
  );
  const client = [
    ...aliases,
    "Host *",
    "  HostName 127.0.0.1",
    "  HostKeyAlias perennial-bench",
    `  Port ${port}`,
    "  User root",
    `  IdentityFile ${join(base, "user")}`,
    "  IdentitiesOnly yes",
    "  IdentityAgent none",
    `  UserKnownHostsFile ${join(base, "known")}`,
    "  GlobalKnownHostsFile /dev/null",
  ];
  writeFileSync(join(base, "ssh_config"), `${client.join("\n")}\n`);
  const log = join(base, "log");
  writeFileSync(log, "");
  const child = spawn(sshd, ["-D", "-f", join(base, "sshd_config"), "-E", log], { stdio: "ignore" });
  for (let tries = 0; !readFileSync(log, "utf8").includes(`port ${port}`); tries += 1) {
    if (tries > 1000 || child.exitCode !== null)
      throw new Error(`sshd failed to start: ${readFileSync(log, "utf8")}`);
    await sleep(10);
  }
  return child;
}

function findFreePort(): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once("error", reject);
    server.listen(0, "127.0.0.1", () => {
      const { port } = server.address() as AddressInfo;
      server.close(() => resolve(port));
    });
  });
}
