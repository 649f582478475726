// The table of step handlers. To add a step kind, add it to `Step` in core/model/plan/plan.ts, write its `StepHandler` in this
// directory, and add a row here. The compiler requires the row.
//
// A kind that waits or restarts must journal its own intent and effect, so that `recover` can tell what was started (a stopped
// member is started first). Nodes are part of a step's addresses; a kind that needs one connection per node groups its own steps.
import type { AnyStep } from "../../core/model/plan/plan.ts";
import { restartWorkload } from "./api/restart-workload.ts";
import { updateObject } from "./api/update-object.ts";
import { archive } from "./files/archive.ts";
import { backUp } from "./files/back-up.ts";
import { install } from "./files/install.ts";
import { issue } from "./files/issue.ts";
import { removePendingKeyHandler } from "./files/remove-pending-key.ts";
import { removeHandler } from "./files/remove.ts";
import { reuseCertificateHandler } from "./files/reuse-certificate.ts";
import { snapshot } from "./files/snapshot.ts";
import { stage } from "./files/stage.ts";
import { swap } from "./files/swap.ts";
import { verifyStoredHandler } from "./files/verify-stored.ts";
import { gate } from "./processes/gate.ts";
import { ready } from "./processes/ready.ts";
import { restartHandler } from "./processes/restart.ts";
import { verifyLiveHandler } from "./processes/verify-live.ts";
import type { StepHandler } from "./step-handler.ts";

/** A kind that a renewal does not use is loaded on demand. */
type Entry<S extends AnyStep> = StepHandler<S> | (() => Promise<StepHandler<S>>);
type Handlers = { readonly [K in AnyStep["kind"]]: Entry<Extract<AnyStep, { kind: K }>> };

const handlers: Handlers = {
  snapshot,
  issue,
  install,
  take: reuseCertificateHandler,
  "back-up": backUp,
  archive,
  stage,
  swap,
  remove: removeHandler,
  prove: verifyStoredHandler,
  forget: removePendingKeyHandler,
  bounce: restartHandler,
  gate,
  ready,
  "prove-live": verifyLiveHandler,
  "issue-serving": async () => (await import("./repair/issue-serving.ts")).issueServingHandler,
  "edit-object": async () => (await import("./repair/edit-object.ts")).editObjectHandler,
  "reload-backend": async () => (await import("./repair/reload-backend.ts")).reloadBackendHandler,
  "verify-backend": async () => (await import("./repair/verify-backend.ts")).verifyBackendHandler,
  "approve-csr": async () => (await import("./repair/approve-csr.ts")).approveCsrHandler,
  drain: async () => (await import("./reconfigure/drain.ts")).drainHandler,
  "update-members": async () => (await import("./reconfigure/update-members.ts")).updateMembersHandler,
  "edit-config": async () => (await import("./reconfigure/edit-config.ts")).editConfigHandler,
  "restart-proxy": async () => (await import("./reconfigure/restart-proxy.ts")).restartProxyHandler,
  "await-kubelet": async () => (await import("./reconfigure/await-kubelet.ts")).awaitKubeletHandler,
  "update-object": updateObject,
  "restart-workload": restartWorkload,
  "follow-keys": async () => (await import("./rotation/follow-keys.ts")).followKeysHandler,
};

/**
 * Returns true if a step kind is allowed in a saved plan. Returns false for kinds from a later Perennial version, and for steps
 * that change Kubernetes API objects, which are only planned during the run.
 */
export function isKnownKind(kind: string): boolean {
  return (
    Object.hasOwn(handlers, kind) && !["update-object", "restart-workload", "follow-keys"].includes(kind)
  );
}

/** Returns the handler for a step kind. The handler must only be given steps of that kind. */
export async function loadStepHandler(kind: AnyStep["kind"]): Promise<StepHandler> {
  // The table pairs each kind with its own step type, which the union of handlers cannot express.
  const entry: Entry<AnyStep> = handlers[kind];
  return typeof entry === "function" ? entry() : entry;
}
