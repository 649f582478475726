// The advice after a run that did not succeed.
import { expect, it } from "vitest";
import { reportFailure } from "../../src/cli/operation/run-failure.ts";
import { AppError } from "../../src/core/model/errors.ts";
import { digestOfPlan } from "../../src/core/plan/common/digest.ts";
import { rollbackRun } from "../../src/engine/rollback/rollback-run.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import { en } from "../../src/report/catalog/en.ts";
import { manyScene } from "../support/multi-node-plans.ts";

it("advises no new plan while a run whose sources have changed is open", async () => {
  const { many, plan } = manyScene({ order: "outage", defers: true });
  const { ports, hits } = many.spawn({
    onHit(point) {
      if (point === "run.before-verify-staged" && hits.includes("run.before-bounce"))
        throw new AppError("plan-stale", { differences: [] });
    },
  });
  const result = await runPlan(ports, plan);
  expect(result).toMatchObject({ outcome: "interrupted", error: { code: "plan-stale" } });

  const lines: string[] = [];
  reportFailure(result, { plan, targetArgs: [], io: { lang: "en", err: (line) => void lines.push(line) } });
  expect(lines.join("").match(/perennial \w+/g)).toEqual(["perennial rollback", "perennial resume"]);
  expect(lines.join("")).not.toContain(en.actions["repeat-to-plan"]);
});

it("ends with a rollback, which works, if etcd has a member that the plan lacks", async () => {
  const { many, before, plan: whole } = manyScene({ expired: false });
  const lacking = { ...whole, nodes: { ...whole.nodes!, members: whole.nodes!.members.slice(0, 2) } };
  const plan = { ...lacking, digest: digestOfPlan(lacking) };
  const result = await many.once(({ ports }) => runPlan(ports, plan));
  expect(result).toMatchObject({ outcome: "interrupted", error: { code: "gate-refused" } });

  const lines: string[] = [];
  reportFailure(result, { plan, targetArgs: [], io: { lang: "en", err: (line) => void lines.push(line) } });
  expect(lines.at(-1)).toMatch(/: perennial rollback last\n$/);
  expect(await many.once(({ ports }) => rollbackRun(ports, "last", { acceptExpired: false }))).toMatchObject({
    outcome: "rolled-back",
  });
  expect(many.trees()).toEqual(before);
});
