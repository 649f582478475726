// The journalled writer of API objects, with a real API server and a state directory in memory.
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { readPointer } from "../../src/core/codec/json-fields.ts";
import type { ObjectRef } from "../../src/core/model/cluster/api-object.ts";
import type { Json } from "../../src/core/model/untrusted-json.ts";
import type { KubeClient } from "../../src/drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { openClusterApi } from "../../src/drivers/kubernetes/cluster-api.ts";
import { collectionPath, objectPath } from "../../src/drivers/kubernetes/objects.ts";
import { systemTimer } from "../../src/drivers/system/system-timer.ts";
import { openJournal } from "../../src/engine/journal/journal.ts";
import { withLock } from "../../src/engine/lock/with-lock.ts";
import { createContext } from "../../src/engine/run/run-context.ts";
import { type ObjectEdit, writeObjects } from "../../src/engine/steps/api/write-objects.ts";
import type { RealApiServer } from "../support/api-server.ts";
import { base64, MemoryRepair } from "../support/memory-repair.ts";
import { MemoryWorld, type ProcessOptions } from "../support/memory-world.ts";
import { needs } from "../support/prerequisites.ts";
import type { SharedApiServer } from "../support/shared-api-server.ts";

const namespace = "writer";
const made = {} as { server: RealApiServer; kube: KubeClient };
const [run, plan] = ["20270101T000000Z-000000", new MemoryRepair().plan()];
const [token, old] = ["/data/token", base64("the old token")];

async function createSecret(name: string, content: Json = {}): Promise<ObjectRef> {
  const ref = { group: "", version: "v1", resource: "secrets", namespace, name };
  await made.kube.create(collectionPath(ref), { metadata: { name }, data: { token: old }, ...content });
  return ref;
}

async function read(object: ObjectRef, pointer: string): Promise<string | null> {
  return readPointer((await made.kube.get(objectPath(object)))!, pointer);
}

async function edit(
  step: string,
  object: ObjectRef,
  pointer: string,
  value: string | null,
): Promise<ObjectEdit> {
  const resourceVersion = (await read(object, "/metadata/resourceVersion"))!;
  return {
    step,
    object,
    resourceVersion,
    fields: [{ pointer, old: await read(object, pointer), new: value }],
  };
}

/** Writes the edits in a new process that continues the world's run. */
function write(world: MemoryWorld, edits: readonly ObjectEdit[], options: ProcessOptions = {}) {
  const { ports } = world.spawn(options);
  const api = openClusterApi(made.kube, { ...ports, timer: systemTimer, kubectl: [] });
  return withLock(ports, { what: "resume", breakLock: true, emit: () => {} }, async (lock) => {
    const journal = await openJournal(ports, run, lock);
    const actor = ports.processes.self();
    if (journal.view() === null)
      await journal.append({ type: "run-started", run, planDigest: "", actor, ticket: null, reason: null });
    const context = createContext({ ...ports, api }, {}, { plan, run, lock, journal });
    const results = await writeObjects(
      { ...context, nodes: new Map(edits.map(({ step }) => [step, "m1"])) },
      edits,
    );
    return { outcomes: results.map(({ outcome }) => outcome), view: journal.view()! };
  });
}

/** Returns the patches by file name, oldest first. */
function readBackups({ state }: MemoryWorld): ReadonlyMap<string, readonly Json[]> {
  const files = [...state].filter(([name]) => name.includes("/before/m1/"));
  return new Map(
    files.map(([name, bytes]) => [
      name.split("/").at(-1)!,
      JSON.parse(Buffer.from(bytes).toString()) as Json[],
    ]),
  );
}

export function describeWriteObjects(shared: SharedApiServer): void {
  describe("the writer of API objects", needs("api-server"), () => {
    beforeAll(async () => {
      made.server = await shared.claim(namespace);
      made.kube = await openKubeClient({
        environment: {},
        context: null,
        kubeconfig: made.server.kubeconfig,
      });
    });

    afterAll(() => made.kube.close());

    it("journals a whole batch before its first write, and reports each outcome", async () => {
      const refs = [
        await createSecret("immutable", { immutable: true }),
        await createSecret("changed"),
        await createSecret("plain"),
      ];
      const edits = await Promise.all(refs.map((ref) => edit(ref.name, ref, token, null)));
      await made.kube.patch(objectPath(refs[1]!), { data: { token: null } });
      const world = new MemoryWorld();
      const readJournal = () => Buffer.from(world.state.get(`runs/${run}/journal.jsonl`)!).toString();
      const intents: number[] = [];

      const { outcomes, view } = await write(world, edits, {
        onHit: (point) => {
          if (point === "object.before-write") intents.push(readJournal().split('"intent"').length - 1);
        },
      });

      expect(outcomes).toEqual(["denied", "conflict", "written"]);
      expect(intents).toEqual([3, 3, 3]);
      expect(refs.map(({ name }) => view.steps.get(name)?.effect !== null)).toEqual([false, false, true]);
      expect(await read(refs[2]!, token)).toBeNull();
      expect(readJournal()).not.toContain(old);
    });

    it("keeps a backup of every value that it replaces, also in a resumed run", async () => {
      const [world, ref] = [new MemoryWorld(), await createSecret("repeated")];
      await write(world, [{ ...(await edit("a", ref, token, base64("1"))), resourceVersion: "1" }]);
      await write(world, [await edit("a", ref, token, base64("1"))]);
      await write(world, [await edit("b", ref, token, base64("2"))]);
      await write(world, [await edit("b", ref, token, base64("3"))]);

      const restored = [];
      for (const [file, patch] of [...readBackups(world)].toReversed())
        restored.push([file, readPointer(await made.kube.patch(objectPath(ref), patch), token)]);
      expect(restored).toEqual([
        ["patch-3.json", base64("2")],
        ["patch-2.json", base64("1")],
        ["patch.json", old],
      ]);
    });

    it("adds and removes annotations, whether or not the object has any", async () => {
      const ref = { group: "", version: "v1", resource: "namespaces", namespace: null, name: namespace };
      const [world, first, second] = [
        new MemoryWorld(),
        "/metadata/annotations/a~1b",
        "/metadata/annotations/c",
      ];
      await write(world, [await edit("a", ref, first, "1")]);
      await write(world, [await edit("b", ref, second, "2")]);
      expect([await read(ref, first), await read(ref, second)]).toEqual(["1", "2"]);
      await write(world, [await edit("c", ref, first, null)]);
      expect([await read(ref, first), await read(ref, second)]).toEqual([null, "2"]);
    });

    it("replaces an element of an array instead of inserting one", async () => {
      const ref = await createSecret("array", { metadata: { name: "array", finalizers: ["example.com/a"] } });
      await write(new MemoryWorld(), [await edit("a", ref, "/metadata/finalizers/0", "example.com/b")]);
      expect(await made.kube.get(objectPath(ref))).toMatchObject({
        metadata: { finalizers: ["example.com/b"] },
      });
    });

    it("writes nothing after it has lost the lock", async () => {
      const [world, ref] = [new MemoryWorld(), await createSecret("fenced")];
      const writing = write(world, [await edit("a", ref, token, null)], {
        onHit: async (point) => {
          if (point === "object.before-write") await write(world, []);
        },
      });
      await expect(writing).rejects.toMatchObject({ code: "lock-lost" });
      expect(await read(ref, token)).toBe(old);
    });
  });
}
