// Logs in to all SSH nodes before a command reads them, so that the operator answers each question once, and never during a run.
import { type AppError, type UnknownHostKey, isAppError } from "../../core/model/errors.ts";
import type { SshLogin } from "../../drivers/ssh/open-ssh-host.ts";
import { inParallel, maxConcurrentNodes } from "../in-parallel.ts";

export interface LoginPrompts {
  /** Prompts on the first call, and repeats the answer afterwards. */
  readonly askSudoPassword: () => Promise<string>;
  readonly confirmHostKeys: (keys: readonly UnknownHostKey[]) => Promise<boolean>;
}

export interface LoginRequest {
  /** Null without a terminal. */
  readonly prompts: LoginPrompts | null;
  readonly signal: AbortSignal;
}

export interface FailedLogin {
  readonly login: SshLogin;
  readonly error: AppError;
}

/** Logs in to each node, and returns the failures. @throws AppError `interrupted`, `declined` */
export async function tryLogins(
  logins: readonly SshLogin[],
  { prompts, signal }: LoginRequest,
): Promise<readonly FailedLogin[]> {
  const failures = await inParallel(logins, maxConcurrentNodes, async (login) => {
    try {
      await login.logIn(signal, prompts?.askSudoPassword);
      return [];
    } catch (error) {
      signal.throwIfAborted();
      if (!isAppError(error) || error.code === "interrupted" || error.code === "declined") throw error;
      return [{ login, error }];
    }
  });
  return failures.flat();
}

/**
 * Asks about all unknown host keys together, stores them, and logs in again. Returns the remaining failures.
 * The keys behind an unknown jump host cannot be seen until it is trusted, so they need a second question.
 */
export async function resolveHostKeys(
  failures: readonly FailedLogin[],
  request: LoginRequest,
  confirmed: readonly string[] = [],
): Promise<readonly FailedLogin[]> {
  if (request.prompts === null) return failures;
  const found = await inParallel(failures, maxConcurrentNodes, async ({ login, error }) => {
    if (!isAppError(error, "host-key-unknown") || error.params.fingerprint === "") return [];
    const key = error.params;
    const id = `${key.address} ${key.fingerprint}`;
    // `StrictHostKeyChecking yes` forbids adding keys.
    const mayAsk = !confirmed.includes(id) && (await login.readSetting("stricthostkeychecking")) !== "true";
    return mayAsk ? [{ login, key, id }] : [];
  });
  const unknown = found.flat();
  if (unknown.length === 0 || !(await request.prompts.confirmHostKeys(unknown.map(({ key }) => key))))
    return failures;
  const byId = new Map(unknown.map((one) => [one.id, one]));
  await inParallel([...byId.values()], maxConcurrentNodes, ({ login, key }) =>
    login.storeHostKey(key.fingerprint),
  );
  const retried = unknown.map(({ login }) => login);
  const others = failures.filter(({ login }) => !retried.includes(login));
  const remaining = [...others, ...(await tryLogins(retried, request))];
  return resolveHostKeys(remaining, request, [...confirmed, ...byId.keys()]);
}
