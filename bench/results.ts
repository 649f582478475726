// The recorded measurements in docs/development/benchmarks.json, and their types.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import type { BrowserResult } from "./parts/browser.ts";
import type { DaemonResult } from "./parts/daemon.ts";
import type { DistantResult } from "./parts/distant.ts";
import type { EndpointResult } from "./parts/endpoints.ts";
import type { CheckResult, FilesResult } from "./parts/files.ts";
import type { HostsResult } from "./parts/hosts.ts";
import type { LabResult } from "./parts/lab.ts";
import type { LargeClusterResult } from "./parts/large-cluster.ts";
import type { RollResult } from "./parts/roll.ts";
import type { RotateHostsResult } from "./parts/rotate-hosts.ts";
import type { ScanCpuResult, ScansResult } from "./parts/scans.ts";
import type { ScrapeResult } from "./parts/scrape.ts";
import type { Comparison } from "./support/comparison.ts";
import { resultsPath } from "./support/paths.ts";
import type { CallsResult } from "./workers/calls.ts";
import type { LoadRound, RecoveryRound } from "./workers/cluster.ts";
import type { InClusterResult } from "./workers/in-cluster.ts";
import type { MeshResult } from "./workers/mesh.ts";
import type { SearchResult } from "./workers/search.ts";

export interface PartData {
  readonly "recover-one": readonly RecoveryRound[];
  readonly "recover-three": readonly RecoveryRound[];
  readonly "recover-mesh": MeshResult;
  readonly "distant-plan": DistantResult;
  readonly "distant-snapshot": DistantResult;
  readonly "distant-recover": DistantResult;
  readonly "load-all": readonly LoadRound[];
  readonly "load-authority": readonly LoadRound[];
  readonly "load-rotate": readonly LoadRound[];
  readonly "behind-kube-vip": EndpointResult;
  readonly "behind-keepalived": EndpointResult;
  readonly "behind-nginx": EndpointResult;
  readonly files: FilesResult;
  readonly check: CheckResult;
  readonly parse: readonly Comparison[];
  readonly calls: CallsResult;
  readonly search: SearchResult;
  readonly "in-cluster": InClusterResult;
  readonly lab: LabResult;
  readonly hosts: readonly HostsResult[];
  readonly "rotate-hosts": readonly RotateHostsResult[];
  readonly "large-cluster": readonly LargeClusterResult[];
  readonly browser: readonly BrowserResult[];
  readonly roll: RollResult;
  readonly daemon: DaemonResult;
  readonly scrape: ScrapeResult;
  readonly scans: readonly ScansResult[];
  readonly "scan-cpu": ScanCpuResult;
}

export type PartName = keyof PartData;

/** The parts, in the order in which they are measured and shown. */
export const partNames: readonly PartName[] = [
  "recover-one",
  "recover-three",
  "recover-mesh",
  "distant-plan",
  "distant-snapshot",
  "distant-recover",
  "load-all",
  "load-authority",
  "load-rotate",
  "behind-kube-vip",
  "behind-keepalived",
  "behind-nginx",
  "files",
  "check",
  "parse",
  "calls",
  "search",
  "in-cluster",
  "lab",
  "hosts",
  "rotate-hosts",
  "large-cluster",
  "browser",
  "roll",
  "daemon",
  "scrape",
  "scans",
  "scan-cpu",
];

export interface Measurement<T> {
  /** The machine, the Node.js version and the date. */
  readonly on: string;
  readonly data: T;
}

/** The latest measurement of each part that has been measured. */
export type Results = { readonly [Name in PartName]?: Measurement<PartData[Name]> };

export function readResults(): Results {
  return existsSync(resultsPath) ? (JSON.parse(readFileSync(resultsPath, "utf8")) as Results) : {};
}

export function writeResults(results: Results): void {
  writeFileSync(resultsPath, `${JSON.stringify(results, null, 2)}\n`);
}
