// Automatic renewals, and the failures after which they stop.
import * as fc from "fast-check";
import { expect, it } from "vitest";
import type { AnyFinding } from "../../src/core/model/checks/finding.ts";
import { defaultRenewalPolicy, type RenewalPolicy } from "../../src/core/model/cluster/renewal-policy.ts";
import { AppError } from "../../src/core/model/errors.ts";
import { noReason } from "../../src/core/model/reason.ts";
import type { Commands } from "../../src/daemon/commands/commands.ts";
import { bareDigest } from "../../src/daemon/model/plan-id.ts";
import { maxFailures } from "../../src/daemon/policy/failures.ts";
import { isAllowedByPolicy } from "../../src/daemon/policy/renewal.ts";
import { finding } from "../report/check-samples.ts";
import { sampleSize } from "../support/cases.ts";
import { startFleet } from "./fake-fleet.ts";
import { dayMs, minuteMs, onlyClusters, simulated } from "./simulated.ts";

const wei = { user: "wei", role: "admin" } as const;

/** Starts a daemon for one due cluster whose runs all fail with `code`, and lets `minutes` pass. */
async function failWith(code: string, minutes = 6 * 60) {
  const { service, clock, logs, orders } = await startFleet([
    { id: "ci-runners", days: 29, leaves: "alone", runError: code },
  ]);
  await clock.pass(minuteMs);
  for (let passed = 10; passed <= minutes; passed += 10) {
    await clock.jump(10 * minuteMs);
    await clock.pass(11_000);
  }
  return { service, started: orders.map(({ by }) => by), logs };
}

it("retries a failed run once, then waits for an approval", async () => {
  const { service, started } = await failWith("command-failed");
  expect(started).toEqual(["perennial", "perennial"]);
  expect(service.cluster("ci-runners", "en")?.row).toMatchObject({
    status: "due",
    detail: "The last 2 runs failed. Automatic renewal is paused until you approve a plan.",
  });
});

it("does not count a run as failed that was resumed from the command line", async () => {
  let inShell: Commands | undefined;
  let more: readonly AnyFinding[] = [];
  const { service, clock } = await simulated(12, ({ source, commands }) => {
    inShell = commands;
    const scan: Commands["scan"] = async (file, signal) => {
      const outcome = await commands.scan(file, signal);
      return "failure" in outcome
        ? outcome
        : { scan: { ...outcome.scan, findings: [...outcome.scan.findings, ...more] } };
    };
    return { source: onlyClusters(source, ["ci-runners"]), commands: { ...commands, scan } };
  });
  const runs = () => service.runs("en").filter(({ cluster }) => cluster === "ci-runners");
  await clock.jump(45 * dayMs);
  for (let year = 1; year <= maxFailures; year += 1) {
    // A run that is stopped before its files are staged would be cancelled.
    await clock.pass(2500);
    const [run] = runs();
    expect(runs()).toHaveLength(year);
    await service.stopRun(run?.id ?? "", wei);
    await clock.pass(20_000);
    expect(runs()[0]?.state).toBe("stopped");
    const planId = (await service.run(run?.id ?? "", "en"))?.plan ?? "";
    const plan = bareDigest((await service.plan(planId, "en"))?.digest ?? "");
    const order = { cluster: "ci-runners", path: "", ticket: "", window: null, startedAt: clock.now() };
    await inShell?.start(
      {
        ...order,
        key: `shell-${year}`,
        what: "resume",
        plan,
        run: run?.id ?? "",
        by: "",
      },
      null,
    );
    await clock.pass(20_000);
    await service.scan("ci-runners", wei);
    await clock.pass(1000);
    expect(service.cluster("ci-runners", "en")?.row.status).toBe("healthy");
    expect(runs()[0]?.state).toBe("ended");
    expect(await service.run(run?.id ?? "", "en")).toMatchObject({
      nodes: [],
      proofs: [],
      next: [expect.stringContaining("ended outside the daemon")],
    });
    // An unreachable node does not make the run count as interrupted again.
    more = [
      finding("node-unreachable", {
        reach: "ssh",
        where: "m3",
        roles: [],
        error: { code: "internal", params: { reason: noReason } },
      }),
    ];
    await service.scan("ci-runners", wei);
    await clock.pass(1000);
    expect(runs()[0]?.state).toBe("ended");
    more = [];
    await clock.jump(340 * dayMs);
  }
  await clock.pass(1000);
  expect(runs()).toHaveLength(maxFailures + 1);
});

it("does not retry a run that a safety check stopped", async () => {
  const { started } = await failWith("gate-refused");
  expect(started).toEqual(["perennial"]);
});

it("never approves the renewal of an unlisted CA or an outage of etcd automatically", async () => {
  const names = fc.uniqueArray(fc.constantFrom("ca", "etcd-ca", "front-proxy-ca"));
  const policies = fc.record({
    leaves: fc.constantFrom("ask" as const, "alone" as const),
    authorities: names,
  });
  const plan = fc.record({ certificates: fc.nat(40), authorities: names, mustAllow: fc.boolean() });
  await fc.assert(
    fc.property(policies, plan, (own, facts) => {
      const policy: RenewalPolicy = { ...defaultRenewalPolicy, ...own };
      const isAllowed = isAllowedByPolicy(policy, facts);
      if (facts.mustAllow || facts.authorities.some((name) => !own.authorities.includes(name)))
        expect(isAllowed).toBe(false);
      if (own.leaves === "ask" && own.authorities.length === 0) expect(isAllowed).toBe(false);
      if (own.leaves === "alone" && facts.certificates > 0 && facts.authorities.length === 0)
        expect(isAllowed).toBe(!facts.mustAllow);
    }),
    { seed: 7, numRuns: sampleSize(500) },
  );
});

it("does not approve a plan that restores a moved manifest", () => {
  const policy: RenewalPolicy = { ...defaultRenewalPolicy, leaves: "alone" };
  const plan = { certificates: 1, authorities: [], mustAllow: false };
  expect(isAllowedByPolicy(policy, plan)).toBe(true);
  expect(isAllowedByPolicy(policy, { ...plan, restoresManifest: true })).toBe(false);
});

it("does not count a stale plan as a failure, and waits an hour between attempts", async () => {
  const { service, started } = await failWith("plan-stale");
  expect(started.length).toBeGreaterThanOrEqual(4);
  expect(started.length).toBeLessThanOrEqual(7);
  expect(service.cluster("ci-runners", "en")?.row).not.toHaveProperty("failures");
  expect(service.overview("en").pausedBy).toEqual([]);
});

it("explains and logs a first failure, and announces the retry", async () => {
  const { service, logs } = await failWith("command-failed", 0);
  expect(service.cluster("ci-runners", "en")?.row).toMatchObject({
    failures: 1,
    detail: expect.stringContaining("retried once"),
  });
  const id = service.runs("en").find(({ cluster }) => cluster === "ci-runners")?.id ?? "";
  expect(await service.run(id, "en")).toMatchObject({
    next: ["command-failed", expect.stringContaining("nothing was changed")],
    nodes: [],
    quorum: null,
  });
  expect(logs).toContainEqual(expect.objectContaining({ event: "run-ended", run: id, state: "failed" }));
});

it("does not report a cluster as healthy if its automatic renewal gets no plan", async () => {
  const refused = new AppError("tool-failed", { command: "plan", said: "no key" });
  const { service, clock } = await simulated(12, ({ commands }) => ({
    commands: { ...commands, plan: async () => ({ refused }) },
  }));
  await clock.jump(45 * dayMs);
  await clock.pass(20_000);
  expect(service.cluster("ci-runners", "en")?.row).toMatchObject({
    status: "due",
    detail: expect.stringContaining("Failed to create a plan"),
  });
});
