// The set-up that in-cluster.test.ts and in-cluster.integration.test.ts share.
import type { InClusterFacts, StoredObject } from "../../src/core/checks/in-cluster/facts.ts";
import type { CheckResult } from "../../src/core/model/checks/check.ts";
import { formatObjectName } from "../../src/core/model/cluster/api-object.ts";
import { withInCluster } from "../../src/core/plan/next-step/with-in-cluster.ts";
import { checkInCluster } from "../../src/core/plan/repair/check-in-cluster.ts";
import { parseScanDocument, type ScanDocument } from "../../src/daemon/commands/scan-document.ts";
import { listFindingSamples, renderScanMetrics } from "../../src/daemon/metrics/scan-samples.ts";
import type { ScanResult } from "../../src/daemon/model/scan-result.ts";
import { checkToJson } from "../../src/report/json/check-json.ts";
import { metricLines } from "../../src/report/metrics/metric-text.ts";
import {
  day,
  makeCa,
  makeLeaf,
  makeSecret,
  makeWebhookFacts,
  now,
  type Pair,
} from "../support/in-cluster-facts.ts";

export const ca = makeCa();
export const expiredWebhook = makeWebhookFacts(ca, makeLeaf(ca, { to: -1 }));

export function check(facts: InClusterFacts, ofNodes: Partial<CheckResult> = {}): CheckResult {
  const rows = { certificates: [], authorities: [], findings: [], worst: null };
  const empty = { at: now, cluster: "a", profile: "", nodes: [], root: "/", ...rows };
  return withInCluster({ ...empty, ...ofNodes }, checkInCluster(facts, { withinMs: 30 * day }));
}

/** Passes a result through JSON, as a scan worker does. */
export function toScan(result: CheckResult): ScanResult {
  const text = JSON.stringify(checkToJson(result, { version: "1" }));
  return parseScanDocument(JSON.parse(text) as ScanDocument);
}

export function renderDaemonMetrics(scan: ScanResult): string {
  const findings = listFindingSamples("a", scan).map(([name, samples]) => metricLines(name, samples));
  return [...renderScanMetrics("a", scan).map(([, text]) => text), ...findings].join("");
}

export function secretWith(name: string, { certificate, key }: Pair, metadata = {}): StoredObject {
  return makeSecret(name, { "tls.crt": [certificate], "tls.key": [key] }, metadata);
}

export function mounted(objects: readonly StoredObject[]): InClusterFacts["users"] {
  return new Map(objects.map(({ metadata }) => [formatObjectName(metadata.ref), ["deployment/shop/web"]]));
}
