// Produces `/metrics`. The text of each scan is rendered and compressed once, so that a scrape only joins the parts.
import { metricHead, metricLines, type MetricName, type Sample } from "../../report/metric-text.ts";
import type { Clock } from "../clock.ts";
import type { ScanResult } from "../model/scan-result.ts";
import type { Service } from "../service.ts";
import type { FleetStore } from "../store/fleet-store.ts";
import { listClusterSamples, listDaemonSamples } from "./daemon-samples.ts";
import { compressChunk, type GzipChunk, joinChunks } from "./gzip-chunks.ts";
import { listFindingSamples, renderScanMetrics } from "./scan-samples.ts";

/** Shorter texts are compressed together during the scrape, because each chunk has a fixed cost. */
const minChunkLength = 2_000;

type Part = string | GzipChunk;

export function createMetrics({
  store,
  clock,
  listOtherSamples,
}: {
  readonly store: FleetStore;
  readonly clock: Clock;
  readonly listOtherSamples?: () => readonly (readonly [MetricName, readonly Sample[]])[];
}): Service["metrics"] {
  const rendered = new WeakMap<ScanResult, readonly (readonly [MetricName, Part])[]>();
  const renderScan = (id: string, scan: ScanResult): readonly (readonly [MetricName, Part])[] => {
    const parts =
      rendered.get(scan) ??
      renderScanMetrics(id, scan).map(
        ([name, text]) => [name, text.length < minChunkLength ? text : compressChunk(text)] as const,
      );
    rendered.set(scan, parts);
    return parts;
  };
  store.watch(({ records }) => {
    for (const { record } of records) if (record.scan !== null) renderScan(record.file.id, record.scan);
  });
  return (filter) => {
    const clusters = store
      .list()
      .filter(({ file, isRemoved }) => !isRemoved && (filter?.(file.labels) ?? true))
      .map(store.assess);
    const metrics = new Map<MetricName, Part[]>();
    const add = (name: MetricName, part: Part): void => {
      if (part === "") return;
      if (!metrics.has(name)) metrics.set(name, []);
      metrics.get(name)?.push(part);
    };
    const addSamples = (all: readonly (readonly [MetricName, readonly Sample[]])[]): void => {
      for (const [name, samples] of all) add(name, metricLines(name, samples));
    };
    const now = clock.now();
    for (const cluster of clusters) {
      const { file, scan } = cluster.record;
      if (scan !== null) for (const [name, part] of renderScan(file.id, scan)) add(name, part);
      if (cluster.assessment.scan !== null) addSamples(listFindingSamples(file.id, cluster.assessment.scan));
      addSamples(listClusterSamples(cluster, now));
    }
    const records = clusters.map(({ record }) => record);
    addSamples(listDaemonSamples({ records, now, isDatabaseUp: store.database.outage() === null }));
    addSamples(listOtherSamples?.() ?? []);
    // The text format requires all samples of a metric to be adjacent.
    return joinChunks(
      [...metrics].flatMap(([name, parts]) => [
        compressChunk(metricHead(name) + parts.filter((part) => typeof part === "string").join("")),
        ...parts.filter((part) => typeof part !== "string"),
      ]),
    );
  };
}
