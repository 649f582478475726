// The set-up that named-credentials.test.ts and named-credentials.integration.test.ts share.
import { authorityIn, controlPlane } from "../support/control-plane.ts";
import { expiredClient, kubeconfigFor, put, putPair } from "../support/unlisted-leaves.ts";

export const kubeconfig = "opt/watch/watch.conf";
export const pair = ["opt/watch/client.crt", "opt/watch/client.key"] as const;
export const manifests = "etc/kubernetes/manifests";

/** Returns a control-plane node with an expired kubeconfig and an expired pair, which nothing names yet. */
export async function nodeWithCredentials(): Promise<string> {
  const root = await controlPlane();
  put(root, kubeconfig, kubeconfigFor(root, await expiredClient(authorityIn(root, "ca"))));
  putPair(root, pair, await expiredClient(authorityIn(root, "etcd/ca")));
  put(root, "opt/watch/config.yaml", "clientConnection: {kubeconfig: /in/watch.conf}\n");
  put(root, "opt/watch/env", `KUBECONFIG=/${kubeconfig}\n`);
  return root;
}

export function putPod(root: string, container: string, [inside, onNode] = ["/in", "/opt/watch"]): void {
  const text = `apiVersion: v1
kind: Pod
metadata: {name: watch, namespace: kube-system}
spec:
  containers:
  - name: kube-scheduler
    image: watch:1
    ${container}
    volumeMounts: [{name: c, mountPath: ${inside}}]
  volumes: [{name: c, hostPath: {path: ${onNode}}}]
`;
  put(root, `${manifests}/watch.yaml`, text);
}

export function putUnit(root: string, settings: string): void {
  put(root, "etc/systemd/system/watch.service", `[Service]\n${settings}\n`);
}
