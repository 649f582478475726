// Derives the rules that page once for a cluster from those that fire for every certificate, node and replica.
import { type AlertRule, type AlertText, expires, unlessFiring } from "./alert-rule.ts";
import { showDetails } from "./check-rules.ts";
import { clusterTarget } from "./daemon-rules.ts";

interface Reduction {
  /** The alerts that report the same problem or its cause. None may have a longer `for`, or this one would page first. */
  readonly coveredBy: readonly string[];
  /** The alerts that cover only the same webhook or aggregated API. */
  readonly backendCoveredBy?: readonly string[];
  /** Merges the series of a cluster. The original texts name labels that no longer exist. */
  readonly merged?: { readonly summary: AlertText; readonly command: string };
}

const cluster = "{{ $labels.cluster }}";
const down = "PerennialClusterDown";
const meshExpiry = "MspiderHostedKubeAPICertExpiration";
const controlPlaneAlerts = [down, meshExpiry, "CertificateExpiration"];
const backendAlerts = ["PerennialBackendFailing", "PerennialBackendExpiration"];
const expiryAlerts = [...controlPlaneAlerts, ...backendAlerts, "PerennialInClusterCertificateExpiration"];

const controlPlaneExpiry = {
  summary: {
    en: `A certificate of cluster ${cluster} ${expires.en}`,
    zh: `集群 ${cluster} 有证书${expires.zh}`,
  },
  command: "check",
} as const;

const inClusterExpiry = {
  summary: {
    en: `A certificate inside cluster ${cluster} ${expires.en}`,
    zh: `集群 ${cluster} 内有证书${expires.zh}`,
  },
  command: "verify",
} as const;

/** In the order of evaluation: an alert follows those that cover it. */
const reductions: Readonly<Record<string, Reduction>> = {
  [meshExpiry]: { coveredBy: [down], merged: controlPlaneExpiry },
  CertificateExpiration: { coveredBy: [down, meshExpiry], merged: controlPlaneExpiry },
  CertificateRenewal: { coveredBy: controlPlaneAlerts, merged: controlPlaneExpiry },
  PerennialPlanWaits: { coveredBy: controlPlaneAlerts },
  PerennialBackendFailing: { coveredBy: [down] },
  PerennialBackendExpiration: { coveredBy: [down], backendCoveredBy: ["PerennialBackendFailing"] },
  PerennialInClusterCertificateExpiration: {
    coveredBy: [...controlPlaneAlerts, ...backendAlerts],
    merged: inClusterExpiry,
  },
  PerennialInClusterCertificateRenewal: { coveredBy: expiryAlerts, merged: inClusterExpiry },
  PerennialFinding: {
    coveredBy: expiryAlerts,
    merged: {
      summary: { en: `Cluster ${cluster} has critical findings`, zh: `集群 ${cluster} 存在严重问题` },
      command: "verify",
    },
  },
  PerennialCopiesDiffer: {
    coveredBy: [down],
    merged: {
      summary: {
        en: `Cluster ${cluster} has an outdated copy of a certificate, or a certificate that expires after its CA`,
        zh: `集群 ${cluster} 有证书副本未更新，或有证书的过期时间晚于其 CA`,
      },
      command: "check",
    },
  },
  PerennialLockHeld: {
    coveredBy: [],
    merged: {
      summary: {
        en: `Cluster ${cluster} has been locked for more than six hours`,
        zh: `集群 ${cluster} 已被锁定超过六小时`,
      },
      command: "runs list",
    },
  },
  PerennialServedDiffers: {
    coveredBy: [down],
    merged: {
      summary: {
        en: `A process in cluster ${cluster} is serving a certificate that differs from the one on disk, and ${expires.en}`,
        zh: `集群 ${cluster} 中有进程使用的证书与磁盘上的不同，该证书${expires.zh}`,
      },
      command: "verify",
    },
  },
};

/** Keeps the names and severities of the daemon's rules, so that Alertmanager routes match both sets. */
export function toPerClusterRules(rules: readonly AlertRule[]): readonly AlertRule[] {
  const order = Object.keys(reductions);
  return rules.toSorted((a, b) => order.indexOf(a.alert) - order.indexOf(b.alert)).map(reduceRule);
}

function reduceRule(rule: AlertRule): AlertRule {
  const reduction = reductions[rule.alert];
  if (reduction === undefined) return rule;
  const { coveredBy, backendCoveredBy, merged } = reduction;
  return {
    ...rule,
    expr: [
      merged ? `min by (cluster) (${rule.expr})` : rule.expr,
      ...(coveredBy.length > 0 ? [unlessFiring(coveredBy)] : []),
      ...(backendCoveredBy ? [unlessFiring(backendCoveredBy, "cluster, backend")] : []),
    ].join(" "),
    ...(merged && {
      summary: merged.summary,
      description: [showDetails, `perennial ${merged.command}${clusterTarget}`],
    }),
  };
}
