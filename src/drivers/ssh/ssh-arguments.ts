// Builds argument arrays for the system's OpenSSH client.
import type { NodeConnection } from "../../core/model/cluster/cluster.ts";
import { hostPort } from "../../core/model/cluster/live.ts";
import type { ManualSshArgs } from "../../core/model/errors.ts";
import { getDeadlineMs } from "../system/deadlines.ts";
import type { StreamTarget } from "../system/host.ts";
import { findInvokingUser } from "../system/invoking-user.ts";

export type SshReach = Extract<NodeConnection, { readonly kind: "ssh" }>;

export interface SshDestination {
  readonly reach: SshReach;
  /** The file for `ssh -F`; undefined to use the user and system configuration. */
  readonly sshConfig: string | undefined;
}

export interface SshConnectionConfig extends SshDestination {
  readonly controlPath: string;
}

/** Disables the terminal, X11 forwarding and agent forwarding. */
const quiet = ["-T", "-x", "-a"] as const;

/** Returns the connection options that the operator specified: configuration file, user, port, identity and jump host. */
function connectionArguments({ reach, sshConfig }: SshDestination): readonly string[] {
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
      // Otherwise, ssh would store keys that the operator has not seen.
      "UpdateHostKeys=no",
      ...(usesPassword ? ["NumberOfPasswordPrompts=1"] : ["BatchMode=yes"]),
    ]),
    "--",
    place.reach.host,
  ];
}

/** Returns the ssh arguments that ask about an unknown host key, and then offer no credentials. */
export function hostKeyArguments(place: SshDestination): readonly string[] {
  return [
    ...connectionArguments(place),
    ...quiet,
    "-N",
    ...options([
      "ControlPath=none",
      "BatchMode=no",
      "StrictHostKeyChecking=ask",
      "PreferredAuthentications=none",
      "ClearAllForwardings=yes",
      "PermitLocalCommand=no",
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

/** Returns how an operator can connect to the host manually. */
export function describeManualSsh(
  place: SshDestination,
): ManualSshArgs & { readonly ssh: readonly string[] } {
  const user = place.reach.asInvokingUser === true ? findInvokingUser() : null;
  return { ssh: [...connectionArguments(place), place.reach.host], ...(user && { localUser: user.name }) };
}

/** Returns the arguments for `ssh -G`, which prints the effective configuration for the host. */
export function configurationArguments(place: SshDestination): readonly string[] {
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
