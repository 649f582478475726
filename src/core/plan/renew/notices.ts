// Builds the notices to read before approving a plan, such as capped lifetimes, needed restarts and loose file modes.
import { holdsAuthority } from "../../checks/certificates/authority-holders.ts";
import { findUnlinkedKubeletClient } from "../../checks/certificates/kubeconfig-checks.ts";
import { kubeletVerification } from "../../checks/certificates/kubelet-serving.ts";
import {
  type AuthorityFacts,
  type Facts,
  type SlotFacts,
  findSigningAuthority,
  type ObjectFacts,
  plannedExpiry,
} from "../../checks/facts.ts";
import { sortByRestartOrder } from "../../checks/nodes/consumers.ts";
import { countMembersIfExpired, hasExpiredQuorum } from "../../checks/nodes/several-members.ts";
import { formatAddress } from "../../model/address.ts";
import type { ProcessSlot } from "../../model/cluster/live.ts";
import type { Notice } from "../../model/plan/notice.ts";
import type { RenewRequest } from "../../model/plan/plan.ts";
import { type Permissions, keyMode, octal } from "../../model/run/file-record.ts";
import { findVolatileDirectory } from "../../model/volatile-directory.ts";
import { signingBundle } from "../ca/signing-bundle.ts";
import { keepsKey, chooseSuccessorSeconds } from "../common/preserved-properties.ts";
import { describeSecret } from "../common/secret-copies.ts";
import { withCorrection } from "./corrections.ts";
import { lifetimeNotices } from "./lifetimes.ts";

export type NodeConsumer = Pick<ProcessSlot, "node" | "consumer">;

interface Changed {
  readonly renewed: readonly SlotFacts[];
  readonly following: readonly SlotFacts[];
  readonly request: RenewRequest;
  /** True if an external CA chose the validity period. */
  readonly isSigned?: boolean;
  /** Checks whether the plan restarts a process, or has found that it needs no restart. */
  readonly isHandled: (process: NodeConsumer) => boolean;
}

/** Returns the notices about the side effects of renewing the selected certificates. */
export function buildRenewalNotices(facts: Facts, changed: Changed): readonly Notice[] {
  return [
    ...corrections(facts, changed),
    ...copiedManifests(facts, changed),
    ...copiesElsewhere(facts, changed),
    ...reportEarlierExpiry(facts, changed),
    ...caps(facts, changed),
    ...swapWindowNotices(facts, changed),
    ...membersTogetherNotices(facts, changed),
    ...restarts(facts, changed),
    ...signingBundleNotices(facts, changed),
    ...bundles(facts, changed),
    ...openModeNotices(changed),
    ...lostKeyAccessNotices(changed),
    ...unlinkedClientNotices(facts, changed),
    ...volatileDirectoryNotices(changed),
    ...untrustedKubelets(facts, changed),
    ...(changed.isSigned === true ? [] : lifetimeNotices(facts, changed.renewed, changed.request)),
  ];
}

/** Reports corrected certificates. Subject changes come first because they most need the operator's review. */
function corrections(facts: Facts, { renewed }: Changed): readonly Notice[] {
  const all = renewed.flatMap((slot) => {
    const { correction } = withCorrection(facts, slot);
    return correction === undefined ? [] : [{ code: "corrected", slot: slot.slot.id, correction } as const];
  });
  const isOfName = ({ correction }: (typeof all)[number]): boolean => correction.subject !== undefined;
  return [...all.filter(isOfName), ...all.filter((notice) => !isOfName(notice))];
}

/** Warns about duplicate manifests: a restarted pod may start from either file. */
function copiedManifests({ inventory }: Facts, { renewed, following }: Changed): readonly Notice[] {
  const concerned = new Set([...renewed, ...following].map(({ slot }) => slot.node));
  return inventory.nodes.flatMap(({ node, copiedManifests: copies = [] }): readonly Notice[] =>
    copies.length > 0 && concerned.has(node)
      ? [{ code: "manifests-copied", node, paths: copies.map(({ path }) => path) }]
      : [],
  );
}

function copiesElsewhere({ inventory, profile }: Facts, { renewed }: Changed): readonly Notice[] {
  const concerned = new Set(renewed.map(({ slot }) => slot.node));
  const secrets = (profile?.secretCopies ?? []).map(describeSecret);
  const places = new Set(
    inventory.nodes.flatMap(({ node, elsewhere = [] }) =>
      concerned.has(node) ? [...elsewhere, ...secrets] : [],
    ),
  );
  return places.size === 0 ? [] : [{ code: "copies-elsewhere", places: [...places] }];
}

function untrustedKubelets({ inventory }: Facts, { renewed }: Changed): readonly Notice[] {
  const slots = renewed.flatMap(({ slot }) => (slot.isSelfSigned ? [slot.id] : []));
  const isRejected = slots.length > 0 && kubeletVerification(inventory) === "verified";
  return isRejected ? [{ code: "kubelet-serving-untrusted", slots }] : [];
}

/** Reports kubelet client certificates that are regular files. The kubelet rotates its certificate only through a symlink. */
function unlinkedClientNotices({ at }: Facts, { renewed }: Changed): readonly Notice[] {
  return renewed.flatMap((slot): readonly Notice[] => {
    const found = findUnlinkedKubeletClient(slot, at);
    return found === null ? [] : [{ code: "client-is-no-link", node: slot.slot.node, path: found.path }];
  });
}

/** Warns if a certificate is written to a directory that the next reboot empties. */
function volatileDirectoryNotices({ renewed }: Changed): readonly Notice[] {
  return renewed.flatMap(({ slot: { holder, node } }): readonly Notice[] => {
    const { store, path } = holder.form === "kubeconfig" ? holder.file : holder.certificate;
    const directory = store === "file" ? findVolatileDirectory(path) : null;
    return directory === null ? [] : [{ code: "volatile-directory", node, path, directory }];
  });
}

/** Warns if a renewed certificate would expire earlier than the one it replaces. */
function reportEarlierExpiry(
  facts: Facts,
  { renewed, request, isSigned = false }: Changed,
): readonly Notice[] {
  if (isSigned) return [];
  const expiringEarlier = renewed.flatMap((slot) => {
    if (slot.certificate.state !== "present") return [];
    const { notAfter } = slot.certificate.value.leaf;
    const cap = plannedExpiry(findSigningAuthority(facts, slot.slot)) ?? Infinity;
    const newNotAfter = Math.min(facts.at + chooseSuccessorSeconds(facts, slot, request) * 1000, cap);
    return newNotAfter < notAfter && notAfter > facts.at ? [{ id: slot.slot.id, notAfter, newNotAfter }] : [];
  });
  if (expiringEarlier.length === 0) return [];
  return [
    {
      code: "ends-earlier",
      slots: expiringEarlier.map(({ id }) => id),
      notAfter: Math.max(...expiringEarlier.map(({ notAfter }) => notAfter)),
      newNotAfter: Math.max(...expiringEarlier.map(({ newNotAfter }) => newNotAfter)),
    },
  ];
}

function caps(facts: Facts, { renewed, request, isSigned = false }: Changed): readonly Notice[] {
  if (isSigned) return [];
  return renewed.flatMap((slot): readonly Notice[] => {
    const authority = findSigningAuthority(facts, slot.slot);
    const cap = plannedExpiry(authority);
    if (
      !authority ||
      cap === undefined ||
      facts.at + chooseSuccessorSeconds(facts, slot, request) * 1000 <= cap
    )
      return [];
    return [{ code: "validity-capped", slot: slot.slot.id, authority: authority.slot.name, notAfter: cap }];
  });
}

/**
 * Warns that etcd >= 3.2 may read a mismatched key and certificate between two renames, because it reloads on every handshake.
 */
function swapWindowNotices(facts: Facts, { renewed, request }: Changed): readonly Notice[] {
  // The fields of an API object change in one write.
  const ids = new Set(
    renewed
      .filter(({ slot: { holder } }) => holder.form === "pem" && holder.certificate.kind !== "object")
      .filter(({ slot }) => !keepsKey(slot, request))
      .map(({ slot }) => slot.id),
  );
  const consumers = consumersOf(facts).filter(
    (consumer) =>
      consumer.name === "etcd" &&
      consumer.slots.some((slot) => ids.has(slot)) &&
      !isBefore32(consumer.version),
  );
  return consumers.length === 0
    ? []
    : [{ code: "swap-window", consumers: consumers.map((consumer) => consumer.name) }];
}

function isBefore32(version: string | null): boolean {
  const [major = 3, minor = 2] = (version ?? "").split(".").map(Number);
  return major < 3 || (major === 3 && minor < 2);
}

function restarts(facts: Facts, { renewed, following, isHandled }: Changed): readonly Notice[] {
  const ids = new Set([...renewed, ...following].map((slot) => slot.slot.id));
  const consumers = consumersOf(facts)
    .filter((consumer) => consumer.slots.some((slot) => ids.has(slot)))
    // Containers that the run cannot restart get the notice `pod-restart-needed` instead.
    .filter(({ apiPod, container }) => apiPod === undefined || container !== undefined)
    .map(({ node, name }) => ({ node, consumer: name }));
  const isKubeletSlot = ({ slot }: SlotFacts): boolean =>
    slot.management === "kubelet" || slot.name === "kubelet-server";
  const kubelets = renewed
    .filter(isKubeletSlot)
    .map(({ slot }) => ({ node: slot.node, consumer: "kubelet" }));
  const left = [...consumers, ...kubelets, ...oldCaHolders(facts)].filter((each) => !isHandled(each));
  // The notice lists each kind of process once, whichever nodes run it.
  const all = [...new Set(left.map(({ consumer }) => consumer))];
  if (all.length === 0) return [];
  const isTogether = membersTogetherNotices(facts, { renewed }).length > 0 && all.includes("etcd");
  return [
    {
      code: "restart-needed",
      consumers: sortByRestartOrder(all, consumersOf(facts)),
      ...(isTogether ? { isTogether } : {}),
      ...(all.includes("etcd") && hasExpiredQuorum(facts) && { isRecovery: true }),
    },
  ];
}

export function renewedAuthorities({ authorities }: Facts): readonly AuthorityFacts[] {
  return [...authorities.values()].filter(({ plannedIssue }) => plannedIssue?.isRenewed === true);
}

/** Returns the processes that have the old certificate of a renewed CA in memory. */
function oldCaHolders(facts: Facts): readonly NodeConsumer[] {
  const renewed = renewedAuthorities(facts);
  const own = consumersOf(facts).map(({ node, name, slots }) => ({ node, consumer: name, reads: slots }));
  const kubelets = facts.inventory.nodes.map(({ node, certificates }) => ({
    node,
    consumer: "kubelet",
    reads: certificates
      .filter(({ management, name }) => management === "kubelet" || name === "kubelet.conf")
      .map(({ id }) => id),
  }));
  return [...own, ...kubelets].filter((holder) =>
    renewed.some((each) => each.slot.node === holder.node && holdsAuthority(facts, holder, each)),
  );
}

/** Warns, before a controller-manager is restarted, that its signing certificate file is a bundle. */
function signingBundleNotices(facts: Facts, { renewed }: Changed): readonly Notice[] {
  const ids = new Set(renewed.map((slot) => slot.slot.id));
  const restarted = consumersOf(facts).filter(({ slots }) => slots.some((slot) => ids.has(slot)));
  return restarted.flatMap(({ name, node }) =>
    name === "kube-controller-manager" ? (signingBundle(facts, node) ?? []) : [],
  );
}

function membersTogetherNotices(facts: Facts, { renewed }: Pick<Changed, "renewed">): readonly Notice[] {
  const members = renewed.length === 0 ? null : countMembersIfExpired(facts);
  if (members === null) return [];
  const authorities = renewedAuthorities(facts).map(({ slot }) => slot.name);
  return [{ code: "members-together", members, ...(authorities.length === 0 ? {} : { authorities }) }];
}

function consumersOf(facts: Facts): Facts["inventory"]["nodes"][number]["consumers"] {
  return facts.inventory.nodes.flatMap((node) => node.consumers);
}

function bundles(facts: Facts, { renewed }: Changed): readonly Notice[] {
  const names = new Set(
    renewed.flatMap((slot) => {
      const authority = findSigningAuthority(facts, slot.slot);
      return authority?.certificate.state === "present" && authority.certificate.value.certificates.length > 1
        ? [authority.slot.name]
        : [];
    }),
  );
  return [...names].map((authority) => ({ code: "authority-bundle", authority }));
}

/** Reports kubeconfigs that other users can access. Their mode is kept because it may be intentional. */
function openModeNotices({ renewed, following }: Changed): readonly Notice[] {
  return [...renewed, ...following]
    .filter((slot) => slot.slot.holder.form === "kubeconfig")
    .flatMap((slot) => filesOf(slot.objects))
    .filter(({ mode }) => (mode & 0o077) !== 0)
    .map(({ address, mode }) => ({
      code: "mode-kept-open",
      address: formatAddress(address),
      mode: octal(mode),
    }));
}

function filesOf(objects: readonly ObjectFacts[]): readonly (Permissions & Pick<ObjectFacts, "address">)[] {
  return objects.flatMap(({ address, permissions }) => (permissions ? [{ ...permissions, address }] : []));
}

/** Warns if a non-root group loses read access when a new key gets a stricter mode. The owner and root keep their access. */
function lostKeyAccessNotices({ renewed, request }: Changed): readonly Notice[] {
  const keys = renewed.flatMap(({ slot, objects }) => {
    const { holder } = slot;
    if (holder.form !== "pem" || (keepsKey(slot, request) && holder.key !== null)) return [];
    const address = formatAddress(holder.key ?? holder.certificate);
    return objects.filter((object) => formatAddress(object.address) === address);
  });
  return filesOf(keys)
    .filter(({ mode, gid }) => (mode & 0o040) !== 0 && gid !== 0)
    .map(({ address, mode, gid }) => ({
      code: "group-loses-key",
      address: formatAddress(address),
      mode: octal(mode),
      newMode: octal(keyMode(mode)),
      gid,
    }));
}
