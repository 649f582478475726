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
    `the node could not be reached or read (${reach === "local" ? "this machine" : `${reach} ${where}`}): ${saidError(error, errors)}; nothing is known of its certificates, and no plan can renew them` +
    (roles.includes("etcd") ? "; as an etcd member it counts as absent for the quorum" : ""),
  "authority-differs-between-nodes": ({ params: { path, others } }) =>
    `${path} is another authority than on ${others.join(", ")}: what the one signs is refused by the others`,
  "etcd-cluster-unwell": ({ params: { objections } }) =>
    `etcd's members do not make one healthy cluster: ${objections.map((one) => messageForCode(one, serveEn)).join("; ")}`,
} satisfies FindingMessages<
  "named-cluster" | "node-unreachable" | "authority-differs-between-nodes" | "etcd-cluster-unwell"
>;
