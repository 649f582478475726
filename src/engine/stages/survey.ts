// Searches the Kubernetes API for outdated certificate copies and the workloads that use them. Used by the plan preview, by
// `verify` and by the run itself.
import {
  type ApiObject,
  certificateResources,
  type CustomResource,
  formatObjectName,
  formatResource,
  isSameObject,
} from "../../core/model/cluster/api-object.ts";
import type { Pod } from "../../core/model/cluster/pod.ts";
import { workloadObject } from "../../core/model/cluster/workload.ts";
import { toFailureReason } from "../../core/model/error-reason.ts";
import { isAppError } from "../../core/model/errors.ts";
import type { ReissueRefusal } from "../../core/model/plan/reissue.ts";
import type {
  CopyRule,
  DueLeaf,
  ObjectSelector,
  CopyStage,
  Survey,
  UncheckedItem,
  WorkloadRule,
} from "../../core/model/plan/stage.ts";
import { makeReason } from "../../core/model/reason.ts";
import { findDueLeaf } from "../../core/plan/copies/due-leaves.ts";
import type { CopySources } from "../../core/plan/copies/match.ts";
import { findReissueRule, selectReissue } from "../../core/plan/copies/named-secret.ts";
import {
  type FoundCopy,
  type RunningPods,
  selectCopy,
  selectWorkloads,
} from "../../core/plan/copies/select.ts";
import { type StageSearchResult, toSurvey, unreachedSurvey } from "../../core/plan/copies/stage-plan.ts";
import { credentials } from "../../core/plan/copies/stages.ts";
import type { ClusterApi, ClusterApis, ObjectQuery } from "../ports/cluster-api.ts";
import type { Store } from "../ports/store.ts";
import { mapInParallel } from "../run/batches.ts";
import { describeGate, isApiLost } from "./gate.ts";
import { readSources } from "./sources.ts";

const missing = { isRequired: true, isMissing: true } as const;

const searchedResources = certificateResources.map((one): ObjectQuery => ({
  ...one,
  namespace: null,
  name: null,
}));

/** Receives what a search reads, so that another check need not list it again. An object may be passed twice. */
export interface SearchObserver {
  onObject(object: ApiObject): void;
  onPods(pods: readonly Pod[]): void;
}

export interface ApiSearch {
  readonly observer?: SearchObserver | undefined;
  readonly api: ClusterApi;
  readonly rule: CopyRule;
  readonly sources: CopySources;
  /** The current time in ms since the epoch. */
  readonly at: number;
  /** Decides whether objects that the rule does not name are updated. It is called only if the rule requires confirmation. */
  readonly approve: (copies: readonly FoundCopy["copy"][]) => Promise<boolean>;
}

/**
 * Searches the Kubernetes API for outdated certificate copies and for the workloads to restart. If a request is denied, the
 * affected objects are reported as unchecked.
 * @throws AppError if the connection to the API is lost
 */
export async function searchApi(request: ApiSearch): Promise<StageSearchResult> {
  const { rule, sources, at } = request;
  const unchecked: UncheckedItem[] = [];
  const { stale, ...leaves } = await findObjects(request, unchecked);
  const copies = await withApproval(stale, request);
  if (rule.workloads === null) return { copies, ...leaves, workloads: [], unchecked };
  const running = await readRunning(request, rule.workloads, unchecked);
  if (running === null) return { copies, ...leaves, workloads: [], unchecked };
  request.observer?.onPods(running.pods);
  const input = { rule: rule.workloads, sources, running, at, copies: copies.map(({ copy }) => copy) };
  const workloads = selectWorkloads(input);
  for (const name of rule.workloads.named) {
    if (!workloads.some(({ workload }) => isSameObject(workloadObject(workload), name)))
      unchecked.push({ what: formatObjectName(name), reason: makeReason("no-pods"), ...missing });
  }
  return { copies, ...leaves, workloads, unchecked };
}

/**
 * Returns the Kubernetes API objects that hold outdated certificate copies, and the leaf certificates in API objects that are due
 * for renewal. Both lists are sorted by object name.
 */
export async function findObjects(
  { api, rule, sources, at, observer }: Omit<ApiSearch, "approve">,
  unchecked: UncheckedItem[],
): Promise<{
  readonly stale: readonly FoundCopy[];
  readonly dueLeaves: readonly DueLeaf[];
  readonly refusals: readonly ReissueRefusal[];
}> {
  const { named, others, dueWithinSeconds: withinSeconds } = rule;
  const requested = new Map<string, FoundCopy | ReissueRefusal>();
  const stale = new Map<string, FoundCopy>();
  const dueLeaves = new Map<string, DueLeaf>();
  const custom = new Map<string, CustomResource>();
  const visit = (object: ApiObject, selector?: ObjectSelector): void => {
    const name = formatObjectName(object.ref);
    if (object.defines !== undefined) custom.set(formatResource(object.defines), object.defines);
    observer?.onObject(object);
    const reissue = findReissueRule(rule, object);
    if (reissue !== undefined) return void requested.set(name, selectReissue(object, reissue, sources, at));
    const copy = selectCopy(object, sources, { isNamed: selector !== undefined, others });
    if (copy !== null) stale.set(name, copy);
    if (withinSeconds === undefined) return;
    const leaf = findDueLeaf(object, sources, { at, withinSeconds, isNamed: selector?.isRequired === true });
    if (leaf !== null) dueLeaves.set(name, leaf);
  };
  if (others !== "ignore") {
    await mapInParallel(searchedResources, (query) =>
      unlessDenied(describeSelector(query), unchecked, () => api.scan(query, visit)),
    );
    // Skip the platform's credentials resource, which a separate stage updates.
    const candidates = [...custom.values()].filter(
      (one) => one.mayHoldCertificates && formatResource(one) !== formatResource(credentials),
    );
    unchecked.push(...(await api.scanCustom(candidates, visit)));
  }
  // Reading an object by name needs no permission to list, and its result replaces that of the search.
  await mapInParallel(named, async (selector) => {
    const what = describeSelector(selector);
    const version = custom.get(formatResource(selector))?.version;
    const count = await unlessDenied(what, unchecked, async () => {
      let visited = 0;
      await api.scan({ ...selector, ...(version !== undefined && { version }) }, (object) => {
        visited++;
        visit(object, selector);
      });
      return visited;
    });
    if (count === 0 && selector.isRequired === true)
      unchecked.push({ what, reason: makeReason("not-found"), ...missing });
  });
  const { reissued, refusals } = sortRequested(requested, rule, unchecked);
  return { stale: [...reissued, ...sortByName(stale)], dueLeaves: sortByName(dueLeaves), refusals };
}

/** Separates the named Secrets that are reissued from the refused ones. A run skips a Secret that differs from its preview. */
function sortRequested(
  requested: ReadonlyMap<string, FoundCopy | ReissueRefusal>,
  { reissue }: CopyRule,
  unchecked: UncheckedItem[],
): { readonly reissued: readonly FoundCopy[]; readonly refusals: readonly ReissueRefusal[] } {
  const approved = reissue?.approved;
  const kept = sortByName(requested).filter((one) => {
    if (
      approved === undefined ||
      ("copy" in one && one.copy.reissued?.every(({ id }) => approved.includes(id)))
    )
      return true;
    const what = formatObjectName("copy" in one ? one.copy.object : one.object);
    unchecked.push({ what, reason: makeReason("changed-during-run"), isRequired: true });
    return false;
  });
  return { reissued: kept.filter((one) => "copy" in one), refusals: kept.filter((one) => "why" in one) };
}

function sortByName<T>(found: ReadonlyMap<string, T>): readonly T[] {
  return [...found].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, one]) => one);
}

function describeSelector({ name, ...selector }: ObjectSelector): string {
  return name === null ? formatResource(selector) : formatObjectName({ ...selector, name });
}

async function withApproval(
  copies: readonly FoundCopy[],
  { rule, approve }: ApiSearch,
): Promise<readonly FoundCopy[]> {
  const others = copies.filter(({ copy }) => copy.verdict === "not-named");
  if (rule.others !== "ask" || others.length === 0 || !(await approve(others.map(({ copy }) => copy))))
    return copies;
  return copies.map((one) =>
    others.includes(one) ? { ...one, copy: { ...one.copy, verdict: "update" } } : one,
  );
}

async function readRunning(
  { api, at }: ApiSearch,
  { loopback }: WorkloadRule,
  unchecked: UncheckedItem[],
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
  unchecked: UncheckedItem[],
  read: () => Promise<T>,
): Promise<T | null> {
  try {
    return await read();
  } catch (error) {
    if (!isAppError(error) || isApiLost(error)) throw error;
    const isForbidden = isAppError(error, "api-refused") && error.params.status === 403;
    unchecked.push({ what, reason: toFailureReason(error), ...(!isForbidden && { isRequired: true }) });
    return null;
  }
}

/**
 * Returns the changes that a run would currently make to the objects of one Kubernetes API, without making them. If the API server
 * is unreachable, reports that in the result instead of waiting or throwing.
 */
export async function previewStage(
  { apis, store }: { readonly apis: ClusterApis; readonly store: Pick<Store, "read"> },
  stage: CopyStage,
  { at, signal, observer }: Pick<ApiSearch, "at" | "observer"> & { readonly signal?: AbortSignal },
): Promise<Survey> {
  let api: ClusterApi | undefined;
  try {
    api = await apis.connect(stage.place, stage.gate.path, signal);
    const sources = await readSources(store, stage.rule, at);
    const found = await searchApi({
      api,
      rule: stage.rule,
      sources,
      at,
      observer,
      approve: async () => true,
    });
    // In a preview, a failed request is reported but does not mark the result as incomplete.
    const unchecked = found.unchecked.map((one) =>
      one.isMissing ? one : { what: one.what, reason: one.reason },
    );
    return toSurvey(stage, { ...found, unchecked });
  } catch (error) {
    if (!isAppError(error)) throw error;
    return unreachedSurvey(stage, { what: describeGate(stage), reason: toFailureReason(error) });
  } finally {
    api?.close();
  }
}
