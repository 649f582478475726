// Warns about an external etcd that runs on none of the plan's nodes.
import type { Facts, SlotFacts } from "../../checks/facts.ts";
import type { Notice } from "../../model/plan/notice.ts";

/**
 * Returns a notice that lists the external etcd servers, which the plan does not cover. Returns an empty list if the plan
 * includes an etcd node or renews nothing.
 */
export function externalEtcdNotices(facts: Facts, renewed: readonly SlotFacts[]): readonly Notice[] {
  const { nodes } = facts.inventory;
  if (renewed.length === 0 || nodes.some(({ consumers }) => consumers.some(({ name }) => name === "etcd")))
    return [];
  const servers = nodes.flatMap(({ notes }) =>
    notes.flatMap(({ code, detail }) => (code === "external-etcd" ? detail.split(",") : [])),
  );
  return servers.length === 0 ? [] : [{ code: "etcd-not-in-plan", servers: [...new Set(servers)] }];
}
