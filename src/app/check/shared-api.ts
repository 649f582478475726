// Whether a control-plane node may have others beside it that its own files do not name.
import { mayHaveUnknownPeers } from "../../core/policy/several-members.ts";
import type { Facts } from "../../core/policy/facts.ts";
import { discoverClusterSigns } from "../../drivers/discovery/cluster-signs.ts";
import { gatherClusterSigns, type ProfileChoice } from "../read/gather.ts";
import type { ReadableNode } from "../session/place.ts";

/** Where its kubeconfigs find the API, when that is no address of this node: a load balancer is made for several masters. Null where nothing speaks of others. */
export async function sharedApi(
  node: ReadableNode,
  choice: ProfileChoice,
  facts: Facts,
): Promise<string | null> {
  if (!mayHaveUnknownPeers(facts)) return null;
  const { servers } = await gatherClusterSigns(node, choice, discoverClusterSigns);
  return servers[0]?.value ?? null;
}
