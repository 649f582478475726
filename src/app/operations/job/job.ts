// Implements `job`: builds the objects with which a cluster renews a hosted control plane automatically.
import { AppError } from "../../../core/model/errors.ts";
import type { RenewRequest } from "../../../core/model/plan/plan.ts";
import { refuseUnobservedReaders } from "../../../core/plan/common/unknown-health.ts";
import {
  listUnreadDirectories,
  listUnreadFiles,
  refuseUnreadFiles,
} from "../../../core/plan/common/unread-files.ts";
import { withHostedSnapshot } from "../../snapshot/hosted.ts";
import { toolObjectName, toolSecretNames, type HostedConnection } from "../../target/api-place.ts";
import { planFrom, listPlanNeeds, withPlanFacts } from "../renew/plan.ts";
import { type JobManifests, jobManifests, type JobManifestOptions } from "./job-manifests.ts";
import { rulesFor, findJobTargets } from "./job-rbac.ts";

export interface JobRequest extends Pick<
  JobManifestOptions,
  "image" | "args" | "serviceAccount" | "schedule" | "at"
> {
  /** A request that renews everything. The Job gets the permissions that its plan would need. */
  readonly request: RenewRequest;
}

/** Returns the manifests of the Job that renews a hosted control plane, without changing anything. */
export async function planJob(connection: HostedConnection, jobRequest: JobRequest): Promise<JobManifests> {
  const { request, at } = jobRequest;
  const { chosen } = connection;
  const { targets, cronVersion } = await withHostedSnapshot(
    connection,
    listPlanNeeds(connection.target, { request, at }),
    async (snapshot) => {
      const whole = withPlanFacts(snapshot);
      // The Role would lack the permission for a Secret or workload that could not be read.
      refuseUnreadFiles([
        ...listUnreadFiles(whole.facts),
        ...whole.facts.inventory.nodes.flatMap(listUnreadDirectories),
      ]);
      const refusals = refuseUnobservedReaders(snapshot.live, [...whole.facts.slots.keys()]);
      if (refusals.length > 0) throw new AppError("refused", { refusals });
      const { plan } = await planFrom(whole, { request });
      return { targets: findJobTargets(plan, snapshot.live), cronVersion: snapshot.cronVersion };
    },
  );
  const secrets = toolSecretNames(chosen.name);
  return jobManifests({
    ...jobRequest,
    namespace: chosen.namespace,
    name: toolObjectName(chosen.name),
    secrets,
    rules: rulesFor(targets, secrets),
    cronVersion,
  });
}
