// The alerting rules for webhooks, aggregated APIs and other certificates inside a cluster.
import { daySeconds } from "../../../core/model/duration.ts";
import { type AlertRule, criticalDays, expires, warningDays } from "./alert-rule.ts";
import { type RuleScope, showDetails } from "./check-rules.ts";

const backend = "{{ $labels.backend }}";
const cluster = "{{ $labels.cluster }}";
const location = [
  "{{ if $labels.secret_name }}secret/{{ $labels.secret_namespace }}/{{ $labels.secret_name }}",
  "{{ else if $labels.configmap_name }}configmap/{{ $labels.configmap_namespace }}/{{ $labels.configmap_name }}",
  "{{ else }}{{ or $labels.filepath $labels.found_in }}{{ end }}",
].join("");

/** Returns a warning and a critical rule for a time to expiry. */
function toExpiryRules(
  subject: string,
  timeToExpiry: string,
  texts: Pick<AlertRule, "summary" | "description">,
): readonly AlertRule[] {
  const critical = `${criticalDays} * ${daySeconds}`;
  return [
    {
      alert: `${subject}Renewal`,
      expr: `${timeToExpiry} < ${warningDays} * ${daySeconds} >= ${critical}`,
      for: "15m",
      severity: "warning",
      ...texts,
    },
    {
      alert: `${subject}Expiration`,
      expr: `${timeToExpiry} < ${critical}`,
      for: "15m",
      severity: "critical",
      ...texts,
    },
  ];
}

/** The rules about callers fire once per backend, because hundreds of CustomResourceDefinitions can share one. */
export function listInClusterRules({ by, target }: RuleScope): readonly AlertRule[] {
  // `check` on a node does not read the API.
  const description = [showDetails, `perennial verify${target}`];
  const failing = (matcher: string): string =>
    `max by (${by}, backend) (perennial_caller_failing{effect${matcher}}) == 1`;
  return [
    {
      alert: "PerennialBackendFailing",
      expr: failing('!~"none|policy-skipped"'),
      for: "5m",
      severity: "critical",
      summary: {
        en: `Requests fail in cluster ${cluster}, because the API server cannot call the webhook or aggregated API at ${backend}`,
        zh: `集群 ${cluster} 的 API 服务器无法调用 ${backend} 上的 Webhook 或聚合 API，相关请求失败`,
      },
      description,
    },
    {
      alert: "PerennialWebhookSkipped",
      expr: failing('="policy-skipped"'),
      for: "15m",
      severity: "warning",
      summary: {
        en: `The API server of cluster ${cluster} cannot call the webhook at ${backend}, and admits requests without it`,
        zh: `集群 ${cluster} 的 API 服务器无法调用 ${backend} 上的 Webhook，请求未经其处理即被放行`,
      },
      description,
    },
    ...toExpiryRules(
      "PerennialBackend",
      `min by (${by}, backend) (perennial_caller_not_after_timestamp_seconds) - time()`,
      {
        summary: {
          en: `A certificate of the webhook or aggregated API at ${backend} in cluster ${cluster} ${expires.en}`,
          zh: `集群 ${cluster} 中 ${backend} 上的 Webhook 或聚合 API 的证书${expires.zh}`,
        },
        description,
      },
    ),
    // The rules above cover the certificates in a `caBundle`.
    ...toExpiryRules(
      "PerennialInClusterCertificate",
      'x509_cert_not_after{found_in!~"|ca-bundle"} - time()',
      {
        summary: {
          en: `Certificate {{ $labels.subject_CN }} in cluster ${cluster} ${expires.en}`,
          zh: `集群 ${cluster} 中的证书 {{ $labels.subject_CN }} ${expires.zh}`,
        },
        description: [{ en: `Location: ${location}`, zh: `位置：${location}` }, ...description],
      },
    ),
  ];
}
