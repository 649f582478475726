// Clusters of several nodes, as kubeadm, Kubespray and kubeasz install them.
import { type Layout, type Leaf, nodeAddress, nodeName, type Topology } from "../layout.ts";
import { kubeadmLayout, workerLayout } from "./kubeadm.ts";
import { authority, embeddedIn, etcdMember, kubelet, kubeletServer, leaf, pemPair } from "./parts.ts";
import { etcdClientFlags, etcdFlags, formatUnit, kubeaszLayout, unitFile } from "./units.ts";

const endpoint = "lb.example.internal";
const three = ["m1", "m2", "m3"];

/** m2 is at 192.0.2.12, and w2 at 192.0.2.22. */
function getAddress(node: string): string {
  return `192.0.2.${node.replace("m", "1").replace("w", "2")}`;
}

/** Gives a part of m1's layout the name and the address of another node. */
function relocate<T>(part: T, node: string, address = getAddress(node)): T {
  const name = new RegExp(`\\b${nodeName}\\b`, "g");
  return JSON.parse(JSON.stringify(part).replaceAll(name, node).replaceAll(nodeAddress, address)) as T;
}

function editFiles(layout: Layout, edit: (text: string) => string): Layout {
  const files = Object.entries(layout.files).map(([path, text]) => [path, edit(text)] as const);
  return { ...layout, files: Object.fromEntries(files) };
}

function controlPlane(layout: Layout, nodes: readonly string[]): readonly Layout[] {
  const members = nodes.map((node) => `${node}=https://${getAddress(node)}:2380`).join(",");
  return nodes.map((node) =>
    editFiles(relocate(layout, node), (text) => text.replace(/(?<=initial.cluster=)\S+/i, members)),
  );
}

function worker(node: string, host: string): Layout {
  return { ...relocate(workerLayout(host), node, nodeAddress), address: getAddress(node) };
}

/** Kubespray runs etcd as a unit. */
function kubesprayNodes(): readonly Layout[] {
  const base = kubeadmLayout("kubespray", { version: "1.31.0", endpoint, pki: "/etc/kubernetes/ssl" });
  const directory = "/etc/ssl/etcd/ssl";
  const ca = pemPair(`${directory}/ca`);
  const sans = ["localhost", "127.0.0.1", ...three, ...three.map(getAddress)];
  const etcdLeaf = (name: string, stem: string): Leaf =>
    leaf(
      name,
      "etcd-ca",
      { ...etcdMember, commonName: `etcd-${stem}`, sans },
      pemPair(`${directory}/${stem}`),
    );
  const environment = Object.entries(etcdFlags(pemPair(`${directory}/member-m1`), ca.certificate)).map(
    ([name, value]) => `ETCD_${name.toUpperCase().replaceAll("-", "_")}=${value}\n`,
  );
  const clientFlags = etcdClientFlags(pemPair(`${directory}/node-m1`), ca.certificate);
  const { etcd = "", "kube-apiserver": server = "" } = base.components;
  const { [etcd]: _, ...files } = base.files;
  const first: Layout = {
    ...base,
    authorities: base.authorities.map((one) => (one.name === "etcd-ca" ? authority(one.name, ca) : one)),
    components: { ...base.components, etcd: unitFile("etcd") },
    files: {
      ...files,
      [server]: files[server]!.replaceAll(
        /--(etcd-\w+)=.*/g,
        (_flag, name: string) => `--${name}=${clientFlags[name]}`,
      )
        .replace("    volumeMounts:\n", `$&    - {name: etcd, mountPath: ${directory}}\n`)
        .replace("  volumes:\n", `$&  - {name: etcd, hostPath: {path: ${directory}}}\n`),
      [unitFile("etcd")]: "[Service]\nEnvironmentFile=/etc/etcd.env\nExecStart=/usr/local/bin/etcd\n",
      "/etc/etcd.env": environment.join(""),
    },
    units: [...base.units, "etcd"],
  };
  return controlPlane(first, three).map((layout) => ({
    ...layout,
    leaves: [
      ...layout.leaves.filter((one) => one.authority !== "etcd-ca"),
      etcdLeaf("etcd-server", `member-${layout.node}`),
      { ...etcdLeaf("etcd-client", `node-${layout.node}`), usages: ["clientAuth"], sans: [] },
    ],
  }));
}

/** kubeasz issues the kubelets' certificates itself, and they do not rotate. */
function kubeaszNodes(): readonly Layout[] {
  const base = kubeaszLayout;
  const { key: _key, ...ca } = base.authorities[0]!;
  const [serving, login] = [
    pemPair("/etc/kubernetes/ssl/kubelet"),
    embeddedIn("/etc/kubernetes/kubelet.kubeconfig"),
  ];
  const leaves = [
    leaf("kubelet-server", "ca", kubeletServer, serving),
    leaf("kubelet", "ca", kubelet, login),
  ];
  const config = "/var/lib/kubelet/config.yaml";
  const files = {
    [unitFile("kubelet")]: formatUnit("kubelet", {
      config,
      "hostname-override": nodeName,
      kubeconfig: login.certificate,
    }),
    [config]: `apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {x509: {clientCAFile: ${ca.certificate}}}
tlsCertFile: ${serving.certificate}
tlsPrivateKeyFile: ${serving.key}
`,
  };
  const first = {
    ...base,
    leaves: [...base.leaves, ...leaves],
    files: { ...base.files, ...files },
    units: [...base.units, "kubelet"],
  };
  const { serviceAccount: _pair, ...common } = base;
  const node: Layout = {
    ...common,
    authorities: [ca],
    leaves,
    components: {},
    files,
    units: ["kubelet"],
    isWorker: true,
  };
  return [...controlPlane(first, ["m1", "m2"]), relocate(node, "w1")];
}

export const clusterTopologies: readonly Topology[] = [
  {
    name: "kubeadm-ha",
    nodes: [
      ...controlPlane(kubeadmLayout("kubeadm", { version: "1.31.0", endpoint }), three),
      worker("w1", endpoint),
    ],
  },
  {
    name: "kubeadm-two-workers",
    nodes: [
      kubeadmLayout("kubeadm", { version: "1.31.0" }),
      worker("w1", nodeAddress),
      worker("w2", nodeAddress),
    ],
  },
  { name: "kubespray-ha", nodes: [...kubesprayNodes(), worker("w1", endpoint)] },
  { name: "kubeasz-ha", nodes: kubeaszNodes() },
];
