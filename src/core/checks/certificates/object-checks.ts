// Checks the attributes of a file, regardless of its content: mode, owner and symlinks. Pure.
import type { AnyFinding } from "../../model/checks/finding.ts";
import { expiresWithin } from "../../model/pki/validity.ts";
import { octal } from "../../model/run/file-record.ts";
import type { Facts, ObjectFacts, SlotFacts } from "../facts.ts";
import { createFindingFactory } from "../finding-factory.ts";

declare module "../../model/checks/finding.ts" {
  interface FindingParams {
    "mode-too-open": { readonly path: string; readonly mode: string; readonly atMost: string };
    "owner-unexpected": { readonly path: string; readonly uid: number; readonly gid: number };
    "link-leaves-tree": {
      readonly path: string;
      readonly target: string;
      /** The targets of all such links of the certificate and its key. */
      readonly targets?: readonly string[];
    };
  }
}

export function fileFindings(facts: Facts, slot: SlotFacts, withinMs: number): readonly AnyFinding[] {
  const { holder } = slot.slot;
  const keyPath = holder.form === "kubeconfig" ? holder.file.path : (holder.key?.path ?? "");
  const targets = [
    ...new Set(slot.objects.flatMap(({ link, linkLeavesTree }) => (linkLeavesTree ? (link ?? []) : []))),
  ];
  // A symlink only makes a renewal need an option, so it matters only when that renewal is due.
  const isHarmless =
    slot.certificate.state === "present" && !expiresWithin(slot.certificate.value.leaf, facts.at, withinMs);
  // Another owner or a stricter mode could lock out the program that reads the file.
  const { origin, management, isAdopted = false } = slot.slot;
  const hasUnknownReader =
    origin.kind === "scan" && slot.slot.optional && (management === "observe" || isAdopted);
  return slot.objects
    .flatMap((object) => objectFindings(slot.slot, object, keyPath, facts))
    .map((finding) =>
      finding.code === "link-leaves-tree"
        ? {
            ...finding,
            severity: isHarmless ? "info" : "warning",
            params: { ...finding.params, targets },
          }
        : { ...finding, severity: hasUnknownReader ? "info" : finding.severity },
    );
}

/**
 * Checks one file's mode, owner and symlink. The limit is 0600 for keys and kubeconfigs, 0644 otherwise (CIS 1.1.13 to 1.1.21).
 */
export function objectFindings(
  subject: { readonly id: string; readonly node: string; readonly name: string },
  object: ObjectFacts,
  keyPath: string,
  facts: Facts,
): readonly AnyFinding[] {
  if (!object.permissions) return [];
  const { mode, uid, gid } = object.permissions;
  const { path } = object.address;
  const report = createFindingFactory(subject, object.address);
  const atMost = path === keyPath ? 0o600 : 0o644;
  // Perennial writes nothing on a distribution that it only monitors, and snaps access all their files through the symlink
  // `current`.
  const isReadOnly = facts.inventory.nodes.some(
    ({ node, owner }) => node === subject.node && owner !== undefined,
  );
  // The owner's permission to execute exposes nothing. Kubespray sets it on all of etcd's files.
  const isTooPermissive = (mode & 0o677 & ~atMost) !== 0;
  return [
    ...(isTooPermissive
      ? [report("mode-too-open", "warning", { path, mode: octal(mode), atMost: octal(atMost) })]
      : []),
    ...(ownerIsExpected(object, facts) ? [] : [report("owner-unexpected", "warning", { path, uid, gid })]),
    ...(object.linkLeavesTree && !isReadOnly
      ? [report("link-leaves-tree", "info", { path, target: object.link ?? "" })]
      : []),
  ];
}

/**
 * Accepts root or the owner of the node's CA files, as in a directory unpacked by an ordinary user. Files under /home are exempt.
 * Next to the CA of an etcd that kubeadm did not set up, only that CA's owner counts, because Kubespray gives its files to `etcd`.
 */
function ownerIsExpected(object: ObjectFacts, facts: Facts): boolean {
  if (object.permissions?.uid === 0 || object.address.path.startsWith("/home/")) return true;
  if (isReadWithoutRoot(object, facts)) return true;
  const ofNode = [...facts.authorities.values()].filter(({ slot }) => slot.node === object.address.node);
  const directory = object.address.path.replace(/[^/]*$/, "");
  const ofEtcd = ofNode.filter(
    ({ slot }) => slot.isOutsideKubeadm && slot.certificate.path.replace(/[^/]*$/, "") === directory,
  );
  const owners = (ofEtcd.length > 0 ? ofEtcd : ofNode).flatMap((authority) =>
    authority.objects.flatMap(({ permissions }) => permissions?.uid ?? []),
  );
  return owners.length > 0 && owners.every((uid) => uid === object.permissions?.uid);
}

/** Checks whether a unit with `User=` reads the file. Such a unit would not start if its keys belonged to root. */
function isReadWithoutRoot({ address }: ObjectFacts, { inventory }: Facts): boolean {
  const { processes = [], certificates = [] } =
    inventory.nodes.find(({ node }) => node === address.node) ?? {};
  const named = processes.flatMap(({ user, files }) =>
    user === undefined ? [] : files.flatMap(({ path, key }) => [path, key]),
  );
  const referencedByKubeconfigs = certificates.flatMap(({ holder, namedBy }) =>
    holder.form === "pem" && namedBy && named.includes(namedBy.file.path)
      ? [holder.certificate.path, holder.key?.path]
      : [],
  );
  return [...named, ...referencedByKubeconfigs].includes(address.path);
}
