// Actions that findings, refusals and errors share.
import type { Owner } from "../../../core/model/cluster/owner.ts";
import type { EtcdClient, EtcdGateProblem } from "../../../core/model/cluster/quorum.ts";
import { distinct } from "../../../core/model/distinct.ts";
import { renewCasCommand, renewClusterCommand } from "../../commands/ca-renewal.ts";
import { initArguments, initCommands } from "../../commands/cluster-file.ts";
import { objectionRemedyCommand } from "../../commands/etcdctl.ts";
import { procedureCommand } from "../../commands/owner-procedure.ts";
import { logCommand } from "../../commands/processes.ts";
import { flags } from "../../flags.ts";
import { shellQuote } from "../../shell.ts";
import { remoteTool, sudoCommand, type Tool } from "../../tool-command.ts";
import { type Action, distinctActions, note, onControlPlane, onNode, run, shell, when } from "../action.ts";

export function checkAgain(tool: Tool): Action {
  return run("check-again", tool("check"));
}

export function runAsRoot(tool: Tool, args = "check"): Action {
  return run("run-as-root", sudoCommand(tool, args));
}

export function findBackup(tool: Tool): Action {
  return run("find-backup", tool("runs list"));
}

export function inspectFile(path: string, tool: Tool): Action {
  const args = `inspect ${shellQuote(path)}`;
  // `inspect` takes no cluster file, so it would read the path on the wrong machine.
  return tool.isCluster ? shell("inspect-file", remoteTool(args)) : run("inspect-file", tool(args));
}

export function listUnreadable(paths: readonly string[]): Action {
  return shell("list-unreadable", `ls -l ${quoteAll(paths)}`);
}

export function readLog(...[subject, tool]: Parameters<typeof logCommand>): Action {
  return shell("read-log", logCommand(subject, tool), { consumer: subject.consumer });
}

export function startFailedUnit(unit: string): Action {
  const name = shellQuote(unit);
  return shell("start-failed-unit", `systemctl reset-failed ${name}; systemctl restart ${name}`, { unit });
}

export function resumeRun(command: string): Action {
  return run("resume", command);
}

export function rollBack(command: string): Action {
  return run("rollback", command);
}

/**
 * Returns the suggested actions to roll back or resume a run. Resuming comes last, because operators tend to run the last line.
 */
export function resumeOrRollBack(tool: Tool): readonly Action[] {
  return [rollBack(tool("rollback last")), resumeRun(tool("resume"))];
}

export function showRun(id: string, tool: Tool): Action {
  return run("show-run", tool(`runs show ${id}`));
}

/** Returns the actions for an interrupted run: show it, roll it back, or resume it. */
export function finishRun(id: string, tool: Tool): readonly Action[] {
  return [showRun(id, tool), rollBack(tool(`rollback ${id}`)), run("finish-run", tool("resume"))];
}

/**
 * Returns the suggested action that closes an unfinished run and checks the nodes again. Unlike resuming, this lets the next plan
 * take into account any repairs made since the run stopped.
 */
export function closeAndCheck(id: string, tool: Tool): Action {
  return run("close-and-check", `${tool(`runs close ${id}`)} && ${tool("")}`);
}

export function listRuns(tool: Tool): Action {
  return run("find-open-run", tool("runs list"));
}

export function nothingChanged(): Action {
  return note("nothing-changed");
}

/** Returns the options that allow the targets. More than one pair in a directory means that the directory itself was moved. */
export function linkOptions(targets: readonly string[]): string {
  const files = distinct(targets);
  const directories = distinct(files.map(parentDirectory)).filter(
    (directory) =>
      directory.lastIndexOf("/") > 0 &&
      files.filter((file) => parentDirectory(file) === directory).length > 2,
  );
  const allowed = [...directories, ...files].filter(
    (path) => !directories.some((directory) => path.startsWith(`${directory}/`)),
  );
  return allowed.map((target) => `${flags.allowLinksTo} ${shellQuote(target)}`).join(" ");
}

export function allowLink(...targets: readonly string[]): Action {
  return note("repeat-if-intended", { option: linkOptions(targets) });
}

/**
 * Returns the two steps of a renewal with an external CA.
 * If `names` is empty, the steps cover all certificates that are due for renewal.
 */
export function requestFromExternalCa(tool: Tool, names = ""): readonly Action[] {
  return [
    run("write-requests", tool(`csr generate ${names === "" ? "" : `${names} `}${flags.out} DIR`)),
    run("install-signed", tool("csr install DIR")),
  ];
}

/** Returns the actions that write a cluster file with `init` and then renew all nodes in one run. */
export function renewAllNodes(tool: Tool, authorities: readonly string[] = []): readonly Action[] {
  if (initCommands(tool).length === 0) return [renewControlPlane(tool, authorities)];
  return [
    run("write-cluster-file", tool(initArguments())),
    run("renew-all-nodes", renewClusterCommand(authorities, tool)),
  ];
}

/**
 * Returns one suggested action that writes a cluster file with `init` and renews all nodes. It is the short form of
 * {@link renewAllNodes}, for findings whose fix is also printed as the recommended next step.
 */
export function renewControlPlane(tool: Tool, authorities: readonly string[]): Action {
  return run(
    "renew-control-plane",
    [...initCommands(tool), renewClusterCommand(authorities, tool)].join(" && "),
  );
}

/** Returns the actions that renew CAs. `isShared` is true if other nodes have the same CAs and no cluster file is in use. */
export function renewCas(names: readonly string[], tool: Tool, isShared = false): readonly Action[] {
  if (isShared) return renewAllNodes(tool, names);
  return [run("renew-ca", renewCasCommand(names, tool))];
}

/**
 * Returns the advice to renew a worker from a control-plane node, so that no CA key is copied to the worker.
 * Returns an empty list if a cluster file is already in use.
 */
export function renewFromControlPlane(tool: Tool, authorities: readonly string[] = []): readonly Action[] {
  return when(!tool.isCluster, onControlPlane(run("renew-worker", renewClusterCommand(authorities, tool))));
}

/** Returns the renewal procedures of a distribution that renews its own certificates. The usual procedure comes first. */
export function ownerProcedure({ renews, ways, order, title }: Owner, tool: Tool): readonly Action[] {
  if (renews === "by-hand")
    return ways.map((procedure) => note("owner-by-hand", { tools: procedure.run.join(", ") }));
  if (ways.length === 0) return [note("owner-documentation", { title })];
  return ways.flatMap((procedure, index) => {
    const { since, earlier } = procedure;
    const usual = run("owner-procedure", procedureCommand(procedure, tool.root), {
      purpose: procedure.for,
      machineWith: procedure.on === "node" || procedure.on === "admin" ? null : procedure.on,
      order:
        index === 0 && !["kubeconfig", "copy-from-server", "etcd-down", "sign"].includes(procedure.for)
          ? (order ?? null)
          : null,
      ...(since !== undefined && { since, onlyRestartsEarlier: earlier === undefined }),
    });
    if (since === undefined || earlier === undefined) return [usual];
    const command = procedureCommand({ run: earlier }, tool.root);
    return [usual, run("owner-procedure-earlier", command, { title, since })];
  });
}

/**
 * Sets the machine on which the etcdctl command in `action` must be run: the node of the etcd member in `client`, or any
 * control-plane node if that member is unknown.
 */
export function onEtcdMember(client: EtcdClient | undefined, action: Action): Action {
  return client === undefined ? onControlPlane(action) : onNode(client.node, action);
}

export function freeEtcdSpace(command: string, client: EtcdClient | undefined): Action {
  return onEtcdMember(client, run("free-etcd-space", command));
}

/** Returns the suggested actions that fix the problems found by the etcd quorum check. */
export function etcdRemedies(
  objections: readonly EtcdGateProblem[],
  client: EtcdClient | undefined,
): readonly Action[] {
  const actions = objections.flatMap((objection) => {
    const command = objectionRemedyCommand(objection, client);
    if (command === null) return [];
    return objection.code === "alarm"
      ? freeEtcdSpace(command, client)
      : onEtcdMember(client, run("promote-learner", command));
  });
  return distinctActions(actions);
}

/** Returns the advice for a database row that cannot be read or written. `file` holds the database's connection settings. */
export function checkDatabase(file: string): Action {
  return note("check-database", { file: shellQuote(file) });
}

export function quoteAll(words: readonly string[]): string {
  return [...new Set(words)].map(shellQuote).join(" ");
}

/** Returns the directory that contains `path`. */
export function parentDirectory(path: string): string {
  return path.includes("/") ? path.replace(/\/[^/]+\/?$/, "") || "/" : ".";
}
