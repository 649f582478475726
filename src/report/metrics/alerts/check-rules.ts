// The alerting rules for the metrics of `check -o prometheus`, most of which the daemon exports too.
import { daySeconds } from "../../../core/model/duration.ts";
import { type AlertRule, criticalDays, overReplicas, warningDays } from "./alert-rule.ts";

export interface RuleScope {
  /** The labels that identify a cluster. The rules about a whole cluster aggregate all others. */
  readonly by: string;
  /** True if several scrape targets can export the same cluster. */
  readonly hasReplicas: boolean;
  /** The template that is appended to a command to select the cluster. */
  readonly target: string;
}

/** Only certificates inside the cluster have the label `found_in`. They have separate rules. */
const ofControlPlane = 'found_in=""';
const meshSecrets = `{secret_name=~".+-(kube-certs|etcd-certs|apiserver-admin-kubeconfig)",${ofControlPlane}}`;
const timeToExpiry = `x509_cert_not_after{${ofControlPlane}} - time()`;
const location =
  "{{ $labels.filepath }}{{ $labels.secret_name }} {{ $labels.embedded_key }}{{ $labels.secret_key }}";
export const showDetails = { en: "For details and next steps, run:", zh: "查看详情和后续步骤：" };
export const showCause = { en: "To see the cause, run:", zh: "查看原因：" };

/** These rules do not aggregate: Alertmanager routes and templates use the labels of the certificate. */
export function listExpiryRules({ target, hasReplicas }: RuleScope): readonly AlertRule[] {
  // Only the daemon schedules renewals.
  const unlessScheduled = hasReplicas ? " unless on (cluster) perennial_renewal_scheduled" : "";
  const listCertificates = [
    { en: `Location: ${location}`, zh: `位置：${location}` },
    { en: "To list the certificates and see how to renew them, run:", zh: "列出证书并查看续期方法：" },
    `perennial check${target}`,
  ];
  return [
    {
      alert: "CertificateRenewal",
      expr: `${timeToExpiry} < ${warningDays} * ${daySeconds} >= ${criticalDays} * ${daySeconds}${unlessScheduled}`,
      for: "15m",
      severity: "warning",
      summary: {
        en: "Certificate {{ $labels.subject_CN }} on {{ $labels.node }} in cluster {{ $labels.cluster }} expires in {{ $value | humanizeDuration }}",
        zh: "集群 {{ $labels.cluster }} 中 {{ $labels.node }} 上的证书 {{ $labels.subject_CN }} 将在 {{ $value | humanizeDuration }} 后过期",
      },
      description: listCertificates,
    },
    {
      alert: "CertificateExpiration",
      expr: `${timeToExpiry} < ${criticalDays} * ${daySeconds}`,
      for: "15m",
      severity: "critical",
      summary: {
        en: "Certificate {{ $labels.subject_CN }} on {{ $labels.node }} in cluster {{ $labels.cluster }} {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}",
        zh: "集群 {{ $labels.cluster }} 中 {{ $labels.node }} 上的证书 {{ $labels.subject_CN }} {{ if gt $value 0.0 }}将在 {{ $value | humanizeDuration }} 后过期{{ else }}已过期{{ end }}",
      },
      description: listCertificates,
    },
    {
      alert: "MspiderHostedKubeAPICertExpiration",
      expr: `x509_cert_not_after${meshSecrets} - time() < ${criticalDays} * ${daySeconds}`,
      for: "15m",
      severity: "critical",
      summary: {
        en: `A certificate in Secret {{ $labels.secret_name }} of hosted mesh {{ $labels.node }} has expired or expires in less than ${criticalDays} days`,
        zh: `托管网格 {{ $labels.node }} 的 Secret {{ $labels.secret_name }} 中有证书已过期或将在 ${criticalDays} 天内过期`,
      },
      description: [
        {
          en: "The mesh stops working when the certificate expires. To renew it, run:",
          zh: "证书过期后网格将停止工作。请续期：",
        },
        `perennial renew --profile hosted-mesh --set mesh={{ $labels.node }}${target}`,
      ],
    },
  ];
}

/** The rules for problems on a node do not aggregate, so that an alert keeps the label `node`. */
export function listFindingRules({ by, target }: RuleScope): readonly AlertRule[] {
  return [
    {
      alert: "PerennialFinding",
      expr: 'perennial_findings{severity="critical"} > 0',
      for: "15m",
      severity: "critical",
      summary: {
        en: "Critical finding {{ $labels.code }}{{ with $labels.node }} on {{ . }}{{ end }} in cluster {{ $labels.cluster }}",
        zh: "集群 {{ $labels.cluster }}{{ with $labels.node }} 的 {{ . }}{{ end }} 存在严重问题 {{ $labels.code }}",
      },
      description: [showDetails, `perennial check${target}`],
    },
    {
      alert: "PerennialRotationOpen",
      expr: `max by (${by}) (perennial_findings{code="rotation-open"}) > 0`,
      for: "1h",
      severity: "warning",
      summary: {
        en: "A key rotation in cluster {{ $labels.cluster }} is not finished",
        zh: "集群 {{ $labels.cluster }} 的密钥轮换尚未结束",
      },
      description: [
        {
          en: "To see its stage and what still depends on the old keys, run:",
          zh: "查看轮换所处的阶段，以及仍依赖旧密钥的对象：",
        },
        `perennial rotate status${target}`,
      ],
    },
    {
      alert: "PerennialCopiesDiffer",
      // A critical finding has its alert above.
      expr: 'perennial_findings{code=~"replica-differs|outlives-authority",severity!="critical"} > 0',
      for: "1h",
      severity: "warning",
      summary: {
        en: "Finding {{ $labels.code }}{{ with $labels.node }} on {{ . }}{{ end }} in cluster {{ $labels.cluster }}",
        zh: "集群 {{ $labels.cluster }}{{ with $labels.node }} 的 {{ . }}{{ end }} 存在问题 {{ $labels.code }}",
      },
      description: [
        {
          en: "A copy is out of date, or a certificate expires after its CA.",
          zh: "有副本未更新，或证书的过期时间晚于其 CA。",
        },
        showDetails,
        `perennial check${target}`,
      ],
    },
  ];
}

export function listFreshnessRules({ hasReplicas, target }: RuleScope): readonly AlertRule[] {
  const metric = "perennial_check_timestamp_seconds";
  const lastCheck = hasReplicas ? `max ${overReplicas} (${metric})` : metric;
  return [
    {
      alert: "PerennialCheckStale",
      expr: `time() - ${lastCheck} > 2 * ${daySeconds}`,
      for: "1h",
      severity: "warning",
      summary: {
        en: "Cluster {{ $labels.cluster }} has not been checked for two days, so its certificates are not monitored",
        zh: "集群 {{ $labels.cluster }} 已两天没有检查，其证书未受监控",
      },
      description: [showCause, `perennial check${target}`],
    },
    {
      alert: "PerennialCheckAbsent",
      expr: "absent(perennial_check_timestamp_seconds)",
      for: "1d",
      severity: "warning",
      summary: {
        en: "No certificates are monitored: no check is running, or Prometheus is not receiving the metrics",
        zh: "没有证书受到监控：没有进行检查，或 Prometheus 没有收到指标",
      },
      description: [
        { en: "If you use the timer, run:", zh: "如果使用定时器，请执行：" },
        "systemctl --no-pager status perennial-check.timer perennial-check",
        { en: "If you use the daemon, run:", zh: "如果使用守护进程，请执行：" },
        "journalctl -u perennial -n 50 --no-pager",
      ],
    },
  ];
}

/** The daemon has `PerennialClusterSilent` instead. */
export const unreadClusterRule: AlertRule = {
  alert: "PerennialClusterUnread",
  expr: "perennial_cluster_file_up == 0",
  for: "1h",
  severity: "warning",
  summary: {
    en: "Failed to check the cluster in {{ $labels.path }}, so its certificates are not monitored",
    zh: "检查 {{ $labels.path }} 中的集群失败，其证书未受监控",
  },
  description: [showCause, String.raw`perennial check -f '{{ reReplaceAll "'" "'\\''" $labels.path }}'`],
};

/** The daemon has `PerennialClusterUnreachable` instead. */
export const partlyCheckedRule: AlertRule = {
  alert: "PerennialPartlyChecked",
  expr: 'perennial_coverage_gaps{required="true"} > 0',
  for: "1h",
  severity: "warning",
  summary: {
    en: "Cluster {{ $labels.cluster }} is only partly checked, so an expired certificate may go unnoticed",
    zh: "集群 {{ $labels.cluster }} 仅完成部分检查，证书过期可能无法被发现",
  },
  description: [showCause, "perennial check"],
};
