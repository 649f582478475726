// In 4b34227, an alert about a certificate had all labels of its series. Alertmanager routes and templates may use any of them.
import { describe, expect, it } from "vitest";
import { needs } from "../support/prerequisites.ts";
import { runPromtool, toInput } from "../support/promtool.ts";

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
