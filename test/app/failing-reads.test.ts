// Makes each read of each query fail in turn. No verdict may hide the lost evidence, or take it for an outage.
import { afterAll, beforeEach, describe, expect, it } from "vitest";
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
import {
  renderKubeconfigCheck,
  renderKubeconfigOverview,
} from "../../src/report/text/checks/in-cluster-text.ts";
import { renderOverview } from "../../src/report/text/checks/overview-text.ts";
import { renderVerify, verifyToJson } from "../../src/report/text/checks/verify-text.ts";
import { recordWith } from "../daemon/simulated.ts";
import { hasAllCases } from "../support/cases.ts";
import { day, today } from "../support/control-plane.ts";
import { neverMs, setDeadlines } from "../support/deadlines.ts";
import { closeServers } from "../support/tls-server.ts";
import {
  causes,
  type FailingCluster,
  type Fault,
  faults,
  type Problem,
  startCluster,
} from "./failing-reads.ts";

beforeEach(() => setDeadlines({ min: neverMs }));
afterAll(closeServers);

const { signal } = new AbortController();
/** Later than the files that the tests write, which would otherwise indicate a wrong clock. */
const at = today + 2 * day;
const request = { at, withinMs: 30 * day, isReadOnly: false, signal };
const table = { lang: "en", wide: true, color: false } as const;
const screen = { lang: "en", hasColor: false, width: null } as const;

/** Returns the verdicts of the command line and of the daemon. */
function toVerdict(result: VerifyResult, text: string) {
  const json = JSON.parse(JSON.stringify(verifyToJson(result, { version: "test" }))) as ScanDocument;
  const cluster = reconcile(recordWith({ scan: parseScanDocument(json) }), {
    now: at,
    settings: defaultSettings,
  });
  return {
    text,
    json,
    exitCode: exitCodeOfFindings(result.check.worst),
    metrics: gapSamples(result.check),
    row: toClusterRow(cluster, at, "en"),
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
    return toVerdict(
      { check, proofs: [] },
      renderKubeconfigCheck(check, table) + renderKubeconfigOverview(check, table),
    );
  },
  async overview({ nodes }) {
    const { result, diagnoses } = await readOverview(nodes, request);
    return { text: renderOverview(result, diagnoses, screen) };
  },
  async diagnose({ nodes }) {
    const inputs = { signal, input: () => expect.unreachable() };
    return {
      text: renderClusterDiagnoses(await diagnoseTarget(nodes, { ...request, files: [] }, inputs), screen),
    };
  },
  async copies({ nodes }) {
    return { text: renderCopies(await findCopies(nodes, { at, names: ["ca"], cluster: null }), "en") };
  },
} satisfies Record<string, (cluster: FailingCluster) => Promise<Verdict>>;

const healthyClaim = /no (?:certificate )?problems found|certificates are healthy|^Healthy/im;

/** Reads that only help to name the node or to find unused files. */
const hints = /^file (?:\/etc\/hostname|\/root\/.kube|\/var\/lib\/kubelet\/pki)$/;

function namesCause(text: string, fault: Fault): boolean {
  const wording = { denied: /permission|as root/, slow: /timed out/, "cut off": /closed|reset|hang up/ }[
    fault
  ];
  return text.includes(causes[fault]) || wording.test(text);
}

/** Returns the properties that a verdict violates after one read has failed. */
function listViolations(before: Verdict, after: Verdict, read: string, fault: Fault): readonly string[] {
  // The same output shows that a read was not needed. To call a cluster healthy, all reads are, except for hints.
  const isNeeded = "row" in before && before.exitCode === 0 && !hints.test(read);
  if (after.text === before.text && !isNeeded) return [];
  const violated = {
    "claims health": healthyClaim.test(after.text),
    "omits the cause": !namesCause(after.text, fault),
    ...("row" in before &&
      "row" in after && {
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

/** Gives each read one fault, in a different order for a broken cluster. `npm test` takes every tenth read. */
function selectFailures(
  reads: readonly string[],
  problem: Problem | null,
): readonly (readonly [string, Fault])[] {
  return reads.flatMap((read, index) => {
    // A log is retried for seconds unless it is denied.
    const fault = read.endsWith("/log")
      ? "denied"
      : faults[(index + Number(problem !== null)) % faults.length]!;
    return hasAllCases || index % 10 === 0 ? [[read, fault] as const] : [];
  });
}

/** The query, the cluster's problem, and the reads that are made to fail. */
const cases: readonly (readonly [keyof typeof queries, Problem | null, RegExp])[] = [
  ["verify", null, /^(?!file)|admin|manifests|etcd/],
  ["verify", "expired webhook", /secrets|shop|validating|apis$|readyz/],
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

it.for(cases)(
  "%s reports each failed read (problem: %s)",
  { timeout: 600_000 },
  async ([name, problem, selected]) => {
    const cluster = await startCluster(problem);
    const before: Verdict = await queries[name](cluster);
    expect(before.text).not.toMatch(
      problem === null ? /Partly checked|WARNING|CRITICAL|[Nn]ot searched/ : healthyClaim,
    );
    expect(before.text.includes("CRITICAL")).toBe(problem !== null);
    const reads = [...cluster.reads.seen].filter((read) => selected.test(read)).toSorted();
    expect(reads.length).toBeGreaterThan(3);

    const violations: string[] = [];
    for (const [read, fault] of selectFailures(reads, problem)) {
      cluster.reads.findFault = (one) => (one === read ? fault : null);
      const after = await queries[name](cluster).catch((error: unknown) => ({ text: String(error) }));
      violations.push(...listViolations(before, after, read, fault).map((one) => `${read} ${fault}: ${one}`));
    }
    expect(violations).toEqual([]);
  },
);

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
      expect.objectContaining({
        code: "backend-not-checked",
        items: ["policy.shop.svc:443"],
        isRequired: true,
      }),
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

it.each([
  ["/etc/kubernetes/manifests/proxy.yaml", "object-unreadable", 3],
  ["/etc/kubernetes/manifests", "object-unreadable", 3],
  ["/etc/kubernetes/addons", "directory-not-searched", 0],
])("names %s once if it is unreadable", async (path, code, exitCode) => {
  const cluster = await startCluster(null);
  cluster.reads.findFault = (read) => (read === `file ${path}` ? "denied" : null);
  expect(await queries.check(cluster)).toMatchObject({
    exitCode,
    text: expect.stringContaining(`Not checked: ${path}`),
    json: { coverage: { gaps: [{ code, items: [path] }] } },
  });
});

it("still advises the renewal of expired certificates if the processes hang", async () => {
  const cluster = await startCluster("expired files");
  cluster.reads.findFault = (read) => (/^(?:listener|health|etcd)/.test(read) ? "slow" : null);
  expect(await queries.verify(cluster)).toMatchObject({
    json: { nextStep: { code: "renew" } },
    row: { status: "down" },
  });
});

it("prints a cause that all processes share once", async () => {
  const cluster = await startCluster(null);
  cluster.reads.findFault = (read) => (/^(?:file|API)/.test(read) ? null : "cut off");
  const { text } = await queries.verify(cluster);
  expect(text.match(/^.*health unknown.*/gm)).toEqual([
    expect.stringMatching(/ECONNRESET.*etcd, kube-apiserver/),
  ]);
});

it.each([
  [
    "only etcd",
    /^listener 23|^etcd|^write/,
    "down",
    ["endpoint-unreachable", "etcd-unwell", "api-not-writable"],
  ],
  ["every process", /^(?:listener|health|etcd|write)/, "unreachable", ["health-unknown", "sweep-incomplete"]],
])("tells a hang from a slow connection if %s is silent", async (_, silent, status, codes) => {
  const cluster = await startCluster(null);
  cluster.reads.findFault = (read) => (silent.test(read) ? "slow" : null);
  const { json, row } = await queries.verify(cluster);
  const urgent = json.findings.filter(({ severity }) => severity !== "info");
  expect([row.status, new Set(urgent.map(({ code }) => code))]).toEqual([status, new Set(codes)]);
});
