// Contract tests for stores. Every writable store runs them through a small harness.
import { createHash } from "node:crypto";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { StoredAddress } from "../../src/core/model/address.ts";
import { isAppError } from "../../src/core/model/errors.ts";
import type { PresentObject, StageOptions, WritableStore } from "../../src/engine/ports/store.ts";

export interface StoreHarness {
  readonly store: WritableStore;
  /** Returns the address of an object that does not exist yet. Different names give different addresses. */
  address(name: string): StoredAddress;
  /** Writes bytes directly, bypassing the store. */
  seed(address: StoredAddress, bytes: Uint8Array, mode: number): Promise<void>;
  /** Returns what an outside reader sees, or null if the object is absent. */
  peek(address: StoredAddress): Promise<Uint8Array | null>;
  /**
   * Returns everything next to the object that must be preserved (names, bytes, attributes) as one comparable
   * value.
   */
  neighbours(address: StoredAddress): Promise<unknown>;
  /** Makes the object unreadable (a directory, a denied request). */
  spoil(address: StoredAddress): Promise<void>;
  /** Starts an outside reader (another process or connection) that reads in a loop until it is stopped. */
  startReader(address: StoredAddress): Promise<{ stop(): Promise<readonly Uint8Array[]> }>;
  close(): Promise<void>;
}

export const run = "20261122T160000Z-3f9a1c";
const fence = (): Promise<void> => Promise.resolve();
const secret = "-----SECRET-BYTES-OF-A-KEY-----";

export function bytesOf(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

export function sha256(bytes: Uint8Array | string): string {
  return createHash("sha256").update(bytes).digest("hex");
}

export function staging(expected: string, more: Partial<StageOptions> = {}): StageOptions {
  return { expect: expected, attributes: { mode: 0o600 }, run, token: 7, ...more };
}

/** Returns the code and parameters of the AppError that an action fails with. */
export async function failure(action: Promise<unknown>): Promise<{ code: string; params: unknown }> {
  try {
    await action;
  } catch (error) {
    if (isAppError(error)) return { code: error.code, params: error.params };
    throw error;
  }
  throw new Error("did not fail");
}

/** How much of the contract a store runs. */
export interface ContractScope {
  /**
   * The number of attempts in tests of rare interleavings. Stores that spawn processes for every step use
   * fewer.
   */
  readonly rivals: number;
  readonly commits: number;
  /**
   * Runs only the tests that depend on the shell or its utilities, for a store that is fully tested with
   * another shell.
   */
  readonly isOfShell?: boolean;
  /** True for a store whose objects have no mode, owner or timestamps. */
  readonly hasOnlyBytes?: boolean;
}

export function describeStore(
  name: string,
  makeHarness: () => Promise<StoreHarness>,
  rounds: ContractScope = { rivals: 100, commits: 200 },
): void {
  /** Tests of our logic around the scripts, which is the same for all shells. */
  const itOnce = (title: string, test: () => Promise<void>): void => {
    if (rounds.isOfShell !== true) it(title, test);
  };
  describe(`store contract: ${name}`, () => {
    let harness: StoreHarness;
    beforeEach(async () => {
      harness = await makeHarness();
    });
    afterEach(() => harness.close());

    async function seeded(text = "old\n", mode = 0o600): Promise<StoredAddress> {
      const address = harness.address("a");
      await harness.seed(address, bytesOf(text), mode);
      return address;
    }

    async function present(address: StoredAddress): Promise<PresentObject> {
      const found = await harness.store.read(address);
      if (found.state !== "present") throw new Error("absent");
      return found;
    }

    it("1: reads an object with its bytes, revision and attributes", async () => {
      const address = await seeded("old\n", 0o640);
      const found = await present(address);
      expect(found.bytes).toEqual(bytesOf("old\n"));
      expect(found.sha256).toBe(sha256("old\n"));
      expect(found.attributes?.mode).toBe(rounds.hasOnlyBytes === true ? undefined : 0o640);
      expect({ link: found.link, leaves: found.linkLeavesTree }).toEqual({ link: null, leaves: false });
    });

    it("1: reports a missing object as absent, not as an error", async () => {
      const address = harness.address("nothing");
      expect(await harness.store.read(address)).toEqual({ state: "absent", address, danglingLink: null });
    });

    it("1: reports an unreadable object as an error, not as absent", async () => {
      const address = harness.address("spoiled");
      await harness.spoil(address);
      expect((await failure(harness.store.read(address))).code).toMatch(/^store-(unreadable|not-regular)$/);
    });

    it("1: rejects an object above the size limit", async () => {
      const address = await seeded("12345678");
      expect(await failure(harness.store.read(address, { limitBytes: 7 }))).toMatchObject({
        code: "store-too-large",
        params: { limitBytes: 7 },
      });
      const whole = await harness.store.read(address, { limitBytes: 8 });
      expect(whole.state).toBe("present");
    });

    it("converts a file to a symlink, and stages, commits and restores through it", async () => {
      const { store } = harness;
      if (store.link === undefined) return;
      const address = await seeded();
      const before = await harness.neighbours(address);
      const to = { file: "dated", fence };
      for (const _ of [1, 2]) await store.link(address, { ...to, isUndone: false });
      expect((await present(address)).link).toMatch(/\/dated$/);
      const staged = await store.stage(address, bytesOf("new\n"), staging(sha256("old\n")));
      for (const _ of [1, 2]) await store.link(address, { ...to, isUndone: true });
      expect(await harness.neighbours(address)).not.toEqual(before);
      expect(await store.commit(staged, { fence })).toBe("written");
      expect(await present(address)).toMatchObject({ link: null, bytes: bytesOf("new\n") });
      expect(await harness.neighbours(address)).toEqual(before);
    });

    itOnce("2: stage refuses when the world has moved, and changes nothing", async () => {
      const address = await seeded("moved\n");
      const before = await harness.neighbours(address);
      const error = await failure(harness.store.stage(address, bytesOf("new\n"), staging(sha256("old\n"))));
      expect(error).toMatchObject({
        code: "store-conflict",
        params: { expected: sha256("old\n"), found: sha256("moved\n") },
      });
      expect(await harness.peek(address)).toEqual(bytesOf("moved\n"));
      expect(await harness.neighbours(address)).toEqual(before);
    });

    itOnce(
      "2: stage refuses when something is where nothing was expected, and the other way round",
      async () => {
        const address = await seeded();
        const there = await failure(harness.store.stage(address, bytesOf("new\n"), staging("absent")));
        expect(there).toMatchObject({
          code: "store-conflict",
          params: { expected: "absent", found: sha256("old\n") },
        });
        const missing = harness.address("missing");
        const gone = await failure(harness.store.stage(missing, bytesOf("new\n"), staging(sha256("old\n"))));
        expect(gone).toMatchObject({
          code: "store-conflict",
          params: { expected: sha256("old\n"), found: "absent" },
        });
        expect(await harness.peek(missing)).toBeNull();
      },
    );

    it("2: commit refuses when the object changed after staging, and keeps the other writer's content", async () => {
      const address = await seeded();
      const staged = await harness.store.stage(address, bytesOf("new\n"), staging(sha256("old\n")));
      await harness.seed(address, bytesOf("theirs\n"), 0o600);
      const error = await failure(harness.store.commit(staged, { fence }));
      expect(error).toMatchObject({
        code: "store-conflict",
        params: { expected: sha256("old\n"), found: sha256("theirs\n") },
      });
      expect(await harness.peek(address)).toEqual(bytesOf("theirs\n"));
    });

    itOnce(
      "2: commit refuses when the object changed during the fence, the last thing before the write",
      async () => {
        const address = await seeded();
        const staged = await harness.store.stage(address, bytesOf("new\n"), staging(sha256("old\n")));
        const interfere = (): Promise<void> => harness.seed(address, bytesOf("theirs\n"), 0o600);
        const error = await failure(harness.store.commit(staged, { fence: interfere }));
        expect(error.code).toBe("store-conflict");
        expect(await harness.peek(address)).toEqual(bytesOf("theirs\n"));
      },
    );

    it("2: a creation is refused when another writer created the object first", async () => {
      const address = harness.address("created");
      const staged = await harness.store.stage(address, bytesOf("new\n"), staging("absent"));
      const interfere = (): Promise<void> => harness.seed(address, bytesOf("theirs\n"), 0o600);
      expect((await failure(harness.store.commit(staged, { fence: interfere }))).code).toBe("store-conflict");
      expect(await harness.peek(address)).toEqual(bytesOf("theirs\n"));
    });

    itOnce(`2: of two writers who expect the same, exactly one wins, ${rounds.rivals} times`, async () => {
      const address = await seeded("0");
      for (let round = 0; round < rounds.rivals; round++) {
        const live = sha256((await harness.peek(address))!);
        const [one, two] = [bytesOf(`${round} one`), bytesOf(`${round} two`)];
        const first = await harness.store.stage(address, one, staging(live, { token: 1 }));
        const second = await harness.store.stage(address, two, staging(live, { token: 2 }));
        const ends = await Promise.allSettled([
          harness.store.commit(first, { fence }),
          harness.store.commit(second, { fence }),
        ]);
        const winners = ends.flatMap((end, index) => (end.status === "fulfilled" ? [index] : []));
        expect(winners).toHaveLength(1);
        expect(await harness.peek(address)).toEqual(winners[0] === 0 ? one : two);
        await harness.store.discard(winners[0] === 0 ? second : first);
      }
    });

    itOnce("2: the fence is asked, and when it throws nothing changes", async () => {
      const address = await seeded();
      const staged = await harness.store.stage(address, bytesOf("new\n"), staging(sha256("old\n")));
      const lost = new Error("lock lost");
      await expect(harness.store.commit(staged, { fence: () => Promise.reject(lost) })).rejects.toBe(lost);
      expect(await harness.peek(address)).toEqual(bytesOf("old\n"));
      await harness.store.discard(staged);
    });

    itOnce(`3: readers see whole old or whole new bytes while ${rounds.commits} commits run`, async () => {
      const address = await seeded("0".repeat(5000));
      const reader = await harness.startReader(address);
      let live = sha256("0".repeat(5000));
      for (let round = 1; round <= rounds.commits; round++) {
        const bytes = bytesOf(String(round % 10).repeat(5000 + round));
        const staged = await harness.store.stage(address, bytes, staging(live));
        await harness.store.commit(staged, { fence });
        live = staged.sha256;
      }
      const seen = (await reader.stop()).map((bytes) => new TextDecoder().decode(bytes));
      expect(seen.length).toBeGreaterThan(10);
      const mixed = seen.filter((text) => text !== text[0]!.repeat(text.length) || text.length < 5000);
      expect(mixed).toEqual([]);
    });

    it("4: after commit, readers see exactly the staged bytes", async () => {
      const address = await seeded();
      const bytes = Uint8Array.from({ length: 70_000 }, (_, index) => (index * 31) & 0xff);
      const staged = await harness.store.stage(address, bytes, staging(sha256("old\n")));
      expect(await harness.peek(address)).toEqual(bytesOf("old\n"));
      expect(await harness.store.commit(staged, { fence })).toBe("written");
      expect(Buffer.compare((await harness.peek(address))!, bytes)).toBe(0);
      expect((await present(address)).sha256).toBe(staged.sha256);
    });

    it("4: creates a missing object, including an empty one", async () => {
      const address = harness.address("empty");
      const staged = await harness.store.stage(address, new Uint8Array(), staging("absent"));
      expect(await harness.peek(address)).toBeNull();
      expect(await harness.store.commit(staged, { fence })).toBe("written");
      expect(await harness.peek(address)).toEqual(new Uint8Array());
    });

    itOnce("5: identical bytes and attributes are unchanged and touch nothing", async () => {
      const address = await seeded("same\n", 0o600);
      const before = [await present(address), await harness.neighbours(address)];
      const staged = await harness.store.stage(address, bytesOf("same\n"), staging(sha256("same\n")));
      expect(staged.unchanged).toBe(true);
      expect(await harness.store.commit(staged, { fence })).toBe("unchanged");
      await harness.store.discard(staged);
      expect([await present(address), await harness.neighbours(address)]).toEqual(before);
    });

    if (rounds.hasOnlyBytes !== true)
      it("5: treats identical bytes with a different mode as a change", async () => {
        const address = await seeded("same\n", 0o644);
        const staged = await harness.store.stage(address, bytesOf("same\n"), staging(sha256("same\n")));
        expect(staged.unchanged).toBe(false);
        expect(await harness.store.commit(staged, { fence })).toBe("written");
        expect((await present(address)).attributes?.mode).toBe(0o600);
      });

    itOnce("5: a commit done twice is unchanged the second time", async () => {
      const address = await seeded();
      const staged = await harness.store.stage(address, bytesOf("new\n"), staging(sha256("old\n")));
      expect(await harness.store.commit(staged, { fence })).toBe("written");
      expect(await harness.store.commit(staged, { fence })).toBe("unchanged");
      expect(await harness.peek(address)).toEqual(bytesOf("new\n"));
    });

    it("6: preserves neighbouring objects on change, creation and removal, and leaves no temporary objects", async () => {
      const address = await seeded();
      await harness.seed(harness.address("b"), bytesOf("neighbour\n"), 0o644);
      const before = await harness.neighbours(address);
      const staged = await harness.store.stage(address, bytesOf("new\n"), staging(sha256("old\n")));
      await harness.store.commit(staged, { fence });
      expect(await harness.neighbours(address)).toEqual(before);
      await harness.store.remove(address, { expect: sha256("new\n"), fence });
      expect(await harness.neighbours(address)).toEqual(before);
    });

    it("6: discard leaves the object and its neighbours unchanged, and is idempotent", async () => {
      const address = await seeded();
      const before = await harness.neighbours(address);
      const staged = await harness.store.stage(address, bytesOf("new\n"), staging(sha256("old\n")));
      await harness.store.discard(staged);
      await harness.store.discard(staged);
      expect(await harness.neighbours(address)).toEqual(before);
      expect(await harness.peek(address)).toEqual(bytesOf("old\n"));
    });

    itOnce("6: a commit after discard fails and changes nothing", async () => {
      const address = await seeded();
      const staged = await harness.store.stage(address, bytesOf("new\n"), staging(sha256("old\n")));
      await harness.store.discard(staged);
      expect((await failure(harness.store.commit(staged, { fence }))).code).toBe("store-write-failed");
      expect(await harness.peek(address)).toEqual(bytesOf("old\n"));
    });

    it("6: sweep removes only the leftovers of older tokens, whose writers can no longer commit", async () => {
      const address = await seeded();
      const before = await harness.neighbours(address);
      const old = await harness.store.stage(
        address,
        bytesOf("old token\n"),
        staging(sha256("old\n"), { token: 3 }),
      );
      const ours = await harness.store.stage(
        address,
        bytesOf("ours\n"),
        staging(sha256("old\n"), { token: 4 }),
      );
      expect(await harness.store.sweep([address], 4)).toEqual([old.temporary]);
      expect(await harness.store.sweep([address], 4)).toEqual([]);
      expect((await failure(harness.store.commit(old, { fence }))).code).toBe("store-write-failed");
      expect(await harness.store.commit(ours, { fence })).toBe("written");
      expect(await harness.neighbours(address)).toEqual(before);
    });

    it("8: the result of read is enough to undo a change", async () => {
      const address = await seeded("old\n", 0o644);
      const before = await present(address);
      const staged = await harness.store.stage(address, bytesOf("new\n"), staging(before.sha256));
      await harness.store.commit(staged, { fence });
      expect(await present(address)).not.toEqual(before);
      const { attributes } = before;
      const undo = await harness.store.stage(address, before.bytes, staging(staged.sha256, { attributes }));
      await harness.store.commit(undo, { fence });
      expect(await present(address)).toEqual(before);
    });

    it("8: undoing a creation removes exactly the created object, and tolerates its absence", async () => {
      const address = harness.address("created");
      const staged = await harness.store.stage(address, bytesOf("new\n"), staging("absent"));
      await harness.store.commit(staged, { fence });
      const error = await failure(harness.store.remove(address, { expect: sha256("other\n"), fence }));
      expect(error).toMatchObject({
        code: "store-conflict",
        params: { expected: sha256("other\n"), found: sha256("new\n") },
      });
      await harness.store.remove(address, { expect: sha256("new\n"), fence });
      expect(await harness.peek(address)).toBeNull();
      await harness.store.remove(address, { expect: sha256("new\n"), fence });
    });

    itOnce("10: an aborted signal stops before every effect", async () => {
      const address = await seeded();
      const before = await harness.neighbours(address);
      const reason = new Error("stopped");
      const signal = AbortSignal.abort(reason);
      const { store } = harness;
      await expect((async () => store.read(address, { signal }))()).rejects.toBe(reason);
      const staging10 = staging(sha256("old\n"), { signal });
      await expect((async () => store.stage(address, bytesOf("new\n"), staging10))()).rejects.toBe(reason);
      expect(await harness.neighbours(address)).toEqual(before);
      const staged = await store.stage(address, bytesOf("new\n"), staging(sha256("old\n")));
      await expect((async () => store.commit(staged, { signal, fence }))()).rejects.toBe(reason);
      const removal = { expect: sha256("old\n"), signal, fence };
      await expect((async () => store.remove(address, removal))()).rejects.toBe(reason);
      expect(await harness.peek(address)).toEqual(bytesOf("old\n"));
      await store.discard(staged);
    });

    itOnce("10: a signal that comes during the fence still stops the write", async () => {
      const address = await seeded();
      const staged = await harness.store.stage(address, bytesOf("new\n"), staging(sha256("old\n")));
      const controller = new AbortController();
      const reason = new Error("stopped");
      const abort = async (): Promise<void> => controller.abort(reason);
      const committing = harness.store.commit(staged, { signal: controller.signal, fence: abort });
      await expect(committing).rejects.toBe(reason);
      expect(await harness.peek(address)).toEqual(bytesOf("old\n"));
      await harness.store.discard(staged);
    });

    it("11: errors never contain the object's content", async () => {
      const address = await seeded(secret);
      const { store } = harness;
      const spoiled = harness.address("spoiled");
      await harness.spoil(spoiled);
      const staged = await store.stage(address, bytesOf(`${secret}2`), staging(sha256(secret)));
      await store.discard(staged);
      const actions = [
        store.read(address, { limitBytes: 3 }),
        store.read(spoiled),
        store.stage(address, bytesOf(`${secret}2`), staging("absent")),
        store.stage(spoiled, bytesOf(`${secret}2`), staging("absent")),
        store.commit(staged, { fence }),
        store.remove(address, { expect: "absent", fence }),
      ];
      const texts = await Promise.all(actions.map((action) => action.then(() => "no error", everythingIn)));
      expect(texts.filter((text) => text === "no error" || text.includes("SECRET"))).toEqual([]);
    });
  });
}

function everythingIn(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const params = isAppError(error) ? JSON.stringify(error.params) : "";
  return `${error.message} ${params} ${error.stack} ${error.cause === undefined ? "" : everythingIn(error.cause)}`;
}
