// Builds the issue step and the files that recreate a missing certificate.
import {
  type AuthorityFacts,
  type Facts,
  type ObjectFacts,
  type SlotFacts,
  findSigningAuthority,
  workerFlag,
} from "../../checks/facts.ts";
import { isKubeletSlot } from "../../checks/nodes/consumers.ts";
import { certificatesIn } from "../../checks/observe.ts";
import { listContentUsers } from "../../codec/content.ts";
import { isLoopback } from "../../formats/hosts.ts";
import { currentUser } from "../../formats/kubeconfig.ts";
import { type Address, fileAddress, formatAddress } from "../../model/address.ts";
import { isInUserHome } from "../../model/pki/kubeconfig-file.ts";
import type { IssueStep } from "../../model/plan/certificate-step.ts";
import type { Content, RenewRequest } from "../../model/plan/plan.ts";
import { equalBytes } from "../../pki/der.ts";
import { sha256Hex } from "../../pki/fingerprints.ts";
import { formatKeySpec, readKeySpec, parseKeySpec } from "../../pki/keys.ts";
import { formatName, parseName } from "../../pki/names.ts";
import { issuedHere } from "../ca/authority.ts";
import { type PlannedWrite, absentObject } from "../common/planned-write.ts";
import { chooseValiditySeconds } from "../common/preserved-properties.ts";
import { type RecreatedIdentity, resolveMissingIdentity } from "./identity.ts";

export interface Recreation {
  readonly issue: IssueStep;
  readonly written: readonly PlannedWrite[];
  /** The objects that are only read: the old certificate or kubeconfig used as a template. */
  readonly read: readonly ObjectFacts[];
}

/** Plans the recreation of a missing certificate. `sans` are the additional SANs from the command line. */
export function recreate(
  facts: Facts,
  slot: SlotFacts,
  { request, sans }: { readonly request: RenewRequest; readonly sans: IssueStep["addSans"] },
): Recreation {
  const result = resolveMissingIdentity(facts, slot);
  const authority = findSigningAuthority(facts, slot.slot);
  if (result.state === "unknown" || !authority)
    throw new TypeError(`${slot.slot.id} was planned without an identity`);
  const { identity } = result;
  const files = filesOf(facts, slot, { identity, authority });
  const object = files.at(-1)?.address ?? "";
  return {
    issue: issueStep(facts, slot, { identity, authority, request, sans, object }),
    written: files,
    read: identity.old === null ? [] : [identity.old.backup.facts],
  };
}

interface Planned {
  readonly identity: RecreatedIdentity;
  readonly authority: AuthorityFacts;
}

function issueStep(
  facts: Facts,
  lost: SlotFacts,
  planned: Planned & {
    readonly request: RenewRequest;
    readonly sans: IssueStep["addSans"];
    readonly object: string;
  },
): IssueStep {
  const { slot } = lost;
  const { identity, authority, request, sans, object } = planned;
  const old = identity.old?.certificate;
  return {
    kind: "issue",
    id: `${slot.node}/issue/${slot.name}`,
    slot: slot.id,
    name: slot.name,
    subject: formatName(parseName(identity.subjectDer)),
    ...authorityFields(facts, authority),
    template: identity.template,
    old: old ? { serialHex: old.serialHex, notBefore: old.notBefore, notAfter: old.notAfter } : null,
    key: { mode: "generate", algorithm: algorithmOf(facts, planned) },
    validitySeconds: chooseValiditySeconds(lost, request, old),
    addSans: [...identity.added, ...sans],
    recreates: {
      object,
      names: [...identity.names, ...sans.map((san) => ({ ...san, sources: ["--add-san"] }))],
    },
  };
}

/** Returns the fields of an issue step that identify the signing CA: the stored one, or the one that this plan issues. */
export function authorityFields(
  facts: Facts,
  { slot, key, signing, signingAt, plannedIssue }: AuthorityFacts,
): Pick<
  IssueStep,
  | "authority"
  | "authorityCertificate"
  | "authorityKey"
  | "authoritySerialHex"
  | "authoritySha256"
  | "notAfterCap"
  | "isChained"
> {
  if (!signing && !plannedIssue) throw new TypeError(`${slot.id} cannot sign`);
  const storedCa = plannedIssue ? null : signing;
  return {
    authority: slot.name,
    authorityCertificate: formatAddress(signingAt?.address ?? slot.certificate),
    ...(signingAt ? { isChained: true } : {}),
    authorityKey: formatAddress(key.state === "present" ? key.value.address : slot.key),
    authoritySerialHex: storedCa?.serialHex ?? issuedHere,
    authoritySha256: storedCa ? sha256Hex(storedCa.der) : issuedHere,
    notAfterCap: plannedIssue?.notAfter ?? signing?.notAfter ?? facts.at,
  };
}

/**
 * Chooses the key algorithm. In order of preference: the requested one, that of the old certificate, of another certificate of
 * the same CA, of the CA itself, and kubeadm's default.
 */
function algorithmOf(
  facts: Facts,
  { identity, authority, request }: Planned & { readonly request: RenewRequest },
): string {
  if (request.keyAlgorithm !== null) return formatKeySpec(parseKeySpec(request.keyAlgorithm));
  const siblings = [...facts.slots.values()].flatMap(({ slot, certificate }) =>
    slot.authority === authority.slot.name && slot.management === "renew" && certificate.state === "present"
      ? [certificate.value.leaf]
      : [],
  );
  const like = [identity.old?.certificate, ...siblings, authority.signing].find((one) => one != null);
  return like ? formatKeySpec(readKeySpec(like.spkiDer)) : "RSA-2048";
}

/** Returns the files to write for a slot, the key before the certificate. */
function filesOf(facts: Facts, slot: SlotFacts, { identity, authority }: Planned): readonly PlannedWrite[] {
  const { holder, id } = slot.slot;
  const current = (address: Address, mode: number): ObjectFacts =>
    slot.objects.find((object) => formatAddress(object.address) === formatAddress(address)) ??
    absentObject(address, mode, authority.objects[0]);
  if (holder.form === "kubeconfig") {
    const address = missingAt(slot, holder.file);
    const content = kubeconfigContent(facts, slot, { identity, authority });
    // The new private key must not inherit a permissive mode from an empty file created with `touch`.
    return [{ address: formatAddress(address), facts: current(address, 0o600), content, isKey: true }];
  }
  const certificate = missingAt(slot, holder.certificate);
  if (holder.key === null || formatAddress(holder.key) === formatAddress(holder.certificate)) {
    const content: Content = { form: "pem-combined", slot: id, index: 0 };
    return [
      {
        address: formatAddress(certificate),
        facts: current(certificate, 0o600),
        content,
        isKey: true,
      },
    ];
  }
  return [
    {
      address: formatAddress(holder.key),
      facts: current(holder.key, 0o600),
      content: { form: "pem-key", slot: id },
      isKey: true,
    },
    {
      address: formatAddress(certificate),
      facts: current(certificate, 0o644),
      content: { form: "pem-certificate", slot: id, index: 0 },
      isKey: false,
    },
  ];
}

/** Returns the address to write. A dangling symlink is kept, and the file is created at its target. */
function missingAt({ certificate }: SlotFacts, address: Address): Address {
  const target = certificate.state === "missing" ? certificate.danglingLink : null;
  return target === null ? address : fileAddress(address.node, target);
}

function kubeconfigContent(facts: Facts, slot: SlotFacts, { identity, authority }: Planned): Content {
  const { id } = slot.slot;
  const base = baseOf(identity, authority);
  if (base !== null) return { form: "kubeconfig", users: [{ user: base.user, slot: id }], from: base.file };
  return {
    form: "kubeconfig-new",
    slot: id,
    user: slot.slot.expected.commonNames?.[0] ?? slot.slot.name,
    cluster: facts.recreationSources?.clusterName ?? "kubernetes",
    server: kubeconfigServer(facts, slot, identity) ?? "",
    authority: formatAddress(authority.slot.certificate),
  };
}

/** Returns the user name for a missing kubeconfig that the plan recreates, or null if the kubeconfig cannot be recreated. */
export function findRecreatedUser(facts: Facts, slot: SlotFacts): string | null {
  const result = resolveMissingIdentity(facts, slot);
  const authority = findSigningAuthority(facts, slot.slot);
  if (result.state === "unknown" || !authority) return null;
  const content = kubeconfigContent(facts, slot, { identity: result.identity, authority });
  return listContentUsers(content)[0] ?? null;
}

/**
 * Returns the old kubeconfig as a base if it has one user and one cluster, and only its certificate and key need replacing. A
 * user's file is never a base, because it can name a credential plugin that root would then run.
 */
function baseOf(
  { old }: RecreatedIdentity,
  { signing }: AuthorityFacts,
): { readonly file: string; readonly user: string } | null {
  if (old === null || old.template.form !== "kubeconfig" || old.kubeconfig === null || !signing) return null;
  if (isInUserHome(old.backup.address.path)) return null;
  const user = currentUser(old.kubeconfig);
  const [cluster] = old.kubeconfig.clusters;
  const hasSingleEntry = old.kubeconfig.users.length === 1 && old.kubeconfig.clusters.length === 1;
  if (!hasSingleEntry || user?.name !== old.template.user || user.key?.form !== "embedded") return null;
  if (cluster?.server === undefined || cluster.authority.form !== "embedded") return null;
  const trusts = certificatesIn(cluster.authority.pem).some(({ der }) => equalBytes(der, signing.der));
  return trusts ? { file: old.template.file, user: user.name } : null;
}

/** Returns the server URL for a recreated kubeconfig: from its old copy, from the node's other files, or from another node. */
export function kubeconfigServer(
  facts: Facts,
  { slot }: SlotFacts,
  { old }: Pick<RecreatedIdentity, "old">,
): string | null {
  const own = old?.kubeconfig?.clusters.find(({ server }) => server !== undefined)?.server;
  return own ?? facts.recreationSources?.servers.get(slot.node)?.[0]?.url ?? findClusterServer(facts);
}

/**
 * Returns the server in another worker's kubelet.conf, or else in an admin.conf. The other kubeconfigs of a control-plane node
 * bypass the load balancer, and its loopback address is valid only on that node.
 */
function findClusterServer(facts: Facts): string | null {
  const servers = [...facts.slots.values()].flatMap(({ slot, cluster }) =>
    cluster?.server && URL.canParse(cluster.server) ? { slot, url: cluster.server } : [],
  );
  const found =
    servers.find(({ slot }) => isKubeletSlot(slot) && workerFlag(facts, slot.node).isWorker) ??
    servers.find(
      ({ slot, url }) =>
        slot.name === "admin.conf" && !isLoopback(new URL(url).hostname.replaceAll(/[[\]]/g, "")),
    );
  return found?.url ?? null;
}
