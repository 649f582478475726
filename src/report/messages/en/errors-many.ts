// English: errors of runs over several nodes.
import type { ErrorParams } from "../../../core/model/errors.ts";
import type { NodeFailureOutcome } from "../../../core/model/faults.ts";
import type { Worded } from "../../display-data.ts";
import { messageForCode } from "../../message-for-code.ts";
import { formatDate } from "../../time.ts";
import { objectionsEn } from "../quorum.ts";
import { silentEn } from "../readiness.ts";
import type { ErrorMessages } from "../types.ts";

const outcomes: Readonly<Record<NodeFailureOutcome, string>> = {
  untouched: "the node was not changed",
  "rolled-back": "only this node's files were restored",
  left: "the node was not rolled back, because its old certificates have expired",
  kept: "the node was not rolled back, because it needs the replacement of a lost key",
  stuck: "the rollback of this node also failed",
};

function failure({
  node,
  reason,
  outcome,
}: Worded<ErrorParams["workers-failed"]>["failures"][number]): string {
  return `${node} (${reason}; ${outcomes[outcome]})`;
}

/** Describes which cluster a run belongs to, and where it was started. */
function whose({ cluster, node, user, host, startedAt }: ErrorParams["run-unfinished-elsewhere"]): string {
  const on = node === "" ? "" : ` on ${node}`;
  const of = cluster === "" ? `of a single node${on}` : `of cluster ${cluster}${on}`;
  return `${of}, started by ${user}@${host} on ${formatDate(startedAt)},`;
}

export const errorsMany = {
  "gate-refused": (p) =>
    `etcd is not healthy enough to update node ${p.node}: ${p.objections.map((o) => messageForCode(o, objectionsEn)).join("; ")}`,
  "node-failed": (p) =>
    `the run failed on ${p.node}${p.step === "" ? "" : ` (step ${p.step})`}; ${outcomes[p.outcome]}${p.done.length === 0 ? "" : `; updated and verified: ${p.done.join(", ")}`}`,
  "run-lacks-quorum": (p) =>
    `run ${p.run} cannot finish: to reach quorum, etcd needs members that are not in the run's plan (${p.members})`,
  "nodes-not-ready": (p) =>
    p.problem === ""
      ? `${p.ready} of ${p.of} nodes are Ready, but ${p.needed} are required to continue${p.silent.length === 0 ? "" : `; waiting for: ${silentEn(p.silent)}`}`
      : `failed to get the node status from any API server: ${p.problem}`,
  "workers-failed": (p) =>
    `the run failed on ${p.failures.length} of ${p.of} workers: ${p.failures.map(failure).join("; ")}${p.left.length === 0 ? "; all other workers were updated" : `; not started: ${p.left.join(", ")}`}`,
  "run-unfinished-elsewhere": (p) =>
    `run ${p.run} ${whose(p)} is not finished: the replacement files that it prepared are still on the node and must not be changed`,
} satisfies Partial<ErrorMessages>;
