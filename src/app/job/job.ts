// Implements `job`: builds and applies the objects with which a cluster renews a hosted control plane automatically.
import { arrayOrEmpty, type Json, objectOrEmpty, stringOrEmpty } from "../../core/model/untrusted-json.ts";
import type { RenewRequest } from "../../core/model/plan.ts";
import type { KubeClient } from "../../drivers/kubernetes/client/client.ts";
import { toolObjectName, toolSecretNames, type HostedSession } from "../session/api-place.ts";
import { type JobManifests, jobManifests, type JobManifestOptions } from "./job-manifests.ts";
import { rulesFor, findJobTargets } from "./job-rbac.ts";
import { planFrom, readForPlan } from "../plan/plan.ts";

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
    cronVersionOf(client),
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

async function cronVersionOf(client: KubeClient): Promise<string> {
  const known = arrayOrEmpty((await client.get("/apis/batch/v1"))?.["resources"]).map(objectOrEmpty);
  return known.some(({ name }) => name === "cronjobs") ? "batch/v1" : "batch/v1beta1";
}

/** Creates or patches the objects in the given order. Existing Secrets, ServiceAccounts and Jobs are left unchanged. */
export async function applyObjects(client: KubeClient, objects: readonly Json[]): Promise<void> {
  for (const object of objects) {
    const collection = collectionFor(object);
    const path = `${collection}/${metadataName(object)}`;
    if ((await client.get(path)) === null) await client.create(collection, object);
    else if (!["Secret", "ServiceAccount", "Job"].includes(stringOrEmpty(object["kind"])))
      await client.patch(path, object);
  }
}

/**
 * Returns the API path of the collection that contains an object.
 * The resource name is assumed to be the regular plural of the kind, which is true for every kind that Perennial generates.
 */
export function collectionFor({ apiVersion, kind, metadata }: Json): string {
  const version = stringOrEmpty(apiVersion);
  const root = version.includes("/") ? "/apis" : "/api";
  const namespace = stringOrEmpty(objectOrEmpty(metadata)["namespace"]);
  return `${root}/${version}/namespaces/${namespace}/${stringOrEmpty(kind).toLowerCase()}s`;
}

export function metadataName({ metadata }: Json): string {
  return stringOrEmpty(objectOrEmpty(metadata)["name"]);
}
