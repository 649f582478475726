// A process that is restarted only if needed, and whose health check has no result.
import { expect, it } from "vitest";
import { resumeRun } from "../../src/engine/run/resume-run.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import { renderError } from "../../src/report/text/error-text.ts";
import { withFailingReads } from "../support/failing-reads.ts";
import { type ManyScene, manyScene } from "../support/multi-node-plans.ts";

const succeeded = { outcome: "succeeded", error: null };

/** Runs the plan while the health of m2's etcd is unknown until that member is restarted. */
function run({ many, plan }: ManyScene, onCheck = () => {}) {
  const start = many.log.length;
  // A recovery checks only the certificate of a member, which is unhealthy until its peers return.
  const check = plan.nodes?.order === "outage" ? "m2 served 2379" : "m2 health etcd";
  return many.once(({ ports }) => {
    const failing = withFailingReads(ports, (read) => {
      if (read !== check || many.log.includes("m2 start etcd", start)) return null;
      onCheck();
      return "cut off";
    });
    return runPlan(failing, plan);
  });
}

it.each(["rolling", "outage"] as const)(
  "stops a healthy cluster's %s run without a restart or a rollback",
  async (order) => {
    const scene = manyScene({ order, expired: false });
    const { many, before } = scene;
    const { outcome, error } = await run(scene);
    expect(outcome).toBe("interrupted");
    expect(JSON.stringify(renderError(error, "en"))).toMatch(/m2.*etcd was not restarted.*ECONNRESET/);
    expect(many.trees()["m2"]).not.toEqual(before["m2"]);
    expect(await resumeRun(many.spawn().ports, undefined)).toMatchObject(succeeded);
    expect(many.log).not.toContain("m2 stop etcd");
  },
);

it.each([{ order: "outage" }, { expired: false, acceptOutage: true }] as const)(
  "restarts it in a plan with %o",
  async (options) => {
    expect(await run(manyScene(options))).toMatchObject(succeeded);
  },
);

it("restarts it if it still serves the old certificate", async () => {
  const scene = manyScene({ expired: false });
  scene.many.live("m2").behaviour("etcd").reloadsAfterMs = null;
  expect(await run(scene)).toMatchObject(succeeded);
});

it("starts it if it has stopped", async () => {
  const scene = manyScene({ expired: false });
  expect(await run(scene, () => scene.many.live("m2").end("etcd"))).toMatchObject(succeeded);
});
