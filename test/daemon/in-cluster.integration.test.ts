// Evaluates the alert rules for findings inside a cluster with promtool.
import { describe, expect, it } from "vitest";
import type { InClusterFacts } from "../../src/core/checks/in-cluster/facts.ts";
import type { CheckResult } from "../../src/core/model/checks/check.ts";
import { formatObjectName } from "../../src/core/model/cluster/api-object.ts";
import { renderPrometheus } from "../../src/report/metrics/prometheus.ts";
import {
  day,
  makeBackend,
  makeCa,
  makeCaller,
  makeFacts,
  makeLeaf,
  makePod,
  makeSecret,
  makeTlsSecret,
  makeWebhookFacts,
  now,
} from "../support/in-cluster-facts.ts";
import { needs } from "../support/prerequisites.ts";
import { runPromtool, toInput } from "../support/promtool.ts";
import {
  ca,
  expiredWebhook,
  check,
  toScan,
  renderDaemonMetrics,
  secretWith,
  mounted,
} from "./in-cluster-support.ts";

describe("the shipped alert rules", needs("promtool"), () => {
  const ofCertManager = { annotations: { "cert-manager.io/certificate-name": "web" } };
  const shortLived = makeLeaf(ca, { from: -1, to: 2 });
  const issued = secretWith("web", shortLived, ofCertManager);
  const issuedForWebhook = makeTlsSecret(shortLived, ca, ofCertManager);
  const renewedAt = (at: number): InClusterFacts["renewalTimes"] =>
    new Map([issued, issuedForWebhook].map(({ metadata }) => [formatObjectName(metadata.ref), at]));
  const roots = Array.from({ length: 30 }, (_, at) =>
    makeCa({ name: `Root ${at}`, to: at === 0 ? -9 : 3000 }),
  );
  const bundle = makeSecret("bundle", { "ca-certificates.crt": roots.map(({ certificate }) => certificate) });
  const expired = secretWith("old", makeLeaf(ca, { to: -9 }));
  const ignoring = [makeCaller([makeCa({ name: "other" })], { admission: { failurePolicy: "Ignore" } })];
  const [finding, expiration] = ["PerennialFinding", "PerennialInClusterCertificateExpiration"];

  const quiet = makeFacts({
    callers: [makeCaller([ca])],
    backends: [makeBackend([makePod(shortLived)])],
    stored: [expired, bundle, issued, issuedForWebhook],
    users: mounted([bundle, issued, issuedForWebhook]),
    renewalTimes: renewedAt(now + day),
  });
  const cases: readonly (readonly [InClusterFacts, ...string[]])[] = [
    [quiet],
    [makeFacts({ stored: [expired], users: mounted([expired]) }), expiration, finding],
    [
      makeFacts({ stored: [issued], users: mounted([issued]), renewalTimes: renewedAt(now - day / 2) }),
      expiration,
    ],
    [expiredWebhook, "PerennialBackendFailing", "PerennialBackendExpiration", expiration, finding],
    [
      makeWebhookFacts(ca, makeLeaf(ca, { to: 20 })),
      "PerennialBackendRenewal",
      "PerennialInClusterCertificateRenewal",
    ],
    [makeWebhookFacts(ca, makeLeaf(ca), { callers: ignoring }), "PerennialWebhookSkipped"],
  ];

  /** promtool's clock starts at 0, so timestamps are made relative to the check. */
  function toSeries(metrics: string): readonly string[] {
    return [...metrics.matchAll(/^(\w+)(\{.*\}) (-?\d+)$/gm)].map(([, name = "", labels, value]) => {
      const offset = /not_after|not_before|timestamp/.test(name) ? now / 1000 : 0;
      return `${name}${labels} ${Number(value) - offset}`;
    });
  }

  it.each([
    ["check", (result: CheckResult) => renderPrometheus([result], [], now)],
    [
      "prometheus",
      (result: CheckResult) => `${renderDaemonMetrics(toScan(result))}perennial_build_info{v="1"} 1`,
    ],
  ] as const)("alert only on certificates that need an operator (%s)", (form, render) => {
    const ignored = render(check(quiet))
      .match(/^perennial_ignored_cert.*/gm)
      ?.join("\n");
    for (const name of ["old", "bundle", "web", "policy-tls"])
      expect(ignored).toContain(`secret_name="${name}"`);
    const tests = cases.map(([facts, ...alerts]) => ({
      ...toInput(toSeries(render(check(facts))), 70),
      promql_expr_test: [
        {
          expr: 'group by (alertname) (ALERTS{alertstate="firing"})',
          eval_time: "70m",
          exp_samples: alerts.map((alert) => ({ labels: `{alertname="${alert}"}`, value: 1 })),
        },
      ],
    }));
    expect(runPromtool(form, tests)).toBe("passed");
  });
});
