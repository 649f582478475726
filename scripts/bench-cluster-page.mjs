// The sections of docs/development/benchmarks.md about real clusters. The rounds come from scripts/bench-cluster.ts.

const recoveries = {
  "recover-one": {
    title: "Recovery of one node",
    state:
      "the leaf certificates have expired, and the control plane and the kubelet were restarted 20 s earlier",
    rows: [{ label: "the API is ready", field: "readyMs", share: 1 / 3, target: "a third of manual" }],
    end: { after: "readyMs", label: "the API is ready", maxMs: 25_000 },
  },
  "recover-three": {
    title: "Recovery of three control-plane nodes and a worker",
    state: "the leaf certificates have expired under the running processes",
    rows: [
      {
        label: "writes through the load balancer succeed for good",
        field: "writesMs",
        share: 1 / 2,
        target: "half of manual",
      },
      {
        label: "the scheduler and the controller-manager have leaders",
        field: "leadersMs",
        share: 3 / 4,
        target: "three quarters of manual",
      },
    ],
    end: { after: "leadersMs", label: "there are leaders", maxMs: 10_000 },
  },
};

const maintenance = {
  "load-all": "`renew --all`",
  "load-authority": "`renew --authority` for all three CAs",
};
const maxGapMs = 2000;

/** Returns the lines of all sections that have results. */
export function clusterSections(results) {
  return [
    ...Object.entries(recoveries).flatMap(([name, part]) =>
      results[name] ? recoverySection(name, part, results[name]) : [],
    ),
    ...Object.entries(maintenance).flatMap(([name, command]) =>
      results[name] ? maintenanceSection(name, command, results[name]) : [],
    ),
  ];
}

function recoverySection(name, { title, state, rows, end }, { on, data }) {
  const [ours, manual] = ["perennial", "manual"].map((each) => data.filter(({ method }) => method === each));
  const column = (rounds, field) => rounds.map((round) => round[field]);
  const compare = ({ label, field, share, target }) => {
    const ratio = Math.max(...column(ours, field)) / median(column(manual, field));
    const result =
      ours.length > 0 && manual.length > 0 ? `${ratio.toFixed(2)}x, ${verdict(ratio <= share)}` : "";
    return `| ${label} | ${seconds(column(manual, field))} | ${seconds(column(ours, field))} | ${target} | ${result} |`;
  };
  const delayMs = Math.max(...ours.map((round) => round.endMs - round[end.after]));
  const endResult = ours.length > 0 ? `${seconds([delayMs])} s, ${verdict(delayMs <= end.maxMs)}` : "";
  return [
    `## ${title}`,
    "",
    `kubeadm ${versions(data)}, after \`ha.sh expire\`: ${state}. Perennial runs \`renew --yes\` on m1.`,
    "The manual procedure is `kubeadm certs renew all`, killing the control-plane containers and restarting the kubelet, on all control-plane nodes in parallel.",
    "Times are seconds since the start of the command, one per round. The result compares Perennial's worst round with the median manual round.",
    "",
    "| until | manual | Perennial | target | result |",
    "| --- | --- | --- | --- | --- |",
    ...rows.map(compare),
    `| the command ends | | ${seconds(column(ours, "endMs"))} | at most ${end.maxMs / 1000} s after ${end.label} | ${endResult} |`,
    "",
    `Measured with \`npm run bench -- ${name}\` on ${on}.`,
    "",
  ];
}

function maintenanceSection(name, command, { on, data }) {
  return [
    `## ${command} under load`,
    "",
    `kubeadm ${versions(data)}, three control-plane nodes and a worker. Two clients write through the load balancer five times a second, without retries.`,
    `One keeps its connection, and the other connects for every write. The target is no failed write and no gap above ${maxGapMs / 1000} s.`,
    "",
    "| round | duration, s | writes | failed | longest gap, s | result |",
    "| --- | --- | --- | --- | --- | --- |",
    ...data.map(({ endMs, writes, failed, longestGapMs }, index) => {
      const result = verdict(failed === 0 && longestGapMs <= maxGapMs);
      return `| ${index + 1} | ${seconds([endMs])} | ${writes} | ${failed} | ${seconds([longestGapMs])} | ${result} |`;
    }),
    "",
    `Measured with \`npm run bench -- ${name}\` on ${on}.`,
    "",
  ];
}

function median(values) {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = (sorted.length - 1) / 2;
  return (sorted[Math.floor(middle)] + sorted[Math.ceil(middle)]) / 2;
}

function versions(rounds) {
  return [...new Set(rounds.map(({ version }) => version))].join(", ");
}

function verdict(isMet) {
  return isMet ? "met" : "**missed**";
}

function seconds(times) {
  return times.map((ms) => (ms / 1000).toFixed(1)).join(", ");
}
