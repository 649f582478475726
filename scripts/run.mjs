// Runs commands, one in the foreground or several in parallel. A failure exits the script with the command's exit code.
import { spawn, spawnSync } from "node:child_process";

export function run(command, words, options = {}) {
  const result = spawnSync(command, words, { stdio: "inherit", ...options });
  if (result.error) {
    console.error(`error: ${command} could not be started: ${result.error.message}`);
    process.exit(1);
  }
  if (result.status !== 0) {
    console.error(`error: ${[command, ...words].join(" ")} ended with ${result.status ?? result.signal}`);
    process.exit(result.status ?? 1);
  }
}

/**
 * Runs `commands`, each `[program, ...args]`, in parallel, without interleaving their output. Waits for all of them, and then
 * exits with the code of the first that failed.
 */
export async function runTogether(commands, options = {}) {
  const results = await Promise.all(commands.map((command) => finished(command, options)));
  const failed = results.filter(({ status }) => status !== 0);
  for (const { command, status } of failed) console.error(`error: ${command.join(" ")} ended with ${status}`);
  if (failed.length > 0) process.exit(Number.isInteger(failed[0].status) ? failed[0].status : 1);
}

function finished(command, options) {
  const [program, ...words] = command;
  const child = spawn(program, words, { ...options, stdio: ["ignore", "pipe", "pipe"] });
  const said = [];
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk) => said.push(chunk));
  return new Promise((resolve) => {
    const end = (status) => {
      process.stdout.write(Buffer.concat(said));
      resolve({ command, status });
    };
    child.once("error", (error) => end(error.message));
    child.once("close", (code, signal) => end(code ?? signal));
  });
}
