// @ts-check
// The end-to-end matrix: which scenario runs on which platform, and which of its cases.

/**
 * @typedef {object} Platform
 * @property {string} [kubernetes] The version of conda-forge's kubernetes-server. The default is that of programs.mjs.
 * @property {"2"} [containerd] Selects containerd 2 from Debian unstable.
 *
 * @typedef {object} Run
 * @property {Scenario} scenario
 * @property {string} platform
 * @property {"default" | "platforms" | null} tag Selects the cases; see test/e2e/tags.ts. Null selects all.
 *
 * @typedef {keyof typeof scenarios} Scenario
 */

/** @type {ReadonlyMap<string, Platform>} */
export const platforms = new Map([
  ["1.34", {}],
  ["1.34-containerd2", { containerd: "2" }],
  ["1.29", { kubernetes: "1.29.4" }],
  ["1.24", { kubernetes: "1.24.3" }],
  ["1.20", { kubernetes: "1.20.3" }],
]);

export const platformNames = [...platforms.keys()];
export const defaultPlatform = "1.34";

/** This scenario is `npm test` with the optional programs hidden. Every other one is the file test/e2e/NAME.test.ts. */
export const freshMachine = "fresh-machine";

/**
 * The platforms of each scenario. All cases run on the first one, and those with the tag `platforms` on the others.
 * Scenarios with the same topology are adjacent, so that they share a cluster.
 */
export const scenarios = /** @type {const} */ ({
  production: ["1.34", "1.34-containerd2"],
  dashboard: ["1.34"],
  "kubelet-serving": ["1.34"],
  addresses: ["1.34"],
  kubespray: ["1.34"],
  systemd: ["1.34"],
  approvals: ["1.34"],
  "readme-recovery": ["1.34"],
  recovery: ["1.34", "1.20"],
  maintenance: ["1.34", "1.20"],
  availability: ["1.34"],
  "restore-etcd": ["1.34"],
  rotate: ["1.34"],
  "rotate-faults": ["1.34"],
  endpoints: ["1.34"],
  timer: ["1.34"],
  "rotate-production": ["1.34"],
  upgrade: ["1.34"],
  "rotate-jwks": ["1.34"],
  "single-node": ["1.34", "1.20"],
  guides: ["1.34"],
  access: ["1.34"],
  "advice-loop": ["1.34"],
  "in-cluster": ["1.34"],
  "workload-restarts": ["1.34", "1.20"],
  "hosted-mesh": ["1.34"],
  karmada: ["1.34"],
  "on-node": ["1.34"],
  tkestack: ["1.34", "1.20"],
  "stage-faults": ["1.34"],
  "daemon-deployment": ["1.34"],
  tos: ["1.20"],
  sites: ["1.34", "1.29", "1.24", "1.20"],
  "etcd-versions": ["1.34"],
  replicas: ["1.34"],
  [freshMachine]: ["1.34"],
});

export const scenarioNames = /** @type {readonly Scenario[]} */ (Object.keys(scenarios));

/**
 * Returns every run of the matrix, one platform after the other.
 * @returns {readonly Run[]}
 */
export function listAllRuns() {
  return platformNames.flatMap((platform) =>
    scenarioNames.flatMap((scenario) => {
      const position = /** @type {readonly string[]} */ (scenarios[scenario]).indexOf(platform);
      return position < 0 ? [] : [{ scenario, platform, tag: position === 0 ? null : "platforms" }];
    }),
  );
}

/**
 * Returns part `index` of `count` parts, counted from 1. The parts are contiguous, so that their runs can share clusters.
 * @template T
 * @param {readonly T[]} runs
 * @param {number} index
 * @param {number} count
 */
export function selectShard(runs, index, count) {
  return runs.slice(
    Math.round((runs.length * (index - 1)) / count),
    Math.round((runs.length * index) / count),
  );
}
