// Two real etcd members have moved, and the third is lost. Without a quorum, it cannot be removed first.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { FaultLab } from "../support/fault-lab.ts";
import { needs } from "../support/prerequisites.ts";

const patience = { timeout: 180_000, interval: 1000 };

describe("a move without one etcd member", needs("lab-hosts", "iptables"), () => {
  const lab = new FaultLab("lost-member");
  const command = ["change-address", "--yes"];
  const etcdctl = (words: string) =>
    lab.ssh(
      "m1",
      `cd /etc/kubernetes/pki/etcd && etcdctl --cacert ca.crt --cert peer.crt --key peer.key ${words}`,
    );

  async function expectRefused(message: RegExp, ...flags: readonly string[]): Promise<void> {
    const { code, out, err } = await lab.perennial(...command, ...flags);
    expect(out + err).toMatch(message);
    expect(code).toBe(4);
  }

  beforeAll(async () => {
    expect(await lab.up("--pace", "0.5")).toMatchObject({ code: 0, err: "" });
    await vi.waitUntil(() => lab.isDone("m1", "put", "kept", "yes"), patience);
    for (const { name, address: from = "" } of lab.lab().hosts.slice(0, 2)) {
      const to = from.replace(/\d+$/, "2$&");
      command.push(`${from}=${to}`);
      lab.ssh(
        name,
        `echo 1 >/proc/sys/net/ipv4/conf/all/promote_secondaries && ip addr add ${to}/24 dev eth0`,
      );
      for (const file of [lab.file, join(lab.dir, "ssh/config")])
        writeFileSync(file, readFileSync(file, "utf8").replaceAll(from, to));
      lab.ssh(name, `ip addr del ${from}/24 dev eth0`);
      lab.kill(name, "etcd");
    }
    await lab.blockSsh("m3");
  });
  afterAll(() => lab.down());

  it("is refused while that member runs", () =>
    expectRefused(/left out may still run at [\d.]+:2380/, "--skip-unreachable"));

  it("restores the quorum, so that the lost member can be removed", async () => {
    lab.link("m3", "down");
    await expectRefused(/m3/);
    // The lab's API server cannot serve the later steps.
    const run = lab.start([...command, "--skip-unreachable"]);
    let output = "";
    for (const stream of [run.child.stdout, run.child.stderr])
      stream?.on("data", (text) => (output += String(text)));
    try {
      await expect.poll(() => output, patience).toMatch(/quorum is available|error:/);
    } finally {
      run.child.kill("SIGKILL");
      await run.ended;
    }
    expect(output).toMatch(/members are left out: m3.*quorum is available/s);
    const members = etcdctl("member list");
    expect(members.match(/\.2\d\d:2380/g)).toHaveLength(2);
    await expect
      .poll(() => etcdctl(`member remove ${/^\w+(?=, started, m3)/m.exec(members)?.[0]}`), patience)
      .toContain("removed");
    await expect.poll(() => etcdctl("get kept"), patience).toContain("yes");
  });
});
