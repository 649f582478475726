// The workers that a recovery repairs while the control plane starts.
import { describe, expect, it } from "vitest";
import type { Facts } from "../../../src/core/checks/facts.ts";
import type { LiveFacts } from "../../../src/core/model/cluster/live.ts";
import type { Phase } from "../../../src/core/model/plan/plan.ts";
import { planEarlyWorkers } from "../../../src/core/plan/common/early-workers.ts";

const now = 1_000_000;
type State = "valid" | "expired" | "missing";

/** Plans for nodes whose process, a controller manager on `m*` and a kubelet on `w*`, reads certificates in the given states. */
function plan(
  certificates: Readonly<Record<string, State>>,
  order: "outage" | "rolling" = "outage",
): unknown {
  const slots = Object.entries(certificates).map(([id, state]): [string, unknown] => {
    const file = { store: "file", node: id.slice(0, 2), path: `/${id}` };
    const leaf = { notAfter: state === "valid" ? now * 2 : now / 2 };
    return [
      id,
      {
        certificate: state === "missing" ? { state } : { state: "present", value: { leaf } },
        slot: { holder: { form: "kubeconfig", file }, authority: null },
        objects: [],
      },
    ];
  });
  const nodes = [...new Set(Object.keys(certificates).map((id) => id.slice(0, 2)))];
  const live = nodes.map((node) => {
    const consumer = node.startsWith("m") ? "kube-controller-manager" : "kubelet";
    const reads = Object.keys(certificates).filter((id) => id.startsWith(node));
    return { inventory: { node, processes: [{ node, consumer, reads }] }, processes: new Map() };
  });
  const workers = nodes.filter((node) => node.startsWith("w")).map((node) => ({ node, steps: [] }));
  const phases: readonly Phase[] = [{ id: "workers", nodes: workers }];
  const facts = { at: now, slots: new Map(slots), authorities: new Map() } as unknown as Facts;
  return planEarlyWorkers(facts, live as unknown as LiveFacts[], { order, phases }).earlyWorkers;
}

const workers = {
  "w1/kubelet.conf": "expired",
  "w2/kubelet.conf": "missing",
  "w3/kubelet.conf": "valid",
  "w3/kubelet-server": "expired",
  "w4/kubelet.conf": "expired",
  "w4/kubelet-client": "valid",
} as const;
const halfRenewed = {
  "m1/controller-manager.conf": "valid",
  "m2/controller-manager.conf": "expired",
} as const;

describe("early workers", () => {
  it("are those whose kubelets cannot authenticate, if one controller manager can", () => {
    expect(plan({ ...halfRenewed, ...workers })).toEqual(["w1", "w2"]);
  });

  it("are not needed if every controller manager waits for its kubeconfig", () => {
    expect(plan({ "m1/controller-manager.conf": "expired", ...workers })).toBeUndefined();
  });

  it("do not exist in a rolling renewal", () => {
    expect(plan({ ...halfRenewed, ...workers }, "rolling")).toBeUndefined();
  });
});
