// Step kind `approve-csr`: reviews the CSR of a kubelet again, approves it, and waits for the certificate.
import type { CsrFacts } from "../../../core/checks/in-cluster/facts.ts";
import type { ApproveCsrStep } from "../../../core/model/plan/repair.ts";
import { makeReason, type Reason } from "../../../core/model/reason.ts";
import { csrRef, passesReview, readCsrState } from "../../../core/plan/repair/csr-state.ts";
import { listRepairSteps } from "../../../core/plan/repair/to-plan.ts";
import { poll } from "../../ports/poll.ts";
import { checkSignal, type RunContext } from "../../run/run-context.ts";
import { currentApi } from "../api/current-api.ts";
import { isBegun } from "../api/object-backups.ts";
import { maxAttempts } from "../api/write-objects.ts";
import { nothingToUndo, type PreparedUndo } from "../step-handler.ts";
import { findRecord, isDone, report, stepFailed, readObject } from "./repair-context.ts";
import { defineRepairStep } from "./repair-step.ts";

export const approveCsrHandler = defineRepairStep<ApproveCsrStep>({
  changesLive: true,
  apply: approveCsrs,
  prepareUndo,
  // A failed approval is no sign that the edits before it are wrong. An unattended run has no edits, and would block
  // all renewals if it stayed open. Its rollback only closes it.
  vetoesRollback: (context) =>
    context.plan.repair?.isUnattended !== true &&
    listRepairSteps(context.plan).find((step) => !isDone(context, step))?.kind === "approve-csr",
});

const signingSeconds = 60;
/** A review lists all nodes and Services, which is too much to repeat for each of hundreds of CSRs. */
const maxFactsAgeMs = 10_000;

/**
 * Approves CSRs. One that may no longer be approved does not hold up the others: it is recorded as skipped, and the first such
 * failure is thrown at the end. A resumed run does not try it again.
 */
async function approveCsrs(context: RunContext, steps: readonly ApproveCsrStep[]): Promise<void> {
  const api = currentApi(context);
  // Permits the automatic rollback, also if the approvals were made before a crash.
  if (context.plan.repair?.isUnattended) context.memory.liveTouched = true;
  let cached: { readonly facts: CsrFacts; readonly at: number } | null = null;
  const readFacts = async (): Promise<CsrFacts> => {
    const at = api.timer.elapsedMs();
    if (cached === null || at - cached.at > maxFactsAgeMs) cached = { facts: await api.readCsrs(), at };
    return cached.facts;
  };
  const failures: Error[] = [];
  for (const step of steps) {
    if (isDone(context, step) || findRecord(context, step)?.skipReason != null) continue;
    checkSignal(context);
    const reason = (await approve(context, step, readFacts)) ?? (await awaitCertificate(context, step));
    if (reason === null) {
      await context.journal.append({ type: "effect", step: step.id, sha256: "issued" });
      report(context, { what: "approved", csr: step.name, node: step.node });
    } else {
      await context.journal.append({ type: "left", step: step.id, reason: String(reason) });
      failures.push(stepFailed(step, reason));
    }
    context.emit({ type: "step-done", phase: "repair", step, changed: reason === null });
  }
  if (failures[0] !== undefined) throw failures[0];
}

/** Returns the reason if the CSR must not be approved. Does nothing if it is no longer pending. */
async function approve(
  context: RunContext,
  step: ApproveCsrStep,
  readFacts: () => Promise<CsrFacts>,
): Promise<Reason | null> {
  const { ports, journal, lock } = context;
  const api = currentApi(context);
  for (let attempt = 0; attempt <= maxAttempts; attempt++) {
    const csr = await readObject(context, csrRef(step));
    if (csr === null || readCsrState(step, csr) !== "pending") return null;
    if (!passesReview(step, await readFacts())) return makeReason("csr-review-failed", { name: step.name });
    await journal.append({ type: "intent", step: step.id });
    await lock.fence();
    if (await api.decideCsr(csr, "Approved")) await ports.failpoints.hit("repair.after-approval");
  }
  return makeReason("object-changed", { name: step.name });
}

/** @throws AppError `step-failed` if the signer does not respond, which would also be true for the remaining CSRs */
async function awaitCertificate(context: RunContext, step: ApproveCsrStep): Promise<Reason | null> {
  const { last: state } = await poll(
    async () => readCsrState(step, await readObject(context, csrRef(step))),
    {
      waitingFor: { kind: "signature", subject: step.name },
      timer: currentApi(context).timer,
      signal: context.signal,
      timeoutMs: signingSeconds * 1000,
      intervalMs: 200,
      until: (found) => found !== "approved",
    },
  );
  if (state === "approved") throw stepFailed(step, makeReason("csr-not-signed", { name: step.name }));
  return state === "issued" ? null : makeReason("csr-denied", { name: step.name });
}

/** An approval cannot be withdrawn, so a rollback only reports it. */
async function prepareUndo(context: RunContext, steps: readonly ApproveCsrStep[]): Promise<PreparedUndo> {
  const inOrder = steps
    .filter((step) => isBegun(context, step) || isDone(context, step))
    .map(({ id, name, node }) => ({
      at: id,
      run: async () => report(context, { what: "approval-kept", csr: name, node }),
    }));
  return { ...(await nothingToUndo()), inOrder };
}
