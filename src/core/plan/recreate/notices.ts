// Builds the notices about recreated certificates and about files that stay missing.
import type { Facts, SlotFacts } from "../../checks/facts.ts";
import type { IssueStep } from "../../model/plan/certificate-step.ts";
import type { Notice } from "../../model/plan/notice.ts";

export function recreationNotices(
  facts: Facts,
  { issues, renewed }: { readonly issues: readonly IssueStep[]; readonly renewed: readonly SlotFacts[] },
): readonly Notice[] {
  return [
    ...reconstructed(issues),
    ...kubeletClientBinding(issues),
    ...keyPairs(facts),
    ...kubelet(facts, renewed),
  ];
}

/**
 * Returns notices about missing certificates that are recreated from the profile's defaults, without an old copy. A
 * recreated CA has a separate notice.
 */
function reconstructed(issues: readonly IssueStep[]): readonly Notice[] {
  const slots = issues.filter(({ template }) => template.form === "profile").map(({ slot }) => slot);
  return slots.length === 0 ? [] : [{ code: "reconstructed", slots }];
}

/**
 * Warns that a recreated `apiserver-kubelet-client` certificate needs a ClusterRoleBinding. Clusters that were upgraded
 * without `kubeadm upgrade apply` lack that binding (kubernetes/kubeadm#3310).
 */
function kubeletClientBinding(issues: readonly IssueStep[]): readonly Notice[] {
  return issues.flatMap(({ slot, template }) =>
    slot.endsWith("/apiserver-kubelet-client") &&
    template.form === "profile" &&
    template.organizations.length === 0
      ? [{ code: "kubelet-client-needs-binding", user: template.commonName } as const]
      : [],
  );
}

/** Reports a missing service account key. It is never recreated, because all tokens of the cluster depend on it. */
function keyPairs(facts: Facts): readonly Notice[] {
  return facts.keyPairs
    .filter(({ privateKey, publicKeys }) => privateKey.state === "missing" || publicKeys.state === "missing")
    .map(({ slot, privateKey }) => ({
      code: "key-pair-missing",
      name: slot.name,
      path: privateKey.state === "missing" ? slot.privateKey.path : slot.publicKey.path,
      found: facts.recreationSources?.keyPairs.get(slot.id)?.[0] ?? null,
    }));
}

function kubelet(facts: Facts, renewed: readonly SlotFacts[]): readonly Notice[] {
  const bootstrap = facts.recreationSources?.missingBootstrap ?? null;
  const own = renewed.find(({ slot }) => slot.management === "kubelet" && slot.name === "kubelet.conf");
  const conf = own?.slot.holder.form === "kubeconfig" ? own.slot.holder.file.path : own?.slot.origin.source;
  if (bootstrap === null || own === undefined) return [];
  return [{ code: "bootstrap-not-needed", path: bootstrap, file: conf ?? own.slot.name }];
}
