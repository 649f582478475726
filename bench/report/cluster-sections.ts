// The sections of the benchmark page about real clusters.
import { median } from "../support/comparison.ts";
import type { LoadRound, RecoveryRound } from "../workers/cluster.ts";
import { type Section, table, verdict } from "./table.ts";

type Milestone = "readyMs" | "writesMs" | "leadersMs";

interface Recovery {
  readonly title: string;
  /** The state of the cluster before the recovery. */
  readonly state: string;
  readonly rows: readonly {
    readonly label: string;
    readonly field: Milestone;
    readonly maxRatio: number;
    readonly target: string;
  }[];
  /** The limit for the time between a milestone and the exit of the command. */
  readonly exit: { readonly after: Milestone; readonly label: string; readonly maxMs: number };
}

const maxGapMs = 2000;

export function oneNodeRecoverySection(rounds: readonly RecoveryRound[]): Section {
  return recoverySection(rounds, {
    title: "Recovery of one node",
    state:
      "the leaf certificates have expired, and the control plane and the kubelet were restarted 20 s earlier",
    rows: [{ label: "the API is ready", field: "readyMs", maxRatio: 1 / 3, target: "a third of manual" }],
    exit: { after: "readyMs", label: "the API is ready", maxMs: 25_000 },
  });
}

export function threeNodeRecoverySection(rounds: readonly RecoveryRound[]): Section {
  return recoverySection(rounds, {
    title: "Recovery of three control-plane nodes and a worker",
    state: "the leaf certificates have expired while the processes were running",
    rows: [
      {
        label: "writes through the load balancer succeed consistently",
        field: "writesMs",
        maxRatio: 1 / 2,
        target: "half of manual",
      },
      {
        label: "the scheduler and the controller-manager have leaders",
        field: "leadersMs",
        maxRatio: 3 / 4,
        target: "three quarters of manual",
      },
    ],
    exit: { after: "leadersMs", label: "the leaders are elected", maxMs: 10_000 },
  });
}

function recoverySection(rounds: readonly RecoveryRound[], { title, state, rows, exit }: Recovery): Section {
  const perennial = rounds.filter(({ method }) => method === "perennial");
  const manual = rounds.filter(({ method }) => method === "manual");
  const milestones = rows.map(({ label, field, maxRatio, target }) => {
    const [perennialMs, manualMs] = [
      perennial.map((round) => round[field]),
      manual.map((round) => round[field]),
    ];
    const ratio = Math.max(...perennialMs) / median(manualMs);
    const result =
      perennial.length > 0 && manual.length > 0 ? `${ratio.toFixed(2)}x, ${verdict(ratio <= maxRatio)}` : "";
    return [label, formatSeconds(manualMs), formatSeconds(perennialMs), target, result];
  });
  const delayMs = Math.max(...perennial.map((round) => round.endMs - round[exit.after]));
  const exitRow = [
    "the command exits",
    "",
    formatSeconds(perennial.map(({ endMs }) => endMs)),
    `at most ${exit.maxMs / 1000} s after ${exit.label}`,
    perennial.length > 0 ? `${formatSeconds([delayMs])} s, ${verdict(delayMs <= exit.maxMs)}` : "",
  ];
  return {
    title,
    lines: [
      `kubeadm ${listVersions(rounds)}, after \`ha.sh expire\`: ${state}. Perennial runs \`renew --yes\` on m1.`,
      "The manual procedure is `kubeadm certs renew all`, killing the control-plane containers and restarting the kubelet, on all control-plane nodes in parallel.",
      "Times are seconds since the start of the command, one per round. The result compares Perennial's worst round with the median manual round.",
      "",
      ...table(["Time until", "Manual (s)", "Perennial (s)", "Target", "Result"], [...milestones, exitRow]),
    ],
  };
}

export function maintenanceSection(command: string, rounds: readonly LoadRound[]): Section {
  const rows = rounds.map(({ endMs, writes, failed, longestGapMs }, index) => {
    const result = verdict(failed === 0 && longestGapMs <= maxGapMs);
    return [index + 1, formatSeconds([endMs]), writes, failed, formatSeconds([longestGapMs]), result];
  });
  return {
    title: `${command} under load`,
    lines: [
      `kubeadm ${listVersions(rounds)}, three control-plane nodes and a worker. Two clients write through the load balancer five times a second, without retries.`,
      `One keeps its connection, and the other connects for every write. The target is no failed write and no gap above ${maxGapMs / 1000} s.`,
      "",
      ...table(["Round", "Duration (s)", "Writes", "Failed", "Longest gap (s)", "Result"], rows),
    ],
  };
}

function listVersions(rounds: readonly { readonly version: string }[]): string {
  return [...new Set(rounds.map(({ version }) => version))].join(", ");
}

function formatSeconds(times: readonly number[]): string {
  return times.map((ms) => (ms / 1000).toFixed(1)).join(", ");
}
