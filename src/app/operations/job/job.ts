// Implements `job`: builds and applies the objects with which a cluster renews a hosted control plane automatically.
import type { Json } from "../../../core/model/untrusted-json.ts";
import type { RenewRequest } from "../../../core/model/plan.ts";
import type { KubeClient } from "../../../drivers/kubernetes/client/client.ts";
import { toolObjectName, toolSecretNames, type HostedSession } from "../../target/api-place.ts";
import { type JobManifests, jobManifests, type JobManifestOptions } from "./job-manifests.ts";
import { rulesFor, findJobTargets } from "./job-rbac.ts";
import { planFrom, readForPlan } from "../renew/plan.ts";
import { parseAnyObject } from "../../../drivers/kubernetes/resources/any-object.ts";
import { readCronJobVersion } from "../../../drivers/kubernetes/resources/jobs.ts";

export interface JobRequest extends Pick<
  JobManifestOptions,
  "image" | "args" | "serviceAccount" | "schedule" | "at"
> {
  /** A request that renews everything. The Job gets the permissions that its plan would need. */
  readonly request: RenewRequest;
}

/** Returns the manifests of the Job that renews a hosted control plane, without changing anything. */
export async function planJob(
  { session, client, chosen }: HostedSession,
  jobRequest: JobRequest,
): Promise<JobManifests> {
  const { request, at } = jobRequest;
  const [{ places, facts }, cronVersion] = await Promise.all([
    readForPlan(session, { at, commands: {} }),
    readCronJobVersion(client),
  ]);
  const plan = await planFrom(session, { request, at }, { places, facts });
  const running = places.read.flatMap(({ live }) => live?.facts ?? []);
  const secrets = toolSecretNames(chosen.name);
  return jobManifests({
    ...jobRequest,
    namespace: chosen.namespace,
    name: toolObjectName(chosen.name),
    secrets,
    rules: rulesFor(findJobTargets(plan, running), secrets),
    cronVersion,
  });
}

/** Creates or patches the objects in the given order. Existing Secrets, ServiceAccounts and Jobs are left unchanged. */
export async function applyObjects(client: KubeClient, objects: readonly Json[]): Promise<void> {
  for (const object of objects) {
    const collection = collectionFor(object);
    const path = `${collection}/${metadataName(object)}`;
    if ((await client.get(path)) === null) await client.create(collection, object);
    else if (!["Secret", "ServiceAccount", "Job"].includes(parseAnyObject(object).kind))
      await client.patch(path, object);
  }
}

/**
 * Returns the API path of the collection that contains an object.
 * The resource name is assumed to be the regular plural of the kind, which is true for every kind that Perennial generates.
 */
export function collectionFor(object: Json): string {
  const { apiVersion, kind, metadata } = parseAnyObject(object);
  const root = apiVersion.includes("/") ? "/apis" : "/api";
  return `${root}/${apiVersion}/namespaces/${metadata.namespace}/${kind.toLowerCase()}s`;
}

export function metadataName(object: Json): string {
  return parseAnyObject(object).metadata.name;
}
