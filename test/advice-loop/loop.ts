// Runs one case: applies its faults, and then does only what `Next` prints until the judge finds no problem.
import { rmSync } from "node:fs";
import { freshFolder } from "../support/fixtures.ts";
import { checkDiagnosis } from "./diagnose-properties.ts";
import { damageFaults } from "./faults/damage.ts";
import type { Case } from "./generate.ts";
import { formatCheck, judge, type Verdict } from "./judge/judge.ts";
import { listDisagreements } from "./judge/openssl.ts";
import { readText } from "./node-files.ts";
import {
  type Action,
  type Answer,
  check,
  listCommands,
  printsNext,
  targetArguments,
} from "./operator/answers.ts";
import { hasPlaceholder, splitCommands, splitWords } from "./operator/command-line.ts";
import { signRequests } from "./operator/external-ca.ts";
import { type Backup, findRequest, supply, takeBackup } from "./operator/person.ts";
import { openTreeTerminal, type Terminal } from "./operator/terminal.ts";
import {
  checkCommands,
  checkFinishedRun,
  checkNotWorsened,
  formatCodes,
  formatDefects,
  listFalseWarnings,
  type Violation,
} from "./properties.ts";
import type { Site } from "./site.ts";
import { copyHealthyTree } from "./trees.ts";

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
  /** Also compares the judge with the `openssl verify` program, before and after the repair. */
  readonly usesOpenssl?: boolean;
}

interface Session {
  readonly site: Site;
  readonly terminal: Terminal;
  readonly violations: Violation[];
  readonly lines: string[];
  verdict: Verdict;
  /** The output of `check` for the current files, if it has been read. */
  answer: Answer | null;
  rounds: number;
}

/** Runs a case on a temporary tree. */
export async function runOnTree(chosen: Case, options: LoopOptions = {}): Promise<Outcome> {
  const directory = freshFolder();
  try {
    const site = await copyHealthyTree(chosen.layout, directory);
    return await runCase(chosen, { site, terminal: openTreeTerminal(site), ...options });
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Runs a case on a healthy node. */
export async function runCase(
  { strikes }: Case,
  { site, terminal, usesOpenssl = false }: LoopOptions & Pick<Session, "site" | "terminal">,
): Promise<Outcome> {
  const damaging = strikes.filter(({ fault }) => damageFaults.includes(fault));
  for (const strike of strikes) if (!damaging.includes(strike)) await strike.apply(site);
  const backup = takeBackup(site);
  for (const strike of damaging) await strike.apply(site);
  const verdict = judge(site.root, site.layout);
  const session: Session = { site, terminal, violations: [], lines: [], verdict, answer: null, rounds: 0 };
  const { violations, lines } = session;
  const [only] = strikes;
  if (strikes.length === 1 && only?.fault.isHarmless !== true && verdict.problems.length === 0)
    violations.push({ kind: "fault-has-no-effect", group: only?.fault.name ?? "" });
  if (usesOpenssl) compareWithOpenssl(session);
  violations.push(...(await checkDiagnosis(terminal, verdict)));
  const end = await followAdvice(session, backup);
  if (usesOpenssl && session.rounds > 0) compareWithOpenssl(session);
  return { end, rounds: session.rounds, violations, transcript: lines.join("\n") };
}

function compareWithOpenssl({ site, verdict, violations }: Session): void {
  const scratch = freshFolder();
  for (const path of listDisagreements(site.root, verdict, scratch))
    violations.push({ kind: "judge-disagrees", group: formatDefects(verdict), detail: path });
  rmSync(scratch, { recursive: true });
}

async function followAdvice(session: Session, backup: Backup): Promise<string> {
  const { site, terminal, violations, lines } = session;
  const stuck = (violation: Violation): string => (violations.push(violation), "stuck");
  const seen = new Set<string>();
  for (;;) {
    const { verdict } = session;
    const answer = session.answer ?? (await check(terminal));
    const { findings, next } = answer;
    const problems = verdict.problems.map(formatCheck);
    lines.push(`judge: ${problems.join(", ") || "healthy"}`);
    lines.push(`check: ${findings.map(({ code, name }) => `${code} ${name}`).join(", ")}`);
    if (problems.length === 0)
      return listFalseWarnings(answer, verdict).length === 0
        ? "healthy"
        : stuck({ kind: "healthy-but-warned", group: formatCodes(findings) });
    lines.push(...next.map(({ code, command = "" }) => `next: ${code} ${command}`));
    violations.push(...checkCommands(answer, site.layout, terminal.prefix));
    if (next.length === 0)
      return stuck({ kind: "no-next-step", group: `${formatDefects(verdict)}: ${formatCodes(findings)}` });
    if (seen.size === 0 && !printsNext((await terminal.perennial(targetArguments(terminal))).out, next))
      violations.push({ kind: "next-not-printed", group: formatCodes(next) });
    // Restoring a CA is progress even if a leaf is still signed by another one.
    const authorities = site.layout.authorities.map(({ certificate }) => readText(site.root, certificate));
    const state = JSON.stringify([problems, next, authorities]);
    if (seen.has(state))
      return stuck({ kind: "no-progress", group: `${findings[0]?.code}: ${formatCodes(next)}` });
    seen.add(state);
    const asking = next.find((action) => findRequest({ site, verdict, backup, action }, next) !== null);
    if (asking === undefined && session.rounds === maxRounds)
      return stuck({ kind: "not-repaired", group: formatCodes(findings) });
    for (const action of next) {
      const situation = { site, verdict: session.verdict, backup, action };
      const request = findRequest(situation, next);
      const result = request && supply(request, situation);
      // A restored file can reveal other problems, which the action's command has not caused.
      if (result === "supplied") session.verdict = judge(site.root, site.layout);
      if (!(await perform(action, session))) return "stuck";
      if (request === null) continue;
      if (result === "unjustified")
        return stuck({ kind: "unjustified-request", group: `${request}: ${formatCodes(findings)}` });
      if (result === "waiting") return request;
      lines.push(`person: ${request}`);
      Object.assign(session, { verdict: judge(site.root, site.layout), answer: null });
      break;
    }
    if (asking === undefined) session.rounds += 1;
  }
}

/** Runs the command of an action, unless it is incomplete or belongs on another machine. Returns false if it fails. */
async function perform(action: Action, session: Session): Promise<boolean> {
  const { site, terminal, violations, lines } = session;
  const [line] = listCommands([action]);
  if (line === undefined || hasPlaceholder(line) || action.runOn.place === "control-plane-node") return true;
  const before = session.verdict;
  const commands = [...splitCommands(line)];
  for (const command of commands) {
    const [program, ...args] = splitWords(command);
    const isPerennial = program === "perennial";
    const result = await (isPerennial ? terminal.perennial(args) : terminal.shell(command));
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
    if (command.startsWith("perennial csr generate")) commands.push(...signRequests(site, result.out));
    if (!isPerennial || !/^Done\b/m.test(result.out)) continue;
    const hasClusterFile = args.includes("-f");
    const after = await check(terminal, hasClusterFile ? ["-f", "cluster.yaml"] : undefined);
    if (!hasClusterFile) session.answer = after;
    violations.push(...checkFinishedRun(command, result, after));
  }
  session.verdict = judge(site.root, site.layout);
  violations.push(...checkNotWorsened(before, session.verdict, action));
  return true;
}
