// Checks kubeconfigs for a previous cluster's credentials, an outdated address, and a client certificate that cannot rotate.
// Pure.
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { Facts, SlotFacts } from "../facts.ts";
import { createFindingFactory } from "../finding-factory.ts";
import type { ReadableSlot } from "../readable-slot.ts";
import { findAddressChanges } from "./former-addresses.ts";
import { trustsAnother } from "./issuer-checks.ts";
import { findOriginalSlot } from "./originals.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    /** A kubeconfig left over from an earlier cluster on this node. `isAlone`: the file contains nothing else. */
    "kubeconfig-of-older-cluster": {
      readonly path: string;
      readonly original: string;
      readonly isAlone: boolean;
    };
    /** `dated` is the dated file name under which the kubelet would store the certificate. */
    "kubelet-client-no-link": { readonly path: string; readonly dated: string };
    /** A kubeconfig points to a former address of the node. */
    "server-has-moved": { readonly path: string; readonly former: string; readonly now: string };
  }
}

/** Returns the host of a server URL, such as `192.0.2.11` for `https://192.0.2.11:6443`. IPv6 brackets are removed. */
function hostOfServer(server: string | null | undefined): string {
  const match = /^https?:\/\/(?:\[([^\]]+)\]|([^:/?#]+))/i.exec(server ?? "");
  return (match?.[1] ?? match?.[2] ?? "").toLowerCase();
}

/** Returns the node's admin kubeconfig from which a user's copy would be made. */
function findAdminOriginal(facts: Facts, { slot }: SlotFacts): SlotFacts | undefined {
  return slot.copyOf
    .map((id) => facts.slots.get(id))
    .find((original) => original?.certificate.state === "present");
}

/**
 * Detects a kubeconfig that is left over from a previous cluster: it connects to this cluster's address but trusts another CA.
 * For such a kubeconfig, returns the path of the current admin kubeconfig. Returns null for all other kubeconfigs, including
 * those of unrelated clusters.
 */
export function detectPreviousCluster(facts: Facts, slot: SlotFacts): { readonly original: string } | null {
  if (slot.slot.management !== "copy" || slot.certificate.state !== "present") return null;
  if (!trustsAnother(facts, slot) || findOriginalSlot(facts, slot) !== null) return null;
  const host = hostOfServer(slot.cluster?.server);
  const own = [...facts.slots.values()].filter(({ slot: { management, node } }) => {
    return (management === "renew" || management === "kubelet") && node === slot.slot.node;
  });
  const original = findAdminOriginal(facts, slot)?.cluster?.object.address.path;
  const hasSameServer = host !== "" && own.some(({ cluster }) => hostOfServer(cluster?.server) === host);
  return hasSameServer && original !== undefined ? { original } : null;
}

export function checkPreviousCluster({ facts, report, context }: ReadableSlot): readonly AnyFinding[] {
  const previousCluster = detectPreviousCluster(context.facts, facts);
  if (previousCluster === null || facts.cluster === undefined) return [];
  const { path } = facts.cluster.object.address;
  const users = [...context.facts.slots.values()].filter(
    ({ cluster }) => cluster?.object.address.path === path && cluster.object.address.node === facts.slot.node,
  );
  const hasSingleUser = users.length === 1;
  return [
    report("kubeconfig-of-older-cluster", "warning", { path, isAlone: hasSingleUser, ...previousCluster }),
  ];
}

/**
 * Detects a kubelet client certificate that is a regular file instead of a symlink. The kubelet refuses to replace such a file
 * (client-go, certificate_store.go: updateSymlink). In the result, `dated` is the timestamped file name that the kubelet would
 * use for a certificate issued at `notBefore`. Returns null for a symlink and for all other certificates.
 */
export function findUnlinkedKubeletClient(
  { slot: { holder, management }, objects: [object] }: SlotFacts,
  notBefore: number,
): { readonly path: string; readonly dated: string } | null {
  const isRotated = holder.form === "pem" && isRotatedName(holder.certificate.path);
  if (management !== "kubelet" || !isRotated || !object || object.link !== null) return null;
  const { path } = object.address;
  return { path, dated: datedName(path, notBefore) };
}

export function isRotatedName(path: string): boolean {
  return path.endsWith("/kubelet-client-current.pem");
}

/**
 * Returns the name that the kubelet gives a certificate received at `at`, such as `kubelet-client-2026-11-22-16-00-00.pem` for
 * `kubelet-client-current.pem`.
 */
export function datedName(path: string, at: number): string {
  const [date = "", time = ""] = new Date(at).toISOString().split(/[T.]/);
  return path.replace(/current(?=[^/]*$)/, `${date}-${time.replaceAll(":", "-")}`);
}

export function clientIsNoLink({ facts, leaf, report }: ReadableSlot): readonly AnyFinding[] {
  const found = findUnlinkedKubeletClient(facts, leaf.notBefore);
  return found === null ? [] : [report("kubelet-client-no-link", "warning", found)];
}

/** Reports kubeconfigs that still connect to the previous address of an API server. */
export function formerAddresses(facts: Facts): readonly AnyFinding[] {
  const former = new Map(facts.inventory.nodes.flatMap(({ node }) => findAddressChanges(facts, node)));
  const seen = new Set<string>();
  return [...facts.slots.values()].flatMap(({ slot, cluster }) => {
    const now = former.get(hostOfServer(cluster?.server));
    if (!cluster || now === undefined) return [];
    const { address } = cluster.object;
    const key = `${address.node}${address.path}#${cluster.name}`;
    if (seen.has(key)) return [];
    seen.add(key);
    const { path } = address;
    const params = { path, former: hostOfServer(cluster.server), now };
    return [createFindingFactory(slot, address)("server-has-moved", "warning", params)];
  });
}
