// Waits until the controller-manager has published the trusted CAs and signed the token Secrets, and records when it had.
import {
  formatCopyName,
  holdsTrusted,
  listRotatedCas,
} from "../../../core/checks/key-rotation/api-bundles.ts";
import {
  beginChanges,
  completeChanges,
  listChangeTimes,
} from "../../../core/checks/key-rotation/api-timeline.ts";
import { listLoadedObjects } from "../../../core/checks/key-rotation/pod-credentials.ts";
import { selectTokenSecrets } from "../../../core/checks/key-rotation/token-secrets.ts";
import { type Reason, makeReason } from "../../../core/model/reason.ts";
import type { ClusterApi } from "../../ports/cluster-api.ts";
import type { TokenSecret } from "../../ports/key-objects.ts";
import { currentApi } from "../api/current-api.ts";
import {
  buildEdit,
  findPending,
  type KeyContext,
  type Pending,
  reconcile,
  storeTimeline,
  updateObjects,
} from "./key-context.ts";
import { readPods } from "./read-api.ts";

/** Afterwards, the stored timeline identifies the pods that started too early. */
export function awaitPublished(context: KeyContext): Promise<void> {
  const { policy } = context.keys;
  const cleared = new Set<string>();
  return reconcile(context, "namespace/kube-system", async (own, api) => {
    const survey = await readPods(api, policy);
    const unpublished = await findUnpublished(own, [...survey.secrets.values()]);
    const mounted = new Set(survey.pods.flatMap(listLoadedObjects));
    const isWritable = (name: string): boolean => survey.secrets.get(name)?.isImmutable === false;
    const isRequired = (name: string): boolean => isWritable(name) && !policy.ignored.includes(name);
    const due = selectTokenSecrets(survey, policy)
      .filter(isWritable)
      .toSorted((a, b) => Number(mounted.has(a)) - Number(mounted.has(b)));
    // Store the intent first, so that the pods are still restarted if this process is killed.
    const timeline = beginChanges(survey.timeline, policy.record.id, policy.states, {
      isCaBehind: unpublished !== null,
      resigning: due.filter((name) => mounted.has(name)),
    });
    await storeTimeline(own, timeline);
    if (unpublished !== null) return unpublished;
    const required = due.filter(isRequired);
    const empty = [...survey.tokens].flatMap(([name, { signer }]) =>
      signer === "none" && isRequired(name) ? [name] : [],
    );
    const [unsigned] = [...empty, ...required];
    // An ignored token is cleared once and not waited for.
    const names = unsigned === undefined ? due : limitToProbe(required, empty, cleared);
    const failure = await clearTokens(
      own,
      names.flatMap((name) => survey.secrets.get(name) ?? []),
    );
    for (const name of names) cleared.add(name);
    if (unsigned !== undefined)
      return failure ?? { what: unsigned, reason: makeReason("not-signed-by-controller") };
    if (timeline !== null && listChangeTimes(timeline).includes(null))
      await storeTimeline(own, completeChanges(timeline, await awaitNextSecond(own, api)));
    return null;
  });
}

async function findUnpublished(
  context: KeyContext,
  secrets: readonly TokenSecret[],
): Promise<Pending | null> {
  const { states, ignored } = context.keys.policy;
  const ca = listRotatedCas(states).find(({ name }) => name === "ca");
  if (ca === undefined) return null;
  const late = [...(await currentApi(context).listRootCas()), ...secrets].find(
    (one) => !one.isImmutable && !ignored.includes(formatCopyName(one.ref)) && !holdsTrusted(one.ca, ca),
  );
  const reason: Reason = makeReason("trust-not-published");
  return late === undefined ? null : { what: formatCopyName(late.ref), reason };
}

/** Returns the Secrets to clear now. A cleared token stays empty until a controller-manager with the right key leads, so one is tried first. */
function limitToProbe(
  due: readonly string[],
  empty: readonly string[],
  [probe]: ReadonlySet<string>,
): readonly string[] {
  if (probe === undefined) return due.slice(0, 1);
  return due.includes(probe) || empty.includes(probe) ? due.filter((name) => name === probe) : due;
}

/** Removes the tokens, so that the controller-manager signs new ones. */
async function clearTokens(context: KeyContext, secrets: readonly TokenSecret[]): Promise<Pending | null> {
  const edits = secrets.map((secret) =>
    buildEdit(secret, [
      { pointer: "/data/token", old: Buffer.from(secret.token).toString("base64"), new: null },
    ]),
  );
  const results = await updateObjects(context, edits);
  return secrets.flatMap(({ ref }, index) => findPending(ref, results[index]) ?? [])[0] ?? null;
}

/** Timestamps have whole seconds, so only a pod from the next second is known to be newer than the change. */
async function awaitNextSecond(context: KeyContext, api: ClusterApi): Promise<number> {
  const next = (await api.readServerTime()) + 1000;
  await api.timer.sleep(1000, context.signal);
  return next;
}
