// A database that can be read but not written, as on a full disk.
import { expect, it } from "vitest";
import { startFleet, startRun } from "./http/server.ts";

it("still shows a run, and ends the outage with a refresh once writes work", async () => {
  const fleet = await startFleet(1);
  const { store } = fleet.service;
  const { run } = await startRun(fleet);
  const unavailable = { code: "database-unavailable" };
  await fleet.query("PRAGMA query_only = ON");
  await expect(store.write(async () => {})).rejects.toMatchObject(unavailable);
  await expect(store.refresh()).rejects.toMatchObject(unavailable);
  expect(await fleet.service.run(run, "en")).not.toBeNull();
  await fleet.query("PRAGMA query_only = OFF");
  await store.refresh();
  expect(store.database.outage()).toBeNull();
});
