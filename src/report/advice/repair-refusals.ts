// Advice for a webhook or an aggregated API that Perennial does not repair, and for a CSR that it does not approve.
import { formatRepairTarget, type RepairTarget, repairTargetFor } from "../../core/model/in-cluster.ts";
import { assertNever } from "../../core/model/errors.ts";
import type { RepairRefusal } from "../../core/model/repair.ts";
import { closestName } from "../closest-name.ts";
import { flags } from "../flags.ts";
import { shellQuote } from "../shell.ts";
import type { Tool } from "../tool-command.ts";
import { type Action, distinctActions, note, run, when } from "./action.ts";
import { clockCommand } from "./commands/clock.ts";
import { recreateAsMutable } from "./commands/kubectl-object.ts";
import { kubectlCommand, restartWorkloadCommands } from "./commands/kubectl-in-cluster.ts";
import type { ErrorAdvisers } from "./errors.ts";
import { ownerActions } from "./owner-procedures.ts";

const maxSimilar = 3;

function targetCommand(command: "plan" | "renew", targets: readonly RepairTarget[], tool: Tool): string {
  return tool([command, ...new Set(targets.map((one) => shellQuote(formatRepairTarget(one))))].join(" "));
}

/** Returns the names that differ from `name` by a typing error, contain it, or are contained in it. */
function findSimilarNames(name: string, known: readonly string[]): readonly string[] {
  const related = known.filter((one) => one.includes(name) || name.includes(one));
  return [...new Set([closestName(name, known) ?? [], related].flat())].slice(0, maxSimilar);
}

function adviseNotFound(target: RepairTarget, known: readonly string[], tool: Tool): readonly Action[] {
  const similar =
    "name" in target ? findSimilarNames(target.name, known).map((name) => ({ ...target, name })) : [];
  if (similar.length === 0) return [run("repair-list-targets", tool("verify"))];
  return similar.map((one) => run("repair-similar", targetCommand("plan", [one], tool), { name: one.name }));
}

/**
 * Returns the next steps for a target that cannot be repaired. `retry` is the command that was refused, and defaults to `renew`
 * with that target.
 */
export function adviseRepairRefusal(
  refusal: RepairRefusal,
  tool: Tool,
  retry: string = targetCommand("renew", [refusal.target], tool),
): readonly Action[] {
  const { target } = refusal;
  const kubectl = (...args: readonly string[]): string => kubectlCommand(tool, null, args);
  const name = "name" in target ? target.name : "";
  const again = run("repair-again", retry);
  switch (refusal.code) {
    case "not-found":
      return adviseNotFound(target, refusal.known, tool);
    case "not-read":
      return [run("repair-check-access", kubectl("auth", "can-i", "--list"))];
    case "service-missing": {
      const { address } = refusal;
      const namespace = address.kind === "service" ? address.namespace : null;
      return [run("repair-find-service", kubectlCommand(tool, namespace, ["get", "services"]))];
    }
    case "external-backend":
      return [run("repair-external", tool("verify"))];
    case "secret-unknown":
      return [
        ...restartWorkloadCommands(refusal.workloads, tool).map((command) =>
          run("repair-restart-workload", command),
        ),
        run("repair-see-product", tool("verify")),
      ];
    case "secret-immutable":
      return [run("repair-make-mutable", recreateAsMutable(refusal.secret, tool)), again];
    case "not-verified":
      return [run("repair-describe-api", kubectl("describe", "apiservice", name))];
    case "owned":
      return [...ownerActions(refusal, tool), run("repair-then-verify", tool("verify"))];
    case "clock-behind":
      return [run("repair-compare-clock", clockCommand)];
    case "bare-pod": {
      const { namespace, name: pod } = refusal.workload;
      return [
        run("repair-use-controller", kubectlCommand(tool, namespace, ["get", "pod", pod, "-o", "yaml"])),
      ];
    }
    case "blocks-itself":
      return [note("repair-suspension"), run("repair-suspend", `${retry} ${flags.suspendWebhooks}`)];
    case "blocked-by-other":
      return [
        run("repair-other-first", targetCommand("renew", refusal.webhooks.map(repairTargetFor), tool)),
        again,
      ];
    case "csr-rejected": {
      const { objection } = refusal;
      if (objection.code === "superseded")
        return [run("repair-newer-csr", targetCommand("renew", [{ kind: "csr", name: objection.by }], tool))];
      // The request comes last, because operators tend to run the last line.
      return [
        ...when(
          objection.code !== "not-compared" && objection.code !== "other-signer",
          run("repair-deny-csr", kubectl("certificate", "deny", name)),
        ),
        run("repair-show-csr", kubectl("describe", "csr", name)),
      ];
    }
    default:
      return assertNever(refusal);
  }
}

export const repairAdvisers = {
  "repair-refused": ({ refusals, typed }, tool) =>
    distinctActions(
      refusals.flatMap((refusal) =>
        adviseRepairRefusal(refusal, tool, typed === undefined ? undefined : `${tool.program} ${typed}`),
      ),
    ),
  "repair-needs-api": ({ targets }, { program }) => [
    run(
      "repair-with-kubeconfig",
      `${program} plan ${targets.map(shellQuote).join(" ")} ${flags.kubeconfig} FILE`,
    ),
  ],
  "repair-other-cluster": () => [note("repair-same-cluster")],
  "approval-needed": ({ typed, digest, planArguments }, { program }) => {
    const command = `${program} ${typed}`;
    if (digest !== undefined)
      return [run("csr-apply-digest", `${command} ${flags.approved} ${shellQuote(digest)}`)];
    if (planArguments === undefined) return [run("csr-apply-digest", command)];
    return [
      run("csr-save-plan", `${program} plan ${planArguments} ${flags.out} FILE`),
      run("csr-prompt", command),
    ];
  },
} satisfies Partial<ErrorAdvisers>;
