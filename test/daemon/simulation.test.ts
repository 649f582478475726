// The pages of `serve --simulate` agree with each other.
import { expect, it } from "vitest";
import { minuteMs, simulated, start } from "./simulated.ts";

const wei = { user: "wei", role: "admin" } as const;

it("describes each plan's order and impact consistently", async () => {
  const { service } = await simulated();
  const described = [];
  for (const { id } of service.plans("en")) {
    const { cluster, lead, steps, api, mustAllow } = (await service.plan(id, "en"))!;
    const isRolling = steps.some(({ text }) => text.includes("one node at a time"));
    expect(lead.includes("one at a time"), cluster).toBe(isRolling);
    expect(mustAllow !== null, cluster).toBe(api.startsWith("Unavailable"));
    described.push(isRolling);
  }
  expect(new Set(described)).toEqual(new Set([true, false]));
});

it.each(["pay-prod", "tos-sh", "shop-prod", "tdh-core", "edge-hz"])(
  "changes what the plan of %s lists, and restores it in a rollback",
  async (id) => {
    const { service, clock } = await simulated();
    const list = () => service.cluster(id, "en")!.authorities.flatMap(({ certificates }) => certificates);
    const before = list();
    const plan = (await service.plan(service.plans("en").find(({ cluster }) => cluster === id)!.id, "en"))!;
    await service.approve(plan.id, { start: "now", ticket: "", allowed: true }, wei);
    await clock.pass(minuteMs);

    const changed = list().filter(({ sha256 }) => !before.some((old) => old.sha256 === sha256));
    expect(new Set(changed.map(({ name }) => name))).toEqual(new Set(plan.changes.map(({ name }) => name)));
    const run = (await service.run(service.runs("en")[0]!.id, "en"))!;
    for (const proof of run.proofs) expect(changed.map(({ serial }) => serial).join()).toContain(proof.is);
    expect(service.cluster(id, "en")?.row.status).toBe("healthy");

    await service.rollBackRun(run.id, wei, true);
    await clock.pass(minuteMs);
    expect(list()).toEqual(before);
  },
);

it("has no certificate that is not valid yet", async () => {
  const { service } = await simulated();
  const starts = service.store
    .list()
    .flatMap(({ scan }) => scan!.certificates.map(({ notBefore }) => notBefore!));
  expect(Math.max(...starts)).toBeLessThanOrEqual(start);
});

it("begins each row with the effect on its cluster", async () => {
  const { service } = await simulated();
  expect(
    Object.fromEntries(service.overview("en").clusters.map(({ id, effect }) => [id, effect])),
  ).toMatchObject({
    "pay-prod": "The control plane is failing.",
    "edge-hz": "Without a renewal, the control plane starts to fail on Mar 10.",
    "shop-prod": "Without a restart, some connections start to fail on Mar 13.",
    "depot-bj": "The state of the cluster is unknown.",
  });
});

it.each([
  [300, "cancelled", /^Without a renewal/],
  [7_000, "stopped", /^No renewal or repair can start/],
])("ends a run that is stopped after %i ms as %s", async (ms, state, effect) => {
  const { service, clock } = await simulated();
  const { id } = service.plans("en").find(({ cluster }) => cluster === "edge-hz")!;
  await service.approve(id, { start: "now", ticket: "", allowed: false }, wei);
  await clock.pass(ms);
  await service.stopRun(service.runs("en")[0]!.id, wei);
  await clock.pass(minuteMs);
  expect(service.runs("en")).toMatchObject([{ state }]);
  expect(service.cluster("edge-hz", "en")?.row.effect).toMatch(effect);
});
