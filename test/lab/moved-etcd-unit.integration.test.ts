// A KubeKey node with a new address. systemd and etcd are real, and the kubelet and its pods are the lab's.
import { copyFileSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { writeLab } from "../../src/lab/lab-file.ts";
import { kubeadmDefaultPorts as ports } from "../../src/lab/lab-node.ts";
import { controlPlane, edit } from "../support/control-plane.ts";
import { formatHosts, prepareKubeKey } from "../support/kubekey.ts";
import { needs, programPath } from "../support/prerequisites.ts";
import { move } from "../support/reconfiguration-input.ts";
import { bootMachine, type Machine } from "../support/systemd-machine.ts";
import { etcdSsl } from "../support/unit-etcd.ts";

const { from, to } = move("m1");
const command = `perennial change-address ${from}=${to}`;

describe("a moved node whose etcd is a unit", needs("lab", "systemd", "etcdctl"), () => {
  let node: Machine;
  const readHosts = (): string => readFileSync(join(node.root, "etc/hosts"), "utf8");
  const hashFiles = () =>
    node.must("find /etc/kubernetes /etc/ssl /etc/etcd.env /etc/hosts -type f | sort | xargs sha256sum");
  const setAddress = (address: string) =>
    node.must(`ip -4 address flush dev eth0; ip address add ${address}/24 dev eth0`);
  const etcdctl = (address: string, words: string) =>
    node.must(`cd ${etcdSsl}; etcdctl --endpoints https://${address}:2379 --dial-timeout 60s --command-timeout 60s \\
      --cacert ca.pem --cert admin-m1.pem --key admin-m1-key.pem ${words}`);

  async function killAt(failpoint: string, words: string): Promise<void> {
    const { code, out, err } = await node.sh(`PERENNIAL_FAILPOINT=${failpoint} ${words}; exit $?`);
    expect(code, out + err).toBe(137);
  }

  async function expectMemberAt(address: string): Promise<void> {
    expect(await etcdctl(address, "member list")).toContain(
      `https://${address}:2380, https://${address}:2379`,
    );
    expect(await etcdctl(address, "get written --print-value-only")).toBe("before\n");
    expect(readHosts()).toContain(formatHosts(address));
  }

  beforeAll(async () => {
    const root = await controlPlane({ ports });
    (await prepareKubeKey(root, ["m1"]))(root, "m1");
    edit(root, "var/lib/kubelet/config.yaml", from, "0.0.0.0");
    const directory = join(root, "lab");
    mkdirSync(directory);
    writeLab({
      directory,
      id: "moved",
      pace: 0.5,
      runtime: "cri",
      assets: null,
      hosts: [{ name: "m1", ports, address: "127.0.0.1", root: "/" }],
    });
    node = await bootMachine(root);
    copyFileSync(programPath("etcd"), join(root, "own/etcd"));
    node.put("/etc/hosts", formatHosts(from));
    for (const name of ["runtime", "kubelet"]) {
      node.put(`/own/${name}`, `#!/bin/sh\nexec perennial lab run ${name} --dir /lab --host m1`, 0o755);
      const flags =
        name === "kubelet"
          ? "--kubeconfig=/etc/kubernetes/kubelet.conf --config=/var/lib/kubelet/config.yaml $KUBELET_KUBEADM_ARGS"
          : "";
      node.put(
        `/etc/systemd/system/${name}.service`,
        `[Service]\nEnvironmentFile=/var/lib/kubelet/kubeadm-flags.env\nExecStart=/usr/local/bin/${name} ${flags}`,
      );
    }
    node.put(
      "/root/cluster.yaml",
      `apiVersion: perennial/v1\nkind: Cluster\nname: one\nnodes: [{name: m1, local: true}]`,
    );
    await node.must("systemctl daemon-reload; systemctl start etcd runtime");
    await etcdctl(from, "put written before");
    await node.must("systemctl stop etcd");
    await setAddress(to);
    await node.must("systemctl start kubelet; ! systemctl start etcd");
    await vi.waitFor(
      () => node.must("cd /var/log/pods; ls */kube-apiserver */kube-scheduler */kube-controller-manager"),
      { timeout: 300_000, interval: 1000 },
    );
  });
  afterAll(() => node?.stop());

  it("is advised to change its address", async () => {
    expect((await node.sh("perennial")).out).toContain(`Next: ${command}\n`);
  });

  it("prints a command that edits a bind-mounted /etc/hosts", async () => {
    await node.must("cp /etc/hosts /run/hosts; mount --bind /run/hosts /etc/hosts");
    try {
      const before = await hashFiles();
      const { code, out, err } = await node.sh(`${command} --yes`);
      expect(code, out + err).toBe(4);
      expect(await hashFiles()).toBe(before);
      await node.must(/sh -c .*/.exec(err)?.[0] ?? expect.unreachable(err));
      expect(await node.must("cat /etc/hosts")).toContain(`${to}  lb.example.internal`);
      expect(await node.must(`${command} --dry-run`)).toContain("/etc/etcd.env");
    } finally {
      await node.must("umount /etc/hosts");
    }
  });

  it.each(["", "-f /root/cluster.yaml"])("is moved by a resumed run, and rolled back: '%s'", async (file) => {
    await node.must("systemctl stop etcd");
    await setAddress(to);
    const before = await hashFiles();

    await killAt("run.before-bounce", `${command} ${file} --yes`);
    // The lab's API server cannot serve the later steps.
    await killAt("member.after-update", `perennial resume ${file}`);
    await expectMemberAt(to);

    await node.must(`perennial rollback ${file} --yes`);
    expect(await hashFiles()).toBe(before);
    await setAddress(from);
    await node.must("systemctl start etcd");
    await expectMemberAt(from);
  });
});
