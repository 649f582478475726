// Implements `collect` by running the shell script that hosts without Node.js also use, so only that script selects the data.
import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { resolve } from "node:path";
import { AppError } from "../../core/model/errors.ts";
import { foreignText } from "../../core/model/reason.ts";
import { collectScript } from "../../core/shell/shell.gen.ts";
import { createCommandRunner } from "../../drivers/runtime/commands.ts";
import { openLocalHost } from "../../drivers/ssh/local-host.ts";
import type { Host } from "../../drivers/system/host.ts";
import { quote } from "../../drivers/system/quote.ts";

export { collectScript };

export interface CollectRequest {
  /** The value of `--root`. For `/`, the live node, processes are queried too. */
  readonly root: string;
  readonly logLines: number;
  readonly signal: AbortSignal;
}

/**
 * Runs the shell script of the `collect` command on this machine and returns its output.
 * @throws AppError `not-a-node`, `command-failed`
 */
export async function collectFacts(request: CollectRequest): Promise<string> {
  const { root } = request;
  // The script would report a missing root as a node without files.
  if (!existsSync(root)) throw new AppError("not-a-node", { root, cause: "ENOENT" });
  return collectOn(openLocalHost({ name: hostname(), shells: 1 }), request);
}

/**
 * Runs the shell script of the `collect` command on the machine that `host` connects to, and returns its output.
 * @throws AppError `command-failed`, or a connection error
 */
export async function collectOn(host: Host, { root, logLines, signal }: CollectRequest): Promise<string> {
  const settings = `ROOT=${quote(root === "/" ? "" : resolve(root))}\nLOG_LINES=${logLines}\n`;
  const result = await createCommandRunner(host)("sh", ["-c", settings + collectScript], {
    timeoutMs: 300_000,
    signal,
  });
  if (result.code === 0) return result.stdout;
  throw new AppError("command-failed", {
    command: "sh perennial-collect",
    reason: foreignText(result.stderr.trim()),
  });
}
