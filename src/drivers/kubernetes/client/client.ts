// The Kubernetes API client interface that drivers use. It returns unvalidated JSON, which the modules in `resources` parse.
import type { Duplex } from "node:stream";
import { isAppError } from "../../../core/model/errors.ts";
import type { Json } from "../../../core/model/untrusted-json.ts";

export interface KubeRequestOptions {
  readonly signal?: AbortSignal;
  /** Timeout for the whole response, or for one page of a list. Default 10 s. */
  readonly deadlineMs?: number;
  /** Reports a 429 or 503 response immediately, instead of waiting and retrying. */
  readonly ignoresRetryAfter?: true;
}

export interface KubeListOptions extends KubeRequestOptions {
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
  /** Objects per page. Default 250. */
  readonly pageSize?: number;
  /** The Accept header; default JSON. */
  readonly accept?: string;
  /** Lets the server compress the pages with gzip. */
  readonly isCompressed?: boolean;
  /** Lets the server respond from its watch cache, which can lag slightly, instead of scanning etcd. */
  readonly isCached?: boolean;
}

export interface KubeWatchOptions extends KubeListOptions {
  readonly resourceVersion: string;
}

export interface WatchEvent {
  readonly object: Json;
  readonly isDeleted: boolean;
}

export interface KubeWriteOptions extends KubeRequestOptions {
  /** Makes the server process the request without persisting it. */
  readonly dryRun?: true;
}

export interface ObjectList {
  readonly items: readonly Json[];
  /** The collection's resource version. */
  readonly resourceVersion: string;
}

/** An action to authorize with a SelfSubjectAccessReview. */
export interface Access {
  readonly verb: string;
  /** The API group; empty for the core group. */
  readonly group: string;
  /** The resource, with an optional subresource: `pods`, `pods/portforward`. */
  readonly resource: string;
  readonly namespace: string;
  readonly name?: string;
}

/**
 * A Kubernetes API client. Paths are API paths with an optional query: `/api/v1/namespaces/shop/pods/web/log?tailLines=50`. Each
 * call has a timeout, within which 429 and 503 responses with Retry-After are retried.
 * @throws AppError `endpoint-unreachable`; `api-refused` for any error status that the method does not map to a value;
 * `api-answer-too-large`; `kubeconfig-unusable` if credentials cannot be loaded; the signal's reason
 */
export interface KubeClient {
  /** The server's URL, such as `https://10.0.0.1:6443`, for messages. */
  readonly server: string;
  /** The kubeconfig context; null when using a pod's service account. */
  readonly context: string | null;
  /** The namespace of the context or the pod. */
  readonly namespace: string;
  /** Returns the DER of the certificate that the server presented; null before its first response. */
  presented(): Uint8Array | null;
  /** Returns the time of the latest response by the server's clock, rounded down to a second; null if it is unknown. */
  respondedAt(): number | null;
  /** Returns an object, or null if it does not exist. */
  get(path: string, options?: KubeRequestOptions): Promise<Json | null>;
  /** Returns a plain-text response, such as a log. */
  text(path: string, options?: KubeRequestOptions & { readonly limitBytes?: number }): Promise<string>;
  /** Returns all pages of a collection, starting over if the list expires. Each object has its `apiVersion` and `kind`. */
  list(path: string, options?: KubeListOptions): Promise<ObjectList>;
  /** Yields one page at a time, so that memory does not grow with the collection. If the list restarts, objects repeat. */
  pages(path: string, options?: KubeListOptions): AsyncIterable<readonly Json[]>;
  /** Yields the changes of a collection until the server ends the watch. The timeout applies only to its start. */
  watch(path: string, options: KubeWatchOptions): AsyncIterable<WatchEvent>;
  /** Creates an object in the collection at `path`. */
  create(path: string, object: Json, options?: KubeWriteOptions): Promise<Json>;
  replace(path: string, object: Json, options?: KubeWriteOptions): Promise<Json>;
  /** Applies a JSON merge patch (RFC 7386), or a JSON patch (RFC 6902) if `change` is an array. */
  patch(path: string, change: Json | readonly Json[], options?: KubeWriteOptions): Promise<Json>;
  /** Deletes an object. Returns false if it did not exist. */
  remove(
    path: string,
    options?: KubeRequestOptions & { readonly resourceVersion?: string; readonly graceSeconds?: number },
  ): Promise<boolean>;
  /** Checks whether the client is authorized to perform an action. */
  isAllowed(access: Access, options?: KubeRequestOptions): Promise<boolean>;
  /**
   * Connects to a port in a pod, including its loopback interface. If nothing listens, the stream fails after it is returned. The
   * peer notices `destroy()`, but not `end()`.
   */
  connect(
    pod: { readonly namespace: string; readonly name: string; readonly port: number },
    signal: AbortSignal,
  ): Promise<Duplex>;
  /** Closes the connections. The next request reconnects. */
  close(): void;
}

/** Returns the HTTP status with which the API server rejected a request; null for any other error. */
export function refusalStatus(error: unknown): number | null {
  return isAppError(error, "api-refused") ? error.params.status : null;
}
