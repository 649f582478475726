// Converts webhook configurations, CustomResourceDefinitions and APIServices to the callers that they define.
import type { AdmissionSettings, Caller } from "../../../core/checks/in-cluster/facts.ts";
import type { BackendAddress, CallerRef } from "../../../core/model/cluster/in-cluster.ts";
import type { Json } from "../../../core/model/untrusted-json.ts";
import { sha256Hex } from "../../../core/pki/fingerprints.ts";
import { withoutReconnectMark } from "../../../core/plan/repair/caller-bundle.ts";
import { collectionPath } from "../objects.ts";
import { type ApiService, parseApiService } from "../resources/api-services.ts";
import type { ClientConfig } from "../resources/client-config.ts";
import { type Definition, parseDefinition } from "../resources/custom-resource-definitions.ts";
import { type Webhook, parseWebhookConfiguration } from "../resources/webhook-configurations.ts";
import type { ResourceVersion } from "./api-reader.ts";
import { toObjectMetadata } from "./parse-metadata.ts";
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
  readonly config: ClientConfig;
  readonly pointer: string;
  readonly webhook?: string;
  readonly callPath?: string | null;
}

/** Returns no callers for a local APIService, or for a CustomResourceDefinition without a conversion webhook. */
export function parseCallers(kind: CallerRef["kind"], item: Json): readonly ParsedCaller[] {
  const [objectMetadata, entries] = parseEntries(kind, item);
  return entries.flatMap(({ config, pointer, webhook = null, callPath = null, ...settings }) => {
    const address = parseAddress(config);
    if (address === null) return [];
    const metadata = toObjectMetadata(callerResources[kind], objectMetadata);
    const { caBundle } = config;
    const caller: Caller = {
      ref: { kind, object: metadata.ref, webhook },
      metadata,
      address,
      bundle: {
        pointer: `${pointer}/caBundle`,
        sha256: typeof caBundle === "string" ? sha256Hex(Buffer.from(withoutReconnectMark(caBundle))) : null,
        certificates: parseBundle(Buffer.from(caBundle ?? "", "base64")),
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

function parseEntries(
  kind: CallerRef["kind"],
  item: Json,
): readonly [ApiService["metadata"], readonly Entry[]] {
  if (kind === "apiservice") {
    const apiService = parseApiService(item);
    return [apiService.metadata, [toApiServiceEntry(apiService)]];
  }
  if (kind === "conversion") {
    const definition = parseDefinition(item);
    return [definition.metadata, toConversionEntries(definition)];
  }
  const { metadata, webhooks } = parseWebhookConfiguration(item);
  return [metadata, webhooks.map(toWebhookEntry)];
}

function parseAddress({ service, url }: ClientConfig): BackendAddress | null {
  if (service !== null) return { kind: "service", ...service };
  if (!URL.canParse(url)) return null;
  const { hostname, port } = new URL(url);
  return { kind: "url", host: hostname.replaceAll(/^\[|\]$/g, ""), port: Number(port || 443) };
}

function toApiServiceEntry({ spec }: ApiService): Entry {
  return {
    config: { ...spec, url: "" },
    pointer: "/spec",
    skipsVerification: spec.insecureSkipTLSVerify,
    callPath: `/apis/${encodeURIComponent(spec.group)}/${encodeURIComponent(spec.version)}`,
  };
}

function toConversionEntries({ spec, status }: Definition): readonly Entry[] {
  if (spec.conversion.strategy !== "Webhook") return [];
  const versions = spec.versions.filter(({ served, storage }) => served || storage);
  const converted = versions.find(({ storage }) => !storage);
  const resource = { group: encodeURIComponent(spec.group), resource: encodeURIComponent(spec.names.plural) };
  return [
    {
      config: spec.conversion.webhook.clientConfig,
      pointer: "/spec/conversion/webhook/clientConfig",
      versions: new Set([...versions.map(({ name }) => name), ...status.storedVersions]).size,
      callPath:
        converted === undefined
          ? null
          : `${collectionPath({ ...resource, version: encodeURIComponent(converted.name), namespace: null })}?limit=1`,
    },
  ];
}

function toWebhookEntry(webhook: Webhook, index: number): Entry {
  const admission: AdmissionSettings = {
    index,
    failurePolicy: webhook.failurePolicy === "Ignore" ? "Ignore" : "Fail",
    rules: webhook.rules.map(({ operations, apiGroups, resources, scope }) => ({
      operations,
      apiGroups,
      resources,
      scope: scope || "*",
    })),
    namespaceSelector: webhook.namespaceSelector,
    objectSelector: webhook.objectSelector,
    hasMatchConditions: webhook.matchConditions.length > 0,
  };
  return {
    config: webhook.clientConfig,
    pointer: `/webhooks/${index}/clientConfig`,
    webhook: webhook.name,
    admission,
  };
}
