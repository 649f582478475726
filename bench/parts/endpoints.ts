// Measures the longest gap between writes while a CA is renewed and all keys are rotated, behind one kind of endpoint.
import { type EndpointKind, startCluster } from "../../test/e2e/cluster/cluster.ts";
import { describeLoad, type LoadReport } from "../../test/e2e/cluster/load-report.ts";
import { perennial } from "../../test/e2e/cluster/workstation.ts";
import { canStartCluster } from "../support/can-start-cluster.ts";
import { installedProgram, usePackage } from "../support/package.ts";
import { roundsFor } from "../support/timing.ts";

export interface EndpointResult {
  /** The Kubernetes version. */
  readonly version: string;
  readonly jobs: readonly { readonly command: string; readonly rounds: readonly LoadReport["writers"][] }[];
}

const commands = ["renew --ca etcd-ca", "rotate all --finish --restart-workloads"];

export async function measureEndpoint(kind: EndpointKind): Promise<EndpointResult | null> {
  if (!canStartCluster()) return null;
  usePackage();
  const cluster = await startCluster();
  try {
    cluster.setReusable(false);
    await cluster.installCli();
    await cluster.setEndpoint(kind);
    const program = installedProgram(cluster);
    const jobs = commands.map((command) => ({ command, rounds: [] as LoadReport["writers"][] }));
    for (let round = 0; round < roundsFor("CLUSTER", 3); round += 1) {
      for (const { command, rounds } of jobs) {
        const load = await cluster.underLoad(() => perennial(cluster, `${command} --yes`, { program }));
        console.error(`${command}: ${describeLoad(load)}`);
        if (load.lost.length > 0) throw new Error(`${command} lost ${load.lost.length} acknowledged writes`);
        if (load.stops.length === 0) throw new Error(`${command} stopped no API server`);
        rounds.push(load.writers);
      }
    }
    return { version: cluster.version, jobs };
  } finally {
    await cluster.down();
  }
}
