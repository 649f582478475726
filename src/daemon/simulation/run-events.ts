// The events that a real run would report for a simulated plan.
import type { PhaseId, Step } from "../../core/model/plan/plan.ts";
import type { RunEvent } from "../../core/model/run/event.ts";
import { type PlanSummary, type RunColumn, replacesCertificate } from "../model/plan-summary.ts";
import type { ScanResult } from "../model/scan-result.ts";

const stepKinds: Readonly<Record<RunColumn, Step["kind"]>> = {
  save: "back-up",
  issue: "issue",
  stage: "stage",
  gate: "gate",
  swap: "swap",
  restart: "bounce",
  prove: "prove-live",
};

/** `renewed` has the certificates that the run issues. */
export function listApplyEvents(plan: PlanSummary, run: string, renewed: ScanResult): readonly RunEvent[] {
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
  const issued = renewed.certificates
    .filter((one) => replacesCertificate(plan, one))
    .map(({ slot, name, serialHex, notBefore, notAfter, sha256 }): RunEvent => {
      const dates = { notBefore: notBefore ?? 0, notAfter: notAfter ?? 0 };
      return {
        type: "issued",
        name,
        issued: { slot, serialHex, ...dates, spkiSha256: "", certificateSha256: sha256 },
      };
    });
  const files = issued.length;
  const preparation: readonly RunEvent[] = [
    { type: "phase-started", phase: "back-up", steps: files },
    ...stepEvents("save", "back-up"),
    { type: "phase-started", phase: "issue", steps: files },
    ...stepEvents("issue", "issue"),
    ...issued,
    { type: "phase-started", phase: "stage", steps: files },
    ...stepEvents("stage", "stage"),
  ];
  const quorum = { type: "gate-passed", step: "gate", demand: "quorum", members: plan.members } as const;
  const verify = (node: string): readonly RunEvent[] => [
    {
      type: "live-proved",
      node,
      served: plan.proofs.filter((one) => one.node === node).map(({ subject }) => subject),
      wrote: true,
    },
    ...stepEvents("prove", "prove-live", node),
  ];
  const roll = (node: string): readonly RunEvent[] => [
    { type: "node-started", node },
    { ...quorum, step: `gate:${node}` },
    ...stepEvents("gate", "roll", node),
    ...stepEvents("swap", "roll", node),
    ...stepEvents("restart", "roll", node),
    ...verify(node),
    { type: "node-done", node, ...(files === 0 && { renewsNothing: true }) },
  ];
  const restartTogether = (consumer: string): readonly RunEvent[] => [
    ...stepEvents("restart", "restart").filter((event) =>
      event.type === "step-done"
        ? event.step.id.endsWith(`:${consumer}`)
        : "consumer" in event && event.consumer === consumer,
    ),
    ...(consumer === "etcd" ? [quorum] : []),
  ];
  return [
    { type: "run-started", run, steps: plan.work.flatMap(({ ids }) => ids).length },
    ...(files === 0 ? [] : preparation),
    ...(plan.order === "rolling"
      ? plan.nodes.flatMap(roll)
      : [
          ...stepEvents("gate", "gate"),
          ...stepEvents("swap", "swap"),
          ...plan.restarts.flatMap(restartTogether),
          ...plan.nodes.flatMap(verify),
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
