// Parses and reads Endpoints.
import type { IEndpoints } from "kubernetes-models/v1/Endpoints";
import type { KubeClient, KubeRequestOptions } from "../client/client.ts";
import * as s from "./schema.ts";

const addresses = s.list(
  s.object({ ip: s.text, targetRef: s.object({ kind: s.text, namespace: s.text, name: s.text }) }),
);

export const parseEndpoints = s.parser<IEndpoints>()(
  s.object({ metadata: s.metadata, subsets: s.list(s.object({ addresses, notReadyAddresses: addresses })) }),
);
type Endpoints = ReturnType<typeof parseEndpoints>;

/** Returns an empty object if the Endpoints do not exist. */
export async function readEndpoints(
  client: KubeClient,
  { namespace, name }: s.Parsed<typeof s.objectName>,
  options: KubeRequestOptions = {},
): Promise<Endpoints> {
  const path = `/api/v1/namespaces/${encodeURIComponent(namespace)}/endpoints/${encodeURIComponent(name)}`;
  return parseEndpoints(await client.get(path, options));
}

/** Returns the addresses, including those that are not Ready. */
export function allAddresses({ subsets }: Endpoints): s.Parsed<typeof addresses> {
  return subsets.flatMap((subset) => [...subset.addresses, ...subset.notReadyAddresses]);
}
