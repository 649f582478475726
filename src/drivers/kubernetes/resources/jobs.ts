// Parses and reads Jobs and CronJobs.
import type { ICronJob } from "kubernetes-models/batch/v1/CronJob";
import type { IJob } from "kubernetes-models/batch/v1/Job";
import type { KubeClient, KubeRequestOptions } from "../client/client.ts";
import { parseApiResources } from "./discovery.ts";
import { podTemplate } from "./pod-spec.ts";
import * as s from "./schema.ts";

const parseJob = s.parser<IJob>()(s.object({ status: s.object({ conditions: s.conditions }) }));
export type Job = ReturnType<typeof parseJob>;

export const parseCronJob = s.parser<ICronJob>()(
  s.object({
    metadata: s.objectName,
    spec: s.object({ jobTemplate: s.object({ spec: s.object({ template: podTemplate }) }) }),
  }),
);

export async function readJob(
  client: KubeClient,
  { namespace, name }: s.Parsed<typeof s.objectName>,
  options: KubeRequestOptions,
): Promise<Job | null> {
  const item = await client.get(`/apis/batch/v1/namespaces/${namespace}/jobs/${name}`, options);
  return item && parseJob(item);
}

/** Returns the `apiVersion` in which the cluster serves CronJobs. */
export async function readCronJobVersion(client: KubeClient): Promise<string> {
  const { resources } = parseApiResources(await client.get("/apis/batch/v1"));
  return resources.some(({ name }) => name === "cronjobs") ? "batch/v1" : "batch/v1beta1";
}
