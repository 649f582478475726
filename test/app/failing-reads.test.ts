// Makes each read of each query fail in turn. No verdict may hide the lost evidence, or take it for an outage.
import { afterAll, describe, expect, it } from "vitest";
import { checkTarget } from "../../src/app/queries/check/check.ts";
import { findCopies } from "../../src/app/queries/copies.ts";
import { diagnoseTarget } from "../../src/app/queries/diagnose/diagnose-places.ts";
import { readOverview } from "../../src/app/queries/overview.ts";
import { type VerifyResult, verifyTarget } from "../../src/app/queries/verify/verify.ts";
import { exitCodeOfFindings } from "../../src/cli/exit-codes.ts";
import { parseScanDocument, type ScanDocument } from "../../src/daemon/commands/scan-document.ts";
import { defaultSettings } from "../../src/daemon/model/settings.ts";
import { reconcile } from "../../src/daemon/policy/reconcile.ts";
import { toClusterRow } from "../../src/daemon/views/overview.ts";
import { gapSamples } from "../../src/report/metrics/prometheus.ts";
import { renderCheck } from "../../src/report/text/checks/check-text.ts";
import { renderClusterDiagnoses } from "../../src/report/text/checks/cluster-diagnoses.ts";
import { renderCopies } from "../../src/report/text/checks/copies-text.ts";
import { renderKubeconfigCheck, renderKubeconfigOverview } from "../../src/report/text/checks/in-cluster-text.ts";
import { renderOverview } from "../../src/report/text/checks/overview-text.ts";
import { renderVerify, verifyToJson } from "../../src/report/text/checks/verify-text.ts";
import { recordWith } from "../daemon/simulated.ts";
import { combinations, hasAllCases } from "../support/cases.ts";
import { day, today } from "../support/control-plane.ts";
import { closeServers } from "../support/tls-server.ts";
import { causes, type FailingCluster, type Fault, faults, type Problem, startCluster } from "./failing-reads.ts";

afterAll(closeServers);

const { signal } = new AbortController();
const request = { at: today, withinMs: 30 * day, isReadOnly: false, signal };
const table = { lang: "en", wide: true, color: false } as const;
const screen = { lang: "en", hasColor: false, width: null } as const;

/** Returns the verdicts of the command line and of the daemon. */
function toVerdict(result: VerifyResult, text: string) {
  const json = JSON.parse(JSON.stringify(verifyToJson(result, { version: "test" }))) as ScanDocument;
  const cluster = reconcile(recordWith({ scan: parseScanDocument(json) }), { now: today, settings: defaultSettings });
  return {
    text,
    json,
    exitCode: exitCodeOfFindings(result.check.worst),
    metrics: gapSamples(result.check),
    row: toClusterRow(cluster, today, "en"),
    alert: cluster.record.notified.severity,
  };
}

type Verdict = ReturnType<typeof toVerdict> | { readonly text: string };

const queries = {
  async verify({ nodes }) {
    const result = await verifyTarget(nodes, request);
    return toVerdict(result, renderVerify(result, table));
  },
  async check({ nodes }) {
    const check = await checkTarget(nodes, request);
    return toVerdict({ check, proofs: [] }, renderCheck(check, table));
  },
  async "check --kubeconfig"({ kubeconfig }) {
    const check = await checkTarget(kubeconfig, request);
    return toVerdict({ check, proofs: [] }, renderKubeconfigCheck(check, table) + renderKubeconfigOverview(check, table));
  },
  async overview({ nodes }) {
    const { result, diagnoses } = await readOverview(nodes, request);
    return { text: renderOverview(result, diagnoses, screen) };
  },
  async diagnose({ nodes }) {
    const inputs = { signal, input: () => expect.unreachable() };
    return { text: renderClusterDiagnoses(await diagnoseTarget(nodes, { ...request, files: [] }, inputs), screen) };
  },
  async copies({ nodes }) {
    return { text: renderCopies(await findCopies(nodes, { at: today, names: ["ca"], cluster: null }), "en") };
  },
} satisfies Record<string, (cluster: FailingCluster) => Promise<Verdict>>;

const healthyClaim = /no (?:certificate )?problems found|certificates are healthy|^Healthy/im;

function namesCause(text: string, fault: Fault): boolean {
  const wording = { denied: /permission|as root/, slow: /timed out/, "cut off": /closed|reset/ }[fault];
  return text.includes(causes[fault]) || wording.test(text);
}

/** Returns the properties that a verdict violates after one read has failed. */
function listViolations(before: Verdict, after: Verdict, read: string, fault: Fault): readonly string[] {
  // The same output shows that a file or an API request was not needed. Every probe of a healthy cluster is.
  const isRedundant = /^(?:file|API) /.test(read) || ("row" in before && before.exitCode !== 0);
  if (after.text === before.text && isRedundant) return [];
  const violated = {
    "claims health": healthyClaim.test(after.text),
    "omits the cause": !namesCause(after.text, fault),
    ...("row" in before && "row" in after && {
      "is healthy on the dashboard": healthyClaim.test(after.row.headline),
      "omits the cause on the dashboard": before.alert === null && !namesCause(after.row.detail, fault),
      "is down": after.row.status === "down" && before.row.status !== "down",
      "has a better exit code": after.exitCode < before.exitCode,
      "resolves the alert": before.alert !== null && after.alert === null,
      "exits with 0 without a qualification":
        after.exitCode === 0 && (after.json.coverage.isComplete || !after.text.includes("Partly checked")),
    }),
  };
  return Object.entries(violated).flatMap(([name, isViolated]) => (isViolated ? name : []));
}

/** The query, the cluster's problem, and the reads that are made to fail. */
const cases: readonly (readonly [keyof typeof queries, Problem | null, RegExp])[] = [
  ["verify", null, /./],
  ["verify", "expired webhook", /^API/],
  ["verify", "expired files", /^(?!file|API)/],
  ["verify", "stopped scheduler", /scheduler|10259|manifests$/],
  ["verify", "full etcd", /etcd/],
  ["check", null, /./],
  ["check --kubeconfig", null, /./],
  ["check --kubeconfig", "expired webhook", /./],
  ["overview", null, /./],
  ["diagnose", null, /./],
  ["copies", null, /./],
];

it.for(cases)("%s reports each failed read (problem: %s)", { timeout: 300_000 }, async ([name, problem, selected]) => {
  const cluster = await startCluster(problem);
  const before: Verdict = await queries[name](cluster);
  expect(before.text).not.toMatch(problem === null ? /Partly checked|WARNING|CRITICAL|not searched/i : healthyClaim);
  expect(before.text.includes("CRITICAL")).toBe(problem !== null);
  const reads = [...cluster.reads.seen].filter((read) => selected.test(read)).toSorted();
  expect(reads.length).toBeGreaterThan(3);

  const violations: string[] = [];
  for (const [read, fault] of combinations(reads, faults, hasAllCases)) {
    cluster.reads.findFault = (one) => (one === read ? fault : null);
    const t0=Date.now(); //DBG
    const after = await queries[name](cluster).catch((error: unknown) => ({ text: String(error) }));
    violations.push(...listViolations(before, after, read, fault).map((one) => `${read} ${fault}: ${one}`));
    (await import("node:fs")).appendFileSync("/tmp/vdbg", `## ${name} ${problem} ${read} ${fault} ${Date.now()-t0}ms ${after.text===before.text?"SAME":""} ${listViolations(before, after, read, fault).map(x=>"!"+x)}\n${after.text.split("\n").filter(l=>!before.text.includes(l)&&!/   /.test(l)).join(" | ").slice(0,600)} ${"row" in after? "@"+after.row.status+after.row.headline+after.row.detail:""}\n`); //DBG
  }
  expect(violations).toEqual([]);
});

describe.each(["verify", "check --kubeconfig"] as const)("%s", (name) => {
  async function deny(denied: RegExp, ...setup: Parameters<typeof startCluster>) {
    const cluster = await startCluster(...setup);
    cluster.reads.findFault = (read) => (denied.test(read) ? "denied" : null);
    return queries[name](cluster);
  }
  const row = { isPartlyChecked: true, headline: expect.stringMatching(/^Partly checked\./) };

  it("alerts if neither the Secret nor the pod of a webhook can be read", async () => {
    const verdict = await deny(/secrets|portforward/, "expired webhook");
    expect(verdict).toMatchObject({ exitCode: 3, alert: "warning", row: { ...row, status: "unreachable" } });
    expect(verdict.json.coverage.gaps).toContainEqual(
      expect.objectContaining({ code: "backend-not-checked", items: ["policy.shop.svc:443"], isRequired: true }),
    );
    expect(verdict.metrics.map(([labels]) => labels)).toContainEqual({ cluster: "prod", required: "true" });
  });

  it("only notes such a webhook if the cluster file accepts that", async () => {
    const { json } = await deny(/secrets|portforward/, "expired webhook", "acceptUncheckedBackends: true");
    expect(json.findings.find(({ code }) => code === "backend-not-checked")?.severity).toBe("info");
  });

  it("is partly checked, without an alert, if only the Secret of a webhook can be read", async () => {
    expect(await deny(/portforward/, null)).toMatchObject({
      text: expect.stringContaining("Not checked: pods/portforward/shop"),
      exitCode: 0,
      alert: null,
      row: { ...row, status: "healthy" },
    });
  });
});

it("still advises the renewal of expired certificates if the processes hang", async () => {
  const cluster = await startCluster("expired files");
  cluster.reads.findFault = (read) => (/^(?:listener|health|etcd)/.test(read) ? "slow" : null);
  expect(await queries.verify(cluster)).toMatchObject({ json: { nextStep: { code: "renew" } }, row: { status: "down" } });
});

it("prints a cause that all processes share once", async () => {
  const cluster = await startCluster(null);
  cluster.reads.findFault = (read) => (/^(?:file|API)/.test(read) ? null : "cut off");
  const { text } = await queries.verify(cluster);
  expect(text.match(/^.*health unknown.*/gm)).toEqual([expect.stringMatching(/ECONNRESET.*etcd, kube-apiserver/)]);
});
