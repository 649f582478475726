// The alerting rules for the metrics that only the daemon exports. Those about a whole cluster aggregate the series of all replicas.
import { daySeconds } from "../../../core/model/duration.ts";
import { type AlertRule, overReplicas, unlessFiring, warningDays } from "./alert-rule.ts";
import { showCause } from "./check-rules.ts";

/**
 * The template for ` -f FILE`. The path is looked up when the alert is rendered and not joined in the expression,
 * so that a series from another source still alerts.
 */
export const clusterTarget =
  '{{ with printf "perennial_cluster_info{cluster=%q}" $labels.cluster | query }} -f {{ first . | label "quoted_path" }}{{ end }}';

const tool = (command: string): string => `perennial ${command}${clusterTarget}`;
const hasStatus = (matcher: string): string =>
  `max by (cluster) (perennial_cluster_status{status${matcher}})`;
const run = "{{ $labels.run }} ({{ $labels.cluster }})";
const showLog = [
  { en: "Read the daemon's log. With systemd, run:", zh: "请查看守护进程的日志。使用 systemd 时请执行：" },
  "journalctl -u perennial -n 50 --no-pager",
];

const processRules: readonly AlertRule[] = [
  {
    alert: "PerennialAbsent",
    expr: "absent(perennial_build_info)",
    for: "10m",
    severity: "critical",
    summary: {
      en: "No metrics from perennial serve: the daemon is not running, or Prometheus cannot connect to it",
      zh: "perennial serve 没有指标：它没有运行，或 Prometheus 无法访问它",
    },
    description: showLog,
  },
  {
    alert: "PerennialDatabaseDown",
    expr: "count(perennial_database_up == 0)",
    for: "5m",
    severity: "critical",
    summary: {
      en: "The database is unavailable to {{ $value }} of the daemon's replicas, which start no scans or runs",
      zh: "守护进程有 {{ $value }} 个副本无法使用数据库，这些副本不会开始扫描或运行",
    },
    description: showLog,
  },
  {
    alert: "PerennialScanBacklog",
    // A replica without its database has an outdated schedule.
    expr: "min(perennial_scan_delay_seconds) > 1800",
    for: "30m",
    severity: "warning",
    summary: {
      en: "Scans are {{ $value | humanizeDuration }} behind schedule",
      zh: "扫描比预定时间落后 {{ $value | humanizeDuration }}",
    },
    description: [
      {
        en: "Check that a replica is running for every site. Then add replicas, or increase --scan-concurrency or --scan-interval.",
        zh: "请确认每个站点都有副本在运行，然后增加副本，或调大 --scan-concurrency 或 --scan-interval。",
      },
      ...showLog,
    ],
  },
  {
    alert: "PerennialNotificationsFailing",
    expr: "min by (receiver) (perennial_notifications_pending) > 0",
    for: "30m",
    severity: "warning",
    summary: {
      en: "Receiver {{ $labels.receiver }} has had undelivered notifications for 30 minutes",
      zh: "接收方 {{ $labels.receiver }} 已连续 30 分钟有未送达的通知",
    },
    description: showLog,
  },
];

const statusRules: readonly AlertRule[] = [
  {
    alert: "PerennialClusterDown",
    expr: hasStatus('="down"'),
    for: "5m",
    severity: "critical",
    summary: {
      en: "The control plane of cluster {{ $labels.cluster }} is down",
      zh: "集群 {{ $labels.cluster }} 的控制平面不可用",
    },
    description: [showCause, tool("verify")],
  },
  {
    alert: "PerennialClusterNeedsAttention",
    // An expiry has its own alert.
    expr: `${hasStatus('="due"')} unless min by (cluster) (x509_cert_not_after) - time() < ${warningDays} * ${daySeconds}`,
    for: "1h",
    severity: "warning",
    summary: {
      en: "Cluster {{ $labels.cluster }} needs attention",
      zh: "集群 {{ $labels.cluster }} 需要处理",
    },
    description: [showCause, tool("verify")],
  },
  {
    alert: "PerennialClusterUnknown",
    expr: `${hasStatus('=~"unknown|stale"')} unless ${hasStatus('!~"unknown|stale"')}`,
    for: "1h",
    severity: "warning",
    summary: {
      en: "Cluster {{ $labels.cluster }} has had no current scan for an hour, so its state is unknown",
      zh: "集群 {{ $labels.cluster }} 已一小时没有最新的扫描结果，其状态未知",
    },
    description: [
      {
        en: "Check that a replica that selects this cluster is running. To check the cluster now, run:",
        zh: "请确认负责该集群的副本正在运行。立即检查该集群：",
      },
      tool("check"),
    ],
  },
  {
    alert: "PerennialClusterSilent",
    expr: `label_replace(max ${overReplicas} (x509_source_up{source_kind="cluster"}), "cluster", "$1", "source_name", "(?s)(.*)") == 0`,
    for: "1h",
    severity: "warning",
    summary: {
      en: "Cluster {{ $labels.cluster }} has been unreachable or its file invalid for an hour. Its expiry dates are from the last successful scan",
      zh: "集群 {{ $labels.cluster }} 已一小时无法连接或文件无效，过期时间来自上次成功的扫描",
    },
    description: [showCause, tool("check")],
  },
  {
    alert: "PerennialClusterUnreachable",
    expr: `${hasStatus('="unreachable"')} ${unlessFiring(["PerennialClusterSilent"])}`,
    for: "1h",
    severity: "warning",
    summary: {
      en: "The scans of cluster {{ $labels.cluster }} have been incomplete for an hour: a node, a component or a webhook cannot be checked",
      zh: "集群 {{ $labels.cluster }} 的扫描已连续一小时不完整：有节点、组件或 Webhook 无法检查",
    },
    description: [showCause, tool("verify")],
  },
  {
    alert: "PerennialClusterFileConflict",
    expr: "max by (cluster) (perennial_cluster_file_conflict) == 1",
    // An edit reaches the replicas at different times.
    for: "15m",
    severity: "warning",
    summary: {
      en: "The file of cluster {{ $labels.cluster }} differs between the daemon's replicas, or some of them lack it",
      zh: "守护进程各副本上集群 {{ $labels.cluster }} 的文件不一致，或部分副本缺少该文件",
    },
    description: [
      { en: "Give all replicas the same cluster files.", zh: "请为所有副本提供相同的集群文件。" },
      ...showLog,
    ],
  },
  {
    alert: "PerennialServedDiffers",
    expr: 'perennial_served_not_after_timestamp_seconds{stored="false"} - time()',
    for: "1h",
    severity: "warning",
    summary: {
      en: "{{ $labels.served_by }} on {{ $labels.node }} in cluster {{ $labels.cluster }} is serving a certificate that differs from the one on disk",
      zh: "集群 {{ $labels.cluster }} 中 {{ $labels.node }} 上的 {{ $labels.served_by }} 使用的证书与磁盘上的不同",
    },
    description: [
      {
        en: "The process was not restarted after a renewal. The served certificate expires in {{ $value | humanizeDuration }}. To list the processes to restart, run:",
        zh: "证书已更换而进程未重启。正在使用的证书将在 {{ $value | humanizeDuration }} 后过期。查看需要重启的进程：",
      },
      tool("verify"),
    ],
  },
  {
    alert: "PerennialClockJumped",
    expr: `max ${overReplicas} (perennial_clock_jump_seconds) > ${daySeconds}`,
    for: "15m",
    severity: "warning",
    summary: {
      en: "The clock on {{ $labels.node }} in cluster {{ $labels.cluster }} may be ahead by {{ $value | humanizeDuration }}",
      zh: "{{ $labels.cluster }} 的 {{ $labels.node }} 的时钟可能快了 {{ $value | humanizeDuration }}",
    },
    description: [
      {
        en: "Certificates are validated and issued with this clock. To check it, run on the node:",
        zh: "证书的验证和签发都依据该时钟。请在节点上核对：",
      },
      "date -u; chronyc tracking",
    ],
  },
];

const runRules: readonly AlertRule[] = [
  {
    alert: "PerennialPlanWaits",
    expr: `min ${overReplicas} (perennial_plan_latest_start_timestamp_seconds) - time() < 3 * ${daySeconds}`,
    for: "15m",
    severity: "critical",
    summary: {
      en: "The plan for cluster {{ $labels.cluster }} must start {{ if gt $value 0.0 }}within {{ $value | humanizeDuration }}{{ else }}immediately{{ end }}",
      zh: "{{ $labels.cluster }} 的计划必须{{ if gt $value 0.0 }}在 {{ $value | humanizeDuration }} 内{{ else }}立即{{ end }}开始",
    },
    description: [
      {
        en: "The plan is not approved, and certificates will expire unless it runs. Approve it on the dashboard. To list the certificates, run:",
        zh: "该计划尚未批准，不执行则证书将过期。请在仪表板上批准。列出证书：",
      },
      tool("check"),
    ],
  },
  {
    alert: "PerennialRunFailed",
    expr: `max ${overReplicas} (perennial_run{state=~"failed|stopped"}) == 1`,
    for: "5m",
    severity: "critical",
    summary: {
      en: "The latest run of cluster {{ $labels.cluster }} failed or was interrupted",
      zh: "集群 {{ $labels.cluster }} 最近一次运行失败或被中断",
    },
    description: [
      {
        en: "Open the run on the dashboard to see the cause, and to resume it or roll it back. To list the runs, run:",
        zh: "请在仪表板上打开该运行，查看原因，并继续或回滚。列出运行：",
      },
      tool("runs list"),
    ],
  },
  {
    alert: "PerennialRunSlow",
    expr: `time() - max ${overReplicas} (perennial_run_started_timestamp_seconds and ignoring (state) perennial_run{state="running"}) > 2 * 3600`,
    for: "5m",
    severity: "warning",
    summary: {
      en: "The run of cluster {{ $labels.cluster }} has been in progress for more than two hours",
      zh: "集群 {{ $labels.cluster }} 的运行已持续两个多小时",
    },
    description: [
      {
        en: "The dashboard shows the current step. To list the runs, run:",
        zh: "当前步骤见仪表板。列出运行：",
      },
      tool("runs list"),
    ],
  },
  {
    alert: "PerennialLockHeld",
    expr: `time() - min ${overReplicas} (perennial_lock_timestamp_seconds) > 6 * 3600`,
    for: "15m",
    severity: "warning",
    summary: {
      en: `{{ $labels.holder }} has held the lock for run ${run} for more than six hours`,
      zh: `{{ $labels.holder }} 持有 ${run} 的锁已超过六小时`,
    },
    description: [
      {
        en: "Ask the lock holder whether the run is still in progress. To list the runs, run:",
        zh: "请向锁的持有者确认该运行是否仍在进行。列出运行：",
      },
      tool("runs list"),
    ],
  },
  {
    alert: "PerennialRenewalsPaused",
    expr: "max by (cluster) (perennial_automatic_renewals_paused) == 1",
    for: "15m",
    severity: "warning",
    summary: {
      en: "Automatic renewals of all clusters are paused, because a run of {{ $labels.cluster }} failed",
      zh: "{{ $labels.cluster }} 的运行失败，所有集群的自动续期已暂停",
    },
    description: [
      {
        en: "Repair the cluster, or acknowledge the failure on the dashboard. To list the runs, run:",
        zh: "请修复该集群，或在仪表板上确认该失败。列出运行：",
      },
      tool("runs list"),
    ],
  },
];

export const daemonRules: readonly AlertRule[] = [...processRules, ...statusRules, ...runRules];
