// Builds argument arrays for the system's OpenSSH client.
import type { NodeConnection } from "../../core/model/cluster/cluster.ts";
import { hostPort } from "../../core/model/cluster/live.ts";
import { getDeadlineMs } from "../system/deadlines.ts";
import type { StreamTarget } from "../system/host.ts";

export type SshReach = Extract<NodeConnection, { readonly kind: "ssh" }>;

export interface SshConnectionConfig {
  readonly reach: SshReach;
  /** The file for `ssh -F`; undefined to use the user and system configuration. */
  readonly sshConfig: string | undefined;
  readonly controlPath: string;
}

/** Disables the terminal, X11 forwarding and agent forwarding. */
const quiet = ["-T", "-x", "-a"] as const;

/** Returns the connection options that the operator specified: configuration file, user, port, identity and jump host. */
function connectionArguments({
  reach,
  sshConfig,
}: Pick<SshConnectionConfig, "reach" | "sshConfig">): readonly string[] {
  return [
    ...(sshConfig === undefined ? [] : ["-F", sshConfig]),
    ...(reach.user === null ? [] : ["-l", reach.user]),
    ...(reach.port === null ? [] : ["-p", String(reach.port)]),
    ...(reach.identityFile === null ? [] : ["-i", reach.identityFile]),
    ...(reach.jump === null ? [] : ["-J", reach.jump]),
  ];
}

/**
 * How long an idle master connection stays open. The timeout must cover the start of the first shell, which can take seconds on a
 * busy machine. Perennial closes the connection itself unless it is killed.
 */
const idleSeconds = 15;

/**
 * Returns the ssh arguments that open the ControlMaster connection, which all sessions to a host share. The ssh process goes to
 * the background after login and exits when idle.
 */
export function masterArguments(place: SshConnectionConfig, usesPassword: boolean): readonly string[] {
  return [
    ...connectionArguments(place),
    "-vv",
    ...quiet,
    "-N",
    "-M",
    "-S",
    place.controlPath,
    ...options([
      `ControlPersist=${idleSeconds}`,
      `ConnectTimeout=${Math.ceil(getDeadlineMs("sshConnect") / 1000)}`,
      "ServerAliveInterval=5",
      "ServerAliveCountMax=3",
      "ClearAllForwardings=yes",
      "PermitLocalCommand=no",
      ...(usesPassword ? ["NumberOfPasswordPrompts=1"] : ["BatchMode=yes"]),
    ]),
    "--",
    place.reach.host,
  ];
}

/** Returns options that use only the master connection. `ProxyCommand=false` prevents a fallback to a new connection. */
function shared({ controlPath }: SshConnectionConfig): readonly string[] {
  return [
    ...quiet,
    "-F",
    "/dev/null",
    "-S",
    controlPath,
    ...options(["ControlMaster=no", "ProxyCommand=false", "BatchMode=yes", "LogLevel=ERROR"]),
  ];
}

/**
 * Returns the ssh arguments that run `code` with `sh -c` on the host. `code` is wrapped in single quotes without escaping, so it
 * must come from `buildBootstrapCode`.
 */
export function shellArguments(place: SshConnectionConfig, code: string): readonly string[] {
  return [...shared(place), "--", place.reach.host, `exec sh -c '${code}'`];
}

export function controlArguments(place: SshConnectionConfig, command: "exit" | "check"): readonly string[] {
  return [...shared(place), "-O", command, "--", place.reach.host];
}

export interface Forward {
  /** The path of the local Unix socket. */
  readonly path: string;
  readonly target: StreamTarget;
}

export function forwardArguments(
  place: SshConnectionConfig,
  forwards: readonly Forward[],
): readonly string[] {
  return [
    ...shared(place),
    "-O",
    "forward",
    ...forwards.flatMap(({ path, target }) => ["-L", `${escaped(path)}:${targetOf(target)}`]),
    "--",
    place.reach.host,
  ];
}

/** Returns the ssh arguments with which an operator can connect to the host manually. */
export function manualSshArguments(
  place: Pick<SshConnectionConfig, "reach" | "sshConfig">,
): readonly string[] {
  return [...connectionArguments(place), place.reach.host];
}

/** Returns the arguments for `ssh -G`, which prints the effective configuration for the host. */
export function configurationArguments(place: SshConnectionConfig): readonly string[] {
  return [...connectionArguments(place), "-G", "--", place.reach.host];
}

function options(values: readonly string[]): readonly string[] {
  return values.flatMap((value) => ["-o", value]);
}

function targetOf(target: StreamTarget): string {
  if (target.kind === "unix") return escaped(target.path);
  return hostPort(target);
}

/** Escapes a path for `-L`, where a backslash quotes the next character (OpenSSH misc.c, parse_fwd_field). */
function escaped(path: string): string {
  return path.replace(/[\\:]/g, String.raw`\$&`);
}
