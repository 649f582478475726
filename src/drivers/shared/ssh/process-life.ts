// Checks on a remote host whether the holder of a lock is still running there.
import type { Actor } from "../../../core/model/run.ts";
import type { Host } from "./host.ts";
import { answers, processLife } from "../../../core/shell/shell.gen.ts";
import type { Life } from "../../../engine/ports/state.ts";
import { lifeOn } from "../processes.ts";
import { travelling } from "./quote.ts";
import { textOf } from "./parse-answers.ts";
import { openScriptQueue } from "./script-queue.ts";

/** Checks whether a process runs on `host`. Returns `unknown` for another machine or an invalid pid. Throws the host's errors. */
export async function remoteLife(host: Host, actor: Actor): Promise<Life> {
  // Validate the pid: it comes from a file that another process wrote, and is inserted into a script.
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
