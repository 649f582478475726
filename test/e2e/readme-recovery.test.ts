// The main path of the README on a real cluster of hardened hosts. This is the one real cluster that CI runs.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { needs } from "../support/prerequisites.ts";
import { type Cluster, startCluster } from "./cluster/cluster.ts";
import { type CommandOptions, type RunningCommand, startCommand } from "./cluster/process.ts";
import { expectReplaced, storedFiles } from "./cluster/stored-files.ts";
import { useCluster } from "./cluster/use-cluster.ts";

const readme = readFileSync(join(import.meta.dirname, "../../README.md"), "utf8");
const [overview = "", init = "", renew = "", verify = ""] = readme.match(/(?<=^ {4})sudo .*?(?= +#)/gm) ?? [];
const renewAll = `sudo bin/${/`(perennial renew --all .*?)`/.exec(readme)?.[1]}`;

/** Types a command as ops on m1, in the unpacked package, and confirms the plan. Stopping it closes the terminal. */
function startAsOps(cluster: Cluster, command: string, options: CommandOptions = {}): RunningCommand {
  const ssh = ["ssh", "-F", join(cluster.directory, "ssh_config"), "-tt", "-l", "ops", "m1"];
  // An interactive shell passes the hangup on to its jobs.
  return startCommand([...ssh, `cd perennial && TERM=dumb bash -ic '${command}; exit $? 2>&-'`], {
    ...options,
    answer: (output) => (/Run this plan\?[^\n]*: $/.test(output) ? "yes\n" : undefined),
  });
}

async function typeAsOps(cluster: Cluster, command: string, exitCode = 0): Promise<string> {
  const { code, out, err } = await startAsOps(cluster, command).result;
  expect(code, `${command}\n${out}${err}`).toBe(exitCode);
  return out.replaceAll("\r", "");
}

/** Returns when the node's certificate was replaced, and when its controller manager was last started. */
async function readRenewalTimes(cluster: Cluster, host: string): Promise<readonly number[]> {
  const replaced = "stat -c %.3Z /etc/kubernetes/pki/apiserver.crt";
  const started = "stat -c %.3Y /var/log/containers/kube-controller-manager-* | sort | tail -1";
  return (await cluster.exec(host, `${replaced}; ${started}`)).trim().split("\n").map(Number);
}

/** Gives ops a copy of admin.conf on each control-plane node, as kubeadm instructs. */
async function copyAdminKubeconfig(cluster: Cluster): Promise<void> {
  const owner = "-o 1500 -g 1500";
  const copy = `install -d ${owner} -m 775 ~ops/.kube && install ${owner} -m 600 /etc/kubernetes/admin.conf ~ops/.kube/config`;
  for (const host of cluster.controlPlane) await cluster.exec(host, copy);
}

async function expectCurrentKubeconfigs(cluster: Cluster): Promise<void> {
  const compare = "cmp /etc/kubernetes/admin.conf ~ops/.kube/config && stat -c '%u:%g %a' ~ops/.kube/config";
  for (const host of cluster.controlPlane) expect(await cluster.exec(host, compare)).toBe("1500:1500 600\n");
}

describe("three control-plane nodes and a worker, with sudo and no SSH forwarding", needs("cluster"), () => {
  const getCluster = useCluster(startCluster);

  async function getHardenedCluster(): Promise<Cluster> {
    const cluster = await getCluster({ leavesChange: true });
    await cluster.run(["harden"]);
    await cluster.run(["ssh", "-l", "ops", "m1", "rm -rf perennial && cp -r /usr/local/perennial ."]);
    return cluster;
  }

  it("are renewed one node at a time by the commands of the README", async () => {
    const cluster = await getHardenedCluster();
    await copyAdminKubeconfig(cluster);
    await cluster.mark();
    const before = storedFiles(cluster);

    await typeAsOps(cluster, init);
    expect(await typeAsOps(cluster, "cat cluster.yaml")).toContain("user: ops");
    expect(await typeAsOps(cluster, renewAll)).toContain("run there: perennial kubeconfig refresh -f");

    await expectCurrentKubeconfigs(cluster);
    expectReplaced(cluster, before, "pki/apiserver.crt");
    const byNode = await Promise.all(cluster.controlPlane.map((host) => readRenewalTimes(cluster, host)));
    const times = byNode.toSorted(([a = 0], [b = 0]) => a - b).flat();
    expect(times).toHaveLength(6);
    expect(times).toEqual(times.toSorted((a, b) => a - b));
    await cluster.prove();
  });

  it("are recovered after expiry and a reboot, although the terminal is closed", async () => {
    const cluster = await getHardenedCluster();
    await cluster.expire("-reboot");
    await copyAdminKubeconfig(cluster);
    await expect(cluster.prove({ only: "leaf certificate matches" })).rejects.toThrow("FALSE");

    expect(await typeAsOps(cluster, overview, 3)).toContain(`Next: ${init}`);
    expect(await typeAsOps(cluster, init)).toContain(`Next: ${renew}`);
    const terminal: RunningCommand = startAsOps(cluster, renew, {
      onLine: (line) => void (line.includes("[restart]") && terminal.stop("SIGKILL")),
    });
    const { code, out } = await terminal.result;
    expect(code, out).toBe(-1);

    const status = await typeAsOps(cluster, overview, 3);
    expect(status).toContain("is still running");
    const [follow = ""] = /sudo .*$/.exec(status.trimEnd()) ?? [];
    expect(await typeAsOps(cluster, follow)).toMatch(/^Done: \d+ certificates renewed and verified/m);
    await cluster.prove();
    await expectCurrentKubeconfigs(cluster);
    await typeAsOps(cluster, verify);
  });
});
