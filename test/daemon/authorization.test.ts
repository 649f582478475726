// The approvals that a rollback, a resumption and an early renewal need, and how users learn that one is missing.
import { describe, expect, it } from "vitest";
import { startNow } from "../support/daemon-client.ts";
import { type ClusterSpec, listNotifications, startFleet } from "./fake-fleet.ts";
import { dayMs, hourMs, minuteMs, start } from "./simulated.ts";

const wei = { user: "wei", role: "admin" } as const;
const kai = { user: "kai", role: "admin" } as const;
const lin = { user: "lin", role: "approver" } as const;
const windows = [{ days: [2], from: 240, to: 300, zone: "UTC" }];
const refused = (why: string) => ({ code: "not-now", params: { why } });

async function setUp(spec: Partial<ClusterSpec> = {}) {
  const removed = new Set<string>();
  const fleet = await startFleet([{ id: "a", days: 20, requiredApprovals: 2, ...spec }], {
    hasRole: ({ account }) => !removed.has(account),
  });
  const { service, clock, orders } = fleet;
  const findPlan = (): string => service.plans("en")[0]!.id;
  return {
    ...fleet,
    removed,
    findPlan,
    a: fleet.cluster("a"),
    getRow: () => service.overview("en").clusters[0]!,
    listHistory: async (user?: string) =>
      (await service.history({ before: null, cluster: "a", user }, "en")).entries.map(({ text }) => text),
    /** Approves the plan as often as it needs, and returns the id of its run. */
    startRun: async (): Promise<string> => {
      for (const user of [wei, kai].slice(0, spec.requiredApprovals))
        await service.approve(findPlan(), startNow, user);
      await clock.pass(1_000);
      return orders.at(-1)!.key;
    },
    listStarted: async () => {
      await clock.pass(minuteMs);
      return orders.map(({ what }) => what);
    },
  };
}

async function renew(spec: Partial<ClusterSpec> = {}) {
  const context = await setUp(spec);
  const run = await context.startRun();
  await context.clock.pass(minuteMs);
  return { ...context, run };
}

describe("a rollback", () => {
  it("needs two administrators, who both accept the outage", async () => {
    const { service, run, listStarted, listHistory } = await renew({ days: -1 });
    expect((await service.run(run, "en"))?.undoRisk).toBe(
      "A rollback causes an outage of the control plane, because it restores certificates that have expired: apiserver.",
    );
    expect(await service.rollBackRun(run, wei, true)).toBeNull();
    await expect(service.rollBackRun(run, wei, true)).rejects.toMatchObject(refused("already-approved"));
    await expect(service.rollBackRun(run, lin, true)).rejects.toMatchObject({ params: { fault: "role" } });
    await expect(service.rollBackRun(run, kai)).rejects.toMatchObject(refused("risk-not-accepted"));
    expect(await listStarted()).toEqual(["apply"]);
    await service.rollBackRun(run, kai, true);
    expect(await listStarted()).toEqual(["apply", "rollback"]);
    expect(await listHistory("wei")).toContain(`Rollback of run ${run}, approved by wei and kai.`);
  });

  it("still needs one request without `allowed` if one approver is enough", async () => {
    const { service, run, listStarted } = await renew({ days: -1, requiredApprovals: 1 });
    await service.rollBackRun(run, wei);
    expect(await listStarted()).toEqual(["apply", "rollback"]);
  });

  type Context = Awaited<ReturnType<typeof renew>>;
  it.each<[string, (context: Context) => unknown]>([
    ["is a day old", ({ clock }) => clock.jump(dayMs)],
    ["was rejected", ({ service }) => service.rejectFollowUp("a", lin)],
    ["is from a removed user", ({ removed }) => removed.add("wei")],
  ])("does not count an approval that %s", async (_, invalidate) => {
    const context = await renew();
    const { service, run, listStarted, getRow } = context;
    await service.rollBackRun(run, wei);
    await invalidate(context);
    await service.rollBackRun(run, kai);
    expect(await listStarted()).toEqual(["apply"]);
    expect(getRow().pending).toMatchObject([
      { kind: "rollback", id: run, approvals: { given: [{ by: "kai" }] } },
    ]);
  });

  it("is refused while the cluster file does not show the required approvals", async () => {
    const { service, clock, run, a } = await renew();
    a.fileState = "invalid";
    await clock.pass(minuteMs);
    await expect(service.rollBackRun(run, wei)).rejects.toMatchObject(refused("file-invalid"));
  });

  it("does not start if the file has just begun to require a second approver", async () => {
    const { service, run, a, listStarted } = await renew({ requiredApprovals: 1 });
    a.file = { ...a.file, requiredApprovals: 2 };
    expect(await service.rollBackRun(run, wei)).not.toBeNull();
    expect(await listStarted()).toEqual(["apply"]);
  });
});

describe("an interrupted run", () => {
  async function interrupt(how: "stopped" | "interrupted" | "killed") {
    const context = await setUp();
    const { service, clock, a } = context;
    const run = await context.startRun();
    a.onStop = "interrupted";
    if (how === "stopped") await service.stopRun(run, kai);
    else a.interruption = how;
    await clock.pass(minuteMs);
    a.interruption = null;
    return { ...context, run };
  }

  it.each(["stopped", "interrupted"] as const)(
    "that was %s on purpose needs two new approvals",
    async (how) => {
      const { service, listStarted } = await interrupt(how);
      await service.resumeRun("a", wei);
      expect(await listStarted()).toEqual(["apply"]);
      await service.resumeRun("a", lin);
      expect(await listStarted()).toEqual(["apply", "resume"]);
    },
  );

  it("that crashed keeps its approvals, but not for a rollback", async () => {
    const { service, run, listStarted } = await interrupt("killed");
    expect(await service.rollBackRun(run, wei)).toBeNull();
    await service.resumeRun("a", wei);
    expect(await listStarted()).toEqual(["apply", "resume"]);
  });

  it("loses the approval of a removed user", async () => {
    const { service, removed } = await interrupt("killed");
    removed.add("kai");
    expect(await service.resumeRun("a", wei)).toBeNull();
  });

  it("loses its approvals if a user stops the queued resumption", async () => {
    const { service, listStarted } = await interrupt("killed");
    await service.stopRun((await service.resumeRun("a", wei))!, kai);
    expect(await listStarted()).toEqual(["apply"]);
    expect(await service.resumeRun("a", wei)).toBeNull();
  });

  it("does not add a request to resume it to one to roll it back", async () => {
    const { service, run } = await interrupt("stopped");
    expect([await service.resumeRun("a", wei), await service.rollBackRun(run, kai)]).toEqual([null, null]);
  });
});

describe("a plan", () => {
  it("shows and announces its first approval", async () => {
    const context = await setUp();
    const { service, findPlan, getRow, clock } = context;
    await service.approve(findPlan(), startNow, wei);
    await clock.jump(2 * hourMs);
    const pending = { id: findPlan(), approvals: { count: 1, required: 2, given: [{ by: "wei" }] } };
    expect([getRow().pending, service.plans("en")]).toMatchObject([[pending], [pending]]);
    expect((await listNotifications(context)).filter(({ kind }) => kind === "approval")).toMatchObject([
      { change: { en: pending } },
    ]);
    await clock.jump(dayMs);
    expect(getRow().pending).toBeUndefined();
    expect((await listNotifications(context)).at(-1)).toMatchObject({ kind: "approval", isResolved: true });
  });

  it("waits again if an approver is removed before its window", async () => {
    const { service, clock, removed, findPlan, listStarted, listHistory } = await setUp({ windows });
    for (const user of [wei, kai])
      await service.approve(findPlan(), { ...startNow, start: String(start + hourMs) }, user);
    removed.add("wei");
    await clock.pass(minuteMs);
    expect(service.plans("en")).toMatchObject([{ state: "waiting", approvals: { given: [{ by: "kai" }] } }]);
    expect((await listHistory()).slice(0, 2)).toEqual([
      "The approval by wei no longer counts, because the user was removed or has lost the required role.",
      "kai approved: Renew 3 certificates.",
    ]);
    await clock.jump(hourMs);
    expect(await listStarted()).toEqual([]);
  });

  it("does not start if an approver is removed while its run is queued", async () => {
    const { service, removed, findPlan, listStarted } = await setUp();
    for (const user of [wei, kai]) await service.approve(findPlan(), startNow, user);
    removed.add("wei");
    expect(await listStarted()).toEqual([]);
  });

  it.each([1, 2])(
    "is not bypassed by an advised command, with %i required approvals",
    async (requiredApprovals) => {
      const { service, findPlan } = await setUp({ requiredApprovals });
      const advisesRenewal = (): boolean =>
        JSON.stringify(service.cluster("a", "en")).includes("perennial renew");
      expect(advisesRenewal()).toBe(requiredApprovals === 1);
      await service.reject(findPlan(), "", wei);
      expect(advisesRenewal()).toBe(false);
    },
  );
});

describe("an early renewal", () => {
  async function planEarly(days: number) {
    const context = await setUp({ days, leaves: "alone" });
    await Promise.all([context.service.createPlan("a", wei, true), context.clock.pass(minuteMs)]);
    return context;
  }

  it("needs the users' approvals despite an automatic policy", async () => {
    const { service, clock, startRun, orders } = await planEarly(200);
    await clock.jump(dayMs);
    expect(service.plans("en")).toMatchObject([{ title: "Renew 3 certificates early", state: "waiting" }]);
    await startRun();
    expect(orders).toMatchObject([{ approvers: ["wei", "kai"] }]);
  });

  it("does not pause the automatic renewal when it fails", async () => {
    const { a, clock, startRun, orders } = await planEarly(31);
    a.runError = "gate-refused";
    await startRun();
    await clock.pass(minuteMs);
    await clock.jump(2 * dayMs);
    await clock.pass(minuteMs);
    expect(orders).toMatchObject([{ by: "kai" }, { by: "perennial" }]);
  });

  it("does not delay the automatic renewal when it is rejected", async () => {
    const context = await planEarly(31);
    await context.service.reject(context.findPlan(), "", kai);
    await context.clock.jump(2 * dayMs);
    await context.clock.pass(minuteMs);
    expect(context.orders).toMatchObject([{ by: "perennial" }]);
  });
});
