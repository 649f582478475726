// A killed run blocks the next one before its confirmation prompt.
import { describe, expect, it } from "vitest";
import { en } from "../../src/report/catalog/en.ts";
import { catalogPattern, regex } from "../support/catalog-patterns.ts";
import { expiredMaster, killedAt, on, renewal } from "../support/operator.ts";

describe("an interrupted run", () => {
  it("blocks another run before its plan is shown", async () => {
    const root = expiredMaster();
    expect((await killedAt(root, "run.between-pair", ...renewal)).signal).toBe("SIGKILL");
    const refused = await on(root, "renew", "--all", "--yes");
    expect(refused).toMatchObject({ code: 6, out: "" });
    expect(refused.err).toMatch(regex`^error: ${catalogPattern(en.errors["run-unfinished"])}`);
  });
});
