// In 4b34227, an alert had all labels of its series. Alertmanager routes and templates may use any of them.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { runCli } from "../support/cli.ts";
import { needs } from "../support/prerequisites.ts";
import { listFiringAlerts, runPromtool, toInput } from "../support/promtool.ts";
import { releasesSince, unpackRelease } from "./unpack-released.ts";

const day = 86_400;
const certificate = 'subject_CN="admin",issuer_CN="kubernetes",serial_number="7"';
const file = `${certificate},filename="admin.conf",filepath="/etc/kubernetes/admin.conf",embedded_kind="user",embedded_key="admin"`;
const secret = `${certificate},secret_namespace="mesh",secret_name="mesh-kube-certs",secret_key="tls.crt"`;
const [notAfter, findings] = ["x509_cert_not_after", "perennial_findings"];

type Case = readonly [alert: string, severity: string, metric: string, labels: string, value: number];

const checkCases: readonly Case[] = [
  ["CertificateRenewal", "warning", notAfter, file, 20 * day],
  ["CertificateExpiration", "critical", notAfter, file, day],
  ["CertificateExpiration", "critical", notAfter, secret, -day],
  ["MspiderHostedKubeAPICertExpiration", "critical", notAfter, secret, day],
  ["PerennialFinding", "critical", findings, 'code="expired"', 1],
  ["PerennialCopiesDiffer", "warning", findings, 'code="replica-differs"', 1],
];
const served = 'served_by="kube-apiserver",stored="false"';
const daemonCases: readonly Case[] = [
  ...checkCases,
  ["PerennialServedDiffers", "warning", "perennial_served_not_after_timestamp_seconds", served, day],
];

/** Builds a promtool test that expects an alert for each of two nodes, with the labels of its series and its scrape target. */
function expectLabels([alert, severity, metric, labels, value]: Case): object {
  const nodes = ["m1", "m2"].map(
    (node) => `job="p",instance="i",team="pay",cluster="a",node="${node}",${labels}`,
  );
  const own = metric === findings ? `,severity="${severity}"` : "";
  const firing = `alertname="${alert}",alertstate="firing"`;
  return {
    ...toInput(
      nodes.map((node) => `${metric}{${node}${own}} ${value}`),
      70,
    ),
    promql_expr_test: [
      {
        expr: `ALERTS{${firing}}`,
        eval_time: "70m",
        exp_samples: nodes.map((node) => ({
          labels: `ALERTS{${firing},severity="${severity}",${node}}`,
          value: 1,
        })),
      },
    ],
  };
}

describe("the alerts about certificates", needs("promtool"), () => {
  it.each([
    ["check", checkCases],
    ["prometheus", daemonCases],
  ] as const)("keep the labels of 4b34227 (%s)", (form, cases) => {
    expect(runPromtool(form, cases.map(expectLabels))).toBe("passed");
  });
});

const target = 'job="p",team="pay"';
const run = 'cluster="a",run="r"';
const stale = 'perennial_check_timestamp_seconds{cluster="a"} -200000';

/** The alert has the labels of the first series, and `added`. */
type ClusterCase = readonly [alert: string, added: string, ...series: string[]];

const warning = 'severity="warning"';
const clusterCases: readonly ClusterCase[] = [
  ["PerennialCheckStale", warning, stale],
  [
    "PerennialClusterSilent",
    `${warning},cluster="a"`,
    'x509_source_up{source_kind="cluster",source_name="a"} 0',
  ],
  ["PerennialClockJumped", warning, 'perennial_clock_jump_seconds{cluster="a",node="m1"} 90000'],
  ["PerennialLockHeld", warning, `perennial_lock_timestamp_seconds{${run},node="m1",holder="wang"} -90000`],
  [
    "PerennialPlanWaits",
    'severity="critical"',
    'perennial_plan_latest_start_timestamp_seconds{cluster="a",plan="p"} 0',
  ],
  ["PerennialRunFailed", 'severity="critical"', `perennial_run{${run},state="failed"} 1`],
  [
    "PerennialRunSlow",
    warning,
    `perennial_run_started_timestamp_seconds{${run}} -90000`,
    `perennial_run{${run},state="running"} 1`,
  ],
];

/** Builds a promtool test that scrapes the series from each of `scraped`, and expects an alert for each of `expected`. */
function expectTargets(
  [alert, added, ...series]: ClusterCase,
  scraped: readonly string[],
  expected: readonly string[],
): object {
  const firing = `alertname="${alert}",alertstate="firing"`;
  const own = /\{(.*)\}/.exec(series[0] ?? "")?.[1];
  return {
    ...toInput(
      scraped.flatMap((labels) => series.map((line) => line.replace("{", `{${labels},`))),
      70,
    ),
    promql_expr_test: [
      {
        expr: `ALERTS{${firing}}`,
        eval_time: "70m",
        exp_samples: expected.map((labels) => ({
          labels: `ALERTS{${firing},${added},${own},${labels}}`,
          value: 1,
        })),
      },
    ],
  };
}

describe("the alerts about clusters and runs", needs("promtool"), () => {
  const instances = ["a", "b"].map((name) => `${target},instance="${name}:9793",pod="${name}"`);

  it("keep the labels of 4b34227, and fire once for all replicas as in 6ed9d155", () => {
    const tests = clusterCases.map((one) => expectTargets(one, instances, [target]));
    expect(runPromtool("prometheus", tests)).toBe("passed");
  });

  it("keep the instance without the daemon, because each one checks its own cluster", () => {
    const test = expectTargets(["PerennialCheckStale", warning, stale], instances, instances);
    expect(runPromtool("check", [test])).toBe("passed");
  });
});

const backend = 'cluster="a",name="policy",backend="policy.shop.svc:443"';

/** With these series, every rule fires, except those for missing metrics. */
const failingFleet = [
  ...daemonCases.map(
    ([, severity, metric, labels, value], index) =>
      `${metric}{cluster="a",node="m${index}",severity="${severity}",${labels}} ${value}`,
  ),
  ...clusterCases.flatMap(([, , ...series]) => series),
  ...["down", "due", "unknown", "unreachable"].map(
    (status) => `perennial_cluster_status{cluster="${status}",status="${status}"} 1`,
  ),
  ...["requests-rejected", "policy-skipped"].map(
    (effect) => `perennial_caller_failing{${backend},effect="${effect}"} 1`,
  ),
  ...[1, 20].flatMap((days) => [
    `perennial_caller_not_after_timestamp_seconds{cluster="a",backend="in-${days}"} ${days * day}`,
    `${notAfter}{cluster="a",found_in="object",secret_name="in-${days}"} ${days * day}`,
  ]),
  `${findings}{cluster="a",node="m1",code="rotation-open",severity="warning"} 1`,
  'perennial_cluster_file_conflict{cluster="a"} 1',
  'perennial_automatic_renewals_paused{cluster="a"} 1',
  'perennial_notifications_pending{receiver="ops"} 3',
  "perennial_database_up{} 0",
  "perennial_scan_delay_seconds{} 2000",
].map((line) => line.replace("{", `{${target},instance="i",`));

it.each(releasesSince("6ed9d155"))(
  "every alert of %s still fires with its labels",
  needs("promtool"),
  async (release) => {
    const rules = readFileSync(join(unpackRelease(release, "rules.yaml"), "rules.yaml"), "utf8");
    const then = listFiringAlerts(rules, failingFleet);
    const now = listFiringAlerts((await runCli(["serve", "--print-rules"])).out, failingFleet);
    const silent = [...rules.matchAll(/alert: (\w+)/g)].flatMap(([, name]) =>
      then.some((labels) => labels.includes(`alertname="${name}"`)) ? [] : name,
    );
    expect(silent).toEqual(["PerennialCheckAbsent"]);
    expect(
      then.filter((labels) => !now.some((current) => labels.every((label) => current.includes(label)))),
    ).toEqual([]);
  },
);
