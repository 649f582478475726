// Extends a plan for nodes with the stages that update Kubernetes API objects, and with a preview of the objects they would
// select.
import { AppError } from "../../../core/model/errors.ts";
import type { LiveFacts } from "../../../core/model/live.ts";
import type { Plan, RenewRequest } from "../../../core/model/plan.ts";
import type { ReasonOrText } from "../../../core/model/reason.ts";
import { unreachedSurvey } from "../../../core/plan/copies/stage-plan.ts";
import { describeGate } from "../../../engine/stages/gate.ts";
import type { CopyStage, Survey } from "../../../core/model/stage.ts";
import {
  draftStages,
  replacedSlots,
  withStages,
  listNamedObjects,
} from "../../../core/plan/copies/stages.ts";
import { allSteps } from "../../../core/plan/steps.ts";
import type { Facts } from "../../../core/policy/facts.ts";
import type { Store } from "../../../engine/ports/store.ts";
import { previewStage, type SearchObserver } from "../../../engine/stages/survey.ts";
import { openClusterApis } from "../../target/cluster-apis.ts";
import type { Session } from "../../target/target.ts";
import { readTrustHistory } from "../../snapshot/trust-history.ts";
import { formatObjectName, isSameObject } from "../../../core/model/api-object.ts";

export interface ReadNodes {
  readonly facts: Facts;
  readonly live: readonly LiveFacts[];
  readonly store: Pick<Store, "read">;
}

/**
 * Adds to `plan` the stages that update Kubernetes API objects and restart workloads, and a preview of their changes. If
 * `isByHand` is true, the plan is for a shell script or runbook, which cannot run these stages, so only the preview is added.
 * @throws AppError `usage` if an option such as `--copy` is given but the session has no running control-plane node with
 *   admin.conf; `reissue-refused`
 */
export async function planStages(
  session: Session,
  plan: Plan,
  nodes: ReadNodes,
  isByHand: boolean,
): Promise<Plan> {
  if (plan.refusals.length > 0) return plan;
  const { request } = plan;
  const pastRotations =
    listNamedObjects(request).length === 0 ? [] : (await readTrustHistory(session)).rotations;
  const stages = stagesFor(session, nodes, { request, pastRotations, replaced: replacedSlots(plan) });
  const [object] = request.namedSecrets ?? [];
  if (object !== undefined && (isByHand || stages.length === 0))
    throw new AppError("reissue-refused", { object, why: stages.length === 0 ? "no-node" : "by-hand" });
  if (stages.length === 0 && asksForStages(request)) {
    const reason =
      "--copies all, --copy, --restart and --restart-workloads need a running control-plane node with admin.conf";
    throw new AppError("usage", { reason });
  }
  if (stages.length === 0) return plan;
  const preview = await previewStages(session, nodes, stages);
  requireReissued(request, preview[0]);
  if (isByHand) return { ...plan, preview };
  if (preview[0]?.isReached === true || restoresApi(plan)) return withStages(plan, stages, preview);
  // Add no stages, because the API may stay down, for example on the first of several nodes that are renewed separately.
  const isRequired = asksForStages(request) && ({ isRequired: true } as const);
  return {
    ...plan,
    preview: preview.map((one) => ({
      ...one,
      unchecked: one.unchecked.map((entry) => ({ ...entry, ...isRequired })),
    })),
  };
}

/** Refuses a named Secret that the preview does not list, because the operator has to see each identity that is signed. */
function requireReissued({ namedSecrets = [] }: RenewRequest, survey: Survey | undefined): void {
  const { copies = [], refusals = [], unchecked = [] } = survey ?? {};
  const object = namedSecrets.find((one) => !copies.some((copy) => isSameObject(copy.object, one)));
  if (object === undefined) return;
  const { reason = "" } =
    unchecked.find(({ what }) => what === formatObjectName(object)) ?? unchecked[0] ?? {};
  throw new AppError("reissue-refused", refusals[0] ?? { object, why: "unread", reason });
}

/** Checks whether the node steps verify that the API accepts a write, so that it is available for the later stages. */
function restoresApi(plan: Plan): boolean {
  return allSteps(plan).some((step) => step.kind === "prove-live" && step.api !== null);
}

function asksForStages({ copies, namedCopies, restartsWorkloads, namedWorkloads }: RenewRequest): boolean {
  return copies === "all" || (namedCopies ?? namedWorkloads ?? restartsWorkloads) !== undefined;
}

/**
 * Returns the stages of a renewal that update Kubernetes API objects and restart workloads. Returns an empty list for a hosted
 * control plane, because the main part of its plan already updates the certificate copies in its Secrets.
 */
export function stagesFor(
  { cluster, places }: Session,
  { facts, live }: ReadNodes,
  selection: Pick<Parameters<typeof draftStages>[0], "request" | "replaced" | "pastRotations">,
): readonly CopyStage[] {
  if (places.some(({ keepsRuns }) => keepsRuns)) return [];
  return draftStages({
    facts,
    live,
    ...selection,
    namedCopies: cluster?.copies,
    globalCluster: cluster?.globalCluster,
  });
}

export function previewStages(
  session: Session,
  { facts, live, store }: ReadNodes,
  stages: readonly CopyStage[],
  { signal, observer }: { readonly signal?: AbortSignal; readonly observer?: SearchObserver } = {},
): Promise<readonly Survey[]> {
  const apis = openClusterApis(session, store);
  const preview = (stage: CopyStage): Promise<Survey> =>
    previewStage({ apis, store }, stage, {
      at: facts.at,
      ...(stage.id === "copies" && { observer }),
      ...(signal && { signal }),
    });
  return Promise.all(
    stages.map(async (stage) => {
      const { place } = stage;
      if (place.id === "global") return preview(stage);
      // During an outage, each server that is known to be down would add a timeout to the recovery.
      const servers = place.servers.filter(({ node }) => whyDown(live, node) === null);
      const reason = servers.length > 0 ? null : whyDown(live, stage.node);
      if (reason !== null) return unreachedSurvey(stage, { what: describeGate(stage), reason });
      return preview({ ...stage, place: { ...place, servers } });
    }),
  );
}

function whyDown(live: readonly LiveFacts[], node: string): ReasonOrText | null {
  const own = live.find(({ inventory }) => inventory.node === node);
  const process = own?.processes.get("kube-apiserver");
  if (process?.state === "exited" || process?.state === "absent") return "no API server is running";
  const [listener] =
    own?.inventory.processes.find(({ consumer }) => consumer === "kube-apiserver")?.endpoints ?? [];
  const served = listener && own?.served.get(listener.id);
  return served?.state === "unreachable" ? served.reason : (process?.ailment ?? null);
}
