// The routes that change a cluster, a plan or a run. Each needs its role for the cluster concerned.
import type { Context } from "hono";
import * as v from "valibot";
import {
  operationOptionNames,
  type OperationRequest,
  operationTraits,
} from "../../../core/model/plan/operation-request.ts";
import type { RefusedRequest } from "../../model/events.ts";
import type { ClusterFilter, Service, Requester } from "../../service.ts";
import type { Role } from "../../views/documents.ts";
import { text, optionalText } from "../../views/schemas/common.ts";
import { operationRequestSchema } from "../../views/schemas/operation.ts";
import { approvalRequestSchema } from "../../views/schemas/plan.ts";
import { hasRoleFor } from "../bindings.ts";
import { getOwnerKey } from "../identity.ts";
import { refusal } from "../refusal.ts";
import { type Caller, defineRoute, type Route, type Env } from "../route.ts";
import { recordRefusals } from "./refusals.ts";

const change = { method: "POST", role: "approver" } as const;

const created = v.object({ id: v.string() });
const approval = v.strictObject({
  ...approvalRequestSchema.entries,
  start: v.pipe(approvalRequestSchema.entries.start, v.maxLength(64)),
  ticket: v.pipe(approvalRequestSchema.entries.ticket, v.maxLength(256)),
});
const rejection = v.strictObject({ reason: v.pipe(v.string(), v.maxLength(4_096)) });
const followUp = v.object({
  id: optionalText("The id of the new run; null until enough users have sent this request."),
});
const planQuery = v.object({
  early: v.optional(text("`true` renews all leaf certificates if nothing is due.")),
});
const rollbackQuery = v.object({ allowed: v.optional(text("`true` accepts the run's `undoRisk`.")) });

type Target = { readonly id: string; readonly cluster: string } | null;
/** Returns the full id of the object that a request names, and its user. @throws AppError if it is invisible or the role is missing */
type Authorize = (
  input: Caller & { readonly id: string; readonly c: Context<Env> },
  role?: Role,
) => Promise<readonly [id: string, by: Requester]>;

/** A route, and the name of its request in the history. */
type ActionRoute = readonly [RefusedRequest, Route];
type Find = (id: string, lang: "en", filter?: ClusterFilter) => Promise<Target>;

export function listActionRoutes(service: Service): readonly Route[] {
  const authorizeWith =
    (find: Find): Authorize =>
    async ({ c, id, principal: { user, identity, bindings }, filter }, role = change.role) => {
      const target = await find(id, "en", filter);
      const labels = target && service.labels(target.cluster);
      if (target === null || labels === null) throw refusal("not-there", id);
      if (!hasRoleFor(bindings, role, labels)) throw refusal("role", role);
      c.set("targetArgs", service.targetArgs(target.cluster));
      const highest = hasRoleFor(bindings, "admin", labels) ? "admin" : role;
      const groups = identity.kind === "oidc" && { groups: identity.groups };
      return [target.id, { user, role: highest, account: getOwnerKey(identity), ...groups }];
    };
  const define = (listRoutes: typeof listClusterRoutes, find: Find): readonly Route[] => {
    const findCluster = async (id: string) => (await find(id, "en"))?.cluster;
    return listRoutes(service, authorizeWith(find)).map(([what, route]) =>
      recordRefusals(route, what, { service, findCluster }),
    );
  };
  return [
    ...define(
      listClusterRoutes,
      async (id, lang, filter) => service.cluster(id, lang, filter) && { id, cluster: id },
    ),
    ...define(listPlanRoutes, service.plan),
    ...define(listRunRoutes, service.run),
  ];
}

function listClusterRoutes(service: Service, authorize: Authorize): readonly ActionRoute[] {
  const defineScan = (name: string, summary: string): Route =>
    defineRoute({ ...change, path: `/api/clusters/:id/${name}`, summary, status: 202 }, async (input) =>
      service.scan(...(await authorize(input))),
    );
  return [
    ["look", defineScan("scan", "Scan a cluster")],
    ["look", defineScan("look", "Scan a cluster (alias of scan)")],
    [
      "plan",
      defineRoute(
        {
          ...change,
          path: "/api/clusters/:id/plan",
          summary: "Create a plan",
          status: 201,
          query: planQuery,
          response: created,
        },
        async (input) => ({
          id: await service.createPlan(...(await authorize(input)), input.query.early === "true"),
        }),
      ),
    ],
    [
      "plan",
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
    ],
    [
      "resume",
      defineRoute(
        {
          ...change,
          path: "/api/clusters/:id/resume",
          summary: "Resume an interrupted run (status 202 if another user has to approve that)",
          status: 201,
          response: followUp,
        },
        async (input) => {
          const id = await service.resumeRun(...(await authorize(input)));
          return id === null ? input.c.json({ id }, 202) : { id };
        },
      ),
    ],
    [
      "reject-follow-up",
      defineRoute(
        {
          ...change,
          path: "/api/clusters/:id/reject",
          summary: "Reject the pending request to resume or roll back a run",
          status: 204,
        },
        async (input) => service.rejectFollowUp(...(await authorize(input))),
      ),
    ],
    [
      "continue",
      defineRoute(
        {
          ...change,
          path: "/api/clusters/:id/acknowledge",
          summary: "Acknowledge a failed automatic run",
          status: 204,
        },
        async (input) => service.acknowledgeFailure(...(await authorize(input))),
      ),
    ],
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

function listPlanRoutes(service: Service, authorize: Authorize): readonly ActionRoute[] {
  return [
    [
      "approve",
      defineRoute(
        { ...change, path: "/api/plans/:id/approve", summary: "Approve a plan", status: 204, body: approval },
        async (input) => {
          const [id, by] = await authorize(input);
          await service.approve(id, input.body, by);
        },
      ),
    ],
    [
      "reject",
      defineRoute(
        { ...change, path: "/api/plans/:id/reject", summary: "Reject a plan", status: 204, body: rejection },
        async (input) => {
          const [id, by] = await authorize(input);
          await service.reject(id, input.body.reason, by);
        },
      ),
    ],
    [
      "reopen",
      defineRoute(
        {
          ...change,
          path: "/api/plans/:id/reopen",
          summary: "Withdraw the rejection of a plan",
          status: 204,
        },
        async (input) => service.reopen(...(await authorize(input))),
      ),
    ],
  ];
}

function listRunRoutes(service: Service, authorize: Authorize): readonly ActionRoute[] {
  return [
    [
      "stop",
      defineRoute(
        { ...change, path: "/api/runs/:id/stop", summary: "Stop a run after its current step", status: 202 },
        async (input) => service.stopRun(...(await authorize(input))),
      ),
    ],
    [
      "undo",
      defineRoute(
        {
          ...change,
          role: "admin",
          path: "/api/runs/:id/undo",
          summary: "Roll back a run",
          status: 202,
          query: rollbackQuery,
          response: followUp,
        },
        async (input) => ({
          id: await service.rollBackRun(...(await authorize(input, "admin")), input.query.allowed === "true"),
        }),
      ),
    ],
  ];
}
