// Finds the Secrets that the Gateways of Istio's own API refer to.
import { type Json, stringOrEmpty } from "../../../core/model/untrusted-json.ts";
import type { Backend, Labels } from "../../../core/policy/in-cluster/facts.ts";
import { objectsOf, parseLabels, parseName, stringsOf, valueAt } from "./parse-metadata.ts";

export interface IstioGateway {
  readonly namespace: string;
  readonly name: string;
  readonly selector: Labels;
  readonly credentials: readonly string[];
}

export function parseIstioGateway(item: Json): IstioGateway {
  const credentials = objectsOf(valueAt(item, "spec", "servers")).flatMap(({ tls }) => {
    const name = stringOrEmpty(valueAt(tls, "credentialName"));
    // For mutual TLS, Istio also looks for the clients' CA in `NAME-cacert`.
    return [...(name === "" ? [] : [name, `${name}-cacert`]), ...stringsOf(valueAt(tls, "credentialNames"))];
  });
  return { ...parseName(item), selector: parseLabels(valueAt(item, "spec", "selector")), credentials };
}

/**
 * Returns the formatted names of a Gateway's Secrets. They are in the namespaces of the proxies that it selects. If no such proxy
 * is known, the Gateway's own namespace is assumed.
 */
export function findIstioSecrets(
  { namespace, selector, credentials }: IstioGateway,
  workloads: Backend["workloads"],
): readonly string[] {
  const wanted = Object.entries(selector);
  const proxies = workloads.filter(
    ({ podLabels }) => wanted.length > 0 && wanted.every(([key, value]) => podLabels[key] === value),
  );
  const namespaces = proxies.length === 0 ? [namespace] : proxies.map(({ workload }) => workload.namespace);
  return namespaces.flatMap((one) => credentials.map((name) => `secrets/${one}/${name}`));
}
