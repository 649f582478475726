// The daemon's `/metrics`, with simulated clusters.
import { gunzipSync } from "node:zlib";
import { expect, it, onTestFinished } from "vitest";
import { parseScanDocument, type ScanDocument } from "../../src/daemon/commands/scan-document.ts";
import { listClusterSamples } from "../../src/daemon/metrics/daemon-samples.ts";
import { renderScanMetrics } from "../../src/daemon/metrics/scan-samples.ts";
import type { ScanResult } from "../../src/daemon/model/scan-result.ts";
import { defaultSettings } from "../../src/daemon/model/settings.ts";
import { assess } from "../../src/daemon/policy/status.ts";
import { runCli } from "../support/cli.ts";
import { controlPlane, today } from "../support/control-plane.ts";
import { startSimulated, scrape } from "./metrics-support.ts";
import { createFile, minuteMs, recordWith, type Simulated, start } from "./simulated.ts";

function listSamples(text: string, name: string): readonly string[] {
  return text.split("\n").filter((line) => line.startsWith(`${name}{`) || line.startsWith(`${name} `));
}

function readValue(daemon: Simulated, name: string): number {
  return Number(listSamples(scrape(daemon), name)[0]?.split(" ").at(-1));
}

async function checkControlPlane(): Promise<{ readonly scan: ScanResult; readonly metrics: string }> {
  const root = await controlPlane();
  const check = async (format: string): Promise<string> =>
    (await runCli(["check", "--root", root, "-o", format], { now: today })).out;
  const scan = parseScanDocument(JSON.parse(await check("json")) as ScanDocument);
  return { scan, metrics: await check("prometheus") };
}

function render(scan: ScanResult): string {
  return renderScanMetrics(scan.cluster, scan)
    .map(([, text]) => text)
    .join("");
}

it("exports certificates, statuses, waiting plans and failed scans, each series once", async () => {
  const daemon = await startSimulated();
  const text = scrape(daemon);
  expect(text).toMatch(
    /^x509_cert_not_after\{cluster="pay-prod",node="m1",serial_number="\d+",subject_CN="apiserver",issuer_CN="kubernetes",filename="apiserver.crt",filepath="\/etc\/kubernetes\/pki\/apiserver.crt"\} \d{10}$/m,
  );
  expect(text).toMatch(
    /^perennial_served_not_after_timestamp_seconds\{cluster="shop-prod",node="m3",served_by="kube-apiserver [\d.:]+",stored="false"\} \d+$/m,
  );
  expect(text).toMatch(
    /^perennial_plan_latest_start_timestamp_seconds\{cluster="pay-prod",plan="\S+"\} \d+$/m,
  );
  expect(text).toContain(
    'perennial_cluster_status{cluster="pay-prod",status="down",severity="critical"} 1\n',
  );
  expect(listSamples(text, "perennial_cluster_status")).toHaveLength(12);
  expect(text).toContain('x509_source_up{source_kind="cluster",source_name="depot-bj"} 0\n');
  expect(text).toContain('source_name="depot-bj",reason="read_failed"} 1\n');
  const series = text.match(/^\w.*(?= )/gm) ?? [];
  expect(new Set(series).size).toBe(series.length);
  const types = text.match(/^# TYPE \S+/gm) ?? [];
  expect(new Set(types).size).toBe(types.length);

  await daemon.clock.pass(1.5 * minuteMs);
  expect(scrape(daemon)).toContain('source_name="depot-bj",reason="read_failed"} 2\n');
});

it("exports the backlog while scans wait, and does not call unscanned clusters up or down", async () => {
  let release = (): void => {};
  const released = new Promise<void>((resolve) => (release = resolve));
  const daemon = await startSimulated(6, ({ commands }) => ({
    commands: { ...commands, scan: (file, signal) => released.then(() => commands.scan(file, signal)) },
  }));
  onTestFinished(release);
  await daemon.clock.pass(9000);
  expect(readValue(daemon, "perennial_scan_backlog")).toBe(6);
  expect(readValue(daemon, "perennial_scan_delay_seconds")).toBe(10);
  expect(scrape(daemon).match(/^perennial_cluster_status\{.*status="unknown"/gm)).toHaveLength(6);
  expect(listSamples(scrape(daemon), "x509_source_up")).toEqual([]);

  release();
  await daemon.clock.pass(10_000);
  expect(readValue(daemon, "perennial_scan_backlog")).toBe(0);
  expect(readValue(daemon, "perennial_scan_delay_seconds")).toBe(0);
  expect(listSamples(scrape(daemon), "x509_source_up")).toHaveLength(6);
});

it("reports a database outage and keeps exporting the certificates", async () => {
  const daemon = await startSimulated(2);
  const certificates = listSamples(scrape(daemon), "x509_cert_not_after");
  expect(readValue(daemon, "perennial_database_up")).toBe(1);
  daemon.setDatabaseDown(true);
  await daemon.clock.pass(6 * minuteMs);
  expect(readValue(daemon, "perennial_database_up")).toBe(0);
  expect(listSamples(scrape(daemon), "x509_cert_not_after")).toEqual(certificates);
  daemon.setDatabaseDown(false);
  await daemon.clock.pass(minuteMs);
  expect(readValue(daemon, "perennial_database_up")).toBe(1);
});

it("updates a status that changes only with time, while no record can be written", async () => {
  const daemon = await startSimulated();
  expect(scrape(daemon)).toContain('status="healthy"');
  daemon.setDatabaseDown(true);
  await daemon.clock.pass(100 * minuteMs);
  expect(scrape(daemon)).not.toContain('status="healthy"');
  expect(scrape(daemon)).toContain('status="stale"');
  daemon.setDatabaseDown(false);
});

it("does not show a viewer the clusters of an earlier scrape", async () => {
  const daemon = await startSimulated(3);
  expect(listSamples(scrape(daemon), "perennial_cluster_info")).toHaveLength(3);
  let count = 0;
  const onlyFirst = gunzipSync(daemon.service.metrics(() => count++ === 0)).toString();
  expect(listSamples(onlyFirst, "perennial_cluster_info")).toHaveLength(1);
  expect(listSamples(scrape(daemon), "perennial_cluster_info")).toHaveLength(3);
});

it("exports a cluster's labels under valid names", () => {
  const record = recordWith({ file: createFile({ labels: { env: "prod", "example.com/team": "pay" } }) });
  const assessment = assess(record, { now: start, settings: defaultSettings });
  expect(listClusterSamples({ record, assessment })).toContainEqual([
    "perennial_cluster_labels",
    [[{ cluster: "lab", label_env: "prod", label_example_com_team: "pay" }, 1]],
  ]);
});

it("gives certificates the labels that check -o prometheus gives them", async () => {
  const { scan, metrics } = await checkControlPlane();
  const listExpiries = (text: string): readonly string[] =>
    listSamples(text, "x509_cert_not_after")
      .map((line) => line.replaceAll(/[a-zA-Z_]+="",?/g, "").replace(",}", "}"))
      .toSorted();
  expect(listExpiries(metrics).length).toBeGreaterThan(10);
  expect(listExpiries(render(scan))).toEqual(listExpiries(metrics));
});

// https://github.com/enix/x509-certificate-exporter/issues/21
it("has one series for a file with two uses", async () => {
  const { scan } = await checkControlPlane();
  const certificates = scan.certificates.flatMap((one) => [one, { ...one, slot: `${one.slot}-too` }]);
  expect(render({ ...scan, certificates })).toBe(render(scan));
});

it("exports once when an unreachable node was last read", async () => {
  const { scan } = await checkControlPlane();
  const certificates = scan.certificates.map((one) => ({ ...one, readAt: 5000 }));
  expect(
    listSamples(render({ ...scan, certificates }), "perennial_node_last_read_timestamp_seconds"),
  ).toEqual([expect.stringMatching(/\} 5$/)]);
});
