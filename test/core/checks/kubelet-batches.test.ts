import { describe, expect, it } from "vitest";
import {
  chooseKubeletBatch,
  listAwaitedPods,
  listUnprotected,
  listUnrecovered,
} from "../../../src/core/checks/restart/kubelet-batches.ts";
import type { NodePods, PodGroup, PodReadiness } from "../../../src/core/model/cluster/availability.ts";

/** Returns a node with one pod of the same name. */
function node(name: string, own: Partial<NodePods> = {}, pod: Partial<PodReadiness> = {}): NodePods {
  const pods = [{ name, isReady: true, changedAt: 1000, probeSeconds: 20, ...pod }];
  return { node: name, isReady: true, kubeletVersion: "1.20.15", pods, ...own };
}

function service(ready: string, unready = ""): PodGroup {
  return {
    kind: "service",
    name: "web",
    ready: new Set(ready),
    unready: new Set(unready),
    spare: ready.length - 1,
  };
}

const budget = (ready: string, spare: number): PodGroup => ({
  ...service(ready),
  kind: "poddisruptionbudget",
  spare,
});
const newer = { kubeletVersion: "1.35.0" };

describe("chooseKubeletBatch", () => {
  it.each<[string, PodGroup[], Partial<NodePods>, string]>([
    ["leaves a Service one endpoint", [service("abc")], {}, "ab"],
    ["counts endpoints on other nodes", [service("abcx")], {}, "abc"],
    ["does not count unready endpoints", [service("ab", "x")], {}, "ac"],
    [
      "does not separate nodes that it cannot protect",
      [service("a"), service("b"), budget("c", 0)],
      {},
      "abc",
    ],
    ["keeps a budget", [budget("abc", 1)], {}, "a"],
    ["makes progress despite an exhausted budget", [budget("abc", 0)], {}, "a"],
    ["ignores a budget whose pods stay ready", [budget("abc", 1)], newer, "abc"],
    ["does not delay nodes that are down", [service("ab")], { isReady: false }, "abc"],
  ])("%s", (_, groups, own, expected) => {
    const names = ["a", "b", "c"];
    expect(chooseKubeletBatch(names, { nodes: names.map((name) => node(name, own)), groups }).join("")).toBe(
      expected,
    );
  });
});

describe("listUnprotected", () => {
  it("reports only groups whose pods become unready", () => {
    const groups = [service("a"), service("ab"), budget("ab", 0)];
    expect(listUnprotected(node("a"), groups)).toEqual([
      { code: "only-endpoints", node: "a", names: ["web"] },
      { code: "budget-exceeded", node: "a", names: ["web"] },
    ]);
    expect(listUnprotected(node("a", newer), groups)).toEqual([]);
    expect(listUnprotected(node("a", {}, { probeSeconds: 0 }), groups)).toEqual([]);
  });
});

describe("a pod after a kubelet restart", () => {
  const reported = { changedAt: 101_000 };
  const unready = node("a", {}, { isReady: false });

  it.each<[string, boolean, { before?: NodePods; after?: NodePods; group?: PodGroup; waitedMs?: number }]>([
    ["has its old status", true, {}],
    ["changed before the kubelet started", true, { after: node("a", {}, { changedAt: 90_000 }) }],
    ["is not an endpoint yet", true, { after: node("a", {}, reported), group: service("b", "a") }],
    ["is on a node that is not ready yet", true, { after: node("a", { isReady: false }, reported) }],
    ["was reported by the new kubelet", false, { after: node("a", {}, reported) }],
    ["has stayed ready for longer than its probes take", false, { waitedMs: 50_000 }],
    ["has a kubelet that keeps its status", false, { before: node("a", newer) }],
    ["was unready before", false, { before: unready, after: unready }],
    ["was deleted", false, { after: node("a", { pods: [] }) }],
  ])("that %s is awaited: %s", (_, expected, scene) => {
    const { before = node("a"), after = node("a"), group = service("ab"), waitedMs = 0 } = scene;
    const awaited = listAwaitedPods(before, [service("ab")], { startedAt: 100_000, isReadBefore: true });
    expect(listUnrecovered(awaited, { nodes: [after], groups: [group] }, waitedMs).length > 0).toBe(expected);
  });
});
