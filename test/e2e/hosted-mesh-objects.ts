// The objects of a DaoCloud hosted mesh. kubeadm creates the certificates; etcd and kube-apiserver share one pod.
// istiod and ckube-remote are fakes that read the kubeconfig from the Secret and from its copy in a ConfigMap.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { certificatesIn } from "../../src/core/checks/observe.ts";
import type { Json } from "../../src/core/model/untrusted-json.ts";
import { issueCertificate } from "../../src/core/pki/issue.ts";
import { readPrivateKey } from "../../src/core/pki/keys.ts";
import { isSignedBy } from "../../src/core/pki/verify.ts";
import { certificatePem, newSerial } from "../../src/lab/lab-issuer.ts";
import {
  clientContainer,
  expiringIn,
  httpProbe,
  type Images,
  type KubeObject,
  mountSecrets,
  secret,
  service,
  workload,
} from "../support/hosted-objects.ts";
import type { Cluster } from "./cluster/cluster.ts";

export const mesh = "hosted-demo";
export const apiServer = `${mesh}-hosted-apiserver`;
export const apiAddress = "10.96.64.43";
export const login = [`${mesh}-apiserver-admin-kubeconfig`, "config"] as const;
const copy = "mspider-mcpc-remote-kube-api-server";
const pki = "/etc/kubernetes/pki";
const directory = "/root/mesh";

/** Runs kubeadm on m1, as the vendor's installer does. */
export async function createCertificates(cluster: Cluster): Promise<void> {
  const minor = Number(cluster.version.split(".")[1]);
  const apiVersion = `kubeadm.k8s.io/v1beta${minor < 22 ? 2 : minor < 31 ? 3 : 4}`;
  const names = ["", ".istio-system", ".istio-system.svc", ".istio-system.svc.cluster.local"];
  const documents = [
    {
      kind: "ClusterConfiguration",
      kubernetesVersion: cluster.version,
      certificatesDir: `${directory}/pki`,
      controlPlaneEndpoint: `${apiServer}:6443`,
      apiServer: { certSANs: names.map((suffix) => apiServer + suffix) },
    },
    {
      kind: "InitConfiguration",
      localAPIEndpoint: { advertiseAddress: apiAddress, bindPort: 6443 },
      nodeRegistration: { name: apiServer, criSocket: "unix:///run/containerd/containerd.sock" },
    },
  ];
  const config = documents.map((document) => JSON.stringify({ apiVersion, ...document })).join("\n---\n");
  writeFileSync(cluster.path("m1", "root/mesh.yaml"), `---\n${config}\n`);
  // From 1.29 on, kubeadm's own admin.conf has no rights without a role binding.
  await cluster.exec(
    "m1",
    `rm -rf ${directory} && kubeadm init phase certs all --config /root/mesh.yaml &&
     kubeadm ${minor < 22 ? "alpha " : ""}kubeconfig user --config /root/mesh.yaml --client-name kubernetes-admin --org system:masters >${directory}/admin.conf`,
  );
}

/** Signs every leaf certificate again with dates in the past. */
export function expireCertificates(cluster: Cluster): void {
  const root = cluster.path("m1", directory);
  const authorities = ["ca", "etcd/ca", "front-proxy-ca"].map((name) => ({
    certificate: certificatesIn(readFileSync(`${root}/pki/${name}.crt`))[0]!,
    key: readPrivateKey(readFileSync(`${root}/pki/${name}.key`)),
  }));
  const expire = (pem: Uint8Array): Buffer => {
    const leaf = certificatesIn(pem)[0]!;
    const { issuerDer, subjectDer, spkiDer, extensions } = leaf;
    const issuerKey = authorities.find(({ certificate }) => isSignedBy(leaf, certificate))!.key;
    const extensionsDer = extensions.map(({ der }) => der);
    const fields = { issuerDer, subjectDer, spkiDer, extensionsDer, issuerKey, serial: newSerial() };
    return Buffer.from(
      certificatePem({ certificateDer: issueCertificate({ ...fields, ...expiringIn(-1) }) }),
    );
  };
  for (const name of readdirSync(root, { recursive: true, encoding: "utf8" }))
    if (/(?<!ca)\.crt$/.test(name)) writeFileSync(`${root}/${name}`, expire(readFileSync(`${root}/${name}`)));
  const config = readFileSync(`${root}/admin.conf`, "utf8").replace(
    /(?<=client-certificate-data: )\S+/,
    (data) => expire(Buffer.from(data, "base64")).toString("base64"),
  );
  writeFileSync(`${root}/admin.conf`, config);
}

/** Returns the three Secrets and the ConfigMap for the files on m1. */
export function certificateObjects(cluster: Cluster): readonly KubeObject[] {
  const root = cluster.path("m1", directory);
  const filesIn = (path: string) =>
    Object.fromEntries(
      readdirSync(path)
        .filter((name) => name.includes("."))
        .map((name) => [name, readFileSync(`${path}/${name}`)]),
    );
  const config = readFileSync(`${root}/admin.conf`, "utf8");
  return [
    secret(`${mesh}-kube-certs`, filesIn(`${root}/pki`)),
    secret(`${mesh}-etcd-certs`, filesIn(`${root}/pki/etcd`)),
    secret(login[0], { config }),
    { apiVersion: "v1", kind: "ConfigMap", metadata: { name: copy }, data: { [`${mesh}-hosted`]: config } },
  ];
}

const etcdCommand = [
  "etcd",
  "--name=m",
  "--data-dir=/data",
  "--client-cert-auth",
  "--peer-client-cert-auth",
  "--listen-client-urls=https://127.0.0.1:2379",
  "--advertise-client-urls=https://127.0.0.1:2379",
  "--listen-peer-urls=https://127.0.0.1:2380",
  "--initial-advertise-peer-urls=https://127.0.0.1:2380",
  "--initial-cluster=m=https://127.0.0.1:2380",
  "--listen-metrics-urls=http://0.0.0.0:2381",
  `--cert-file=${pki}/etcd/server.crt`,
  `--key-file=${pki}/etcd/server.key`,
  `--trusted-ca-file=${pki}/etcd/ca.crt`,
  `--peer-cert-file=${pki}/etcd/peer.crt`,
  `--peer-key-file=${pki}/etcd/peer.key`,
  `--peer-trusted-ca-file=${pki}/etcd/ca.crt`,
];

const apiServerCommand = [
  "kube-apiserver",
  "--secure-port=6443",
  "--authorization-mode=RBAC",
  "--service-cluster-ip-range=10.96.0.0/12",
  "--etcd-servers=https://127.0.0.1:2379",
  `--etcd-cafile=${pki}/etcd/ca.crt`,
  `--etcd-certfile=${pki}/apiserver-etcd-client.crt`,
  `--etcd-keyfile=${pki}/apiserver-etcd-client.key`,
  `--client-ca-file=${pki}/ca.crt`,
  `--tls-cert-file=${pki}/apiserver.crt`,
  `--tls-private-key-file=${pki}/apiserver.key`,
  `--requestheader-client-ca-file=${pki}/front-proxy-ca.crt`,
  "--requestheader-allowed-names=front-proxy-client",
  `--proxy-client-cert-file=${pki}/front-proxy-client.crt`,
  `--proxy-client-key-file=${pki}/front-proxy-client.key`,
  "--service-account-issuer=https://kubernetes.default.svc.cluster.local",
  `--service-account-key-file=${pki}/sa.pub`,
  `--service-account-signing-key-file=${pki}/sa.key`,
];

/** `dataVolume` is the source of etcd's volume. With null, the data is in the container's own file system. */
export function workloadObjects(images: Images, dataVolume: Json | null): readonly KubeObject[] {
  const certs = mountSecrets({ [pki]: `${mesh}-kube-certs`, [`${pki}/etcd`]: `${mesh}-etcd-certs` });
  const controlPlane = {
    volumes: [...certs.volumes, ...(dataVolume ? [{ name: "data", ...dataVolume }] : [])],
    containers: [
      {
        name: "etcd",
        image: images.etcd,
        command: etcdCommand,
        readinessProbe: httpProbe(2381, "/health"),
        volumeMounts: [...certs.volumeMounts, ...(dataVolume ? [{ name: "data", mountPath: "/data" }] : [])],
      },
      {
        name: "hosted-apiserver",
        image: images.apiServer,
        command: apiServerCommand,
        readinessProbe: httpProbe(6443, "/readyz", "HTTPS"),
        volumeMounts: certs.volumeMounts,
      },
    ],
  };
  const client = (name: string, volume: Json, key: string): KubeObject =>
    workload("Deployment", name, {
      hostAliases: [{ ip: apiAddress, hostnames: [apiServer] }],
      volumes: [{ name: "login", ...volume }],
      containers: [
        {
          ...clientContainer(images.kubectl, `/etc/remote/${key}`),
          volumeMounts: [{ name: "login", mountPath: "/etc/remote" }],
        },
      ],
    });
  return [
    service(apiServer, apiAddress, { app: apiServer }, 6443),
    // A second etcd on the same data directory would wait for its lock forever.
    workload("Deployment", apiServer, controlPlane, { strategy: { type: "Recreate" } }),
    client(`istiod-${mesh}-hosted`, { secret: { secretName: login[0] } }, login[1]),
    client("mspider-mcpc-ckube-remote", { configMap: { name: copy } }, `${mesh}-hosted`),
  ];
}
