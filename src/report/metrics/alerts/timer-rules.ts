// The alerting rules for the metrics that deploy/perennial-renew exports.
import { daySeconds } from "../../../core/model/duration.ts";
import type { AlertRule } from "./alert-rule.ts";

const showLog = [
  { en: "To see the cause and the next step, run on that node:", zh: "在该节点上查看原因和后续步骤：" },
  "journalctl -u perennial-renew -n 50 --no-pager",
];
const sinceStart = "time() - perennial_timer_started_timestamp_seconds";

export const timerRules: readonly AlertRule[] = [
  {
    alert: "PerennialTimerFailed",
    expr: "perennial_timer_exit_code != 0 != 3",
    for: "5m",
    severity: "critical",
    summary: {
      en: "The automatic renewal on {{ $labels.instance }} failed with exit code {{ $value }}",
      zh: "{{ $labels.instance }} 上的自动续期失败，退出码为 {{ $value }}",
    },
    description: showLog,
  },
  {
    alert: "PerennialTimerIncomplete",
    expr: "perennial_timer_exit_code == 3",
    for: "5m",
    severity: "warning",
    summary: {
      en: "The automatic renewal on {{ $labels.instance }} skipped a certificate, a CA or a copy that needs attention",
      zh: "{{ $labels.instance }} 上的自动续期跳过了需要处理的证书、CA 或副本",
    },
    description: showLog,
  },
  {
    alert: "PerennialTimerStalled",
    expr: `${sinceStart} > 2 * ${daySeconds} or (${sinceStart} > 3 * 3600 and perennial_timer_running == 1)`,
    for: "5m",
    severity: "warning",
    summary: {
      en: "The automatic renewal on {{ $labels.instance }} has not started for two days, or has not finished in three hours",
      zh: "{{ $labels.instance }} 上的自动续期已两天没有启动，或启动三小时后仍未结束",
    },
    description: [
      { en: "To see the state of the timer, run on that node:", zh: "在该节点上查看定时器的状态：" },
      "systemctl --no-pager status perennial-renew.timer",
      ...showLog,
    ],
  },
];
