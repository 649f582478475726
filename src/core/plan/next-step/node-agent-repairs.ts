// Restores a worker's damaged credential of a program that runs on every node. No renewal can: the worker cannot prove the identity. Pure.
import { chainsToAnchor, hasMatchingKey } from "../../checks/certificates/issuer-checks.ts";
import { type Facts, namedAuthority, type SlotFacts, workerFlag } from "../../checks/facts.ts";
import { findUserName, isNodeAgentUser } from "../../checks/kubeconfigs/user-credential.ts";
import { isForbidden } from "../../checks/unreadable.ts";
import type { FileRepair } from "../../model/checks/next-step.ts";
import { distinct } from "../../model/distinct.ts";
import type { Holder } from "../../model/pki/inventory.ts";
import { subjectAltNames } from "../../pki/extensions.ts";

/**
 * Returns the repairs that copy the credentials of kube-proxy or a network plugin from a control-plane node. Installers give all
 * nodes the same ones, so the worker gains no identity. Omits the files that `others` repair.
 * @param doubtful the nodes with a damaged or foreign CA, which are no source
 */
export function copyNodeAgentFiles(
  facts: Facts,
  others: readonly FileRepair[],
  doubtful: ReadonlySet<string>,
): readonly FileRepair[] {
  const slots = [...facts.slots.values()].filter(({ slot }) => slot.management === "renew");
  const isOnWorker = ({ slot }: SlotFacts): boolean => workerFlag(facts, slot.node).isWorker === true;
  return slots.filter(isOnWorker).flatMap((lost) => {
    const { node, holder } = lost.slot;
    const paths = listPaths(holder);
    if (!isDamaged(lost) || others.some(({ file }) => file.node === node && paths.includes(file.path)))
      return [];
    const servers = new Set(
      [...facts.slots.values()].flatMap(({ slot, cluster }) =>
        slot.node === node ? (cluster?.server ?? []) : [],
      ),
    );
    const source = slots.find(
      (one) =>
        !isOnWorker(one) &&
        !doubtful.has(one.slot.node) &&
        listPaths(one.slot.holder).join() === paths.join() &&
        isOfNodeAgent(facts, one) &&
        (holder.form === "pem" || servers.has(one.cluster?.server ?? "")),
    );
    if (source === undefined) return [];
    return paths.map((path, index): FileRepair => {
      const isPrivate = index === 0;
      return {
        code: "copy",
        file: { node, path },
        from: { node: source.slot.node, path },
        isPrivate,
        exists: (holder.form === "pem" && isPrivate ? lost.key : lost.certificate).state !== "missing",
      };
    });
  });
}

/** Returns the file with the key first. */
function listPaths(holder: Holder): readonly string[] {
  if (holder.form === "kubeconfig") return [holder.file.path];
  return holder.key === null ? [] : distinct([holder.key.path, holder.certificate.path]);
}

function isDamaged({ slot, certificate, key }: SlotFacts): boolean {
  if ([certificate, key].some((one) => one.state === "unreadable" && isForbidden(one.reason))) return false;
  if (certificate.state === "missing") return !slot.optional || key.state === "present";
  return certificate.state !== "present" || !hasMatchingKey(certificate.value.leaf, key);
}

/** A certificate with a SAN may belong to one node. */
function isOfNodeAgent(facts: Facts, found: SlotFacts): boolean {
  const ca = namedAuthority(facts, found.slot)?.signing;
  if (ca == null || found.certificate.state !== "present") return false;
  const { leaf } = found.certificate.value;
  return (
    isNodeAgentUser(findUserName(found) ?? "") &&
    subjectAltNames(leaf).length === 0 &&
    hasMatchingKey(leaf, found.key) &&
    chainsToAnchor(leaf, [], [ca])
  );
}
