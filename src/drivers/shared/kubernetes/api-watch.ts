// Watches an API collection, continuing across closed connections and server restarts.
import type { IncomingMessage } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { isAppError } from "../../../core/model/errors.ts";
import { tryParseJsonBytes, objectOrEmpty, stringOrEmpty } from "../../../core/model/untrusted-json.ts";
import type { ApiConnection } from "./api-connection.ts";
import { selectorQuery } from "./api-list.ts";
import type { KubeListOptions, ObjectList, WatchEvent } from "./client.ts";

export interface WatchRequest {
  readonly api: ApiConnection;
  readonly path: string;
  readonly list: () => Promise<ObjectList>;
  readonly options: KubeListOptions & { readonly resourceVersion: string; readonly signal: AbortSignal };
}

/** The server closes each watch after this time. A connection that stays open much longer is dead. */
const connectionSeconds = 240;
const graceMs = 30_000;
/** How long to keep retrying a server that responded before. Long enough for an API server restart. */
const patienceMs = 120_000;
const pauseMs = 1000;

export async function* watchObjects(watching: WatchRequest): AsyncGenerator<WatchEvent> {
  const { signal } = watching.options;
  let version: string | null = watching.options.resourceVersion;
  let heardAt: number | null = null;
  while (!signal.aborted) {
    try {
      if (version === null) {
        const listed = await watching.list();
        for (const object of listed.items) yield { type: "ADDED", object };
        version = listed.resourceVersion;
      }
      const stream = await openStream(watching, version);
      const openedAt = performance.now();
      heardAt = openedAt;
      for await (const event of eventsOf(stream, watching)) {
        yield event;
        version = stringOrEmpty(objectOrEmpty(event.object["metadata"])["resourceVersion"]) || version;
      }
      heardAt = performance.now();
      if (heardAt - openedAt < pauseMs) await pause(signal);
    } catch (error) {
      // An abort ends the iteration, whatever the error is.
      if (isAborted(signal)) return;
      if (isAppError(error, "api-refused") && error.params.status === 410) version = null;
      else if (heardAt !== null && isAway(error) && performance.now() - heardAt < patienceMs)
        await pause(signal);
      else throw error;
    }
  }
}

function openStream({ api, path, options }: WatchRequest, version: string): Promise<IncomingMessage> {
  const query = {
    ...selectorQuery(options),
    watch: "true",
    allowWatchBookmarks: "true",
    resourceVersion: version,
    timeoutSeconds: String(connectionSeconds),
  };
  const end = AbortSignal.timeout(connectionSeconds * 1000 + graceMs);
  const signal = AbortSignal.any([options.signal, end]);
  return api.open({ verb: "watch", path, query }, { ...options, signal });
}

/** Yields events until the connection ends for any reason. The next one delivers missed events. @throws AppError `api-refused` */
async function* eventsOf(stream: IncomingMessage, { api, path }: WatchRequest): AsyncGenerator<WatchEvent> {
  for await (const line of linesOf(stream)) {
    const event = objectOrEmpty(tryParseJsonBytes(line));
    const object = objectOrEmpty(event["object"]);
    const type = stringOrEmpty(event["type"]);
    if (isKnown(type)) yield { type, object };
    else {
      const body = Buffer.from(JSON.stringify(object));
      throw api.refusal({ verb: "watch", path }, { status: Number(object["code"] ?? 0), body });
    }
  }
}

const types = ["ADDED", "MODIFIED", "DELETED", "BOOKMARK"] as const satisfies readonly WatchEvent["type"][];

function isKnown(type: string): type is WatchEvent["type"] {
  return (types as readonly string[]).includes(type);
}

async function* linesOf(stream: IncomingMessage): AsyncGenerator<Buffer> {
  let rest: Buffer[] = [];
  const chunks = stream[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
  try {
    for (;;) {
      const next = await chunks.next().catch(() => null);
      if (next === null || next.done === true) return;
      let start = 0;
      for (let end = next.value.indexOf(10); end !== -1; end = next.value.indexOf(10, start)) {
        yield Buffer.concat([...rest, next.value.subarray(start, end)]);
        rest = [];
        start = end + 1;
      }
      rest.push(next.value.subarray(start));
    }
  } finally {
    stream.destroy();
  }
}

/** Returns true for errors of a restarting server, which is not listening or not serving yet. */
function isAway(error: unknown): boolean {
  return (
    isAppError(error, "endpoint-unreachable") ||
    (isAppError(error, "api-refused") && error.params.status >= 500)
  );
}

/** A function, because TypeScript would keep its narrowing of `signal.aborted` across an `await`. */
function isAborted(signal: AbortSignal): boolean {
  return signal.aborted;
}

/** Sleeps briefly, or until the signal is aborted. */
async function pause(signal: AbortSignal): Promise<void> {
  await sleep(pauseMs, undefined, { signal }).catch(() => {});
}
