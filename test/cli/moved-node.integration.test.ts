// The advice for a running node that has another address. Each node is a set of namespaces without any outside connection.
import { spawn } from "node:child_process";
import { describe, expect, it, onTestFinished } from "vitest";
import { checkTarget } from "../../src/app/queries/check/check.ts";
import { openHostPlace } from "../../src/app/target/ssh-place.ts";
import { listNewAddresses } from "../../src/core/checks/nodes/new-addresses.ts";
import { openLocalHost } from "../../src/drivers/ssh/local-host.ts";
import { nextStepLines } from "../../src/report/text/checks/next-step-text.ts";
import { builtCli, finished } from "../support/cli.ts";
import { controlPlane, day, today } from "../support/control-plane.ts";
import { needs } from "../support/prerequisites.ts";
import { clusterSession } from "../support/sessions.ts";
import { put, workerOf } from "../support/unlisted-leaves.ts";

const single = { endpoint: "192.0.2.11" };
const expired = { ...single, issuedAt: today - 400 * day };
const move = "perennial change-address 192.0.2.11=192.0.2.111";

/** Returns the arguments with which `unshare` runs a program on the node in `root`. */
function enterNode(root: string, address: string, prelude = "true"): readonly string[] {
  put(root, "opt/bin/kubelet", "");
  const script = `ip link set lo up; ip link add eth0 type veth peer name docker0
ip link set eth0 up; ip link set docker0 up
ip addr add ${address}/24 dev eth0; ip addr add 192.0.2.200/32 dev eth0; ip addr add 172.17.0.1/16 dev docker0
for at in etc opt; do mount -t overlay overlay -o lowerdir=${root}/$at:/$at /$at; done
mount --bind ${root}/var /var; mount -t tmpfs tmpfs /run; ${prelude}; "$@"; exit`;
  return ["-mnpf", "--mount-proc", "sh", "-ec", script, "sh"];
}

function runOn(node: readonly string[], ...args: readonly string[]) {
  const env = { PATH: process.env["PATH"], LANG: "C" };
  return finished(spawn("unshare", [...node, process.execPath, builtCli(), ...args], { env }));
}

describe("a node with another address", needs("lab-hosts"), () => {
  it("is moved before its expired certificates are renewed", async () => {
    const node = enterNode(await controlPlane(expired), "192.0.2.111");
    expect((await runOn(node)).out).toContain(`Next: ${move}\n`);
    for (const command of ["check", "verify", "diagnose"])
      expect((await runOn(node, command)).out.trimEnd().split("\n").at(-1)).toContain(move);
    expect(await runOn(node, "renew", "--yes")).toMatchObject({
      code: 4,
      err: expect.stringContaining(move),
    });
  });

  it("first renews an expired CA in the files", async () => {
    const node = enterNode(
      await controlPlane({ ...expired, caValiditySeconds: 380 * 86_400 }),
      "192.0.2.111",
    );
    const { out } = await runOn(node);
    const [, args = ""] =
      /change the addresses: perennial renew (--ca .* --no-probe).*change-address/.exec(out) ?? [];
    expect(args, out).not.toBe("");
    const planned = await runOn(node, "plan", ...args.split(" "));
    expect(planned.out, planned.err).toContain("sha256:");
  });

  it("lists several candidates", async () => {
    const node = enterNode(await controlPlane(single), "192.0.2.111", "ip addr add 192.0.2.112/24 dev eth0");
    expect((await runOn(node)).out).toMatch(/192.0.2.111 or 192.0.2.112\n.*change-address 192.0.2.11=NEW/);
  });

  it("leads to a cluster file if there may be other nodes", async () => {
    const { out } = await runOn(enterNode(await controlPlane(), "192.0.2.111"));
    expect(out).toMatch(/perennial init\n.*present address.*perennial check -f cluster.yaml\n/);
  });

  it("is not assumed with the right address, with --root, or in a container", async () => {
    const root = await controlPlane(expired);
    const moved = enterNode(root, "192.0.2.111");
    for (const { out } of [
      await runOn(enterNode(root, "192.0.2.11")),
      await runOn(moved, "--root", root),
      await runOn([...moved, "unshare", "-n", "sh", "-c", 'ip link set lo up; exec "$@"', "sh"]),
      await runOn(enterNode(root, "192.0.2.111", "mount -t tmpfs tmpfs /opt/bin")),
    ])
      expect(out).toContain("Next: perennial renew");
  });

  it("is moved in one command with the other remote nodes", async () => {
    const root = await controlPlane(single);
    const worker = await workerOf(root);
    put(worker, "var/lib/kubelet/kubeadm-flags.env", 'KUBELET_KUBEADM_ARGS="--node-ip=192.0.2.21"\n');
    const target = clusterSession([
      { name: "m1", root },
      { name: "w1", root: worker, roles: ["worker"] },
    ]);
    const routed =
      "ip addr add 203.0.113.1/24 dev docker0; ip link set docker0 down; ip link set docker0 name eth1 up; ip route add default dev eth0";
    const places = [enterNode(root, "192.0.2.111"), enterNode(worker, "198.51.100.21", routed)].map(
      (args, index) => {
        const node = target.cluster!.nodes[index]!;
        const host = openLocalHost({ name: node.name, shell: ["unshare", ...args, "sh"] });
        onTestFinished(() => host.close());
        return openHostPlace(host, node, { environment: {}, allowLinksTo: [], live: null });
      },
    );
    const result = await checkTarget({ ...target, places }, { at: today, withinMs: day });
    expect(nextStepLines(result.next!, { ...result, targetArgs: ["-f", "c.yaml"] }, "en")).toEqual([
      `Next: ${move} 192.0.2.21=198.51.100.21 -f c.yaml`,
    ]);
  });
});

it.each([
  ["10.0.0.1", "10.2.0.2", "10.2.0.2"],
  ["10.0.0.1", "10.0.0.1", "10.1.0.2"],
  ["10.2.0.1", null, "10.2.0.2"],
  ["fd00::1", "10.2.0.2", "fd01::2"],
])("replaces %s, with %s in the cluster file, by %s", (old, listed, expected) => {
  const cidrs = ["10.1.0.2/24", "10.2.0.2/24", "fe80::2/64", "fd01::2/64", "10.0.0.2/24"];
  const interfaces = ["eth0", "eth1", "eth0", "eth1", "cni0"].map((name, index) => ({
    name,
    cidr: cidrs[index]!,
  }));
  const held = cidrs.map((cidr) => cidr.split("/")[0]!);
  expect(
    listNewAddresses(old, { held, interfaces, defaultInterfaces: ["eth0"], hasKubelet: true }, listed),
  ).toEqual([expected]);
});
