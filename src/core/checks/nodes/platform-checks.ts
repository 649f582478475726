// Reports the platform that manages the cluster: its name, its token-based kubeconfigs, and the reason why a node is skipped, if
// any.
import { fileAddress } from "../../model/address.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { PlatformSkipReason, PlatformFacts } from "../../model/cluster/platform.ts";
import type { NodeInventory } from "../../model/pki/inventory.ts";
import type { Facts } from "../facts.ts";
import { createFindingFactory } from "../finding-factory.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    "platform-recognised": {
      readonly platform: PlatformFacts["id"];
      readonly role: PlatformFacts["role"];
      /** The platform's name for the cluster, and the file that contains it. */
      readonly cluster: PlatformFacts["cluster"];
    };
    "platform-left-alone": { readonly platform: PlatformFacts["id"]; readonly why: PlatformSkipReason };
    /** The distribution has a node that distributes certificates, and that node was not read. */
    "manager-unread": { readonly profile: string };
    "token-kubeconfig-left": { readonly platform: PlatformFacts["id"]; readonly path: string };
  }
}

export function platformFindings({ node, platform: found }: NodeInventory): readonly AnyFinding[] {
  if (found === undefined) return [];
  const { id: platform, mark, role, cluster, leftAlone: skipReason, tokenKubeconfigs } = found;
  const path = mark ?? "/";
  const report = createFindingFactory(
    { id: `${node}/${platform}`, node, name: platform },
    fileAddress(node, path),
  );
  if (skipReason?.code === "no-marks")
    return [report("platform-left-alone", "warning", { platform, why: skipReason })];
  return [
    ...(skipReason === null ? [] : [report("platform-left-alone", "warning", { platform, why: skipReason })]),
    report("platform-recognised", "info", { platform, role, cluster }),
    ...tokenKubeconfigs.map((token) => {
      const of = createFindingFactory(
        { id: `${node}${token}`, node, name: token.slice(1) },
        fileAddress(node, token),
      );
      return of("token-kubeconfig-left", "info", { platform, path: token });
    }),
  ];
}

/**
 * Checks whether the profile defines a manager node, which distributes certificates to other nodes, and no such node was read.
 */
export function isManagerUnread({ profile, inventory }: Facts): boolean {
  return profile?.distributorFiles !== undefined && !inventory.nodes.some(({ handsOut }) => handsOut);
}

/**
 * Reports that no manager node, which distributes certificates to other nodes, was read. The finding is informational, because no
 * process reads the copies on a manager node and a cluster may have no such node.
 */
export function managerFindings(facts: Facts): readonly AnyFinding[] {
  const { inventory } = facts;
  const node = inventory.nodes[0]?.node;
  if (node === undefined || !isManagerUnread(facts)) return [];
  const report = createFindingFactory(
    { id: `${node}/manager`, node, name: "manager" },
    fileAddress(node, "/"),
  );
  return [report("manager-unread", "info", { profile: inventory.profile.id })];
}
