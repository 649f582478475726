// The API of a cluster, as drivers ask it. Objects are JSON of others: who reads a field looks whether it is there.
import type { Duplex } from "node:stream";
import type { Json } from "../../../core/model/foreign-json.ts";

export interface Asking {
  readonly signal?: AbortSignal;
  /** For the whole answer, or one page of a list; default 10 s. */
  readonly deadlineMs?: number;
}

export interface Listing extends Asking {
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
  /** Objects of one page; default 250. */
  readonly pageSize?: number;
  /** The Accept header; default JSON. */
  readonly accept?: string;
}

export interface Writing extends Asking {
  /** The server goes through everything but the writing. */
  readonly dryRun?: true;
}

export interface ObjectList {
  readonly items: readonly Json[];
  /** Where a watch goes on. */
  readonly resourceVersion: string;
}

export interface WatchEvent {
  readonly type: "ADDED" | "MODIFIED" | "DELETED" | "BOOKMARK";
  readonly object: Json;
}

/** An action as SelfSubjectAccessReview takes it. */
export interface Access {
  readonly verb: string;
  /** Empty for the core group. */
  readonly group: string;
  /** `pods`, `pods/portforward` */
  readonly resource: string;
  readonly namespace: string;
  readonly name?: string;
}

/**
 * Paths are the API's own, with a query where one is wanted: `/api/v1/namespaces/shop/pods/web/log?tailLines=50`. Each call has a deadline; 429 and 503 with Retry-After are asked again
 * within it.
 * @throws AppError `endpoint-unreachable`, `api-refused` for every status that has no value of its own below, `api-answer-too-large`,
 * `kubeconfig-unusable` for credentials that cannot be had; the signal's reason
 */
export interface KubeClient {
  /** `https://10.0.0.1:6443`, for messages. */
  readonly server: string;
  /** null inside a pod. */
  readonly context: string | null;
  /** Of the context or the pod. */
  readonly namespace: string;
  /** null when it is not there. */
  get(path: string, options?: Asking): Promise<Json | null>;
  /** Text, as of a log. */
  text(path: string, options?: Asking & { readonly limitBytes?: number }): Promise<string>;
  /** Every page; what changes meanwhile is listed anew. Each object has its `apiVersion` and `kind`. */
  list(path: string, options?: Listing): Promise<ObjectList>;
  /** One page at a time, so that memory does not grow with the collection. If the list has to start again, objects come twice. */
  pages(path: string, options?: Listing): AsyncIterable<readonly Json[]>;
  /** `path` is the collection. */
  create(path: string, object: Json, options?: Writing): Promise<Json>;
  replace(path: string, object: Json, options?: Writing): Promise<Json>;
  /** A JSON merge patch (RFC 7386), or the operations of a JSON patch (RFC 6902). */
  patch(path: string, change: Json | readonly Json[], options?: Writing): Promise<Json>;
  /** False when it was not there. */
  remove(
    path: string,
    options?: Asking & { readonly resourceVersion?: string; readonly graceSeconds?: number },
  ): Promise<boolean>;
  /**
   * Ends with the signal, without an error. A version that is too old (410) is a list anew, told as ADDED. A server that restarts is waited for,
   * two minutes at most.
   */
  watch(
    path: string,
    options: Listing & { readonly resourceVersion: string; readonly signal: AbortSignal },
  ): AsyncIterable<WatchEvent>;
  /** Whether the caller may do that. */
  may(access: Access, options?: Asking): Promise<boolean>;
  /**
   * A connection to a port inside a pod, its loopback included. Where nothing listens the stream fails after it was given. The other side does not
   * hear of `end()`, but of `destroy()`.
   */
  connect(
    pod: { readonly namespace: string; readonly name: string; readonly port: number },
    signal: AbortSignal,
  ): Promise<Duplex>;
  /** Ends the connections; the next question begins another. */
  close(): void;
}
