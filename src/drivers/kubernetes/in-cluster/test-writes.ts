// Builds dry-run writes that match the rules and selectors of an admission webhook.
import type { LabelSelector } from "../../../core/checks/in-cluster/facts.ts";
import { isAppError } from "../../../core/model/errors.ts";
import { type Json, arrayOrEmpty, isObject } from "../../../core/model/untrusted-json.ts";
import type { KubeClient } from "../client/client.ts";
import { collectionPath, objectPath, preferredVersion } from "../objects.ts";
import { parseAnyObject } from "../resources/any-object.ts";
import { parseApiResources } from "../resources/discovery.ts";
import { parseNamespace } from "../resources/namespaces.ts";
import { formatLabelSelector } from "../resources/schema.ts";
import type { Webhook } from "../resources/webhook-configurations.ts";
import type { ResourceVersion } from "./api-reader.ts";

/** A request that is sent with `dryRun`. `patch` changes nothing, but is admitted like any update. */
export interface TestWrite {
  readonly verb: "create" | "patch";
  readonly path: string;
  readonly body: Json;
}

interface Target extends ResourceVersion {
  readonly kind: string;
  readonly isNamespaced: boolean;
}

/** The smallest valid objects of the core resources that webhooks match most often, in order of preference. */
const samples: Readonly<Record<string, Json>> = {
  configmaps: {},
  pods: { spec: { containers: [{ name: "verify", image: "registry.k8s.io/pause:3.10" }] } },
  secrets: {},
};

const generateName = "perennial-verify-";

/** Yields requests for each rule. Anything that the user may not read is skipped. */
export async function* listTestWrites(client: KubeClient, webhook: Webhook): AsyncIterable<TestWrite> {
  const get = (path: string): Promise<Json | null> => client.get(path).catch(ignoreRefusal);
  const namespaces = await findNamespaces(get, webhook);
  for (const rule of webhook.rules) {
    const { operations } = rule;
    const has = (operation: string): boolean => operations.includes(operation) || operations.includes("*");
    for (const target of await findTargets(client, rule)) {
      const apiVersion = target.group === "" ? target.version : `${target.group}/${target.version}`;
      const sample = target.group === "" ? samples[target.resource] : undefined;
      const create = (namespace: string | null, content: Json, labels: unknown): TestWrite => ({
        verb: "create",
        path: collectionPath({ ...target, namespace }),
        body: { ...content, apiVersion, kind: target.kind, metadata: { generateName, labels } },
      });
      if (sample !== undefined && has("CREATE"))
        for (const namespace of namespaces.slice(0, 2))
          yield create(namespace, sample, toLabels(webhook.objectSelector));
      // A namespace selector also applies to Namespace objects, by their own labels.
      const query = selectorQuery([
        webhook.objectSelector,
        ...(target.resource === "namespaces" ? [webhook.namespaceSelector] : []),
      ]);
      // Existing Secrets are never sent to a webhook for a test.
      const list =
        target.resource === "secrets"
          ? null
          : await get(`${collectionPath({ ...target, namespace: null })}${query}`);
      const existing = arrayOrEmpty(list?.["items"])
        .filter(isObject)
        .map((item) => ({ ...parseAnyObject(item).metadata, spec: item["spec"] }))
        .find(({ namespace }) => !target.isNamespaced || namespaces.includes(namespace));
      if (existing === undefined) continue;
      const { name, namespace: own, labels, spec } = existing;
      const namespace = target.isNamespaced ? own : null;
      if (has("UPDATE")) yield { verb: "patch", path: objectPath({ ...target, namespace, name }), body: {} };
      if (has("CREATE")) yield create(namespace, { spec }, labels);
    }
  }
}

function ignoreRefusal(error: unknown): null {
  if (isAppError(error, "api-refused")) return null;
  throw error;
}

function selectorQuery(selectors: readonly LabelSelector[], limit = 50): string {
  const parts = selectors.map(formatLabelSelector).filter((text) => text !== "");
  return `?limit=${limit}&labelSelector=${encodeURIComponent(parts.join(","))}`;
}

/** Returns the active namespaces that a webhook selects. */
async function findNamespaces(
  get: (path: string) => Promise<Json | null>,
  webhook: Webhook,
): Promise<readonly string[]> {
  const selector = webhook.namespaceSelector;
  const list = await get(`/api/v1/namespaces${selectorQuery([selector], 500)}`);
  if (list === null)
    return formatLabelSelector(selector) === "" ? [webhook.clientConfig.service?.namespace || "default"] : [];
  return arrayOrEmpty(list["items"])
    .map(parseNamespace)
    .flatMap(({ metadata, status }) => (status.phase === "Terminating" ? [] : [metadata.name]));
}

/** Returns up to three resources that a rule matches. Subresources and reviews, which cannot be listed, are excluded. */
async function findTargets(client: KubeClient, rule: Webhook["rules"][number]): Promise<readonly Target[]> {
  const { apiGroups: groups, apiVersions: versions, resources, scope } = rule;
  const matchesAll = resources.includes("*") || resources.includes("*/*");
  const targets: Target[] = [];
  for (const group of groups.map((name) => (name === "*" ? "" : encodeURIComponent(name)))) {
    const preferred = await preferredVersion(client, { group }, {}).catch(ignoreRefusal);
    if (preferred === null) continue;
    const version =
      versions.includes("*") || versions.includes(preferred)
        ? preferred
        : encodeURIComponent(versions[0] ?? "");
    const discovery = await client
      .get(group === "" ? `/api/${version}` : `/apis/${group}/${version}`)
      .catch(ignoreRefusal);
    for (const { name: resource, kind, namespaced: isNamespaced, verbs } of parseApiResources(discovery)
      .resources) {
      const isWritable = ["list", "patch"].every((verb) => verbs.includes(verb));
      // Admission webhooks are not called for their own configurations.
      const isAdmitted = isWritable && group !== "admissionregistration.k8s.io" && !resource.includes("/");
      if (
        isAdmitted &&
        (matchesAll || resources.includes(resource)) &&
        scope !== (isNamespaced ? "Cluster" : "Namespaced")
      )
        targets.push({ group, version, resource, kind, isNamespaced });
    }
  }
  const hasSample = ({ group, resource }: Target): number => Number(group === "" && resource in samples);
  return targets.toSorted((a, b) => hasSample(b) - hasSample(a)).slice(0, 3);
}

/** Returns labels that satisfy a selector. */
function toLabels({ matchLabels, matchExpressions }: LabelSelector): Json {
  const required = matchExpressions
    .filter(({ operator }) => operator === "In" || operator === "Exists")
    .map(({ key, values }) => [key, values[0] ?? "perennial"] as const);
  return { ...Object.fromEntries(required), ...matchLabels };
}
