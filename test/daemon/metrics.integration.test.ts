// Checks the daemon's `/metrics` with promtool.
import { spawnSync } from "node:child_process";
import { expect, it } from "vitest";
import { needs } from "../support/prerequisites.ts";
import { startSimulated, scrape } from "./metrics-support.ts";

it("passes promtool's checks", needs("promtool"), async () => {
  const input = scrape(await startSimulated());
  const { status, stdout, stderr } = spawnSync("promtool", ["check", "metrics"], { input, encoding: "utf8" });
  expect([stdout, stderr, status]).toEqual(["", "", 0]);
});
