// The event stream: missed events, other replicas and slow clients.
import { expect, it, onTestFinished } from "vitest";
import { startEvents } from "../../../src/daemon/http/events.ts";
import type { Service } from "../../../src/daemon/service.ts";

const bindings = [{ role: "viewer", selector: [] }] as const;

function start(options: Parameters<typeof startEvents>[1] = {}) {
  let listener: Parameters<Service["follow"]>[0];
  const follow: Service["follow"] = (given) => {
    listener = given;
    return () => {};
  };
  const events = startEvents({ follow, labels: () => ({}) }, { maxStored: 100, ...options });
  onTestFinished(events.close);
  return {
    close: events.close,
    emit: (...ids: string[]) => ids.forEach((id) => listener({ kind: "cluster", id }, id)),
    open: (lastId?: string) => events.open({ lastId, bindings, reauthenticate: async () => bindings }),
  };
}

const readAll = (stream: ReadableStream<Uint8Array>): Promise<string> => new Response(stream).text();
const listChanges = (text: string): string[] =>
  [...text.matchAll(/"kind":"(\w+)","id":"(\w*)"/g)].map(([, kind, id]) => id || kind!);

async function getPosition(stream: ReadableStream<Uint8Array>): Promise<string> {
  const { value } = await stream.getReader().read();
  return /^id: (.+)$/m.exec(Buffer.from(value!).toString())![1]!;
}

it("replays missed events, or requests a reload if they are no longer stored", async () => {
  const { open, emit, close } = start({ maxStored: 2 });
  const positions: string[] = [];
  for (const id of ["a", "b", "c", "d"]) {
    emit(id);
    positions.push(await getPosition(open()));
  }
  const streams = [...positions, "nonsense"].map((lastId) => open(lastId));
  close();
  expect((await Promise.all(streams.map(readAll))).map(listChanges)).toEqual([
    ["all"],
    ["c", "d"],
    ["d"],
    [],
    ["all"],
  ]);
});

it("requests a reload if the last event came from another replica, even in the same millisecond", async () => {
  const [first, second] = [
    start({ now: () => 1, random: () => 0.2 }),
    start({ now: () => 1, random: () => 0.7 }),
  ];
  first.emit("a");
  second.emit("b", "c");
  const stream = second.open(await getPosition(first.open()));
  second.close();
  expect(listChanges(await readAll(stream))).toEqual(["all"]);
});

it("keeps the order of events when the clock is set back", async () => {
  let time = 1_000;
  const { open, emit, close } = start({ now: () => (time -= 100) });
  emit("a");
  const position = await getPosition(open());
  emit("b", "c");
  const stream = open(position);
  close();
  expect(listChanges(await readAll(stream))).toEqual(["b", "c"]);
});

it("disconnects a client that does not read, and keeps the others", async () => {
  const { open, emit } = start();
  const [idle, reader] = [open(), open().getReader()];
  for (let count = 0; count < 300; count++) {
    emit(String(count));
    expect((await reader.read()).done).toBe(false);
  }
  expect(listChanges(await readAll(idle))).toHaveLength(255);
});
