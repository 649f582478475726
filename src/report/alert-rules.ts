// Defines the Prometheus alerting rules for `check -o prometheus` (also in deploy/alerts.yaml) and for the daemon.
import { shellQuote } from "./shell.ts";
import type { Language } from "./language.ts";

interface AlertText {
  readonly summary: string;
  readonly description?: string;
}

interface AlertRule {
  readonly alert: string;
  readonly expr: string;
  readonly for: string;
  readonly severity: "warning" | "critical";
  /** Restricts the rule to one source of metrics, if the other lacks the metric or has its own rule. */
  readonly only?: "daemon" | "check";
  readonly text: Readonly<Record<Language, AlertText>>;
}

const place =
  "{{ $labels.filepath }}{{ $labels.secret_name }} {{ $labels.embedded_key }}{{ $labels.secret_key }}";
const run = "{{ $labels.run }} ({{ $labels.cluster }})";

/** `again` follows each command and selects the cluster. `directory` precedes the name of a cluster file. */
const rulesWith = (again: string, directory: string): readonly AlertRule[] => [
  {
    alert: "CertificateRenewal",
    expr: "(x509_cert_not_after - time()) < 28 * 86400 and (x509_cert_not_after - time()) > 0",
    for: "15m",
    severity: "warning",
    text: {
      en: {
        summary: "{{ $labels.subject_CN }} on {{ $labels.node }} ends in {{ $value | humanizeDuration }}",
        description: `${place}. How it is renewed: perennial check${again}`,
      },
      zh: {
        summary: "{{ $labels.node }} 上的 {{ $labels.subject_CN }} 还有 {{ $value | humanizeDuration }} 到期",
        description: `${place}。查看续期办法：perennial check${again}`,
      },
    },
  },
  {
    alert: "CertificateExpiration",
    expr: "(x509_cert_not_after - time()) < 14 * 86400",
    for: "15m",
    severity: "critical",
    text: {
      en: {
        summary: "{{ $labels.subject_CN }} on {{ $labels.node }} ends in less than 14 days, or has ended",
        description: `${place}. Renew it: perennial renew${again}. For a CA, and for what others renew: perennial check${again}`,
      },
      zh: {
        summary: "{{ $labels.node }} 上的 {{ $labels.subject_CN }} 将在 14 天内到期或已过期",
        description: `${place}。请续期：perennial renew${again}。若是 CA 或由别处续期的证书：perennial check${again}`,
      },
    },
  },
  {
    alert: "MspiderHostedKubeAPICertExpiration",
    expr: '(x509_cert_not_after{secret_name=~".+-(kube-certs|etcd-certs|apiserver-admin-kubeconfig)"} - time()) < 14 * 86400',
    for: "15m",
    severity: "critical",
    text: {
      en: {
        summary: "the hosted mesh {{ $labels.node }} stops with {{ $labels.secret_name }}",
        description: "perennial renew --profile hosted-mesh --set mesh={{ $labels.node }}",
      },
      zh: {
        summary: "托管网格 {{ $labels.node }} 将随 {{ $labels.secret_name }} 到期而停止",
        description: "perennial renew --profile hosted-mesh --set mesh={{ $labels.node }}",
      },
    },
  },
  {
    alert: "PerennialFinding",
    expr: 'perennial_findings{severity="critical"} > 0',
    for: "15m",
    severity: "critical",
    text: {
      en: {
        summary: "{{ $labels.code }}{{ with $labels.node }} on {{ . }}{{ end }} of {{ $labels.cluster }}",
        description: `perennial check${again} says where and what to do`,
      },
      zh: {
        summary: "{{ $labels.cluster }}{{ with $labels.node }} 的 {{ . }}{{ end }} 上有 {{ $labels.code }}",
        description: `perennial check${again} 会指出位置和处理办法`,
      },
    },
  },
  {
    alert: "PerennialCheckStale",
    expr: "time() - perennial_check_timestamp_seconds > 2 * 86400",
    for: "1h",
    severity: "warning",
    text: {
      en: {
        summary: "no check of {{ $labels.cluster }} for two days: its dates are not watched",
        description: `what is in its way is said by perennial check${again}`,
      },
      zh: {
        summary: "{{ $labels.cluster }} 已两天没有检查，其到期时间无人监控",
        description: `执行此命令可知原因：perennial check${again}`,
      },
    },
  },
  {
    alert: "PerennialCheckAbsent",
    expr: "absent(perennial_check_timestamp_seconds)",
    for: "1d",
    severity: "warning",
    text: {
      en: {
        summary: "no certificate is watched: nothing looks at them, or Prometheus does not get the metrics",
        description:
          "where perennial check has a timer: systemctl --no-pager status perennial-check.timer perennial-check; where the daemon runs: journalctl -u perennial -n 50 --no-pager",
      },
      zh: {
        summary: "没有证书受到监控：没有进行检查，或 Prometheus 没有收到指标",
        description:
          "使用 perennial check 定时器时：systemctl --no-pager status perennial-check.timer perennial-check；使用守护进程时：journalctl -u perennial -n 50 --no-pager",
      },
    },
  },
  {
    alert: "PerennialClusterUnread",
    expr: "perennial_cluster_file_up == 0",
    for: "1h",
    severity: "warning",
    only: "check",
    text: {
      en: {
        summary: "{{ $labels.path }} gave no answer: the dates of its cluster are not watched",
        description: "perennial check -f {{ $labels.path }} says why",
      },
      zh: {
        summary: "{{ $labels.path }} 没有得到结果，该集群的到期时间无人监控",
        description: "执行此命令可知原因：perennial check -f {{ $labels.path }}",
      },
    },
  },
  {
    alert: "PerennialAbsent",
    expr: "absent(perennial_build_info)",
    for: "10m",
    severity: "critical",
    only: "daemon",
    text: {
      en: {
        summary: "perennial serve gives no metrics: it does not run, or Prometheus cannot reach it",
        description:
          "on its machine: systemctl --no-pager status perennial; journalctl -u perennial -n 50 --no-pager",
      },
      zh: {
        summary: "perennial serve 没有指标：它没有运行，或 Prometheus 无法访问它",
        description:
          "在其所在机器上执行：systemctl --no-pager status perennial；journalctl -u perennial -n 50 --no-pager",
      },
    },
  },
  {
    alert: "PerennialClusterSilent",
    expr: 'x509_source_up{source_kind="cluster"} == 0',
    for: "1h",
    severity: "warning",
    only: "daemon",
    text: {
      en: {
        summary:
          "{{ $labels.source_name }} has given no answer for an hour: its dates are those of the last look",
        description: `its page says why; perennial check -f ${directory}{{ $labels.source_name }}.yaml tries the same`,
      },
      zh: {
        summary: "{{ $labels.source_name }} 已一小时没有应答，显示的是上次检查的日期",
        description: `原因见其页面；perennial check -f ${directory}{{ $labels.source_name }}.yaml 可重试`,
      },
    },
  },
  {
    alert: "PerennialServedDiffers",
    expr: 'perennial_served_not_after_timestamp_seconds{stored="false"} - time()',
    for: "1h",
    severity: "warning",
    only: "daemon",
    text: {
      en: {
        summary:
          "{{ $labels.served_by }} on {{ $labels.node }} of {{ $labels.cluster }} serves a certificate that is not the one on disk",
        description: `It was renewed and the process not restarted. What it serves ends in {{ $value | humanizeDuration }}. perennial verify${again} says what to restart`,
      },
      zh: {
        summary:
          "{{ $labels.cluster }} 的 {{ $labels.node }} 上的 {{ $labels.served_by }} 使用的证书与磁盘上的不同",
        description: `证书已更换而进程未重启。正在使用的证书还有 {{ $value | humanizeDuration }} 到期。perennial verify${again} 会指出要重启什么`,
      },
    },
  },
  {
    alert: "PerennialCopiesDiffer",
    expr: 'perennial_findings{code=~"replica-differs|outlives-authority"} > 0',
    for: "1h",
    severity: "warning",
    text: {
      en: {
        summary: "{{ $labels.code }} on {{ $labels.node }} of {{ $labels.cluster }}",
        description: `A copy was missed, or a certificate ends after its CA. perennial check${again} says where and what to do`,
      },
      zh: {
        summary: "{{ $labels.cluster }} 的 {{ $labels.node }} 上有 {{ $labels.code }}",
        description: `有副本未更新，或证书的到期时间晚于其 CA。perennial check${again} 会指出位置和处理办法`,
      },
    },
  },
  {
    alert: "PerennialRunFailed",
    expr: 'perennial_run{state=~"failed|stopped"} == 1',
    for: "5m",
    severity: "critical",
    only: "daemon",
    text: {
      en: {
        summary: `the run ${run} did not end well`,
        description: `Its page says what is half done. perennial resume${again} goes on, perennial rollback${again} takes it back`,
      },
      zh: {
        summary: `运行 ${run} 没有正常结束`,
        description: `其页面会说明哪些只完成了一半。perennial resume${again} 继续，perennial rollback${again} 回滚`,
      },
    },
  },
  {
    alert: "PerennialRunSlow",
    expr: 'time() - (perennial_run_started_timestamp_seconds and ignoring(state) perennial_run{state="running"}) > 2 * 3600',
    for: "5m",
    severity: "warning",
    only: "daemon",
    text: {
      en: {
        summary: `the run ${run} has been going on for more than two hours`,
        description: `Its page shows the step that it waits for; so does perennial runs show last${again}`,
      },
      zh: {
        summary: `运行 ${run} 已持续两个多小时`,
        description: `其页面显示它正在等待的步骤；也可执行 perennial runs show last${again}`,
      },
    },
  },
  {
    alert: "PerennialLockHeld",
    expr: "time() - perennial_lock_timestamp_seconds > 6 * 3600",
    for: "15m",
    severity: "warning",
    only: "daemon",
    text: {
      en: {
        summary: `{{ $labels.holder }} has held the lock of ${run} for more than six hours`,
        description: `Ask them whether they are still at it; perennial runs list${again} shows the run`,
      },
      zh: {
        summary: `{{ $labels.holder }} 持有 ${run} 的锁已超过六小时`,
        description: `请询问其是否仍在操作；perennial runs list${again} 可查看该运行`,
      },
    },
  },
  {
    alert: "PerennialPlanWaits",
    expr: "perennial_plan_latest_start_timestamp_seconds - time() < 3 * 86400",
    for: "15m",
    severity: "critical",
    only: "daemon",
    text: {
      en: {
        summary:
          "the plan for {{ $labels.cluster }} has to begin {{ if gt $value 0.0 }}within {{ $value | humanizeDuration }}{{ else }}at once{{ end }}",
        description: `It waits for somebody who says yes on the page, and certificates end without it. perennial renew${again} does the same in a shell`,
      },
      zh: {
        summary:
          "{{ $labels.cluster }} 的计划必须{{ if gt $value 0.0 }}在 {{ $value | humanizeDuration }} 内{{ else }}立即{{ end }}开始",
        description: `它在等待有人在页面上批准；逾期证书将过期。也可在终端执行 perennial renew${again}`,
      },
    },
  },
  {
    alert: "PerennialClockJumped",
    expr: "perennial_clock_jump_seconds > 86400",
    for: "15m",
    severity: "warning",
    only: "daemon",
    text: {
      en: {
        summary:
          "the clock of {{ $labels.node }} of {{ $labels.cluster }} may be ahead by {{ $value | humanizeDuration }}",
        description: "Certificates are judged and issued by it. Compare it: date -u; then chronyc tracking",
      },
      zh: {
        summary: "{{ $labels.cluster }} 的 {{ $labels.node }} 的时钟可能快了 {{ $value | humanizeDuration }}",
        description: "证书的判断和签发都依据该时钟。请核对：date -u；再执行 chronyc tracking",
      },
    },
  },
];

/**
 * The output form of the rules. `check` covers the metrics of `check -o prometheus`, `prometheus` those of the daemon, and
 * `kubernetes` wraps the daemon's rules in a PrometheusRule for the Prometheus operator.
 */
export type RulesForm = "check" | "prometheus" | "kubernetes";

/**
 * Renders the alerting rules as YAML. With `clusterDirectory`, the commands in the alerts name cluster files by their full path.
 * Each cluster file is assumed to be named after its cluster.
 */
export function renderAlertRules(form: RulesForm, lang: Language, clusterDirectory?: string): string {
  const directory = clusterDirectory === undefined ? "" : `${shellQuote(clusterDirectory)}/`;
  const groups = [
    "groups:",
    "  - name: perennial",
    "    rules:",
    ...rulesWith(form === "check" ? "" : ` -f ${directory}{{ $labels.cluster }}.yaml`, directory)
      .filter(({ only }) => only !== (form === "check" ? "daemon" : "check"))
      .flatMap((rule) => linesOf(rule, lang)),
  ];
  if (form !== "kubernetes") return `${groups.join("\n")}\n`;
  const head = [
    "apiVersion: monitoring.coreos.com/v1",
    "kind: PrometheusRule",
    "metadata:",
    "  name: perennial",
    "spec:",
  ];
  return `${[...head, ...groups.map((line) => `  ${line}`)].join("\n")}\n`;
}

function linesOf({ alert, expr, for: span, severity, text }: AlertRule, lang: Language): readonly string[] {
  const { summary, description } = text[lang];
  return [
    `      - alert: ${alert}`,
    `        expr: ${expr}`,
    `        for: ${span}`,
    `        labels: { severity: ${severity} }`,
    "        annotations:",
    `          summary: ${JSON.stringify(summary)}`,
    ...(description === undefined ? [] : [`          description: ${JSON.stringify(description)}`]),
  ];
}
