// Shared helpers and types for defining commands.
import { type Command, Option, type OptionValues } from "commander";
import type { cliMessages } from "../../report/cli-messages.ts";
import { addLiveOptions, addNodeOptions, addRenewOptions, addRunOptions } from "../options/options.ts";
import type { Io } from "../terminal/io.ts";

/** A function that runs one command line, like `main`, and returns its exit code. */
export type CommandRunner = (args: readonly string[], io: Io) => Promise<number>;

export type CommandMessages = ReturnType<typeof cliMessages>;

export interface CommandContext {
  readonly io: Io;
  readonly messages: CommandMessages;
  readonly done: (code: Promise<number>) => Promise<void>;
  readonly main: CommandRunner;
}

/** Returns a command as it is typed after the program's name, such as `runs list`. For the program, it returns `perennial`. */
export function commandPath(command: Command): string {
  return command.parent?.parent ? `${commandPath(command.parent)} ${command.name()}` : command.name();
}

/** Adds the names of the options on the command line, because a value may equal its default. */
export function withGivenFlags<T extends OptionValues>(
  values: T,
  command: Command,
): T & { readonly givenFlags: readonly string[] } {
  const given = command.options.filter(
    (option) => command.getOptionValueSourceWithGlobals(option.attributeName()) === "cli",
  );
  // `--probe` and `--no-probe` share one value.
  const typed = given.filter((option) => option.negate === (values[option.attributeName()] === false));
  return { ...values, givenFlags: typed.flatMap(({ long }) => long ?? []) };
}

/** Adds the options of a command that creates a plan and runs it. */
export function addChangeOptions(command: Command, messages: CommandMessages): Command {
  return addRunOptions(command, messages)
    .option("--dry-run [client|server]", messages.options.dryRun)
    .option("--resume", messages.options.resumeFirst)
    .option("--window <start/end>", messages.options.window)
    .addOption(output(messages, "table", "json"));
}

export function output(messages: CommandMessages, ...forms: readonly string[]): Option {
  const [first = "table"] = forms;
  return new Option(`-o, --output <${forms.join("|")}>`, messages.options.output)
    .choices(forms)
    .default(first);
}

/** Defines `--verbose` as an alias of `-o wide`. An explicit `-o` takes precedence. */
export function verboseAsWide(messages: CommandMessages): Option {
  return new Option("--verbose", messages.options.verboseAsWide).implies({ output: "wide" });
}

/** Accepts `--verbose` for a command that always prints all details. */
export function alwaysVerbose(): Option {
  return new Option("--verbose").hideHelp();
}

/** Defines a command that can connect to a running node, with the node and probe options. */
export function liveCommand(
  program: Command,
  name: "verify" | "apply" | "repair" | "rotate" | "change-address" | "resume" | "rollback",
  messages: CommandMessages,
): Command {
  const restarts = name === "verify" ? "only-looks" : "restarts";
  return addLiveOptions(addNodeOptions(described(program, name, messages), messages), messages, restarts);
}

/** Defines a command that selects certificates for renewal, with the node, probe and renewal options. */
export function renewCommand(program: Command, name: "plan" | "renew", messages: CommandMessages): Command {
  return addLiveOptions(addRenewOptions(described(program, name, messages), messages), messages);
}

function described(
  program: Command,
  name: keyof CommandMessages["commands"],
  messages: CommandMessages,
): Command {
  return program.command(name).description(messages.commands[name]);
}
