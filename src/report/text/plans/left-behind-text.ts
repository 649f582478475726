// Renders the closing lines of a run, which list the files and programs that still have an old certificate.
import type { Notice } from "../../../core/model/plan/notice.ts";
import type { Plan } from "../../../core/model/plan/plan.ts";
import { adviseNotice } from "../../catalog/notices/advice.ts";
import { safeData } from "../../escape.ts";
import type { Language } from "../../language.ts";
import { messagesFor } from "../../messages.ts";
import { toolCommand } from "../../tool-command.ts";
import { actionLines } from "../action-text.ts";

/**
 * Returns the lines about files and programs that still have an old certificate. `targetArgs` are the arguments that select the nodes.
 */
export function leftBehindLines(
  plan: Plan,
  targetArgs: readonly string[],
  lang: Language,
): readonly string[] {
  const { notices: text } = messagesFor(lang).plan;
  const advice = (notice: Notice): readonly string[] =>
    actionLines(adviseNotice(notice, plan.root, toolCommand(targetArgs)), lang);
  return plan.notices.flatMap((notice) => {
    const explained = (sentence: string): readonly string[] => [
      sentence,
      ...advice(notice).map((line) => `  ${line}`),
    ];
    if (notice.code === "hard-links-left") return explained(text[notice.code](safeData(notice)));
    if (notice.code === "pod-restart-needed") return explained(text[notice.code](safeData(notice)));
    if (notice.code === "hard-links-split") return [text[notice.code](safeData(notice))];
    if (notice.code === "readers-unknown") return [text[notice.code](safeData(notice))];
    if (notice.code === "plugin-copies-left") return [text[notice.code](safeData(notice))];
    return notice.code === "unit-failed" ? advice(notice) : [];
  });
}
