// The sections of the benchmark page about the growth of time and memory with the size of a cluster.
import type { PartData } from "../results.ts";
import type { Usage } from "../support/measure-process.ts";
import { formatCount, type Section, table, verdict } from "./table.ts";

const maxMib = 500;
const method = `Each size is measured once. CPU time and memory are those of the Perennial process. The targets are less than ${maxMib} MiB, and that no figure grows faster than the number of nodes.`;
const header = [
  "Nodes",
  "Wall time (s)",
  "CPU time (s)",
  "Peak memory (MiB)",
  "Memory target",
  "Linear growth",
];

export function largeClusterSection(results: PartData["large-cluster"]): Section {
  const commands = [
    ["check", "`check --kubeconfig`"],
    ["plan", "`plan --ca ca`"],
    ["status", "`rotate status`"],
  ] as const;
  const rows = commands.flatMap(([name, label]) =>
    listGrowthRows(results.map((one) => ({ count: one.count, ...one[name] }))).map((row) => [label, ...row]),
  );
  return {
    title: "Large clusters",
    lines: [
      "One lab node with a real kube-apiserver and etcd on loopback. For each Node object, the API has one Deployment and ten running pods. `rotate status` runs after the first file stage of `rotate all`.",
      method,
      "",
      ...table(["Command", ...header], rows),
    ],
  };
}

export function rotateHostsSection(results: PartData["rotate-hosts"]): Section {
  return {
    title: "Rotation on many hosts",
    lines: [
      "All stages of `rotate all --finish` over SSH, on files only: no process is restarted, and no API is read. Three nodes are control-plane nodes, and all keys are ECDSA P-256. sshd and the remote shells run on the same machine.",
      method,
      "",
      ...table(header, listGrowthRows(results)),
    ],
  };
}

/** Returns one row for each size, which compares it with the previous size. */
function listGrowthRows(
  sizes: readonly (Usage & { readonly count: number })[],
): readonly (readonly string[])[] {
  return sizes.map((size, index) => {
    const previous = sizes[index - 1];
    const isLinear =
      previous &&
      (["ms", "cpuMs", "peakMib"] as const).every(
        (name) => size[name] / size.count <= previous[name] / previous.count,
      );
    return [
      formatCount(size.count),
      (size.ms / 1000).toFixed(1),
      (size.cpuMs / 1000).toFixed(1),
      size.peakMib.toFixed(0),
      verdict(size.peakMib < maxMib),
      isLinear === undefined ? "" : verdict(isLinear),
    ];
  });
}
