// Runs are judged by what was read of the nodes while the way to them was open.
import { expect, it } from "vitest";
import { surveyRuns } from "../../src/app/run/run-copies.ts";
import { AppError } from "../../src/core/model/errors.ts";

it("does not ask a node for the journal of a run that it had no part in", async () => {
  const closed = new AppError("host-lost", { host: "m2", reason: "it was closed" });
  const { faults } = await surveyRuns([
    {
      node: null,
      state: { path: "/a", list: async () => ["20260101T000000Z-188f14"], read: async () => null },
    },
    { node: "m2", state: { path: "/b", list: async () => [], read: () => Promise.reject(closed) } },
  ]);
  expect(faults).toEqual([]);
});
