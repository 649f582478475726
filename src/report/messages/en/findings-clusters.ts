// English: findings about the nodes of a cluster.
import { messageForCode } from "../../message-for-code.ts";
import { saidError } from "../said-error.ts";
import { serveEn } from "../quorum.ts";
import type { FindingMessages, FindingView } from "../types.ts";
import { errors } from "./errors.ts";
import { namedClusterEn } from "../named-cluster.ts";

/** Returns the reason why a node could not be reached. */
export function reasonOf({ params: { error } }: FindingView<"node-unreachable">): string {
  return saidError(error, errors);
}

export const findingsClusters = {
  "named-cluster": ({ params }) => namedClusterEn.sentence(params),
  "node-unreachable": ({ params: { reach, where, roles, error } }) =>
    `failed to connect to or read the node (${reach === "local" ? "this machine" : `${reach} ${where}`}): ${saidError(error, errors)}; the node's certificates were not checked and cannot be renewed` +
    (roles.includes("etcd") ? "; its etcd member does not count toward the quorum" : ""),
  "authority-differs-between-nodes": ({ params: { path, others } }) =>
    `${path} differs from the CA on ${others.join(", ")}: these nodes reject each other's certificates`,
  "old-authority-trusted": ({ params: { subject } }) =>
    `this worker still trusts the old CA ${subject}, which the control plane does not trust; if a key rotation revoked that CA, the kubelet may still accept its certificates`,
  "etcd-cluster-unwell": ({ params: { objections } }) =>
    `the etcd cluster is unhealthy: ${objections.map((one) => messageForCode(one, serveEn)).join("; ")}`,
} satisfies FindingMessages<
  | "named-cluster"
  | "node-unreachable"
  | "authority-differs-between-nodes"
  | "old-authority-trusted"
  | "etcd-cluster-unwell"
>;
