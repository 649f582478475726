// The ids of `GET /api/events` are increasing integers, as in 4b34227, so a client can store and compare them as numbers.
import { expect, it } from "vitest";
import { startFleet, startServer, startRun, type TestServer } from "../daemon/http/server.ts";

/** Returns the events that a reconnecting client receives immediately, and the position after them. */
async function connect({ client }: TestServer, lastId?: number) {
  const headers = lastId === undefined ? {} : { "last-event-id": String(lastId) };
  const { body } = await client(headers).get("/api/events");
  let text = "";
  for await (const chunk of body!.pipeThrough(new TextDecoderStream())) {
    text += chunk;
    if (/retry: \d+\nid: .+\n\n/.test(text)) break;
  }
  const events = [...text.matchAll(/^id: (.+)\ndata: (.+)$/gm)].map(([, id, data]) => ({
    id: Number(id),
    kind: (JSON.parse(data!) as { kind: string }).kind,
  }));
  return { events, position: Number(/retry: \d+\nid: (.+)/.exec(text)?.[1]) };
}

it("numbers events with increasing integers, and resumes after each of them", async () => {
  const fleet = await startFleet(1);
  const server = await startServer(fleet);
  const { position } = await connect(server);
  await startRun(fleet);
  const { events } = await connect(server, position);
  const ids = [position, ...events.map(({ id }) => id)];
  expect(events.map(({ kind }) => kind)).toContain("run");
  expect(ids.filter((id) => !Number.isSafeInteger(id))).toEqual([]);
  expect(ids).toEqual([...new Set(ids)].toSorted((a, b) => a - b));
  for (const [index, id] of ids.entries())
    expect((await connect(server, id)).events).toEqual(events.slice(index));
});

it("requests a reload with a higher id after a restart, also after an upgrade from 4b34227", async () => {
  // 4b34227 counted from its start time in ms.
  const releasedId = Date.now() + 5;
  const fleet = await startFleet(1);
  const first = await startServer(fleet);
  const { position } = await connect(first);
  await first.close();
  const second = await startServer(await fleet.restart());
  for (const lastId of [position, releasedId]) {
    const { events } = await connect(second, lastId);
    expect(events.map(({ kind }) => kind)).toEqual(["all"]);
    expect(events[0]!.id).toBeGreaterThan(lastId);
  }
});
