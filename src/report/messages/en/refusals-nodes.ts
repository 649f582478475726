// English: the reasons for refusing a plan that concern its nodes.
import { type Refusal, type RefusalCode, refusedNames } from "../../../core/model/refusal.ts";
import { saidError } from "../said-error.ts";
import type { RefusalMessages } from "../types.ts";
import { errors } from "./errors.ts";

type Codes = Extract<
  RefusalCode,
  | "outage-not-accepted"
  | "node-unreachable"
  | "quorum-out-of-reach"
  | "members-missing"
  | "manifest-missing"
  | "other-node"
  | "shared-file-wrong"
>;

const names = (refusal: Refusal): string => refusedNames(refusal).join(", ");

export const refusalsNodes: Pick<RefusalMessages, Codes> = {
  "outage-not-accepted": (r) =>
    `restarting ${names(r)} takes etcd's quorum away (${r.needed} of ${r.voters} voters are needed): the API does not answer meanwhile`,
  "node-unreachable": (r) => {
    const { reason, error } = r;
    const cause = error === undefined ? reason : saidError(error, errors);
    // This error names the node itself.
    return error?.code === "host-unreachable" || error?.code === "ssh-missing"
      ? cause
      : `${names(r)} cannot be reached: ${cause}`;
  },
  "quorum-out-of-reach": (r) =>
    `etcd answers again only with ${r.needed} of ${r.voters} members, and ${names(r)} cannot be reached: renewing ${r.coveredNodes.join(", ")} alone brings nothing back`,
  "members-missing": (r) =>
    `etcd needs ${r.needed} of ${r.voters} members for a quorum, and this plan covers only ${r.coveredNodes.join(", ")}; these members are down or have expired certificates: ${names(r)}`,
  "manifest-missing": (r) =>
    `${names(r)} has no ${r.path}, and the file is in none of the usual places: without ${r.component} the API server there does not come back`,
  "shared-file-wrong": (r) =>
    `${r.path} on ${names(r)} is missing or is not the one that the rest of the cluster uses; copy it from another node before the renewal`,
  "other-node": (r) =>
    `${names(r)} belongs to another node (${r.node}); certificates with a node's names are made on that node`,
};
