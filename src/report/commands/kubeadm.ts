// Builds the kubeadm commands that recreate a missing certificate or kubeconfig.
import { shellQuote } from "../shell.ts";

const certificates: ReadonlySet<string> = new Set([
  "apiserver",
  "apiserver-etcd-client",
  "apiserver-kubelet-client",
  "etcd-healthcheck-client",
  "etcd-peer",
  "etcd-server",
  "front-proxy-client",
]);
const kubeconfigs: ReadonlySet<string> = new Set([
  "admin",
  "controller-manager",
  "kubelet",
  "scheduler",
  "super-admin",
]);

/**
 * Returns the `kubeadm init phase` command that creates the named certificate or kubeconfig, or null if kubeadm has none. Source:
 * cmd/kubeadm/app/cmd/phases/init/{certs,kubeconfig}.go.
 */
export function kubeadmPhase(name: string): string | null {
  if (certificates.has(name)) return `kubeadm init phase certs ${name} --config FILE`;
  const base = name.replace(/\.conf$/, "");
  return base !== name && kubeconfigs.has(base)
    ? `kubeadm init phase kubeconfig ${base} --config FILE`
    : null;
}

/**
 * Returns the command that creates `kubelet-NODE.conf`, a kubeconfig for the kubelet of `node`.
 * The API server address comes from the kubeadm-config ConfigMap.
 * The file name avoids overwriting the kubelet.conf of the control-plane node that runs the command.
 */
export function kubeletKubeconfigCommand(node: string): string {
  const [config, output] = [`kubeadm-for-${node}.yaml`, `kubelet-${node}.conf`].map(shellQuote);
  return [
    `kubectl --kubeconfig /etc/kubernetes/admin.conf -n kube-system get cm kubeadm-config -o 'jsonpath={.data.ClusterConfiguration}' > ${config}`,
    `kubeadm kubeconfig user --config ${config} --org system:nodes --client-name ${shellQuote(`system:node:${node.toLowerCase()}`)} > ${output}`,
  ].join(" && ");
}

/** Returns the command that writes `discovery.conf` for `kubeadm join`: the cluster of `kubectl`, with a new bootstrap token. */
export function discoveryFileCommand(kubectl: string): string {
  const config = "kubectl --kubeconfig discovery.conf config";
  return [
    "install -m 600 /dev/null discovery.conf",
    `${kubectl} config view --minify --flatten > discovery.conf`,
    `${config} unset users`,
    "token=$(kubeadm token create)",
    `${config} set-credentials join --token "$token"`,
    `${config} set-context --current --user join`,
  ].join(" && ");
}

export const printJoinCommand = "kubeadm token create --print-join-command";
