// On a running node, one renewal must repair everything that its verification depends on.
import { rmSync, truncateSync } from "node:fs";
import { expect, it } from "vitest";
import { check } from "../../../src/core/checks/check.ts";
import { nextStep } from "../../../src/core/plan/next-step/next-step.ts";
import { trialPlanner } from "../../../src/core/plan/next-step/trial-renewal.ts";
import { controlPlane, edit, factsOf, pki } from "../../support/control-plane.ts";

it("adds a missing SAN in the run that replaces a lost key", async () => {
  const root = await controlPlane();
  const manifest = "etc/kubernetes/manifests/kube-apiserver.yaml";
  edit(root, manifest, "--advertise-address=192.0.2.11", "--advertise-address=192.0.2.99");
  rmSync(pki(root, "etcd/server.key"));
  const facts = await factsOf(root);
  const findings = check(facts, { withinMs: 0 });
  const plan = trialPlanner(facts, null);
  const situation = { facts, findings, withinSeconds: 0, hasClusterFile: false, peers: null, plan };

  const step = nextStep(situation);
  expect(
    step.code === "renew" &&
      plan(step)?.decisions.flatMap(({ slot, action }) => (action === "renew" ? slot : [])),
  ).toEqual(["m1/apiserver", "m1/etcd-server"]);
  expect(step).toMatchObject({
    code: "renew",
    slots: [],
    addSans: [{ slot: "m1/apiserver", value: "192.0.2.99" }],
  });
});

it.each(["front-proxy-ca.crt", "sa.key"])(
  "restores a damaged %s before a renewal that restarts processes",
  async (name) => {
    const root = await controlPlane();
    truncateSync(pki(root, name), 100);
    rmSync(pki(root, "etcd/server.key"));
    const facts = await factsOf(root);
    const findings = check(facts, { withinMs: 0 });
    const plan = trialPlanner(facts, null);
    const situation = { facts, findings, withinSeconds: 0, hasClusterFile: false, peers: null, plan };

    expect(nextStep(situation)).toMatchObject({ code: "renew" });
    expect(nextStep({ ...situation, restartsProcesses: true })).toEqual({
      code: "restore-lost-files",
      files: [{ node: "m1", path: `/etc/kubernetes/pki/${name}` }],
    });
  },
);
