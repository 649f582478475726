// Runs the commands that real output recommends. test/cli/advice.integration.test.ts fails for any advice that no `typeAdvice` call covers.
import { spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, vi } from "vitest";
import type { OtherFault, DiagnosisStep } from "../../src/core/model/checks/diagnosis.ts";
import type { FindingCode } from "../../src/core/model/checks/finding.ts";
import type { ErrorCode } from "../../src/core/model/errors.ts";
import type { ManualStep } from "../../src/core/model/plan/manual-step.ts";
import type { Notice } from "../../src/core/model/plan/notice.ts";
import type { RefusalCode } from "../../src/core/model/plan/refusal-fields.ts";
import type { Action } from "../../src/report/catalog/action.ts";
import { diagnoseEn } from "../../src/report/catalog/diagnose/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { errorAdvisers } from "../../src/report/catalog/errors/advice.ts";
import { refusalAdvisers } from "../../src/report/catalog/refusals/advice.ts";
import { manualCommands, manualUndo } from "../../src/report/manual-steps.ts";
import { actionLine } from "../../src/report/text/action-text.ts";
import { advisedIn, headOf } from "./advised-commands.ts";
import { builtCli, type CliOptions, type CliResult, finished, runCli, withCliFromSource } from "./cli.ts";
import { freshFolder } from "./fixtures.ts";

export type Adviser =
  | `error ${ErrorCode}`
  | `refusal ${RefusalCode}`
  | `notice ${Notice["code"]}`
  | `finding ${FindingCode}`
  | `step ${DiagnosisStep["code"]}`
  | `fault ${OtherFault}`
  // A finding about a hosted control plane.
  | `hosted ${FindingCode}`
  // A note that `diagnose` prints next to its command.
  | `note ${DiagnosisStep["code"] | OtherFault | "logs-there"}`
  // A plan's manual step, as one script, and its rollback.
  | `${"manual" | "undo"} ${ManualStep["store"]}`;

/**
 * An adviser and the names of its commands, in the order they are run: `error run-unfinished: perennial runs show, perennial
 * resume`.
 */
export type Advice = `${Adviser}: ${string}`;

export type Shell = (command: string) => CliResult | Promise<CliResult>;

/** A call that runs the command line in this process, or the result of any process that ran with `-o json`. */
export type Answer = (() => Promise<CliResult>) | CliResult;

export interface Typing {
  /** Default is `localShell()`. */
  readonly shell?: Shell;
  /** The values for placeholders, such as `{ FILE: "plan.json" }`. */
  readonly fill?: Readonly<Record<string, string>>;
  /** A manual action that the advice describes in prose. It runs before the first command. */
  readonly first?: () => unknown;
  /** Selects among alternative commands with the same name. */
  readonly only?: RegExp;
  /** The expected exit codes, by command name, of commands that show a problem by failing. */
  readonly exits?: Readonly<Record<string, number>>;
}

const blank =
  /(?<![\w$/-])(?:ADDRESS|DIR|FILE|HOST|KEY|LINK|N|NAME|NEW|OTHER|TARGET|TIME|VERSION)\b(?: \.\.\.)?/g;

/** Asserts that the output has the code and recommends each command, and that each succeeds. Returns their combined output. */
export async function typeAdvice(advice: Advice, answer: Answer, typing: Typing = {}): Promise<string> {
  const { shell = localShell(), fill = {}, only = /^/, exits = {} } = typing;
  const [, kind = "", code = "", heads = ""] = /^(\S+) (\S+): (.*)$/.exec(advice) ?? [];
  const { lines, result } = await linesOf(kind, code, answer);
  const reported = `${advice}\n${result.out.slice(-3000)}${result.err}`;
  expect(lines, `the answer is another than ${reported}`).not.toEqual([]);
  const commands = [
    ...new Set(["step", "fault", "manual"].includes(kind) ? lines : lines.flatMap(advisedIn)),
  ];
  await typing.first?.();
  let output = "";
  for (const head of heads.split(", ")) {
    const own = commands.filter((one) => headOf(one) === head && only.test(one));
    expect(own, `${head} is not among ${commands.join(" ¦ ")} of ${reported}`).not.toEqual([]);
    for (const command of own) {
      const filled = command.replace(
        blank,
        (word: string) => fill[word] ?? expect.fail(`${word} in ${command}`),
      );
      const { code: exit, out, err } = await shell(filled);
      // Exit code 3 means that the command completed, but something needs attention.
      const good = head in exits ? [exits[head]] : /(?:^| )perennial(?: |$)/.test(filled) ? [0, 3] : [0];
      expect(good, `${filled}\n${out.slice(-1500)}${err}\nafter ${reported}`).toContain(exit);
      output += out + err;
    }
  }
  return output;
}

type Sentences = Record<string, (...given: never[]) => string | readonly Action[]>;

/**
 * Returns the advice lines for a code. Text output has no codes, so this spies on the code's messages and keeps the printed ones.
 */
async function linesOf(kind: string, code: string, answer: Answer) {
  const sentences: Readonly<Record<string, readonly [object, string]>> = {
    error: [errorAdvisers, code],
    refusal: [refusalAdvisers, code],
    notice: [en.plan.notices, code],
    note:
      code === "logs-there"
        ? [diagnoseEn, "logsThere"]
        : [diagnoseEn.steps, code in diagnoseEn.steps ? code : "other-fault"],
  };
  const [table, key = ""] = sentences[kind] ?? [];
  if (typeof answer !== "function" || table === undefined) {
    const result = typeof answer === "function" ? await answer() : answer;
    return { result, lines: linesInJson(kind, code, result) };
  }
  const heard = vi.spyOn(table as Sentences, key);
  try {
    const result = await withCliFromSource(answer);
    const made = heard.mock.results.flatMap((one): readonly (string | Action)[] | string =>
      one.type === "return" ? one.value : [],
    );
    const printed = result.out + result.err;
    const lines = made.map((one) => (typeof one === "string" ? one : actionLine(one, "en")));
    // The actions of a notice follow its sentence.
    const actions = kind === "notice" && made.length > 0 ? (printed.match(/(?<=^ +-> ).*/gm) ?? []) : [];
    return {
      result,
      lines: [...lines.filter((line) => advisedIn(line).every((one) => printed.includes(one))), ...actions],
    };
  } finally {
    heard.mockRestore();
  }
}

function linesInJson(kind: string, code: string, { out, err }: CliResult): readonly string[] {
  if (kind === "error" || kind === "refusal")
    return new RegExp(`"code": ?"${code}"`).test(out) ? (err.match(/(?<=^hint: ).*/gm) ?? []) : [];
  // A plan in JSON has no advice, so this result is text output.
  if (kind === "notice") return out.match(/(?<=^ +-> ).*/gm) ?? [];
  const {
    findings = [],
    diagnoses = [],
    manual = [],
    next,
  } = JSON.parse(out) as {
    readonly findings?: readonly { readonly code: string; readonly next: readonly string[] }[];
    readonly diagnoses?: readonly { readonly subject: string; readonly next: readonly string[] }[];
    readonly manual?: readonly ManualStep[];
    readonly next?: { readonly code: string; readonly command: string };
  };
  const byHand = manual.filter(({ store }) => store === code);
  if (kind === "manual") return byHand.map((step) => manualCommands(step).join("\n"));
  if (kind === "undo") return byHand.map(({ store }) => manualUndo(store));
  if (kind === "step") return next?.code === code ? [next.command] : [];
  if (kind === "fault") return diagnoses.flatMap((one) => (one.subject === code ? one.next : []));
  return findings.flatMap((one) =>
    ["finding", "hosted"].includes(kind) && one.code === code ? one.next : [],
  );
}

/**
 * Returns a shell that runs sh in an empty directory. A plain Perennial command runs in this process, and its prompt is
 * confirmed.
 */
export function localShell(options: CliOptions = {}): Shell {
  const cwd = freshFolder();
  const shell: Shell = async (command) => {
    const [, before, last] = /^((?:mv|rmdir) .*) && (perennial renew [^|&>$]*)$/.exec(command) ?? [];
    if (before !== undefined && last !== undefined) {
      const first = await shell(before);
      return first.code === 0 ? shell(last) : first;
    }
    if (/^perennial(?: [^|&>$]*)?$/.test(command)) {
      const words = (command.match(/(?:'[^']*'|\S)+/g) ?? []).map((word) => word.replaceAll("'", ""));
      // A rollback to expired certificates prompts for a different word than "yes".
      return runCli([...words.slice(1), ...(words[1] === "rollback" ? ["--yes"] : [])], {
        answer: "yes",
        ...options,
      });
    }
    if (command.includes("perennial "))
      writeFileSync(join(cwd, "perennial"), `#!/bin/sh\nexec '${process.execPath}' '${builtCli()}' "$@"\n`, {
        mode: 0o755,
      });
    const env = { PATH: `${cwd}:${process.env["PATH"]}`, HOME: cwd, LANG: "C", ...options.environment };
    // A detached process has no terminal to prompt on.
    const child = spawn("sh", ["-c", command], { cwd, env, detached: true });
    child.stdin.end(options.input);
    return finished(child);
  };
  return shell;
}
