// Runs one case: applies its faults, and then does only what `Next` prints until the judge finds no problem.
import { rmSync } from "node:fs";
import { freshFolder } from "../support/fixtures.ts";
import { checkDiagnosis } from "./diagnose-properties.ts";
import { type Case, type ChosenFault, recentFaults } from "./generate.ts";
import { formatCheck, type Verdict } from "./judge/judge.ts";
import { listDisagreements } from "./judge/openssl.ts";
import { type Processes, startProcesses } from "./judge/processes.ts";
import { readText } from "./node-files.ts";
import { type Action, type Answer, check, listCommands, printsNext } from "./operator/answers.ts";
import { hasPlaceholder, splitCommands, splitWords } from "./operator/command-line.ts";
import { signRequests } from "./operator/external-ca.ts";
import { type Backup, findInput, supply, takeBackup } from "./operator/person.ts";
import { listDeferred, listLeftToRestart, listRestarted, restartsReaders } from "./operator/restarts.ts";
import { openTreeTerminal, type Terminal } from "./operator/terminal.ts";
import {
  checkBystanders,
  checkCommands,
  checkFinishedRun,
  checkNotWorsened,
  checkRestarted,
  formatCodes,
  formatDefects,
  listFalseWarnings,
  type Violation,
} from "./properties.ts";
import type { Site } from "./site.ts";
import { copyHealthyTrees, type Trees } from "./trees.ts";

const maxRounds = 3;

export interface Outcome {
  /** `healthy`, `stuck`, or the input for which the case waits. */
  readonly end: string;
  readonly rounds: number;
  readonly violations: readonly Violation[];
  /** The commands, their output, and the judge's problems. */
  readonly transcript: string;
}

export interface LoopOptions {
  /** For a single node, also compares the judge with the `openssl verify` program, before and after the repair. */
  readonly usesOpenssl?: boolean;
}

interface Session extends Trees {
  readonly processes: Processes;
  readonly followed: Action[];
  readonly terminal: Terminal;
  readonly violations: Violation[];
  readonly lines: string[];
  verdict: Verdict;
  /** The output of `check` for the current files, if it has been read. */
  answer: Answer | null;
  rounds: number;
}

/** Runs a case on temporary trees. */
export async function runOnTree(chosen: Case, options: LoopOptions = {}): Promise<Outcome> {
  const directory = freshFolder();
  try {
    const trees = await copyHealthyTrees(chosen.topology, directory);
    return await runCase(chosen, { ...trees, terminal: openTreeTerminal(trees.sites), ...options });
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Runs a case on healthy nodes. */
export async function runCase(
  { strikes }: Case,
  options: LoopOptions & Trees & Pick<Session, "terminal">,
): Promise<Outcome> {
  const { sites, judge, terminal } = options;
  const usesOpenssl = options.usesOpenssl === true && sites.length === 1;
  const apply = (strike: ChosenFault) =>
    strike.apply(
      sites.find(({ layout }) => layout.node === strike.node)!,
      sites,
    );
  const recent = strikes.filter(({ fault }) => recentFaults.includes(fault));
  for (const strike of strikes) if (!recent.includes(strike)) await apply(strike);
  const backups = sites.map(takeBackup);
  for (const strike of recent) await apply(strike);
  const verdict = judge(sites);
  // In the worst case, each process has started after the faults. A running node has real processes instead.
  const processes = startProcesses(terminal.target.length === 0 ? [] : sites);
  const session: Session = {
    ...options,
    processes,
    followed: [],
    violations: [],
    lines: [],
    verdict,
    answer: null,
    rounds: 0,
  };
  const { violations, lines } = session;
  const [only] = strikes;
  if (strikes.length === 1 && only?.fault.isHarmless !== true && verdict.problems.length === 0)
    violations.push({ kind: "fault-has-no-effect", group: only?.fault.name ?? "" });
  if (usesOpenssl) compareWithOpenssl(session);
  violations.push(...(await checkDiagnosis(terminal, verdict)));
  const end = await followAdvice(session, backups);
  for (const id of session.followed.flatMap(listDeferred)) processes.restart(id);
  if (end === "healthy") violations.push(...checkRestarted(processes, session.followed));
  if (usesOpenssl && session.rounds > 0) compareWithOpenssl(session);
  return { end, rounds: session.rounds, violations, transcript: lines.join("\n") };
}

function compareWithOpenssl({ sites, verdict, violations }: Session): void {
  const scratch = freshFolder();
  for (const path of listDisagreements(sites[0]!.root, verdict, scratch))
    violations.push({ kind: "judge-disagrees", group: formatDefects(verdict), detail: path });
  rmSync(scratch, { recursive: true });
}

async function followAdvice(session: Session, backups: readonly Backup[]): Promise<string> {
  const { sites, judge, processes, terminal, violations, lines } = session;
  const stuck = (violation: Violation): string => (violations.push(violation), "stuck");
  const seen = new Set<string>();
  for (;;) {
    const { verdict } = session;
    const answer = session.answer ?? (await check(terminal));
    const { findings, next } = answer;
    const problems = verdict.problems.map(formatCheck);
    lines.push(`judge: ${problems.join(", ") || "healthy"}`);
    lines.push(`check: ${findings.map(({ code, node, name }) => `${code} ${node}/${name}`).join(", ")}`);
    violations.push(...checkBystanders(answer, session));
    if (problems.length === 0)
      return listFalseWarnings(answer, verdict).length === 0
        ? "healthy"
        : stuck({ kind: "healthy-but-warned", group: formatCodes(findings) });
    lines.push(
      ...next.map(({ code, command, params }) => `next: ${code} ${command ?? JSON.stringify(params)}`),
    );
    violations.push(...checkCommands(answer, sites, terminal));
    if (next.length === 0)
      return stuck({ kind: "no-next-step", group: `${formatDefects(verdict)}: ${formatCodes(findings)}` });
    if (seen.size === 0 && !printsNext((await terminal.perennial(terminal.target)).out, next))
      violations.push({ kind: "next-not-printed", group: formatCodes(next) });
    // Restoring a CA is progress even if a leaf is still signed by another one.
    const authorities = sites.map(({ root, layout }) =>
      layout.authorities.map(({ certificate }) => readText(root, certificate)),
    );
    const state = JSON.stringify([problems, next, authorities]);
    if (seen.has(state))
      return stuck({ kind: "no-progress", group: `${findings[0]?.code}: ${formatCodes(next)}` });
    seen.add(state);
    const asking = next.find((action) => findInput({ sites, verdict, backups, action }, next) !== null);
    if (asking === undefined && session.rounds === maxRounds)
      return stuck({ kind: "not-repaired", group: formatCodes(findings) });
    for (const action of next) {
      const situation = { sites, verdict: session.verdict, backups, action };
      const request = findInput(situation, next);
      const listChanged = restartsReaders(action) ? processes.watch() : null;
      const result = request && supply(request, situation);
      // A restored file can reveal other problems, which the action's command has not caused.
      if (result === "supplied") session.verdict = judge(sites);
      processes.supervise();
      // The person skips a restore that does not apply, and its restarts.
      if (request !== null || action.command !== undefined) session.followed.push(action);
      if (!(await performEverywhere(action, session))) return "stuck";
      for (const id of listChanged?.() ?? []) processes.restart(id);
      if (request === null) continue;
      if (result === "unjustified")
        return stuck({ kind: "unjustified-request", group: `${request}: ${formatCodes(findings)}` });
      if (result === "waiting") return request;
      lines.push(`person: ${request}`);
      Object.assign(session, { verdict: judge(sites), answer: null });
      // Other actions that follow are alternatives to this one.
      if (next.at(-1)?.code !== "restore-certificates") break;
    }
    if (asking === undefined) session.rounds += 1;
  }
}

/** Performs an action on each machine that it names. */
async function performEverywhere(action: Action, session: Session): Promise<boolean> {
  const { place, node } = action.runOn;
  const named = session.sites.filter(({ layout }) => place === "each-node" || layout.node === node);
  if (session.sites.length === 1 || named.length === 0) return perform(action, session);
  for (const site of named) if (!(await perform(action, session, site))) return false;
  return true;
}

/** Runs the command of an action, unless it is incomplete or belongs on another machine. Returns false if it fails. */
async function perform(action: Action, session: Session, site?: Site): Promise<boolean> {
  const { sites, judge, processes, terminal, violations, lines } = session;
  const [line] = listCommands([action]);
  if (line === undefined || hasPlaceholder(line) || action.runOn.place === "control-plane-node") return true;
  const before = session.verdict;
  const commands = [...splitCommands(line)];
  for (const command of commands) {
    const [program, ...args] = splitWords(command);
    const isPerennial = program === "perennial";
    const result = await (isPerennial ? terminal.perennial(args) : terminal.shell(command, site));
    lines.push(`$ ${command}\n${result.out}${result.err}`);
    session.answer = null;
    // Exit code 3 means that the command has worked, and that something else needs attention.
    if (result.code !== 0 && !(isPerennial && result.code === 3)) {
      const reason = result.err
        .replaceAll(/\S*[/\d]\S*/g, "_")
        .split("\n")
        .slice(0, 2)
        .join(" ")
        .slice(0, 150);
      violations.push({ kind: "refused", group: `${action.code}: ${reason}`, detail: command });
      return false;
    }
    processes.supervise();
    // The machine with the cluster file is not a node.
    const host = sites.length === 1 ? sites[0] : site;
    if (host) for (const name of listRestarted(command)) processes.restart(`${host.layout.node}/${name}`);
    for (const name of listLeftToRestart(result.out))
      for (const { layout } of sites) processes.restart(`${layout.node}/${name}`);
    if (command.startsWith("perennial csr generate")) commands.push(...signRequests(sites[0]!, result.out));
    if (!isPerennial || !/^Done\b/m.test(result.out)) continue;
    const hasClusterFile = args.includes("-f");
    const after = await check(terminal, hasClusterFile ? ["-f", "cluster.yaml"] : undefined);
    if (!hasClusterFile || sites.length > 1) session.answer = after;
    violations.push(...checkFinishedRun(command, result, after));
  }
  session.verdict = judge(sites);
  violations.push(...checkNotWorsened(before, session.verdict, action));
  return true;
}
