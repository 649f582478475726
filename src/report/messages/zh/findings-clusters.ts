// Chinese: findings about the nodes of a cluster.
import type { findingsClusters as english } from "../en/findings-clusters.ts";
import { messageForCode } from "../../message-for-code.ts";
import { saidError } from "../said-error.ts";
import { serveZh } from "../quorum.ts";
import type { FindingView } from "../types.ts";
import { errors } from "./errors.ts";
import { namedClusterZh } from "../named-cluster.ts";

/** Returns the reason why a node could not be reached. */
export function reasonOf({ params: { error } }: FindingView<"node-unreachable">): string {
  return saidError(error, errors);
}

export const findingsClusters: typeof english = {
  "named-cluster": ({ params }) => namedClusterZh.sentence(params),
  "node-unreachable": ({ params: { reach, where, roles, error } }) =>
    `无法连接或读取该节点（${reach === "local" ? "本机" : `${reach} ${where}`}）：${saidError(error, errors)}；其证书未经检查，也无法续期` +
    (roles.includes("etcd") ? "；其 etcd 成员不计入法定人数" : ""),
  "authority-differs-between-nodes": ({ params: { path, others } }) =>
    `${path} 与 ${others.join("、")} 上的 CA 不同：一方签发的证书会被另一方拒绝`,
  "old-authority-trusted": ({ params: { subject } }) =>
    `该工作节点仍信任旧 CA ${subject}，而控制平面不信任它；如果该 CA 已被密钥轮换吊销，kubelet 可能仍会接受它签发的证书`,
  "etcd-cluster-unwell": ({ params: { objections } }) =>
    `etcd 集群不健康：${objections.map((one) => messageForCode(one, serveZh)).join("；")}`,
};
