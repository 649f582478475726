// Recognizes saved plans of earlier releases that are unsafe to apply. Pure.
import type { Plan } from "../../model/plan/plan.ts";
import { hasReason } from "../../model/reason.ts";

/** Checks whether a plan restarts kubelets only because their probes were not forwarded. Only its stored reasons show this. */
export function isPlannedWithoutTunnels({ restarts = [] }: Pick<Plan, "restarts">): boolean {
  return restarts.some(
    ({ consumer, reasons }) =>
      consumer === "kubelet" &&
      reasons.some((one) => one.code === "unwell" && hasReason(one.ailment, "ssh-forwarding-disabled")),
  );
}
