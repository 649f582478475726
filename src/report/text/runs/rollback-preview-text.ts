// Renders the expired certificates that a rollback would restore, and the processes that are down after it.
import { dayMs } from "../../../core/model/duration.ts";
import type { Notice } from "../../../core/model/plan/notice.ts";
import { foreignText, isEmptyReason, makeReason } from "../../../core/model/reason.ts";
import type { DownProcess, NodeProcess, RollbackImpact } from "../../../core/model/run/rollback-impact.ts";
import { wordForExpired } from "../../catalog/message-parts.ts";
import type { OutlookMessages } from "../../catalog/rollback/en.ts";
import { prepareForDisplay } from "../../display-data.ts";
import { safeData, safeText } from "../../escape.ts";
import type { Language } from "../../language.ts";
import { messageForCode } from "../../message-for-code.ts";
import { messagesFor } from "../../messages.ts";
import { reasonText } from "../../reason-text.ts";

export { wordForExpired };

/** Checks whether a rollback would restore expired certificates, which requires a separate confirmation. */
export function rollbackRestoresExpired({ ended }: RollbackImpact): boolean {
  return ended.length > 0;
}

/** Returns the warning and the prompt for a rollback. The warning is empty if all restored certificates are still valid. */
export function renderRollbackPreview(
  impact: RollbackImpact,
  { lang }: { readonly lang: Language },
): { readonly text: string; readonly question: string } {
  const words = messagesFor(lang).rollback;
  const { ended, dead, run, workloads } = impact;
  // An API object has no node.
  const nodes = new Set(ended.flatMap(({ node }) => (node === "" ? [] : node)));
  const named = (each: RollbackImpact["ended"][number]): string =>
    safeText(nodes.size > 1 && each.node !== "" ? `${each.node}/${each.name}` : each.name);
  const days = new Map<number, string[]>();
  for (const each of ended) {
    const day = each.notAfter - (each.notAfter % dayMs);
    days.set(day, [...(days.get(day) ?? []), named(each)]);
  }
  const lines = [
    words.ended(run),
    ...[...days].map(([day, names]) => `  ${words.certificates(names.join(words.comma), day)}`),
    ...(dead.length > 0 ? [words.dead, ...byNode(dead, words)] : []),
    ...(dead.length === 0 && workloads === undefined ? [words.noneDead] : []),
    ...(workloads === undefined ? [] : [words.notRestarted, ...workloads.map((one) => `  ${safeText(one)}`)]),
  ];
  return { text: ended.length === 0 ? "" : `${lines.join("\n")}\n`, question: words.ask };
}

export function renderApiInterruptions(notices: readonly Notice[], lang: Language): string {
  const { plan: text } = messagesFor(lang);
  return notices
    .map(
      (notice) =>
        `${text.endpoints.warning(messageForCode(prepareForDisplay(notice, lang), text.notices))}\n`,
    )
    .join("");
}

function byNode(all: readonly NodeProcess[], messages: OutlookMessages): readonly string[] {
  const nodes = [...new Set(all.map(({ node }) => node))];
  return nodes.map((node) => {
    const names = all.filter((each) => each.node === node).map(({ consumer }) => safeText(consumer));
    return `  ${messages.on(safeText(node), names.join(messages.comma))}`;
  });
}

export interface DownOptions {
  readonly lang: Language;
  /** The complete `renew` and `verify` commands to suggest. */
  readonly renew: string;
  readonly verify: string;
}

/**
 * Lists the processes that are down after a rollback, with one line for those that are expected to be down and one for those that
 * should be running. Returns an empty list if no process is down.
 */
export function renderDownProcesses(
  down: readonly DownProcess[],
  { lang, renew, verify }: DownOptions,
): readonly string[] {
  const words = messagesFor(lang).rollback;
  const several = new Set(down.map(({ node }) => node)).size > 1;
  const named = ({ node, consumer }: DownProcess): string =>
    safeText(several ? `${node}/${consumer}` : consumer);
  const expected = down.filter(({ isExpected }) => isExpected).map(named);
  const others = down
    .filter(({ isExpected }) => !isExpected)
    .map((each) =>
      isEmptyReason(each.reason)
        ? named(each)
        : reasonText(
            makeReason("with-detail", { summary: foreignText(named(each)), detail: safeData(each.reason) }),
            lang,
          ),
    );
  return [
    ...(expected.length === 0 ? [] : [words.downExpected(expected.join(words.comma), renew)]),
    ...(others.length === 0 ? [] : [words.downOther(others.join(words.comma), verify)]),
  ];
}
