// The alerting rules match the files in deploy/, and each fires when it should.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { describe, expect, it, onTestFinished } from "vitest";
import { parse } from "yaml";
import type { Language } from "../../src/report/language.ts";
import { renderAlertRules, type RulesForm } from "../../src/report/metrics/alert-rules.ts";
import { createFile, simulated } from "../daemon/simulated.ts";
import { needs } from "../support/prerequisites.ts";
import { runPromtool, type Series, toInput } from "../support/promtool.ts";

const root = join(import.meta.dirname, "../..");
const day = 86_400;

interface Rule {
  readonly alert: string;
  readonly annotations: { readonly summary: string; readonly description: string };
}

function listRules(form: RulesForm, lang: Language): readonly Rule[] {
  return (parse(renderAlertRules(form, lang)) as { groups: [{ rules: Rule[] }] }).groups[0].rules;
}

it("the rules for check alone match deploy/alerts.yaml", () => {
  const [comment, ...rules] = readFileSync(join(root, "deploy/alerts.yaml"), "utf8").split("\n");
  expect(comment).toMatch(/^# /);
  expect(rules.join("\n")).toBe(renderAlertRules("check", "en"));
});

it.each([
  ["kubernetes", "prometheus"],
  ["kubernetes-per-cluster", "per-cluster"],
] as const)("the form %s contains the rules of %s, indented by two columns", (wrapped, plain) => {
  const [, spec = ""] = renderAlertRules(wrapped, "zh").split("spec:\n");
  expect(spec.replaceAll(/^ {2}/gm, "")).toBe(renderAlertRules(plain, "zh"));
});

it.each(["en", "zh"] as const)("each alert ends with a command on a separate line (%s)", (lang) => {
  for (const { alert, annotations } of (["prometheus", "per-cluster", "check"] as const).flatMap((form) =>
    listRules(form, lang),
  ))
    expect(annotations.description, alert).toMatch(/\n(?:perennial|journalctl|date) [ -~]+$/);
});

// https://github.com/joe-elliott/cert-exporter/issues/106 watches kubelet.crt, for which `renew` reports that nothing is due.
it("the alerts for expiring certificates advise check, which explains how to renew any certificate", () => {
  const rules = listRules("check", "en").filter(({ alert }) => alert.startsWith("Certificate"));
  expect(rules.map(({ annotations }) => annotations.description.split("\n").at(-1))).toEqual([
    "perennial check",
    "perennial check",
  ]);
});

function onReplicas(series: Series, replicas = ["r1", "r2"]): Series {
  return replicas.flatMap((name) => series.map((line) => line.replace("{", `{instance="${name}",`)));
}

/** Builds a promtool test that expects exactly these alerts, each as often as it is listed. */
function expectAlerts(series: Series, alerts: readonly string[], minutes = 180): object {
  return {
    ...toInput(series, minutes),
    promql_expr_test: [
      {
        expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
        eval_time: `${minutes}m`,
        exp_samples: [...new Set(alerts)].map((alert) => ({
          labels: `{alertname="${alert}"}`,
          value: alerts.filter((name) => name === alert).length,
        })),
      },
    ],
  };
}

const running = ['perennial_build_info{version="1"} 1'];
const conflict = 'perennial_cluster_file_conflict{cluster="a"} 1';
const status = (value: string): string => `perennial_cluster_status{cluster="a",status="${value}"} 1`;
const onNodes = (line: string): Series =>
  ["m1", "m2", "m3"].map((node) => line.replace("{", `{cluster="a",node="${node}",`));
const expiring = (...days: readonly number[]): Series =>
  days.flatMap((left) => onNodes(`x509_cert_not_after{filepath="${left}.crt"} ${left * day}`));

const times = (count: number, alert: string): string[] => Array.from({ length: count }, () => alert);

/** The series of one replica, and the alerts that two such replicas cause. */
const cases: readonly (readonly [series: Series, ...alerts: string[]])[] = [
  [[...expiring(20, 21, 300), status("due")], ...times(12, "CertificateRenewal")],
  [
    [...expiring(10, 20, 300), status("due")],
    ...times(6, "CertificateExpiration"),
    ...times(6, "CertificateRenewal"),
  ],
  [expiring(-1), ...times(6, "CertificateExpiration")],
  [
    ['x509_cert_not_after{cluster="a",node="mesh",secret_name="mesh-kube-certs"} 0'],
    ...times(2, "CertificateExpiration"),
    ...times(2, "MspiderHostedKubeAPICertExpiration"),
  ],
  [
    onNodes('perennial_findings{code="replica-differs",severity="critical"} 1'),
    ...times(6, "PerennialFinding"),
  ],
  [onNodes('perennial_findings{code="rotation-open",severity="warning"} 1'), "PerennialRotationOpen"],
  [
    onNodes('perennial_findings{code="replica-differs",severity="warning"} 2'),
    ...times(6, "PerennialCopiesDiffer"),
  ],
  [
    [
      'perennial_caller_failing{cluster="a",name="x",backend="b:443",effect="conversion-fails"} 1',
      'perennial_caller_failing{cluster="a",name="y",backend="b:443",effect="requests-rejected"} 1',
      'perennial_caller_failing{cluster="a",name="z",backend="c:443",effect="policy-skipped"} 1',
      'perennial_caller_failing{cluster="a",name="idle",backend="d:443",effect="none"} 1',
      'perennial_caller_failing{cluster="a",name="fine",backend="e:443",effect="requests-rejected"} 0',
    ],
    "PerennialBackendFailing",
    "PerennialWebhookSkipped",
  ],
  [
    [10, 20, 30].map(
      (left) => `perennial_caller_not_after_timestamp_seconds{cluster="a",backend="${left}"} ${left * day}`,
    ),
    "PerennialBackendRenewal",
    "PerennialBackendExpiration",
  ],
  [
    [
      'x509_cert_not_after{cluster="a",found_in="object",secret_name="mesh-kube-certs"} 0',
      `x509_cert_not_after{cluster="a",found_in="kubeconfig"} ${20 * day}`,
      'x509_cert_not_after{cluster="a",found_in="ca-bundle"} 0',
    ],
    ...times(2, "PerennialInClusterCertificateExpiration"),
    ...times(2, "PerennialInClusterCertificateRenewal"),
  ],
  [['perennial_check_timestamp_seconds{cluster="a"} -200000'], "PerennialCheckStale"],
  [['x509_source_up{source_kind="cluster",source_name="a"} 0'], "PerennialClusterSilent"],
  [
    onNodes('perennial_served_not_after_timestamp_seconds{stored="false"} 900000'),
    ...times(6, "PerennialServedDiffers"),
  ],
  [['perennial_run{cluster="a",run="r",state="stopped"} 1'], "PerennialRunFailed"],
  [
    [
      'perennial_run{cluster="a",run="r",state="running"} 1',
      'perennial_run_started_timestamp_seconds{cluster="a",run="r"} 0',
      'perennial_run{cluster="b",run="s",state="succeeded"} 1',
      'perennial_run_started_timestamp_seconds{cluster="b",run="s"} 0',
    ],
    "PerennialRunSlow",
  ],
  [onNodes('perennial_lock_timestamp_seconds{run="r"} -90000'), ...times(3, "PerennialLockHeld")],
  [['perennial_plan_latest_start_timestamp_seconds{cluster="a",plan="p"} 90000'], "PerennialPlanWaits"],
  [['perennial_clock_jump_seconds{cluster="a",node="m1"} 90000'], "PerennialClockJumped"],
  [[...expiring(25), 'perennial_renewal_scheduled{cluster="a"} 1']],
  [['perennial_run{cluster="a",run="r",state="cancelled"} 1']],
  [[status("down")], "PerennialClusterDown"],
  [[...expiring(300), status("due")], "PerennialClusterNeedsAttention"],
  [
    [status("unreachable"), 'x509_source_up{source_kind="cluster",source_name="a"} 1'],
    "PerennialClusterUnreachable",
  ],
  [
    [status("unreachable"), 'x509_source_up{source_kind="cluster",source_name="a"} 0'],
    "PerennialClusterSilent",
  ],
  [[conflict, 'perennial_cluster_file_conflict{cluster="b"} 0'], "PerennialClusterFileConflict"],
  [[status("unknown")], "PerennialClusterUnknown"],
  [['perennial_database_up{job="p"} 0'], "PerennialDatabaseDown"],
  [['perennial_scan_delay_seconds{job="p"} 2000'], "PerennialScanBacklog"],
  [['perennial_notifications_pending{receiver="ops"} 3'], "PerennialNotificationsFailing"],
  [['perennial_automatic_renewals_paused{cluster="a"} 1'], "PerennialRenewalsPaused"],
  [
    [
      ...expiring(30),
      status("healthy"),
      'perennial_database_up{job="p"} 1',
      'perennial_scan_delay_seconds{job="p"} 60',
      // From x509-certificate-exporter in the same Prometheus.
      'x509_source_up{source_kind="file",source_name="a"} 0',
    ],
  ],
];

it("every rule has a test case", () => {
  const tested = new Set([
    ...cases.flatMap(([, ...alerts]) => alerts),
    "PerennialAbsent",
    "PerennialCheckAbsent",
  ]);
  expect(new Set(listRules("prometheus", "en").map(({ alert }) => alert))).toEqual(tested);
});

describe("promtool", needs("promtool"), () => {
  it.each(["en", "zh"] as const)(
    "fires once for a cluster, and once per node and replica for a certificate (%s)",
    (lang) => {
      const tests = cases.map(([series, ...alerts]) =>
        expectAlerts(onReplicas([...running, ...series]), alerts),
      );
      expect(runPromtool("prometheus", tests, lang)).toBe("passed");
    },
  );

  it("does not report a file conflict while an edit reaches the replicas", () => {
    expect(runPromtool("prometheus", [expectAlerts([...running, conflict], [], 10)])).toBe("passed");
  });

  it("reports missing metrics", () => {
    const tests = [
      expectAlerts(["up 1"], ["PerennialAbsent"]),
      expectAlerts(running, ["PerennialCheckAbsent"], 25 * 60),
    ];
    expect(runPromtool("prometheus", tests)).toBe("passed");
  });

  it("reports a stale cluster after an hour, unless another replica has a current scan", () => {
    const stale = onReplicas([...running, status("stale")], ["r1"]);
    const tests = [
      expectAlerts(stale, [], 55),
      expectAlerts(stale, ["PerennialClusterUnknown"], 65),
      expectAlerts([...stale, ...onReplicas([status("healthy")], ["r2"])], []),
    ];
    expect(runPromtool("prometheus", tests)).toBe("passed");
  });

  it("keeps the expiry alert of an unreachable cluster", () => {
    const series = [...running, ...expiring(10), 'x509_source_up{source_kind="cluster",source_name="a"} 0'];
    const test = expectAlerts(series, [...times(3, "CertificateExpiration"), "PerennialClusterSilent"]);
    expect(runPromtool("prometheus", [test])).toBe("passed");
  });

  it.each([
    ["short", "/c/short.yml", "/c/short.yml"],
    ["上海 prod", "/c/上海 prod.yaml", "'/c/上海 prod.yaml'"],
    ["it's $(echo hi)", "/c/it's $(echo hi).yaml", String.raw`'/c/it'\''s $(echo hi).yaml'`],
  ])("advises a command with the quoted path of the cluster %s", async (id, path, quoted) => {
    const { service, close } = await simulated(0, ({ source }) => ({
      source: { ...source, list: () => Promise.resolve([createFile({ id, path })]) },
    }));
    onTestFinished(close);
    const info =
      gunzipSync(service.metrics())
        .toString()
        .match(/^perennial_cluster_info.*/gm) ?? [];
    const test = {
      ...toInput(onReplicas([...info, `perennial_cluster_status{cluster="${id}",status="down"} 1`]), 10),
      alert_rule_test: [
        {
          alertname: "PerennialClusterDown",
          eval_time: "10m",
          exp_alerts: [
            {
              exp_labels: { cluster: id, severity: "critical" },
              exp_annotations: {
                summary: `The control plane of cluster ${id} is down`,
                description: `To see the cause, run:\nperennial verify -f ${quoted}`,
              },
            },
          ],
        },
      ],
    };
    expect(runPromtool("prometheus", [test])).toBe("passed");
  });

  // https://github.com/enix/x509-certificate-exporter/issues/25: an unreadable certificate has no dates to alert on.
  it("reports an unread cluster file, an outdated copy and an expiry without the daemon", () => {
    const path = "it's $(echo hi).yaml";
    const unread = {
      ...toInput([`perennial_cluster_file_up{path="${path}"} 0`], 65),
      alert_rule_test: [
        {
          alertname: "PerennialClusterUnread",
          eval_time: "65m",
          exp_alerts: [
            {
              exp_labels: { path, severity: "warning" },
              exp_annotations: {
                summary: `Failed to check the cluster in ${path}, so its certificates are not monitored`,
                description: `To see the cause, run:\n${String.raw`perennial check -f 'it'\''s $(echo hi).yaml'`}`,
              },
            },
          ],
        },
      ],
    };
    const tests = [
      unread,
      expectAlerts(['perennial_coverage_gaps{required="true"} 1'], ["PerennialPartlyChecked"]),
      expectAlerts(['perennial_coverage_gaps{required="false"} 1'], []),
      expectAlerts(['perennial_findings{code="replica-differs"} 1'], ["PerennialCopiesDiffer"]),
      expectAlerts(['perennial_findings{code="rotation-open"} 1'], ["PerennialRotationOpen"]),
      expectAlerts(['perennial_findings{code="rotation-open"} 1'], [], 50),
      expectAlerts(expiring(10), times(3, "CertificateExpiration")),
    ];
    expect(runPromtool("check", tests)).toBe("passed");
  });
});

describe("the per-cluster rules", needs("promtool"), () => {
  const finding = onNodes('perennial_findings{code="expired",severity="critical"} 1');
  const plan = 'perennial_plan_latest_start_timestamp_seconds{cluster="a",plan="p"} 0';
  const expired = [...expiring(-1, 5, 20), ...finding, plan];
  const webhook = [
    'perennial_caller_failing{cluster="a",backend="b:443",effect="requests-rejected"} 1',
    'perennial_caller_not_after_timestamp_seconds{cluster="a",backend="b:443"} 0',
    'x509_cert_not_after{cluster="a",found_in="object",secret_name="b-tls"} 0',
  ];

  /** Like `expectAlerts`, but also counts the alerts that fired only briefly. */
  const expectPages = (series: Series, ...alerts: string[]): object => ({
    ...toInput(onReplicas([...running, ...series]), 70),
    promql_expr_test: [
      {
        expr: 'count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[2h]))',
        eval_time: "70m",
        exp_samples: alerts.map((alert) => ({ labels: `{alertname="${alert}"}`, value: 1 })),
      },
    ],
  });

  it("have the names of the other rules, and report every problem that those report alone", () => {
    const listNames = (form: RulesForm) => new Set(listRules(form, "en").map(({ alert }) => alert));
    expect(listNames("per-cluster")).toEqual(listNames("prometheus"));
    const tests = cases
      .filter(([, ...alerts]) => new Set(alerts).size <= 1)
      .map(([series, ...alerts]) => expectAlerts(onReplicas([...running, ...series]), alerts.slice(0, 1)));
    expect(runPromtool("per-cluster", tests, "zh")).toBe("passed");
  });

  it("page once for a problem, and do not hide another problem or cluster", () => {
    const otherCluster = expired.map((line) => line.replace('cluster="a"', 'cluster="b"'));
    const tests = [
      expectPages([...expired, ...webhook, status("down")], "PerennialClusterDown"),
      expectPages([...expired, status("due")], "CertificateExpiration"),
      expectPages([...webhook, ...finding, status("due")], "PerennialBackendFailing"),
      expectPages(
        ['x509_cert_not_after{cluster="a",secret_name="m-kube-certs"} 0', ...finding],
        "MspiderHostedKubeAPICertExpiration",
      ),
      expectPages([...expired, ...webhook], "CertificateExpiration", "PerennialBackendFailing"),
      expectPages(
        [...webhook, 'perennial_caller_not_after_timestamp_seconds{cluster="a",backend="c:443"} 0'],
        "PerennialBackendFailing",
        "PerennialBackendExpiration",
      ),
      expectPages([...otherCluster, status("down")], "PerennialClusterDown", "CertificateExpiration"),
    ];
    expect(runPromtool("per-cluster", tests)).toBe("passed");
  });
});
