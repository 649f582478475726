// The sections of the benchmark page about the daemon and its dashboard.
import { type Interaction, interactionNames } from "../parts/browser.ts";
import type { PartData } from "../results.ts";
import { median } from "../support/comparison.ts";
import { formatCount, type Section, table, verdict } from "./table.ts";

/** Scrolling may skip two frames at 60 Hz. Other input feels immediate if the response takes at most 200 ms. */
const interactions: Readonly<Record<Interaction, { readonly label: string; readonly maxMs: number }>> = {
  scroll: { label: "scroll", maxMs: 50 },
  search: { label: "search while typing", maxMs: 200 },
  range: { label: "change the time range", maxMs: 200 },
};

export function browserSection(results: PartData["browser"]): Section {
  const rows = results.flatMap(({ clusters, certificates, tasks }) =>
    interactionNames.map((name) => {
      const [{ label, maxMs }, { usual, longest }] = [interactions[name], tasks[name]];
      return [
        clusters,
        formatCount(certificates),
        label,
        usual.toFixed(0),
        longest.toFixed(0),
        `<= ${maxMs} ms: ${verdict(longest <= maxMs)}`,
      ];
    }),
  );
  return {
    title: "Dashboard with many clusters",
    lines: [
      "`perennial serve --simulate N`, traced in Chromium. The figures are the CPU times of single main-thread tasks, during which the page cannot repaint.",
      "",
      ...table(
        ["Clusters", "Certificates", "Interaction", "95th percentile (ms)", "Longest (ms)", "Target"],
        rows,
      ),
    ],
  };
}

export function daemonSection({
  clusters,
  certificates,
  megabytes,
  first,
  rounds,
}: PartData["daemon"]): Section {
  const scrapes = rounds.flatMap((round) => round.scrapes);
  const memory = rounds.map(({ mib }) => mib);
  const metrics = [
    { label: "scrape (ms)", values: scrapes.map(({ ms }) => ms), max: 1000 },
    { label: "scrape, CPU time of the daemon (ms)", values: scrapes.map(({ cpuMs }) => cpuMs) },
    { label: "overview (ms)", values: rounds.map(({ view }) => view.ms), max: 1000 },
    { label: "overview right after the start (ms)", values: [first.ms], max: 1000 },
    { label: "resident memory (MiB)", values: memory, max: 500 },
    {
      label: "CPU use over a minute (% of a core)",
      values: rounds.map(({ share }) => share * 100),
      max: 5,
      digits: 1,
    },
  ];
  const rows = metrics.map(({ label, values, max, digits = 0 }) => {
    const misses = values.filter((value) => value > (max ?? Infinity)).length;
    const result = `${verdict(misses === 0)}${misses === 0 ? "" : ` in ${misses} of ${values.length} samples`}`;
    return [
      label,
      median(values).toFixed(digits),
      Math.max(...values).toFixed(digits),
      max === undefined ? "" : `<= ${max}: ${result}`,
    ];
  });
  return {
    title: "Daemon",
    lines: [
      `\`perennial serve --simulate ${clusters}\` with ${formatCount(certificates)} certificates, measured for ${rounds.length} minutes after the first scan of all clusters.`,
      `The metrics are scraped every 30 s (${megabytes.toFixed(0)} MB of text, requested with gzip), and the dashboard's overview is requested every minute. Scans are simulated; real scans run in separate processes.`,
      `Memory was ${memory[0]?.toFixed(0)} MiB in the first minute and ${memory.at(-1)?.toFixed(0)} MiB in the last. On a busy machine, response times include waiting for a core, but CPU times do not.`,
      "",
      ...table(["Metric", "Median", "Maximum", "Target"], rows),
    ],
  };
}

export function scansSection(results: PartData["scans"]): Section {
  const limited = (value: number, digits: number, max: number): string =>
    `${value.toFixed(digits)} (<= ${max}: ${verdict(value <= max)})`;
  const metrics: readonly (readonly [string, (result: PartData["scans"][number]) => string])[] = [
    ["CPU time per scan, daemon's side (s)", (one) => limited(one.cpuSeconds / one.clusters, 2, 0.5)],
    ["CPU time per scan, all three nodes (s)", (one) => (one.nodeCpuSeconds / one.clusters).toFixed(2)],
    ["wall time of all scans (s)", (one) => one.wallSeconds.toFixed(0)],
    ["peak memory, daemon's side (MiB)", (one) => limited(one.peakMib, 0, 500)],
    ["slowest scrape (ms)", (one) => limited(one.scrapeMs, 0, 1000)],
    ["size of a scrape, uncompressed (MB)", (one) => (one.scrapeBytes / 1e6).toFixed(1)],
    ["series", (one) => formatCount(one.series)],
    ["SQLite database (MB)", (one) => (one.databaseBytes / 1e6).toFixed(1)],
    ["clusters not reported as healthy", (one) => String(one.unhealthy)],
  ];
  return {
    title: "Scans over SSH",
    lines: [
      "`perennial serve` with the default concurrency scans each cluster file once. All files name the same three nodes of a [lab](lab.md), which runs on the same machine and so adds to the wall time.",
      "The daemon's side is the daemon, its scan workers and their ssh clients, including start-up and scrapes. Its memory is sampled twice a second, with shared files counted once.",
      "The nodes' time includes their simulated Kubernetes components and etcd.",
      "",
      ...table(
        ["Metric", ...results.map(({ clusters }) => `${formatCount(clusters)} clusters`)],
        metrics.map(([label, format]) => [label, ...results.map(format)]),
      ),
    ],
  };
}

export function scanCpuSection({ clusters, roundsMs }: PartData["scan-cpu"]): Section {
  return {
    title: "CPU time of a scan",
    lines: [
      `In each round, a new daemon scans the three nodes of a [lab](lab.md) ${clusters} times over SSH. The figures are the CPU time per scan of the daemon, its workers and their ssh clients, including their start-up.`,
      "Each scan logs in to the nodes, reads all their files and connects to every listener. The largest costs are TLS handshakes, garbage collection and ssh.",
      "",
      ...roundsTable(roundsMs),
    ],
  };
}

export function scrapeSection({ clusters, certificates, scrapes, roundsMs }: PartData["scrape"]): Section {
  return {
    title: "Time of a scrape",
    lines: [
      `\`perennial serve --simulate ${clusters}\` with ${formatCount(certificates)} certificates, after the first scan of all clusters and one scrape. The figures are the slowest of ${scrapes} scrapes with gzip. No real scans compete for the CPU.`,
      "",
      ...roundsTable(roundsMs),
    ],
  };
}

function roundsTable(roundsMs: readonly number[]): readonly string[] {
  const rounds = roundsMs.map((ms) => ms.toFixed(0)).join(", ");
  return table(["Median (ms)", "By round (ms)"], [[median(roundsMs).toFixed(0), rounds]]);
}
