// The schema of the overview of all clusters.
import * as v from "valibot";
import { pendingChangeSchema } from "./approvals.ts";
import {
  clusterStatusSchema,
  count,
  describe,
  legacyStatusSchema,
  optionalText,
  optionalTimestamp,
  text,
  texts,
  timestamp,
} from "./common.ts";
import { operationRequestSchema } from "./operation.ts";

export const expiryMarkSchema = describe(
  v.object({
    at: timestamp("The first expiry on this day."),
    kind: describe(v.picklist(["leaf", "authority"]), "Whether leaf certificates or CAs expire."),
    count: count("The number of certificates that expire."),
    renewsAt: optionalTimestamp("When they are renewed automatically; null if a user has to approve."),
  }),
  "A day on which certificates of a cluster expire.",
);

export const clusterActionSchema = describe(
  v.variant("kind", [
    v.object({
      kind: v.literal("plan"),
      plan: optionalText("The id of the plan to review; null if it has to be created first."),
    }),
    v.object({ kind: v.literal("watch"), run: text("The id of the run in progress.") }),
    v.object({
      kind: v.literal("resume"),
      run: optionalText("The id of the interrupted run; null if it was started from the command line."),
    }),
    describe(v.object({ kind: v.literal("look") }), "Scan the cluster again."),
  ]),
  "The recommended next step for a cluster.",
);

export const clusterRowSchema = describe(
  v.object({
    id: text("The name of the cluster file without its extension."),
    kind: text("The title of the cluster's profile, such as kubeadm."),
    labels: describe(v.record(v.string(), v.string()), "The labels in the cluster file."),
    standing: legacyStatusSchema,
    status: clusterStatusSchema,
    isPartlyChecked: v.exactOptional(
      describe(
        v.literal(true),
        "Set if the scan found no problem, but could not check everything. `status` is then `unreachable` if that needs attention, and otherwise `healthy`.",
      ),
    ),
    isCritical: v.exactOptional(
      describe(
        v.literal(true),
        "Set if the control plane works, but there is a critical problem inside the cluster, such as a webhook that rejects requests.",
      ),
    ),
    effect: text("The effect on the cluster, in one sentence."),
    note: text("The cause of the effect or the state of its plan, in brief; may be empty."),
    headline: text("The reason for the status, in one sentence."),
    detail: text("The consequence or further explanation; may be empty."),
    command: optionalText(
      "The command for the next step; null if it would bypass a rejection or a second approver.",
    ),
    action: v.nullable(clusterActionSchema),
    operation: v.exactOptional(
      describe(
        v.object({
          request: operationRequestSchema,
          plan: optionalText("The id of its open plan; null if it has to be created first."),
        }),
        "A repair or CSR approval that is more urgent than `action`.",
      ),
    ),
    pending: v.exactOptional(v.array(pendingChangeSchema)),
    marks: describe(v.array(expiryMarkSchema), "The expiry dates, earliest first."),
    readAt: optionalTimestamp("The time of the last successful scan; null before the first."),
    failures: v.exactOptional(
      count("The number of failed or interrupted runs since the last successful one; absent if none."),
    ),
    since: timestamp("When the cluster entered this status."),
  }),
  "The summary of a cluster.",
);

export const overviewSchema = describe(
  v.object({
    at: timestamp("When the overview was created."),
    headline: text("The state of all clusters, in one sentence."),
    lead: text("The next expiry, or how to add the first cluster."),
    clusters: describe(v.array(clusterRowSchema), "The clusters, most urgent first."),
    folder: text("The directory of the cluster files."),
    firstCommand: text("The command that creates a cluster file."),
    counts: v.object({
      plans: count("The number of plans that are waiting for approval."),
      runs: count("The number of runs in progress."),
    }),
    problems: texts("The problems of the daemon itself, such as a database outage."),
    pausedBy: texts("The clusters whose failed automatic runs pause the automatic renewals of all others."),
  }),
  "The status of all clusters that the user may see.",
);
