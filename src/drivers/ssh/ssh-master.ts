// Starts and stops the SSH master connection that all shells and forwards to a host share. Uses the user's SSH configuration,
// agent and known hosts, and creates its socket in the runtime directory.
import type { ChildProcessWithoutNullStreams } from "node:child_process";
import { AppError } from "../../core/model/errors.ts";
import { makeReason } from "../../core/model/reason.ts";
import { singleQuote } from "../../core/model/single-quote.ts";
import { sendSignal } from "../system/processes.ts";
import { writeAskpass } from "./askpass-script.ts";
import { awaitWithTimeout } from "./await-with-timeout.ts";
import { killSsh, runSshCommand, sshMissingError, startSsh, type SshProgram } from "./run-ssh.ts";
import { controlArguments, masterArguments, type SshConnectionConfig } from "./ssh-arguments.ts";
import { requestExit } from "./ssh-control.ts";
import { toLoginError } from "./ssh-errors.ts";
import { readSshLog, type SshLog } from "./ssh-log.ts";
import { readSshSettings } from "./ssh-settings.ts";

export interface SshMaster {
  readonly log: SshLog;
  isAlive(): boolean;
  /** Returns ssh's last message. */
  lastMessage(): string;
  stop(): Promise<void>;
}

export interface MasterOptions {
  readonly ssh: SshProgram;
  readonly place: SshConnectionConfig;
  readonly directory: string;
  readonly markerToken: string;
  readonly password: (() => Promise<string>) | null;
  readonly timeoutMs: number;
}

const stopMs = 3000;

/**
 * Logs in to the host and leaves the master connection running in the background.
 * @throws AppError ssh-missing, host-key-unknown, host-key-changed, login-refused, host-unreachable
 */
export async function startMaster(options: MasterOptions): Promise<SshMaster> {
  const { ssh, place, password } = options;
  const askpass = password ? await askpassOf(options) : null;
  const child = startSsh(ssh, masterArguments(place, password !== null), askpass?.env);
  const log = readSshLog(child.stderr);
  child.stdin.on("error", () => undefined);
  child.stdout.resume();
  const failed =
    askpass && password ? response({ child, log, askpass, password }) : new Promise<never>(() => undefined);
  const code = await Promise.race([waitForExit(options, child), failed]).catch((error: unknown) => {
    killSsh(child);
    throw error;
  });
  child.stdin.destroy();
  child.stdout.destroy();
  if (code !== 0) {
    // A proxy can keep the stream open briefly after ssh exits.
    await awaitWithTimeout(log.ended, stopMs, undefined);
    child.stderr.destroy();
    // setpriv reports a missing program like a shell.
    if (code === 127) throw sshMissingError(ssh, undefined);
    throw toLoginError(ssh.host, log);
  }
  (child.stderr as { unref?: () => void }).unref?.();
  return master(options, child, log);
}

async function askpassOf({
  ssh,
  place,
  directory: folder,
  markerToken: word,
}: MasterOptions): Promise<Askpass> {
  const value = await readSshSettings(ssh, place);
  return makeAskpass({
    directory: folder,
    markerToken: word,
    user: value("user"),
    hostname: value("hostname"),
    alias: value("hostkeyalias"),
    isDirect: ["", "none"].includes(value("proxycommand")) && ["", "none"].includes(value("proxyjump")),
  });
}

interface PasswordPrompt {
  readonly child: ChildProcessWithoutNullStreams;
  readonly log: SshLog;
  readonly askpass: Askpass;
  readonly password: () => Promise<string>;
}

/** Writes the password once, when the askpass helper requests it. Rejects if the password is unavailable and never resolves. */
function response({ child, log, askpass, password }: PasswordPrompt): Promise<never> {
  return new Promise((_, reject) => {
    let isGiven = false;
    log.onLine((line) => {
      if (line !== askpass.mark || isGiven) return;
      isGiven = true;
      password().then((text) => child.stdin.write(`${text}\n`), reject);
    });
  });
}

/** Waits for ssh's exit code, which is 0 if it logged in and went to the background. */
function waitForExit(
  { ssh, timeoutMs }: MasterOptions,
  child: ChildProcessWithoutNullStreams,
): Promise<number | null> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      const params = {
        host: ssh.host,
        reason: "timeout",
        detail: makeReason("login-timed-out", { seconds: timeoutMs / 1000 }),
      } as const;
      reject(new AppError("host-unreachable", params));
    }, timeoutMs);
    child.on("error", (error) => {
      clearTimeout(timer);
      reject(sshMissingError(ssh, error));
    });
    child.on("exit", (code) => {
      clearTimeout(timer);
      resolve(code);
    });
  });
}

function master(
  { ssh, place }: MasterOptions,
  child: ChildProcessWithoutNullStreams,
  log: SshLog,
): SshMaster {
  return {
    log,
    isAlive: () => !log.isOver(),
    lastMessage: () => log.messages().at(-1) ?? "",
    stop: async () => {
      if (log.isOver()) return;
      await requestExit(place.controlPath);
      if (!(await waitForEnd(log))) await forceExit(ssh, place, log);
      child.stderr.destroy();
    },
  };
}

function waitForEnd(log: SshLog): Promise<boolean> {
  return awaitWithTimeout(
    log.ended.then(() => true),
    stopMs,
    false,
  );
}

/** Stops a master with `ssh -O exit`, and kills it if it does not exit. */
async function forceExit(ssh: SshProgram, place: SshConnectionConfig, log: SshLog): Promise<void> {
  const running = await runSshCommand(ssh, controlArguments(place, "check"));
  const pid = Number(/pid=(\d+)/.exec(running.stderr + running.stdout)?.[1] ?? 0);
  // The master has exited, and a proxy command keeps its log open.
  if (pid <= 1) return;
  await runSshCommand(ssh, controlArguments(place, "exit"));
  if (!(await waitForEnd(log))) sendSignal(pid, "SIGKILL");
}

interface Askpass {
  readonly env: Readonly<Record<string, string>>;
  /** The line that the helper prints on stderr when it waits for the password. */
  readonly mark: string;
}

interface AskpassOptions {
  readonly directory: string;
  readonly markerToken: string;
  /** The login user. Like `hostname`, it is the value that `ssh -G` prints. */
  readonly user: string;
  readonly hostname: string;
  /** The `HostKeyAlias`, which ssh shows instead of the host name; empty if unset. */
  readonly alias: string;
  /** False if the connection uses a proxy or jump host, which may show an identical password prompt. */
  readonly isDirect: boolean;
}

/**
 * Returns `case` patterns for ssh's password prompts (sshconnect2.c). Password authentication shows `user@host's password: `,
 * with the names truncated to 30 and 128 characters. PAM shows `(user@host) Password: ` since OpenSSH 8.5; before that, its
 * prompt does not name the host.
 */
function promptsOf({ user, hostname, alias, isDirect }: AskpassOptions): string {
  const shown = alias === "" ? hostname.toLowerCase() : alias;
  return [
    `${singleQuote(`${user.slice(0, 30)}@${shown.slice(0, 128)}`)}"'s password: "`,
    `'('${singleQuote(`${user}@${shown}`)}') '*[Pp]assword*`,
    ...(isDirect ? ["[Pp]assword:*"] : []),
  ].join("|");
}

/**
 * Creates the SSH_ASKPASS helper that supplies a login password without a terminal. The helper is a script in the runtime
 * directory. It reads the password from ssh's stdin, so the password never appears in an argument, environment variable or file.
 * It responds only to the target host's password prompt, not to prompts for a jump host, a key passphrase or an unknown host key.
 */
export function makeAskpass(options: AskpassOptions): Askpass {
  const { directory: folder, markerToken: word } = options;
  const mark = `${word}-password`;
  const env = writeAskpass(folder, [
    `case $1 in ${promptsOf(options)}) ;; *) exit 1;; esac`,
    `echo '${mark}' >&2`,
    String.raw`IFS= read -r answer && printf '%s\n' "$answer"`,
  ]);
  return { env, mark };
}
