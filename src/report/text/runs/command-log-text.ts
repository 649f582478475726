// Describes the state of a command whose output was saved.
import type { CommandLog } from "../../../core/model/run/command-log.ts";
import { safeData } from "../../escape.ts";
import type { Language } from "../../language.ts";
import { messagesFor } from "../../messages.ts";

export function describeCommand({ start, run, end, isRunning }: CommandLog, lang: Language): string {
  const { follow: words, date } = messagesFor(lang).runs;
  const { actor, cluster, at } = safeData(start);
  const subject = words.subject(safeData(run), cluster);
  if (isRunning)
    return words.running(subject, { user: actor.sudoUser ?? actor.user, pid: actor.pid, since: date(at) });
  return end === null ? words.interrupted(subject) : words.ended(subject, date(end.at), end.exitCode);
}
