// Parses and reads Services.
import type { IService } from "kubernetes-models/v1/Service";
import type { ServiceAddresses } from "../../../core/checks/in-cluster/facts.ts";
import type { KubeClient, KubeRequestOptions } from "../client/client.ts";
import * as s from "./schema.ts";

export const parseService = s.parser<IService>()(
  s.object({
    metadata: s.objectName,
    spec: s.object({
      type: s.text,
      selector: s.textMap,
      ports: s.list(s.object({ port: s.count, protocol: s.textOr("TCP"), targetPort: s.intOrString })),
      clusterIP: s.text,
      clusterIPs: s.texts,
      externalIPs: s.texts,
      externalName: s.text,
      loadBalancerIP: s.text,
    }),
    status: s.object({
      loadBalancer: s.object({ ingress: s.list(s.object({ ip: s.text, hostname: s.text })) }),
    }),
  }),
);
export type Service = ReturnType<typeof parseService>;

export async function readService(
  client: KubeClient,
  { namespace, name }: Service["metadata"],
  options: KubeRequestOptions = {},
): Promise<Service | null> {
  const item = await client.get(
    `/api/v1/namespaces/${encodeURIComponent(namespace)}/services/${encodeURIComponent(name)}`,
    options,
  );
  return item && parseService(item);
}

export function parseServiceAddresses(item: unknown): ServiceAddresses {
  const { metadata, spec, status } = parseService(item);
  const balancers = status.loadBalancer.ingress.flatMap(({ ip, hostname }) => [ip, hostname]);
  return {
    ...metadata,
    clusterIps: toHosts([spec.clusterIP, ...spec.clusterIPs]),
    externalHosts: toHosts([...spec.externalIPs, spec.externalName, spec.loadBalancerIP, ...balancers]),
  };
}

function toHosts(values: readonly string[]): readonly string[] {
  return [...new Set(values)].filter((one) => one !== "" && one !== "None");
}
