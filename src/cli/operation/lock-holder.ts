// Parses the value of `--break-lock-of`.
import { AppError } from "../../core/model/errors.ts";
import { foreignText } from "../../core/model/reason.ts";
import type { Actor } from "../../core/model/run/run.ts";
import { cliMessages } from "../../report/cli-messages.ts";

export function parseLockHolder(text: string): Pick<Actor, "host" | "pid"> {
  const [, host, pid] = /^(.+):([1-9]\d{0,9})$/.exec(text) ?? [];
  if (host !== undefined) return { host, pid: Number(pid) };
  throw new AppError("usage", {
    reason: foreignText(cliMessages("en").usage.notAllowed(text, "--break-lock-of", "HOST:PID")),
  });
}
