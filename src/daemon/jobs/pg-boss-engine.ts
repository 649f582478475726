// Shares jobs among replicas through pg-boss. If a replica stops sending heartbeats, pg-boss gives its jobs to another one.
import { setMaxListeners } from "node:events";
import type { PgBoss } from "pg-boss";
import { errorMessage } from "../../core/model/errors.ts";
import { objectOrEmpty } from "../../core/model/untrusted-json.ts";
import type { Log } from "../log.ts";
import { toConnectionString } from "../store/postgresql.ts";
import type { JobEngine, Queue, QueueOptions } from "./queue.ts";

const queueSettings = {
  // At most one waiting or active job for each key.
  policy: "exclusive",
  heartbeatSeconds: 10,
  expireInSeconds: 12 * 3600,
  retryLimit: 2,
  deleteAfterSeconds: 600,
} as const;
const pollingIntervalSeconds = 5;
/** Options of `pg`. Without them, a server that has stopped responding would block the scheduler. */
const connectionTimeouts = { connectionTimeoutMillis: 5_000, query_timeout: 60_000 };
const logEveryMs = 60_000;

/** Connects on the first `send`, and tries again on the next one if the database is unavailable. */
export function createPgBossEngine(url: string, log: Log): JobEngine {
  const closing = new AbortController();
  setMaxListeners(0, closing.signal);
  const handlers = new Set<Promise<void>>();
  let loggedAt = -Infinity;
  let started: PgBoss | null = null;

  // During an outage of the database, every worker reports an error for every poll.
  const report = (error: unknown): void => {
    if (performance.now() - loggedAt < logEveryMs) return;
    loggedAt = performance.now();
    log("warn", "job-queue-error", { error: errorMessage(objectOrEmpty(error)["message"] ?? error) });
  };

  const connect = retryOnFailure(async () => {
    const { PgBoss } = await import("pg-boss");
    const boss = new PgBoss({
      connectionString: toConnectionString(url),
      application_name: "perennial",
      schema: "perennial_jobs",
      max: 4,
      ...connectionTimeouts,
      schedule: false,
      superviseIntervalSeconds: 2,
      monitorIntervalSeconds: 2,
      maintenanceIntervalSeconds: 600,
    });
    boss.on("error", report);
    try {
      started = await boss.start();
      return boss;
    } catch (error) {
      await boss.stop({ graceful: false }).catch(() => {});
      throw error;
    }
  });

  const track = (handler: Promise<void>): Promise<void> => {
    handlers.add(handler);
    return handler.finally(() => handlers.delete(handler));
  };

  return {
    open: (name, { concurrency, handle }) => {
      const start = retryOnFailure(async () =>
        startQueue(await connect(), name, {
          concurrency,
          handle: (key, signal) => track(handle(key, AbortSignal.any([signal, closing.signal]))),
        }),
      );
      return {
        send: async (keys) => {
          if (!closing.signal.aborted) await (await start()).send(keys);
        },
      };
    },
    close: async () => {
      closing.abort();
      await Promise.allSettled(handlers);
      await started?.stop({ graceful: true, timeout: 2_000 }).catch(report);
    },
  };
}

/** Starts the workers of a queue. They poll rarely, and are woken when this replica sends a job or finishes one. */
async function startQueue(boss: PgBoss, name: string, { concurrency, handle }: QueueOptions): Promise<Queue> {
  await boss.createQueue(name, queueSettings);
  const idle = new Set<string>();
  for (let count = 0; count < concurrency; count++) {
    const id: string = await boss.work<{ key: string }>(name, { pollingIntervalSeconds }, async ([job]) => {
      if (job === undefined) return;
      idle.delete(id);
      await handle(job.data.key, job.signal).finally(() => idle.add(id));
      boss.notifyWorker(id);
    });
    idle.add(id);
  }
  return {
    send: async (keys) => {
      if (keys.length === 0) return;
      await boss.insert(
        name,
        keys.map((key) => ({ data: { key }, singletonKey: key })),
      );
      for (const id of [...idle].slice(0, keys.length)) boss.notifyWorker(id);
    },
  };
}

/** Returns a function that calls `action` once and caches its result, unless it fails. */
function retryOnFailure<T>(action: () => Promise<T>): () => Promise<T> {
  let result: Promise<T> | null = null;
  return () =>
    (result ??= action().catch((error: unknown) => {
      result = null;
      throw error;
    }));
}
