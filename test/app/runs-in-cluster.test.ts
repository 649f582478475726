// Runs stored in a cluster are read in one batch, because each request costs a round trip.
import { expect, it } from "vitest";
import { applyPlan } from "../../src/app/operations/run/apply.ts";
import { openApiPlace } from "../../src/app/target/api-place.ts";
import { openPlace } from "../../src/app/target/target.ts";
import { newestEntry } from "../../src/engine/journal/runs.ts";
import { hostedMesh } from "../support/hosted-mesh.ts";
import { renewRequest } from "../support/renew-request.ts";
import { planFor } from "../support/snapshots.ts";

it("finds the newest entry of several runs with as many requests as for one run", async () => {
  const cluster = hostedMesh();
  const place = openApiPlace({ client: cluster.client, namespace: "istio-system", name: "toy", live: null });
  const choice = { id: "hosted-mesh", params: { mesh: "toy" } };
  const options = { environment: {}, choice, isMachineClock: false, allowLinksTo: [], stateDirectory: null };
  const session = openPlace(place, options);
  const questions: number[] = [];
  const runs: string[] = [];
  for (const _ of ["first", "second", "third"]) {
    const plan = await planFor(session, { request: { ...renewRequest, all: true }, at: Date.now() });
    const { run, outcome } = await applyPlan(session, plan, {});
    expect(outcome).toBe("succeeded");
    runs.push(run);
    cluster.asked.length = 0;
    expect((await newestEntry(place.state("")))?.run).toBe(run);
    questions.push(cluster.asked.length);
  }
  expect(new Set(runs).size).toBe(3);
  expect(new Set(questions).size).toBe(1);
});
