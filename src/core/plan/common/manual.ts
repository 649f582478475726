// Builds the manual steps that update copies of renewed certificates in the cluster's API, and platform notices and refusals.
import type { Facts, SlotFacts } from "../../checks/facts.ts";
import type { PlatformFacts } from "../../model/cluster/platform.ts";
import type { ApiCopy } from "../../model/pki/inventory.ts";
import type { ManualStep } from "../../model/plan/manual-step.ts";
import type { Notice } from "../../model/plan/notice.ts";
import type { Plan } from "../../model/plan/plan.ts";
import type { Refusal } from "../../model/plan/refusal.ts";

/**
 * Returns one manual step for each Kubernetes API object that holds a copy of a renewed certificate, in execution order.
 * The certificate and key are taken from the first renewed node. The certificate of any control-plane node would work,
 * because the nodes share a CA.
 */
export function manualSteps(facts: Facts, renewed: readonly SlotFacts[]): readonly ManualStep[] {
  const all = facts.inventory.nodes.flatMap(({ node, platform, apiCopies = [] }) =>
    apiCopies.flatMap((copy): readonly ManualStep[] => {
      const source = renewed.find(({ slot }) => slot.id === copy.source);
      return source && platform ? manualStep(source, { node, platform, copy }) : [];
    }),
  );
  const first = new Map(all.toReversed().map((step) => [step.name, step]));
  return all.filter((step) => first.get(step.name) === step);
}

function manualStep(
  { slot: { holder }, certificate }: SlotFacts,
  {
    node,
    platform: { role, cluster },
    copy,
  }: { readonly node: string; readonly platform: PlatformFacts; readonly copy: ApiCopy },
): readonly ManualStep[] {
  if (holder.form !== "pem" || holder.key === null) return [];
  return [
    {
      kind: "manual",
      id: `${node}/manual/${copy.name}`,
      node,
      ...copy,
      files: { certificate: holder.certificate.path, key: holder.key.path },
      oldSerialHex: certificate.state === "present" ? certificate.value.leaf.serialHex : null,
      role,
      cluster: cluster?.name ?? null,
    },
  ];
}

/**
 * Returns notices that the management platform, such as TKEStack, also renews certificates, and that token-based kubeconfigs are
 * skipped. Returns an empty list if nothing is renewed.
 */
export function platformNotices(facts: Facts, renewed: readonly SlotFacts[]): readonly Notice[] {
  if (renewed.length === 0) return [];
  const platforms = facts.inventory.nodes.flatMap(({ platform }) => platform ?? []);
  const [first] = platforms;
  if (first === undefined) return [];
  const paths = [...new Set(platforms.flatMap(({ tokenKubeconfigs }) => tokenKubeconfigs))];
  return [
    { code: "platform-renews", platform: first.id, role: first.role, cluster: first.cluster?.name ?? null },
    ...(paths.length === 0 ? [] : [{ code: "token-kubeconfig-left" as const, platform: first.id, paths }]),
  ];
}

/** Refuses nodes on which the management platform that the profile expects, such as TKEStack, is absent or too old. */
export function platformRefusals(facts: Facts): readonly Refusal[] {
  return facts.inventory.nodes.flatMap(({ node, platform }): readonly Refusal[] => {
    const skipReason = platform?.leftAlone;
    if (platform === undefined || skipReason == null) return [];
    if (skipReason.code === "no-marks")
      return [{ code: "platform-not-here", nodes: [node], platform: platform.id }];
    return [
      {
        code: "platform-too-old",
        nodes: [node],
        path: skipReason.path ?? null,
        version: skipReason.version ?? null,
      },
    ];
  });
}

/** Returns the manual steps that the operator still has to perform, because no stage of the plan performs them automatically. */
export function remainingManualSteps({ manual = [], stages = [] }: Plan): readonly ManualStep[] {
  const isStaged = ({ store }: ManualStep): boolean =>
    stages.some(({ id }) => id === (store === "config-map" ? "copies" : "platform-copies"));
  return manual.filter((step) => !isStaged(step));
}
