// A plan prints one line for anything that is the same on several control-plane nodes.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { en } from "../../src/report/catalog/en.ts";
import { renderPlan } from "../../src/report/text/plans/plan-text.ts";
import { anyValue, messagePattern } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { freshFolder, unpackFixtures } from "../support/fixtures.ts";
import { samplePlan } from "./plan-samples.ts";

const now = Date.parse("2026-11-22T20:00:00Z");

it("lists common certificates once, others with their nodes, and each one in the data", async () => {
  const file = join(freshFolder(), "prod.yaml");
  const nodes = ["m1", "m2", "m3"].map(
    (name) => `{name: ${name}, root: ${join(unpackFixtures(), "kubeadm-ha-expired", name)}}`,
  );
  writeFileSync(file, `apiVersion: perennial/v1\nkind: Cluster\nname: prod\nnodes: [${nodes.join(", ")}]\n`);
  const { out } = await runCli(["plan", "--verbose", "-f", file], { now });
  expect(out.match(/^\S*apiserver .*RSA-2048.*$/gm)).toEqual([expect.stringMatching(/^apiserver /)]);
  expect(out).toMatch(/^m1\/kubelet\.conf /m);
  expect(out).toMatch(/^kubelet\.conf \(m2, m3\) /m);
  expect(out).toContain(en.plan.onEach("m1, m2, m3"));
  expect(out.split("\n").length).toBeLessThan(50);
  const data = JSON.parse((await runCli(["plan", "-f", file, "-o", "json"], { now })).out) as Plan;
  expect(data.decisions.filter(({ slot }) => slot.endsWith("/apiserver"))).toHaveLength(3);
});

it("lists processes that are restarted for the same reason once", () => {
  const restart = (node: string, slot: string) =>
    ({ node, consumer: "etcd", action: "bounce", reasons: [{ code: "holds-expired", slot }] }) as const;
  const restarts = [
    restart("m1", "m1/etcd-peer"),
    restart("m2", "m2/etcd-peer"),
    restart("m3", "m3/etcd-server"),
  ];
  const lines = renderPlan(samplePlan({ restarts }), { lang: "en", color: false }).split("\n");
  const line = (name: string, slot: string) =>
    `  - ${en.live.bounce(name, en.live.restartReasons["holds-expired"]({ code: "holds-expired", slot }))}`;
  expect(lines.filter((text) => messagePattern(line(anyValue, anyValue)).test(text))).toEqual([
    line("m1, m2 etcd", "etcd-peer"),
    line("m3 etcd", "m3/etcd-server"),
  ]);
});
