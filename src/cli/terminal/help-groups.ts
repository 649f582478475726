// Assigns commands and options to the headings under which `--help-all` lists them.
import type { Command } from "commander";
import type { CommandMessages } from "../commands/command-parts.ts";

type Groups<Key extends "commandGroups" | "optionGroups"> = Readonly<
  Record<keyof CommandMessages[Key], readonly string[]>
>;

const commandGroups: Groups<"commandGroups"> = {
  check: ["check", "inspect", "verify", "copies", "diagnose", "collect"],
  renew: ["plan", "renew", "apply", "repair", "csr", "rotate", "kubeconfig", "change-address"],
  runs: ["resume", "rollback", "runs"],
  automation: ["job", "serve"],
  setup: ["init", "profile", "lab"],
  other: ["version", "completion", "help"],
};

/** Options that are not listed here appear first, under the general heading. */
const optionGroups: Groups<"optionGroups"> = {
  certificates: ["all", "within", "validity", "keep-key", "key-algorithm", "add-san"],
  ca: [
    "ca",
    "ca-key",
    "ca-validity",
    "recreate-ca",
    "signed",
    "revoke-now",
    "lost-key",
    "new-ca-cert",
    "new-ca-key",
  ],
  copies: ["copies", "copy", "restart-workloads", "restart", "ignore"],
  backup: ["no-snapshot", "backup-to", "backup-recipient", "ticket", "reason"],
  safety: [
    "approved",
    "window",
    "unattended",
    "accept-clock",
    "accept-outage",
    "suspend-webhooks",
    "trust-old-keys",
    "allow-links-to",
    "break-lock",
    "break-lock-of",
  ],
  cluster: ["file", "ask-pass", "ask-become-pass", "skip-unreachable", "min-ready", "batch"],
  node: ["root", "profile", "set", "kubeconfig", "context", "state-dir"],
  processes: ["probe", "no-probe", "runtime", "process"],
};

/** Sets the help group of the subcommands and options of `command`. Only needed when help is printed. */
export function assignHelpGroups(command: Command, messages: CommandMessages): void {
  if (command.parent === null) {
    const children = command.createHelp().visibleCommands(command);
    for (const [heading, names] of withHeadings(commandGroups, messages.commandGroups))
      for (const child of children) if (names.includes(child.name())) child.helpGroup(heading);
  }
  // Commands that do not work on nodes have few options, and use some of these names with another meaning.
  if (!command.options.some(({ long }) => long === "--root")) return;
  for (const [heading, names] of withHeadings(optionGroups, messages.optionGroups)) {
    const members = command.options.filter((option) => names.includes(option.name()));
    if (members.length > 1) for (const option of members) option.helpGroup(heading);
  }
}

function withHeadings<Key extends string>(
  groups: Readonly<Record<Key, readonly string[]>>,
  headings: Readonly<Record<Key, string>>,
): readonly (readonly [heading: string, names: readonly string[]])[] {
  return (Object.keys(groups) as Key[]).map((key) => [headings[key], groups[key]]);
}
