// Restores what sudo has replaced, so that a program can run as the invoking user: the IDs, the groups and the environment.
import { spawn, spawnSync, type ChildProcessWithoutNullStreams } from "node:child_process";
import { readFileSync } from "node:fs";
import { findInvokingUser, type InvokingUser } from "./invoking-user.ts";

type Environment = Readonly<Record<string, string | undefined>>;

export interface UserSession extends InvokingUser {
  readonly home: string;
  readonly environment: Environment;
  /** The `setpriv` command that runs a program with the user's groups, or null if this machine has none. */
  readonly setpriv: readonly [string, ...string[]] | null;
}

/** `setpriv` starts as root, so this must not match a variable of the loader or the C library. */
const sessionVariable = /^(?:PATH|SSH_AUTH_SOCK|KRB5CCNAME|XDG_RUNTIME_DIR|(?:https?|all|no)_proxy)$/i;
/** The account database may be on a server that is down. */
const lookUpMs = 10_000;

let session: UserSession | undefined;

/** Returns the session of the invoking user, or null if there is none. It is read once, because the terminal may be closed later. */
export function findUserSession(): UserSession | null {
  const user = findInvokingUser();
  return user && (session ??= readSession(user));
}

/** Starts a program as the user, without a terminal. It gets none of root's other variables, which may hold secrets. */
export function spawnAs(
  { uid, gid, setpriv, environment }: UserSession,
  command: readonly [string, ...string[]],
  variables: Environment,
): ChildProcessWithoutNullStreams {
  const [program, ...args] = setpriv ? [...setpriv, ...command] : command;
  const env = { ...environment, ...variables };
  // Node.js can change the IDs itself, but then drops all supplementary groups.
  return spawn(program, args, { stdio: "pipe", detached: true, env, ...(!setpriv && { uid, gid }) });
}

function readSession(user: InvokingUser): UserSession {
  const { name, uid } = user;
  const [home = "/", shell] = readOutput("getent", "passwd", String(uid))?.split(":").slice(5) ?? [];
  const variables = Object.entries({ ...process.env, ...readSudoEnvironment(uid) });
  const kept = Object.fromEntries(variables.filter(([key]) => sessionVariable.test(key)));
  const environment = { ...kept, HOME: home, USER: name, LOGNAME: name, SHELL: shell };
  return { ...user, home, environment, setpriv: findSetpriv(user) };
}

/** The path is absolute, because a name would be looked up on the user's PATH, and then run as root. */
function findSetpriv({ name, uid, gid }: InvokingUser): UserSession["setpriv"] {
  const groups = readOutput("id", "-G", "--", name)?.replaceAll(" ", ",") ?? gid;
  const command = [
    "/usr/bin/setpriv",
    `--reuid=${uid}`,
    `--regid=${gid}`,
    `--groups=${groups}`,
    "--",
  ] as const;
  // The setpriv of BusyBox lacks these options.
  return readOutput(...command, "true") === null ? null : command;
}

/** Returns the environment of the nearest ancestor that is sudo or belongs to the user. */
function readSudoEnvironment(uid: number): Environment {
  const isOrigin = new RegExp(String.raw`^Name:\tsudo(?:-rs|\.ws)?$|^Uid:\t${uid}\t`, "m");
  try {
    for (let pid = process.ppid; pid > 1;) {
      const status = readFileSync(`/proc/${pid}/status`, "utf8");
      if (isOrigin.test(status)) {
        const pairs = readFileSync(`/proc/${pid}/environ`, "utf8").matchAll(/([^=\0]+)=([^\0]*)/g);
        return Object.fromEntries([...pairs].map(([, key = "", value]) => [key, value]));
      }
      pid = Number(/^PPid:\t(\d+)/m.exec(status)?.[1]);
    }
  } catch {
    // Without /proc, only the variables that sudo has kept are available.
  }
  return {};
}

function readOutput(program: string, ...args: readonly string[]): string | null {
  const { status, stdout } = spawnSync(program, args, { encoding: "utf8", timeout: lookUpMs });
  return status === 0 ? stdout.trim() : null;
}
