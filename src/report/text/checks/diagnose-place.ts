// Determines on which machine the command recommended by `diagnose` has to run.
import type { DiagnoseResult, DiagnosisStep } from "../../../core/model/checks/diagnosis.ts";
import type { RunOn } from "../../catalog/action.ts";
import { flags } from "../../flags.ts";
import { toolCommand } from "../../tool-command.ts";

/** Steps whose command is Perennial itself with the current options. They run on this machine even with a cluster file. */
const toolSteps: ReadonlySet<DiagnosisStep["code"]> = new Set([
  "check",
  "diagnose",
  "as-root",
  "renew",
  "change-address",
  "recreate",
  "replace",
  "request",
  "run",
  "authority",
  "add-key-identifiers",
  "copies",
  "verify",
  "verify-there",
  "renew-there",
  "compare-nodes",
  "api-services",
  "check-backends",
  "migrate-kubelets",
  "next-step",
] as const);

/** Only `check` and `diagnose` accept collected facts. */
function readsCollectedFacts(step: DiagnosisStep): boolean {
  if (step.code === "authority") return step.authorities.length === 0;
  return step.code === "check" || step.code === "diagnose" || step.code === "as-root";
}

/**
 * Returns the machine on which to run the command of a remediation step.
 * `targetArgs` holds the command-line arguments that selected the node.
 */
export function locateStep(
  step: DiagnosisStep,
  { node, reach }: Pick<DiagnoseResult, "node" | "reach">,
  targetArgs: readonly string[],
): RunOn {
  if (step.code === "other-host" && step.host !== null) return { place: "node", node: step.host };
  if (
    step.code === "other-host" ||
    (step.code === "change-address" && step.unread === "control-plane") ||
    step.code === "check-there" ||
    (step.code === "renew" && step.scope === "worker" && !toolCommand(targetArgs).isCluster) ||
    step.code === "add-name-there" ||
    (step.code === "discovery-file" && node === null)
  )
    return { place: "control-plane-node" };
  if (node === null || step.code === "client-config") return { place: "here" };
  const isHere = targetArgs.includes(flags.facts)
    ? readsCollectedFacts(step)
    : reach === undefined || toolSteps.has(step.code);
  return isHere ? { place: "here" } : { place: "node", node };
}
