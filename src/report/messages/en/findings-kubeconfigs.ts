// English: findings about kubeconfig targets, the kubelet's certificate symlink, and intermediate CAs.
import type { FindingMessages } from "../types.ts";

type Codes =
  | "context-missing"
  | "kubeconfig-of-older-cluster"
  | "kubelet-client-no-link"
  | "server-has-moved"
  | "authority-is-intermediate";

export const findingsKubeconfigs = {
  "context-missing": ({ params }) =>
    `current-context of ${params.path} does not match any of its contexts: kubectl and other clients cannot find a server or user in this file`,
  "kubeconfig-of-older-cluster": ({ params }) =>
    `${params.path} is from a previous cluster: its CA and client certificate do not belong to this cluster, so kubectl cannot connect with this kubeconfig`,
  "kubelet-client-no-link": ({ params }) =>
    `${params.path} is a regular file, but the kubelet expects a symlink: the kubelet will not rotate this certificate`,
  "server-has-moved": ({ params }) =>
    `${params.path} points to ${params.former}, a previous address of this node; the API server is now at ${params.now}`,
  "authority-is-intermediate": ({ params, name }) =>
    `the key of CA ${name} belongs to the intermediate CA ${params.subject} in ${params.path}; renewed certificates are signed by the intermediate CA and include its certificate in their chain`,
} satisfies FindingMessages<Codes>;
