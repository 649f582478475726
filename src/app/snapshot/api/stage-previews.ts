// Reads the API objects that the stages of a renewal would change.
import { isDeepStrictEqual } from "node:util";
import type { LiveFacts } from "../../../core/model/cluster/live.ts";
import { isFailure } from "../../../core/model/observation.ts";
import { isExpired } from "../../../core/model/pki/validity.ts";
import type { CopyStage, Survey } from "../../../core/model/plan/stage.ts";
import { type Reason, makeReason } from "../../../core/model/reason.ts";
import { unreachedSurvey } from "../../../core/plan/copies/stage-plan.ts";
import { draftStages } from "../../../core/plan/copies/stages.ts";
import type { ShareLists } from "../../../drivers/kubernetes/shared-lists.ts";
import { systemClock } from "../../../drivers/system/system-ports.ts";
import { describeGate } from "../../../engine/stages/gate.ts";
import { type SearchObserver, previewStage } from "../../../engine/stages/survey.ts";
import { openClusterApis } from "../../target/cluster-apis.ts";
import type { SnapshotWithFacts } from "../snapshot.ts";

type ReadNodes = Pick<SnapshotWithFacts, "target" | "facts" | "live" | "store" | "earlyApi">;

/**
 * Returns the stages of a renewal that update Kubernetes API objects and restart workloads. Returns an empty list for a hosted
 * control plane, because the main part of its plan already updates the certificate copies in its Secrets.
 */
export function stagesFor(
  { target: { cluster, places }, facts, live }: ReadNodes,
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

interface PreviewOptions {
  readonly signal?: AbortSignal;
  readonly observer?: SearchObserver;
  /** Shares the lists of the nodes' cluster with other readers. */
  readonly share?: ShareLists;
}

/** Searches the API of each stage for the objects and workloads that the stage would select now. */
export function previewStages(
  { target, facts, live, store, earlyApi }: ReadNodes,
  stages: readonly CopyStage[],
  { signal, observer, share }: PreviewOptions = {},
): Promise<readonly Survey[]> {
  const preview = async (stage: CopyStage): Promise<Survey> => {
    const isOwn = stage.id === "copies";
    const [first] = isOwn && stage.place.id === "cluster" ? stage.place.servers : [];
    const connected = earlyApi && isDeepStrictEqual(first, earlyApi.server) ? await earlyApi.client : null;
    const search = (lists: ShareLists): Promise<Survey> =>
      previewStage({ apis: openClusterApis(target, store, { share: lists, connected }), store }, stage, {
        at: facts.at,
        ...(isOwn && { observer }),
        ...(signal && { signal }),
      });
    if (isOwn && share) return search(share);
    const { createSharedLists, streamedResources } =
      await import("../../../drivers/kubernetes/shared-lists.ts");
    return createSharedLists()(streamedResources, search);
  };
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

function whyDown(live: readonly LiveFacts[], node: string): Reason | null {
  const own = live.find(({ inventory }) => inventory.node === node);
  const process = own?.processes.get("kube-apiserver");
  if (process?.state === "exited" || process?.state === "absent") return makeReason("no-api-server");
  const [listener] =
    own?.inventory.processes.find(({ consumer }) => consumer === "kube-apiserver")?.endpoints ?? [];
  const served = listener && own?.served.get(listener.id);
  if (served && isFailure(served)) return served.reason;
  if (process?.state === "running" && process.healthFailure) return process.healthFailure.reason;
  // TLS uses the real time, even if certificates are evaluated at another.
  return served && isExpired(served, systemClock.now()) ? makeReason("server-certificate-expired") : null;
}
