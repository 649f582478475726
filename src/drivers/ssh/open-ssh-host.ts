// Implements `Host` for a remote machine with the system's OpenSSH client: one master connection, a few long-lived shells and
// port forwards. Uses the user's SSH configuration, agent and known hosts. Keeps a local runtime directory and ssh processes
// until `close`. Leaves nothing on the remote machine except what the scripts write.
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { AppError, isAppError } from "../../core/model/errors.ts";
import { readSecretSetting } from "../files/secret-file.ts";
import { track } from "../system/activities.ts";
import { getDeadlineMs } from "../system/deadlines.ts";
import type { Host } from "../system/host.ts";
import { findUserSession } from "../system/user-session.ts";
import type { FrameShell } from "./frame-shell.ts";
import { storeHostKey } from "./host-keys.ts";
import { generateMarkerToken } from "./local-host.ts";
import { openFrameShell, OpeningFailed } from "./open-frame-shell.ts";
import { createPooledHost } from "./pooled-host.ts";
import { type RelayShell, withRelay } from "./relay.ts";
import { startSsh, type SshProgram } from "./run-ssh.ts";
import { createRuntimeDirectory, type RuntimeDirectory } from "./runtime-directory.ts";
import { createShellPool } from "./shell-pool.ts";
import {
  shellArguments,
  type SshConnectionConfig,
  type SshReach,
  describeManualSsh,
} from "./ssh-arguments.ts";
import { toLoginError, toShellError } from "./ssh-errors.ts";
import { openForwards, type Forwards } from "./ssh-forwards.ts";
import { startMaster, type SshMaster } from "./ssh-master.ts";
import { readSshSettings } from "./ssh-settings.ts";

export interface OpenSshHostOptions {
  readonly name: string;
  readonly reach: SshReach;
  /** The configuration file for `ssh -F`, which replaces the user and system configuration. */
  readonly sshConfig?: string;
  /** The parent of the private (0700) socket directory. Defaults to XDG_RUNTIME_DIR, or else the temporary directory. */
  readonly runtimeDirectory?: string;
  /** Provides the sudo password. Called at most once, when sudo prompts; the result is kept in memory. */
  readonly sudoPassword?: () => Promise<string>;
  /** Provides the login password. Called at most once; the result is kept in memory. If absent, ssh runs with BatchMode. */
  readonly sshPassword?: () => Promise<string>;
  /** The maximum number of concurrent scripts. Defaults to 2. */
  readonly shells?: number;
  /** The timeout for the login and, separately, for starting each shell. Defaults to 30 s. */
  readonly connectTimeoutMs?: number;
  /** The SSH client program. Defaults to `ssh`. */
  readonly sshProgram?: string;
}

/** The steps of a login in which the operator can take part. */
export interface SshLogin {
  /**
   * Connects and becomes root. If sudo needs a password and none is configured, `askSudoPassword` provides it.
   * After a failure, the host's next call fails in the same way without connecting, so that timeouts do not add up.
   */
  logIn(signal: AbortSignal, askSudoPassword?: () => Promise<string>): Promise<void>;
  /** Returns the value of a lowercase keyword in the host's SSH configuration. */
  readSetting(keyword: string): Promise<string>;
  /** Adds the host's key to the known hosts, if it is unknown and has this fingerprint. */
  storeHostKey(fingerprint: string): Promise<void>;
}

export type SshHost = Host & SshLogin;

interface Connection {
  readonly directory: RuntimeDirectory;
  readonly place: SshConnectionConfig;
  readonly master: SshMaster;
  readonly forwards: Forwards;
}

const terminateMs = 5000;
const withManualCommand = [
  "host-key-unknown",
  "host-key-changed",
  "login-refused",
  "host-unreachable",
  "sudo-refused",
] as const;

/** Returns a callback that reads the sudo password file, if one is configured. The `sudoPassword` option takes precedence. */
function passwordIn({ sudoPasswordFile }: SshReach): OpenSshHostOptions["sudoPassword"] {
  if (sudoPasswordFile === undefined) return undefined;
  return () =>
    Promise.resolve(readSecretSetting(sudoPasswordFile, { setting: "sudoPasswordFile", contains: "secret" }));
}

/**
 * Creates a `Host` that connects over SSH on first use. After a lost connection, the next call reconnects. Its methods throw
 * AppError ssh-missing, host-key-unknown, host-key-changed, login-refused, host-unreachable, host-unfit, sudo-refused, host-lost,
 * command-failed or endpoint-unreachable.
 */
export function openSshHost(options: OpenSshHostOptions): SshHost {
  const { name, reach, connectTimeoutMs: timeoutMs = getDeadlineMs("sshLogin") } = options;
  const user = reach.asInvokingUser === true ? findUserSession() : null;
  const ssh: SshProgram = { host: name, program: options.sshProgram ?? "ssh", user };
  const destination = { reach, sshConfig: options.sshConfig };
  const login = once(options.sshPassword);
  let sudoPassword = once(options.sudoPassword ?? passwordIn(reach));
  let failedLogin: AppError | null = null;
  let current: Promise<Connection> | null = null;
  let refusal: AppError | null = null;
  let last: SshMaster | null = null;

  async function dial(): Promise<Connection> {
    const directory = createRuntimeDirectory({
      parent: options.runtimeDirectory,
      owner: user,
      runsPrograms: login !== null,
    });
    const place = { ...destination, controlPath: join(directory.sockets, "m") };
    try {
      const common = { ssh, place, directory: directory.sockets };
      const master = await track({ kind: "ssh-login", node: name }, () =>
        startMaster({
          ...common,
          directory: directory.path,
          markerToken: generateMarkerToken(),
          password: login,
          timeoutMs,
        }),
      );
      return { directory, place, master, forwards: openForwards({ ...common, master }) };
    } catch (error) {
      directory.remove();
      const found = withSshArguments(error);
      if (login && isAppError(found, "login-refused")) refusal = found;
      // A command waits only once for a host that it has never reached.
      if (!last && isAppError(found, "host-unreachable") && found.params.reason === "timeout")
        refusal = found;
      throw found;
    }
  }

  async function connection(): Promise<Connection> {
    const failure = refusal ?? failedLogin;
    failedLogin = null;
    // The delay lets all calls of this turn of the event loop share the failure.
    if (failure) throw await setImmediate(failure);
    // Callers share the failure of a login. Another attempt would double the wait, and repeat a rejected password.
    const known = await current;
    if (known?.master.isAlive()) return known;
    if (known) await disconnect(known);
    current ??= dial();
    const attempt = current;
    attempt.catch(() => {
      if (current === attempt) current = null;
    });
    return attempt;
  }

  async function disconnect(known: Connection): Promise<void> {
    if ((await current?.catch(() => null)) === known) current = null;
    await known.master.stop();
    known.directory.remove();
  }

  /** Opens a shell, reconnecting once if the master connection has died unnoticed. This is safe because no frame was sent yet. */
  async function open(isRetry = false): Promise<FrameShell> {
    const known = await connection();
    try {
      return await openOver(known, timeoutMs);
    } catch (error) {
      if (!(error instanceof OpeningFailed)) throw error;
      if (!isSshFailure(error) || isSessionRefused(error)) throw explained(error);
      await disconnect(known);
      if (isRetry) throw withSshArguments(toLoginError(name, known.master.log));
      return open(true);
    }
  }

  async function openOver({ place, master }: Connection, withinMs: number): Promise<FrameShell> {
    const start = (code: string) => startSsh(ssh, shellArguments(place, code));
    last = master;
    const sudo = reach.sudo ? { password: sudoPassword } : null;
    return track({ kind: "ssh-login", node: name, subject: sudo ? "sudo sh" : "sh" }, () =>
      openFrameShell({ markerToken: generateMarkerToken(), start, timeoutMs: withinMs, sudo }),
    );
  }

  /** Adds the ssh arguments from the cluster file to an error, so that the suggested manual command connects in the same way. */
  function withSshArguments(error: unknown): unknown {
    const code = withManualCommand.find((one) => isAppError(error, one));
    if (code === undefined || !isAppError(error, code)) return error;
    return new AppError(code, { ...error.params, ...describeManualSsh(destination) }, { cause: error.cause });
  }

  function explained(error: OpeningFailed): unknown {
    const found = withSshArguments(toShellError(name, error));
    // Never retry a rejected password: that can lock the account.
    if (isAppError(found, "sudo-refused")) refusal = found;
    return found;
  }

  async function terminate(shell: FrameShell): Promise<boolean> {
    shell.drop();
    const known = await current?.catch(() => null);
    if (!known) return false;
    const isTerminated = await killOnHost(known, shell).catch(() => false);
    if (!isTerminated) await disconnect(known);
    return isTerminated;
  }

  /** Kills the shell's process group on the host, unless its PID now belongs to another process. */
  async function killOnHost(
    known: Connection,
    { markerToken: word, pid, group }: FrameShell,
  ): Promise<boolean> {
    if (group < 2 || !known.master.isAlive()) return false;
    const killer = await openOver(known, terminateMs);
    const script = `grep -q ${word} /proc/${pid}/cmdline 2>/dev/null || exit 0; kill -9 -${group}`;
    const frame = {
      input: new Uint8Array(),
      timeoutMs: terminateMs,
      limitBytes: 4096,
      signal: undefined,
    };
    const end = await killer.run(script, frame);
    await killer.end(terminateMs);
    killer.drop();
    return end.kind === "done";
  }

  /** Opens the relay's shell, on a second connection if the first has no session left. */
  async function openRelayShell(): Promise<RelayShell> {
    try {
      return { shell: await open(), directory: (await connection()).directory.sockets };
    } catch (error) {
      if (!isFull(error)) throw error;
    }
    const second = await dial();
    try {
      const shell = await openOver(second, timeoutMs);
      return { shell, directory: second.directory.sockets, disconnect: () => disconnect(second) };
    } catch (error) {
      await disconnect(second);
      throw error instanceof OpeningFailed ? explained(error) : error;
    }
  }

  const pool = createShellPool({ size: options.shells ?? 2, open, terminate, isFull });
  const streams = withRelay({
    name,
    sh: (...args) => host.sh(...args),
    forward: async (target, signal) => (await connection()).forwards.connect(target, signal),
    usesSudo: reach.sudo,
    openShell: openRelayShell,
  });
  const host: Host = createPooledHost(name, pool, {
    connect: streams.connect,
    disconnectReason: () => (last && !last.isAlive() ? last.lastMessage() : ""),
    close: async () => {
      await streams.close();
      const known = await current?.catch(() => null);
      if (known) await disconnect(known);
    },
  });

  async function logIn(signal: AbortSignal, askSudoPassword?: () => Promise<string>): Promise<void> {
    let known = sudoPassword;
    if (askSudoPassword) sudoPassword ??= () => (known = askSudoPassword)();
    failedLogin = null;
    try {
      signal.throwIfAborted();
      await pool.prepare();
      signal.throwIfAborted();
    } catch (error) {
      if (isAppError(error)) failedLogin = error;
      throw error;
    } finally {
      // A later shell may reuse the answer, but must not prompt during a run.
      sudoPassword = known;
    }
  }

  return {
    ...host,
    getSetupMs: streams.getSetupMs,
    logIn,
    readSetting: async (keyword) =>
      (
        await track({ kind: "ssh-login", node: name, subject: "ssh -G" }, () =>
          readSshSettings(ssh, destination),
        )
      )(keyword),
    storeHostKey: (fingerprint) =>
      track({ kind: "ssh-login", node: name, subject: "known_hosts" }, () =>
        storeHostKey(ssh, destination, fingerprint),
      ),
  };
}

function isFull(error: unknown): boolean {
  return isAppError(error) && error.cause instanceof OpeningFailed && isSessionRefused(error.cause);
}

/** Checks whether ssh itself failed (exit code 255) rather than the remote command. */
function isSshFailure({ fault }: OpeningFailed): boolean {
  return fault.kind === "ended" && fault.code === 255;
}

/** Checks whether the server refused another session because of its MaxSessions limit. */
function isSessionRefused({ fault }: OpeningFailed): boolean {
  return fault.kind === "ended" && /Session open refused|session request failed/i.test(fault.words);
}

function once(getPassword: (() => Promise<string>) | undefined): (() => Promise<string>) | null {
  let response: Promise<string> | null = null;
  return getPassword ? () => (response ??= getPassword()) : null;
}
