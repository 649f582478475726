// Decides which workloads a key rotation restarts, which token Secrets it signs again, and which of them still need an old key.
import { isSameObject, type ObjectName } from "../../model/api-object.ts";
import { formatWorkload, type Workload, workloadObject } from "../../model/ca-copies.ts";
import type { Dependant, KeyState, RotatedKeyName } from "../../model/key-rotation.ts";
import { type Since, type Timeline, toTrustedSet } from "./api-timeline.ts";
import type { TokenSigner } from "./api-tokens.ts";

/** A pod that mounts the cluster CA or a service account token. Times are ms since the epoch. */
export interface CredentialPod {
  readonly workload: Workload;
  readonly name: string;
  readonly uid: string;
  readonly node: string;
  readonly isReady: boolean;
  readonly createdAt: number;
  /** When the oldest running container that mounts the CA or a token started; null if none runs. */
  readonly loadedAt: number | null;
  readonly mountsCa: boolean;
  /** The token Secrets that it loads, as `secret/NAMESPACE/NAME`. */
  readonly tokenSecrets: readonly string[];
  /** The longest lifetime of its projected tokens; null if it has none. */
  readonly projectedSeconds: number | null;
}

export interface WorkloadPolicy {
  readonly states: readonly KeyState[];
  readonly revokesNow: boolean;
  readonly restartsWorkloads: boolean;
  readonly namedWorkloads: readonly ObjectName[];
  readonly ignored: readonly string[];
}

export interface PodSurvey {
  readonly pods: readonly CredentialPod[];
  /** The signer of each token Secret, by `secret/NAMESPACE/NAME`. */
  readonly signers: ReadonlyMap<string, TokenSigner>;
  readonly timeline: Timeline | null;
  /** The API server's time. */
  readonly now: number;
}

export interface DueRestart {
  readonly workload: Workload;
  readonly pods: readonly CredentialPod[];
}

/** The kubelet refreshes a volume at its next sync of the pod, so a container that starts until then can load the old content. */
export const volumeDelayMs = 2 * 60_000;

function findState({ states }: WorkloadPolicy, name: RotatedKeyName): KeyState | undefined {
  return states.find(({ key }) => key.name === name);
}

/** A container that is not running loads the current content when it starts. */
function loadedBefore({ createdAt, loadedAt }: CredentialPod, since: Since): boolean {
  return loadedAt !== null && (since === null || (createdAt < since && loadedAt < since + volumeDelayMs));
}

function hasStaleCa(pod: CredentialPod, { timeline }: PodSurvey): boolean {
  if (!pod.mountsCa || timeline?.ca === undefined || !loadedBefore(pod, timeline.ca.since)) return false;
  // After a rollback, a pod that never loaded the new CA is already correct.
  return timeline.ca.set !== "old" || !loadedBefore(pod, timeline.newCaSince ?? null);
}

/** The kubelet replaces a projected token after 80% of its lifetime, and at the latest after a day. */
function hasStaleProjectedToken(pod: CredentialPod, { timeline, now }: PodSurvey): boolean {
  if (pod.projectedSeconds === null || timeline?.tokens === undefined) return false;
  const since = timeline.tokens.since ?? Infinity;
  const refreshMs = Math.min(pod.projectedSeconds * 800, 86_400_000) + volumeDelayMs;
  return pod.loadedAt !== null && pod.createdAt < since && now < since + refreshMs;
}

function hasStaleSecretToken(pod: CredentialPod, { timeline, signers }: PodSurvey): boolean {
  const { tokens, resigned = {} } = timeline ?? {};
  return pod.tokenSecrets.some((name) => {
    const since = name in resigned ? resigned[name] : tokens?.since;
    return since !== undefined && signers.get(name) === (tokens?.signs ?? "old") && loadedBefore(pod, since);
  });
}

function mountsToken({ projectedSeconds, tokenSecrets }: CredentialPod): boolean {
  return projectedSeconds !== null || tokenSecrets.length > 0;
}

/** Checks whether the options allow a restart for a key. Bare pods and pods with an emptyDir must be named. */
function isSelected(workload: Workload, key: "ca" | "sa", policy: WorkloadPolicy): boolean {
  if (policy.ignored.includes(formatWorkload(workload))) return false;
  if (policy.namedWorkloads.some((name) => isSameObject(name, workloadObject(workload)))) return true;
  if (workload.kind === "pod" || workload.hasEmptyDir) return false;
  if (policy.restartsWorkloads) return true;
  return (
    workload.namespace === "kube-system" &&
    workload.kind !== "statefulset" &&
    !(key === "ca" && policy.revokesNow)
  );
}

export function isOnIgnoredNode(
  { node }: CredentialPod,
  { ignored }: Pick<WorkloadPolicy, "ignored">,
): boolean {
  return ignored.includes(`node/${node}`);
}

/** Groups pods by workload, without those on ignored nodes. A workload has an emptyDir if any of its pods does. */
function groupPods(all: readonly CredentialPod[], policy: WorkloadPolicy): readonly DueRestart[] {
  const groups = new Map<string, { workload: Workload; readonly pods: CredentialPod[] }>();
  for (const pod of all) {
    const name = formatWorkload(pod.workload);
    const group = groups.get(name) ?? { workload: pod.workload, pods: [] };
    if (pod.workload.hasEmptyDir) group.workload = pod.workload;
    if (!isOnIgnoredNode(pod, policy)) group.pods.push(pod);
    groups.set(name, group);
  }
  return [...groups.values()];
}

/** Returns the selected workloads whose pods hold an outdated CA or token, with those pods. */
export function selectRestarts(survey: PodSurvey, policy: WorkloadPolicy): readonly DueRestart[] {
  const [ca, sa] = [findState(policy, "ca"), findState(policy, "sa")];
  // No server uses the new CA before the new keys sign, so one restart after that loads both the CA and a new token.
  const defersCa = ca?.signs === "old" && sa?.signs === "old" && toTrustedSet(ca) === "both";
  return groupPods(survey.pods, policy).flatMap(({ workload, pods }) => {
    const forCa = !defersCa && isSelected(workload, "ca", policy);
    const forToken = isSelected(workload, "sa", policy);
    // A bare pod is restarted in place, and keeps its projected token.
    const hasStaleToken = (pod: CredentialPod): boolean =>
      hasStaleSecretToken(pod, survey) || (workload.kind !== "pod" && hasStaleProjectedToken(pod, survey));
    const stale = pods.filter(
      (pod) => (forCa && hasStaleCa(pod, survey)) || (forToken && hasStaleToken(pod)),
    );
    return stale.length === 0 ? [] : [{ workload, pods: stale }];
  });
}

/**
 * Returns the names of the token Secrets to sign again. That invalidates a token immediately, so Secrets outside kube-system are
 * included only if their workload is restarted, or if their key is being withdrawn by a rollback or is no longer trusted.
 */
export function selectTokenSecrets(
  { pods, signers }: Pick<PodSurvey, "pods" | "signers">,
  policy: WorkloadPolicy,
): readonly string[] {
  const sa = findState(policy, "sa");
  if (sa === undefined) return [];
  const includesAll = policy.restartsWorkloads || sa.signs === "old" || !sa.trustsOld;
  const restarted = new Set(
    groupPods(pods, policy)
      .filter(({ workload }) => isSelected(workload, "sa", policy))
      .flatMap((group) => group.pods.flatMap(({ tokenSecrets }) => tokenSecrets)),
  );
  return [...signers]
    .filter(
      ([name, signer]) => signer === (sa.signs === "old" ? "new" : "old") && !policy.ignored.includes(name),
    )
    .map(([name]) => name)
    .filter((name) => includesAll || name.startsWith("secret/kube-system/") || restarted.has(name));
}

function trustsOnlyOldCa(pod: CredentialPod, { timeline }: PodSurvey, ca: KeyState): boolean {
  if (!pod.mountsCa || (timeline === null && !ca.trustsOld)) return false;
  return loadedBefore(pod, ca.trustsNew ? (timeline?.newCaSince ?? null) : null);
}

function holdsOldToken(pod: CredentialPod, survey: PodSurvey, sa: KeyState): boolean {
  if (pod.tokenSecrets.some((name) => survey.signers.get(name) === "old")) return true;
  if (survey.timeline === null && !sa.trustsOld) return false;
  if (sa.signs === "old" || survey.timeline?.tokens?.signs !== "new") return mountsToken(pod);
  return hasStaleProjectedToken(pod, survey) || hasStaleSecretToken(pod, survey);
}

function describeWorkload(workload: Workload): Pick<Dependant, "kind" | "name" | "mustBeNamed"> {
  const common = { kind: "workload", name: formatWorkload(workload) } as const;
  if (workload.kind === "pod") return { ...common, mustBeNamed: "bare-pod" };
  return workload.hasEmptyDir ? { ...common, mustBeNamed: "empty-dir" } : common;
}

/** Returns the workloads and token Secrets that stop working without the old keys. */
export function listPodDependants(survey: PodSurvey, policy: WorkloadPolicy): readonly Dependant[] {
  const [ca, sa] = [findState(policy, "ca"), findState(policy, "sa")];
  const dependants: Dependant[] = [];
  for (const { workload, pods } of groupPods(survey.pods, policy)) {
    const common = describeWorkload(workload);
    if (ca !== undefined && pods.some((pod) => trustsOnlyOldCa(pod, survey, ca)))
      dependants.push({ ...common, key: "ca", why: "trusts-only-old-ca" });
    if (sa !== undefined && pods.some((pod) => holdsOldToken(pod, survey, sa)))
      dependants.push({ ...common, key: "sa", why: "holds-old-token" });
  }
  for (const [name, signer] of survey.signers)
    if (signer === "old")
      dependants.push({ kind: "token-secret", name, key: "sa", why: "signed-by-old-key" });
  return dependants;
}

/** What a rollback withdraws next. `since` is when the old CA began to be distrusted. */
export type Withdrawal = { readonly key: "ca"; readonly since: number } | { readonly key: "sa" };

/** Returns the workloads and token Secrets that stop working without a new key. The API must already follow the restored files. */
export function listNewKeyDependants(
  survey: PodSurvey,
  policy: WorkloadPolicy,
  withdrawal: Withdrawal,
): readonly Dependant[] {
  const { key } = withdrawal;
  const isDependent = (pod: CredentialPod): boolean =>
    withdrawal.key === "ca"
      ? hasStaleCa(pod, survey) && (pod.loadedAt ?? 0) >= withdrawal.since
      : hasStaleProjectedToken(pod, survey) || hasStaleSecretToken(pod, survey);
  const why = key === "ca" ? "trusts-only-new-ca" : "holds-new-token";
  const workloads = groupPods(survey.pods, policy)
    .filter(({ pods }) => pods.some(isDependent))
    .map(({ workload }): Dependant => ({ ...describeWorkload(workload), key, why }));
  const secrets = [...survey.signers]
    .filter(([, signer]) => key === "sa" && signer === "new")
    .map(([name]): Dependant => ({ kind: "token-secret", name, key, why: "signed-by-new-key" }));
  return [...workloads, ...secrets];
}

/** Returns the workloads that the remaining stages restart, and those that need a restart but are not selected. */
export function previewRestarts(
  survey: PodSurvey,
  policy: WorkloadPolicy,
): { readonly restarted: string[]; readonly notSelected: string[] } {
  const dependants = listPodDependants(survey, policy).filter(({ kind }) => kind === "workload");
  const needsToken = new Set(dependants.filter(({ key }) => key === "sa").map(({ name }) => name));
  const restarted = new Set(selectRestarts(survey, policy).map(({ workload }) => formatWorkload(workload)));
  const changesCa = findState(policy, "ca")?.trustsOld === true;
  for (const { workload, pods } of groupPods(survey.pods, policy)) {
    const name = formatWorkload(workload);
    const forCa = changesCa && pods.some(({ mountsCa }) => mountsCa) && isSelected(workload, "ca", policy);
    if (forCa || (needsToken.has(name) && isSelected(workload, "sa", policy))) restarted.add(name);
  }
  const notSelected = [...new Set(dependants.map(({ name }) => name))].filter((name) => !restarted.has(name));
  return { restarted: [...restarted].toSorted(), notSelected: notSelected.toSorted() };
}
