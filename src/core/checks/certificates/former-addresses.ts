// Finds the addresses that a node had before its manifests were changed to a new one. Pure.
import { isLoopback } from "../../formats/hosts.ts";
import type { ExpectedSan } from "../../model/pki/inventory.ts";
import { subjectAltNames } from "../../pki/extensions.ts";
import type { Facts, SlotFacts } from "../facts.ts";

/**
 * Returns pairs of a node's previous and current address. kubeadm puts only the node's own addresses into etcd's
 * certificates, so an address that is in these certificates but in no node's flags is a previous address.
 */
export function findAddressChanges(facts: Facts, node: string): readonly (readonly [string, string])[] {
  const own = [...facts.slots.values()].filter(({ slot }) => slot.node === node);
  const flagged = (slots: readonly SlotFacts[]): readonly string[] =>
    slots.flatMap(({ slot }) =>
      slot.expected.sans.flatMap(({ kind, value, source }) =>
        kind === "ip" && source.startsWith("--") ? [value] : [],
      ),
    );
  const advertised = own
    .flatMap(({ slot }) => slot.expected.sans)
    .find(({ source }) => source.startsWith("--advertise-address "));
  if (advertised === undefined) return [];
  const today = new Set(flagged([...facts.slots.values()]));
  const etcd = own.filter(({ slot }) => slot.name === "etcd-server" || slot.name === "etcd-peer");
  const names = etcd.flatMap(({ slot, certificate }) => {
    const all = certificate.state === "present" ? subjectAltNames(certificate.value.leaf) : [];
    // Other installers add the addresses of all members, whose flags may not have been read.
    return slot.isOutsideKubeadm && all.some(({ value }) => value === advertised.value) ? [] : all;
  });
  return names.flatMap(({ kind, value }) => {
    const isFormer = kind === "ip" && !today.has(value) && !isLoopback(value);
    return isFormer ? [[value.toLowerCase(), advertised.value] as const] : [];
  });
}

/** Removes the node's previous addresses. A kubeconfig that names one needs a new address, and the certificate needs no SAN for it. */
export function withoutFormerAddresses(
  facts: Facts,
  { slot }: SlotFacts,
  names: readonly ExpectedSan[],
): readonly ExpectedSan[] {
  if (names.length === 0) return names;
  const former = new Map(findAddressChanges(facts, slot.node));
  return names.filter(({ value }) => !former.has(value.toLowerCase()));
}
