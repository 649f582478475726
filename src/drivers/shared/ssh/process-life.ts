// Whether the holder of a lock still runs, asked on a machine behind a shell that may be his.
import type { Actor } from "../../../core/model/run.ts";
import type { Host } from "./host.ts";
import { answers, processLife } from "../../../core/shell/shell.gen.ts";
import type { Life } from "../../../engine/ports/state.ts";
import { lifeOn } from "../processes.ts";
import { travelling } from "./quote.ts";
import { textOf } from "./parse-answers.ts";
import { openScriptQueue } from "./script-queue.ts";

/** `unknown` for a process of another machine, or a record that names none. Rejects with what the host rejects with. */
export async function remoteLife(host: Host, actor: Actor): Promise<Life> {
  // Read from a file that somebody else wrote: it goes into a script.
  if (!Number.isSafeInteger(actor.pid) || actor.pid < 1) return "unknown";
  const [kind, ...fields] = await openScriptQueue(host, travelling(answers, processLife)).ask({
    text: `life ${actor.pid}`,
  });
  const [name = "", boot = "", gone = "", stat = ""] = fields.map(textOf);
  if (kind !== "life") return "unknown";
  return lifeOn({ host: name.trim(), bootId: boot.trim() }, actor, {
    stat: () => stat,
    isGone: () => gone !== "",
  });
}
