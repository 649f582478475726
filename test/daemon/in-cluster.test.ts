// Findings inside a cluster: how the daemon stores, shows and exports them, and that they leave renewals alone.
import { describe, expect, it } from "vitest";
import type { InClusterFacts, StoredObject } from "../../src/core/checks/in-cluster/facts.ts";
import { fileAddress } from "../../src/core/model/address.ts";
import type { CheckResult } from "../../src/core/model/checks/check.ts";
import { formatObjectName } from "../../src/core/model/cluster/api-object.ts";
import { tryParseSelector } from "../../src/core/model/cluster/labels.ts";
import { noReason } from "../../src/core/model/reason.ts";
import { withInCluster } from "../../src/core/plan/next-step/with-in-cluster.ts";
import { checkInCluster } from "../../src/core/plan/repair/check-in-cluster.ts";
import { parseScanDocument, type ScanDocument } from "../../src/daemon/commands/scan-document.ts";
import { listFindingSamples, renderScanMetrics } from "../../src/daemon/metrics/scan-samples.ts";
import type { ScanResult } from "../../src/daemon/model/scan-result.ts";
import { checkToJson } from "../../src/report/json/check-json.ts";
import { metricLines } from "../../src/report/metrics/metric-text.ts";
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
  type Pair,
} from "../support/in-cluster-facts.ts";
import { needs } from "../support/prerequisites.ts";
import { runPromtool, toInput } from "../support/promtool.ts";
import { listNotifications, startFleet } from "./fake-fleet.ts";
import { hourMs, minuteMs } from "./simulated.ts";

const wei = { user: "wei", role: "approver" } as const;
const ca = makeCa();
const expiredWebhook = makeWebhookFacts(ca, makeLeaf(ca, { to: -1 }));

function check(facts: InClusterFacts, ofNodes: Partial<CheckResult> = {}): CheckResult {
  const rows = { certificates: [], authorities: [], findings: [], worst: null };
  const empty = { at: now, cluster: "a", profile: "", nodes: [], root: "/", ...rows };
  return withInCluster({ ...empty, ...ofNodes }, checkInCluster(facts, { withinMs: 30 * day }));
}

/** Passes a result through JSON, as a scan worker does. */
function toScan(result: CheckResult): ScanResult {
  const text = JSON.stringify(checkToJson(result, { version: "1" }));
  return parseScanDocument(JSON.parse(text) as ScanDocument);
}

function renderDaemonMetrics(scan: ScanResult): string {
  const findings = listFindingSamples("a", scan).map(([name, samples]) => metricLines(name, samples));
  return [...renderScanMetrics("a", scan).map(([, text]) => text), ...findings].join("");
}

function secretWith(name: string, { certificate, key }: Pair, metadata = {}): StoredObject {
  return makeSecret(name, { "tls.crt": [certificate], "tls.key": [key] }, metadata);
}

function mounted(objects: readonly StoredObject[]): InClusterFacts["users"] {
  return new Map(objects.map(({ metadata }) => [formatObjectName(metadata.ref), ["deployment/shop/web"]]));
}

const { inCluster } = toScan(check(expiredWebhook));

describe("a cluster with nodes and a failing webhook", () => {
  it("needs attention and shows the repair, for which the daemon creates no plan", async () => {
    const fleet = await startFleet([{ id: "prod", days: 200, leaves: "alone", inCluster }]);
    await fleet.clock.jump(2 * hourMs);
    const view = fleet.service.cluster("prod", "en");
    expect(view?.row).toMatchObject({
      status: "due",
      headline: "1 problem with certificates inside the cluster.",
      detail: expect.stringContaining("policy"),
      command: "perennial repair webhook/policy -f prod.yaml",
      action: { kind: "look" },
    });
    expect(view?.findings.map(({ code }) => code)).toEqual(["backend-certificate-expired"]);
    expect(view?.inCluster?.backends).toEqual([
      { address: "policy.shop.svc:443", callers: ["webhook/policy"], status: "failing", notAfter: now - day },
    ]);
    expect(await listNotifications(fleet)).toMatchObject([{ kind: "status", severity: "critical" }]);
    expect([fleet.service.plans("en"), fleet.orders]).toEqual([[], []]);

    fleet.cluster("prod").inCluster = toScan(check(makeWebhookFacts(ca, makeLeaf(ca)))).inCluster;
    await fleet.clock.jump(hourMs);
    expect(fleet.service.cluster("prod", "en")?.row.status).toBe("healthy");
  });

  it("is renewed automatically, and does not hold the next wave", async () => {
    const specs = ["staging", "production"].map(
      (id) => ({ id, days: 10, leaves: "alone", labels: { env: id }, inCluster }) as const,
    );
    const fleet = await startFleet(specs, { settings: { waves: [tryParseSelector("env=staging")!] } });
    await fleet.clock.pass(minuteMs);
    expect(fleet.orders.map(({ cluster }) => cluster)).toEqual(["staging", "production"]);
    expect(fleet.service.overview("en").pausedBy).toEqual([]);
  });

  it("stops pausing other clusters once its control plane is repaired by hand", async () => {
    const fleet = await startFleet([
      { id: "a", days: 10, leaves: "alone", runError: "gate-refused", inCluster },
      { id: "b", days: 20, leaves: "alone" },
    ]);
    await fleet.clock.pass(minuteMs);
    expect(fleet.service.overview("en").pausedBy).toEqual(["a"]);
    fleet.cluster("a").expiries = fleet.cluster("a").expiries.map((at) => at + 300 * day);
    await fleet.clock.jump(hourMs);
    await fleet.clock.pass(minuteMs);
    expect(fleet.orders.map(({ cluster }) => cluster)).toEqual(["a", "b"]);
  });

  it("keeps offering a renewal that is due, and reports the webhook as critical", async () => {
    const fleet = await startFleet([{ id: "prod", days: 10, inCluster }]);
    expect(fleet.service.cluster("prod", "en")?.row).toMatchObject({
      detail: expect.stringContaining("Also inside the cluster: "),
      command: "perennial renew -f prod.yaml",
      action: { kind: "plan" },
    });
    expect(await listNotifications(fleet)).toMatchObject([{ severity: "critical" }]);
  });

  it("does not take the repair for the next step of the control plane", () => {
    expect(check(expiredWebhook).next?.code).toBe("resolve-finding");
    expect(toScan(check(expiredWebhook)).nextStep).toBeUndefined();
    expect(toScan(check(expiredWebhook, { next: { code: "diagnose" } })).nextStep?.code).toBe("diagnose");
  });

  it("leaves an interrupted repair to the command line", async () => {
    const fleet = await startFleet([{ id: "prod", days: 200, afterCrash: "resume" }]);
    const subject = { node: "", slot: null, name: "r", address: fileAddress("", "/") };
    fleet.cluster("prod").findings = [
      { ...subject, code: "run-unfinished", severity: "critical", params: { run: "r", isRepair: true } },
    ];
    await fleet.clock.jump(hourMs);
    expect(fleet.service.cluster("prod", "en")?.row).toMatchObject({
      command: "perennial resume -f prod.yaml",
      action: { kind: "look" },
    });
    await expect(fleet.service.resumeRun("prod", wei)).rejects.toMatchObject({ code: "not-now" });
    expect(fleet.orders).toEqual([]);
  });
});

it("stores and exports only the most urgent of 5,000 Secrets", () => {
  const [later, soon] = [makeLeaf(ca, { to: 20 }), makeLeaf(ca, { to: 1 })];
  const stored = Array.from({ length: 5000 }, (_, at) => secretWith(`s${at}`, at === 4999 ? soon : later));
  const scan = toScan(check(makeFacts({ stored, users: mounted(stored) })));
  const metrics = renderDaemonMetrics(scan);
  expect(JSON.stringify(scan).length).toBeLessThan(200_000);
  expect(metrics.match(/^x509_cert_not_after\{/gm)).toHaveLength(250);
  expect(metrics).toContain('secret_namespace="shop",secret_name="s4999",secret_key="tls.crt"');
  expect(metrics).toContain('perennial_omitted_items{cluster="a",kind="certificates"} 4750\n');
});

it("exports pending CSRs and unchecked items, once for several clusters", () => {
  const unchecked = ["secrets/a", "secrets/b", "pods/portforward/a"].map((what) => ({
    what,
    reason: noReason,
  }));
  const result = check(makeFacts({ unchecked }));
  const other = { ...result, cluster: "b", inCluster: { ...result.inCluster!, pendingCsrs: 2 } };
  expect(
    renderPrometheus([result, other], [], now).match(/^(?:# TYPE )?perennial_(?:pending|unch).*/gm),
  ).toEqual([
    "# TYPE perennial_pending_kubelet_csrs gauge",
    'perennial_pending_kubelet_csrs{cluster="a"} 0',
    'perennial_pending_kubelet_csrs{cluster="b"} 2',
    "# TYPE perennial_unchecked_items gauge",
    ...["a", "b"].flatMap((cluster) => [
      `perennial_unchecked_items{cluster="${cluster}",resource="secrets"} 2`,
      `perennial_unchecked_items{cluster="${cluster}",resource="pods/portforward"} 1`,
    ]),
  ]);
});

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
