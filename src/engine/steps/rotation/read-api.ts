// Reads the pods, tokens and CA copies that a key rotation affects. Used by its preview, its status and its runs.
import {
  formatCopyName,
  type HeldCa,
  listRotatedCas,
} from "../../../core/checks/key-rotation/api-bundles.ts";
import { parseTimeline } from "../../../core/checks/key-rotation/api-timeline.ts";
import { createSignerFinder } from "../../../core/checks/key-rotation/api-tokens.ts";
import type { KeyPolicy, PodSurvey } from "../../../core/checks/key-rotation/pod-credentials.ts";
import { type ApiObject, certificateResources } from "../../../core/model/cluster/api-object.ts";
import type { Dependant } from "../../../core/model/plan/key-rotation.ts";
import { assessCopy } from "../../../core/plan/rotation/secret-leaves.ts";
import type { ClusterApi } from "../../ports/cluster-api.ts";
import type { TokenSecret } from "../../ports/key-objects.ts";

export interface PodReading extends Omit<PodSurvey, "copies"> {
  readonly secrets: ReadonlyMap<string, TokenSecret>;
}

export async function readPods(api: ClusterApi, { record, states }: KeyPolicy): Promise<PodReading> {
  const [listed, { pods }, { value }, now] = await Promise.all([
    api.listTokenSecrets(),
    api.listPods(),
    api.readTimeline(),
    api.readServerTime(),
  ]);
  const secrets = new Map(listed.map((one) => [formatCopyName(one.ref), one]));
  const sa = states.find(({ key }) => key.name === "sa");
  const findSigner = sa && createSignerFinder(sa.key);
  const tokens = new Map(
    findSigner &&
      [...secrets].map(
        ([name, { token, isInUse }]) => [name, { signer: findSigner(token), isInUse }] as const,
      ),
  );
  return { secrets, tokens, pods, now, timeline: parseTimeline(value ?? "", record.id) };
}

/** Calls `visit` for each built-in object that holds PEM data. */
export async function scanCopies(
  api: Pick<ClusterApi, "scan">,
  visit: (object: ApiObject) => void,
): Promise<void> {
  await Promise.all(
    certificateResources.map((resource) =>
      api.scan({ ...resource, namespace: null, name: null }, (object) => {
        if (object.fields.length > 0) visit(object);
      }),
    ),
  );
}

export interface CopyReading extends Pick<PodSurvey, "copies"> {
  readonly dependants: readonly Dependant[];
}

export async function readCopies(api: ClusterApi, policy: KeyPolicy, at: number): Promise<CopyReading> {
  const cas = listRotatedCas(policy.states);
  const copies = new Map<string, readonly HeldCa[]>();
  const dependants: Dependant[] = [];
  if (cas.length > 0)
    await scanCopies(api, (object) => {
      const assessed = cas.map((ca) => assessCopy(object, { policy, ca, at }));
      const held = assessed.flatMap((one) => one.held);
      if (held.length > 0) copies.set(formatCopyName(object.ref), held);
      dependants.push(...assessed.flatMap((one) => one.dependants));
    });
  return { copies, dependants: dependants.toSorted((a, b) => a.name.localeCompare(b.name)) };
}

export async function readPodSurvey(api: ClusterApi, policy: KeyPolicy): Promise<PodSurvey> {
  const pods = await readPods(api, policy);
  return { ...pods, copies: (await readCopies(api, policy, pods.now)).copies };
}
