// Parses and reads endpoint slices.
import type { IEndpointSlice } from "kubernetes-models/discovery.k8s.io/v1/EndpointSlice";
import type { KubeClient, KubeListOptions } from "../client/client.ts";
import { readStableOrBeta } from "./read-all.ts";
import * as s from "./schema.ts";

const parseFields = s.parser<IEndpointSlice>()(
  s.object({
    metadata: s.object({ labels: s.textMap }),
    endpoints: s.list(
      s.object({
        addresses: s.texts,
        conditions: s.object({ ready: s.flagOr(true) }),
        targetRef: s.object({ kind: s.text, namespace: s.text, name: s.text, uid: s.text }),
      }),
    ),
  }),
);

export interface ServiceEndpoint {
  readonly service: string;
  /** The pod as `NAMESPACE/NAME`, or else the address. */
  readonly target: string;
  readonly isReady: boolean;
}

/** Returns the UIDs of the ready endpoints of a slice. */
export function parseReadyEndpoints(slice: unknown): readonly string[] {
  return parseFields(slice).endpoints.flatMap(({ conditions, targetRef }) =>
    conditions.ready ? targetRef.uid : [],
  );
}

/** Lists the endpoints of the Services in a namespace. A pod repeats for each of its address families. */
export async function listServiceEndpoints(
  client: KubeClient,
  namespace: string,
  options: KubeListOptions = {},
): Promise<readonly ServiceEndpoint[]> {
  const collection = { group: "discovery.k8s.io", namespace, resource: "endpointslices" };
  return (await readStableOrBeta(client, collection, parseFields, options)).flatMap(
    ({ metadata, endpoints }) => {
      const service = metadata.labels["kubernetes.io/service-name"];
      if (service === undefined) return [];
      return endpoints.map(({ addresses, conditions, targetRef }) => ({
        service,
        target:
          targetRef.kind === "Pod"
            ? `${targetRef.namespace || namespace}/${targetRef.name}`
            : addresses.join(),
        isReady: conditions.ready,
      }));
    },
  );
}
