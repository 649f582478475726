// Writes the program that answers ssh's prompts in place of a terminal.
import { chmodSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Writes a shell script that gets the prompt as `$1`, and returns the variables that make ssh run it. It must hold no secret. */
export function writeAskpass(directory: string, lines: readonly string[]): Readonly<Record<string, string>> {
  const path = join(directory, "askpass");
  writeFileSync(path, ["#!/bin/sh", ...lines, ""].join("\n"), { mode: 0o700, flag: "wx" });
  // ssh may run as another user.
  chmodSync(path, 0o755);
  // OpenSSH before 8.4 has no SSH_ASKPASS_REQUIRE. It uses the helper if there is no terminal and DISPLAY is set.
  return { SSH_ASKPASS: path, SSH_ASKPASS_REQUIRE: "force", DISPLAY: process.env["DISPLAY"] ?? ":" };
}
