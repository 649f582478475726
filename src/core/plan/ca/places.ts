// Finds every object on the nodes that holds the certificate of a renewed CA, and adds it to the plan's writes.
import { listWritableCopies } from "../../checks/certificates/ca-copies.ts";
import {
  findSigningAuthority,
  type AuthorityFacts,
  type Facts,
  type ObjectFacts,
  type SlotFacts,
} from "../../checks/facts.ts";
import { rootCaIdentity } from "../../codec/anchors.ts";
import { anchorsOf } from "../../codec/content.ts";
import { formatAddress } from "../../model/address.ts";
import { isIssued } from "../../model/pki/inventory.ts";
import type { Anchor, Content, RenewRequest } from "../../model/plan/plan.ts";
import type { Refusal } from "../../model/plan/refusal.ts";
import type { Certificate } from "../../pki/certificate.ts";
import type { PlannedWrite } from "../common/planned-write.ts";
import { linkRefusals } from "../renew/refusals.ts";

/** A PEM file or kubeconfig that contains certificates. */
interface CertificateFile {
  readonly object: ObjectFacts;
  readonly codec: "pem" | "kubeconfig";
  readonly certificates: readonly Certificate[];
}

/**
 * Adds the writes that replace renewed CA certificates in every file that contains them. If a file is already in `written`, the
 * CA certificate is replaced in the same write. The additional writes come first in the result, starting with the CAs' own files.
 */
export function withAnchors(facts: Facts, written: readonly PlannedWrite[]): readonly PlannedWrite[] {
  const renewed = [...facts.authorities.values()].filter(
    ({ plannedIssue }) => plannedIssue?.isRenewed === true,
  );
  if (renewed.length === 0) return written;
  const found = new Map<string, { readonly place: CertificateFile; readonly anchors: readonly Anchor[] }>();
  for (const place of placesOf(facts)) {
    const anchors = anchorsFor(place, renewed);
    const known = found.get(realPath(place.object));
    if (anchors.length === 0 || known?.place.object.link === null) continue;
    found.set(realPath(place.object), { place, anchors });
  }
  const merged = written.map((each) => {
    const anchors =
      found.get(realPath(each.facts))?.anchors ?? anchorsFor(describeBase(facts, each), renewed);
    const content = anchors.length > 0 ? anchored(each.content, anchors) : null;
    return content ? { ...each, content } : each;
  });
  const writtenPaths = new Set(written.map((each) => realPath(each.facts)));
  const additionalWrites = [...found].flatMap(([path, { place, anchors }]): readonly PlannedWrite[] => {
    const { object, codec } = place;
    const content: Content = { form: "anchors", codec, anchors };
    return writtenPaths.has(path)
      ? []
      : [{ address: formatAddress(object.address), facts: object, content, isKey: false }];
  });
  return [...additionalWrites, ...merged];
}

/**
 * Refuses to write a CA certificate through a symlink that points outside the directories that Perennial writes by default, unless the
 * operator has allowed the symlink's target.
 */
export function linkedAnchors(facts: Facts, request: RenewRequest): readonly Refusal[] {
  return withAnchors(facts, []).flatMap(({ facts: object, content }) => {
    const slot = facts.authorities.get(anchorsOf(content)[0]?.slot ?? "")?.slot;
    return slot === undefined ? [] : linkRefusals({ slot, objects: [object] }, request);
  });
}

/** Describes the old copy from which a missing kubeconfig is recreated. It embeds the CA of its user. */
function describeBase(facts: Facts, { facts: object, content }: PlannedWrite): CertificateFile {
  const users = content.form === "kubeconfig" && content.from !== undefined ? content.users : [];
  const certificates = users
    .flatMap(({ slot }) => facts.slots.get(slot) ?? [])
    .flatMap(({ slot }) => findSigningAuthority(facts, slot)?.signing ?? []);
  return { object, codec: "kubeconfig", certificates };
}

function anchored(content: Content, anchors: readonly Anchor[]): Content | null {
  const { form } = content;
  return form === "pem-certificate" || form === "pem-combined" || form === "kubeconfig"
    ? { ...content, anchors }
    : null;
}

/** Returns the symlink-resolved location of an object, because two paths may refer to one file. */
function realPath({ address, link }: ObjectFacts): string {
  return `${address.node}:${link ?? address.path}`;
}

function placesOf(facts: Facts): readonly CertificateFile[] {
  const { authorities, slots } = facts;
  return [
    ...[...authorities.values()].flatMap(filesOfAuthority),
    ...[...slots.values()].filter(({ unwritable }) => unwritable === undefined).flatMap(filesOfSlot),
    ...listWritableCopies(facts).map(({ object, codec, bundles }) => ({
      object,
      codec,
      certificates: bundles.flatMap(({ certificates }) => certificates),
    })),
  ];
}

function filesOfAuthority({ slot, certificate, objects }: AuthorityFacts): readonly CertificateFile[] {
  const at = formatAddress(slot.certificate);
  const object = objects.find(({ address }) => formatAddress(address) === at);
  if (certificate.state !== "present" || object === undefined) return [];
  return [{ object, codec: "pem", certificates: certificate.value.certificates }];
}

function filesOfSlot({
  slot,
  certificate,
  objects,
  trusted,
  cluster,
}: SlotFacts): readonly CertificateFile[] {
  const { holder } = slot;
  const at = formatAddress(holder.form === "pem" ? holder.certificate : holder.file);
  const object = objects.find(({ address }) => formatAddress(address) === at);
  const codec = holder.form;
  // A CA certificate in the place of a leaf is not a copy to update, because the renewal of the leaf replaces it.
  const own: readonly CertificateFile[] =
    certificate.state === "present" && object !== undefined
      ? [
          {
            object,
            codec,
            certificates: certificate.value.certificates.filter(
              (one) => one !== certificate.value.leaf || !isIssued(slot),
            ),
          },
        ]
      : [];
  if (cluster?.isEmbedded !== true || trusted === null) return own;
  return [{ object: cluster.object, codec: "kubeconfig", certificates: trusted }, ...own];
}

/**
 * Maps the CA certificates in a file or Secret to renewed CAs. Prefers the CA on the same node, because the file is
 * verified against that one.
 */
function anchorsFor(
  { object, certificates }: CertificateFile,
  renewed: readonly AuthorityFacts[],
): readonly Anchor[] {
  const keys = new Set(certificates.flatMap((each) => rootCaIdentity(each) ?? []));
  return [...keys].flatMap((identity) => {
    const same = renewed.filter(({ signing }) => signing !== null && rootCaIdentity(signing) === identity);
    const slot = same.find(({ slot: own }) => own.node === object.address.node) ?? same[0];
    return slot === undefined ? [] : [{ slot: slot.slot.id, identity }];
  });
}
