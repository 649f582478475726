// Decides whether a renewal may run without an operator.
import type { ErrorParams } from "../../model/errors.ts";
import type { Notice } from "../../model/plan/notice.ts";

type Risk = ErrorParams["unattended-refused"]["why"];

/** The clock comes first, because a wrong clock can cause the others. */
const risks: readonly (readonly [Notice["code"], Risk])[] = [
  ["clock-ahead", "clock"],
  ["outage-order", "outage"],
  ["members-together", "other-nodes"],
  ["authority-renewed", "ca"],
  ["authority-restored", "ca"],
  ["authority-made-anew", "ca"],
  ["reconstructed", "inferred-names"],
  ["manifest-returned", "manifest"],
];

/** Returns why an operator has to review a plan with these notices, or null. `--yes` accepts all of these risks. */
export function findUnattendedRisk(notices: readonly Pick<Notice, "code">[]): Risk | null {
  return risks.find(([code]) => notices.some((notice) => notice.code === code))?.[1] ?? null;
}
