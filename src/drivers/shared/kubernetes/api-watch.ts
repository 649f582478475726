// What changes in a collection, across the ends of connections and restarts of the server.
import type { IncomingMessage } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { isAppError } from "../../../core/model/errors.ts";
import { jsonIn, objectOf, textOf } from "../../../core/model/foreign-json.ts";
import type { ApiConnection } from "./api-connection.ts";
import { selectorsOf } from "./api-list.ts";
import type { Listing, ObjectList, WatchEvent } from "./client.ts";

export interface Watching {
  readonly api: ApiConnection;
  readonly path: string;
  readonly list: () => Promise<ObjectList>;
  readonly options: Listing & { readonly resourceVersion: string; readonly signal: AbortSignal };
}

/** The server ends each connection after that time; one that is silent for longer is dead. */
const connectionSeconds = 240;
const graceMs = 30_000;
/** For how long a server that was there before may be away: an API server's restart. */
const patienceMs = 120_000;
const pauseMs = 1000;

export async function* watchObjects(watching: Watching): AsyncGenerator<WatchEvent> {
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
        version = textOf(objectOf(event.object["metadata"])["resourceVersion"]) || version;
      }
      heardAt = performance.now();
      if (heardAt - openedAt < pauseMs) await pause(signal);
    } catch (error) {
      // The signal ends the iteration, whatever it meets.
      if (isAborted(signal)) return;
      if (isAppError(error, "api-refused") && error.params.status === 410) version = null;
      else if (heardAt !== null && isAway(error) && performance.now() - heardAt < patienceMs)
        await pause(signal);
      else throw error;
    }
  }
}

function openStream({ api, path, options }: Watching, version: string): Promise<IncomingMessage> {
  const query = {
    ...selectorsOf(options),
    watch: "true",
    allowWatchBookmarks: "true",
    resourceVersion: version,
    timeoutSeconds: String(connectionSeconds),
  };
  const end = AbortSignal.timeout(connectionSeconds * 1000 + graceMs);
  const signal = AbortSignal.any([options.signal, end]);
  return api.open({ verb: "watch", path, query }, { ...options, signal });
}

/** Ends with the connection, however that ends: what was missed comes with the next one. @throws AppError `api-refused` */
async function* eventsOf(stream: IncomingMessage, { api, path }: Watching): AsyncGenerator<WatchEvent> {
  for await (const line of linesOf(stream)) {
    const event = objectOf(jsonIn(line));
    const object = objectOf(event["object"]);
    const type = textOf(event["type"]);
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

/** Restarting: it does not listen yet, or has not begun to serve. */
function isAway(error: unknown): boolean {
  return (
    isAppError(error, "endpoint-unreachable") ||
    (isAppError(error, "api-refused") && error.params.status >= 500)
  );
}

/** Asked by a function, since the compiler takes what it saw before an `await` for lasting. */
function isAborted(signal: AbortSignal): boolean {
  return signal.aborted;
}

/** Ends with the signal, too. */
async function pause(signal: AbortSignal): Promise<void> {
  await sleep(pauseMs, undefined, { signal }).catch(() => {});
}
