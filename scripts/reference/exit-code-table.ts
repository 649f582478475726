// Generates the table of exit codes in docs/reference/cli.md.
import { exitCodeOfSignal, exitCodes } from "../../src/cli/exit-codes.ts";
import type { Language } from "../../src/report/language.ts";
import { type Descriptions, table } from "./markdown.ts";

const meanings: Descriptions<keyof typeof exitCodes | "signal"> = {
  ok: {
    en: "The command succeeded, found no problems, or had nothing to do.",
    zh: "命令成功、未发现问题或无需操作。",
  },
  failed: {
    en: "The command failed. The message reports whether anything was changed.",
    zh: "命令失败。消息会说明是否做过更改。",
  },
  usage: {
    en: "The command line or the cluster file is invalid, or confirmation is needed and there is no terminal.",
    zh: "命令行或集群文件无效，或需要确认但没有终端。",
  },
  attention: { en: "Something needs attention; see below.", zh: "有需要处理的问题，见下文。" },
  refused: {
    en: "The command was refused: a precondition is not met, the plan is stale or not the approved one, or the operator declined.",
    zh: "命令被拒绝：不满足前提条件、计划已过时或与审批的不符，或操作者未同意。",
  },
  locked: { en: "Another run holds the lock.", zh: "锁被另一次运行持有。" },
  interrupted: {
    en: "A run is unfinished. Use `resume` or `rollback` first.",
    zh: "有未完成的运行。请先执行 `resume` 或 `rollback`。",
  },
  signal: {
    en: "The command was stopped by SIGINT or SIGTERM, and nothing was changed.",
    zh: "命令被 SIGINT 或 SIGTERM 终止，未做任何更改。",
  },
};

const header = { en: ["Exit code", "Meaning"], zh: ["退出码", "含义"] };

export function exitCodeTable(lang: Language): string {
  const names = Object.keys(exitCodes) as (keyof typeof exitCodes)[];
  return table(header[lang], [
    ...names.map((name) => [String(exitCodes[name]), meanings[name][lang]]),
    [["SIGINT", "SIGTERM"].map(exitCodeOfSignal).join(", "), meanings.signal[lang]],
  ]);
}
