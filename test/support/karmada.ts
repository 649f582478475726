// The objects that Karmada's three installers create, reduced to what concerns certificates and restarts.
// Written after karmada-io/karmada: pkg/karmadactl/cmdinit/kubernetes, charts/karmada/templates and operator/pkg/controlplane.
// The test cluster has no DNS, so Services have fixed addresses and pods get their names from hostAliases.
import type { Json } from "../../src/core/model/untrusted-json.ts";
import { certificatePem, makeAuthority, makeKey, signLeaf, type Validity } from "../../src/lab/lab-issuer.ts";
import type { LabPair } from "../../src/lab/lab-issuer.ts";
import {
  clientContainer,
  httpProbe,
  type Images,
  kubeconfig,
  type KubeObject,
  mountSecrets,
  pemFiles,
  secret,
  service,
  workload,
} from "./hosted-objects.ts";

export type Installer = "karmadactl" | "helm" | "operator";

export interface Karmada {
  /** The prefix of the object names. */
  readonly instance: string;
  readonly etcd: string;
  readonly apiAddress: string;
  /** A Secret with an administrator's kubeconfig, and its key. */
  readonly login: readonly [string, string];
  /** Returns the Secrets with leaf certificates of this validity. The keys are the same in every call. */
  secrets(validity: Validity): readonly KubeObject[];
  workloads(images: Images): readonly KubeObject[];
}

const pki = "/etc/karmada/pki";
const etcdPki = "/etc/etcd/pki";
const [apiAddress, etcdAddress] = ["10.96.70.1", "10.96.70.2"];
const day = 86_400_000;

export async function makeKarmada(installer: Installer): Promise<Karmada> {
  const instance = installer === "operator" ? "karmada-demo" : "karmada";
  const etcd = installer === "operator" ? `${instance}-etcd` : "etcd";
  const layout = { installer, instance, etcd };
  return {
    ...layout,
    apiAddress,
    login: loginOf(layout, "scheduler"),
    secrets: await prepareSecrets(layout),
    workloads: (images) => [
      ...etcdObjects(layout, images),
      ...apiServerObjects(layout, images),
      ...componentObjects(layout, images),
    ],
  };
}

interface Layout extends Pick<Karmada, "instance" | "etcd"> {
  readonly installer: Installer;
}

function loginOf({ installer, instance }: Layout, component: string): readonly [string, string] {
  return installer === "helm"
    ? [`${instance}-kubeconfig`, "kubeconfig"]
    : [`${instance}-${component}-config`, "karmada.config"];
}

async function prepareSecrets(layout: Layout): Promise<Karmada["secrets"]> {
  const { installer, instance, etcd } = layout;
  const now = Math.floor(Date.now() / 1000) * 1000;
  const tenYears = { notBefore: now - 1000 * day, notAfter: now + 2650 * day };
  const ca = await makeAuthority("karmada", "RSA-2048", tenYears);
  const etcdCa = await makeAuthority("etcd-ca", "RSA-2048", tenYears);
  const proxyCa = await makeAuthority("front-proxy-ca", "RSA-2048", tenYears);
  const sans = ["localhost", `${instance}-apiserver`, "etcd-client"].map((value) => ({
    kind: "dns" as const,
    value,
  }));
  const prepare = async (authority: LabPair, commonName: string, organizations: readonly string[] = []) => {
    const key = await makeKey("RSA-2048");
    const request = { commonName, organizations, sans, usages: ["serverAuth", "clientAuth"] };
    return (validity: Validity): LabPair => ({
      key,
      certificateDer: signLeaf(authority, key, { ...request, ...validity }),
    });
  };
  const [admin, client, apiServer, etcdServer, etcdClient, proxyClient] = await Promise.all([
    prepare(ca, "system:admin", ["system:masters"]),
    prepare(ca, "system:admin", ["system:masters"]),
    prepare(ca, "karmada-apiserver"),
    prepare(etcdCa, "karmada-etcd-server"),
    prepare(etcdCa, "karmada-etcd-client"),
    prepare(proxyCa, "front-proxy-client"),
  ]);
  // Helm's layout lacks the key of this certificate's CA, so it is not renewed and has to outlive the others.
  const helmProxyClient = proxyClient({ ...tenYears, notAfter: now + 825 * day });
  return (validity) => {
    const karmada = admin(validity);
    const server = `https://${instance}-apiserver:5443`;
    const login = kubeconfig(server, ca, installer === "operator" ? client(validity) : karmada);
    const webhook = secret(`${instance}-webhook-cert`, pemFiles({ tls: karmada }));
    if (installer === "helm") {
      const files = pemFiles({ "server-ca": ca, karmada, "front-proxy-client": helmProxyClient });
      return [
        secret(`${instance}-cert`, { ...files, "front-proxy-ca.crt": certificatePem(proxyCa) }),
        secret(`${instance}-kubeconfig`, { kubeconfig: login }),
        webhook,
      ];
    }
    const ofEtcd = { "etcd-ca": etcdCa, "etcd-server": etcdServer(validity) };
    const ofClient = { "etcd-client": etcdClient(validity) };
    const ofProxy = { "front-proxy-ca": proxyCa, "front-proxy-client": proxyClient(validity) };
    const components = ["scheduler", "kube-controller-manager", "aggregated-apiserver"];
    return [
      secret(
        `${instance}-cert`,
        pemFiles({ ca, karmada, apiserver: apiServer(validity), ...ofEtcd, ...ofClient, ...ofProxy }),
      ),
      secret(`${etcd}-cert`, pemFiles(installer === "operator" ? { ...ofEtcd, ...ofClient } : ofEtcd)),
      webhook,
      ...[...components, ...(installer === "operator" ? ["admin"] : [])].map((name) =>
        secret(`${instance}-${name}-config`, { "karmada.config": login }),
      ),
    ];
  };
}

/** karmadactl keeps the data in a hostPath, Helm here in a claim, and the operator in an emptyDir, here with three members. */
function etcdObjects({ installer, instance, etcd }: Layout, images: Images): readonly KubeObject[] {
  const isHelm = installer === "helm";
  const members = (installer === "operator" ? [0, 1, 2] : [0]).map((index) => ({
    name: `${etcd}-${index}`,
    ip: `10.96.70.${10 + index}`,
  }));
  const { volumes, volumeMounts } = mountSecrets({ [etcdPki]: `${isHelm ? instance : etcd}-cert` });
  const pair = `${etcdPki}/${isHelm ? "karmada" : "etcd-server"}`;
  const clientUrls =
    installer === "karmadactl" ? "https://$(POD_IP):2379,http://127.0.0.1:2379" : "https://0.0.0.0:2379";
  const flags = {
    name: "$(POD_NAME)",
    "listen-client-urls": clientUrls,
    "listen-peer-urls": "http://0.0.0.0:2380",
    "listen-metrics-urls": "http://0.0.0.0:2381",
    "advertise-client-urls": "https://etcd-client:2379",
    "initial-advertise-peer-urls": "http://$(POD_NAME):2380",
    "initial-cluster": members.map(({ name }) => `${name}=http://${name}:2380`).join(","),
    "cert-file": `${pair}.crt`,
    "key-file": `${pair}.key`,
    "trusted-ca-file": `${etcdPki}/${isHelm ? "server-ca" : "etcd-ca"}.crt`,
    "data-dir": "/var/lib/etcd",
  };
  const container = {
    name: "etcd",
    image: images.etcd,
    command: [
      "/usr/local/bin/etcd",
      "--client-cert-auth=true",
      ...Object.entries(flags).flatMap(([flag, value]) =>
        isHelm ? [`--${flag}`, value] : [`--${flag}=${value}`],
      ),
    ],
    env: [
      { name: "POD_NAME", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } },
      { name: "POD_IP", valueFrom: { fieldRef: { fieldPath: "status.podIP" } } },
    ],
    readinessProbe: httpProbe(2381, "/health"),
    volumeMounts: [...volumeMounts, { name: "etcd-data", mountPath: "/var/lib/etcd" }],
  };
  const hostPath = { path: `/var/lib/karmada-${Date.now()}`, type: "DirectoryOrCreate" };
  const data = { name: "etcd-data", ...(installer === "operator" ? { emptyDir: {} } : { hostPath }) };
  const podSpec = {
    enableServiceLinks: false,
    hostAliases: members.map(({ name, ip }) => ({ ip, hostnames: [name] })),
    containers: [container],
    volumes: isHelm ? volumes : [...volumes, data],
  };
  const storage = { accessModes: ["ReadWriteOnce"], storageClassName: "karmada" };
  const claim = {
    metadata: { name: "etcd-data" },
    spec: { ...storage, resources: { requests: { storage: "1Gi" } } },
  };
  const volume = {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: `karmada-${Date.now()}` },
    spec: { ...storage, capacity: { storage: "1Gi" }, hostPath },
  };
  return [
    ...(isHelm ? [volume] : []),
    service("etcd-client", etcdAddress, { app: etcd }, 2379),
    ...members.map(({ name, ip }) => service(name, ip, { "statefulset.kubernetes.io/pod-name": name }, 2380)),
    workload("StatefulSet", etcd, podSpec, {
      serviceName: etcd,
      replicas: members.length,
      ...(installer === "operator" && { podManagementPolicy: "Parallel" }),
      ...(isHelm && { volumeClaimTemplates: [claim] }),
    }),
  ];
}

/** karmadactl's Deployments require anti-affinity and keep the default strategy. */
function deployment(
  { installer, instance }: Layout,
  name: string,
  container: Json,
  secrets: Readonly<Record<string, string>>,
): KubeObject {
  const { volumes, volumeMounts } = mountSecrets(secrets);
  const rule = { topologyKey: "kubernetes.io/hostname", labelSelector: { matchLabels: { app: name } } };
  return workload("Deployment", name, {
    hostAliases: [
      { ip: apiAddress, hostnames: [`${instance}-apiserver`] },
      { ip: etcdAddress, hostnames: ["etcd-client"] },
    ],
    ...(installer === "karmadactl" && {
      affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [rule] } },
    }),
    containers: [{ ...container, volumeMounts }],
    volumes,
  });
}

function apiServerObjects(layout: Layout, images: Images): readonly KubeObject[] {
  const { installer, instance, etcd } = layout;
  const name = `${instance}-apiserver`;
  const [ca, serving, etcdCa, etcdClient] =
    installer === "helm"
      ? ["server-ca", "karmada", "server-ca", "karmada"]
      : ["ca", "apiserver", "etcd-ca", "etcd-client"];
  const command = [
    "kube-apiserver",
    "--secure-port=5443",
    "--bind-address=0.0.0.0",
    "--authorization-mode=Node,RBAC",
    "--service-cluster-ip-range=10.96.0.0/12",
    "--etcd-servers=https://etcd-client:2379",
    `--etcd-cafile=${etcdPki}/${etcdCa}.crt`,
    `--etcd-certfile=${etcdPki}/${etcdClient}.crt`,
    `--etcd-keyfile=${etcdPki}/${etcdClient}.key`,
    `--client-ca-file=${pki}/${ca}.crt`,
    `--tls-cert-file=${pki}/${serving}.crt`,
    `--tls-private-key-file=${pki}/${serving}.key`,
    `--requestheader-client-ca-file=${pki}/front-proxy-ca.crt`,
    "--requestheader-allowed-names=front-proxy-client",
    `--proxy-client-cert-file=${pki}/front-proxy-client.crt`,
    `--proxy-client-key-file=${pki}/front-proxy-client.key`,
    "--service-account-issuer=https://kubernetes.default.svc.cluster.local",
    `--service-account-key-file=${pki}/karmada.key`,
    `--service-account-signing-key-file=${pki}/karmada.key`,
  ];
  const container = {
    name,
    image: images.apiServer,
    command,
    readinessProbe: httpProbe(5443, "/readyz", "HTTPS"),
  };
  const secrets = {
    [pki]: `${instance}-cert`,
    [etcdPki]: `${installer === "operator" ? etcd : instance}-cert`,
  };
  return [service(name, apiAddress, { app: name }, 5443), deployment(layout, name, container, secrets)];
}

/** kube-controller-manager is real. Karmada's own programs are fakes that mount the same Secrets. */
function componentObjects(layout: Layout, images: Images): readonly KubeObject[] {
  const { installer, instance } = layout;
  const config = "/etc/karmada/config";
  const configPath = `${config}/${loginOf(layout, "")[1]}`;
  const withLogin = (component: string) => ({ [config]: loginOf(layout, component)[0] });
  const certs = { [pki]: `${instance}-cert` };
  const idle = { name: "main", image: images.idle, command: ["/ha-tool"] };
  const controllerManager = {
    name: "kube-controller-manager",
    image: images.controllerManager,
    command: [
      "kube-controller-manager",
      `--kubeconfig=${configPath}`,
      "--controllers=namespace",
      "--leader-elect=false",
      `--service-account-private-key-file=${pki}/karmada.key`,
    ],
  };
  const controllerManagerName = `${installer === "karmadactl" ? "" : `${instance}-`}kube-controller-manager`;
  return [
    deployment(layout, controllerManagerName, controllerManager, {
      ...certs,
      ...withLogin("kube-controller-manager"),
    }),
    deployment(layout, `${instance}-aggregated-apiserver`, idle, {
      ...certs,
      ...withLogin("aggregated-apiserver"),
    }),
    deployment(
      layout,
      `${instance}-scheduler`,
      clientContainer(images.kubectl, configPath),
      withLogin("scheduler"),
    ),
    deployment(layout, `${instance}-webhook`, idle, { "/var/serving-cert": `${instance}-webhook-cert` }),
  ];
}
