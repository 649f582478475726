// Stores a host key that the operator has confirmed.
import { singleQuote } from "../../core/model/single-quote.ts";
import { writeAskpass } from "./askpass-script.ts";
import { runSshCommand, type SshProgram } from "./run-ssh.ts";
import { createRuntimeDirectory } from "./runtime-directory.ts";
import { hostKeyArguments, type SshDestination } from "./ssh-arguments.ts";

/**
 * Connects without logging in, and answers ssh's own question if it shows `fingerprint`. So ssh chooses the file and the format,
 * and rejects a changed key. The next login shows whether the key was stored.
 */
export async function storeHostKey(
  ssh: SshProgram,
  place: SshDestination,
  fingerprint: string,
): Promise<void> {
  const directory = createRuntimeDirectory({ owner: ssh.user, runsPrograms: true });
  try {
    const env = writeAskpass(directory.path, [
      "case $1 in",
      // Older versions also ask about a host that has a known key of another type.
      "*'keys of different type'*) exit 1;;",
      `'The authenticity of host '*${singleQuote(` ${fingerprint}`)}[.[:space:]]*) echo yes;;`,
      "*) exit 1;;",
      "esac",
    ]);
    await runSshCommand(ssh, hostKeyArguments(place), env);
  } finally {
    directory.remove();
  }
}
