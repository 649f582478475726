// Compares the cluster that `--kubeconfig` and `--context` name with the nodes of a session. The cluster's API is not contacted.
import type { NamedCluster } from "../../core/model/named-cluster.ts";
import { compareWithNodes } from "../../core/policy/named-cluster.ts";
import { certificatesIn } from "../../core/policy/observe.ts";
import { kubeSource, openKubeSource } from "../../drivers/kubernetes/client/kube-source.ts";
import { readPem } from "../../drivers/kubernetes/client/kubeconfig-files.ts";
import { gather } from "../snapshot/gather.ts";
import { readPlaces } from "../snapshot/snapshot.ts";
import type { Session } from "./target.ts";

export interface ClusterFlags {
  readonly kubeconfig: string | null;
  readonly context: string | null;
}

/**
 * Compares the CAs that the given kubeconfig trusts with the CAs of the session's nodes.
 * @throws AppError `kubeconfig-missing`, `kubeconfig-unusable`, `input-unreadable`, or the error that prevents reading a single
 *   node
 */
export async function compareNamedCluster(
  session: Session,
  { kubeconfig, context }: ClusterFlags,
  at: number,
): Promise<NamedCluster> {
  const { environment } = session;
  const access = await openKubeSource(kubeSource({ environment, kubeconfig }), { environment, context });
  const { authority, place, server } = access.cluster;
  const trusted = certificatesIn((await readPem(authority, place)) ?? new Uint8Array());
  const { read } = await readPlaces(session, async (node) => {
    const { facts } = await gather(node, session.choice, at, { wipe: true });
    return { place: node, name: facts.inventory.nodes[0]?.node ?? "", facts };
  });
  return {
    context: access.context ?? "",
    kubeconfig: place.path,
    server,
    ...compareWithNodes(trusted, read),
  };
}
