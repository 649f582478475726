// Finds the workloads, Ingresses and Gateways that refer to each Secret and ConfigMap.
import type { Workload } from "../../../core/model/ca-copies.ts";
import { type Json, stringOrEmpty } from "../../../core/model/untrusted-json.ts";
import type { Backend } from "../../../core/policy/in-cluster/facts.ts";
import { findWorkload, objectsIn, rootCa } from "../pod-inputs.ts";
import { isActive } from "../pods.ts";
import { hasRestartGap } from "../restart-gap.ts";
import { listInScope, type ScopedList, type ScopedReader } from "./list-in-scope.ts";
import { findIstioSecrets, parseIstioGateway } from "./parse-istio-gateway.ts";
import { objectsOf, parseLabels, parseName, stringsOf, valueAt } from "./parse-metadata.ts";

/** An object, as `KIND/NAMESPACE/NAME`, and the formatted names of the Secrets and ConfigMaps that it refers to. */
export interface References {
  readonly user: string;
  readonly objects: readonly string[];
}

export type WorkloadTemplate = Backend["workloads"][number];

export interface ParsedWorkload extends References {
  readonly template: WorkloadTemplate;
}

const workloadKinds = ["deployment", "daemonset", "statefulset"] as const;
/** Without these lists, a Secret that is in use would raise no alarm. */
const isRequired = true;

export async function readWorkloads(reader: ScopedReader): Promise<ScopedList<ParsedWorkload>> {
  const lists = await Promise.all(
    workloadKinds.map((kind) =>
      listInScope(reader, { group: "apps", versions: ["v1"], resource: `${kind}s`, isRequired }, (item) =>
        parseWorkload(kind, item),
      ),
    ),
  );
  return mergeLists(lists);
}

/** Reads the references of pods, CronJobs, Ingresses and Gateways, and adds those of `workloads`. A failed list is skipped. */
export async function readReferences(
  reader: ScopedReader,
  workloads: Promise<ScopedList<ParsedWorkload>>,
): Promise<ScopedList<References>> {
  const [istio, templates, ...others] = await Promise.all([
    readGateways(
      reader,
      { group: "networking.istio.io", versions: ["v1", "v1beta1", "v1alpha3"] },
      parseIstioGateway,
    ),
    workloads,
    listInScope(reader, { group: "", versions: ["v1"], resource: "pods", isRequired }, parsePod),
    // Kubernetes 1.20 serves CronJobs only as v1beta1.
    listInScope(
      reader,
      { group: "batch", versions: ["v1", "v1beta1"], resource: "cronjobs", isRequired },
      parseCronJob,
    ),
    listInScope(
      reader,
      { group: "networking.k8s.io", versions: ["v1"], resource: "ingresses", isRequired },
      parseIngress,
    ),
    readGateways(reader, { group: "gateway.networking.k8s.io", versions: ["v1", "v1beta1"] }, parseGateway),
  ]);
  const proxies = templates.items.map(({ template }) => template);
  const ofIstio = istio.items.map((gateway) => ({
    user: `gateway.networking.istio.io/${gateway.namespace}/${gateway.name}`,
    objects: findIstioSecrets(gateway, proxies),
  }));
  return mergeLists<References>([...others, templates, { ...istio, items: ofIstio }]);
}

function mergeLists<T>(lists: readonly ScopedList<T>[]): ScopedList<T> {
  return {
    items: lists.flatMap(({ items }) => items),
    isComplete: lists.every(({ isComplete }) => isComplete),
  };
}

/** A Gateway can refer to a Secret in another namespace, so all Gateways are listed if that is permitted. */
async function readGateways<T>(
  reader: ScopedReader,
  api: { readonly group: string; readonly versions: readonly string[] },
  convert: (item: Json) => T,
): Promise<ScopedList<T>> {
  const query = { ...api, resource: "gateways", deadlineMs: 10_000, isRequired } as const;
  const isQuiet = reader.scope.namespaces.length > 0;
  const everywhere = { ...reader, scope: { ...reader.scope, namespaces: [] } };
  const all = await listInScope(everywhere, { ...query, isQuiet }, convert);
  if (all.isComplete || !isQuiet) return all;
  return mergeLists([all, await listInScope(reader, query, convert)]);
}

/** Maps each Secret and ConfigMap to its users, in alphabetical order. */
export function indexUsers(references: readonly References[]): ReadonlyMap<string, readonly string[]> {
  const users = new Map<string, Set<string>>();
  for (const { user, objects } of references)
    for (const object of objects) users.set(object, (users.get(object) ?? new Set<string>()).add(user));
  return new Map(Array.from(users, ([object, names]) => [object, [...names].toSorted()]));
}

export function parseWorkload(kind: Exclude<Workload["kind"], "pod">, item: Json): ParsedWorkload {
  const pod = podFromTemplate(item, valueAt(item, "spec", "template"));
  return {
    ...describe(kind, item, objectsUsedBy(pod)),
    template: {
      workload: { ...findWorkload(pod), kind },
      labels: parseLabels(valueAt(item, "metadata", "labels")),
      podLabels: parseLabels(valueAt(item, "spec", "template", "metadata", "labels")),
      hasRestartGap: hasRestartGap(`${kind}s`, item),
      ...parseSecrets(pod),
      ...(valueAt(item, "spec", "replicas") === 0 && { isScaledDown: true }),
    },
  };
}

/** Returns the names of the Secrets in the volumes and environment of a pod. */
export function parseSecrets(pod: Json): Pick<WorkloadTemplate, "secrets" | "optionalSecrets"> {
  const names = (isRequiredOnly: boolean): readonly string[] =>
    objectsIn(pod, { isRequiredOnly }).flatMap((object) => /^secrets\/[^/]*\/(.+)$/.exec(object)?.[1] ?? []);
  const [secrets, required] = [names(false), names(true)];
  const optionalSecrets = secrets.filter((name) => !required.includes(name));
  return { secrets, ...(optionalSecrets.length > 0 && { optionalSecrets }) };
}

/** Includes the default certificate of ingress-nginx, which the controller reads through the API. */
function objectsUsedBy(pod: Json): readonly string[] {
  const defaults = objectsOf(valueAt(pod, "spec", "containers")).flatMap(({ command, args }) => {
    const line = [...stringsOf(command), ...stringsOf(args)].join(" ");
    const [, namespace, name] = /--default-ssl-certificate[= ]([^\s/]+)\/(\S+)/.exec(line) ?? [];
    if (namespace === undefined) return [];
    return `secrets/${namespace === "$(POD_NAMESPACE)" ? parseName(pod).namespace : namespace}/${name}`;
  });
  return [...objectsIn(pod), ...defaults];
}

function podFromTemplate(owner: Json, template: unknown): Json {
  return { metadata: parseName(owner), spec: valueAt(template, "spec") };
}

function describe(kind: string, item: Json, objects: readonly string[]): References {
  const { namespace, name } = parseName(item);
  return {
    user: `${kind}/${namespace}/${name}`,
    objects: objects.filter((one) => !one.endsWith(`/${rootCa}`)),
  };
}

export function parsePod(pod: Json): References | null {
  if (!isActive(pod)) return null;
  const { kind, namespace, name } = findWorkload(pod);
  return describe(kind, { metadata: { namespace, name } }, objectsUsedBy(pod));
}

export function parseCronJob(item: Json): References {
  const template = valueAt(item, "spec", "jobTemplate", "spec", "template");
  return describe("cronjob", item, objectsIn(podFromTemplate(item, template)));
}

export function parseIngress(item: Json): References {
  const { namespace } = parseName(item);
  const names = objectsOf(valueAt(item, "spec", "tls")).flatMap(
    ({ secretName }) => stringOrEmpty(secretName) || [],
  );
  return describe(
    "ingress",
    item,
    names.map((name) => `secrets/${namespace}/${name}`),
  );
}

export function parseGateway(item: Json): References {
  const secrets = objectsOf(valueAt(item, "spec", "listeners"))
    .flatMap((listener) => objectsOf(valueAt(listener, "tls", "certificateRefs")))
    .filter(({ group = "", kind = "Secret" }) => group === "" && kind === "Secret")
    .map(
      ({ namespace, name }) =>
        `secrets/${stringOrEmpty(namespace) || parseName(item).namespace}/${stringOrEmpty(name)}`,
    );
  return describe("gateway", item, secrets);
}
