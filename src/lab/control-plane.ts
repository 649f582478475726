// Generates the files of a kubeadm control-plane node with chosen certificate dates, for demos and tests.
//
// OUTPUTS  etc/kubernetes/{pki,manifests,*.conf}, root/.kube/config, var/lib/kubelet, etc/hostname
import { createPublicKey } from "node:crypto";
import { isIP } from "node:net";
import { daySeconds } from "../core/model/duration.ts";
import type { SanInput } from "../core/pki/extensions.ts";
import { kubeconfigText } from "./kubeconfig-text.ts";
import {
  certificatePem,
  keyPem,
  type LabPair,
  type LeafRequest,
  makeAuthority,
  makeKey,
  makeLeaf,
  type Validity,
} from "./lab-issuer.ts";
import {
  formatUrlHost,
  type LabMember,
  type LabNode,
  type LabPorts,
  type LabRuntime,
  kubeadmDefaultPorts,
} from "./lab-node.ts";
import { kubeletConfigText, kubeletFlagsText, manifestTexts } from "./manifest-templates.ts";
import { type TreeWriter, treeWriter } from "./tree-writer.ts";

/** The CAs and the service-account key that all nodes of one cluster share. */
export interface LabAuthorities {
  readonly ca: LabPair;
  readonly etcdCa: LabPair;
  readonly frontProxyCa: LabPair;
  readonly serviceAccount: LabPair["key"];
}

export interface ControlPlaneOptions {
  /** The node's root directory. It is created if necessary, and existing files are overwritten. */
  readonly directory: string;
  /** Default `m1`. */
  readonly node?: string;
  /** Default `192.0.2.11` (RFC 5737). */
  readonly address?: string;
  /** Host of the control plane's endpoint; default `lb.example.internal`. */
  readonly endpoint?: string;
  /** The key algorithm in kubeadm's notation. The default is `RSA-2048`. */
  readonly keySpec?: string;
  /** notBefore of the leaf certificates, in ms since the epoch. */
  readonly issuedAt: number;
  /** Default 365 days. */
  readonly validitySeconds?: number;
  /** notBefore of the CAs; default `issuedAt`. */
  readonly caIssuedAt?: number;
  /** Default 3650 days. */
  readonly caValiditySeconds?: number;
  /** The default is `1.20.2`. From 1.29 on, super-admin.conf is written and some certificates have different organizations. */
  readonly kubernetesVersion?: string;
  /**
   * `linked` (the default): kubelet.conf refers to kubelet-client-current.pem. `embedded`: kubelet.conf contains the certificate,
   * as with kubeadm up to 1.16.
   */
  readonly kubelet?: "linked" | "embedded";
  /** Default `/etc/kubernetes/pki`. */
  readonly pkiDir?: string;
  /** The CAs of an existing cluster. By default, new ones are generated. */
  readonly authorities?: LabAuthorities;
  /** Set for a node that will run. If absent, kubeadm's ports are used and the kubelet's configuration files are not written. */
  readonly ports?: LabPorts;
  /** Tag of etcd's image; default `3.4.13-0`. */
  readonly etcdVersion?: string;
  /** All members of the etcd cluster. By default, this node is the only member. */
  readonly members?: readonly LabMember[];
  /** The container runtime of a node that will run; default `cri`. */
  readonly runtime?: LabRuntime;
}

interface Leaf {
  /** The certificate's path on the node without `.crt`, or the path of the kubeconfig that embeds it. */
  readonly path: string;
  readonly authority: LabPair;
  readonly request: Omit<LeafRequest, keyof Validity>;
}

/** Writes a control-plane node's files with kubeadm's modes: 0600 for keys and kubeconfigs, 0644 for certificates. */
export async function makeControlPlane(options: ControlPlaneOptions): Promise<void> {
  const authorities = options.authorities ?? (await makeAuthorities(options));
  const lab = labNode(options);
  const tree = treeWriter(options.directory);
  writeAuthorities(tree, lab, authorities);
  for (const [name, text] of Object.entries(manifestTexts(lab)))
    tree.secret(`/etc/kubernetes/manifests/${name}`, text);
  tree.open("/etc/hostname", `${lab.node}\n`);
  if (options.ports !== undefined) {
    tree.open("/var/lib/kubelet/config.yaml", kubeletConfigText(lab));
    tree.open("/var/lib/kubelet/kubeadm-flags.env", kubeletFlagsText(options.runtime ?? "cri"));
  }
  await Promise.all([
    ...pemLeafs(lab, authorities).map((leaf) => writePair(tree, options, leaf)),
    ...kubeconfigLeafs(lab, authorities).map((leaf) => writeKubeconfig(tree, options, leaf)),
    writeKubelet(tree, options, authorities),
  ]);
}

/** Writes a worker's files: those of the kubelet, and the cluster's CA certificate. */
export async function makeWorker(
  options: ControlPlaneOptions & { readonly authorities: LabAuthorities },
): Promise<void> {
  const lab = labNode(options);
  const tree = treeWriter(options.directory);
  tree.open(`${lab.pkiDir}/ca.crt`, certificatePem(options.authorities.ca));
  tree.open("/etc/hostname", `${lab.node}\n`);
  tree.open("/var/lib/kubelet/config.yaml", kubeletConfigText(lab));
  tree.open("/var/lib/kubelet/kubeadm-flags.env", kubeletFlagsText(options.runtime ?? "cri"));
  await writeKubelet(tree, options, options.authorities);
}

/** Generates the three CAs and the service-account key that all nodes of a cluster share. */
export async function makeAuthorities(
  options: Pick<ControlPlaneOptions, "keySpec" | "issuedAt" | "caIssuedAt" | "caValiditySeconds">,
): Promise<LabAuthorities> {
  const {
    keySpec = "RSA-2048",
    issuedAt,
    caIssuedAt = issuedAt,
    caValiditySeconds = 3650 * daySeconds,
  } = options;
  const validity = validityOf(caIssuedAt, caValiditySeconds);
  const [ca, etcdCa, frontProxyCa, serviceAccount] = await Promise.all([
    makeAuthority("kubernetes", keySpec, validity),
    makeAuthority("etcd-ca", keySpec, validity),
    makeAuthority("front-proxy-ca", keySpec, validity),
    makeKey(keySpec),
  ]);
  return { ca, etcdCa, frontProxyCa, serviceAccount };
}

function validityOf(notBefore: number, seconds: number): Validity {
  const start = Math.floor(notBefore / 1000) * 1000;
  return { notBefore: start, notAfter: start + seconds * 1000 };
}

function labNode(options: ControlPlaneOptions): LabNode {
  const { node = "m1", address = "192.0.2.11", endpoint = "lb.example.internal" } = options;
  const {
    kubernetesVersion = "1.20.2",
    pkiDir = "/etc/kubernetes/pki",
    ports = kubeadmDefaultPorts,
  } = options;
  const { etcdVersion = "3.4.13-0", members = [{ node, address, peerPort: ports.etcdPeer }] } = options;
  return { node, address, endpoint, kubernetesVersion, pkiDir, ports, etcdVersion, members };
}

function leafValidity({ issuedAt, validitySeconds = 365 * daySeconds }: ControlPlaneOptions): Validity {
  return validityOf(issuedAt, validitySeconds);
}

function pemLeafs(lab: LabNode, { ca, etcdCa, frontProxyCa }: LabAuthorities): readonly Leaf[] {
  const { node, address, endpoint, pkiDir } = lab;
  const client = (path: string, authority: LabPair, commonName: string, groups: readonly string[]): Leaf => ({
    path: `${pkiDir}/${path}`,
    authority,
    request: { commonName, organizations: groups, usages: ["clientAuth"] },
  });
  const member = (path: string): Leaf => ({
    path: `${pkiDir}/etcd/${path}`,
    authority: etcdCa,
    request: {
      commonName: node,
      usages: ["serverAuth", "clientAuth"],
      sans: sansOf(["localhost", node, address, "127.0.0.1", "::1"]),
    },
  });
  const service = "kubernetes.default.svc";
  const names = ["kubernetes", "kubernetes.default", service, `${service}.cluster.local`, endpoint, node];
  return [
    {
      path: `${pkiDir}/apiserver`,
      authority: ca,
      request: {
        commonName: "kube-apiserver",
        usages: ["serverAuth"],
        sans: sansOf([...names, "10.96.0.1", address]),
      },
    },
    client("apiserver-etcd-client", etcdCa, "kube-apiserver-etcd-client", etcdGroups(lab)),
    client("apiserver-kubelet-client", ca, "kube-apiserver-kubelet-client", adminGroups(lab)),
    client("etcd/healthcheck-client", etcdCa, "kube-etcd-healthcheck-client", etcdGroups(lab)),
    client("front-proxy-client", frontProxyCa, "front-proxy-client", []),
    member("peer"),
    member("server"),
  ];
}

function kubeconfigLeafs(lab: LabNode, { ca }: LabAuthorities): readonly Leaf[] {
  const conf = (name: string, commonName: string, organizations: readonly string[]): Leaf => ({
    path: `/etc/kubernetes/${name}.conf`,
    authority: ca,
    request: { commonName, organizations, usages: ["clientAuth"] },
  });
  return [
    conf("admin", "kubernetes-admin", adminGroups(lab)),
    ...(isFrom129(lab) ? [conf("super-admin", "kubernetes-super-admin", ["system:masters"])] : []),
    conf("controller-manager", "system:kube-controller-manager", []),
    conf("scheduler", "system:kube-scheduler", []),
  ];
}

function isFrom129({ kubernetesVersion }: LabNode): boolean {
  const [major = 1, minor = 0] = kubernetesVersion.split(".").map(Number);
  return major > 1 || minor >= 29;
}

function adminGroups(lab: LabNode): readonly string[] {
  return isFrom129(lab) ? ["kubeadm:cluster-admins"] : ["system:masters"];
}

function etcdGroups(lab: LabNode): readonly string[] {
  return isFrom129(lab) ? [] : ["system:masters"];
}

function sansOf(values: readonly string[]): readonly SanInput[] {
  return [...new Set(values)].map((value) => ({ kind: isIP(value) > 0 ? "ip" : "dns", value }));
}

function writeAuthorities(tree: TreeWriter, { pkiDir }: LabNode, authorities: LabAuthorities): void {
  const { ca, etcdCa, frontProxyCa, serviceAccount } = authorities;
  const all = { ca, "etcd/ca": etcdCa, "front-proxy-ca": frontProxyCa };
  for (const [name, pair] of Object.entries(all)) {
    tree.open(`${pkiDir}/${name}.crt`, certificatePem(pair));
    tree.secret(`${pkiDir}/${name}.key`, keyPem(pair));
  }
  const publicKey = createPublicKey(serviceAccount.keyObject).export({ type: "spki", format: "pem" });
  tree.secret(`${pkiDir}/sa.pub`, publicKey);
  tree.secret(`${pkiDir}/sa.key`, keyPem({ key: serviceAccount }));
}

async function issue(options: ControlPlaneOptions, { authority, request }: Leaf): Promise<LabPair> {
  return makeLeaf(authority, options.keySpec ?? "RSA-2048", { ...request, ...leafValidity(options) });
}

async function writePair(tree: TreeWriter, options: ControlPlaneOptions, leaf: Leaf): Promise<void> {
  const pair = await issue(options, leaf);
  tree.secret(`${leaf.path}.key`, keyPem(pair));
  tree.open(`${leaf.path}.crt`, certificatePem(pair));
}

/** Writes a kubeconfig. admin.conf is also copied to root/.kube/config, as most operators do. */
async function writeKubeconfig(tree: TreeWriter, options: ControlPlaneOptions, leaf: Leaf): Promise<void> {
  const pair = await issue(options, leaf);
  const text = kubeconfigText({
    user: leaf.request.commonName,
    server: serverOf(options, leaf.path),
    authorityPem: certificatePem(leaf.authority),
    credential: { certificatePem: certificatePem(pair), keyPem: keyPem(pair) },
  });
  tree.secret(leaf.path, text);
  if (leaf.path.endsWith("/admin.conf")) tree.secret("/root/.kube/config", text);
}

/**
 * Returns the server URL for a kubeconfig. As in kubeadm 1.20 and later, the controller-manager and scheduler use their own node.
 */
function serverOf(options: ControlPlaneOptions, path: string): string {
  const { address, endpoint, ports } = labNode(options);
  const isLocal = /controller-manager|scheduler/.test(path);
  return `https://${formatUrlHost(isLocal ? address : endpoint)}:${ports.apiServer}`;
}

async function writeKubelet(
  tree: TreeWriter,
  options: ControlPlaneOptions,
  { ca }: LabAuthorities,
): Promise<void> {
  const user = `system:node:${labNode(options).node}`;
  const pair = await issue(options, {
    path: "",
    authority: ca,
    request: { commonName: user, organizations: ["system:nodes"], usages: ["clientAuth"] },
  });
  const current = "/var/lib/kubelet/pki/kubelet-client-current.pem";
  const isLinked = options.kubelet !== "embedded";
  if (isLinked) {
    const name = `kubelet-client-${stamp(options.issuedAt)}.pem`;
    tree.secret(`/var/lib/kubelet/pki/${name}`, Buffer.concat([certificatePem(pair), keyPem(pair)]));
    tree.link(current, name);
  }
  const credential = isLinked
    ? { path: current }
    : { certificatePem: certificatePem(pair), keyPem: keyPem(pair) };
  const server = serverOf(options, "kubelet");
  tree.secret(
    "/etc/kubernetes/kubelet.conf",
    kubeconfigText({ user, server, authorityPem: certificatePem(ca), credential }),
  );
}

/** Formats a time as in the file names of client-go's certificate store: `2026-11-22-15-35-37`. */
function stamp(at: number): string {
  return new Date(at).toISOString().slice(0, 19).replace(/[T:]/g, "-");
}
