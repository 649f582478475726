// Parses and reads APIServices, which register aggregated APIs.
import type { IAPIService } from "kubernetes-models/apiregistration.k8s.io/v1/APIService";
import type { KubeClient, KubeRequestOptions } from "../client/client.ts";
import { serviceReference } from "./client-config.ts";
import { readAll } from "./read-all.ts";
import * as s from "./schema.ts";

export const parseApiService = s.parser<IAPIService>()(
  s.object({
    metadata: s.managedMetadata,
    spec: s.object({
      group: s.text,
      version: s.text,
      service: serviceReference,
      caBundle: s.textOrNull,
      insecureSkipTLSVerify: s.flag,
    }),
  }),
);
export type ApiService = ReturnType<typeof parseApiService>;

export function listApiServices(
  client: KubeClient,
  options: KubeRequestOptions,
): Promise<readonly ApiService[]> {
  return readAll(client, "/apis/apiregistration.k8s.io/v1/apiservices", parseApiService, options);
}
