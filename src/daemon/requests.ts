// Implements the operations of the daemon that change something. Each is one transaction.
import { AppError } from "../core/model/errors.ts";
import { decodeError } from "../core/model/plan/decode-refusal.ts";
import type { OperationRequest } from "../core/model/plan/operation-request.ts";
import type { Clock } from "./clock.ts";
import type { UserRequest } from "./model/events.ts";
import { getPlanId } from "./model/plan-id.ts";
import { type ClusterRecord, findActiveRun, findOpenPlan } from "./model/records.ts";
import { createRunId } from "./model/run.ts";
import { planTimeoutMs } from "./policy/operations.ts";
import * as transitions from "./policy/requests.ts";
import { revokeApprovals, type RoleCheck } from "./policy/revocation.ts";
import { requestScan } from "./policy/scans.ts";
import type { Requests, Requester } from "./service.ts";
import type { FleetStore, FleetTransaction } from "./store/fleet-store.ts";
import { findPlan } from "./store/plans.ts";

export interface RequestsContext {
  readonly store: FleetStore;
  readonly clock: Clock;
  readonly random: () => number;
  readonly hasRole: RoleCheck;
  /** Aborted when the daemon stops. */
  readonly signal: AbortSignal;
}

/** Finds the cluster that a request is about, and the full id of the object that it names. */
type Locate = (
  transaction: FleetTransaction,
) => Promise<{ readonly record: ClusterRecord | undefined; readonly id: string }>;

interface Request {
  readonly locate: Locate;
  /** The kind of its history entry. Approvals and rejections have none, because the change of the plan produces theirs. */
  readonly audit: UserRequest | null;
  readonly operation?: OperationRequest;
  readonly change: (record: ClusterRecord, id: string, context: transitions.RequestContext) => ClusterRecord;
}

const byCluster =
  (id: string): Locate =>
  async ({ get }) => ({ id, record: get(id)?.isRemoved ? undefined : get(id) });

const byRun =
  (id: string): Locate =>
  async ({ list }) => ({
    id,
    record: list().find(({ runs }) => runs.some(({ order }) => order.key === id)),
  });

const byPlan =
  (id: string): Locate =>
  async ({ sql, get }) => {
    const plan = await findPlan(sql, id, () => true);
    return plan === null ? { id, record: undefined } : { id: getPlanId(plan), record: get(plan.cluster) };
  };

export function createRequests(context: RequestsContext): Requests {
  const { store, random, hasRole } = context;
  const perform = (
    { user: by, role, account = by, groups }: Requester,
    { locate, audit, operation, change }: Request,
  ): Promise<ClusterRecord> =>
    store.write(async (transaction) => {
      const { now, put, addHistory } = transaction;
      const { id, record } = await locate(transaction);
      if (record === undefined) throw new AppError("request-refused", { fault: "not-there", detail: id });
      const request = { by, role, account, groups, now, id: createRunId(now, random()) };
      const next = change(revokeApprovals(record, hasRole), id, request);
      if (audit !== null)
        await addHistory({
          cluster: record.file.id,
          status: null,
          run: null,
          body: { kind: "asked", what: audit, by, ...(operation && { operation }) },
        });
      return put(next);
    });
  return {
    scan: async (id, by) => {
      await perform(by, {
        locate: byCluster(id),
        audit: "look",
        change: (record, _, { now }) => requestScan(record, now),
      });
    },
    createPlan: async (id, by, isEarly) => {
      const change: Request["change"] = (record) => transitions.requestPlan(record, isEarly);
      await perform(by, { locate: byCluster(id), audit: "plan", change });
      return getPlanResult(await waitForPlanning(context, id, ({ planning }) => !planning.isRequested));
    },
    planOperation: async (id, operation, by) => {
      const change: Request["change"] = (record, _, request) =>
        transitions.requestOperation(record, operation, request);
      const at = (await perform(by, { locate: byCluster(id), audit: "plan", operation, change }))
        .operationPlanning?.at;
      const { operationPlanning: last } = await waitForPlanning(
        context,
        id,
        (record) => record.operationPlanning?.result !== null,
      );
      if (!last?.result || last.at !== at) throw new AppError("not-now", { why: "answered", detail: id });
      if ("plan" in last.result) return last.result.plan;
      throw decodeError(last.result.error);
    },
    approve: async (id, approval, by) => {
      const change: Request["change"] = (record, planId, request) =>
        transitions.approvePlan(record, { ...approval, planId }, request);
      await perform(by, { locate: byPlan(id), audit: null, change });
    },
    reject: async (id, reason, by) => {
      const change: Request["change"] = (record, planId, request) =>
        transitions.rejectPlan(record, { planId, reason }, request);
      await perform(by, { locate: byPlan(id), audit: null, change });
    },
    reopen: async (id, by) => {
      await perform(by, { locate: byPlan(id), audit: "reopen", change: transitions.reopenPlan });
    },
    stopRun: async (id, by) => {
      await perform(by, { locate: byRun(id), audit: "stop", change: transitions.stopRun });
    },
    rollBackRun: async (id, by, allowed = false) => {
      const change: Request["change"] = (record, runId, request) =>
        transitions.rollBackRun(record, { runId, allowed }, request);
      return (
        findActiveRun(await perform(by, { locate: byRun(id), audit: "undo", change }))?.order.key ?? null
      );
    },
    resumeRun: async (id, by) => {
      const change: Request["change"] = (record, _, request) => transitions.resumeRun(record, request);
      return (
        findActiveRun(await perform(by, { locate: byCluster(id), audit: "resume", change }))?.order.key ??
        null
      );
    },
    rejectFollowUp: async (id, by) => {
      await perform(by, {
        locate: byCluster(id),
        audit: "reject-follow-up",
        change: transitions.rejectFollowUp,
      });
    },
    recordRefusal: (cluster, body) =>
      store.write(({ addHistory }) => addHistory({ cluster, status: null, run: null, body })),
    acknowledgeFailure: async (id, by) => {
      await perform(by, {
        locate: byCluster(id),
        audit: "continue",
        change: transitions.acknowledgeFailures,
      });
    },
  };
}

/** Waits until a replica has handled the request for a plan. @throws AppError `not-now` if none does in time */
function waitForPlanning(
  { store, clock, signal }: RequestsContext,
  id: string,
  isDone: (record: ClusterRecord) => boolean,
): Promise<ClusterRecord> {
  return new Promise((resolve, reject) => {
    const stop = (): void => {
      unwatch();
      cancelTimer();
      signal.removeEventListener("abort", giveUp);
    };
    const giveUp = (): void => {
      stop();
      reject(new AppError("not-now", { why: "plan-pending", detail: id }));
    };
    const check = (): void => {
      const record = store.get(id);
      if (record === undefined || !isDone(record)) return;
      stop();
      resolve(record);
    };
    const unwatch = store.watch(check);
    const cancelTimer = clock.after(planTimeoutMs, giveUp);
    signal.addEventListener("abort", giveUp);
    check();
  });
}

/** Returns the id of the plan that was created. @throws the AppError that explains why there is none */
function getPlanResult(record: ClusterRecord): string {
  const { file, planning, plan } = record;
  const error = planning.lastAttempt?.failure?.error;
  if (error !== undefined) throw new AppError(error.code, error.params);
  if (plan !== null && (plan.state === "running" || findOpenPlan(record) !== null)) return getPlanId(plan);
  throw new AppError("not-now", {
    why: findActiveRun(record) ? "busy" : "nothing-due",
    detail: file.id,
    path: file.path,
  });
}
