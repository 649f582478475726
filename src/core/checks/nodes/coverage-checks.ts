// Reports gaps in a check's coverage and easily missed problems: unreadable referenced files, additional static pods, copied or
// missing manifests, a kubelet that does not rotate, and certificates managed by another tool. Pure.
import { addressAt, fileAddress } from "../../model/address.ts";
import type { AnyFinding } from "../../model/checks/finding.ts";
import type { Owner } from "../../model/cluster/owner.ts";
import type { NodeInventory } from "../../model/pki/inventory.ts";
import { expiresWithin, isExpired } from "../../model/pki/validity.ts";
import type { Reason } from "../../model/reason.ts";
import { getRotationState } from "../certificates/rotation.ts";
import { providesApiAddress } from "../diagnose/named-roles.ts";
import type { Facts, SlotFacts } from "../facts.ts";
import { createFindingFactory, type FindingSubject } from "../finding-factory.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    /** Another tool renews most or all of the node's certificates. */
    "renewed-elsewhere": { readonly owner: Owner };
    /** A process refers to this file in `field` of `source`, and the file could not be read. */
    "named-unread": {
      readonly process: string;
      readonly path: string;
      readonly source: string;
      readonly field: string;
      readonly reason: Reason;
      readonly isHidden?: true;
    };
    "directory-not-searched": { readonly path: string; readonly reason: Reason };
    /** The unit's command line cannot be determined from its files. */
    "process-unclear": { readonly process: string; readonly path: string; readonly reason: Reason };
    /** `found` is the path of a matching manifest; null if there is none in the usual locations. */
    "manifest-missing": {
      readonly component: string;
      readonly path: string;
      readonly neededBy: string;
      readonly found: string | null;
      readonly lacksDirectory?: true;
    };
    "manifest-copied": { readonly path: string; readonly original: string };
    /** `holdsAddress`: the pod holds the virtual IP through which clients reach the API server. */
    "pod-loses-certificate": {
      readonly pod: string;
      readonly path: string;
      readonly certificate: string;
      readonly notAfter: number;
      readonly holdsAddress: boolean;
      /** The socket of the container runtime. */
      readonly socket: string;
    };
    "rotation-off": { readonly notAfter: number };
    "rotation-overdue": { readonly notAfter: number };
  }
}

export function checkCoverage(
  node: NodeInventory,
  { facts, withinMs }: { readonly facts: Facts; readonly withinMs: number },
): readonly AnyFinding[] {
  return [
    ...ownerOf(node),
    ...unreadableReferences(node),
    ...unlistedDirectoryFindings(node),
    ...manifests(node),
    ...otherStaticPodFindings(node, { facts, withinMs }),
    ...[...facts.slots.values()]
      .filter(({ slot }) => slot.node === node.node)
      .flatMap((slot) => rotation(slot, facts.at, withinMs)),
  ];
}

function subject(node: string, name: string): FindingSubject {
  return { id: `${node}/${name}`, node, name };
}

function ownerOf({ node, owner }: NodeInventory): readonly AnyFinding[] {
  if (owner === undefined) return [];
  return [
    createFindingFactory(subject(node, owner.id), fileAddress(node, "/"))("renewed-elsewhere", "info", {
      owner,
    }),
  ];
}

/** Reports each unreadable referenced path once, even if several processes refer to it. */
function unreadableReferences(place: NodeInventory): readonly AnyFinding[] {
  const { node, processes = [] } = place;
  const all = processes.flatMap(({ name: process, unread: names }) =>
    names.map((name) => ({ process, ...name })),
  );
  const first = new Map(all.toReversed().map((one) => [one.path, one]));
  return [...first.values()].map(({ process, path, source, field, reason, isHidden }) => {
    const report = createFindingFactory(subject(node, path.replace(/^\//, "")), addressAt(place, source));
    return field === "ExecStart"
      ? report("process-unclear", "warning", { process, path, reason })
      : report("named-unread", "warning", {
          process,
          path,
          source,
          field,
          reason,
          ...(isHidden === true ? { isHidden } : {}),
        });
  });
}

/** These are only notes, because the files that the control plane needs are read by their paths. */
function unlistedDirectoryFindings({ node, unlistedDirectories = [] }: NodeInventory): readonly AnyFinding[] {
  return unlistedDirectories.map(({ path, reason }) => {
    const report = createFindingFactory(subject(node, path), fileAddress(node, path));
    return report("directory-not-searched", "info", { path, reason });
  });
}

function manifests({
  node,
  copiedManifests = [],
  missingManifests = [],
}: NodeInventory): readonly AnyFinding[] {
  return [
    ...missingManifests.map(({ component, manifest, ...evidence }) =>
      createFindingFactory(subject(node, component), fileAddress(node, manifest))(
        "manifest-missing",
        "critical",
        { component, path: manifest, ...evidence },
      ),
    ),
    ...copiedManifests.map(({ path, original }) =>
      createFindingFactory(subject(node, path), fileAddress(node, path))("manifest-copied", "warning", {
        path,
        original,
      }),
    ),
  ];
}

/** Returns the kubelet's default runtime socket: dockershim before Kubernetes 1.24, containerd since. */
function usualSocket(consumers: NodeInventory["consumers"]): string {
  const version = consumers.find(({ name }) => name === "kube-apiserver")?.version ?? "";
  return Number(version.split(".")[1]) < 24 ? "/var/run/dockershim.sock" : "/run/containerd/containerd.sock";
}

/** Reports static pods outside the control plane that authenticate with an expired or expiring certificate. */
function otherStaticPodFindings(
  { consumers }: NodeInventory,
  { facts, withinMs }: { readonly facts: Facts; readonly withinMs: number },
): readonly AnyFinding[] {
  return consumers.flatMap(({ isOther, manifest, name, slots, socket = usualSocket(consumers) }) => {
    if (isOther !== true || manifest === null) return [];
    return slots.flatMap((id) => {
      const read = facts.slots.get(id);
      if (read?.certificate.state !== "present") return [];
      const { leaf } = read.certificate.value;
      if (!expiresWithin(leaf, facts.at, withinMs)) return [];
      const report = createFindingFactory(subject(manifest.node, name), manifest);
      const severity = isExpired(leaf, facts.at) ? "critical" : "warning";
      return [
        report("pod-loses-certificate", severity, {
          pod: name,
          path: manifest.path,
          certificate: read.slot.name,
          notAfter: leaf.notAfter,
          holdsAddress: providesApiAddress(name),
          socket,
        }),
      ];
    });
  });
}

/** Reports why the kubelet is not rotating a certificate. The expiry date has a separate finding. */
function rotation(slot: SlotFacts, at: number, withinMs: number): readonly AnyFinding[] {
  const state = getRotationState(slot, at);
  if (state === "works" || slot.certificate.state !== "present") return [];
  const { leaf } = slot.certificate.value;
  if (isExpired(leaf, at)) return [];
  const { holder } = slot.slot;
  const report = createFindingFactory(slot.slot, holder.form === "pem" ? holder.certificate : holder.file);
  const severity = state === "overdue" || expiresWithin(leaf, at, withinMs) ? "warning" : "info";
  return [
    report(state === "off" ? "rotation-off" : "rotation-overdue", severity, { notAfter: leaf.notAfter }),
  ];
}
