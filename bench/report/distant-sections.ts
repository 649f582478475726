// The sections of the benchmark page about a distant workstation.
import type { DistantResult, DistantSeries } from "../parts/distant.ts";
import { median, type PairedRound } from "../support/comparison.ts";
import { formatSeconds, type Section, table, verdict } from "./table.ts";

const maxRoundTrips = 20;

export function distantPlanSection(result: DistantResult): Section {
  const [near, far] = result.series;
  if (near === undefined || far === undefined) throw new TypeError("round trips need two latencies");
  const toRow = (command: string, side: keyof PairedRound): readonly string[] => {
    const [nearMs, farMs] = [listTimes(near, side), listTimes(far, side)];
    const count = (median(farMs) - median(nearMs)) / (far.latencyMs - near.latencyMs);
    const target = side === "perennialMs" ? `<= ${maxRoundTrips}: ${verdict(count <= maxRoundTrips)}` : "";
    return [command, formatSeconds(nearMs), formatSeconds(farMs), `**${count.toFixed(1)}**`, target];
  };
  return {
    title: "Round trips of a plan",
    lines: [
      describeCluster(result),
      "The number of round trips in sequence is the increase of the median duration divided by that of the latency. It includes the SSH login as root, but not the TCP handshake.",
      "",
      ...table(
        ["Command", `At ${near.latencyMs} ms (s)`, `At ${far.latencyMs} ms (s)`, "Round trips", "Target"],
        [toRow("`plan --all`", "perennialMs"), toRow("`ssh m1 true`", "baselineMs")],
      ),
    ],
  };
}

export function distantSnapshotSection(result: DistantResult): Section {
  return {
    title: "Snapshot of a large etcd over a slow link",
    lines: [
      describeCluster(result),
      "Perennial's time lasts from the start of the run of `renew --all` until it reports the verified snapshot. The baseline logs in and copies the database to a file.",
      "",
      ...ratioTable("`ssh m1 cat`", result, 1.5),
    ],
  };
}

export function distantRecoverySection(result: DistantResult): Section {
  return {
    title: "Recovery of a large cluster over a slow link",
    lines: [
      describeCluster(result),
      "After `ha.sh expire`, the time lasts from the start of `renew --yes` until writes through the load balancer succeed consistently.",
      "The manual procedure uses the same link. It copies etcd's data directory on m1 with `cp -a`, and then continues as in `recover-three`.",
      "",
      ...ratioTable("Manual", result, 0.6),
    ],
  };
}

function describeCluster({ version, databaseBytes }: DistantResult): string {
  return `kubeadm ${version}, three control-plane nodes and a worker, all with SSH forwarding. etcd's database has ${Math.round(databaseBytes / 2 ** 20)} MiB at the end.`;
}

function ratioTable(baseline: string, { series }: DistantResult, maxRatio: number): readonly string[] {
  return table(
    ["Latency (ms)", `${baseline} (s)`, "Perennial (s)", "Median ratio", "Target"],
    series.map((one) => {
      const [ownMs, baselineMs] = [listTimes(one, "perennialMs"), listTimes(one, "baselineMs")];
      // The database can grow between the rounds.
      const ratio = median(one.rounds.map((round) => round.perennialMs / round.baselineMs));
      const target = `<= ${maxRatio}x: ${verdict(ratio <= maxRatio)}`;
      return [
        one.latencyMs,
        formatSeconds(baselineMs),
        formatSeconds(ownMs),
        `**${ratio.toFixed(2)}x**`,
        target,
      ];
    }),
  );
}

function listTimes({ rounds }: DistantSeries, side: keyof PairedRound): readonly number[] {
  return rounds.map((round) => round[side]);
}
