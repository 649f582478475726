// The routes that change a cluster, a plan or a run. Each needs its role for the cluster concerned.
import type { Context } from "hono";
import * as v from "valibot";
import {
  operationOptionNames,
  type OperationRequest,
  operationTraits,
} from "../../../core/model/plan/operation-request.ts";
import type { ClusterFilter, Service, Requester } from "../../service.ts";
import type { Role } from "../../views/documents.ts";
import { text } from "../../views/schemas/common.ts";
import { operationRequestSchema } from "../../views/schemas/operation.ts";
import { approvalRequestSchema } from "../../views/schemas/plan.ts";
import { hasRoleFor } from "../bindings.ts";
import { getOwnerKey } from "../identity.ts";
import { refusal } from "../refusal.ts";
import { type Caller, defineRoute, type Route, type Env } from "../route.ts";

const change = { method: "POST", role: "approver" } as const;

const created = v.object({ id: v.string() });
const approval = v.strictObject({
  ...approvalRequestSchema.entries,
  start: v.pipe(approvalRequestSchema.entries.start, v.maxLength(64)),
  ticket: v.pipe(approvalRequestSchema.entries.ticket, v.maxLength(256)),
});
const rejection = v.strictObject({ reason: v.pipe(v.string(), v.maxLength(4_096)) });
const rollbackQuery = v.object({ allowed: v.optional(text("`true` accepts the run's `undoRisk`.")) });

type Target = { readonly id: string; readonly cluster: string } | null;
/** Returns the full id of the object that a request names, and its user. @throws AppError if it is invisible or the role is missing */
type Authorize = (
  input: Caller & { readonly id: string; readonly c: Context<Env> },
  role?: Role,
) => Promise<readonly [id: string, by: Requester]>;

export function listActionRoutes(service: Service): readonly Route[] {
  const authorizeWith =
    (find: (id: string, lang: "en", filter?: ClusterFilter) => Promise<Target>): Authorize =>
    async ({ c, id, principal, filter }, role = change.role) => {
      const target = await find(id, "en", filter);
      const labels = target && service.labels(target.cluster);
      if (target === null || labels === null) throw refusal("not-there", id);
      if (!hasRoleFor(principal.bindings, role, labels)) throw refusal("role", role);
      c.set("targetArgs", service.targetArgs(target.cluster));
      const highest = hasRoleFor(principal.bindings, "admin", labels) ? "admin" : role;
      return [target.id, { user: principal.user, role: highest, account: getOwnerKey(principal.identity) }];
    };
  return [
    ...listClusterRoutes(
      service,
      authorizeWith(async (id, lang, filter) => service.cluster(id, lang, filter) && { id, cluster: id }),
    ),
    ...listPlanRoutes(service, authorizeWith(service.plan)),
    ...listRunRoutes(service, authorizeWith(service.run)),
  ];
}

function listClusterRoutes(service: Service, authorize: Authorize): readonly Route[] {
  const defineScan = (name: string, summary: string): Route =>
    defineRoute({ ...change, path: `/api/clusters/:id/${name}`, summary, status: 202 }, async (input) =>
      service.scan(...(await authorize(input))),
    );
  return [
    defineScan("scan", "Scan a cluster"),
    defineScan("look", "Scan a cluster (alias of scan)"),
    defineRoute(
      { ...change, path: "/api/clusters/:id/plan", summary: "Create a plan", status: 201, response: created },
      async (input) => ({ id: await service.createPlan(...(await authorize(input))) }),
    ),
    defineRoute(
      {
        ...change,
        path: "/api/clusters/:id/operations",
        summary: "Plan a repair, a CSR approval or a key rotation",
        status: 201,
        body: operationRequestSchema,
        response: created,
      },
      async (input) => {
        const [id, by] = await authorize(input);
        return { id: await service.planOperation(id, toOperationRequest(input.body), by) };
      },
    ),
    defineRoute(
      {
        ...change,
        path: "/api/clusters/:id/resume",
        summary: "Resume an interrupted run",
        status: 201,
        response: created,
      },
      async (input) => ({ id: await service.resumeRun(...(await authorize(input))) }),
    ),
    defineRoute(
      {
        ...change,
        path: "/api/clusters/:id/acknowledge",
        summary: "Acknowledge a failed automatic run",
        status: 204,
      },
      async (input) => service.acknowledgeFailure(...(await authorize(input))),
    ),
  ];
}

/** @throws AppError `request-refused` if the operation lacks a field that it needs, or would ignore one */
function toOperationRequest({
  names = [],
  ...body
}: v.InferOutput<typeof operationRequestSchema>): OperationRequest {
  const traits = operationTraits[body.operation];
  if (traits.names === "required" && names.length === 0) throw refusal("field-missing", "names");
  if (traits.names === "none" && names.length > 0) throw refusal("field-unknown", "names");
  const unused = operationOptionNames.find((name) => name in body && !traits.options.includes(name));
  if (unused !== undefined) throw refusal("field-unknown", unused);
  return { ...body, names };
}

function listPlanRoutes(service: Service, authorize: Authorize): readonly Route[] {
  return [
    defineRoute(
      { ...change, path: "/api/plans/:id/approve", summary: "Approve a plan", status: 204, body: approval },
      async (input) => {
        const [id, by] = await authorize(input);
        await service.approve(id, input.body, by);
      },
    ),
    defineRoute(
      { ...change, path: "/api/plans/:id/reject", summary: "Reject a plan", status: 204, body: rejection },
      async (input) => {
        const [id, by] = await authorize(input);
        await service.reject(id, input.body.reason, by);
      },
    ),
    defineRoute(
      { ...change, path: "/api/plans/:id/reopen", summary: "Withdraw the rejection of a plan", status: 204 },
      async (input) => service.reopen(...(await authorize(input))),
    ),
  ];
}

function listRunRoutes(service: Service, authorize: Authorize): readonly Route[] {
  return [
    defineRoute(
      { ...change, path: "/api/runs/:id/stop", summary: "Stop a run after its current step", status: 202 },
      async (input) => service.stopRun(...(await authorize(input))),
    ),
    defineRoute(
      {
        ...change,
        role: "admin",
        path: "/api/runs/:id/undo",
        summary: "Roll back a run",
        status: 202,
        query: rollbackQuery,
      },
      async (input) =>
        service.rollBackRun(...(await authorize(input, "admin")), input.query.allowed === "true"),
    ),
  ];
}
