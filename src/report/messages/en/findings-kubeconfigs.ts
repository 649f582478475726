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
    `current-context of ${params.path} is none of its contexts: kubectl, and every process that starts with this file, finds neither server nor user`,
  "kubeconfig-of-older-cluster": ({ params }) =>
    `${params.path} was left by an earlier cluster: its CA and its client certificate are not of this one, and kubectl fails with it`,
  "kubelet-client-no-link": ({ params }) =>
    `${params.path} is a file where the kubelet expects its own link: it never renews this certificate`,
  "server-has-moved": ({ params }) =>
    `${params.path} dials ${params.former}, an address that this node had; its API server is at ${params.now}`,
  "authority-is-intermediate": ({ params, name }) =>
    `the key of CA ${name} belongs to an intermediate, ${params.subject}, whose certificate stands in ${params.path}; renewals are signed by it and carry it`,
} satisfies FindingMessages<Codes>;
