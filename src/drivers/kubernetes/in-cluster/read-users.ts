// Finds the workloads, Ingresses and Gateways that refer to each Secret and ConfigMap.
import type { Backend } from "../../../core/checks/in-cluster/facts.ts";
import { hasRestartGap } from "../../../core/checks/restart/restart-gap.ts";
import type { PodTemplate } from "../../../core/model/cluster/pod.ts";
import {
  type ControllerKind,
  controllerKinds,
  endangersVolume,
  type Workload,
} from "../../../core/model/cluster/workload.ts";
import type { Json } from "../../../core/model/untrusted-json.ts";
import { getDeadlineMs } from "../../system/deadlines.ts";
import { parseGateway, parseIstioGateway, type IstioGateway } from "../resources/gateways.ts";
import { parseIngress } from "../resources/ingresses.ts";
import { parseCronJob } from "../resources/jobs.ts";
import { toPodTemplate } from "../resources/pod-template.ts";
import { rootCa, parsePodObjects } from "../resources/pods.ts";
import { parseController } from "../resources/workloads.ts";
import { listInScope, type ScopedList, type ScopedReader } from "./list-in-scope.ts";

/** An object, as `KIND/NAMESPACE/NAME`, and the formatted names of the Secrets and ConfigMaps that it refers to. */
export interface References {
  readonly user: string;
  readonly objects: readonly string[];
}

export type WorkloadTemplate = Backend["workloads"][number];

export interface ParsedWorkload extends References {
  readonly template: WorkloadTemplate;
}

/** Without these lists, a Secret that is in use would raise no alarm. */
const isRequired = true;

export async function readWorkloads(reader: ScopedReader): Promise<ScopedList<ParsedWorkload>> {
  const lists = await Promise.all(
    controllerKinds.map((kind) =>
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
    listInScope(reader, { group: "", versions: ["v1"], resource: "pods", isRequired }, parsePodReferences),
    // Kubernetes 1.20 serves CronJobs only as v1beta1.
    listInScope(
      reader,
      { group: "batch", versions: ["v1", "v1beta1"], resource: "cronjobs", isRequired },
      parseCronJobReferences,
    ),
    listInScope(
      reader,
      { group: "networking.k8s.io", versions: ["v1"], resource: "ingresses", isRequired },
      parseIngressReferences,
    ),
    readGateways(
      reader,
      { group: "gateway.networking.k8s.io", versions: ["v1", "v1beta1"] },
      parseGatewayReferences,
    ),
  ]);
  const proxies = templates.items.map(({ template }) => template);
  const ofIstio = istio.items.map((gateway) =>
    describe("gateway.networking.istio.io", gateway.metadata, findIstioSecrets(gateway, proxies)),
  );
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
  const query = {
    ...api,
    resource: "gateways",
    deadlineMs: getDeadlineMs("apiRequest"),
    isRequired,
  } as const;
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

/** Returns the workloads whose volumes a rollout could damage, by their name as a user. */
export function indexEndangered(all: readonly ParsedWorkload[]): ReadonlyMap<string, Workload> {
  return new Map(
    all.flatMap(({ user, template: { workload } }) =>
      endangersVolume(workload) ? [[user, workload] as const] : [],
    ),
  );
}

export function parseWorkload(kind: ControllerKind, item: Json): ParsedWorkload {
  const controller = parseController(kind, item);
  const { workload, labels, template, isScaledDown } = controller;
  return {
    ...describe(kind, workload, [...template.objects, ...template.watchedObjects]),
    template: {
      workload,
      labels,
      podLabels: template.labels,
      hasRestartGap: hasRestartGap(controller),
      ...findSecrets(template),
      ...(isScaledDown && { isScaledDown }),
    },
  };
}

/** Returns the names of the Secrets in the volumes and environment of a pod. */
export function findSecrets(pod: PodTemplate): Pick<WorkloadTemplate, "secrets" | "optionalSecrets"> {
  const toName = (object: string) => /^secrets\/[^/]*\/(.+)$/.exec(object)?.[1] ?? [];
  const optionalSecrets = pod.optionalObjects.flatMap(toName);
  return { secrets: pod.objects.flatMap(toName), ...(optionalSecrets.length > 0 && { optionalSecrets }) };
}

function describe(
  kind: string,
  { namespace, name }: Pick<Workload, "namespace" | "name">,
  objects: readonly string[],
): References {
  return {
    user: `${kind}/${namespace}/${name}`,
    objects: objects.filter((one) => !one.endsWith(`/${rootCa}`)),
  };
}

function parsePodReferences(item: Json): References | null {
  const pod = parsePodObjects(item);
  return pod && describe(pod.workload.kind, pod.workload, [...pod.objects, ...pod.watchedObjects]);
}

function parseCronJobReferences(item: Json): References {
  const { metadata, spec } = parseCronJob(item);
  return describe(
    "cronjob",
    metadata,
    toPodTemplate(spec.jobTemplate.spec.template, metadata.namespace).objects,
  );
}

function parseIngressReferences(item: Json): References {
  const { metadata, spec } = parseIngress(item);
  const secrets = spec.tls.flatMap(({ secretName }) =>
    secretName === "" ? [] : `secrets/${metadata.namespace}/${secretName}`,
  );
  return describe("ingress", metadata, secrets);
}

export function parseGatewayReferences(item: Json): References {
  const { metadata, spec } = parseGateway(item);
  const secrets = spec.listeners
    .flatMap(({ tls }) => tls.certificateRefs)
    .filter(({ group, kind }) => group === "" && kind === "Secret")
    .map(({ namespace, name }) => `secrets/${namespace || metadata.namespace}/${name}`);
  return describe("gateway", metadata, secrets);
}

/**
 * Returns the formatted names of a Gateway's Secrets. They are in the namespaces of the proxies that it selects. If no such proxy
 * is known, the Gateway's own namespace is assumed.
 */
function findIstioSecrets(
  { metadata: { namespace }, spec }: IstioGateway,
  workloads: Backend["workloads"],
): readonly string[] {
  // For mutual TLS, Istio also looks for the clients' CA in `NAME-cacert`.
  const credentials = spec.servers.flatMap(({ tls: { credentialName: name, credentialNames } }) => [
    ...(name === "" ? [] : [name, `${name}-cacert`]),
    ...credentialNames,
  ]);
  const wanted = Object.entries(spec.selector);
  const proxies = workloads.filter(
    ({ podLabels }) => wanted.length > 0 && wanted.every(([key, value]) => podLabels[key] === value),
  );
  const namespaces = proxies.length === 0 ? [namespace] : proxies.map(({ workload }) => workload.namespace);
  return namespaces.flatMap((one) => credentials.map((name) => `secrets/${one}/${name}`));
}
