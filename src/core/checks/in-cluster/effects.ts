// Ranks the effects of a failing backend, and derives the severity of a finding from them.
import type { Severity } from "../../model/checks/finding.ts";
import type { CallEffect } from "../../model/cluster/in-cluster.ts";
import { distinct, distinctBy } from "../../model/distinct.ts";
import { rankResource } from "./admission.ts";

const ordinaryResource = rankResource("");

/**
 * Returns a smaller number for a worse effect. Conversions and aggregated APIs affect the whole cluster, so they rank between
 * the essential resources and all others.
 */
export function rankEffect(effect: CallEffect): number {
  const resource = "resources" in effect ? rankResource(effect.resources[0] ?? "") : ordinaryResource;
  const ranks: Readonly<Record<CallEffect["code"], number>> = {
    "requests-rejected": resource < ordinaryResource ? resource : 30,
    "conversion-fails": 20,
    "api-unavailable": 21,
    "policy-skipped": 40 + resource,
    none: 60,
  };
  return ranks[effect.code];
}

/** Combines the effects on several callers into at most one for each failure policy, the worst first. */
export function mergeEffects(effects: readonly CallEffect[]): readonly CallEffect[] {
  const merged = effects.map((effect): CallEffect => {
    if (!("resources" in effect)) return effect;
    const same = effects.filter((one) => "resources" in one).filter(({ code }) => code === effect.code);
    return {
      code: effect.code,
      operations: distinct(same.flatMap(({ operations }) => operations)),
      resources: distinct(same.flatMap(({ resources }) => resources)).toSorted(
        (a, b) => rankResource(a) - rankResource(b),
      ),
      isPartial: same.some(({ isPartial }) => isPartial),
    };
  });
  return distinctBy(merged, (effect) => JSON.stringify(effect))
    .toSorted((a, b) => rankEffect(a) - rankEffect(b))
    .filter(({ code }, index) => code !== "none" || index === 0);
}

/** `isFailing` is false if calls still succeed. */
export function severityOfEffects(effects: readonly CallEffect[], isFailing: boolean): Severity {
  if (effects.every(({ code }) => code === "none")) return "info";
  const blocks = effects.some(({ code }) => code !== "none" && code !== "policy-skipped");
  return blocks && isFailing ? "critical" : "warning";
}
