// Describes the location from which a run reads an old certificate.
import type { SlotFacts } from "../../checks/facts.ts";
import { formatAddress } from "../../model/address.ts";
import type { IssueTemplate, Template } from "../../model/plan/certificate-step.ts";

export function buildSlotTemplate(slot: SlotFacts): Template {
  const { holder } = slot.slot;
  if (holder.form === "kubeconfig")
    return { form: "kubeconfig", file: formatAddress(holder.file), user: holder.user };
  const index = slot.certificate.state === "present" ? slot.certificate.value.leafIndex : 0;
  return {
    form: "pem",
    certificate: formatAddress(holder.certificate),
    index,
    key: holder.key === null ? null : formatAddress(holder.key),
  };
}

/**
 * Checks whether a new certificate is modelled on a stored leaf certificate, and not on a profile's defaults or on a CA
 * certificate.
 */
export function isTemplate(template: IssueTemplate): template is Template {
  return template.form === "pem" || template.form === "kubeconfig";
}
