// English: findings about runs that are interrupted, in progress or unreadable.
import type { FindingParams } from "../../../core/model/finding.ts";
import { formatDate } from "../../time.ts";
import { saidError } from "../said-error.ts";
import type { FindingMessages } from "../types.ts";
import { errors } from "./errors.ts";

type Codes = "run-unfinished" | "run-locked" | "runs-unreadable" | "journal-unreadable";

/** Names a run as `run R`, and adds its owner if it does not belong to this cluster. */
function named({ run, own, cluster }: FindingParams["run-unfinished"], node: string): string {
  if (cluster) {
    const { name, user, host, startedAt } = cluster;
    return `run ${run} of cluster ${name}, begun by ${user} on ${host} at ${formatDate(startedAt)},`;
  }
  return own === undefined ? `run ${run}` : `run ${run} of ${node} itself (not of the cluster)`;
}

function holderOf({ what, holder, host, pid, sinceAt }: FindingParams["run-locked"]): string {
  return `${what} by ${holder} on ${host} (pid ${pid}) since ${formatDate(sinceAt)}`;
}

export const findingsRuns = {
  "run-unfinished": ({ params, node }) =>
    params.hasStuckWorkers
      ? `${named(params, node)} is not finished: its workers failed, also when it was resumed`
      : `${named(params, node)} was cut off${params.isUntouched ? " before it changed anything" : ": some files may be new, others old"}`,
  "run-locked": ({ params, node }) =>
    ({
      alive: `${named(params, node)} is at work now: ${holderOf(params)}`,
      heard: `${named(params, node)} is at work now, as its lock says: ${holderOf(params)}, last heard of ${formatDate(params.heardAt)}`,
      silent: `${named(params, node)} is open, and whether it was cut off cannot be seen from here: its lock is held (${holderOf(params)}), and nothing was heard of it since ${formatDate(params.heardAt)}`,
    })[params.life],
  "runs-unreadable": ({ params: { error } }) =>
    `the run records here cannot be read, so it is unknown whether a run was interrupted: ${saidError(error, errors)}`,
  "journal-unreadable": ({ params, node }) =>
    `what ${named(params, node)} has done is not known for certain: ${saidError(params.error, errors)}` +
    (params.isEnded ? "; other copies of its journal say that it has ended" : ""),
} satisfies FindingMessages<Codes>;
