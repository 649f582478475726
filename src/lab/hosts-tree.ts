// Writes the file systems of a lab's hosts: kubeadm's files and, with namespaces, the few others that a root directory needs.
// OUTPUTS: DIR/HOST
import {
  chmodSync,
  cpSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readlinkSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";
import { dayMs } from "../core/model/duration.ts";
import { type ControlPlaneOptions, makeAuthorities, makeControlPlane, makeWorker } from "./control-plane.ts";
import { type Lab, type LabHost, type LabNetwork, hostRootDirectory, writeLab } from "./lab-file.ts";
import { initScript, sharedDirectories, systemctlText } from "./namespace-scripts.ts";
import { ownScript } from "./processes.ts";

export interface TreeOptions {
  readonly keySpec: string;
  /** Tag of etcd's image. */
  readonly etcdVersion: string | null;
}

/**
 * Writes the files of all hosts. Leaf certificates are issued now; CAs are backdated so that `lab expire` can backdate leaves.
 */
export async function makeHosts(lab: Lab, network: LabNetwork, options: TreeOptions): Promise<void> {
  const now = Math.floor(Date.now() / 1000) * 1000;
  const { keySpec, etcdVersion } = options;
  const dates = { keySpec, issuedAt: now - 60_000, caIssuedAt: now - 1000 * dayMs };
  const authorities = await makeAuthorities(dates);
  const controlPlaneNodes = lab.hosts.filter(({ role }) => role !== "worker");
  const members = controlPlaneNodes.map(({ name, address = "", ports }) => ({
    node: name,
    address,
    peerPort: ports.etcdPeer,
  }));
  for (const host of lab.hosts) {
    const hostOptions: ControlPlaneOptions & { readonly authorities: typeof authorities } = {
      ...dates,
      directory: hostRootDirectory(lab, host),
      node: host.name,
      address: host.address ?? "",
      endpoint: network.endpoint,
      ports: host.ports,
      authorities,
      members,
      ...(etcdVersion !== null && { etcdVersion }),
    };
    await (host.role === "worker" ? makeWorker(hostOptions) : makeControlPlane(hostOptions));
    if (network.kind === "rooms") prepareRootFileSystem(lab, host);
    else prepareLoopbackHost(hostRootDirectory(lab, host), host);
  }
}

function directories(root: string, modes: Readonly<Record<string, number>>): void {
  for (const [path, mode] of Object.entries(modes)) {
    mkdirSync(join(root, path), { recursive: true });
    chmodSync(join(root, path), mode);
  }
}

function prepareLoopbackHost(root: string, { role }: LabHost): void {
  directories(root, { "etc/kubernetes/manifests": 0o755, "var/log/pods": 0o755, proc: 0o755 });
  if (role !== "worker") directories(root, { "var/lib/etcd": 0o700 });
  // Expose this machine's boot time. The directory otherwise lists only the host's own processes.
  symlinkSync("/proc/stat", join(root, "proc/stat"));
}

/** The files in this machine's /etc that programs need. */
const sharedFiles = ["ld.so.cache", "ld.so.conf", "alternatives", "ssl/openssl.cnf", "protocols", "services"];

/** Makes a host's directory usable as a root file system for ordinary programs, sshd and the lab's components. */
export function prepareRootFileSystem(lab: Lab, host: LabHost): void {
  const root = hostRootDirectory(lab, host);
  const { role } = host;
  directories(root, {
    "": 0o755,
    root: 0o700,
    tmp: 0o1777,
    dev: 0o755,
    proc: 0o555,
    sys: 0o555,
    run: 0o755,
    "run/sshd": 0o755,
    "var/tmp": 0o1777,
    "var/lib": 0o755,
    "var/log/pods": 0o755,
    "etc/kubernetes/manifests": 0o755,
    "etc/ssl": 0o755,
    "lab/bin": 0o755,
    "lab/program": 0o755,
    "lab/sbin": 0o755,
    // sd_booted(3) detects systemd by this directory.
    "run/systemd/system": 0o755,
    "etc/systemd/system": 0o755,
    "lab/old": 0o700,
    ...(role !== "worker" && { "var/lib/etcd": 0o700 }),
  });
  for (const name of sharedDirectories) linkOrFolder(root, name);
  for (const name of sharedFiles.filter((one) => existsSync(join("/etc", one)))) {
    cpSync(join("/etc", name), join(root, "etc", name), { recursive: true, verbatimSymlinks: true });
  }
  for (const name of ["runtime", "kubelet"]) symlinkSync("node", join(root, "lab/bin", name));
  writeUsers(root);
  writeFileSync(join(root, "lab/init"), initScript);
  // Install `perennial` for an operator who works on a control-plane node.
  const own = `#!/bin/sh\nexec /lab/bin/node /lab/program/${basename(ownScript())} "$@"\n`;
  writeFileSync(join(root, "lab/sbin/perennial"), own, { mode: 0o755 });
  writeFileSync(join(root, "lab/sbin/systemctl"), systemctlText, { mode: 0o755 });
  const hasConfig = existsSync(join(root, "var/lib/kubelet/config.yaml"));
  writeFileSync(join(root, "etc/systemd/system/kubelet.service"), kubeletUnit(hasConfig));
  writeFileSync(join(root, "etc/hosts"), hostsText(lab));
  // The lab file for the components inside the host, whose root is `/`.
  writeLab({ ...lab, directory: join(root, "lab"), hosts: [{ ...host, root: "/" }] });
}

/** Returns the kubelet unit of the Kubernetes packages. A rehearsed node may have no configuration file. */
const kubeletUnit = (hasConfig: boolean): string => `[Unit]
Description=kubelet: The Kubernetes Node Agent

[Service]
Environment="KUBELET_KUBECONFIG_ARGS=--bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf --kubeconfig=/etc/kubernetes/kubelet.conf"
Environment="KUBELET_CONFIG_ARGS=${hasConfig ? "--config=/var/lib/kubelet/config.yaml" : ""}"
EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
ExecStart=/usr/bin/kubelet $KUBELET_KUBECONFIG_ARGS $KUBELET_CONFIG_ARGS $KUBELET_KUBEADM_ARGS
Restart=always
StartLimitInterval=0
RestartSec=10

[Install]
WantedBy=multi-user.target
`;

/** Creates a top-level directory, or the same symlink as this machine has, such as /bin to usr/bin. */
function linkOrFolder(root: string, name: string): void {
  if (!existsSync(`/${name}`)) return;
  if (lstatSync(`/${name}`).isSymbolicLink()) symlinkSync(readlinkSync(`/${name}`), join(root, name));
  else mkdirSync(join(root, name), { recursive: true });
}

function writeUsers(root: string): void {
  const texts: Readonly<Record<string, string>> = {
    passwd:
      "root:x:0:0:root:/root:/bin/sh\nsshd:x:100:65534::/run/sshd:/usr/sbin/nologin\n" +
      "nobody:x:65534:65534:nobody:/nonexistent:/usr/sbin/nologin\n",
    group: "root:x:0:\ntty:x:5:\nnogroup:x:65534:\n",
    shadow: "root:*:20000:0:99999:7:::\n",
    "nsswitch.conf": "passwd: files\ngroup: files\nshadow: files\nhosts: files\n",
  };
  for (const [name, text] of Object.entries(texts)) {
    writeFileSync(join(root, "etc", name), text, { mode: name === "shadow" ? 0o600 : 0o644 });
  }
}

function hostsText({ hosts, network }: Lab): string {
  const balancers = (network?.fronts ?? []).filter(({ name }) => name !== null);
  const lines = [...hosts, ...balancers].map(({ name, address = "" }) => `${address} ${name}`);
  return ["127.0.0.1 localhost", "::1 localhost", ...lines, ""].join("\n");
}
