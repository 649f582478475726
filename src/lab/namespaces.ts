// Starts simulated hosts (called "rooms" in lab.json) with their own mount, PID, network and UTS namespaces. The namespaces end
// with their processes, so stopping those leaves nothing behind.
//
//   this machine ──LINK──up0┐
//                    br0 (balancer's namespace) ──m1──eth0 of m1
//                           └──────────────────────m2──eth0 of m2
// OUTPUTS: processes, namespaces, one network link on this machine
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { closeSync, existsSync, openSync, realpathSync } from "node:fs";
import { basename, delimiter, dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { AppError } from "../core/model/errors.ts";
import { foreignText } from "../core/model/reason.ts";
import { buildRouteScript, extraBalancerAddresses } from "./collected-routes.ts";
import { type Lab, type LabHost, type LabNetwork, hostRootDirectory } from "./lab-file.ts";
import { insideScript, namespaceSetupScript, sshdPath, switchScript } from "./namespace-scripts.ts";
import { labEnvironment, ownScript, spawned, componentArgs } from "./processes.ts";

/** Checks whether the current user can create lab hosts in Linux namespaces on this machine. */
export function canUseNamespaces(): boolean {
  if (process.getuid?.() !== 0) return false;
  if (["ip", "nsenter", "pivot_root", "ssh-keygen"].some((name) => inPath(name) === null)) return false;
  if (!existsSync(sshdPath)) return false;
  const trial = "ip link add br0 type bridge && ip link add eth0 type veth peer name eth1";
  const args = [...namespaceFlags, "--pid", "--fork", "--mount-proc", "/bin/sh", "-c", trial];
  return spawnSync("unshare", args, { env: { PATH: pathWithSystem() } }).status === 0;
}

/** The RestartSec value of kubeadm's kubelet unit. */
const restartSeconds = 10;
/**
 * The minimum restart delay, whatever the lab's `pace`. A kubelet that fails to start uses as much CPU time as one that starts.
 */
const shortestRestartSeconds = 3;
const namespaceFlags = ["--mount", "--net", "--uts", "--ipc"] as const;

function inPath(name: string): string | null {
  const directories = [...(process.env["PATH"] ?? "").split(delimiter), "/usr/sbin", "/sbin"];
  return directories.map((directory) => join(directory, name)).find((path) => existsSync(path)) ?? null;
}

function common({ family, prefixLength }: LabNetwork, address: string): Readonly<Record<string, string>> {
  return { ADDRESS: `${address}/${prefixLength}`, NODAD: family === "ipv6" ? "nodad" : "" };
}

/**
 * Starts the lab's network bridge and load balancer, and returns the PID of the process that holds their network namespace.
 * @throws AppError `bounce-failed`
 */
export async function startSwitch(lab: Lab, network: LabNetwork): Promise<number> {
  const balancer: LabHost = { name: "lb", ports: lab.hosts[0]?.ports ?? noPorts };
  const args = componentArgs(lab, balancer, "balancer");
  const program = ["/bin/sh", "-euc", 'exec "$@" >>"$LOG" 2>&1', "balancer", process.execPath, ...args];
  const child = spawn("unshare", ["--net", "--", "/bin/sh", "-euc", switchScript, "sh", ...program], {
    cwd: "/",
    detached: true,
    stdio: ["ignore", "pipe", "pipe"],
    env: {
      ...labEnvironment(lab, balancer),
      PATH: pathWithSystem(),
      ...common(network, network.gateway),
      ENDPOINT: `${network.endpoint}/${network.prefixLength}`,
      GATEWAY: `${network.gateway}/${network.prefixLength}`,
      COLLECTED: buildRouteScript(lab, { own: extraBalancerAddresses(network), device: "br0" }),
      LOG: join(lab.directory, "balancer.log"),
      LINK: network.link ?? "",
      MACHINE: String(process.pid),
    },
  });
  await spawned(child);
  await readyLine(child);
  child.unref();
  return child.pid ?? 0;
}

const noPorts: LabHost["ports"] = {
  etcd: 0,
  etcdPeer: 0,
  etcdMetrics: 0,
  apiServer: 0,
  controllerManager: 0,
  scheduler: 0,
  kubelet: 0,
  kubeletHealth: 0,
};

async function readyLine({ stdout, stderr }: ChildProcess): Promise<void> {
  if (!stdout || !stderr) return;
  const stderrChunks: string[] = [];
  createInterface({ input: stderr }).on("line", (line) => stderrChunks.push(line));
  for await (const line of createInterface({ input: stdout })) {
    if (line !== "ready") continue;
    stdout.destroy();
    stderr.destroy();
    return;
  }
  throw new AppError("bounce-failed", {
    consumer: "network",
    stage: "return",
    where: "network",
    reason: foreignText(stderrChunks.at(-1) ?? ""),
  });
}

function pathWithSystem(): string {
  return `${process.env["PATH"] ?? ""}:/usr/sbin:/sbin:/usr/bin:/bin`;
}

/** Starts a host in its namespaces. The output of its first process goes to var/log/host.out below its root. */
export async function startNamespacedHost(
  lab: Lab,
  host: LabHost,
  { network, switchPid }: { readonly network: LabNetwork; readonly switchPid: number },
): Promise<ChildProcess> {
  const root = hostRootDirectory(lab, host);
  const script = ownScript();
  const output = openSync(join(root, "var/log/host.out"), "a", 0o600);
  try {
    const child = spawn("unshare", [...namespaceFlags, "--", "/bin/sh", "-euc", namespaceSetupScript], {
      cwd: "/",
      detached: true,
      stdio: ["ignore", output, output],
      env: {
        ...labEnvironment(lab, host),
        PATH: `/lab/bin:${pathWithSystem()}`,
        ...common(network, host.rehearsed?.way ?? host.address ?? ""),
        COLLECTED: buildRouteScript(lab, { own: host.rehearsed?.addresses ?? [], device: "eth0" }),
        NAME: host.name,
        // An interface's name has at most 15 bytes.
        PORT: `h${lab.hosts.indexOf(host)}`,
        ROOT: root,
        SWITCH: String(switchPid),
        NODE: process.execPath,
        ETCD: realpathSync(inPath("etcd") ?? "/bin/false"),
        PROGRAM: dirname(script),
        SCRIPT: join("/lab/program", basename(script)),
        RESTART: String(Math.max(restartSeconds * lab.pace, shortestRestartSeconds)),
        INSIDE: insideScript,
      },
    });
    await spawned(child);
    child.unref();
    return child;
  } finally {
    closeSync(output);
  }
}
