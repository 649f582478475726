// Waits until the controller-manager has published the trusted CAs and signed the token Secrets, and records when it had.
import type { Reason } from "../../../core/model/reason.ts";
import { holdsTrusted, listRotatedCas } from "../../../core/policy/key-rotation/api-bundles.ts";
import {
  beginChanges,
  completeChanges,
  hasOpenChanges,
  parseTimeline,
  type Timeline,
} from "../../../core/policy/key-rotation/api-timeline.ts";
import { createSignerFinder } from "../../../core/policy/key-rotation/api-tokens.ts";
import { type PodSurvey, selectTokenSecrets } from "../../../core/policy/key-rotation/api-workloads.ts";
import {
  clearToken,
  type KubeCall,
  listCredentialPods,
  listRootCas,
  listTokenSecrets,
  readServerTime,
  readTimelineText,
  type TokenSecret,
  writeTimelineText,
} from "../../../drivers/kubernetes/rotation-objects.ts";
import { inParallel } from "../../in-parallel.ts";
import { type ApiContext, type Pending, retryUntilDone } from "./api-context.ts";

const concurrentWrites = 8;

export async function readPodSurvey(
  { id, policy }: ApiContext,
  call: KubeCall,
): Promise<PodSurvey & { readonly secrets: readonly TokenSecret[] }> {
  const [secrets, text, now] = await Promise.all([
    listTokenSecrets(call),
    readTimelineText(call),
    readServerTime(call),
  ]);
  const sa = policy.states.find(({ key }) => key.name === "sa");
  const findSigner = sa && createSignerFinder(sa.key);
  return {
    secrets,
    pods: await listCredentialPods(call, secrets),
    signers: new Map(findSigner ? secrets.map(({ name, token }) => [name, findSigner(token)]) : []),
    timeline: parseTimeline(text, id),
    now,
  };
}

async function findUnpublished(
  { policy }: ApiContext,
  call: KubeCall,
  secrets: readonly TokenSecret[],
): Promise<Pending | null> {
  const ca = listRotatedCas(policy.states).find(({ name }) => name === "ca");
  if (ca === undefined) return null;
  const late = [...(await listRootCas(call)), ...secrets].find(
    (one) => !one.isImmutable && !policy.ignored.includes(one.name) && !holdsTrusted(one.ca, ca),
  );
  const reason: Reason = "kube-controller-manager has not published the trusted CAs";
  return late === undefined ? null : { what: late.name, reason };
}

/** Timestamps have whole seconds, so only a pod from the next second is known to be newer than the change. */
async function awaitNextSecond({ timer, signal }: ApiContext, call: KubeCall): Promise<number> {
  const next = (await readServerTime(call)) + 1000;
  await timer.sleep(1000, signal);
  return next;
}

/**
 * Returns the Secrets to clear now. A cleared token stays empty until a controller-manager with the right key leads, so one
 * Secret is tried first, if possible one that no pod mounts.
 */
function limitToProbe(
  due: readonly TokenSecret[],
  { signers }: PodSurvey,
  { cleared, selected, mounted }: Readonly<Record<"cleared" | "selected" | "mounted", ReadonlySet<string>>>,
): readonly TokenSecret[] {
  const [probe] = cleared;
  if (probe === undefined)
    return due.toSorted((a, b) => Number(mounted.has(a.name)) - Number(mounted.has(b.name))).slice(0, 1);
  return selected.has(probe) || signers.get(probe) === "none"
    ? due.filter(({ name }) => name === probe)
    : due;
}

/** Aligns the CAs and tokens that pods load. Afterwards, the stored timeline identifies the pods that started too early. */
export function alignPublished(context: ApiContext): Promise<void> {
  const { id, policy } = context;
  const cleared = new Set<string>();
  return retryUntilDone(context, "namespace/kube-system", async (call) => {
    const survey = await readPodSurvey(context, call);
    const store = (timeline: Timeline): Promise<void> => writeTimelineText(call, JSON.stringify(timeline));
    const unpublished = await findUnpublished(context, call, survey.secrets);
    const selected = new Set(selectTokenSecrets(survey, policy));
    const due = survey.secrets.filter(({ name, isImmutable }) => selected.has(name) && !isImmutable);
    const mounted = new Set(survey.pods.flatMap(({ tokenSecrets }) => tokenSecrets));
    const resigning = due.map(({ name }) => name).filter((name) => mounted.has(name));
    // Store the intent first, so that the pods are still restarted if this process is killed.
    const timeline = beginChanges(survey.timeline, id, policy.states, {
      isCaBehind: unpublished !== null,
      resigning,
    });
    if (timeline !== null && JSON.stringify(timeline) !== JSON.stringify(survey.timeline))
      await store(timeline);
    if (unpublished !== null) return unpublished;
    await inParallel(
      limitToProbe(due, survey, { cleared, selected, mounted }),
      concurrentWrites,
      async (secret) => {
        if (!(await clearToken(call, secret)) || cleared.has(secret.name)) return;
        cleared.add(secret.name);
        context.onEvent({ type: "object-updated", name: secret.name });
      },
    );
    const unsigned =
      survey.secrets.find(
        ({ name, isImmutable }) =>
          survey.signers.get(name) === "none" && !isImmutable && !policy.ignored.includes(name),
      ) ?? due[0];
    if (unsigned !== undefined)
      return { what: unsigned.name, reason: "kube-controller-manager has not signed it" satisfies Reason };
    if (timeline !== null && hasOpenChanges(timeline))
      await store(completeChanges(timeline, await awaitNextSecond(context, call)));
    return null;
  });
}
