// A state directory stored in Secrets: the operations that runs and locks need, from concurrent processes.
import { describe, expect, it } from "vitest";
import { openKubeStateDirectory } from "../../../src/drivers/kubernetes/state-directory.ts";
import type { StateDirectory } from "../../../src/engine/ports/state.ts";
import { bytesOf } from "../../contract/store-contract.ts";
import { type MemoryCluster, memoryCluster } from "../../support/memory-cluster.ts";

const open = ({ client }: MemoryCluster, directory = ""): StateDirectory =>
  openKubeStateDirectory({ client, namespace: "shop", name: "perennial-shop", folder: directory });
const attributes = { mode: 0o600, uid: 0, gid: 0, mtimeMs: 0, xattrs: {} };
const image = "runs/20261122T160000Z-3f9a1c/before/shop/shop/secrets/certs/tls.key";

async function textAt(state: StateDirectory, file: string): Promise<string | null> {
  const bytes = await state.read(file);
  return bytes && Buffer.from(bytes).toString();
}

describe("a state directory in a cluster", () => {
  it("creates nothing on read", async () => {
    const cluster = memoryCluster();
    const state = open(cluster);
    expect([await state.read("a"), await state.list("runs")]).toEqual([null, []]);
    await state.remove("runs/r1");
    expect(cluster.objects.size).toBe(0);
  });

  it("lets only one of many processes create a file", async () => {
    const cluster = memoryCluster();
    const tries = Array.from({ length: 8 }, (_, index) =>
      open(cluster).create("lock/00000001", bytesOf(`holder ${index}`)),
    );
    const created = (await Promise.all(tries)).flatMap((isCreated, index) => (isCreated ? [index] : []));
    expect(created).toHaveLength(1);
    expect(await textAt(open(cluster), "lock/00000001")).toBe(`holder ${created[0]}`);
  });

  it("loses no concurrent appends from two processes", async () => {
    const cluster = memoryCluster();
    const [one, two] = [open(cluster), open(cluster)];
    const lines = Array.from({ length: 10 }, (_, index) => `${index}\n`);
    for (const line of lines)
      await Promise.all([
        one.append("runs/r1/journal.jsonl", bytesOf(`one ${line}`)),
        two.append("runs/r1/journal.jsonl", bytesOf(`two ${line}`)),
      ]);
    const text = (await textAt(open(cluster), "runs/r1/journal.jsonl")) ?? "";
    const wanted = lines.flatMap((line) => [`one ${line}`, `two ${line}`]);
    expect(text.split(/(?<=\n)/).toSorted()).toEqual(wanted.toSorted());
  });

  it("stores old keys in a separate Secret, and removes a run with all its data", async () => {
    const cluster = memoryCluster();
    const state = open(cluster);
    await Promise.all([
      state.keep(image, bytesOf("key"), attributes),
      state.keep(`${image}~ é%`, bytesOf("odd"), attributes),
      state.create("runs/20261122T160000Z-3f9a1c/plan.json", bytesOf("{}")),
    ]);
    const secrets = [...cluster.objects.keys()]
      .map((path) => path.slice(path.lastIndexOf("/") + 1))
      .toSorted();
    expect(secrets).toEqual(["perennial-shop-before", "perennial-shop-runs"]);
    expect([await textAt(state, image), await textAt(state, `${image}~ é%`)]).toEqual(["key", "odd"]);
    expect(await state.list("runs")).toEqual(["20261122T160000Z-3f9a1c"]);
    expect(await state.list("runs/20261122T160000Z-3f9a1c")).toEqual(["before", "plan.json"]);
    await state.remove("runs/20261122T160000Z-3f9a1c");
    expect([await state.list("runs"), await state.read(image)]).toEqual([[], null]);
  });

  it("compresses plans and journals to fit the 1 MiB Secret limit, and still reads uncompressed ones", async () => {
    const cluster = memoryCluster();
    const state = open(cluster);
    const line = `${JSON.stringify({ kind: "intent", object: "file:m1/etc/kubernetes/pki/apiserver.crt" })}\n`;
    const runs = "/api/v1/namespaces/shop/secrets/perennial-shop-runs";
    await state.append("runs/r1/journal.jsonl", bytesOf(line.repeat(400)));
    await state.append("runs/r1/journal.jsonl", bytesOf(line));
    expect(await textAt(state, "runs/r1/journal.jsonl")).toBe(line.repeat(401));
    expect(JSON.stringify(cluster.objects.get(runs)).length).toBeLessThan(line.length * 40);
    const plain = Buffer.from("{}\n").toString("base64");
    await cluster.client.patch(runs, { data: { "runs__r0__plan.json": plain } });
    expect(await textAt(open(cluster), "runs/r0/plan.json")).toBe("{}\n");
  });

  it("sends one request for concurrent reads", async () => {
    const cluster = memoryCluster();
    await open(cluster).append("runs/r1/journal.jsonl", bytesOf("1\n"));
    const state = open(cluster);
    cluster.asked.length = 0;
    const files = ["runs/r1/journal.jsonl", "runs/r1/plan.json", "runs/r2/plan.json"];
    expect(await Promise.all(files.map((file) => textAt(state, file)))).toEqual(["1\n", null, null]);
    expect(cluster.asked).toEqual(["GET /api/v1/namespaces/shop/secrets/perennial-shop-runs"]);
  });

  it("replaces an existing file, and stays within its own directory", async () => {
    const cluster = memoryCluster();
    const state = open(cluster, "clusters/prod");
    await state.create("lock/1", bytesOf("old"));
    await state.replace("lock/1", bytesOf("new"));
    expect([await textAt(state, "lock/1"), await state.list("lock")]).toEqual(["new", ["1"]]);
    expect(await open(cluster).list("")).toEqual(["clusters"]);
    await expect((async () => state.read("../x"))()).rejects.toThrow(TypeError);
  });
});
