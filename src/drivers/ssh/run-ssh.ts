// Runs the system's ssh without a shell or terminal, so that it never prompts the user. ssh reads the user's configuration, agent
// and known hosts, and may update the known hosts.
import { spawn, type ChildProcessWithoutNullStreams } from "node:child_process";
import { AppError } from "../../core/model/errors.ts";
import { getDeadlineMs } from "../system/deadlines.ts";
import { sendSignal } from "../system/processes.ts";
import { spawnAs, type UserSession } from "../system/user-session.ts";

export interface SshProgram {
  /** The operator's name for the host, used in errors. */
  readonly host: string;
  readonly program: string;
  /** The user to run as, or null for the user of this process. */
  readonly user: UserSession | null;
}

/** Returns the environment without the variables that would let ssh open a password dialog. `detached` removes the terminal. */
function quietEnvironment(): Record<string, string | undefined> {
  const env = { ...process.env };
  delete env["DISPLAY"];
  delete env["SSH_ASKPASS"];
  return { ...env, SSH_ASKPASS_REQUIRE: "never" };
}

export function startSsh(
  { program, user }: SshProgram,
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): ChildProcessWithoutNullStreams {
  if (user) return spawnAs(user, [program, ...args], { SSH_ASKPASS_REQUIRE: "never", ...env });
  return spawn(program, args, { stdio: "pipe", detached: true, env: { ...quietEnvironment(), ...env } });
}

/** Kills ssh with its proxy command, and closes its pipes, which another process could keep open forever. */
export function killSsh(child: ChildProcessWithoutNullStreams): void {
  // Once ssh has exited, its ID may belong to another process.
  const isRunning = child.exitCode === null && child.signalCode === null;
  if (isRunning && child.pid !== undefined) sendSignal(-child.pid, "SIGKILL");
  for (const stream of [child.stdin, child.stdout, child.stderr]) stream.destroy();
}

const limitBytes = 65_536;

export interface SshResult {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a short ssh command and returns its exit code and output. Kills it after 10 s. @throws AppError ssh-missing */
export function runSshCommand(
  ssh: SshProgram,
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<SshResult> {
  return new Promise((resolve, reject) => {
    const child = startSsh(ssh, args, env);
    let [stdout, stderr] = ["", ""];
    const timer = setTimeout(() => killSsh(child), getDeadlineMs("sshConnect"));
    child.stdin.on("error", () => undefined);
    child.stdin.end();
    child.stdout.on("data", (chunk: Buffer) => (stdout = (stdout + chunk.toString()).slice(0, limitBytes)));
    child.stderr.on("data", (chunk: Buffer) => (stderr = (stderr + chunk.toString()).slice(0, limitBytes)));
    child.on("error", (error) => {
      clearTimeout(timer);
      reject(sshMissingError(ssh, error));
    });
    child.on("close", (code) => {
      clearTimeout(timer);
      resolve({ code, stdout, stderr });
    });
  });
}

export function sshMissingError({ host, program }: SshProgram, cause: unknown): AppError<"ssh-missing"> {
  return new AppError("ssh-missing", { host, program }, { cause });
}
