// The sections of the benchmark page about real clusters.
import { median } from "../support/comparison.ts";
import type { LoadRound, Method, RecoveryRound } from "../workers/cluster.ts";
import type { MeshResult } from "../workers/mesh.ts";
import { formatSeconds, type Section, table, verdict } from "./table.ts";

type Milestone = "readyMs" | "writesMs" | "leadersMs";

interface Recovery {
  readonly title: string;
  /** The state of the cluster before the recovery. */
  readonly state: string;
  readonly rows: readonly {
    readonly label: string;
    readonly field: Milestone;
    readonly maxRatio: number;
  }[];
  /** The limit for the time between a milestone and the exit of the command. */
  readonly exit: { readonly after: Milestone; readonly label: string; readonly maxMs: number };
}

const maxGapMs = 2000;

const methodLabels: Readonly<Record<Method, string>> = {
  perennial: "Perennial on m1",
  workstation: "Perennial on a workstation",
  manual: "Manual",
};

export function oneNodeRecoverySection(rounds: readonly RecoveryRound[]): Section {
  return recoverySection(rounds, {
    title: "Recovery of one node",
    state:
      "the leaf certificates have expired, and the control plane and the kubelet were restarted 20 s earlier",
    rows: [{ label: "the API is ready", field: "readyMs", maxRatio: 1 / 3 }],
    exit: { after: "readyMs", label: "the API is ready", maxMs: 25_000 },
  });
}

export function threeNodeRecoverySection(rounds: readonly RecoveryRound[]): Section {
  return recoverySection(rounds, {
    title: "Recovery of three control-plane nodes and a worker",
    state:
      "the leaf certificates have expired while the processes were running, and all nodes allow SSH forwarding",
    rows: [
      {
        label: "writes through the load balancer succeed consistently",
        field: "writesMs",
        maxRatio: 1 / 3,
      },
      {
        label: "the scheduler and the controller-manager have leaders",
        field: "leadersMs",
        maxRatio: 0.6,
      },
    ],
    exit: { after: "leadersMs", label: "the leaders are elected", maxMs: 10_000 },
  });
}

function recoverySection(rounds: readonly RecoveryRound[], { title, state, rows, exit }: Recovery): Section {
  const manual = rounds.filter(({ method }) => method === "manual");
  const results = (["perennial", "workstation"] as const).flatMap((method) => {
    const own = rounds.filter((round) => round.method === method);
    if (own.length === 0) return [];
    const milestones = rows.map(({ label, field, maxRatio }) => {
      const [ownMs, manualMs] = [own.map((round) => round[field]), manual.map((round) => round[field])];
      return [
        label,
        formatSeconds(manualMs),
        formatSeconds(ownMs),
        `${maxRatio.toFixed(2)}x`,
        formatRatio([median(ownMs)], manualMs, maxRatio),
        formatRatio(ownMs, manualMs, maxRatio),
      ];
    });
    const delayMs = Math.max(...own.map((round) => round.endMs - round[exit.after]));
    const exitRow = [
      "the command exits",
      "",
      formatSeconds(own.map(({ endMs }) => endMs)),
      `at most ${exit.maxMs / 1000} s after ${exit.label}`,
      "",
      `${formatSeconds([delayMs])} s, ${verdict(delayMs <= exit.maxMs)}`,
    ];
    return [
      "",
      ...table(
        ["Time until", "Manual (s)", `${methodLabels[method]} (s)`, "Target", "Median round", "Worst round"],
        [...milestones, exitRow],
      ),
    ];
  });
  return {
    title,
    lines: [
      `kubeadm ${listVersions(rounds)}, after \`ha.sh expire\`: ${state}. Perennial runs \`renew --yes\`.`,
      "The manual procedure is `kubeadm certs renew all`, killing the control-plane containers and restarting the kubelet, on all control-plane nodes in parallel.",
      "Times are seconds since the start of the command, one per round. The last two columns compare Perennial's rounds with the median manual round.",
      ...results,
    ],
  };
}

export function meshSection({ version, perennialMs, manualMs }: MeshResult): Section {
  return {
    title: "Recovery of a hosted mesh",
    lines: [
      `Kubernetes ${version}. The mesh's pods were recreated with expired certificates 20 s earlier. The time ends when all of them are Ready.`,
      "The manual procedure renews with kubeadm, updates the Secrets, and restarts the API server and then its clients. It runs on the node, which saves the start of the runbook's Job.",
      "Both methods restart the same pods, which alone takes longer than the target allows.",
      "",
      ...table(
        ["Manual (s)", "Perennial (s)", "Target", "Result"],
        [
          [
            formatSeconds(manualMs),
            formatSeconds(perennialMs),
            "0.60x",
            formatRatio(perennialMs, manualMs, 0.6),
          ],
        ],
      ),
    ],
  };
}

export function maintenanceSection(command: string, rounds: readonly LoadRound[]): Section {
  const rows = rounds.map(({ method, endMs, cpuMs, writes, failed, longestGapMs }) => [
    methodLabels[method],
    formatSeconds([endMs]),
    cpuMs === undefined ? "" : formatSeconds([cpuMs]),
    writes,
    failed,
    formatSeconds([longestGapMs]),
    method === "manual" ? "" : verdict(failed === 0 && longestGapMs <= maxGapMs),
  ]);
  const listDurations = (method: Method): readonly number[] =>
    rounds.flatMap((round) => (round.method === method ? round.endMs : []));
  const ratio = formatRatio(listDurations("workstation"), listDurations("manual"), 2);
  const comparison = `The worst duration against the median of \`ha.sh rotate\`, which kills processes without draining them, with a target of 2x: ${ratio}.`;
  return {
    title: `${command} under load`,
    lines: [
      `kubeadm ${listVersions(rounds)}, three control-plane nodes and a worker. Two clients write through the load balancer five times a second. A write counts as failed if its first attempt fails.`,
      `One keeps its connection, and the other connects for every write. The target is no failed write and no gap above ${maxGapMs / 1000} s.`,
      "A write can fail at the moment when an API server closes its listener, [also in a manual restart](adr/0027-restarts-avoid-failed-requests.md#consequences).",
      "",
      ...table(
        ["Method", "Duration (s)", "CPU time (s)", "Writes", "Failed", "Longest gap (s)", "Result"],
        rows,
      ),
      ...(ratio === "" ? [] : ["", comparison]),
    ],
  };
}

/** Compares the worst round with the median of the baseline. Returns an empty text if either is missing. */
function formatRatio(own: readonly number[], baseline: readonly number[], maxRatio: number): string {
  if (own.length === 0 || baseline.length === 0) return "";
  const ratio = Math.max(...own) / median(baseline);
  return `${ratio.toFixed(2)}x, ${verdict(ratio <= maxRatio)}`;
}

function listVersions(rounds: readonly { readonly version: string }[]): string {
  return [...new Set(rounds.map(({ version }) => version))].join(", ");
}
