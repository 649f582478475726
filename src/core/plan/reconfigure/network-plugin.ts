// Finds what the network plugin still knows of old addresses. Calico and flannel store the address that they detect at startup in
// Node annotations, and Cilium and Calico can be configured with that of an API server. Pure.
import { mentionsHost } from "../../formats/hosts.ts";
import { distinct } from "../../model/distinct.ts";
import type { AddressNotice } from "../../model/plan/address-notice.ts";
import type { Reason } from "../../model/reason.ts";

export interface PluginValue {
  /** `KIND/[NAMESPACE/]NAME`. */
  readonly object: string;
  readonly key: string;
  readonly text: string;
}

export interface PluginFacts {
  readonly annotations: readonly PluginValue[];
  readonly settings: readonly PluginValue[];
  readonly pods: readonly { readonly namespace: string; readonly name: string; readonly node: string }[];
  /** Why these lists may be incomplete. */
  readonly failure: Reason | null;
}

/** The kubelet updates this annotation itself. */
const providedNodeIp = "alpha.kubernetes.io/provided-node-ip";

export function listPluginNotices(
  plugin: PluginFacts,
  oldHosts: readonly string[],
  movedNodes: readonly string[],
): readonly AddressNotice[] {
  const search = (
    code: "plugin-annotations" | "plugin-settings",
    values: readonly PluginValue[],
  ): readonly AddressNotice[] => {
    const found = values.filter(({ key, text }) => key !== providedNodeIp && mentionsHost(text, oldHosts));
    return found.length === 0
      ? []
      : [{ code, references: distinct(found.map(({ object, key }) => `${object} (${key})`)) }];
  };
  const pods = plugin.pods.flatMap(({ namespace, name, node }) =>
    movedNodes.includes(node) ? `${namespace}/${name}` : [],
  );
  return [
    ...search("plugin-settings", plugin.settings),
    ...(pods.length > 0 ? [{ code: "plugin-pods" as const, pods }] : []),
    ...search("plugin-annotations", plugin.annotations),
    ...(plugin.failure ? [{ code: "plugin-unknown" as const, reason: plugin.failure }] : []),
  ];
}
