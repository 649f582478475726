// Reads the certificates in Secrets and ConfigMaps.
import type { StoredObject } from "../../../core/checks/in-cluster/facts.ts";
import { formatObjectName, withoutHelmReleases } from "../../../core/model/cluster/api-object.ts";
import type { Json } from "../../../core/model/untrusted-json.ts";
import type { Certificate } from "../../../core/pki/certificate.ts";
import { getDeadlineMs } from "../../system/deadlines.ts";
import { parseCertManagerCertificate } from "../resources/cert-manager-certificates.ts";
import { parseDataObject } from "../resources/data-objects.ts";
import { rootCa } from "../resources/pods.ts";
import { listInScope, type ScopedReader } from "./list-in-scope.ts";
import { parseBundle } from "./parse-pem-value.ts";
import { type BundleCache, type StoredOptions, toStoredObject, mayHoldPem } from "./parse-stored.ts";

/** The API server leaves these objects out. */
const fieldSelectors = {
  secrets: `${withoutHelmReleases},type!=kubernetes.io/service-account-token`,
  configmaps: `metadata.name!=${rootCa}`,
} as const;

/** Reads the Secrets and ConfigMaps in the scope, and all Secrets in the namespaces of backends. */
export async function readStored(
  reader: ScopedReader,
  backendNamespaces: ReadonlySet<string>,
): Promise<readonly StoredObject[]> {
  const { selector, namespaces } = reader.scope;
  const cache: BundleCache = new Map();
  const parse = (resource: StoredOptions["resource"], isInScope: boolean) => (item: Json) => {
    if (resource === "configmaps" && !mayHoldPem(item)) return null;
    const object = parseDataObject(item);
    const isDetailed = backendNamespaces.has(object.metadata.namespace);
    return toStoredObject(object, { resource, isInScope, cache, isDetailed });
  };
  const query = (resource: StoredOptions["resource"]) =>
    ({
      group: "",
      resource,
      fieldSelector: fieldSelectors[resource],
      isRequired: true,
      // Keys and certificates hardly compress.
      isCompressed: resource !== "secrets",
    }) as const;
  const list = (resource: StoredOptions["resource"]) =>
    listInScope(
      reader,
      { ...query(resource), versions: ["v1"], ...(selector !== null && { labelSelector: selector }) },
      parse(resource, true),
    );
  const [secrets, configMaps] = await Promise.all([list("secrets"), list("configmaps")]);
  // A user who may not list all Secrets may still have access to the namespace of a backend.
  const needsMore = selector !== null || (!secrets.isComplete && namespaces.length === 0);
  const more = await Promise.all(
    (needsMore ? [...backendNamespaces] : []).map((namespace) =>
      reader.list(
        { ...query("secrets"), version: "v1", namespace, isQuiet: !secrets.isComplete },
        parse("secrets", selector === null),
      ),
    ),
  );
  const name = ({ metadata }: StoredObject): string => formatObjectName(metadata.ref);
  const known = new Set(needsMore ? secrets.items.map(name) : []);
  return [
    ...secrets.items,
    ...more.flatMap(({ items }) => items).filter((one) => !known.has(name(one))),
    ...configMaps.items,
  ];
}

/** Reads `kube-root-ca.crt` from the first namespace in which it is readable. Returns no certificates if there is none. */
export async function readClusterCa(reader: ScopedReader): Promise<readonly Certificate[]> {
  const namespaces = [...new Set([...reader.scope.namespaces, reader.client.namespace, "kube-system"])];
  for (const [index, namespace] of namespaces.entries()) {
    const ref = { group: "", version: "v1", resource: "configmaps", namespace, name: rootCa };
    const found = await reader.get(ref, { isQuiet: index > 0 });
    if (found) return parseBundle(Buffer.from(parseDataObject(found).data["ca.crt"] ?? ""));
  }
  return [];
}

/** Reads when cert-manager plans to renew each of its Secrets. */
export async function readRenewalTimes(reader: ScopedReader): Promise<ReadonlyMap<string, number>> {
  const query = {
    group: "cert-manager.io",
    versions: ["v1"],
    resource: "certificates",
    deadlineMs: getDeadlineMs("apiRequest"),
  };
  return new Map((await listInScope(reader, query, parseRenewalTime)).items);
}

/** Returns the formatted name of a Certificate's Secret and its renewal time; null if it has none yet. */
export function parseRenewalTime(certificate: Json): readonly [string, number] | null {
  const { metadata, spec, status } = parseCertManagerCertificate(certificate);
  const secret = { group: "", resource: "secrets", namespace: metadata.namespace, name: spec.secretName };
  return status.renewalTime === null ? null : [formatObjectName(secret), status.renewalTime];
}
