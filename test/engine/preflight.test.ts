// The means that a run, a resume and a rollback try before their first write.
import { describe, expect, it } from "vitest";
import { orError } from "../../src/core/model/errors.ts";
import { unknown } from "../../src/core/model/observation.ts";
import { makeReason } from "../../src/core/model/reason.ts";
import type { EnginePorts } from "../../src/engine/ports/engine-ports.ts";
import { rollbackRun } from "../../src/engine/rollback/rollback-run.ts";
import { preflightRun } from "../../src/engine/run/preflight.ts";
import { resumeRun } from "../../src/engine/run/resume-run.ts";
import { runPlan } from "../../src/engine/run/run-plan.ts";
import { renderError } from "../../src/report/text/error-text.ts";
import { plannedMove } from "../crash/scenes/reconfiguration.ts";
import { copyInSecret, endedOutage, rollingRenewal } from "../crash/scenes/renewal.ts";
import type { Scene } from "../crash/scenes/scene.ts";
import { type ChooseFault, withFailingReads } from "../support/failing-reads.ts";
import { type ManyScene, manyScene } from "../support/multi-node-plans.ts";

const deny =
  (pattern: RegExp): ChooseFault =>
  (read) =>
    pattern.test(read) ? "denied" : null;
const preflight = ({ many, plan }: ManyScene, choose: ChooseFault): Promise<void> =>
  preflightRun({ ports: withFailingReads(many.spawn().ports, choose), plan, signal: undefined });

function preflightWithout(action: string, scene: Scene): Promise<void> {
  const base = scene.spawn().ports;
  const live: EnginePorts["live"] = (node) => ({
    ...base.live!(node),
    api: {
      ...base.live!(node).api,
      listDenied: async ({ actions }) =>
        actions.filter(({ verb, resource }) => `${verb} ${resource}` === action),
    },
  });
  return preflightRun({ ports: { ...base, live }, plan: scene.plan, signal: undefined });
}

/** Returns a scene whose preview lists the Secret that its run updates. */
async function previewedCopy(): Promise<Scene> {
  const scene = await copyInSecret();
  const { stages } = await runPlan(scene.spawn().ports, scene.plan);
  return { ...scene, plan: { ...scene.plan, preview: stages.map(({ survey }) => survey) } };
}

describe("a new run", () => {
  it.each([
    ["process kubelet", "supervisor", "kubelet"],
    ["served 6443", "listener", "127.0.0.1:6443"],
    ["health 10248", "listener", "127.0.0.1:10248/readyz"],
    ["status", "etcd", "127.0.0.1:2379"],
  ])("is refused with the nodes, the cause and a next step if %s is denied", async (read, means, subject) => {
    const error = await orError(preflight(manyScene({ expired: false }), deny(new RegExp(`m[23] ${read}`))));
    expect(error).toMatchObject({
      code: "preflight-failed",
      params: { nodes: ["m2", "m3"], means, subject },
    });
    const rendered = renderError(error, "en");
    expect(JSON.stringify(rendered)).toMatch(/on m2, m3: cannot .*EACCES/);
    expect(rendered.actions).toMatchObject([{ code: `restore-${means}-access` }]);
  });

  it("is refused if the route to etcd times out", async () => {
    const { many, plan } = manyScene({ expired: false });
    const base = many.spawn().ports;
    const unreachable = unknown(makeReason("connection-timed-out"));
    const live: EnginePorts["live"] = (node) => ({
      ...base.live!(node),
      etcd: { ...base.live!(node).etcd, readStatus: async () => ({ unreachable }) },
    });
    await expect(preflightRun({ ports: { ...base, live }, plan, signal: undefined })).rejects.toMatchObject({
      code: "preflight-failed",
      params: { means: "etcd" },
    });
  });

  it.each([
    ["list nodes", rollingRenewal],
    ["get leases", rollingRenewal],
    ["patch daemonsets", plannedMove],
    ["get secrets", previewedCopy],
  ])("is refused if the administrator may not %s", async (action, create) => {
    const error = await orError(preflightWithout(action, await create()));
    expect(JSON.stringify(renderError(error, "en"))).toContain(
      `kubernetes-admin has no permission to ${action}`,
    );
  });

  it.each([
    ["update leases", rollingRenewal],
    ["patch secrets", previewedCopy],
    ["get leases", endedOutage],
  ])(
    "starts without permission to %s if that is optional, or if it is a recovery",
    async (action, create) => {
      await expect(preflightWithout(action, await create())).resolves.toBeUndefined();
    },
  );

  it("is not refused for a server that is down or hangs, or for one lost connection", async () => {
    const scene = manyScene({ expired: false });
    for (const name of ["etcd", "kube-apiserver"]) scene.many.live("m1").end(name);
    const lost = new Set(["m3 served 6443"]);
    const choose: ChooseFault = (read) =>
      /m2 (served|health|status)/.test(read) ? "slow" : lost.delete(read) ? "cut off" : null;
    await expect(preflight(scene, choose)).resolves.toBeUndefined();
  });

  it("waits for no server of an expired cluster", async () => {
    const kinds = new Set<string | undefined>();
    await preflight(manyScene({ order: "outage" }), (read) => {
      kinds.add(read.split(" ")[1]);
      return null;
    });
    expect([...kinds]).toEqual(["process"]);
  });
});

describe("an open run", () => {
  it("is neither resumed nor rolled back without a supervisor, but gets its stopped member back", async () => {
    const { many, plan } = manyScene({ expired: false, etcdReloads: false });
    many.live("m2").behaviour("etcd").returnsAfterMs = null;
    const victim = many.spawn({
      onHit: () => {
        if (many.log.includes("m2 stop etcd")) many.kill(victim);
      },
    });
    await runPlan(victim.ports, plan).catch(() => {});
    expect(many.live("m2").isUp("etcd")).toBe(false);
    const before = many.trees();
    const ports = withFailingReads(many.spawn().ports, deny(/m2 process kube-scheduler/));
    const refusal = { code: "preflight-failed", params: { nodes: ["m2"] } };
    await expect(rollbackRun(ports, "last", { acceptExpired: false })).rejects.toMatchObject(refusal);
    await expect(resumeRun(ports, undefined)).rejects.toMatchObject(refusal);
    expect(many.trees()).toEqual(before);
    expect(many.live("m2").isUp("etcd")).toBe(true);
  });
});
