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
  untouched: "nothing was changed there yet",
  "rolled-back": "it was taken back alone",
  left: "it is left as it is, since its old certificates have expired",
  stuck: "it could not be taken back either",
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
  const of = cluster === "" ? `of the node's own${on}` : `of cluster ${cluster}${on}`;
  return `${of}, begun by ${user}@${host} on ${formatDate(startedAt)},`;
}

export const errorsMany = {
  "gate-refused": (p) =>
    `etcd is not healthy enough to continue with ${p.node}: ${p.objections.map((o) => messageForCode(o, objectionsEn)).join("; ")}`,
  "node-failed": (p) =>
    `${p.node} did not come through${p.step === "" ? "" : ` (step ${p.step})`}; ${outcomes[p.outcome]}${p.done.length === 0 ? "" : `; done and proved: ${p.done.join(", ")}`}`,
  "run-lacks-quorum": (p) =>
    `run ${p.run} cannot finish: etcd has no quorum without members that its plan does not include (${p.members})`,
  "nodes-not-ready": (p) =>
    p.problem === ""
      ? `${p.ready} of ${p.of} nodes report to the API server, ${p.needed} are needed to go on${p.silent.length === 0 ? "" : `; not yet: ${silentEn(p.silent)}`}`
      : `no API server could be asked which nodes report: ${p.problem}`,
  "workers-failed": (p) =>
    `${p.failures.length} of ${p.of} workers did not come through: ${p.failures.map(failure).join("; ")}${p.left.length === 0 ? "; all others are done" : `; not begun: ${p.left.join(", ")}`}`,
  "run-unfinished-elsewhere": (p) =>
    `run ${p.run} ${whose(p)} is not finished: its files lie beside the live ones and must not be disturbed`,
} satisfies Partial<ErrorMessages>;
