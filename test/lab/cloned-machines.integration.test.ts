// Three machines with new addresses, while real etcd members with the same data and certificates run at the old ones.
import { type ChildProcess, spawn } from "node:child_process";
import { cpSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { findLabProcesses } from "../../src/lab/processes.ts";
import { FaultLab, masters } from "../support/fault-lab.ts";
import { needs } from "../support/prerequisites.ts";

const patience = { timeout: 180_000, interval: 1000 };

describe("copies of running control-plane nodes", needs("lab-hosts", "iptables", "etcdctl"), () => {
  const lab = new FaultLab("clones");
  const originals: ChildProcess[] = [];
  let moves: readonly { readonly host: string; readonly from: string; readonly to: string }[] = [];
  const changeAddress = (flag = "--yes") => [
    "change-address",
    ...moves.map(({ from, to }) => `${from}=${to}`),
    flag,
  ];
  const readFiles = () => lab.files("etc/kubernetes/manifests/etcd.yaml", "etc/kubernetes/pki/etcd/peer.crt");
  const countRedirects = () =>
    masters.map((host) => lab.ssh(host, "iptables -t nat -S OUTPUT").split("DNAT").length - 1);
  // `lab.etcd` connects to the addresses with which the lab was created.
  const listOriginals = () => lab.etcd("m1", "member", "list");

  /** Adds or deletes the rules that the refusal advises. */
  function block(action: "-I" | "-D"): void {
    for (const host of masters)
      lab.ssh(host, moves.map(({ from }) => `iptables ${action} OUTPUT -d ${from} -j REJECT`).join(" && "));
  }

  async function expectRefused(...words: string[]): Promise<void> {
    const before = readFiles();
    const { code, out, err } = await lab.perennial(...words, "-o", "json");
    expect(out + err).toContain("original-running");
    expect(code).toBe(4);
    expect(readFiles()).toEqual(before);
  }

  function startInSwitch(command: string, cwd: string): ChildProcess {
    const balancer = findLabProcesses(lab.lab()).find(({ host }) => host === "lb");
    return spawn("nsenter", `--target ${balancer?.pid} --net ${command}`.split(/\s+/), {
      cwd,
      stdio: "ignore",
    });
  }

  /** Starts a member in the namespace of the lab's switch. The originals share it, so their source addresses are arbitrary. */
  function startOriginal({ host, from }: (typeof moves)[number]): ChildProcess {
    const cwd = join(lab.dir, `original-${host}`);
    cpSync(lab.path(host, "etc/kubernetes/pki/etcd"), cwd, { recursive: true });
    cpSync(lab.path(host, "var/lib/etcd"), join(cwd, "data"), { recursive: true });
    lab.inSwitch("ip", "addr", "add", `${from}/24`, "dev", "br0");
    const command = `etcd --name ${host} --data-dir data
      --listen-peer-urls https://${from}:2380 --listen-client-urls https://${from}:2379 --advertise-client-urls https://${from}:2379
      --cert-file server.crt --key-file server.key --trusted-ca-file ca.crt --client-cert-auth
      --peer-cert-file peer.crt --peer-key-file peer.key --peer-trusted-ca-file ca.crt --peer-client-cert-auth
      --experimental-peer-skip-client-san-verification`;
    return startInSwitch(command, cwd);
  }

  beforeAll(async () => {
    expect(await lab.up("--pace", "0.5")).toMatchObject({ code: 0, err: "" });
    moves = lab.lab().hosts.map(({ name, address = "" }) => ({
      host: name,
      from: address,
      to: address.replace(/\d+$/, "2$&"),
    }));
    for (const { host, from, to } of moves) {
      lab.ssh(
        host,
        `echo 1 >/proc/sys/net/ipv4/conf/eth0/promote_secondaries && ip addr add ${to}/24 dev eth0`,
      );
      for (const file of [lab.file, join(lab.dir, "ssh/config")])
        writeFileSync(file, readFileSync(file, "utf8").replaceAll(from, to));
      lab.ssh(host, `ip addr del ${from}/24 dev eth0`);
      lab.kill(host, "etcd");
    }
    originals.push(...moves.map(startOriginal));
    for (const host of masters) {
      lab.ssh(host, "ip neigh flush dev eth0");
      lab.link(host, "up");
    }
    await vi.waitUntil(() => lab.isDone("m1", "put", "owner", "original"), patience);
  });
  afterAll(async () => {
    for (const original of originals) original.kill("SIGKILL");
    await lab.down();
  });

  it("do not take the health of the originals for their own", async () => {
    expect((await lab.perennial("verify", "-o", "json")).out).toContain("too-few-voters");
  });

  it("are not moved while they can reach the originals", () =>
    expectRefused(...changeAddress(), "--accept-outage"));

  it("are not moved while their load balancer leads to the originals", async () => {
    const script = join(lab.dir, "original-api.cjs");
    writeFileSync(
      script,
      `const [cert, key] = ["crt", "key"].map((type) => require("fs").readFileSync("apiserver." + type));
      require("https").createServer({ cert, key }, (_, response) => response.end("ok"))
        .listen(6443, process.argv[2], () => require("fs").writeFileSync(__filename + process.argv[2], ""));`,
    );
    const servers = moves.map(({ host, from }) =>
      startInSwitch(`${process.execPath} ${script} ${from}`, lab.path(host, "etc/kubernetes/pki")),
    );
    block("-I");
    try {
      await vi.waitUntil(() => moves.every(({ from }) => existsSync(script + from)), patience);
      const { code, out, err } = await lab.perennial(...changeAddress("--dry-run"), "-o", "json");
      expect(out + err).toContain("endpoint-of-original");
      expect(code).toBe(4);
    } finally {
      for (const server of servers) server.kill("SIGKILL");
      block("-D");
    }
  });

  it("redirect the old addresses before any file is replaced", async () => {
    const before = readFiles();
    block("-I");
    const { out, err } = await lab.killedAt("member.after-redirects", ...changeAddress());
    block("-D");
    expect(countRedirects(), out + err).toEqual([3, 3, 3]);
    expect(readFiles()).toEqual(before);
  });

  it("neither resume nor roll back once the originals are reachable again", async () => {
    await expectRefused("resume");
    await expectRefused("rollback", "last", "--yes");
  });

  it("leave originals alone that become reachable during the run and its rollback", async () => {
    const [members, files] = [listOriginals(), readFiles()];
    const continueExposed = async (...words: string[]) => {
      block("-I");
      const run = await lab.heldAt("member.after-redirects:1", words);
      block("-D");
      run.letGo();
      return run;
    };
    const queryCopy = (words: string) =>
      lab.ssh(
        "m1",
        `cd /etc/kubernetes/pki/etcd && etcdctl --cacert ca.crt --cert peer.crt --key peer.key ${words}`,
      );

    // The lab's API server cannot serve the later steps.
    const resumed = await continueExposed("resume");
    try {
      await expect.poll(() => queryCopy("member list").match(/\.2\d\d:2380/g), patience).toHaveLength(3);
    } finally {
      resumed.kill();
      await resumed.ended;
    }
    expect(queryCopy("get owner")).toBe("");
    expect(listOriginals()).toBe(members);

    const { code, out, err } = await (await continueExposed("rollback", "last", "--yes")).ended;
    expect(code, out + err).toBe(0);
    expect(readFiles()).toEqual(files);
    expect(countRedirects()).toEqual([0, 0, 0]);
    expect(originals.map(({ exitCode }) => exitCode)).toEqual([null, null, null]);
    expect(listOriginals()).toBe(members);
  });
});
