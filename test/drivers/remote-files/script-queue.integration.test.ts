// Requests from one event-loop turn are batched into one script. Input reaches the right task, and truncated output
// is rejected.
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeEach, describe, expect, it } from "vitest";
import { fileAddress } from "../../../src/core/model/address.ts";
import { openRemoteFileStore } from "../../../src/drivers/ssh/files/store.ts";
import { parseScriptResponses } from "../../../src/drivers/ssh/parse-responses.ts";
import { failure, sha256, staging } from "../../contract/store-contract.ts";
import { describeShells, openLocalShell, type ShellName } from "../../support/local-shell.ts";
import { needs } from "../../support/prerequisites.ts";
import { useDisk } from "../../support/use-disk.ts";
import { makeTree } from "../store/files-support.ts";

useDisk();

const shells: readonly ShellName[] = ["dash", "bash", "busybox"];
const key = (index: number): Uint8Array =>
  Uint8Array.from({ length: index * 700 }, (_, at) => (at * index) & 0xff);
const addressOf = (index: number) => fileAddress("m1", `/etc/kubernetes/pki/${index}.key`);

describeShells(shells, "a store behind %s", (shell) => {
  const host = openLocalShell({ shell });
  afterAll(() => host.close());
  let root: string;
  beforeEach(() => {
    root = makeTree();
  });
  afterEach(() => rmSync(root, { recursive: true }));

  it("reads forty files, stages twelve and commits them with one script each, without mixing up contents", async () => {
    const store = openRemoteFileStore({ host, root, node: "m1" });
    mkdirSync(join(root, "etc/kubernetes/pki/3.key"));
    const before = host.scripts.length;
    const reads = await Promise.allSettled(
      Array.from({ length: 40 }, async (_, index) => store.read(addressOf(index))),
    );
    expect(host.scripts.length - before).toBe(1);
    expect(reads.map(({ status }) => status).filter((status) => status === "rejected")).toHaveLength(1);
    const stages = await Promise.allSettled(
      Array.from({ length: 12 }, (_, index) => store.stage(addressOf(index), key(index), staging("absent"))),
    );
    expect(host.scripts.length - before).toBe(2);
    for (const [index, end] of stages.entries()) {
      if (index === 3) expect(end).toMatchObject({ reason: { code: "store-not-regular" } });
      else if (end.status === "rejected") throw end.reason;
      else expect(readFileSync(join(root, end.value.temporary)).equals(key(index))).toBe(true);
    }
    const staged = stages.flatMap((end) => (end.status === "fulfilled" ? [end.value] : []));
    const report = await store.commitAll?.([staged.slice(0, 2), staged.slice(2)], {
      fence: () => Promise.resolve(),
    });
    expect(report).toEqual({ committed: staged, failure: null });
    expect(host.scripts.length - before).toBe(3);
    expect(host.scripts.join("")).not.toContain(Buffer.from(key(5)).toString("latin1").slice(0, 200));
  });
});

describe("files that are read in one batch", () => {
  let root: string;
  beforeEach(() => {
    root = makeTree();
    for (let index = 1; index < 5; index++) writeFileSync(join(root, addressOf(index).path), key(index));
  });
  afterEach(() => rmSync(root, { recursive: true }));

  /** Reads four files and a missing one, with labels. `meanwhile` runs right after the contents are first read. */
  async function readAll(meanwhile: string) {
    const once = `cat() { command cat "$@"; [ -e ${root}/once ] || { : >${root}/once; ${meanwhile}; }; }`;
    const host = openLocalShell({ tamper: (script, input) => [`${once}\n${script}`, input] });
    try {
      const store = openRemoteFileStore({ host, root, node: "m1" });
      const seen = await Promise.all(
        [1, 2, 3, 4, 9].map((index) => store.read(addressOf(index), { labels: true })),
      );
      const alone = [];
      for (const index of [1, 2, 3, 4, 9]) alone.push(await store.read(addressOf(index), { labels: true }));
      return { seen, alone };
    } finally {
      await host.close();
    }
  }

  it(
    "have the same extended attributes as when read individually",
    needs("extended-attributes"),
    async () => {
      execFileSync("setfattr", ["-n", "user.note", "-v", "x", join(root, addressOf(3).path)]);
      const { seen, alone } = await readAll(":");
      expect(seen).toEqual(alone);
    },
  );

  it("have the same results as when read individually", async () => {
    const { seen, alone } = await readAll(":");
    expect(seen.map((one) => one.state === "present" && one.sha256)).toEqual([
      ...[1, 2, 3, 4].map((index) => sha256(key(index))),
      false,
    ]);
    expect(seen).toEqual(alone);
  });

  it.each([
    ["changed", (file: string) => `echo more >>${file}`],
    ["replaced", (file: string) => `cp ${file} ${file}.new; mv ${file}.new ${file}`],
    ["removed", (file: string) => `rm ${file}`],
  ])("are read again individually if one is %s meanwhile", async (_, change) => {
    const file = join(root, addressOf(2).path);
    const { seen } = await readAll(change(file));
    const now = existsSync(file) ? sha256(readFileSync(file)) : false;
    expect(seen.map((one) => one.state === "present" && one.sha256)).toEqual([
      sha256(key(1)),
      now,
      ...[3, 4].map((index) => sha256(key(index))),
      false,
    ]);
  });
});

describe("a host that disconnects", () => {
  let root: string;
  const address = addressOf(1);
  const old = "old\n".repeat(200);
  beforeEach(() => {
    root = makeTree();
    writeFileSync(join(root, address.path), old, { mode: 0o600 });
  });
  afterEach(() => rmSync(root, { recursive: true }));

  it("at any point of the input: nothing is staged, and the live file is intact", async () => {
    const bytes = key(7);
    const cut = { at: 0 };
    const host = openLocalShell({ tamper: (script, input) => [script, input.subarray(0, cut.at)] });
    const store = openRemoteFileStore({ host, root, node: "m1" });
    try {
      for (cut.at = 0; cut.at < bytes.length; cut.at += 1024) {
        const error = await failure(store.stage(address, bytes, staging(sha256(old))));
        expect(error).toEqual({
          code: "store-mismatch",
          params: {
            address: "file:m1:/etc/kubernetes/pki/1.key",
            expected: sha256(bytes),
            found: sha256(bytes.subarray(0, cut.at)),
          },
        });
        expect(readFileSync(join(root, address.path), "utf8")).toBe(old);
      }
    } finally {
      await host.close();
    }
  });

  it("at any byte of the output: the request fails and never returns wrong data", async () => {
    const shell = openLocalShell();
    const recorded: Uint8Array[] = [];
    const recording = openRemoteFileStore({
      host: {
        ...shell,
        sh: async (script, options) => {
          const result = await shell.sh(script, options);
          recorded.push(result.stdout);
          return result;
        },
      },
      root,
      node: "m1",
    });
    try {
      await recording.read(address);
      const [whole = new Uint8Array()] = recorded;
      expect(parseScriptResponses(whole).get(0)?.[0]).toBe("present");
      for (let at = 0; at < whole.length; at++)
        expect(parseScriptResponses(whole.subarray(0, at)).size).toBe(0);
      const store = openRemoteFileStore({
        host: { ...shell, sh: async () => ({ code: 0, stdout: whole.subarray(0, 300), stderr: "" }) },
        root,
        node: "m1",
      });
      expect(await failure(store.read(address))).toMatchObject({
        code: "store-unreadable",
        params: { reason: "no-answer" },
      });
    } finally {
      await shell.close();
    }
  });

  it("permanently: every request in the batch fails, and the next batch tries again", async () => {
    const shell = openLocalShell();
    const lost = new Error("lost");
    const state = { isLost: true };
    const host = {
      ...shell,
      sh: (...args: Parameters<typeof shell.sh>) => (state.isLost ? Promise.reject(lost) : shell.sh(...args)),
    };
    const store = openRemoteFileStore({ host, root, node: "m1" });
    try {
      const ends = await Promise.allSettled([store.read(address), store.list(fileAddress("m1", "/etc"))]);
      expect(ends.map((end) => end.status === "rejected" && end.reason)).toEqual([lost, lost]);
      state.isLost = false;
      expect(await store.list(fileAddress("m1", "/etc"))).toEqual(["kubernetes"]);
    } finally {
      await shell.close();
    }
  });
});
