// Builds the preamble of a runbook: its working directory and the shell functions that its steps use.
import type { Plan } from "../../core/model/plan/plan.ts";
import { nodeStateDirectory } from "../../core/model/run/state-paths.ts";
import { isAuthorityStep, issueSteps } from "../../core/plan/common/steps.ts";
import {
  anchors,
  containers,
  lock,
  nodeRuntime,
  pem,
  runbookBase,
  runbookRestarts,
} from "../../core/shell/shell.gen.ts";
import { shellQuote } from "../shell.ts";

/** Returns the first 12 hex digits of the plan's digest, which name the working directory of a runbook or script. */
export function shortDigest({ digest }: Plan): string {
  return digest
    .replace(/^sha256:/, "")
    .slice(0, 12)
    .replace(/[^0-9a-f]/g, "0");
}

/**
 * Returns the shell lines that the operator must run first in every shell that is used for a runbook.
 * The lines change to the working directory and define the runbook's shell functions.
 */
export function preamble(plan: Plan, stateDirectory: string): readonly string[] {
  const root = plan.root.replace(/\/$/, "");
  const isLive = plan.phases.some(({ id }) => id === "restart" || id === "prove-live");
  return [
    "set -u; umask 077",
    // With several nodes, the runbook is run on each node, where its own lock and pending keys are stored.
    `S=${shellQuote(plan.nodes === undefined ? stateDirectory : `/${nodeStateDirectory}`)}`,
    `W="$S/by-hand-${shortDigest(plan)}"`,
    'mkdir -p -m 0700 "$W/before" && cd "$W"',
    runbookBase,
    lock,
    pem,
    ...(issueSteps(plan).some(isAuthorityStep) ? [anchors] : []),
    ...(isLive
      ? [`ROOT=${root === "" ? "''" : shellQuote(root)}`, containers, nodeRuntime, runbookRestarts]
      : []),
  ];
}
