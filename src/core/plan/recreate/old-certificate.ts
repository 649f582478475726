// Chooses the template for a missing certificate: the latest old copy that has the same role and was signed by the stored CA.
import { type Facts, type SlotFacts, findSigningAuthority, type BackupFile } from "../../checks/facts.ts";
import { certificatesIn } from "../../checks/observe.ts";
import { type Kubeconfig, parseKubeconfig } from "../../formats/kubeconfig.ts";
import { formatAddress } from "../../model/address.ts";
import { attempt, isAppError } from "../../model/errors.ts";
import type { Template } from "../../model/plan/certificate-step.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { isAuthority } from "../../pki/extensions.ts";
import { readKeySpec } from "../../pki/keys.ts";
import { commonName, organizations, parseName } from "../../pki/names.ts";
import { isSignedBy } from "../../pki/verify.ts";

export interface OldCertificate {
  readonly backup: BackupFile;
  readonly template: Template;
  readonly certificate: Certificate;
  /** The kubeconfig that embeds the certificate, or null for a PEM file. */
  readonly kubeconfig: Kubeconfig | null;
}

/**
 * Returns the backup or copy of a missing certificate that is suitable as a template and expires last, or null. If several expire
 * at the same time, returns the first one found.
 */
export function findOldCertificate(facts: Facts, slot: SlotFacts): OldCertificate | null {
  const backups = facts.recreationSources?.certificates.get(slot.slot.id) ?? [];
  const suitable = backups.flatMap(certificatesOf).filter((old) => isSuitableTemplate(facts, slot, old));
  const latest = Math.max(...suitable.map(({ certificate }) => certificate.notAfter));
  return suitable.find(({ certificate }) => certificate.notAfter === latest) ?? null;
}

function certificatesOf(backup: BackupFile): readonly OldCertificate[] {
  const text = Buffer.from(backup.bytes).toString("latin1");
  return text.includes("client-certificate-data") ? inKubeconfig(backup) : inPem(backup);
}

function inPem(backup: BackupFile): readonly OldCertificate[] {
  const at = formatAddress(backup.address);
  const certificates = certificatesIn(backup.bytes);
  // Only the first certificate is used, because an unparsable block would shift the indexes of later ones.
  const [certificate] = certificates;
  if (!certificate) return [];
  const template: Template = { form: "pem", certificate: at, index: 0, key: null };
  return [{ backup, template, certificate, kubeconfig: null }];
}

function inKubeconfig(backup: BackupFile): readonly OldCertificate[] {
  const kubeconfig = attempt(() => parseKubeconfig(backup.bytes));
  if (isAppError(kubeconfig)) return [];
  return kubeconfig.users.flatMap((user): readonly OldCertificate[] => {
    if (user.certificate?.form !== "embedded") return [];
    const [certificate] = certificatesIn(user.certificate.pem);
    if (!certificate) return [];
    const template: Template = { form: "kubeconfig", file: formatAddress(backup.address), user: user.name };
    return [{ backup, template, certificate, kubeconfig }];
  });
}

/** Checks whether an old certificate can be a template: it has the slot's role and CA, and a renewal would accept it. */
function isSuitableTemplate(facts: Facts, { slot }: SlotFacts, { certificate }: OldCertificate): boolean {
  const authority = findSigningAuthority(facts, slot)?.certificate;
  const anchors = authority?.state === "present" ? authority.value.certificates : [];
  const subject = attempt(() => parseName(certificate.subjectDer));
  if (isAppError(subject)) return false;
  const { commonNames, organizations: sets } = slot.expected;
  const own = organizations(subject).toSorted();
  const isName = commonNames?.includes(commonName(subject) ?? "") === true;
  const isSet = sets === null || sets.some((set) => JSON.stringify(set.toSorted()) === JSON.stringify(own));
  const isValidLeaf = !isAuthority(certificate) && !certificate.anomalies.includes("duplicate-extension");
  const hasKnownKey = !isAppError(attempt(() => readKeySpec(certificate.spkiDer)));
  return (
    isName && isSet && isValidLeaf && hasKnownKey && anchors.some((anchor) => isSignedBy(certificate, anchor))
  );
}
