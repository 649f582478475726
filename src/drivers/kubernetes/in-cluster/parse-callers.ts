// Converts webhook configurations, CustomResourceDefinitions and APIServices to the callers that they define.
import type { BackendAddress, CallerRef } from "../../../core/model/in-cluster.ts";
import {
  arrayOrEmpty,
  isObject,
  type Json,
  objectOrEmpty,
  stringOrEmpty,
} from "../../../core/model/untrusted-json.ts";
import { withoutReconnectMark } from "../../../core/plan/repair/caller-bundle.ts";
import { sha256Hex } from "../../../core/pki/fingerprints.ts";
import type { AdmissionSettings, Caller, LabelSelector } from "../../../core/policy/in-cluster/facts.ts";
import { collectionPath } from "../objects.ts";
import type { ResourceVersion } from "./api-reader.ts";
import { objectsOf, parseLabels, parseMetadata, stringsOf, valueAt } from "./parse-metadata.ts";
import { parseBundle } from "./parse-pem-value.ts";

export const callerResources = {
  validating: {
    group: "admissionregistration.k8s.io",
    version: "v1",
    resource: "validatingwebhookconfigurations",
  },
  mutating: {
    group: "admissionregistration.k8s.io",
    version: "v1",
    resource: "mutatingwebhookconfigurations",
  },
  conversion: { group: "apiextensions.k8s.io", version: "v1", resource: "customresourcedefinitions" },
  apiservice: { group: "apiregistration.k8s.io", version: "v1", resource: "apiservices" },
} as const satisfies Record<CallerRef["kind"], ResourceVersion>;

export interface ParsedCaller {
  /** The caller is in the scope, and no call has been sent. */
  readonly caller: Caller;
  /** The path of a GET request that makes the API server call the backend; null if there is none. */
  readonly callPath: string | null;
}

/** One client configuration in an object. */
interface Entry extends Partial<Pick<Caller, "skipsVerification" | "admission" | "versions">> {
  readonly config: Json;
  readonly pointer: string;
  readonly webhook?: string;
  readonly callPath?: string | null;
}

/** Returns no callers for a local APIService, or for a CustomResourceDefinition without a conversion webhook. */
export function parseCallers(kind: CallerRef["kind"], item: Json): readonly ParsedCaller[] {
  const spec = objectOrEmpty(item["spec"]);
  const entries =
    kind === "apiservice"
      ? [parseApiService(spec)]
      : kind === "conversion"
        ? parseConversion(spec, stringsOf(valueAt(item, "status", "storedVersions")))
        : objectsOf(item["webhooks"]).map(parseWebhook);
  return entries.flatMap(({ config, pointer, webhook = null, callPath = null, ...settings }) => {
    const address = parseAddress(config);
    if (address === null) return [];
    const metadata = parseMetadata(callerResources[kind], item);
    const { caBundle } = config;
    const caller: Caller = {
      ref: { kind, object: metadata.ref, webhook },
      metadata,
      address,
      bundle: {
        pointer: `${pointer}/caBundle`,
        sha256: typeof caBundle === "string" ? sha256Hex(Buffer.from(withoutReconnectMark(caBundle))) : null,
        certificates: parseBundle(Buffer.from(stringOrEmpty(caBundle), "base64")),
      },
      skipsVerification: false,
      admission: null,
      versions: 0,
      call: { state: "not-sent" },
      isInScope: true,
      ...settings,
    };
    return [{ caller, callPath }];
  });
}

function parseAddress({ service, url }: Json): BackendAddress | null {
  if (isObject(service)) {
    const { namespace, name, port } = service;
    return {
      kind: "service",
      namespace: stringOrEmpty(namespace),
      name: stringOrEmpty(name),
      port: typeof port === "number" ? port : 443,
    };
  }
  if (typeof url !== "string" || !URL.canParse(url)) return null;
  const { hostname, port } = new URL(url);
  return { kind: "url", host: hostname.replaceAll(/^\[|\]$/g, ""), port: Number(port || 443) };
}

function parseApiService(spec: Json): Entry {
  return {
    config: spec,
    pointer: "/spec",
    skipsVerification: spec["insecureSkipTLSVerify"] === true,
    callPath: `/apis/${encodeSegment(spec["group"])}/${encodeSegment(spec["version"])}`,
  };
}

function parseConversion(spec: Json, storedVersions: readonly string[]): readonly Entry[] {
  if (valueAt(spec, "conversion", "strategy") !== "Webhook") return [];
  const versions = objectsOf(spec["versions"]).filter(
    ({ served, storage }) => served === true || storage === true,
  );
  const converted = versions.find(({ storage }) => storage !== true);
  const resource = {
    group: encodeSegment(spec["group"]),
    resource: encodeSegment(valueAt(spec, "names", "plural")),
  };
  return [
    {
      config: objectOrEmpty(valueAt(spec, "conversion", "webhook", "clientConfig")),
      pointer: "/spec/conversion/webhook/clientConfig",
      versions: new Set([...versions.map(({ name }) => name), ...storedVersions]).size,
      callPath:
        converted === undefined
          ? null
          : `${collectionPath({ ...resource, version: encodeSegment(converted["name"]), namespace: null })}?limit=1`,
    },
  ];
}

function encodeSegment(value: unknown): string {
  return encodeURIComponent(stringOrEmpty(value));
}

function parseWebhook(webhook: Json, index: number): Entry {
  const admission: AdmissionSettings = {
    index,
    failurePolicy: webhook["failurePolicy"] === "Ignore" ? "Ignore" : "Fail",
    rules: objectsOf(webhook["rules"]).map((rule) => ({
      operations: stringsOf(rule["operations"]),
      apiGroups: stringsOf(rule["apiGroups"]),
      resources: stringsOf(rule["resources"]),
      scope: stringOrEmpty(rule["scope"]) || "*",
    })),
    namespaceSelector: parseSelector(webhook["namespaceSelector"]),
    objectSelector: parseSelector(webhook["objectSelector"]),
    hasMatchConditions: arrayOrEmpty(webhook["matchConditions"]).length > 0,
  };
  return {
    config: objectOrEmpty(webhook["clientConfig"]),
    pointer: `/webhooks/${index}/clientConfig`,
    webhook: stringOrEmpty(webhook["name"]),
    admission,
  };
}

function parseSelector(value: unknown): LabelSelector {
  const { matchLabels, matchExpressions } = objectOrEmpty(value);
  return {
    matchLabels: parseLabels(matchLabels),
    matchExpressions: objectsOf(matchExpressions).map(({ key, operator, values }) => ({
      key: stringOrEmpty(key),
      operator: stringOrEmpty(operator),
      values: stringsOf(values),
    })),
  };
}
