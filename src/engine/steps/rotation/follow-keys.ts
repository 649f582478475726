// Step kind `follow-keys`: makes the API agree with the keys on the nodes, and tests the running processes. Each task reads the
// cluster first, so that it can be repeated.
import { listPodDependants } from "../../../core/checks/key-rotation/api-workloads.ts";
import { decodeReason } from "../../../core/model/decode-reason.ts";
import { AppError } from "../../../core/model/errors.ts";
import type { FollowKeysStep } from "../../../core/model/plan/stage.ts";
import { currentRunView, type RunContext } from "../../run/run-context.ts";
import { currentApi } from "../api/current-api.ts";
import { nothingToUndo, type StepHandler } from "../step-handler.ts";
import { type KeyContext, storeTimeline } from "./key-context.ts";
import { updateOtherCopies } from "./other-copies.ts";
import { restartStepPrefix } from "./plan-key-stage.ts";
import { awaitPublished } from "./published.ts";
import { readPodSurvey } from "./read-api.ts";
import { updateAuthentication, updateClusterInfo } from "./system-bundles.ts";

const tasks: Readonly<Record<FollowKeysStep["task"], (context: KeyContext) => Promise<void>>> = {
  "update-authentication": updateAuthentication,
  "update-copies": updateOtherCopies,
  "update-cluster-info": updateClusterInfo,
  "await-published": awaitPublished,
  "verify-restarts": verifyRestarts,
  "remove-timeline": removeTimeline,
  "verify-listeners": ({ keys }) => keys.testListeners(),
};

/** A rollback runs the same steps for the restored files, because the API must trust a key for as long as any server uses it. */
export const followKeysHandler: StepHandler<FollowKeysStep> = {
  changesLive: true,
  apply: followKeys,
  recover: followKeys,
  prepareUndo: nothingToUndo,
};

async function followKeys(context: RunContext, steps: readonly FollowKeysStep[]): Promise<void> {
  const keys = await context.readKeys();
  if (keys === null) throw new TypeError("the stage should have been skipped");
  for (const { id, task } of steps) {
    await tasks[task]({ ...context, keys });
    await context.journal.append({ type: "proof", step: id, sha256: "done" });
  }
}

/** Stops before the next group of workloads, whose new pods may need the failed one. */
async function verifyRestarts(context: KeyContext): Promise<void> {
  for (const [id, { skipReason }] of currentRunView(context).steps) {
    const what = id.slice(restartStepPrefix.length);
    if (skipReason !== null && !context.keys.policy.ignored.includes(what))
      throw new AppError("rotation-refused", { why: "api", what, reason: decodeReason(skipReason) });
  }
}

/** With `--revoke-now`, the timeline is kept after `distrust` to identify the pods that still need the cross-signed certificate. */
async function removeTimeline(context: KeyContext): Promise<void> {
  const { policy } = context.keys;
  if (policy.record.revokesNow && policy.states.some(({ trustsNew }) => trustsNew)) {
    const dependants = listPodDependants(await readPodSurvey(currentApi(context), policy), policy);
    if (dependants.some(({ name }) => !policy.ignored.includes(name))) return;
  }
  await storeTimeline(context, null);
}
