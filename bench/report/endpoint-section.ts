// The sections of the benchmark page about the API's endpoint.
import type { EndpointResult } from "../parts/endpoints.ts";
import { median } from "../support/comparison.ts";
import { formatSeconds, type Section, table, verdict } from "./table.ts";

const maxGapMs = 3000;

export function endpointSection(endpoint: string, { version, jobs }: EndpointResult): Section {
  const rows = jobs.map(({ command, rounds }) => {
    const gapsMs = rounds.map((writers) => Math.max(...writers.map(({ longestGapMs }) => longestGapMs)));
    const sum = (field: "failed" | "writes"): number =>
      rounds.flat().reduce((total, one) => total + one[field], 0);
    const target = `<= ${maxGapMs / 1000} s: ${verdict(median(gapsMs) <= maxGapMs)}`;
    return [`\`${command}\``, `${sum("failed")} of ${sum("writes")}`, formatSeconds(gapsMs), target];
  });
  return {
    title: `API availability behind ${endpoint}`,
    lines: [
      `kubeadm ${version}, three control-plane nodes and a worker, under the [load test](../../test/e2e/cluster/README.md#the-load-test). The target applies to the median.`,
      "",
      ...table(["Command", "Failed writes in all rounds", "Longest gap between writes (s)", "Target"], rows),
    ],
  };
}
