import { expect, it } from "vitest";
import { parseWorkload } from "../../../src/drivers/kubernetes/in-cluster/read-users.ts";

const rolling = (rollingUpdate: object) => ({ strategy: { rollingUpdate } });
const hostPort = { template: { spec: { containers: [{ ports: [{ hostPort: 443 }] }] } } };
const claim = { template: { spec: { volumes: [{ persistentVolumeClaim: {} }] } } };

it.each([
  ["deployment", 1, {}, false],
  ["deployment", 3, { strategy: { type: "Recreate" } }, true],
  ["deployment", 1, rolling({ maxSurge: 0, maxUnavailable: "25%" }), true],
  ["deployment", 2, rolling({ maxSurge: 0, maxUnavailable: 1 }), false],
  ["deployment", 1, rolling({ maxUnavailable: 1 }), false],
  ["deployment", 1, hostPort, true],
  ["deployment", 2, hostPort, false],
  ["deployment", 1, claim, true],
  ["deployment", 1, { ...claim, ...rolling({ maxUnavailable: 1 }) }, true],
  ["statefulset", 1, {}, true],
  ["statefulset", 2, {}, false],
  ["daemonset", 1, {}, true],
  ["daemonset", 3, {}, false],
  ["daemonset", 3, { updateStrategy: { rollingUpdate: { maxUnavailable: "90%" } } }, true],
] as const)("the restart of a %s with %d Ready pods and %j has a gap: %s", (kind, count, spec, expected) => {
  const object =
    kind === "daemonset"
      ? { spec, status: { desiredNumberScheduled: count, numberReady: count } }
      : { spec: { ...spec, replicas: count }, status: { readyReplicas: count } };
  expect(parseWorkload(kind, object).template.hasRestartGap).toBe(expected);
});
