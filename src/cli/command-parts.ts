// Shared helpers and types for defining commands.
import { type Command, Option } from "commander";
import type { cliMessages } from "../report/cli-messages.ts";
import type { Io } from "./io.ts";
import { addLiveOptions, addNodeOptions, addRenewOptions } from "./options.ts";

export type CommandMessages = ReturnType<typeof cliMessages>;

export interface CommandContext {
  readonly io: Io;
  readonly words: CommandMessages;
  readonly done: (code: Promise<number>) => Promise<void>;
}

export function output(words: CommandMessages, ...forms: readonly string[]): Option {
  const [first = "table"] = forms;
  return new Option(`-o, --output <${forms.join("|")}>`, words.options.output).choices(forms).default(first);
}

/** Defines a command that can connect to a running node, with the node and probe options. */
export function liveCommand(
  program: Command,
  name: "verify" | "apply" | "resume" | "rollback",
  words: CommandMessages,
): Command {
  const restarts = name === "verify" ? "only-looks" : "restarts";
  return addLiveOptions(addNodeOptions(described(program, name, words), words), words, restarts);
}

/** Defines a command that selects certificates for renewal, with the node, probe and renewal options. */
export function renewCommand(program: Command, name: "plan" | "renew", words: CommandMessages): Command {
  return addLiveOptions(addRenewOptions(described(program, name, words), words), words);
}

function described(
  program: Command,
  name: keyof CommandMessages["commands"],
  words: CommandMessages,
): Command {
  return program.command(name).description(words.commands[name]);
}
