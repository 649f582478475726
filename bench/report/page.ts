// Renders docs/development/benchmarks.md from the recorded results.
import { type PartData, type PartName, partNames, type Results } from "../results.ts";
import {
  maintenanceSection,
  meshSection,
  oneNodeRecoverySection,
  threeNodeRecoverySection,
} from "./cluster-sections.ts";
import {
  callsSection,
  checkSection,
  filesSection,
  hostsSection,
  inClusterSection,
  labSection,
  parseSection,
  rollSection,
  searchSection,
} from "./command-sections.ts";
import {
  browserSection,
  daemonSection,
  scanCpuSection,
  scansSection,
  scrapeSection,
} from "./daemon-sections.ts";
import { distantPlanSection, distantRecoverySection, distantSnapshotSection } from "./distant-sections.ts";
import { endpointSection } from "./endpoint-section.ts";
import { largeClusterSection, rotateHostsSection } from "./scale-sections.ts";
import { type Section, table } from "./table.ts";

const sections: { readonly [Name in PartName]: (data: PartData[Name]) => Section } = {
  "recover-one": oneNodeRecoverySection,
  "recover-three": threeNodeRecoverySection,
  "recover-mesh": meshSection,
  "distant-plan": distantPlanSection,
  "distant-snapshot": distantSnapshotSection,
  "distant-recover": distantRecoverySection,
  "load-all": (rounds) => maintenanceSection("`renew --all`", rounds),
  "load-authority": (rounds) => maintenanceSection("`renew --ca` for all three CAs", rounds),
  "load-rotate": (rounds) => maintenanceSection("`rotate all --finish`", rounds),
  "behind-kube-vip": (data) => endpointSection("a substitute for kube-vip", data),
  "behind-keepalived": (data) => endpointSection("keepalived", data),
  "behind-nginx": (data) => endpointSection("nginx on the worker", data),
  files: filesSection,
  check: checkSection,
  parse: parseSection,
  calls: callsSection,
  search: searchSection,
  "in-cluster": inClusterSection,
  lab: labSection,
  hosts: hostsSection,
  "rotate-hosts": rotateHostsSection,
  "large-cluster": largeClusterSection,
  browser: browserSection,
  roll: rollSection,
  daemon: daemonSection,
  scrape: scrapeSection,
  scans: scansSection,
  "scan-cpu": scanCpuSection,
};

const introduction = [
  "# Benchmarks",
  "",
  "This page is generated from `benchmarks.json` by the code in `bench/`. Run the benchmarks on an otherwise idle machine.",
  "",
  "    npm run bench                         # measure every part",
  "    npm run bench -- PART...              # measure some parts and keep the other results",
  "    npm run bench -- --dry-run PART...    # print the results without recording them",
  "    npm run bench -- --page               # regenerate this page without measuring",
  "",
  `The parts are ${partNames.map((name) => `\`${name}\``).join(", ")}. A part is skipped if its prerequisites are missing.`,
  "A part has a section below once it has been recorded. Consecutive `distant-*` parts share one cluster.",
  "",
  ...table(
    ["Variable", "Purpose"],
    [
      [
        "`PERENNIAL_BENCH_ROUNDS`",
        "The number of rounds. To set it for one part, use `PERENNIAL_BENCH_<NAME>_ROUNDS` with `CLUSTER`, `FILES`, `PARSE`, `SEARCH`, `IN_CLUSTER`, `LAB`, `CHECK` or `DAEMON` (also for `scrape` and `scan-cpu`).",
      ],
      [
        "`KUBEBUILDER_ASSETS`",
        "The directory with the Kubernetes binaries. The default is the conda-forge package that the tests fetch.",
      ],
      [
        "`PERENNIAL_BENCH_KUBEADM`",
        "The kubeadm binary for `files` and `check`, if it is not the one in that directory.",
      ],
      [
        "`HA_DIR`",
        "A running [test cluster](../../test/e2e/cluster/README.md) for the `recover-*`, `distant-*`, `load-*` and `behind-*` parts.",
      ],
      [
        "`PERENNIAL_E2E_PACKAGE`",
        "The package that those parts measure. By default, it is built from the checkout.",
      ],
      [
        "`PERENNIAL_BENCH_<NAME>_COUNTS`",
        "The sizes for `SCANS` (default `100,1000`), `SCAN_CPU` (`20`), `DISTANT` (`400` MiB in etcd), `ROTATE_HOSTS` (`20,200`) or `LARGE_CLUSTER` (`500,5000`).",
      ],
      [
        "`PERENNIAL_BENCH_METHOD`",
        "Limits the `recover-*` and `load-*` parts to some of `perennial` (on a node), `workstation` and `manual`, separated by commas.",
      ],
      ["`PERENNIAL_BENCH_APPEND=1`", "Adds their rounds to the recorded ones."],
    ],
  ),
  "",
  "Perennial and the baseline run in alternating rounds. Times are medians and depend on the machine, so compare the ratios.",
  "A ratio is Perennial's time divided by the baseline's, as the median over the rounds unless a table shows the worst one. Lower is better, except for parsing.",
  "",
  "All nodes of a test cluster share the machine's cores. A manual recovery mostly waits for the kubelet and for leases, whereas Perennial's time is mostly CPU time, so its ratio is worse on slow or busy cores.",
  "It also depends on Node.js: version 24, which the packages include, generates RSA keys several times faster than version 20. Each section names the processor, and the version or the package.",
  "",
];

export function renderPage(results: Results): string {
  return [...introduction, ...renderSections(results)].join("\n");
}

/** Returns the lines of the sections of all parts that have results. */
export function renderSections(results: Results): readonly string[] {
  return partNames.flatMap((name) => {
    const measurement = results[name];
    if (measurement === undefined) return [];
    const { title, lines } = renderPart(name, measurement.data);
    return [
      `## ${title}`,
      "",
      ...lines,
      "",
      `Measured with \`npm run bench -- ${name}\` on ${measurement.on}.`,
      "",
    ];
  });
}

function renderPart<Name extends PartName>(name: Name, data: PartData[Name]): Section {
  return sections[name](data);
}
