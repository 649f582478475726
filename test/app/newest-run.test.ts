// Ordering of runs whose IDs have the same timestamp.
import { expect, it } from "vitest";
import { findRuns } from "../../src/app/target/run-copies.ts";
import { encodeEntries } from "../../src/engine/journal/read-journal.ts";
import type { ReadableState } from "../../src/engine/journal/runs.ts";

function journal(run: string, at: number): string {
  const actor = {
    user: "root",
    sudoUser: null,
    sshConnection: null,
    host: "m1",
    pid: 1,
    processStart: "1",
    bootId: "boot",
  };
  const body = { type: "run-started", run, planDigest: "", actor, ticket: null, reason: null } as const;
  return encodeEntries([{ at, token: 1, body }]).text;
}

it("picks the later of two runs that started in the same second", async () => {
  const second = Date.UTC(2026, 4, 1, 12, 0, 0);
  const journals = new Map([
    ["20260501T120000Z-aaaaaa", journal("20260501T120000Z-aaaaaa", second + 900)],
    ["20260501T120000Z-ffffff", journal("20260501T120000Z-ffffff", second + 100)],
  ]);
  const state: ReadableState = {
    path: "/state",
    list: async () => Promise.resolve([...journals.keys()]),
    read: async (file) => Promise.resolve(new TextEncoder().encode(journals.get(file.split("/")[1] ?? ""))),
  };
  const found = await findRuns([{ node: null, state }]);
  expect(found.map(({ run }) => run)).toEqual([...journals.keys()]);
});
