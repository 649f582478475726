// A hosted mesh in an in-memory cluster: an API server pod with external etcd, and expired certificates in three Secrets and a
// ConfigMap.
import { encodePem } from "../../src/core/pki/pem.ts";
import { type MemoryCluster, memoryCluster } from "./memory-cluster.ts";
import { keyPem, kubeconfig, newAuthority, newLeaf } from "./tiny-cluster.ts";

const namespace = "/api/v1/namespaces/istio-system";
export const kubeCerts = `${namespace}/secrets/toy-kube-certs`;
export const adminKubeconfig = `${namespace}/secrets/toy-apiserver-admin-kubeconfig`;
export const copiedKubeconfig = `${namespace}/configmaps/remote`;

const pki = "/etc/kubernetes/pki";
const command = [
  "kube-apiserver",
  "--etcd-servers=https://192.0.2.9:2379",
  `--client-ca-file=${pki}/ca.crt`,
  `--tls-cert-file=${pki}/apiserver.crt`,
  `--tls-private-key-file=${pki}/apiserver.key`,
  `--requestheader-client-ca-file=${pki}/front-proxy-ca.crt`,
  `--proxy-client-cert-file=${pki}/front-proxy-client.crt`,
  `--proxy-client-key-file=${pki}/front-proxy-client.key`,
  `--kubelet-client-certificate=${pki}/apiserver-kubelet-client.crt`,
  `--kubelet-client-key=${pki}/apiserver-kubelet-client.key`,
];

/** Creates the cluster. `clients` names the workloads that mount the kubeconfig. */
export function hostedMesh(clients: readonly string[] = []): MemoryCluster {
  const cluster = memoryCluster();
  const [ca, frontProxy] = [newAuthority("kubernetes"), newAuthority("front-proxy-ca", 2)];
  const admin = newLeaf("kubernetes-admin", ca, 14);
  const pairs = {
    ca,
    "front-proxy-ca": frontProxy,
    apiserver: newLeaf("kube-apiserver", ca, 11),
    "apiserver-kubelet-client": newLeaf("kube-apiserver-kubelet-client", ca, 12),
    "front-proxy-client": newLeaf("front-proxy-client", frontProxy, 13),
  };
  const files = Object.entries(pairs).flatMap(([name, { der, key }]) => [
    [`${name}.crt`, encodePem("CERTIFICATE", der)] as const,
    [`${name}.key`, keyPem(key)] as const,
  ]);
  const login = kubeconfig(admin.der, admin.key);
  const put = (path: string, object: object): void => {
    const metadata = { name: path.slice(path.lastIndexOf("/") + 1), resourceVersion: "0" };
    cluster.objects.set(path, { metadata, ...object });
  };
  const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");
  put(kubeCerts, { data: Object.fromEntries(files.map(([name, bytes]) => [name, base64(bytes)])) });
  put(adminKubeconfig, { data: { config: base64(login) } });
  put(copiedKubeconfig, { data: { toy: Buffer.from(login).toString(), note: "no kubeconfig" } });
  put("/apis/apps/v1/namespaces/istio-system/deployments/toy-hosted-apiserver", {
    spec: {
      template: {
        spec: {
          volumes: [{ name: "certs", secret: { secretName: "toy-kube-certs" } }],
          containers: [
            { name: "api", image: "api:v1.20.2", command, volumeMounts: [{ name: "certs", mountPath: pki }] },
          ],
        },
      },
    },
  });
  for (const client of clients)
    put(`/apis/apps/v1/namespaces/istio-system/deployments/${client}`, {
      spec: { template: { spec: podMounting("toy-apiserver-admin-kubeconfig") } },
    });
  return cluster;
}

export function podMounting(secretName: string): object {
  const volumeMounts = [{ name: "mounted", mountPath: "/etc/mounted" }];
  return {
    volumes: [{ name: "mounted", secret: { secretName } }],
    containers: [{ name: "main", image: "client:v1", command: ["client"], volumeMounts }],
  };
}
