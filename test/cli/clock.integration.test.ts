// The clock and the maintenance window, for a run that was killed.
import { join } from "node:path";
import { afterEach, describe, expect, it, vi } from "vitest";
import { en } from "../../src/report/catalog/en.ts";
import { catalogPattern, regex } from "../support/catalog-patterns.ts";
import { expiredMaster, killedAt, on, renewal, wholeTree } from "../support/operator.ts";
import { hour, manifest, writtenLater, clockBehind, windowOf } from "./clock-support.ts";

afterEach(() => {
  vi.useRealTimers();
});

describe("a clock that was set back", () => {
  it("blocks a resume, but not a rollback", async () => {
    const root = expiredMaster();
    const before = wholeTree(root);
    await killedAt(root, "run.between-pair", ...renewal);
    writtenLater(root);
    const refused = await on(root, "resume");
    expect(refused.code).toBe(4);
    expect(refused.err).toMatch(clockBehind);
    expect((await on(root, "rollback", "last", "--yes")).code).toBe(0);
    writtenLater(root, manifest, -hour);
    expect(Object.keys(wholeTree(root))).toEqual(Object.keys(before));
  });
});

describe("the maintenance window of a run", () => {
  it("applies to resume until another one is given; a rollback needs none", async () => {
    const root = expiredMaster();
    const plan = join(root, "../m1.plan");
    expect((await on(root, "plan", "apiserver", "--out", plan)).code).toBe(0);
    const window = windowOf(-hour, hour);
    await killedAt(root, "run.between-pair", "apply", plan, "--yes", "--window", window);
    vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + 2 * hour });
    const before = wholeTree(root);
    const refused = await on(root, "resume");
    expect(refused.code).toBe(4);
    expect(refused.err).toMatch(regex`^error: ${catalogPattern(en.errors["outside-window"])}`);
    expect(refused.err).toMatch(/perennial resume \S+ --window \d{4}-\d\d-\d\dT\d\d:\d\dZ\/\S+ --root /);
    expect(refused.err).toMatch(/perennial rollback \S+ --root /);
    expect(Object.keys(wholeTree(root)).filter((path) => !path.includes("/lock/"))).toEqual(
      Object.keys(before).filter((path) => !path.includes("/lock/")),
    );
    expect((await on(root, "resume", "--window", windowOf(-hour, hour))).code).toBe(0);
    expect((await on(root, "rollback", "last", "--yes")).code).toBe(0);
  });

  it("is recorded by renew, and applies to its resume", async () => {
    const root = expiredMaster();
    await killedAt(
      root,
      "run.between-pair",
      "renew",
      "apiserver",
      "--yes",
      "--window",
      windowOf(-hour, hour),
    );
    vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + 2 * hour });
    expect((await on(root, "resume")).code).toBe(4);
  });

  it("does not block a rollback", async () => {
    const root = expiredMaster();
    const plan = join(root, "../m1.plan");
    expect((await on(root, "plan", "apiserver", "--out", plan)).code).toBe(0);
    await killedAt(root, "run.between-pair", "apply", plan, "--yes", "--window", windowOf(-hour, hour));
    vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + 2 * hour });
    expect((await on(root, "rollback", "last", "--yes")).code).toBe(0);
  });
});
