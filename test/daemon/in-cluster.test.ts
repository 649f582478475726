// Findings inside a cluster: how the daemon stores, shows and exports them, and that they leave renewals alone.
import { describe, expect, it } from "vitest";
import { withLoggedCalls } from "../../src/core/checks/in-cluster/logged-calls.ts";
import { fileAddress } from "../../src/core/model/address.ts";
import { tryParseSelector } from "../../src/core/model/cluster/labels.ts";
import { noReason } from "../../src/core/model/reason.ts";
import { renderPrometheus } from "../../src/report/metrics/prometheus.ts";
import { statusHeadline } from "../../src/report/text/checks/cluster-status-text.ts";
import { day, makeFacts, makeLeaf, makeWebhookFacts, now } from "../support/in-cluster-facts.ts";
import { listNotifications, startFleet } from "./fake-fleet.ts";
import {
  ca,
  expiredWebhook,
  check,
  toScan,
  renderDaemonMetrics,
  secretWith,
  mounted,
} from "./in-cluster-support.ts";
import { hourMs, minuteMs } from "./simulated.ts";

const wei = { user: "wei", role: "approver" } as const;

const { inCluster } = toScan(check(expiredWebhook));

describe("a cluster with nodes and a failing webhook", () => {
  it("needs attention and shows the repair, for which the daemon creates no plan", async () => {
    const fleet = await startFleet([{ id: "prod", days: 200, leaves: "alone", inCluster }]);
    await fleet.clock.jump(2 * hourMs);
    const view = fleet.service.cluster("prod", "en");
    expect(view?.row).toMatchObject({
      status: "due",
      isCritical: true,
      effect: "Some requests for configmaps are rejected, because a webhook is failing.",
      headline: "Some requests for configmaps are rejected, because a webhook is failing.",
      operation: { request: { operation: "repair", names: ["webhook/policy"] }, plan: null },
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
      effect: expect.stringMatching(/^Some requests/),
      operation: { request: { operation: "repair" } },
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

it.each([
  [["CREATE"], ["pods", "services"], false, "Pods cannot be created, because a webhook is failing."],
  [["*"], ["*"], true, "Pods cannot be created if they match a failing webhook."],
  [["DELETE"], ["pods"], false, "Some requests for pods are rejected, because a webhook is failing."],
])("states the effect of a failing webhook for %j of %j", (operations, resources, isPartial, expected) => {
  const effect = { code: "requests-rejected", operations, resources, isPartial } as const;
  expect(statusHeadline({ code: "in-cluster", count: 1, effect }, now, "en")).toBe(expected);
});

it.each([
  [{}, true],
  [{ state: "stopped" }, undefined],
  [{ container: "coredns" }, undefined],
] as const)(
  "takes a logged failure of a webhook with a URL for critical, given %j: %s",
  async (change, isCritical) => {
    const address = { kind: "url", host: "policy.example", port: 443 } as const;
    const caller = { ...expiredWebhook.callers[0]!, address };
    const facts = makeFacts({
      callers: [caller],
      backends: [{ address, state: "external", pods: [], workloads: [] }],
    });
    const line = `W0103 dispatcher.go:217] Failed calling webhook, failing closed ${caller.ref.webhook}: x509: certificate has expired`;
    const params = {
      pod: "kube-system/kube-apiserver-m1",
      container: "kube-apiserver",
      count: 1,
      line,
      ...change,
    };
    const finding = {
      code: "log-unauthorized",
      severity: "warning",
      node: "m1",
      slot: null,
      name: "",
      address: fileAddress("m1", ""),
      params,
    } as const;
    const fleet = await startFleet([
      { id: "prod", days: 200, inCluster: toScan(check(withLoggedCalls(facts, [finding]))).inCluster },
    ]);
    const { row } = fleet.service.cluster("prod", "en")!;
    expect(row.isCritical).toBe(isCritical);
    expect(row.effect).not.toMatch(/Healthy|No action/);
  },
);
