// Writes address/ of the fixture: two hosts that have moved, and a `change-address` that was killed after it updated one etcd member.
import { execFileSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, truncateSync } from "node:fs";
import { dirname, join } from "node:path";
import { makeAuthorities, makeControlPlane } from "../../../src/lab/control-plane.ts";
import { writeLab } from "../../../src/lab/lab-file.ts";
import { kubeadmDefaultPorts as ports } from "../../../src/lab/lab-node.ts";
import {
  configurationPaths,
  type Hosts,
  moves,
  onCluster,
  recordAddressSurface,
  startHosts,
} from "../moved-hosts.ts";
import { outputOf, waitForNode } from "../running-node.ts";
import { copy, longLivedKubeadmConfig, longLivedLab, type Release, write } from "./release.ts";

export async function makeAddressChange(release: Release): Promise<void> {
  await makeLab(release);
  await withHosts(release, "from", async ({ run, etcdctl }) => {
    await waitForNode(run);
    etcdctl("put", "written", "before the move");
    // The fake API server has no proxy to kubelets, but returns what is stored at a path. It also lists this value as a Node.
    for (const { node, from, to } of moves) {
      const key = `/registry/api/v1/nodes/${node}`;
      etcdctl("put", `${key}/proxy/healthz`, etcdctl("get", "--print-value-only", key).replace(from, to));
    }
  });
  for (const { node } of moves)
    for (const path of configurationPaths)
      copy(release, `address/${node}/${path}`, `address/before/${node}/${path}`);
  await withHosts(release, "to", async ({ run, shell }) => {
    const change = ["change-address", ...moves.map(({ from, to }) => `${from}=${to}`), "--yes", ...onCluster];
    outputOf(await run(change, { PERENNIAL_FAILPOINT: "member.after-update:1" }), -1);
    for (const { node } of moves)
      write(release, `address/${node}.rules`, shell(node, "iptables-save -t nat"));
    write(release, "address/surface.json", await recordAddressSurface(run));
  });
}

async function makeLab(release: Release): Promise<void> {
  const [directory, endpoint] = [join(release.directory, "address"), "198.18.0.10"];
  const authorities = await makeAuthorities(longLivedLab);
  const members = moves.map(({ node, from }) => ({ node, address: from, peerPort: ports.etcdPeer }));
  for (const { node, address } of members) {
    const root = join(directory, node);
    await makeControlPlane({
      ...longLivedLab,
      directory: root,
      node,
      address,
      endpoint,
      ports,
      authorities,
      members,
    });
    write(release, `address/${node}/etc/kubernetes/kubeadm-config.yaml`, longLivedKubeadmConfig);
    // The kubelet would create a certificate that expires in a year.
    const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 32850 -subj /CN=${node}
      -addext subjectAltName=DNS:${node} -addext basicConstraints=CA:FALSE -config /dev/null -keyout kubelet.key -out kubelet.crt`;
    execFileSync("openssl", request.split(/\s+/), { cwd: join(root, "var/lib/kubelet/pki"), stdio: "pipe" });
  }
  // An archive keeps whole seconds only.
  execFileSync("find", [directory, "-exec", "touch", "-h", "-d", "2025-01-01T00:00:00Z", "{}", "+"]);
  writeLab({
    directory,
    id: "",
    pace: 0.3,
    runtime: "cri",
    assets: null,
    hosts: moves.map(({ node }) => ({ name: node, role: "control-plane", ports })),
    network: {
      kind: "rooms",
      family: "ipv4",
      link: "lab",
      gateway: "198.18.0.1",
      prefixLength: 24,
      endpoint,
      port: ports.apiServer,
    },
  });
}

/** Boots the hosts for `action`, and then removes the files that every boot creates. */
async function withHosts(
  release: Release,
  address: "from" | "to",
  action: (hosts: Hosts) => Promise<void>,
): Promise<void> {
  const directory = join(release.directory, "address");
  const hosts = await startHosts(directory, join(dirname(release.executable), "../dist/loader.cjs"), address);
  try {
    await action(hosts);
  } finally {
    await hosts.stop();
  }
  for (const { node } of moves) keepOnlyState(join(directory, node));
  for (const name of ["ssh", "balancer.log", "start-hosts.cjs"])
    rmSync(join(directory, name), { recursive: true });
}

function keepOnlyState(root: string): void {
  const whole = `${root}.whole`;
  renameSync(root, whole);
  for (const path of ["etc/kubernetes", "var/lib"]) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    renameSync(join(whole, path), join(root, path));
  }
  rmSync(whole, { recursive: true });
  // etcd preallocates 64 MB for its log. A record can end in zeros, and is aligned to 8 bytes.
  for (const name of readdirSync(root, { recursive: true, encoding: "utf8" }).filter((one) =>
    /\.(?:wal|tmp)$/.test(one),
  )) {
    const used = readFileSync(join(root, name)).findLastIndex((byte) => byte !== 0);
    truncateSync(join(root, name), used - (used % 8) + 4096);
  }
}
