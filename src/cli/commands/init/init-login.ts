// Turns the SSH flags of `init` into the settings of the cluster file, tries them, and reports the failures.
import { resolve } from "node:path";
import { type FoundLogin, findLogin } from "../../../app/target/find-login.ts";
import { isJump, isUser } from "../../../core/config/config-values.ts";
import { type ValueType, readValue } from "../../../core/formats/read-value.ts";
import { tryParsePort } from "../../../core/formats/typed-values.ts";
import type { ClusterDraft, DraftSsh } from "../../../core/model/cluster/cluster-draft.ts";
import { AppError, codedError } from "../../../core/model/errors.ts";
import { foreignText } from "../../../core/model/reason.ts";
import { groupByProblem } from "../../../core/model/shared-problem.ts";
import { isUnderSudo } from "../../../report/sudo.ts";
import { renderError } from "../../../report/text/error-text.ts";
import { askPasswords, createLoginPrompts } from "../../options/login-prompts.ts";
import type { NodeOptions } from "../../options/options.ts";
import type { Io } from "../../terminal/io.ts";

export interface SshOptions extends NodeOptions {
  readonly sshUser?: string;
  readonly sshKey?: string;
  readonly sshPort?: string;
  readonly sshJump?: string;
}

function matching(isValid: (text: string) => boolean, format: string): ValueType<string> {
  return { parse: (text) => (isValid(text) ? text : null), expected: foreignText(format) };
}

/** Returns the settings to try first. @throws AppError `value-invalid` */
export function parseSshOptions({ sshUser, sshKey, sshPort, sshJump }: SshOptions): DraftSsh {
  return {
    user: sshUser === undefined ? null : readValue("--ssh-user", sshUser, matching(isUser, "USER")),
    port:
      sshPort === undefined
        ? null
        : readValue("--ssh-port", sshPort, { parse: tryParsePort, expected: foreignText("1-65535") }),
    identityFile: sshKey === undefined ? null : sshKey.startsWith("~/") ? sshKey : resolve(sshKey),
    jump:
      sshJump === undefined ? null : readValue("--ssh-jump", sshJump, matching(isJump, "[USER@]HOST[:PORT]")),
    sudo: sshUser === undefined ? isUnderSudo() : sshUser !== "root",
    asInvokingUser: isUnderSudo(),
  };
}

/** Returns the SSH flags, so that a suggested `init` can repeat them. */
export function sshArguments({ sshUser, sshKey, sshPort, sshJump }: SshOptions): readonly string[] {
  const values = { "--ssh-user": sshUser, "--ssh-key": sshKey, "--ssh-port": sshPort, "--ssh-jump": sshJump };
  return Object.entries(values).flatMap(([flag, value]) => (value === undefined ? [] : [flag, value]));
}

export interface TriedLogin extends FoundLogin {
  readonly nodeCount: number;
}

/** Tries the login on the draft's other nodes. With `--root` or `--no-probe`, no node is contacted. */
export async function tryLogin(
  draft: ClusterDraft,
  ssh: DraftSsh,
  options: SshOptions,
  io: Io,
): Promise<TriedLogin> {
  const nodes = draft.nodes.flatMap(({ name, address, reach }) =>
    reach === null ? { name, host: address?.value ?? name } : [],
  );
  if (nodes.length === 0 || options.root !== "/" || options.probe === false)
    return { ssh, usesNames: false, errors: [], nodeCount: 0 };
  const passwords = await askPasswords(options, io);
  const found = await findLogin({
    nodes,
    ssh,
    passwords,
    prompts: createLoginPrompts(io),
    signal: io.signal,
  });
  for (const { error } of groupByProblem(found.errors, codedError)) {
    const text = renderError(new AppError(error.code, error.params), io.lang);
    io.err([`warning: ${text.error}`, ...text.hint.map((line) => `hint: ${line}`), ""].join("\n"));
  }
  return { ...found, nodeCount: nodes.length };
}

/** Returns the options to add if every node fails for the same cause, with placeholders for their values. Otherwise null. */
export function suggestSshOptions({ errors, nodeCount }: TriedLogin): Partial<SshOptions> | null {
  const [first, second] = groupByProblem(errors, codedError);
  if (first === undefined || second !== undefined || errors.length < nodeCount) return null;
  const { code, params } = first.error;
  if (code === "host-unreachable" && params.reason === "refused") return { sshPort: "PORT" };
  if (code !== "login-refused") return null;
  const takesPassword = params.methods.some((method) =>
    ["password", "keyboard-interactive"].includes(method),
  );
  return takesPassword ? { askPass: true } : { sshUser: "USER", sshKey: "FILE" };
}
