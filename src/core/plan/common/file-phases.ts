// Builds the phases that change files: back up, archive, issue, stage, replace and verify.
import { findUnlinkedKubeletClient, isRotatedName } from "../../checks/certificates/kubeconfig-checks.ts";
import { type Facts, type ObjectFacts, type SlotFacts, findSigningAuthority } from "../../checks/facts.ts";
import { replacesKey } from "../../codec/content.ts";
import { type Address, formatAddress, type NodeName } from "../../model/address.ts";
import type { SlotId } from "../../model/pki/inventory.ts";
import type {
  Correction,
  IssueStep,
  CertificateStep,
  ReuseCertificateStep,
} from "../../model/plan/certificate-step.ts";
import type {
  ArchiveStep,
  BackUpStep,
  Phase,
  VerifyStoredStep,
  RenewRequest,
  StageStep,
  Step,
  SwapStep,
} from "../../model/plan/plan.ts";
import { plannedRecord } from "../../model/run/file-record.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { formatKeySpec, readKeySpec, parseKeySpec } from "../../pki/keys.ts";
import { formatName, parseName } from "../../pki/names.ts";
import { issuedHere } from "../ca/authority.ts";
import type { SignedInstall } from "../external-ca/match-signed-certificates.ts";
import { installStep } from "../external-ca/signed-plan.ts";
import { isLost, originalSlot } from "../recreate/decide.ts";
import { authorityFields } from "../recreate/recreate.ts";
import { namesToAdd, toPkiCorrection, withCorrection } from "../renew/corrections.ts";
import { findIssuingSlot } from "../renew/shared-leaves.ts";
import type { PlannedWrite } from "./planned-write.ts";
import { keepsKey, chooseSuccessorSeconds } from "./preserved-properties.ts";
import { buildSlotTemplate } from "./slot-template.ts";
import { isAuthorityStep } from "./steps.ts";

export interface FileParts {
  /** The issue steps for renewed CAs and for recreated CAs and certificates. */
  readonly issues: readonly IssueStep[];
  readonly renewed: readonly SlotFacts[];
  readonly following: readonly SlotFacts[];
  readonly written: readonly PlannedWrite[];
  /** Files that a later phase deletes. They are backed up too. */
  readonly removed?: readonly ObjectFacts[];
  readonly request: RenewRequest;
  readonly installs: readonly SignedInstall[];
  /** True if the nodes come from a `cluster.yaml`, even if it lists only one. */
  readonly isCluster: boolean;
}

export function filePhases(facts: Facts, parts: FileParts): readonly Phase[] {
  const { renewed, written, issues, removed = [] } = parts;
  if (written.length + removed.length === 0) return [];
  const reused = reusedSlots(facts, parts);
  const archived = archiveSteps(facts, parts);
  const plain = new Set(
    renewed.flatMap((slot) =>
      findUnlinkedKubeletClient(slot, facts.at) === null
        ? []
        : slot.objects.map(({ address }) => formatAddress(address)),
    ),
  );
  const steps = {
    issue: [
      ...issues,
      ...renewed.filter((slot) => !isLost(slot)).map((slot) => buildCertificateStep(facts, slot, parts)),
      ...reused.map(buildReuseStep),
    ],
    "back-up": [...written.map((object) => object.facts), ...removed].map(({ address }): BackUpStep => ({
      kind: "back-up",
      id: stepId("back-up", address),
      object: formatAddress(address),
    })),
    archive: archived,
    stage: written.map((object): StageStep => ({
      kind: "stage",
      id: stepId("stage", object.facts.address),
      object: object.address,
      content: object.content,
      ...(object.edit && { edit: object.edit }),
      ...plannedRecord(object.facts.permissions, {
        isKey: object.isKey,
        isNew: object.facts.sha256 === "absent",
      }),
    })),
    swap: written.map((object): SwapStep => ({
      kind: "swap",
      id: stepId("swap", object.facts.address),
      object: object.address,
      ...(plain.has(object.address) || (object.facts.sha256 === "absent" && isRotatedName(object.address))
        ? { becomesLink: true as const }
        : undefined),
      ...(object.isKept === true ? { isKept: true as const } : undefined),
    })),
    prove: [
      ...issues
        .filter(isAuthorityStep)
        .map(({ id, slot, name }) => buildVerifyStep(nodeOfStep(id), slot, name)),
      ...[...renewed, ...parts.following].map(({ slot }) => buildVerifyStep(slot.node, slot.id, slot.name)),
      ...written.filter(isVerifiedAsFile).map(buildVerifyFileStep),
    ],
  };
  const ids = ["back-up", "archive", "issue", "stage", "swap", "prove"] as const;
  const nodes = facts.inventory.nodes.map(({ node }) => node);
  return ids
    .filter((id) => id !== "archive" || archived.length > 0)
    .map((id) => ({ id, nodes: byNode(steps[id], nodes) }));
}

/** Checks whether a write holds no issued certificate by which it could be verified. */
function isVerifiedAsFile({ content, edit }: PlannedWrite): boolean {
  return content.form === "supplied" || (content.form === "copy" && edit !== undefined);
}

function buildVerifyFileStep({ address, facts }: PlannedWrite): VerifyStoredStep {
  return {
    kind: "prove",
    id: stepId("prove", facts.address),
    slot: address,
    name: facts.address.path,
    isFile: true,
  };
}

function buildVerifyStep(node: NodeName, slot: SlotId, name: string): VerifyStoredStep {
  return { kind: "prove", id: `${node}/prove/${name}`, slot, name };
}

/** Returns the node of a step. A step ID begins with the node name, which contains no slash. */
export function nodeOfStep(id: string): NodeName {
  return id.slice(0, id.indexOf("/"));
}

/**
 * Returns the step that writes the encrypted backup archive, if one was requested. The step runs after the backups and the
 * etcd snapshot, and before any certificate is issued. In a multi-node plan, the step ID begins with the name of the first
 * changed node.
 */
function archiveSteps(
  { inventory }: Facts,
  { written, removed = [], request: { archive }, isCluster }: FileParts,
): readonly ArchiveStep[] {
  if (!archive) return [];
  const node = (written[0]?.facts ?? removed[0])?.address.node ?? "";
  const step: ArchiveStep = { kind: "archive", id: `${node}/archive`, ...archive };
  if (!isCluster) return [step];
  // A removed file may be a private key.
  const keys = [...written.filter(backsUpKey).map(({ facts }) => facts), ...removed];
  const left = new Set(keys.map(({ address }) => address.node));
  const keysOf = inventory.nodes.flatMap((each) => (left.has(each.node) ? [each.node] : []));
  return [{ ...step, cluster: { name: inventory.cluster, keysOf } }];
}

/**
 * Checks whether a write replaces an existing private key, which then ends up in the backup. A file that does not exist
 * yet has no backup.
 */
function backsUpKey({ facts, content }: PlannedWrite): boolean {
  return facts.sha256 !== "absent" && replacesKey(content);
}

function byNode(steps: readonly Step[], nodes: readonly NodeName[]): Phase["nodes"] {
  const [only] = nodes;
  if (nodes.length === 1 && only !== undefined) return [{ node: only, steps }];
  return nodes
    .map((node) => ({ node, steps: steps.filter(({ id }) => nodeOfStep(id) === node) }))
    .filter((each) => each.steps.length > 0);
}

/** Returns the certificates that are not renewed themselves but whose copies are updated. */
function reusedSlots(facts: Facts, { renewed, following }: FileParts): readonly SlotFacts[] {
  const own = new Set(renewed.map((slot) => slot.slot.id));
  const ids = new Set(
    following.flatMap((copy) => originalSlot(facts, copy)?.id ?? []).filter((id) => !own.has(id)),
  );
  return [...ids].flatMap((id) => facts.slots.get(id) ?? []);
}

function stepId(kind: string, address: Address): string {
  return `${address.node}/${kind}${address.path}`;
}

function buildCertificateStep(
  facts: Facts,
  slot: SlotFacts,
  { request, installs, renewed }: FileParts,
): CertificateStep {
  const install = installs.find((each) => each.slot === slot);
  if (install) return installStep(facts, install, buildSlotTemplate(slot));
  const sameAs = findIssuingSlot(facts, slot, renewed);
  return { ...issueStep(facts, slot, request), ...(sameAs === undefined ? {} : { sameAs }) };
}

function issueStep(facts: Facts, slot: SlotFacts, request: RenewRequest): IssueStep {
  const authority = findSigningAuthority(facts, slot.slot);
  if (slot.certificate.state !== "present" || (!authority && slot.slot.isSelfSigned !== true)) {
    throw new TypeError(`${slot.slot.id} was planned without a certificate or an authority`);
  }
  const { leaf } = slot.certificate.value;
  const { correction } = withCorrection(facts, slot);
  const isKept = keepsKey(slot.slot, request);
  const algorithm = formatKeySpec(
    request.keyAlgorithm !== null
      ? parseKeySpec(request.keyAlgorithm)
      : isKept && slot.key.state === "present"
        ? slot.key.value.spec
        : readKeySpec(leaf.spkiDer),
  );
  return {
    kind: "issue",
    id: `${slot.slot.node}/issue/${slot.slot.name}`,
    slot: slot.slot.id,
    name: slot.slot.name,
    subject: subjectAfter(leaf, correction),
    ...(authority ? authorityFields(facts, authority) : selfSignedFields(slot.slot)),
    template: buildSlotTemplate(slot),
    old: { serialHex: leaf.serialHex, notBefore: leaf.notBefore, notAfter: leaf.notAfter },
    key: isKept ? { mode: "keep", algorithm } : { mode: "generate", algorithm },
    validitySeconds: chooseSuccessorSeconds(facts, slot, request),
    addSans: namesToAdd(facts, slot, request),
    ...(correction === undefined ? {} : { correction }),
  };
}

/** The latest time that X.509 can express (RFC 5280 section 4.1.2.5). */
const noExpiryCap = Date.UTC(9999, 11, 31, 23, 59, 59);

function selfSignedFields({
  name,
  holder,
}: SlotFacts["slot"]): ReturnType<typeof authorityFields> & Pick<IssueStep, "isSelfSigned"> {
  if (holder.form !== "pem") throw new TypeError(`${name} is self-signed and no PEM file`);
  return {
    isSelfSigned: true,
    authority: name,
    authorityCertificate: formatAddress(holder.certificate),
    authorityKey: formatAddress(holder.key ?? holder.certificate),
    authoritySerialHex: issuedHere,
    authoritySha256: issuedHere,
    notAfterCap: noExpiryCap,
  };
}

function subjectAfter(leaf: Certificate, correction: Correction | undefined): string {
  const { subjectDer = leaf.subjectDer } = toPkiCorrection(correction);
  return formatName(parseName(subjectDer));
}

function buildReuseStep(slot: SlotFacts): ReuseCertificateStep {
  if (slot.certificate.state !== "present")
    throw new TypeError(`${slot.slot.id} is followed without a certificate`);
  const { serialHex } = slot.certificate.value.leaf;
  const { id, name, node } = slot.slot;
  return {
    kind: "take",
    id: `${node}/take/${name}`,
    slot: id,
    name,
    template: buildSlotTemplate(slot),
    serialHex,
  };
}
