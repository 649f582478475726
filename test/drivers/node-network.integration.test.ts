// The probe of an old address, and the checks of a node's addresses and NAT rules in a network namespace of the test.
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { openNodeNetwork } from "../../src/drivers/network/node-network.ts";
import { openLocalHost } from "../../src/drivers/ssh/local-host.ts";
import { freshFolder } from "../support/fixtures.ts";
import { needs, programPath } from "../support/prerequisites.ts";

it("reports a listener without a certificate as unknown, and a closed port as absent", async () => {
  const host = openLocalHost({ name: "m1" });
  onTestFinished(() => host.close());
  // The firewall of this machine is not read.
  const network = openNodeNetwork({ ...host, sh: () => host.sh("true") });
  const server = createServer((socket) => socket.once("data", () => socket.destroy())).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const endpoint = { scheme: "https", host: "127.0.0.1", port, serverName: null } as const;

  expect(await network.probe(endpoint)).toMatchObject({ state: "unknown" });
  await once(server.close(), "close");
  expect(await network.probe(endpoint)).toEqual({ state: "absent" });
});

const move = { from: "192.0.2.1", to: "192.0.2.11" };
const inNamespace = needs("lab-hosts", "iptables");

/** Opens a host whose only shell has a new network namespace, with the old address. Programs in `bin` take precedence. */
async function openIsolated() {
  const bin = freshFolder();
  const env = { PATH: `${bin}:${process.env["PATH"]}:/usr/sbin:/sbin` };
  const host = openLocalHost({ name: "m1", shell: ["unshare", "--net", "sh"], shells: 1, env });
  onTestFinished(() => host.close());
  const run = async (script: string): Promise<string> => {
    const { code, stdout, stderr } = await host.sh(`set -e; ${script}`);
    expect(code, stderr).toBe(0);
    return Buffer.from(stdout).toString();
  };
  await run(
    `ip link add eth0.7 type veth peer name other; ip link set eth0.7 up; ip addr add ${move.from}/24 dev eth0.7`,
  );
  return { network: openNodeNetwork(host), run, bin };
}

it.for([
  [true, 0, 0, "24 dev eth0.7", move],
  [false, 1, 0, "24 dev eth0.7", move],
  [false, 0, 1, "24 dev eth0.7", move],
  [false, 0, 0, "25 dev eth0.7", move],
  [false, 0, 0, "24 dev other", move],
  [false, 0, 0, "24 dev eth0.7", { ...move, from: "192.0.2.2" }],
] as const)(
  "predicts whether the kernel deletes the new address with the old one (%#)",
  inNamespace,
  async ([isLost, all, own, place, change]) => {
    const { network, run } = await openIsolated();
    await run(`cd /proc/sys/net/ipv4/conf; echo ${all} >all/promote_secondaries; echo ${own} >eth0.7/promote_secondaries
    ip addr add 192.0.2.2/24 dev eth0.7; ip addr add ${change.to}/${place}`);
    expect(await network.losesBothAddresses(change)).toBe(isLost);
    expect((await run(`ip addr del ${change.from}/24 dev eth0.7; ip addr`)).includes(change.to)).toBe(
      !isLost,
    );
  },
);

it("tries the real redirect rules without adding them to the node", inNamespace, async () => {
  const { network, run, bin } = await openIsolated();
  const redirect = { ...move, port: 2380 };
  const install = (name: string, script: string) =>
    writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  expect(await network.checkRedirects([redirect])).toBeNull();
  expect(await run("iptables -t nat -S")).not.toContain("perennial");
  expect(String(await network.checkRedirects([{ ...redirect, from: "198.51.100.1" }]))).toContain(
    "unreachable",
  );

  // This iptables lists rules, but cannot load the match for comments.
  install("iptables", `exec ${programPath("iptables")} $(echo "$@" | sed 's/-m comment/-m absent/')`);
  expect(String(await network.checkRedirects([redirect]))).toContain("absent");
  install("unshare", "exit 1");
  expect(await network.checkRedirects([redirect])).toBeNull();
});
