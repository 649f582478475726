// The address driver with real iproute2 and keepalived, in network and PID namespaces of their own.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { openNodeAddresses } from "../../../src/drivers/network/node-addresses.ts";
import { openLocalHost } from "../../../src/drivers/ssh/local-host.ts";
import type { Host } from "../../../src/drivers/system/host.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { needs } from "../../support/prerequisites.ts";

const patience = { timeout: 60_000, interval: 200 };

async function startNode() {
  const setUp = `mount -t tmpfs run /run; ip link add eth0 type veth peer name eth1
    for link in lo eth0 eth1; do ip link set $link up; done; ip addr add 192.0.2.1/24 dev eth0; echo; read -r _`;
  const holder = spawn("unshare", ["-npf", "--mount-proc", "--kill-child", "sh", "-ec", setUp]);
  await once(holder.stdout, "data");
  const namespace = `--pid=/proc/${holder.pid}/ns/pid_for_children`;
  const shell = openLocalHost({
    name: "m1",
    shell: ["nsenter", "-t", String(holder.pid), "-n", "-m", namespace, "sh"],
  });
  onTestFinished(() => shell.close().finally(() => holder.kill("SIGKILL")));
  const outputs: string[] = [];
  const host: Host = {
    ...shell,
    async sh(script, options) {
      const result = await shell.sh(script, options);
      outputs.push(Buffer.from(result.stdout).toString());
      return result;
    },
  };
  const run = async (script: string): Promise<string> => {
    const { code, stdout, stderr } = await shell.sh(script);
    expect(code, stderr).toBe(0);
    return Buffer.from(stdout).toString();
  };
  return { addresses: openNodeAddresses(host), run, outputs };
}

describe("a node's addresses", needs("lab-hosts", "keepalived", "socat", "ss"), () => {
  it("include the virtual IP of keepalived, whose password is not read", async () => {
    const { addresses, run, outputs } = await startNode();
    const directory = freshFolder();
    mkdirSync(join(directory, "conf.d"));
    writeFileSync(join(directory, "main.conf"), "include conf.d/*.conf");
    const settings = [
      "interface eth0",
      "virtual_router_id 7",
      "nopreempt",
      "authentication {",
      "auth_type PASS",
      "auth_pass hunter2",
      "}",
    ];
    writeFileSync(
      join(directory, "conf.d/api.conf"),
      ["vrrp_instance api {", ...settings, "virtual_ipaddress {", "192.0.2.10/24", "}", "}\n"].join("\n"),
    );
    expect(await addresses.holds("192.0.2.10")).toBe(false);

    await run(`keepalived --use-file=${directory}/main.conf </dev/null >/dev/null 2>&1`);

    await expect.poll(() => addresses.holds("192.0.2.10"), patience).toBe(true);
    expect(await addresses.readFacts(["localhost", "missing.invalid"])).toEqual({
      hostName: readFileSync("/proc/sys/kernel/hostname", "utf8").trim(),
      held: expect.arrayContaining(["192.0.2.1", "192.0.2.10"]),
      resolved: new Map([["localhost", expect.arrayContaining(["127.0.0.1"])]]),
      vrrp: [{ addresses: ["192.0.2.10"], preempts: false, advertSeconds: 1, unit: null }],
    });
    expect(outputs.join()).not.toContain("hunter2");
  });

  it.each([
    ["192.0.2.10", "192.0.2.10"],
    ["2001:db8::10", "[2001:db8::10]"],
  ])("keep %s while it moves, and then reset only the API's connections", async (address, inUrl) => {
    const { addresses, run } = await startNode();
    const listPorts = async () =>
      (await run("ss -tnH state established")).match(/(?<=:)(?:6443|443)(?= *$)/gm)?.toSorted();
    await run(`ip addr add ${address} dev eth0 nodad; for port in 443 6443; do
      socat TCP6-LISTEN:$port PIPE & socat 'TCP:${inUrl}':$port,retry=60 PIPE & done </dev/null >/dev/null 2>&1`);
    await expect.poll(listPorts, patience).toEqual(["443", "6443"]);
    await addresses.release(address, 6443);
    expect(await listPorts()).toEqual(["443", "6443"]);

    await addresses.retain(address, 600);
    await run(`ip addr del ${address} dev eth0`);

    expect(await addresses.holds(address)).toBe(false);
    expect(await run(`ip route get ${address}`)).toMatch(/^local /);
    await addresses.release(address, 6443);
    expect(await listPorts()).toEqual(["443"]);
    expect(await run("ip addr; ip route show table all")).not.toContain(address);
  });

  it("lose a retained address by themselves, and keep the operator's own on the loopback interface", async () => {
    const { addresses, run } = await startNode();
    await run("ip addr add 192.0.2.11/32 dev lo");

    for (const address of ["192.0.2.11", "192.0.2.10", "2001:db8::10"])
      for (const seconds of [600, 1]) await addresses.retain(address, seconds);
    await addresses.release("192.0.2.11", 6443);

    await expect
      .poll(() => run("ip addr; ip route show table all"), patience)
      .not.toMatch(/192\.0\.2\.10|2001:db8::10/);
    expect(await run("ip -o addr")).toMatch(/192\.0\.2\.11.*valid_lft forever/);
  });
});

it.each(["192.0.2.1", "[2001:db8::1]"])(
  "closes a port of %s only to other hosts, and only for the given period",
  needs("lab-hosts", "socat", "iptables"),
  async (address) => {
    const { addresses, run } = await startNode();
    await run(`set -e; ip netns add client; ip link set eth1 netns client; ip -n client link set eth1 up
      ip -n client addr add 192.0.2.2/24 dev eth1; ip -n client addr add 2001:db8::2/64 dev eth1 nodad
      ip addr add 2001:db8::1/64 dev eth0 nodad; iptables -A INPUT -p tcp --dport 6443 -j ACCEPT
      socat TCP6-LISTEN:6443,fork PIPE </dev/null >/dev/null 2>&1 &`);
    const connect = (prefix = "nsenter --net=/run/netns/client") =>
      run(`${prefix} socat /dev/null 'TCP:${address}:6443' 2>&1 || :`);
    const listRules = () => run("iptables -S; ip6tables -S");
    const before = await listRules();
    await expect.poll(() => connect(), patience).toBe("");

    await addresses.closePort(6443, { fromSeconds: 0, untilSeconds: 1 });
    await addresses.closePort(6443, { fromSeconds: 600, untilSeconds: 700 });
    await expect.poll(() => connect(), patience).toBe("");
    await addresses.closePort(6443, { fromSeconds: 0, untilSeconds: 600 });
    await expect.poll(() => connect(), patience).toContain("refused");
    expect(await connect("")).toBe("");

    await addresses.openPort(6443);
    expect([await connect(), await listRules()]).toEqual(["", before]);
  },
);
