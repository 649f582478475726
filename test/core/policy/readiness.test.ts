import { expect, it } from "vitest";
import { evaluateNodeReadiness, toInitialHeartbeat } from "../../../src/core/policy/readiness.ts";

it.for([
  ["is recent and follows the last restart", 3000, 5000, true, ["w1"]],
  ["precedes the last restart", 6000, 5000, true, []],
  ["is overdue", 30_000, 60_000, true, []],
  ["has no known age", undefined, 60_000, true, []],
  ["is that of a node that is not Ready", 3000, 5000, false, []],
] as const)(
  "counts the nodes whose first heartbeat %s",
  ([, heartbeatAgeMs, sinceRestartMs, isReady, ready]) => {
    const report = { name: "w1", isReady, reason: "", heartbeat: "a", heartbeatAgeMs };
    const first = new Map([["w1", toInitialHeartbeat(report, sinceRestartMs)]]);
    expect(evaluateNodeReadiness(first, [report]).ready).toEqual(ready);
  },
);
