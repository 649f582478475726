// Reads the settings that ssh would use for a host.
import { AppError } from "../../core/model/errors.ts";
import { foreignText } from "../../core/model/reason.ts";
import { firstPrintableLine } from "./pooled-host.ts";
import { runSshCommand, type SshProgram } from "./run-ssh.ts";
import { configurationArguments, type SshDestination } from "./ssh-arguments.ts";

/**
 * Runs `ssh -G`, and returns a function that looks up a lowercase keyword. An unset keyword is empty.
 * @throws AppError ssh-missing, host-unreachable
 */
export async function readSshSettings(
  ssh: SshProgram,
  place: SshDestination,
): Promise<(keyword: string) => string> {
  const { code, stdout, stderr } = await runSshCommand(ssh, configurationArguments(place));
  if (code === 0) return (keyword) => new RegExp(`^${keyword} (.*)$`, "m").exec(stdout)?.[1] ?? "";
  const detail = foreignText(firstPrintableLine(stderr) || "ssh -G");
  throw new AppError("host-unreachable", { host: ssh.host, reason: "configuration", detail });
}
