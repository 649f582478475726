// Decides which workloads a key rotation restarts, and which of them still need an old key.
import { volumeDelayMs } from "../../model/cluster/pod.ts";
import {
  findNamingReason,
  formatWorkload,
  groupByWorkload,
  keepsPods,
  type Workload,
} from "../../model/cluster/workload.ts";
import { distinctBy, distinct } from "../../model/distinct.ts";
import type { Dependant } from "../../model/plan/key-rotation.ts";
import { selectRestart } from "../restart/select-restart.ts";
import type { KeyAge } from "./api-bundles.ts";
import { toTrustedSet } from "./api-timeline.ts";
import {
  type Credential,
  type CredentialPod,
  type KeyPolicy,
  listCredentials,
  type PodSurvey,
  tokenRefreshMs,
} from "./pod-credentials.ts";

export interface DueRestart {
  readonly workload: Workload;
  /** The UIDs of the pods. */
  readonly pods: readonly string[];
}

/** One credential of one pod. */
type Held = Credential & { readonly pod: CredentialPod };

/** Returns the credentials of each workload, without the pods of ignored nodes. */
function listWorkloads(
  survey: PodSurvey,
  policy: KeyPolicy,
): readonly { workload: Workload; held: readonly Held[] }[] {
  return groupByWorkload(survey.pods).map(({ workload, pods }) => ({
    workload,
    held: pods
      .filter(({ node }) => !policy.ignored.includes(`node/${node}`))
      .flatMap((pod) => listCredentials(pod, survey, policy).map((one) => ({ ...one, pod }))),
  }));
}

/** Checks whether the options allow a restart for a credential. `--revoke-now` does not wait for restarts that it does not need. */
export function isSelected(workload: Workload, kind: Credential["kind"], policy: KeyPolicy): boolean {
  if (policy.ignored.includes(formatWorkload(workload))) return false;
  const byDefault = kind === "ca" && policy.record.revokesNow ? "none" : "kube-system";
  const scope = {
    named: policy.namedWorkloads,
    others: policy.restartsWorkloads ? "all" : byDefault,
  } as const;
  return selectRestart(workload, scope, { loadsUpdated: kind === "certificate" }) === "restart";
}

/** A pod that is restarted in place keeps its token. The replacement of a pod that cannot start would not become Ready either. */
function isRestartUseless({ kind, pod, refreshedAt }: Held): boolean {
  if (kind !== "projected-token") return false;
  return keepsPods(pod.workload) || (pod.startedAt === null && refreshedAt !== undefined);
}

/** Returns the selected workloads whose pods hold an outdated credential, with those pods. */
export function selectRestarts(survey: PodSurvey, policy: KeyPolicy): readonly DueRestart[] {
  // No server uses a new CA before it signs, so one restart after that loads the CA, a new certificate and a new token.
  const defersCa = policy.states.every((state) => state.signs === "old" && toTrustedSet(state) === "both");
  return listWorkloads(survey, policy).flatMap(({ workload, held }) => {
    const due = held.filter(
      (one) =>
        one.isStale &&
        !(defersCa && one.kind === "ca") &&
        !isRestartUseless(one) &&
        isSelected(workload, one.kind, policy),
    );
    return due.length === 0 ? [] : [{ workload, pods: distinct(due.map(({ pod }) => pod.uid)) }];
  });
}

const dependence = {
  ca: { old: "trusts-only-old-ca", new: "trusts-only-new-ca" },
  certificate: { old: "holds-old-certificate", new: "holds-new-certificate" },
  token: { old: "holds-old-token", new: "holds-new-token" },
  "projected-token": { old: "holds-old-token", new: "holds-new-token" },
} as const;

/** Returns one dependant for each key and reason. */
function toDependants(workload: Workload, held: readonly Held[], age: KeyAge): readonly Dependant[] {
  const mustBeNamed = findNamingReason(workload);
  const identify = ({ key, kind }: Held): string => `${key} ${dependence[kind][age]}`;
  return distinctBy(held, identify).map((first) => {
    const same = held.filter((one) => identify(one) === identify(first));
    const refreshedAt = same.reduce((last, one) => Math.max(last, one.refreshedAt ?? Infinity), 0);
    return {
      kind: "workload",
      name: formatWorkload(workload),
      key: first.key,
      why: dependence[first.kind][age],
      ...(mustBeNamed !== null && { mustBeNamed }),
      ...(Number.isFinite(refreshedAt) && { refreshedAt }),
      ...(same.every(isRestartUseless) && { keepsToken: true }),
    };
  });
}

/** Returns the workloads that stop working without the old keys. */
export function listPodDependants(survey: PodSurvey, policy: KeyPolicy): readonly Dependant[] {
  return listWorkloads(survey, policy).flatMap(({ workload, held }) =>
    toDependants(
      workload,
      held.filter(({ needsOld }) => needsOld),
      "old",
    ),
  );
}

/** What a rollback withdraws next. */
export type Withdrawal =
  /** The servers' new certificates. `since` is when the old CAs began to be distrusted. */
  | { readonly of: "servers"; readonly since: number }
  /**
   * The trust in the new keys, which began to sign at `since`. A kubelet requests new tokens when it starts, and `kubeletsSince` is
   * a time after which all kubelets have started: 0 if unknown, and null if one has started while the new key signed.
   */
  | { readonly of: "trust"; readonly since: number; readonly kubeletsSince: number | null };

/** Returns the workloads that stop working without a new key. The API must already follow the restored files. */
export function listNewKeyDependants(
  survey: PodSurvey,
  policy: KeyPolicy,
  withdrawal: Withdrawal,
): readonly Dependant[] {
  const isDependent = ({ kind, pod, mayNeedNew }: Held): boolean => {
    const isNewer = (pod.startedAt ?? Infinity) >= withdrawal.since;
    if (!mayNeedNew || (kind === "ca") !== (withdrawal.of === "servers")) return false;
    if (withdrawal.of === "servers") return isNewer;
    if (kind !== "projected-token" || isNewer || withdrawal.kubeletsSince === null) return true;
    const firstRefresh =
      Math.max(pod.createdAt, withdrawal.kubeletsSince) + tokenRefreshMs(pod) - volumeDelayMs;
    return firstRefresh < (survey.timeline?.tokens?.since ?? Infinity);
  };
  return listWorkloads(survey, policy).flatMap(({ workload, held }) =>
    toDependants(workload, held.filter(isDependent), "new"),
  );
}

/** The names of the workloads that the remaining stages affect. */
export interface RestartPreview {
  readonly restarted: readonly string[];
  /** Those of `restarted` that can be unavailable during their restart. */
  readonly withDowntime: readonly string[];
  /** The workloads that need a restart but are not selected. */
  readonly notSelected: readonly string[];
}

export function previewRestarts(survey: PodSurvey, policy: KeyPolicy): RestartPreview {
  const [restarted, notSelected]: [Workload[], Workload[]] = [[], []];
  const willChange = ({ kind, key, isStale, needsOld }: Held): boolean =>
    isStale ||
    needsOld ||
    (kind === "ca" && isEnding(policy) && policy.states.some((one) => one.key.name === key && one.trustsOld));
  for (const { workload, held } of listWorkloads(survey, policy)) {
    if (
      held.some((one) => willChange(one) && !isRestartUseless(one) && isSelected(workload, one.kind, policy))
    )
      restarted.push(workload);
    else if (held.some(({ needsOld }) => needsOld)) notSelected.push(workload);
  }
  const names = (all: readonly Workload[]): readonly string[] => all.map(formatWorkload).toSorted();
  return {
    restarted: names(restarted),
    withDowntime: names(restarted.filter(({ hasDowntime }) => hasDowntime)),
    notSelected: names(notSelected),
  };
}

/** Checks whether the approved stages end the trust in the old keys. Until then, nothing may invalidate an old credential. */
export function isEnding({ finishes, record }: KeyPolicy): boolean {
  return finishes || record.revokesNow === true;
}
