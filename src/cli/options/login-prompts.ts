// Asks for what an SSH login needs: passwords, and the confirmation of host keys.
import type { LoginPrompts } from "../../app/target/log-in.ts";
import type { Passwords } from "../../app/target/target.ts";
import type { UnknownHostKey } from "../../core/model/errors.ts";
import { cliMessages } from "../../report/cli-messages.ts";
import { safeText } from "../../report/escape.ts";
import { groupAcrossNodes } from "../../report/text/group-across-nodes.ts";
import type { Io } from "../terminal/io.ts";
import type { NodeOptions } from "./options.ts";

/** Returns the prompts for one cluster, or null without a terminal. `--yes` answers none of them. */
export function createLoginPrompts(io: Io): LoginPrompts | null {
  if (!io.isInteractive) return null;
  let password: Promise<string> | undefined;
  return {
    askSudoPassword: () =>
      (password ??= io.askSecret(cliMessages(io.lang).ask.passwords.sudoOnNodes, "sudo")),
    confirmHostKeys: (keys) => confirmHostKeys(keys, io),
  };
}

async function confirmHostKeys(keys: readonly UnknownHostKey[], io: Io): Promise<boolean> {
  const words = cliMessages(io.lang).ask.hostKeys;
  // Nodes share the key of their jump host.
  const lines = groupAcrossNodes(
    keys.map((key) => ({ node: key.host, value: `${key.address}  ${key.keyType} ${key.fingerprint}` })),
    ({ value }) => value,
  ).map(({ nodes, value }) => safeText(`  ${nodes.join(", ")}  ${value}`));
  io.err([words.heading, ...lines, words.compare, ""].join("\n"));
  return (await io.prompt(words.question)).trim() === "yes";
}

/**
 * Prompts for the SSH password, then for the sudo password. As in Ansible, an empty sudo password defaults to the SSH password.
 * The passwords stay in memory and never appear in arguments, the environment or files.
 * @throws AppError `input-unreadable`, `interrupted`, `declined`
 */
export async function askPasswords({ askPass, askBecomePass }: NodeOptions, io: Io): Promise<Passwords> {
  const { passwords: words } = cliMessages(io.lang).ask;
  const login = askPass === true ? await io.askSecret(words.ssh, "ssh") : null;
  const sudo = askBecomePass === true ? await io.askSecret(words.sudo(login !== null), "sudo") : null;
  return {
    ...(login === null ? {} : { sshPassword: () => Promise.resolve(login) }),
    ...(sudo === null ? {} : { sudoPassword: () => Promise.resolve(sudo === "" ? (login ?? "") : sudo) }),
  };
}
