// The events that a real run would report for a simulated plan.
import { createHash } from "node:crypto";
import { dayMs } from "../../core/model/duration.ts";
import type { PhaseId, Step } from "../../core/model/plan/plan.ts";
import type { RunEvent } from "../../core/model/run/event.ts";
import type { PlanSummary, RunColumn } from "../model/plan-summary.ts";

const stepKinds: Readonly<Record<RunColumn, Step["kind"]>> = {
  save: "back-up",
  issue: "issue",
  stage: "stage",
  gate: "gate",
  swap: "swap",
  restart: "bounce",
  prove: "prove-live",
};

export function listApplyEvents(plan: PlanSummary, run: string, at: number): readonly RunEvent[] {
  const stepEvents = (column: RunColumn, phase: PhaseId, node?: string): readonly RunEvent[] =>
    plan.work
      .filter((work) => work.column === column && (node === undefined || work.node === node))
      .flatMap(({ ids }) =>
        ids.flatMap((id): readonly RunEvent[] => {
          // The view of a run reads only the kind and the id of a step.
          const step = { kind: stepKinds[column], id } as Step;
          const [, stepNode = "", consumer = ""] = id.split(":");
          const states = column === "restart" ? (["stopping", "returned", "well"] as const) : [];
          return [
            ...states.map((state) => ({ type: "process", node: stepNode, consumer, state }) as const),
            { type: "step-done", phase, step, changed: true },
          ];
        }),
      );
  const issued = plan.proofs.map(({ slot, subject }) => {
    const serialHex = createHash("sha256").update(`${run} ${slot}`).digest("hex").slice(0, 16);
    const facts = {
      slot,
      serialHex,
      notBefore: at,
      notAfter: at + 365 * dayMs,
      spkiSha256: "",
      certificateSha256: "",
    };
    return { type: "issued", name: subject, issued: facts } as const;
  });
  const files = plan.certificates;
  return [
    { type: "run-started", run, steps: plan.work.flatMap(({ ids }) => ids).length },
    { type: "phase-started", phase: "back-up", steps: files },
    ...stepEvents("save", "back-up"),
    { type: "phase-started", phase: "issue", steps: files },
    ...stepEvents("issue", "issue"),
    ...issued,
    { type: "phase-started", phase: "stage", steps: files },
    ...stepEvents("stage", "stage"),
    ...plan.nodes.flatMap((node): readonly RunEvent[] => [
      { type: "node-started", node },
      { type: "gate-passed", step: `gate:${node}`, demand: "quorum", members: plan.members },
      ...stepEvents("gate", "roll", node),
      ...stepEvents("swap", "roll", node),
      ...stepEvents("restart", "roll", node),
      {
        type: "live-proved",
        node,
        served: plan.proofs.filter((one) => one.node === node).map(({ subject }) => subject),
        wrote: true,
      },
      ...stepEvents("prove", "prove-live", node),
      { type: "node-done", node },
    ]),
    { type: "run-ended", run, outcome: "succeeded" },
  ];
}

export function listRollbackEvents(run: string): readonly RunEvent[] {
  return [
    { type: "rollback-started", run, cause: "operator" },
    { type: "run-ended", run, outcome: "rolled-back" },
  ];
}
