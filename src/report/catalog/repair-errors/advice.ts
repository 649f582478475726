// Advice for errors about repairs that are refused.
import {
  formatRepairTarget,
  type RepairTarget,
  repairTargetFor,
  tryParseRepairTarget,
} from "../../../core/model/cluster/in-cluster.ts";
import { formatWorkload } from "../../../core/model/cluster/workload.ts";
import { assertNever } from "../../../core/model/errors.ts";
import type { Deadlock, RepairRefusal } from "../../../core/model/plan/repair.ts";
import { mutableCopyName } from "../../../core/plan/repair/mutable-copy.ts";
import { closestName } from "../../closest-name.ts";
import { clockCommand } from "../../commands/clock.ts";
import { failurePolicyCommands } from "../../commands/failure-policy.ts";
import { kubectlCommand } from "../../commands/kubectl-in-cluster.ts";
import { copyAsMutable } from "../../commands/kubectl-object.ts";
import { repairTargetsCommand } from "../../commands/repair-targets.ts";
import { flags } from "../../flags.ts";
import { shellQuote } from "../../shell.ts";
import type { Tool } from "../../tool-command.ts";
import { type Action, distinctActions, note, run, when } from "../action.ts";
import { ownerActions } from "../owners/advice.ts";
import { restartWithKubectl } from "../remedies/advice.ts";
import type { TopicAdvice } from "../subject.ts";

const maxSimilar = 3;

/** Returns the names that differ from `name` by a typing error, contain it, or are contained in it. */
function findSimilarNames(name: string, known: readonly string[]): readonly string[] {
  const related = known.filter((one) => one.includes(name) || name.includes(one));
  return [...new Set([closestName(name, known) ?? [], related].flat())].slice(0, maxSimilar);
}

/** Replaces a target in a quoted command line. It removes `--yes`, because the new target is only a guess. */
function withTarget(command: string, typed: RepairTarget, meant: RepairTarget): string {
  const words = command.match(/(?:'[^']*'|\\.|\S)+/g) ?? [];
  return words
    .filter((word) => word !== flags.yes && !/^-[vkK]*y[vkK]*$/.test(word))
    .map((word) => {
      const name = word.replaceAll("'", "");
      // `csr approve` accepts a name without its kind.
      const target = tryParseRepairTarget(name) ?? tryParseRepairTarget(`csr/${name}`);
      const isTyped = target !== null && formatRepairTarget(target) === formatRepairTarget(typed);
      return isTyped ? shellQuote(formatRepairTarget(meant)) : word;
    })
    .join(" ");
}

/** A kubelet keeps an immutable Secret in its cache even if it is recreated, so the copy needs a new name. */
function adviseImmutable(
  { secret, workloads }: Extract<RepairRefusal, { code: "secret-immutable" }>,
  tool: Tool,
): readonly Action[] {
  const kubectl = (...args: readonly string[]): string => kubectlCommand(tool, secret.namespace, args);
  const names = { name: secret.name, copy: mutableCopyName(secret) };
  const controlled = new Set(
    workloads.flatMap(({ kind, name }) => (kind === "pod" ? [] : `${kind}/${name}`)),
  );
  // Pods would not start without the copy.
  const edit = `${kubectl("get", `secret/${names.copy}`)} && ${kubectl("edit", ...controlled)}`;
  return [
    run("repair-copy-secret", copyAsMutable(secret, tool)),
    controlled.size === 0 ? note("repair-use-copy", names) : run("repair-use-copy", edit, names),
    ...[...controlled].map((one) =>
      run("repair-await-rollout", kubectl("rollout", "status", one, "--timeout=5m")),
    ),
  ];
}

function adviseNotFound(
  { target, known }: Extract<RepairRefusal, { code: "not-found" }>,
  tool: Tool,
  retry: string,
): readonly Action[] {
  const similar =
    "name" in target ? findSimilarNames(target.name, known).map((name) => ({ ...target, name })) : [];
  if (similar.length === 0) return [run("repair-list-targets", tool("verify"))];
  return similar.map((one) => run("repair-similar", withTarget(retry, target, one), { name: one.name }));
}

/**
 * Returns the next steps for a target that cannot be repaired. `retry` is the command that was refused, and defaults to `repair`
 * with that target.
 */
export function adviseRepairRefusal(
  refusal: RepairRefusal,
  tool: Tool,
  retry: string = repairTargetsCommand([refusal.target], tool),
): readonly Action[] {
  const { deadlock } = refusal;
  if (deadlock === undefined) return adviseCause(refusal, tool, retry);
  const setPolicy = (policy: "Fail" | "Ignore") => failurePolicyCommands(deadlock.webhooks, policy, tool);
  const suspendFor = (steps: readonly Action[]): readonly Action[] => [
    note("backend-suspend-manually"),
    ...setPolicy("Ignore").map((command) => run("deadlock-suspend", command)),
    ...steps,
    ...setPolicy("Fail").map((command) => run("deadlock-restore", command)),
  ];
  const restartAfter = (...steps: readonly Action[]): readonly Action[] => [
    ...suspendFor([...steps, ...startPods(deadlock, steps, tool)]),
    run("repair-then-verify", tool("verify")),
  ];
  if (refusal.code === "secret-unknown") return restartAfter(note("deadlock-renew"));
  if (refusal.code === "secret-missing")
    return restartAfter(note("deadlock-restore-secret", { names: refusal.missing }));
  if (refusal.code === "owned") return restartAfter(...ownerActions(refusal, tool));
  if (refusal.code === "secret-immutable")
    return [...suspendFor(adviseImmutable(refusal, tool)), run("repair-again", retry)];
  // Removing any other cause needs no suspension, and may let Perennial repair the backend.
  return [...adviseCause(refusal, tool, retry), ...restartAfter()];
}

/** Restarts the workloads unless an earlier step does, because a controller waits many minutes before it retries a rejected pod. */
function startPods({ workloads }: Deadlock, earlier: readonly Action[], tool: Tool): readonly Action[] {
  return [
    ...restartWithKubectl("deadlock-restart", workloads, tool).filter(
      ({ command }) => command === undefined || !earlier.some((one) => one.command === command),
    ),
    ...workloads.map(({ kind, namespace, name }) =>
      run(
        "deadlock-await",
        kubectlCommand(tool, namespace, ["rollout", "status", `${kind}/${name}`, "--timeout=5m"]),
      ),
    ),
  ];
}

function adviseCause(refusal: RepairRefusal, tool: Tool, retry: string): readonly Action[] {
  const { target } = refusal;
  const kubectl = (...args: readonly string[]): string => kubectlCommand(tool, null, args);
  const name = "name" in target ? target.name : "";
  const again = run("repair-again", retry);
  switch (refusal.code) {
    case "not-found":
      return adviseNotFound(refusal, tool, retry);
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
        ...restartWithKubectl("repair-restart-workload", refusal.workloads, tool),
        run(refusal.workloads.length > 0 ? "repair-see-product" : "repair-without-restart", tool("verify")),
      ];
    case "secret-missing":
      return [run("repair-restore-secret", tool("verify"))];
    case "secret-immutable":
      return refusal.isLatent
        ? [note("repair-keep-pods"), run("repair-replace-immutable", tool("verify"))]
        : [...adviseImmutable(refusal, tool), again];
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
    case "needs-naming": {
      const workloads = refusal.workloads.map(({ workload }) => workload);
      const options = workloads.map((one) => `${flags.restart} ${shellQuote(formatWorkload(one))}`);
      // The last line must not delete data.
      return [
        run("repair-name-workloads", [retry, ...options].join(" ")),
        ...workloads.map((one) =>
          run(
            "repair-review-workload",
            kubectlCommand(tool, one.namespace, ["describe", one.kind, one.name]),
          ),
        ),
      ];
    }
    case "blocks-itself":
      return [note("repair-suspension"), run("repair-suspend", `${retry} ${flags.suspendWebhooks}`)];
    case "blocked-by-other":
      return [
        run("repair-other-first", repairTargetsCommand(refusal.webhooks.map(repairTargetFor), tool)),
        again,
      ];
    case "csr-rejected": {
      const { objection } = refusal;
      if (objection.code === "superseded")
        return [run("repair-newer-csr", repairTargetsCommand([{ kind: "csr", name: objection.by }], tool))];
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

export const repairErrorsAdvice = {
  errors: {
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
        run("csr-prompt", command),
        // This one is last, because it also works without a terminal.
        run("csr-save-plan", `${program} plan ${planArguments} ${flags.out} csr-plan.json`),
      ];
    },
  },
} satisfies TopicAdvice;
