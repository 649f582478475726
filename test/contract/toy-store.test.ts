// A minimal store that meets the contract, with objects in a map. It shows what a new store needs, and that
// the suite does not depend on files.
import { fileAddress, formatAddress, type StoredAddress } from "../../src/core/model/address.ts";
import { AppError } from "../../src/core/model/errors.ts";
import { parseAddress } from "../../src/core/model/parse-address.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import type { StagedFile } from "../../src/core/model/run/run.ts";
import type { Observation, WritableStore } from "../../src/engine/ports/store.ts";
import { describeStore, sha256 } from "./store-contract.ts";

interface Toy {
  readonly live: Map<string, Uint8Array>;
  readonly temporary: Map<string, Uint8Array>;
  readonly spoiled: Set<string>;
}

const tokenPattern = /-(\d+)$/;

function probe({ live, spoiled }: Toy, address: StoredAddress): Observation {
  const object = formatAddress(address);
  if (spoiled.has(object))
    throw new AppError("store-unreadable", {
      address: object,
      reason: foreignText("spoiled"),
      cause: foreignText("spoiled"),
    });
  const kept = live.get(object);
  if (!kept) return { state: "absent", address, danglingLink: null };
  const copy = Uint8Array.from(kept);
  return {
    state: "present",
    address,
    bytes: copy,
    sha256: sha256(copy),
    link: null,
    linkLeavesTree: false,
  };
}

function expectRevision(toy: Toy, address: StoredAddress, expected: string): void {
  const seen = probe(toy, address);
  const found = seen.state === "present" ? seen.sha256 : "absent";
  if (found !== expected)
    throw new AppError("store-conflict", { address: formatAddress(address), expected, found });
}

function staged(toy: Toy, { object, temporary, sha256: expected }: StagedFile): Uint8Array {
  const kept = toy.temporary.get(temporary);
  if (kept && sha256(kept) === expected) return kept;
  throw new AppError("store-write-failed", {
    address: object,
    operation: "verify-temporary",
    cause: foreignText("gone"),
  });
}

function toyStore(toy: Toy): WritableStore {
  return {
    id: "toy",
    read: async (address, options = {}) => {
      options.signal?.throwIfAborted();
      const seen = probe(toy, address);
      const { limitBytes = 1024 * 1024 } = options;
      if (seen.state === "absent" || seen.bytes.length <= limitBytes) return seen;
      const { length: bytes } = seen.bytes;
      throw new AppError("store-too-large", { address: formatAddress(address), bytes, limitBytes });
    },
    stage: async (address, bytes, { signal, expect, run, token }) => {
      signal?.throwIfAborted();
      expectRevision(toy, address, expect);
      const object = formatAddress(address);
      const revision = sha256(bytes);
      const unchanged = revision === expect;
      const temporary = `${object}-${run}-${token}`;
      if (!unchanged) toy.temporary.set(temporary, Uint8Array.from(bytes));
      return { object, temporary, expect, sha256: revision, unchanged };
    },
    commit: async (change, { signal, fence }) => {
      signal?.throwIfAborted();
      const address = parseAddress(change.object);
      const seen = probe(toy, address);
      if (seen.state === "present" && seen.sha256 === change.sha256 && change.expect !== change.sha256) {
        toy.temporary.delete(change.temporary);
        return "unchanged";
      }
      if (change.unchanged) return "unchanged";
      expectRevision(toy, address, change.expect);
      const kept = staged(toy, change);
      // Simulates the latency of real storage, so that readers get to run.
      await new Promise((done) => setImmediate(done));
      await fence();
      signal?.throwIfAborted();
      expectRevision(toy, address, change.expect);
      toy.live.set(change.object, kept);
      toy.temporary.delete(change.temporary);
      return "written";
    },
    adopt: async (change, token) => {
      const name = [...toy.temporary.keys()].findLast(
        (key) => key.replace(tokenPattern, "") === change.temporary.replace(tokenPattern, ""),
      );
      const temporary = change.temporary.replace(tokenPattern, `-${token}`);
      const kept = staged(toy, { ...change, temporary: name ?? change.temporary });
      toy.temporary.delete(name ?? "");
      toy.temporary.set(temporary, kept);
      return { ...change, temporary };
    },
    discard: async ({ temporary }) => void toy.temporary.delete(temporary),
    remove: async (address, { expect, signal, fence }) => {
      signal?.throwIfAborted();
      if (probe(toy, address).state === "absent") return;
      expectRevision(toy, address, expect);
      await fence();
      signal?.throwIfAborted();
      toy.live.delete(formatAddress(address));
    },
    sweep: async (addresses, token) => {
      const objects = addresses.map(formatAddress);
      const old = [...toy.temporary.keys()].filter(
        (key) =>
          objects.some((object) => key.startsWith(`${object}-`)) &&
          Number(tokenPattern.exec(key)?.[1]) < token,
      );
      for (const key of old) toy.temporary.delete(key);
      return old.toSorted();
    },
  };
}

describeStore(
  "toy",
  async () => {
    const toy: Toy = { live: new Map(), temporary: new Map(), spoiled: new Set() };
    return {
      store: toyStore(toy),
      address: (name) => fileAddress("m1", `/${name}`),
      seed: async (address, bytes) => {
        toy.live.set(formatAddress(address), bytes);
      },
      peek: async (address) => toy.live.get(formatAddress(address)) ?? null,
      neighbours: async (address) => {
        const others = [...toy.live].filter(([object]) => object !== formatAddress(address));
        return { others, temporary: [...toy.temporary.keys()] };
      },
      spoil: async (address) => void toy.spoiled.add(formatAddress(address)),
      startReader: async (address) => {
        const seen = new Map<string, Uint8Array>();
        const state = { isOver: false };
        const readOn = (): void => {
          const kept = toy.live.get(formatAddress(address));
          if (kept) seen.set(sha256(kept), kept);
          if (!state.isOver) setImmediate(readOn);
        };
        readOn();
        return {
          stop: async () => {
            readOn();
            state.isOver = true;
            return [...seen.values()];
          },
        };
      },
      close: async () => {},
    };
  },
  { rivals: 100, commits: 200, hasOnlyBytes: true },
);
