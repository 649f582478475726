// The explanations of why the Kubernetes API has not reached the state of a key rotation.
export const rotationApiReasons = [
  "another client keeps changing it",
  "kube-controller-manager has not signed it",
  "kube-controller-manager has not published the trusted CAs",
  "no API server has added the trusted CA",
  "an API server keeps adding the removed CA",
  "no node has a usable admin kubeconfig",
] as const;
