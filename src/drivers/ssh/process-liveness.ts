// Checks on a remote host whether the holder of a lock is still running there.
import type { Actor } from "../../core/model/run/run.ts";
import { answers, processLife } from "../../core/shell/shell.gen.ts";
import type { ProcessLiveness } from "../../engine/ports/state.ts";
import type { Host } from "../system/host.ts";
import { determineLiveness } from "../system/processes.ts";
import { minifyShell } from "../system/quote.ts";
import { decodeScriptField } from "./parse-responses.ts";
import { openScriptQueue } from "./script-queue.ts";

/**
 * Checks whether the process that holds a lock is still running on a remote host. Returns `unknown` if the process was started on
 * another machine or its PID is invalid. Throws connection errors.
 */
export async function checkRemoteLiveness(host: Host, actor: Actor): Promise<ProcessLiveness> {
  // Validate the pid: it comes from a file that another process wrote, and is inserted into a script.
  if (!Number.isSafeInteger(actor.pid) || actor.pid < 1) return "unknown";
  const [kind, ...fields] = await openScriptQueue(host, minifyShell(answers, processLife)).run({
    label: "process-life",
    text: `life ${actor.pid}`,
  });
  const [name = "", boot = "", gone = "", stat = ""] = fields.map(decodeScriptField);
  if (kind !== "life") return "unknown";
  return determineLiveness({ host: name.trim(), bootId: boot.trim() }, actor, {
    stat: () => stat,
    isGone: () => gone !== "",
  });
}
