// Reads a hosted control plane together with the capabilities of the cluster that hosts it.
import { readCronJobVersion } from "../../drivers/kubernetes/resources/jobs.ts";
import type { HostedConnection } from "../target/api-place.ts";
import { withSnapshot } from "./read-snapshot.ts";
import type { Needs, Snapshot } from "./snapshot.ts";

export interface HostedSnapshot extends Snapshot {
  /** The API version in which the hosting cluster serves CronJobs. */
  readonly cronVersion: Awaited<ReturnType<typeof readCronJobVersion>>;
}

export function withHostedSnapshot<T>(
  { target, client }: HostedConnection,
  needs: Needs,
  use: (snapshot: HostedSnapshot) => Promise<T>,
): Promise<T> {
  return withSnapshot(target, needs, async (snapshot) =>
    use({ ...snapshot, cronVersion: await readCronJobVersion(client) }),
  );
}
