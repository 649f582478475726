// Determines which CAs, certificates and tokens a running pod has loaded during a key rotation.
import { type Pod, volumeDelayMs } from "../../model/cluster/pod.ts";
import { dayMs } from "../../model/duration.ts";
import type {
  KeyState,
  RotatedKeyName,
  RotationRecord,
  StageOptions,
} from "../../model/plan/key-rotation.ts";
import type { HeldCa, KeyAge } from "./api-bundles.ts";
import { findChange, type ObjectChange, type Since, type Timeline } from "./api-timeline.ts";
import type { TokenSigner } from "./api-tokens.ts";

/** What the files on the nodes say, and what the operator has approved. */
export interface KeyPolicy extends Pick<
  StageOptions,
  "finishes" | "restartsWorkloads" | "namedWorkloads" | "ignored" | "approvedLeaves"
> {
  readonly record: Pick<RotationRecord, "id" | "startedAt" | "revokesNow">;
  readonly states: readonly KeyState[];
  /** True once the stage `servers` is complete. */
  readonly areServersReplaced: boolean;
}

export type CredentialPod = Pick<
  Pod,
  | "workload"
  | "uid"
  | "node"
  | "createdAt"
  | "startedAt"
  | "mountsCa"
  | "caLoadedAt"
  | "objects"
  | "hostPaths"
  | "projectedSeconds"
>;

export interface TokenState {
  readonly signer: TokenSigner;
  /** True if an operator requested the token, or the API server has recorded its use. */
  readonly isInUse: boolean;
}

/** Objects are named as `--ignore` accepts them, such as `secret/NAMESPACE/NAME`. */
export interface PodSurvey {
  readonly pods: readonly CredentialPod[];
  readonly tokens: ReadonlyMap<string, TokenState>;
  readonly copies: ReadonlyMap<string, readonly HeldCa[]>;
  readonly timeline: Timeline | null;
  /** The API server's time. */
  readonly now: number;
}

/** Something that a pod loads, and that the rotation changes. */
export interface Credential {
  readonly key: RotatedKeyName;
  readonly kind: "ca" | "certificate" | "token" | "projected-token";
  /** True if a new pod would load something else. */
  readonly isStale: boolean;
  /** True if the pod stops working without the old key. */
  readonly needsOld: boolean;
  /** During a rollback: true if the pod may stop working without the new key. */
  readonly mayNeedNew: boolean;
  /** When the kubelet will have replaced a stale projected token. */
  readonly refreshedAt?: number;
}

/** The kubelet replaces a projected token after 80% of its lifetime, and at the latest after a day. */
export function tokenRefreshMs({ projectedSeconds }: CredentialPod): number {
  return Math.min((projectedSeconds ?? 0) * 800, dayMs);
}

export function listLoadedObjects({ objects }: CredentialPod): readonly string[] {
  return objects.map((name) => name.replace("s/", "/"));
}

export function listCredentials(
  pod: CredentialPod,
  survey: PodSurvey,
  policy: KeyPolicy,
): readonly Credential[] {
  const objects = listLoadedObjects(pod);
  return policy.states.flatMap((state) => {
    const context = { pod, survey, state, startedAt: policy.record.startedAt };
    const found =
      state.key.name === "sa"
        ? [
            ...describeProjectedToken(context),
            ...objects.flatMap((name) => describeSecretToken(context, name)),
          ]
        : [...describePublishedCa(context), ...objects.flatMap((name) => describeCopy(context, name))];
    return found.map((one) => ({ key: state.key.name, ...one }));
  });
}

interface PodContext {
  readonly pod: CredentialPod;
  readonly survey: PodSurvey;
  readonly state: KeyState;
  /** When the rotation started. */
  readonly startedAt: number;
}

type Described = readonly Omit<Credential, "key">[];

/** A container that is not running loads the current content when it starts. `undefined` means that nothing has changed. */
function loadedBefore({ createdAt, startedAt }: CredentialPod, since: Since | undefined): boolean {
  if (startedAt === null || since === undefined) return false;
  return since === null || (createdAt < since && startedAt < since + volumeDelayMs);
}

function describePublishedCa({ pod: whole, survey: { timeline }, state }: PodContext): Described {
  if (state.key.name !== "ca" || !whole.mountsCa) return [];
  const pod = { ...whole, startedAt: whole.caLoadedAt ?? whole.startedAt };
  const lacksNew = loadedBefore(pod, timeline?.newCaSince ?? null);
  // After a rollback, a pod that never loaded the new CA is already correct.
  const isStale = loadedBefore(pod, timeline?.ca?.since) && !(timeline?.ca?.set === "old" && lacksNew);
  const isOver = timeline === null && !state.trustsOld;
  const needsOld = !isOver && (state.trustsNew ? lacksNew : pod.startedAt !== null);
  return [{ kind: "ca", isStale, needsOld, mayNeedNew: isStale }];
}

function describeCopy({ pod, survey, state, startedAt }: PodContext, name: string): Described {
  const held = survey.copies.get(name)?.find(({ key }) => key === state.key.name);
  if (held === undefined) return [];
  const predates = loadedBefore(pod, startedAt);
  const missed = (change: ObjectChange, content: readonly KeyAge[]): boolean => {
    if (predates) return content.includes("new");
    const recorded = findChange(survey.timeline, change, name);
    // The timeline lacks the changes that the operator or an earlier version made.
    const isUnrecorded =
      recorded === undefined &&
      change !== "pruned" &&
      state.signs === "new" &&
      state.trustsOld &&
      content.includes("new");
    return loadedBefore(pod, isUnrecorded ? held.writtenAt : recorded);
  };
  const describe = (
    kind: Credential["kind"],
    content: readonly KeyAge[],
    change: ObjectChange,
  ): Described => {
    if (content.length === 0) return [];
    const isBehind = missed(change, content);
    return [
      {
        kind,
        isStale: isBehind || (kind === "ca" && missed("pruned", content)),
        needsOld: isBehind || !content.includes("new"),
        mayNeedNew: isBehind && !predates,
      },
    ];
  };
  return [...describe("ca", held.trusts, "extended"), ...describe("certificate", held.signedBy, "reissued")];
}

/** A network plugin writes a separate token to the node for its CNI binary, and may keep it for hours or forever. */
function copiesTokenToNode({ hostPaths }: CredentialPod): boolean {
  return hostPaths.some((path) => path.includes("/cni/net.d"));
}

function describeProjectedToken({ pod, survey: { timeline, now }, state }: PodContext): Described {
  // The volume gets its token as soon as the pod has a node, even if no container runs.
  if (pod.projectedSeconds === null || pod.node === "") return [];
  const since = timeline?.tokens === undefined ? -Infinity : (timeline.tokens.since ?? Infinity);
  const refreshedAt = copiesTokenToNode(pod) ? Infinity : since + tokenRefreshMs(pod) + volumeDelayMs;
  const isStale = pod.createdAt < since && now < refreshedAt;
  const isOver = timeline === null && !state.trustsOld;
  const hasSwitched = state.signs === "new" && timeline?.tokens?.signs === "new";
  return [
    {
      kind: "projected-token",
      isStale,
      needsOld: !isOver && (isStale || !hasSwitched),
      mayNeedNew: isStale,
      ...(isStale && Number.isFinite(refreshedAt) && { refreshedAt }),
    },
  ];
}

function describeSecretToken(
  { pod, survey: { timeline, tokens }, state }: PodContext,
  name: string,
): Described {
  const signer = tokens.get(name)?.signer;
  if (signer === undefined) return [];
  const recorded = findChange(timeline, "resigned", name);
  const since = recorded === undefined && signer === "new" ? timeline?.tokens?.since : recorded;
  const isStale = signer === state.signs && loadedBefore(pod, since);
  return [
    {
      kind: "token",
      isStale,
      needsOld: isStale || signer === "old",
      mayNeedNew: isStale || signer === "new",
    },
  ];
}
