// Opens a Kubernetes API client from a kubeconfig or a pod's service account, or through a node.
import type { Duplex } from "node:stream";
import { type Json, tryParseJsonBytes, isObject } from "../../../core/model/untrusted-json.ts";
import type { Dial } from "../../network/dial.ts";
import { type ApiResponse, type ApiConnection, connectApi } from "./api-connection.ts";
import { listObjects, listPages } from "./api-list.ts";
import type {
  Access,
  KubeRequestOptions,
  KubeClient,
  KubeListOptions,
  ObjectList,
  KubeWriteOptions,
} from "./client.ts";
import { kubeSource, type KubeSourceOptions, openKubeSource } from "./kube-source.ts";
import { type NodeLogin, readNodeAccess, readProbeAccess } from "./node-access.ts";
import {
  acceptAnyHeaders,
  type ApiRequest,
  openApiTransport,
  type ApiTransportSettings,
} from "./transport.ts";

export interface KubeClientOptions extends KubeSourceOptions {
  /** The kubeconfig context; null for the current one. */
  readonly context: string | null;
  /** How to connect to the server. Default: from this machine. */
  readonly dial?: Dial;
}

/** A connection through a node: either with the path of the kubeconfig there, for messages, or for a health probe. */
export type NodeClientOptions = NodeLogin & ({ readonly path: string } | { readonly isProbe: true });

/**
 * Reads the configuration and creates a client, without connecting yet.
 * @throws AppError `kubeconfig-missing`, `kubeconfig-unusable`, `input-unreadable`
 */
export async function openKubeClient(options: KubeClientOptions | NodeClientOptions): Promise<KubeClient> {
  const { dial } = options;
  if ("isProbe" in options)
    return connectKubeClient({ access: readProbeAccess(options), environment: {}, dial }, []);
  if ("endpoint" in options) {
    const access = readNodeAccess(options, options.path);
    return connectKubeClient({ access, environment: {}, dial }, ["--kubeconfig", options.path]);
  }
  const { environment, session } = options;
  const access = await openKubeSource(kubeSource(options), options);
  return connectKubeClient({ access, environment, session, dial }, kubectlFlags(options));
}

/** Returns the flags that make kubectl use the same kubeconfig and context. */
export function kubectlFlags({
  kubeconfig,
  context,
}: Pick<KubeClientOptions, "kubeconfig" | "context">): readonly string[] {
  return [
    ...(kubeconfig === null ? [] : ["--kubeconfig", kubeconfig]),
    ...(context === null ? [] : ["--context", context]),
  ];
}

/**
 * Creates a client without connecting yet. `kubectl` holds the flags to include in suggested kubectl commands, so that those
 * commands reach the same API server.
 */
export function connectKubeClient(settings: ApiTransportSettings, kubectl: readonly string[]): KubeClient {
  const { access } = settings;
  const credentials = access.context === null ? null : access.user.place.path;
  return clientOver(connectApi(openApiTransport(settings), { kubectl, credentials }), access);
}

type ClientContext = Pick<KubeClient, "context" | "namespace">;

function clientOver(api: ApiConnection, { context, namespace }: ClientContext): KubeClient {
  const list = (path: string, options: KubeListOptions = {}): Promise<ObjectList> =>
    listObjects((request, requestOptions) => json(api, request, requestOptions), path, options);
  return {
    server: api.server,
    context,
    namespace,
    presented: () => api.presented(),
    respondedAt: () => api.respondedAt(),
    list,
    async *watch(path, options) {
      yield* (await import("./api-watch.ts")).watchObjects(api, path, options);
    },
    pages: (path, options = {}) =>
      listPages((request, requestOptions) => json(api, request, requestOptions), path, options),
    get: (path, options) => orMissing(api, { verb: "get", path }, options),
    text: async (path, options) => {
      const request = { verb: "get", path, headers: acceptAnyHeaders };
      const response = await api.request(request, options);
      if (!isDone(response)) throw api.refusal(request, response);
      return response.body.toString("utf8");
    },
    create: (path, body, options) => write(api, { verb: "create", method: "POST", path, body }, options),
    replace: (path, body, options) => write(api, { verb: "update", method: "PUT", path, body }, options),
    patch(path, body, options) {
      const contentType = `application/${Array.isArray(body) ? "json-patch" : "merge-patch"}+json`;
      return write(api, { verb: "patch", method: "PATCH", path, body, contentType }, options);
    },
    async remove(path, { resourceVersion, graceSeconds, ...requestOptions } = {}) {
      const preconditions = resourceVersion === undefined ? {} : { preconditions: { resourceVersion } };
      // Use background propagation, as kubectl does. Some old kinds would otherwise orphan their dependents.
      const body = {
        kind: "DeleteOptions",
        apiVersion: "v1",
        propagationPolicy: "Background",
        ...preconditions,
        ...(graceSeconds === undefined ? {} : { gracePeriodSeconds: graceSeconds }),
      };
      return (
        (await orMissing(api, { verb: "delete", method: "DELETE", path, body }, requestOptions)) !== null
      );
    },
    isAllowed: (access, options) => isAllowed(api, access, options),
    async connect(pod, signal): Promise<Duplex> {
      const { connectToPod } = await import("./port-forward.ts");
      return connectToPod(api, pod, signal);
    },
    close: () => api.close(),
  };
}

function isDone({ status }: ApiResponse): boolean {
  return status >= 200 && status <= 299;
}

/** Parses a successful response. A body that is not a JSON object, such as a portal's page, is an error too. */
function objectIn(api: ApiConnection, request: ApiRequest, response: ApiResponse): Json {
  const value = isDone(response) ? tryParseJsonBytes(response.body) : null;
  if (!isObject(value)) throw api.refusal(request, response);
  return value;
}

async function json(api: ApiConnection, request: ApiRequest, options?: KubeRequestOptions): Promise<Json> {
  return objectIn(api, request, await api.request(request, options));
}

async function orMissing(
  api: ApiConnection,
  request: ApiRequest,
  options?: KubeRequestOptions,
): Promise<Json | null> {
  const response = await api.request(request, options);
  return response.status === 404 ? null : objectIn(api, request, response);
}

function write(
  api: ApiConnection,
  request: ApiRequest,
  { dryRun, ...requestOptions }: KubeWriteOptions = {},
): Promise<Json> {
  return json(api, dryRun === true ? { ...request, query: { dryRun: "All" } } : request, requestOptions);
}

async function isAllowed(api: ApiConnection, access: Access, options?: KubeRequestOptions): Promise<boolean> {
  const [resource, subresource = ""] = access.resource.split("/");
  const { verb, group, namespace, name = "" } = access;
  const resourceAttributes = { verb, group, resource, subresource, namespace, name };
  const body = {
    apiVersion: "authorization.k8s.io/v1",
    kind: "SelfSubjectAccessReview",
    spec: { resourceAttributes },
  };
  const path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";
  const review = await json(api, { verb: "create", method: "POST", path, body }, options);
  return (await import("../resources/reviews.ts")).parseAccessReview(review).status.allowed;
}
