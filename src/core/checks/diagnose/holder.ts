// Determines which party presented the certificate in a log line, from the logging program, its side of the connection, the port and
// the listed names.
import type { Service, Symptom } from "../../model/checks/diagnosis.ts";
import type { CertificatePresenter } from "../../model/checks/explanation.ts";

type Table<K extends string | number> = ReadonlyMap<K | null | undefined, CertificatePresenter>;

const byService: Readonly<Record<Service["kind"], CertificatePresenter>> = {
  registry: "registry",
  webhook: "webhook",
  "aggregated-api": "aggregated-api",
  oidc: "oidc",
  datastore: "datastore",
  download: "download",
  page: "server",
  proxy: "unknown",
  service: "server",
  "api-server": "api-server",
  "etcd-member": "etcd-peer",
  kubelet: "kubelet-server",
};

const serverAtPort: Table<number> = new Map([
  [2379, "etcd-server"],
  [4001, "etcd-server"],
  [2380, "etcd-peer"],
  [10_250, "kubelet-server"],
  [10_257, "server"],
  [10_259, "server"],
]);

const serverOf: Table<string> = new Map([
  ["kube-apiserver", "api-server"],
  ["etcd", "etcd-server"],
  ["kubelet", "kubelet-server"],
]);

const clientOf: Table<string> = new Map([
  ["kube-apiserver", "api-client"],
  ["etcd", "etcd-client"],
  // Other clients of a kubelet authenticate with tokens.
  ["kubelet", "apiserver-kubelet-client"],
]);

const loginOf: Table<string> = new Map([
  ["kubelet", "kubelet-client"],
  ["kubectl", "kubeconfig"],
  ["kube-controller-manager", "component-client"],
  ["kube-scheduler", "component-client"],
]);

/** Returns the party, such as the API server or a kubelet, that presented the certificate in a logged error. */
export function findHolder(symptom: Symptom): CertificatePresenter {
  const { code, component, params } = symptom;
  if (params.side === "served") return serverOf.get(component) ?? "server";
  if (params.side === "client") return clientOf.get(component) ?? "client";
  if (params.side === "own" || code === "unauthorized") return findClient(symptom);
  return params.service === undefined ? findServer(symptom) : byService[params.service.kind];
}

function findClient({ component, params: { port } }: Symptom): CertificatePresenter {
  const server = serverAtPort.get(port);
  if (server === "etcd-peer") return server;
  if (server === "etcd-server")
    return component === "kube-apiserver" ? "apiserver-etcd-client" : "etcd-client";
  // kubectl only relays what the kubelet answered to the API server.
  if (server === "kubelet-server" && (component === null || component.startsWith("kube")))
    return "apiserver-kubelet-client";
  return loginOf.get(component) ?? "client";
}

function findServer({ component, params: { port, names = [] } }: Symptom): CertificatePresenter {
  // A line that names a port and no service is about the control plane.
  if (port !== undefined) return serverAtPort.get(port) ?? "api-server";
  return component === "kubectl" || names.some(isApiServerName) ? "api-server" : "unknown";
}

/**
 * Checks whether a SAN is typical of an API server: a name of the `kubernetes` Service, or the first address of a private
 * range. Docker's bridge address, 172.17.0.1, is excluded.
 */
export function isApiServerName(name: string): boolean {
  return /^kubernetes(?:\.default|$)|^(?:10\.\d+\.\d+|100\.64\.0|172\.(?!17\.)\d+\.0|192\.168\.0)\.1$/.test(
    name,
  );
}

/** Checks whether the server treated the client as anonymous, which means that the client presented no credentials. */
export function isAnonymous({ text }: Symptom): boolean {
  return text.includes("system:anonymous");
}
