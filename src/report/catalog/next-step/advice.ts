// Builds the commands of the next step.
import { parseInstallerPath } from "../../../core/checks/nodes/etcd-installer-files.ts";
import type { AnyFinding } from "../../../core/model/checks/finding.ts";
import type { NextStep, NodeFile, Renewal, RepairFilesStep } from "../../../core/model/checks/next-step.ts";
import { daySeconds, defaultWithinMs } from "../../../core/model/duration.ts";
import { assertNever } from "../../../core/model/errors.ts";
import { groupBy } from "../../../core/model/group-by.ts";
import { mergedRefusals } from "../../../core/model/plan/refusal.ts";
import { clockCommand } from "../../commands/clock.ts";
import { clusterFileCommands, remoteClusterCommands } from "../../commands/cluster-file.ts";
import { regenerateBundleCommands, repairCommand } from "../../commands/repair.ts";
import { flags } from "../../flags.ts";
import { shellQuote } from "../../shell.ts";
import { remoteTool, sudoCommand, type Tool } from "../../tool-command.ts";
import { type Action, distinctActions, note, onControlPlane, run, when } from "../action.ts";
import { adviseFinding, adviseGroup, type Scope } from "../findings/advice.ts";
import { adviseMove } from "../reconfiguration-errors/advice.ts";
import { adviseRefusal } from "../refusals/advice.ts";

/**
 * Returns the suggested actions for the recommended next step, in the order in which to perform them.
 * Returns an empty list if there is nothing to do.
 */
export function adviseNextStep(step: NextStep, scope: Scope): readonly Action[] {
  return [
    ...when(step.isClockInDoubt, next(clockCommand)),
    ...adviseFixes(step.fixes ?? [], scope),
    ...adviseByCode(step, scope),
  ];
}

/** Returns the commands for the findings, with one command per node for findings of the same code where that is possible. */
function adviseFixes(fixes: readonly AnyFinding[], scope: Scope): readonly Action[] {
  const groups = groupBy(fixes, ({ code, node }) => `${code} ${node}`);
  return distinctActions(
    [...groups.values()].flatMap((group) => {
      const [first, ...others] = group;
      const combined = first && others.length > 0 ? adviseGroup([first, ...others], scope) : null;
      return combined ?? group.flatMap((finding) => adviseFinding(finding, scope));
    }),
  );
}

/** Checks whether `actions` can be printed as a plain sequence of commands, because none of them needs an explanation. */
export function isPlainSequence(actions: readonly Action[]): boolean {
  return actions.every(({ code }) => code === "next");
}

function next(command: string): Action {
  return run("next", command);
}

function renewEarly(command: string, user: string | undefined): Action {
  return user === undefined ? run("renew-before-start-date", command) : run("renew-user", command, { user });
}

function adviseByCode(step: NextStep, scope: Scope): readonly Action[] {
  const { tool } = scope;
  const restored = (files: readonly NodeFile[]) => ({
    files: files.map((file) => fileName(file, scope)),
    ...(step.readers && { restarts: step.readers.map(({ node, component }) => `${node}/${component}`) }),
  });
  switch (step.code) {
    case "none":
    case "fix-files":
      return [];
    case "run-as-root":
      return [next(sudoCommand(tool, ""))];
    case "verify":
    case "diagnose":
      return [next(tool(step.code))];
    case "resume":
      return [next(tool(step.needsProbe ? `resume ${flags.probe}` : "resume"))];
    case "renew":
      return [
        ...renewalCommands(step, tool),
        ...(step.thenUpdatesCopies
          ? [
              tool(
                renewalArguments({
                  ...step,
                  slots: [],
                  addSans: [],
                  authorities: [],
                  recreatedAuthorities: [],
                }),
              ),
            ]
          : []),
        ...(step.thenRequestsSigning && !step.peers ? [requestCommand(tool)] : []),
      ].map(next);
    case "change-address":
      return adviseMove(step, tool);
    case "update-copies": {
      const options = [
        ...(step.includesUnnamed ? [`${flags.copies} all`] : []),
        ...(step.restartsWorkloads ? [flags.restartWorkloads] : []),
      ];
      return [next(tool([renewalArguments(step.renewal), ...options].join(" ")))];
    }
    case "confirm-clock":
      return [
        run("confirm-clock", clockCommand),
        note("await-start-date", { notBefore: step.validFrom }),
        ...(step.renewal ? [renewEarly(renewalCommands(step.renewal, tool).join(" && "), step.user)] : []),
        ...when(
          step.isWorker,
          note("renew-worker-before-start-date"),
          run("synchronize-if-behind", "timedatectl set-ntp true"),
        ),
      ];
    case "restore-certificates":
      return [
        note("restore-certificates", { files: step.files.map((file) => fileName(file, scope)) }),
        ...when(
          !tool.isCluster && step.files.some(({ path }) => parseInstallerPath(path) !== null),
          note("copy-from-etcd-host"),
        ),
      ];
    case "confirm-ca":
      return [
        ...when(step.renewal.acceptsClock, run("confirm-clock", clockCommand)),
        note("restore-replaced-files", restored(step.files)),
        run("adopt-new-ca", renewalCommands(step.renewal, tool).join("; ")),
      ];
    case "request-signing":
      return [
        ...(step.replaced ? [note("restore-replaced-files", restored(step.replaced))] : []),
        run("request-signing", requestCommand(tool, step.slots), { authorities: step.authorities }),
      ];
    case "use-control-plane":
      return (step.isDue ? remoteClusterCommands("renew") : [remoteTool("")]).map((command) =>
        onControlPlane(next(command)),
      );
    case "repair-files": {
      const files = step.repairs.map(({ file }) => file);
      return [
        run(
          step.renewal === undefined ? "repair-and-check" : "repair-and-renew",
          repairStepCommand(step, scope.root, tool),
          restored(files),
        ),
      ];
    }
    case "restore-lost-files":
      return [
        note("restore-lost-files", { ...restored(step.files), ...(step.isDisputed && { isDisputed: true }) }),
        ...when(
          !tool.isCluster,
          searchCopies(
            step.files.map(({ path }) => path),
            scope.root,
          ),
        ),
      ];
    case "resolve-refusals":
      return resolveRefusals(step, tool);
    case "resolve-finding":
      return withFinalCommand(adviseFinding(step.finding, scope), step.finding, scope);
    default:
      return assertNever(step);
  }
}

/** The advice for a refusal names options of `renew`, which the command that prints it does not accept. */
function resolveRefusals(
  { renewal, refusals }: Extract<NextStep, { readonly code: "resolve-refusals" }>,
  tool: Tool,
): readonly Action[] {
  const actions = distinctActions(
    mergedRefusals(refusals).flatMap((refusal) => adviseRefusal(refusal, tool, refusals)),
  );
  const namesOption = actions.some(({ params, command }) => command === undefined && "option" in params);
  return [
    note("renewal-refused", { renewal: renewalArguments(renewal) }),
    ...actions,
    ...when(namesOption, run("renew-with-options", renewalCommands(renewal, tool).join(" && "))),
  ];
}

/** Ends the advice for a problem inside the cluster with a command, even if the repair itself is manual. */
function withFinalCommand(
  actions: readonly Action[],
  finding: AnyFinding,
  { nodes, tool }: Scope,
): readonly Action[] {
  if (finding.isInCluster !== true || actions.at(-1)?.command !== undefined) return actions;
  return [...actions, run("check-again", tool(nodes.length === 0 ? "check" : "verify"))];
}

function requestCommand(tool: Tool, slots: readonly string[] = []): string {
  return tool(["csr generate", ...slots.map(shellQuote), flags.out, "requests"].join(" "));
}

function fileName(
  { node, path }: { readonly node: string; readonly path: string },
  { nodes }: Scope,
): string {
  return nodes.length > 1 ? `${node}:${path}` : path;
}

function searchCopies(paths: readonly string[], root: string): Action {
  const names = [...new Set(paths.map((path) => `-name ${shellQuote(path.replace(/^.*\//, ""))}`))];
  return run("search-copies", `find ${shellQuote(root)} -xdev ${names.join(" -o ")}`);
}

/** Returns the command-line arguments that make `perennial renew` perform the given renewal. */
export function renewalArguments({
  authorities,
  recreatedAuthorities,
  slots,
  addSans,
  withinSeconds,
  skipsUnreachable,
  acceptsClock,
  chosenOptions = [],
}: Renewal): string {
  return [
    "renew",
    ...slots,
    ...addSans.flatMap(({ slot, value }) => [flags.addSan, slot === null ? value : `${slot}=${value}`]),
    ...authorities.flatMap((name) => [flags.ca, name]),
    ...recreatedAuthorities.flatMap((name) => [flags.recreateCa, name]),
    ...(withinSeconds * 1000 === defaultWithinMs ? [] : [flags.within, formatDuration(withinSeconds)]),
    ...(skipsUnreachable ? [flags.skipUnreachable] : []),
    ...(acceptsClock ? [flags.acceptClock] : []),
    ...chosenOptions,
  ]
    .map(shellQuote)
    .join(" ");
}

function formatDuration(seconds: number): string {
  return seconds % daySeconds === 0 ? `${seconds / daySeconds}d` : `${seconds}s`;
}

export function renewalCommands(renewal: Renewal, tool: Tool): readonly string[] {
  const args = renewal.needsRepair ? "" : renewalArguments(renewal);
  return renewal.peers === undefined ? [tool(args)] : clusterFileCommands(tool, args);
}

/**
 * Returns the command line that repairs files and then runs the renewal.
 * If no renewal is needed, it checks the result.
 */
export function repairStepCommand(
  { repairs, renewal, thenVerifies }: RepairFilesStep,
  root: string,
  tool: Tool,
): string {
  return [
    ...repairs.map((repair) => repairCommand(repair, root)),
    ...new Set(repairs.flatMap(({ file }) => regenerateBundleCommands(file, root))),
    tool(renewal ? renewalArguments(renewal) : thenVerifies ? "verify" : ""),
  ].join(" && ");
}
