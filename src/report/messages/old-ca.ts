// English and Chinese: the places that still have the old cluster CA certificate after a renewal.
import { formatDate, formatDateIso } from "../time.ts";
import type { FindingMessages } from "./types.ts";

type OldCaMessages = FindingMessages<"cluster-info-old-ca" | "pods-old-ca">;

export const oldCaFindingsEn: OldCaMessages = {
  "cluster-info-old-ca": ({ params: { notAfter }, at }) =>
    `the ConfigMap cluster-info in kube-public contains the old CA certificate${notAfter < at ? `, which expired on ${formatDate(notAfter)}: kubeadm join fails` : `: kubeadm join will fail from ${formatDate(notAfter)}`}`,
  "pods-old-ca": ({ params: { pods, notAfter, isRotating }, at }) => {
    if (isRotating)
      return `${pods === 1 ? "1 running pod" : `${pods} running pods`} started before the key rotation and may trust only the old cluster CA: such pods cannot connect to an API server that uses the new CA, unless it sends the cross-signed certificate`;
    const when =
      notAfter === null
        ? "once the old certificate has expired"
        : `${notAfter < at ? "because the old certificate expired" : "once the old certificate expires"} on ${formatDate(notAfter)}`;
    return `${pods === 1 ? "1 running pod mounts" : `${pods} running pods mount`} the cluster CA and started before the CA was renewed: pods that loaded the CA certificate at startup cannot connect to the API server ${when}`;
  },
};

export const oldCaFindingsZh: OldCaMessages = {
  "cluster-info-old-ca": ({ params: { notAfter }, at }) =>
    `kube-public 中的 ConfigMap cluster-info 仍是旧的 CA 证书${notAfter < at ? `，已于 ${formatDateIso(notAfter)} 过期：kubeadm join 会失败` : `：从 ${formatDateIso(notAfter)} 起 kubeadm join 将失败`}`,
  "pods-old-ca": ({ params: { pods, notAfter, isRotating } }) =>
    isRotating
      ? `${pods} 个运行中的 Pod 在密钥轮换之前启动，可能只信任旧的集群 CA：这类 Pod 无法连接使用新 CA 的 API 服务器，除非该服务器发送交叉签名证书`
      : `${pods} 个运行中的 Pod 挂载了集群 CA，且在 CA 续期之前启动：${notAfter === null ? "旧证书过期后" : `从 ${formatDateIso(notAfter)} 起`}，其中访问 API 的 Pod 无法连接 API`,
};

/** The last lines of a run that renewed the cluster CA. */
export const afterCaRenewalEn = {
  summary: (notAfter: number, hasExpired: boolean): string =>
    hasExpired
      ? `The cluster is not fully recovered yet. Running pods and the ConfigMap cluster-info still hold the old CA certificate, which expired on ${formatDate(notAfter)}: kube-proxy and other in-cluster clients cannot connect to the API server, changes to Services have no effect, and kubeadm join fails.`
      : `One step remains. Running pods and the ConfigMap cluster-info still hold the old CA certificate: from ${formatDate(notAfter)}, kube-proxy and other in-cluster clients will fail to connect to the API server, and kubeadm join will fail.`,
  renew: (command: string): string =>
    `Next, on the running cluster, update cluster-info and restart the affected pods: ${command}`,
  verify: (command: string): string => `Next, list the affected pods: ${command}`,
};

export const afterCaRenewalZh: typeof afterCaRenewalEn = {
  summary: (notAfter, hasExpired) =>
    hasExpired
      ? `集群尚未完全恢复。运行中的 Pod 和 ConfigMap cluster-info 仍持有已于 ${formatDateIso(notAfter)} 过期的旧 CA 证书：kube-proxy 等集群内客户端无法访问 API，Service 的变更不会生效，kubeadm join 会失败。`
      : `还剩一步。运行中的 Pod 和 ConfigMap cluster-info 仍持有旧的 CA 证书：从 ${formatDateIso(notAfter)} 起，kube-proxy 等集群内客户端将无法访问 API，kubeadm join 将失败。`,
  renew: (command) => `下一步，在运行中的集群上更新 cluster-info 并重启受影响的 Pod：${command}`,
  verify: (command) => `下一步，列出受影响的 Pod：${command}`,
};
