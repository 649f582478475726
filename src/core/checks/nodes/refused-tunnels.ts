// Recognizes the probes that a node's SSH server refused to forward. They say nothing about the health of a listener. Pure.
import type { LiveFacts } from "../../model/cluster/live.ts";
import type { MemberReading } from "../../model/cluster/quorum.ts";
import type { Plan } from "../../model/plan/plan.ts";
import { type Reason, hasReason } from "../../model/reason.ts";

export function isTunnelRefusal(reason: Reason | null): boolean {
  return reason !== null && hasReason(reason, "ssh-forwarding-disabled");
}

/** Checks whether any probe of a node was refused. `PermitOpen` can refuse some and allow the others. */
export function hasRefusedTunnel({ served, processes }: LiveFacts): boolean {
  return (
    [...served.values()].some((one) => one.state === "unreachable" && isTunnelRefusal(one.reason)) ||
    [...processes.values()].some(({ healthFailure }) => isTunnelRefusal(healthFailure))
  );
}

export function hasUnknownHealth({ answer }: MemberReading): boolean {
  return "unreachable" in answer && isTunnelRefusal(answer.unreachable);
}

/** Recognizes a saved plan of a release that restarted kubelets because it could not probe them. */
export function isPlannedWithoutTunnels({ restarts = [] }: Pick<Plan, "restarts">): boolean {
  return restarts.some(
    ({ consumer, reasons }) =>
      consumer === "kubelet" && reasons.some((one) => one.code === "unwell" && isTunnelRefusal(one.ailment)),
  );
}
