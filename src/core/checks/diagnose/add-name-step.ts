// Determines which nodes take part in adding a subject alternative name to a certificate.
import { canonicalizeHost } from "../../formats/hosts.ts";
import type { DiagnosisStep } from "../../model/checks/diagnosis.ts";
import type { SlotId } from "../../model/pki/inventory.ts";
import { memberCountBeyondNode } from "../nodes/several-members.ts";
import type { NodeKnowledge } from "./knowledge.ts";

/** Returns the renewal that adds `name`. Any API server may answer for a name that is not one node's own. */
export function addNameStep(
  slots: readonly SlotId[],
  name: string,
  node: NodeKnowledge,
): Extract<DiagnosisStep, { readonly code: "renew" }> {
  const { facts } = node;
  const step = { code: "renew", slots, sans: [name] } as const;
  if (facts.inventory.nodes[0]?.isWorker === true) return { ...step, scope: "worker" };
  const isOfApiServer = slots.some((id) => facts.slots.get(id)?.slot.name === "apiserver");
  if (!isOfApiServer || isOwnName(name, node)) return step;
  return { ...step, scope: memberCountBeyondNode(facts) === null ? "shared" : "control-plane" };
}

/** Ignores the addresses of the node's interfaces, because one of them may be a virtual IP. */
function isOwnName(name: string, { facts }: NodeKnowledge): boolean {
  const peer = [...facts.slots.values()].find(({ slot }) => slot.name === "etcd-peer");
  return [
    ...facts.inventory.nodes.map(({ node }) => node),
    ...(peer?.slot.expected.sans ?? []).map(({ value }) => value),
  ].some((own) => canonicalizeHost(own) === canonicalizeHost(name));
}
