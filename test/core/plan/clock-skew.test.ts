// Detecting clock skew, and its effect on a plan.
import { describe, expect, it } from "vitest";
import type { ClockWitness } from "../../../src/core/model/cluster/clock.ts";
import { checkClockWitnesses } from "../../../src/core/plan/common/clock-refusals.ts";
import { hasChanges } from "../../../src/core/plan/common/steps.ts";
import { buildPlan } from "../../../src/core/plan/renew/build.ts";
import {
  apiserverLeaf,
  authorityIn,
  controlPlane,
  day,
  factsOf,
  issuedAt,
  replacePair,
  today,
} from "../../support/control-plane.ts";
import { renewRequest } from "../../support/renew-request.ts";

const at = Date.UTC(2026, 10, 22, 16);
const minute = 60_000;
const codes = (...witnesses: readonly ClockWitness[]): readonly string[] =>
  checkClockWitnesses(witnesses, { node: "m1", at }).map(({ code }) => code);

const file = (instant: number): ClockWitness => ({ kind: "file", path: "/etc/kubernetes/x", at: instant });
const run = (instant: number): ClockWitness => ({ kind: "run", run: "20261122T160000Z-000000", at: instant });
const peer = (instant: number): ClockWitness => ({
  kind: "peer",
  endpoint: "https://lb.example:6443",
  at: instant,
  askedAt: at,
});

describe("a clock", () => {
  it("is suspect when files or journals are more than five minutes in the future", () => {
    expect(codes(file(at + 5 * minute), run(at + 5 * minute))).toEqual([]);
    expect(codes(file(at + 5 * minute + 1), run(at + 5 * minute + 1))).toEqual([
      "clock-behind-file",
      "clock-behind-run",
    ]);
  });

  it("is not suspect because of old files: a node may have been off for years", () => {
    expect(codes(file(at - 3000 * day), run(at - 3000 * day))).toEqual([]);
  });

  it("is suspect when another machine reports an earlier or later time", () => {
    expect(codes(peer(at + 5 * minute), peer(at - 5 * minute))).toEqual([]);
    expect(codes(peer(at - 730 * day), peer(at + 6 * minute))).toEqual(["clock-differs", "clock-differs"]);
  });

  it("is reported with the object and the timestamp", () => {
    expect(checkClockWitnesses([file(at + day), run(at + day), peer(at + day)], { node: "m1", at })).toEqual([
      {
        code: "clock-behind-file",
        nodes: ["m1"],
        address: "file:m1:/etc/kubernetes/x",
        at: Date.parse("2026-11-23T16:00:00.000Z"),
      },
      {
        code: "clock-behind-run",
        nodes: ["m1"],
        run: "20261122T160000Z-000000",
        at: Date.parse("2026-11-23T16:00:00.000Z"),
      },
      {
        code: "clock-differs",
        nodes: ["m1"],
        url: "https://lb.example:6443",
        at: Date.parse("2026-11-23T16:00:00.000Z"),
      },
    ]);
  });
});

const frame = { toolVersion: "1.2.3", root: "/" };
const refused = (plan: ReturnType<typeof buildPlan>): readonly string[] =>
  plan.refusals.map(({ code }) => code);

describe("a plan on a clock that is behind", () => {
  it("is refused, also when nothing would be due by that clock", async () => {
    const facts = await factsOf(await controlPlane());
    const clock = [file(today + day)];
    const plan = buildPlan({ ...facts, clock }, renewRequest, frame);
    expect(refused(plan)).toEqual(["clock-behind-file"]);
    expect(hasChanges(plan)).toBe(false);
    expect(refused(buildPlan({ ...facts, clock: [file(today)] }, renewRequest, frame))).toEqual([]);
  });

  it("proceeds with --accept-clock, and lists the overridden evidence", async () => {
    const facts = await factsOf(await controlPlane(), issuedAt + 366 * day);
    const clock = [file(facts.at + day)];
    const request = { ...renewRequest, acceptClock: true };
    const plan = buildPlan({ ...facts, clock }, request, frame);
    expect(refused(plan)).toEqual([]);
    expect(hasChanges(plan)).toBe(true);
    expect(plan.notices.find(({ code }) => code === "clock-accepted")).toMatchObject({
      doubts: [{ code: "clock-behind-file", address: "file:m1:/etc/kubernetes/x" }],
    });
    expect(plan.digest).toBe(buildPlan(facts, renewRequest, frame).digest);
  });

  it("does not mention an override that was not needed", async () => {
    const facts = await factsOf(await controlPlane());
    const plan = buildPlan({ ...facts, clock: [] }, { ...renewRequest, acceptClock: true }, frame);
    expect(plan.notices.map(({ code }) => code)).not.toContain("clock-accepted");
  });

  it("is refused when the CA is not yet valid, but not when a single certificate is not yet valid", async () => {
    const root = await controlPlane();
    const before = await factsOf(root, issuedAt - day);
    // The CA and the leaf certificates were all issued one day in the future.
    expect(new Set(refused(buildPlan({ ...before, clock: [] }, renewRequest, frame)))).toContain(
      "clock-behind-certificate",
    );
    await replacePair(root, "apiserver", {
      ...apiserverLeaf,
      notBefore: today + day,
      authority: authorityIn(root, "ca"),
    });
    const one = { ...(await factsOf(root)), clock: [] };
    expect(refused(buildPlan(one, renewRequest, frame))).toEqual([]);
    await replacePair(root, "apiserver-kubelet-client", {
      commonName: "kube-apiserver-kubelet-client",
      organizations: ["kubeadm:cluster-admins"],
      usages: ["clientAuth"],
      notBefore: today + 2 * day,
      notAfter: today + 300 * day,
      authority: authorityIn(root, "ca"),
    });
    const two = { ...(await factsOf(root)), clock: [] };
    expect(buildPlan(two, renewRequest, frame).refusals).toMatchObject([
      { code: "clock-behind-certificate", slots: ["m1/apiserver-kubelet-client"] },
    ]);
  });
});
