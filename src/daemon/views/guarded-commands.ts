// Recognizes the commands that would bypass a rejection or a second approver. The daemon does not advise them.
import { type ClusterRecord, findInterruptedRun } from "../model/records.ts";
import { countRequiredApprovals } from "../policy/authorization.ts";
import { findRunToResume } from "../policy/follow-ups.ts";
import type { ShownFinding } from "./documents.ts";

/** A renewal of named certificates or with other options has no equivalent in the daemon, so it stays in the advice. */
const plainRenewal = /\brenew(?: --all| --(?:ca|within) \S+)* -f /;

export function bypassesApprovals(record: ClusterRecord, command: string | null | undefined): boolean {
  if (!command) return false;
  const needsSeveral = countRequiredApprovals(record.file) > 1;
  if (plainRenewal.test(command))
    return !record.file.isScanOnly && (needsSeveral || record.rejection !== null);
  if (!needsSeveral) return false;
  const [, name] = /^(?:sudo )?\S+ (resume|rollback|repair|csr approve|rotate finish) /.exec(command) ?? [];
  if (name === "resume") return findRunToResume(record) !== null;
  return name === "rollback" ? findInterruptedRun(record) !== null : name !== undefined;
}

type Advice = Pick<ShownFinding, "next" | "actions">;

export function withoutBypasses(record: ClusterRecord, { next, actions }: Advice): Advice {
  const omitted = actions.flatMap(({ command = "" }) => (bypassesApprovals(record, command) ? command : []));
  return {
    next: next.filter((line) => !omitted.some((command) => line.includes(command))),
    actions: actions.filter(({ command = "" }) => !omitted.includes(command)),
  };
}
