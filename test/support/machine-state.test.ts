// The guard against tests that write to the machine's own state directory.
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { freshFolder } from "./fixtures.ts";
import { watchState } from "./machine-state.ts";

it("reports a state directory that a test has created", () => {
  const state = join(freshFolder(), "perennial");
  const listChanges = watchState([state]);
  expect(listChanges()).toEqual([]);
  mkdirSync(join(state, "runs"), { recursive: true });
  expect(listChanges()).toEqual([state, join(state, "runs")]);
});

it("reports a removed file, but not the state that was there before", () => {
  const state = freshFolder();
  for (const name of ["kept", "lock"]) writeFileSync(join(state, name), "");
  const listChanges = watchState([state]);
  rmSync(join(state, "lock"));
  expect(listChanges().filter((path) => path !== state)).toEqual([join(state, "lock")]);
});
