// Decides which outdated API objects a stage of a run updates, and which workloads it restarts.
import { isNamedWorkload, selectRestart } from "../../checks/restart/select-restart.ts";
import { isUnpublished } from "../../checks/verify/api-copies.ts";
import { availableSince } from "../../checks/verify/old-ca.ts";
import { hashFields } from "../../codec/object-field.ts";
import { type ApiObject, type FieldRef, formatObjectName } from "../../model/cluster/api-object.ts";
import { type Pod, volumeDelayMs } from "../../model/cluster/pod.ts";
import { groupByWorkload } from "../../model/cluster/workload.ts";
import type { PublishedCa } from "../../model/pki/ca-copies.ts";
import type { CopyRule, StaleCopy, StaleWorkload, WorkloadRule } from "../../model/plan/stage.ts";
import { backdateMs } from "../access/signing-limits.ts";
import {
  changedFields,
  isPending,
  type CopyMatch,
  matchObject,
  type CopySource,
  type CopySources,
} from "./match.ts";

/** The name of the CA that Kubernetes publishes to pods. */
export const clusterCaName = "ca";

/**
 * Describes a Kubernetes API object that holds an outdated certificate. The object's content is omitted, so that a search over
 * many objects keeps no private keys in memory.
 */
export interface FoundCopy {
  readonly copy: StaleCopy;
  readonly fields: readonly FieldRef[];
  readonly sha256: string;
}

/** Decides whether to update the certificates in a Kubernetes API object. Returns null if the object holds no outdated certificate. */
export function selectCopy(
  object: ApiObject,
  sources: CopySources,
  { isNamed, others }: { readonly isNamed: boolean; readonly others: CopyRule["others"] },
): FoundCopy | null {
  const all = matchObject(object, sources);
  if (all.length === 0) return null;
  const { ref, uid, owner } = object;
  const keyless = all.filter(({ key }) => key === "absent");
  const replaceable = all.filter(({ key }) => key !== "absent");
  const matches = replaceable.length > 0 ? replaceable : keyless;
  const isApproved = isNamed || (typeof others === "object" && others.uids.includes(uid));
  const fields = changedFields(object, all).map(({ pointer, encoding }) => ({ pointer, encoding }));
  const copy = {
    object: ref,
    uid,
    ...summarize(matches),
    hasKey: replaceable.some(({ key }) => key !== "kept"),
    owner,
    verdict: findObstacle(object, replaceable.length) ?? (isApproved ? "update" : "not-named"),
    ...(replaceable.length > 0 && keyless.length > 0 && { keyless: summarize(keyless) }),
  } as const;
  return { copy, fields, sha256: hashFields(fields, object.fields) };
}

function summarize(matches: readonly CopyMatch[]): Pick<StaleCopy, "sources" | "notAfter"> {
  return {
    sources: [...new Set(matches.map(({ source }) => source.name))],
    notAfter: Math.min(...matches.map(({ old }) => old.notAfter)),
  };
}

function findObstacle(object: ApiObject, replaceable: number): StaleCopy["verdict"] | null {
  if (object.isPublished) return "published";
  if (replaceable === 0) return "no-key";
  return object.isImmutable ? "immutable" : null;
}

export interface RunningPods {
  readonly pods: readonly Pod[];
  readonly published: readonly PublishedCa[];
  /** The expiry dates of in-memory serving certificates that are due, by the pod's UID. */
  readonly loopbacks: ReadonlyMap<string, number>;
}

export interface FoundWorkload extends StaleWorkload {
  readonly pods: readonly string[];
  readonly isNamed: boolean;
}

interface WorkloadInput {
  readonly rule: WorkloadRule;
  readonly sources: CopySources;
  readonly copies: readonly StaleCopy[];
  readonly running: RunningPods;
  /** The current time in ms since the epoch. */
  readonly at: number;
}

/** Returns the workloads whose pods hold an outdated certificate, each with the decision whether to restart it. */
export function selectWorkloads(input: WorkloadInput): readonly FoundWorkload[] {
  const { rule, sources, copies, running, at } = input;
  const ca = sources.authorities.find(({ name }) => name === clusterCaName);
  const updated = new Map(
    copies.filter(({ verdict }) => verdict === "update").map((one) => [formatObjectName(one.object), one]),
  );
  // Before the renewal, every published copy is outdated, which does not mean that publishing is delayed.
  const late =
    ca === undefined || isPending(ca) ? [] : copies.filter((one) => isUnpublished(one, clusterCaName));
  const published = new Map(running.published.map((one) => [one.namespace, one]));
  // Before Kubernetes 1.25, the API does not record when a value changed. The run that renews the CA has just waited for that change.
  const replacedAt =
    ca === undefined || ca.replaces !== undefined ? at : estimateIssueTime(ca, running.published);
  return groupByWorkload(running.pods).flatMap(({ workload, pods }): readonly FoundWorkload[] => {
    const unpublished = late.find(({ object }) => object.namespace === workload.namespace);
    const hasOldCa = (pod: Pod): boolean =>
      ca !== undefined &&
      pod.mountsCa &&
      (unpublished !== undefined || mayHoldOldCa(pod, ca, published.get(workload.namespace), replacedAt));
    const isNamed = isNamedWorkload(workload, rule.named);
    const stale = pods.filter(
      (pod) =>
        isNamed ||
        hasOldCa(pod) ||
        running.loopbacks.has(pod.uid) ||
        pod.objects.some((one) => updated.has(one)),
    );
    if (stale.length === 0) return [];
    const loads = [...new Set(stale.flatMap(({ objects }) => objects))].filter((one) => updated.has(one));
    const loopbacks = stale.flatMap(({ uid }) => running.loopbacks.get(uid) ?? []);
    const holdsOldCa = stale.some(hasOldCa);
    const dates = [
      ...loads.flatMap((one) => updated.get(one)?.notAfter ?? []),
      ...loopbacks,
      ...(holdsOldCa ? [unpublished?.notAfter ?? ca?.replaces?.notAfter ?? []].flat() : []),
    ];
    const reasons = { workload, loads, holdsOldCa, hasOldLoopback: loopbacks.length > 0, isNamed };
    const verdict = decideRestart(reasons, rule, unpublished === undefined);
    const failsAt = dates.length === 0 ? null : Math.min(...dates);
    const details = {
      ...(holdsOldCa && { oldCaPods: stale.filter(hasOldCa).length }),
      ...(loopbacks.length > 0 && { loopbackNotAfter: Math.min(...loopbacks) }),
    };
    return [{ ...reasons, ...details, failsAt, verdict, pods: stale.map(({ uid }) => uid) }];
  });
}

/**
 * How long after its `notBefore` a CA certificate may have reached the pods, if the API does not record it. A recovery starts the
 * kubelets, and so the containers, before the controller manager publishes the certificate.
 */
const publishingDelayMs = 60 * 60_000;

function mayHoldOldCa(
  pod: Pod,
  ca: CopySource,
  published: PublishedCa | undefined,
  replacedAt: number,
): boolean {
  if (isPending(ca)) return true;
  const earliest = availableSince(ca.certificate, published);
  const isRecorded = earliest !== ca.certificate.notBefore;
  const since = isRecorded ? earliest : replacedAt;
  if (pod.createdAt >= since) return false;
  // In the run that renews the CA, a container that is not running may be failing because of the old one.
  if (pod.caLoadedAt === null) return ca.replaces !== undefined;
  return pod.caLoadedAt < since + (isRecorded ? volumeDelayMs : publishingDelayMs);
}

/** A certificate that is newer than the oldest of its ConfigMaps is a renewed one, which Perennial has backdated. */
function estimateIssueTime(
  { certificate: { notBefore } }: CopySource,
  published: readonly PublishedCa[],
): number {
  return published.some(({ createdAt }) => createdAt < notBefore) ? notBefore + backdateMs : notBefore;
}

export function decideRestart(
  found: Pick<FoundWorkload, "workload" | "loads" | "hasOldLoopback" | "isNamed">,
  { oldCa }: WorkloadRule,
  isPublished: boolean,
): StaleWorkload["verdict"] {
  if (found.isNamed) return "restart";
  const loadsUpdated = found.loads.length > 0 || found.hasOldLoopback;
  const verdict = selectRestart(found.workload, { named: [], others: oldCa }, { loadsUpdated });
  return isPublished || loadsUpdated || verdict === "needs-naming" ? verdict : "not-published";
}
