// The routes that read clusters, plans, runs and the history. Each returns only what the caller may see.
import * as v from "valibot";
import type { Service } from "../../service.ts";
import type { HistoryQuery } from "../../store/history.ts";
import type { HistoryPage } from "../../views/documents.ts";
import { clusterViewSchema, searchHitSchema } from "../../views/schemas/cluster.ts";
import { describe, text } from "../../views/schemas/common.ts";
import { historyPageSchema } from "../../views/schemas/history.ts";
import { overviewSchema } from "../../views/schemas/overview.ts";
import { planRowSchema, planViewSchema } from "../../views/schemas/plan.ts";
import { runRowSchema, runViewSchema } from "../../views/schemas/run.ts";
import type { Access } from "../access.ts";
import type { Events } from "../events.ts";
import { defineRoute, type Route } from "../route.ts";

const read = { method: "GET", role: "viewer" } as const;

const searchQuery = v.object({ q: v.optional(text("A name, SAN, serial number or fingerprint.")) });
const historyQuery = v.object({
  before: v.optional(
    describe(v.pipe(v.string(), v.regex(/^\d{1,16}$/)), "The `before` of the previous page."),
  ),
  cluster: v.optional(text("Returns only the entries of this cluster.")),
  user: v.optional(text("Returns only the entries of this user and of the user's API tokens.")),
});

export function listDocumentRoutes(service: Service): readonly Route[] {
  return [
    defineRoute(
      { ...read, path: "/api/overview", summary: "List clusters", response: overviewSchema },
      ({ lang, filter }) => service.overview(lang, filter),
    ),
    defineRoute(
      { ...read, path: "/api/clusters/:id", summary: "Get a cluster", response: clusterViewSchema },
      ({ id, lang, filter }) => service.cluster(id, lang, filter),
    ),
    defineRoute(
      {
        ...read,
        path: "/api/search",
        summary: "Search certificates",
        query: searchQuery,
        response: v.array(searchHitSchema),
      },
      ({ query, filter }) => service.search(query.q ?? "", filter),
    ),
    defineRoute(
      { ...read, path: "/api/plans", summary: "List open plans", response: v.array(planRowSchema) },
      ({ lang, filter }) => service.plans(lang, filter),
    ),
    defineRoute(
      { ...read, path: "/api/plans/:id", summary: "Get a plan", response: planViewSchema },
      ({ id, lang, filter }) => service.plan(id, lang, filter),
    ),
    defineRoute(
      { ...read, path: "/api/runs", summary: "List runs", response: v.array(runRowSchema) },
      ({ lang, filter }) => service.runs(lang, filter),
    ),
    defineRoute(
      { ...read, path: "/api/runs/:id", summary: "Get a run", response: runViewSchema },
      ({ id, lang, filter }) => service.run(id, lang, filter),
    ),
    defineRoute(
      {
        ...read,
        path: "/api/history",
        summary: "List history entries",
        query: historyQuery,
        response: historyPageSchema,
      },
      ({ query, lang, filter }) => service.history(toHistoryQuery(query), lang, filter),
    ),
    defineRoute(
      {
        ...read,
        path: "/api/history/export",
        summary: "Export all history entries as JSON lines",
        query: historyQuery,
        mediaType: "application/x-ndjson",
      },
      async ({ c, query, lang, filter }) => {
        const first = toHistoryQuery(query);
        // The first page is read before the response starts, so that a database outage gets its status code.
        const stream = streamHistory(await service.history(first, lang, filter), (before) =>
          service.history({ ...first, before }, lang, filter),
        );
        return c.body(stream, 200, {
          "Content-Type": "application/x-ndjson",
          "Content-Disposition": 'attachment; filename="perennial-history.jsonl"',
        });
      },
    ),
  ];
}

function toHistoryQuery({ before, cluster, user }: v.InferOutput<typeof historyQuery>): HistoryQuery {
  return {
    before: before === undefined ? null : Number(before),
    cluster: cluster?.replaceAll("\0", "") ?? null,
    user,
  };
}

function streamHistory(
  first: HistoryPage,
  readPage: (before: number) => Promise<HistoryPage>,
): ReadableStream<Uint8Array> {
  let page = first;
  return new ReadableStream({
    async pull(controller) {
      controller.enqueue(Buffer.from(page.entries.map((entry) => `${JSON.stringify(entry)}\n`).join("")));
      if (page.before === null) controller.close();
      else page = await readPage(page.before);
    },
  });
}

export function defineEventsRoute(events: Events, access: Access): Route {
  return defineRoute(
    {
      ...read,
      path: "/api/events",
      summary: "Stream changes as server-sent events",
      mediaType: "text/event-stream",
    },
    ({ c, principal }) => {
      c.header("Content-Type", "text/event-stream");
      // Otherwise nginx buffers the stream.
      c.header("X-Accel-Buffering", "no");
      if (c.req.method === "HEAD") return c.body(null);
      const reauthenticate = async () =>
        (await access.authenticate(c.req.raw.headers, c.env.from))?.bindings ?? null;
      return c.body(
        events.open({ lastId: c.req.header("last-event-id"), bindings: principal.bindings, reauthenticate }),
      );
    },
  );
}
