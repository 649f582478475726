// Finds the SSH settings that `init` writes, by trying them.
import { isUser } from "../../core/config/config-values.ts";
import type { DraftSsh } from "../../core/model/cluster/cluster-draft.ts";
import { type AppError, isAppError } from "../../core/model/errors.ts";
import { openSshHost, type SshHost } from "../../drivers/ssh/open-ssh-host.ts";
import { findInvokingUser } from "../../drivers/system/invoking-user.ts";
import { inParallel, maxConcurrentNodes } from "../in-parallel.ts";
import { type FailedLogin, type LoginRequest, resolveHostKeys, tryLogins } from "./log-in.ts";
import type { Passwords } from "./target.ts";

export interface LoginSearch extends LoginRequest {
  readonly nodes: readonly { readonly name: string; readonly host: string }[];
  /** The settings to try first. */
  readonly ssh: DraftSsh;
  readonly passwords: Passwords;
}

export interface FoundLogin {
  readonly ssh: DraftSsh;
  /** True if SSH reaches the nodes by their names, and not at their addresses. */
  readonly usesNames: boolean;
  /** One error for each node on which these settings fail. */
  readonly errors: readonly AppError[];
}

interface Attempt {
  readonly ssh: DraftSsh;
  readonly failures: readonly FailedLogin[];
}

/** Tries the login on all nodes. If SSH responds at none of their addresses, it may have a separate network, so their names are tried. */
export async function findLogin(search: LoginSearch): Promise<FoundLogin> {
  const hasResponse = ({ errors }: FoundLogin): boolean =>
    errors.filter(({ code }) => code === "host-unreachable").length < search.nodes.length;
  const direct = { ...(await tryAccounts(search)), usesNames: false };
  if (hasResponse(direct) || search.nodes.every(({ name, host }) => name === host)) return direct;
  const nodes = search.nodes.map(({ name }) => ({ name, host: name }));
  const named = { ...(await tryAccounts({ ...search, nodes })), usesNames: true };
  return hasResponse(named) ? named : direct;
}

/**
 * Under sudo, the keys can be the invoking user's or root's, so if the preferred account reaches no node, the other one is tried.
 * Unknown host keys are resolved here, because that of a jump host hides whether the nodes respond.
 */
async function tryAccounts(search: LoginSearch): Promise<Omit<FoundLogin, "usesNames">> {
  const opened: SshHost[] = [];
  const attempt = async (given: DraftSsh): Promise<Attempt> => {
    const ssh = await withRemoteUser(given, search);
    const hosts = openHosts(ssh, search);
    opened.push(...hosts);
    return { ssh, failures: await tryLogins(hosts, search) };
  };
  const hasLogin = ({ failures }: Attempt): boolean => failures.length < search.nodes.length;
  try {
    const first = await attempt(search.ssh);
    // A password is for one account, and could lock another.
    const triesOther = !hasLogin(first) && findInvokingUser() !== null && !search.passwords.sshPassword;
    const second = triesOther
      ? await attempt({ ...search.ssh, asInvokingUser: !search.ssh.asInvokingUser })
      : first;
    const { ssh, failures } = hasLogin(second) ? second : first;
    return { ssh, errors: (await resolveHostKeys(failures, search)).map(({ error }) => error) };
  } finally {
    await inParallel(opened, maxConcurrentNodes, (host) => host.close());
  }
}

/** Adds the user that the SSH configuration selects, and sudo, unless that user is root. */
async function withRemoteUser(ssh: DraftSsh, search: LoginSearch): Promise<DraftSsh> {
  if (ssh.user !== null) return ssh;
  try {
    const users = await inParallel(openHosts(ssh, search), maxConcurrentNodes, (host) =>
      host.readSetting("user"),
    );
    const sudo = users.some((user) => user !== "root");
    return { ...ssh, sudo, user: sudo && new Set(users).size === 1 ? (users.find(isUser) ?? null) : null };
  } catch (error) {
    // The login reports a missing or misconfigured ssh.
    if (isAppError(error)) return ssh;
    throw error;
  }
}

/** Creates the hosts without connecting. */
function openHosts(ssh: DraftSsh, { nodes, passwords }: LoginSearch): readonly SshHost[] {
  return nodes.map(({ name, host }) =>
    openSshHost({ ...passwords, name, reach: { kind: "ssh", host, sshConfig: null, ...ssh } }),
  );
}
