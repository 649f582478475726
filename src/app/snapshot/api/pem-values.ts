// Lists the PEM data in Kubernetes API objects, connecting with a kubeconfig or through a control-plane node.
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { isAppError } from "../../../core/model/errors.ts";
import type { ReasonOrText } from "../../../core/model/reason.ts";
import { findServers } from "../../../core/plan/copies/stages.ts";
import type { KubeClient } from "../../../drivers/kubernetes/client/client.ts";
import { type PemValues, pemValues } from "../../../drivers/kubernetes/pem-values.ts";
import type { ReadPlace } from "../snapshot.ts";
import { readRunning } from "../live.ts";
import { openThroughNode } from "../../target/cluster-apis.ts";
import type { Session } from "../../target/target.ts";

export type ApiValues = PemValues & { readonly place: string };

/**
 * The result when the Kubernetes API could not be searched.
 * `reason` is null if no node has both an API server and an admin kubeconfig.
 */
export interface ApiSkipped {
  readonly reason: ReasonOrText | null;
}

/** Lists the PEM data stored in Kubernetes API objects, and then closes `client`. */
export async function listApiValues(client: KubeClient): Promise<ApiValues> {
  try {
    return { place: client.context ?? client.server, ...(await pemValues(client)) };
  } finally {
    client.close();
  }
}

/** Lists the PEM data stored in Kubernetes API objects, using the first control-plane node whose API server responds. */
export async function listThroughNodes(
  session: Session,
  read: readonly ReadPlace[],
  at: number,
): Promise<ApiValues | ApiSkipped> {
  let reason: ReasonOrText | null = null;
  for (const one of read.filter(runsApiServer)) {
    try {
      const values = await listThroughNode(session, one, at);
      if (values !== null) return values;
    } catch (error) {
      if (!isAppError(error)) throw error;
      reason = toFailureReason(error);
    }
  }
  return { reason };
}

function runsApiServer({ place, facts }: ReadPlace): boolean {
  const consumers = facts.inventory.nodes.flatMap((node) => node.consumers);
  return place.canConnect && !place.keepsRuns && consumers.some(({ name }) => name === "kube-apiserver");
}

async function listThroughNode(
  session: Session,
  { place, name }: ReadPlace,
  at: number,
): Promise<ApiValues | null> {
  const { read } = await readRunning({ ...session, places: [place] }, { at, commands: {}, isReadOnly: true });
  const [server] = read.flatMap(({ facts, live }) =>
    live === null ? [] : findServers({ facts, live: [live.facts], replaced: new Set() }),
  );
  if (server === undefined) return null;
  const store = place.openStore(name);
  try {
    return { ...(await listApiValues(await openThroughNode(session, store, server))), place: "API" };
  } finally {
    store.close();
  }
}
