// Searches an API with the rule of a stage. The preview of a plan, `verify` and the stage itself all use it.
import {
  certificateResources,
  formatObjectName,
  formatResource,
  isSameObject,
} from "../../core/model/api-object.ts";
import { workloadObject } from "../../core/model/ca-copies.ts";
import { wordsOf } from "../../core/model/error-reason.ts";
import { isAppError } from "../../core/model/errors.ts";
import type {
  CopyRule,
  ObjectSelector,
  Stage,
  Survey,
  Unchecked,
  WorkloadRule,
} from "../../core/model/stage.ts";
import type { Sources } from "../../core/plan/copies/match.ts";
import {
  type FoundCopy,
  type RunningPods,
  selectCopy,
  selectWorkloads,
} from "../../core/plan/copies/select.ts";
import { type Found, toSurvey, unreachedSurvey } from "../../core/plan/copies/stage-plan.ts";
import { allOf } from "../batches.ts";
import type { ClusterApi, ClusterApis, ObjectQuery } from "../ports/cluster-api.ts";
import type { Store } from "../ports/store.ts";
import { describeGate, isApiLost } from "./gate.ts";
import { readSources } from "./sources.ts";

const missing = { isRequired: true, isMissing: true } as const;

/** The resources that are searched for copies. Helm's release Secrets are excluded: they are large and hold no PEM. */
const searchedResources = certificateResources.map((one): ObjectQuery => ({
  ...one,
  namespace: null,
  name: null,
  ...(one.resource === "secrets" && { fieldSelector: "type!=helm.sh/release.v1" }),
}));

export interface Search {
  readonly api: ClusterApi;
  readonly rule: CopyRule;
  readonly sources: Sources;
  /** The current time in ms since the epoch. */
  readonly at: number;
  /** Decides whether objects that the rule does not name are updated. It is called only if the rule requires confirmation. */
  readonly approve: (copies: readonly FoundCopy["copy"][]) => Promise<boolean>;
}

/**
 * Finds stale copies and the workloads to restart. A denied request is reported as unchecked.
 * @throws AppError if the connection to the API is lost
 */
export async function search(request: Search): Promise<Found> {
  const { rule, sources } = request;
  const unchecked: Unchecked[] = [];
  const copies = await withApproval(await findCopies(request, unchecked), request);
  if (rule.workloads === null) return { copies, workloads: [], unchecked };
  const running = await readRunning(request, rule.workloads, unchecked);
  if (running === null) return { copies, workloads: [], unchecked };
  const input = { rule: rule.workloads, sources, running, copies: copies.map(({ copy }) => copy) };
  const workloads = selectWorkloads(input);
  for (const name of rule.workloads.named) {
    if (!workloads.some(({ workload }) => isSameObject(workloadObject(workload), name)))
      unchecked.push({ what: formatObjectName(name), reason: "it has no pods", ...missing });
  }
  return { copies, workloads, unchecked };
}

/** Returns the stale objects in the order of their names. */
export async function findCopies(
  { api, rule: { named, others }, sources }: Pick<Search, "api" | "rule" | "sources">,
  unchecked: Unchecked[],
): Promise<readonly FoundCopy[]> {
  const found = new Map<string, FoundCopy>();
  const scan = async (query: ObjectQuery, isNamed: boolean): Promise<void> => {
    let count = 0;
    const isRead = await unlessDenied(describeSelector(query), unchecked, async () => {
      await api.scan(query, (object) => {
        count++;
        const copy = selectCopy(object, sources, { isNamed, others });
        if (copy !== null) found.set(formatObjectName(object.ref), copy);
      });
      return true;
    });
    if (isRead === true && count === 0 && query.isRequired === true)
      unchecked.push({ what: describeSelector(query), reason: "it does not exist", ...missing });
  };
  if (others !== "ignore") await allOf(searchedResources, (query) => scan(query, false));
  // Reading an object by name needs no permission to list, and its result replaces that of the search.
  await allOf(named, (query) => scan(query, true));
  return [...found].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, copy]) => copy);
}

function describeSelector({ name, ...selector }: ObjectSelector): string {
  return name === null ? formatResource(selector) : formatObjectName({ ...selector, name });
}

async function withApproval(
  copies: readonly FoundCopy[],
  { rule, approve }: Search,
): Promise<readonly FoundCopy[]> {
  const others = copies.filter(({ copy }) => copy.verdict === "not-named");
  if (rule.others !== "ask" || others.length === 0 || !(await approve(others.map(({ copy }) => copy))))
    return copies;
  return copies.map((one) =>
    others.includes(one) ? { ...one, copy: { ...one.copy, verdict: "update" } } : one,
  );
}

async function readRunning(
  { api, at }: Search,
  { loopback }: WorkloadRule,
  unchecked: Unchecked[],
): Promise<RunningPods | null> {
  const listed = await unlessDenied("pods", unchecked, () => api.listPods());
  if (listed === null) return null;
  if (loopback === undefined) return { ...listed, loopbacks: new Map() };
  const dates = await unlessDenied("apiservices", unchecked, () => api.readLoopbacks(loopback.namespace));
  const due = [...(dates ?? [])].filter(([, notAfter]) => notAfter < at + loopback.withinSeconds * 1000);
  return { ...listed, loopbacks: new Map(due) };
}

async function unlessDenied<T>(
  what: string,
  unchecked: Unchecked[],
  read: () => Promise<T>,
): Promise<T | null> {
  try {
    return await read();
  } catch (error) {
    if (!isAppError(error) || isApiLost(error)) throw error;
    const isForbidden = isAppError(error, "api-refused") && error.params.status === 403;
    unchecked.push({ what, reason: wordsOf(error), ...(!isForbidden && { isRequired: true }) });
    return null;
  }
}

/** Returns what the stage would do now, without waiting for its gate. It changes nothing, and an API that is down is no error. */
export async function previewStage(
  { apis, store }: { readonly apis: ClusterApis; readonly store: Pick<Store, "read"> },
  stage: Stage,
  { at, signal }: { readonly at: number; readonly signal?: AbortSignal },
): Promise<Survey> {
  let api: ClusterApi | undefined;
  try {
    api = await apis.connect(stage.place, stage.gate.path, signal);
    const sources = await readSources(store, stage.rule, at);
    const found = await search({ api, rule: stage.rule, sources, at, approve: async () => true });
    // Only a run is incomplete because a request failed.
    const unchecked = found.unchecked.map((one) =>
      one.isMissing ? one : { what: one.what, reason: one.reason },
    );
    return toSurvey(stage, { ...found, unchecked });
  } catch (error) {
    if (!isAppError(error)) throw error;
    return unreachedSurvey(stage, { what: describeGate(stage), reason: wordsOf(error) });
  } finally {
    api?.close();
  }
}
