// Generates the man page from the command definitions, so that it always matches `--help`.
import type { Command, Option } from "commander";
import { toolVersion } from "../../../app/version.ts";
import { helpExamples } from "../../terminal/help-examples.ts";
import type { CommandMessages } from "../command-parts.ts";

/** Escapes the characters that are special in roff: backslashes, hyphens, and a leading dot or apostrophe. */
function safe(text: string): string {
  return text
    .replaceAll("\\", "\\e")
    .replaceAll("-", "\\-")
    .replace(/^([.'])/gm, "\\&$1");
}

/** Returns the man page in roff format. `program` must have all commands registered. */
export function manualPage(program: Command, messages: CommandMessages): string {
  const help = program.createHelp();
  const commands = help.visibleCommands(program).filter((command) => command.name() !== "help");
  return [
    `.TH PERENNIAL 1 "" "perennial ${toolVersion}" "User Commands"`,
    ".SH NAME",
    `perennial \\- ${safe(program.summary())}`,
    ".SH SYNOPSIS",
    ".B perennial",
    "[\\fIOPTIONS\\fR] [\\fICOMMAND\\fR]",
    ".SH DESCRIPTION",
    safe(messages.withoutCommand),
    ".SH OPTIONS",
    ...optionsOf(program),
    ".SH COMMANDS",
    ...commands.flatMap((command) => commandText(command, command.name())),
    ".SH EXAMPLES",
    ...[program, ...commands]
      .flatMap((command) => helpExamples(command, messages))
      .flatMap(({ caption, line }) => [".TP", `.B ${safe(line)}`, safe(caption)]),
    ".SH EXIT STATUS",
    ...Object.entries(messages.exits).flatMap(([code, text]) => [".TP", `.B ${code}`, safe(text)]),
    ".SH FILES",
    ".TP",
    ".I /var/lib/perennial",
    safe(messages.stateFiles),
    "",
  ].join("\n");
}

function commandText(command: Command, path: string): readonly string[] {
  const help = command.createHelp();
  const children = help.visibleCommands(command).filter((child) => child.name() !== "help");
  return [
    `.SS "perennial ${path} ${command.usage().replaceAll('"', "")}"`,
    safe(command.description()),
    ...optionsOf(command),
    ...children.flatMap((child) => commandText(child, `${path} ${child.name()}`)),
  ];
}

function optionsOf(command: Command): readonly string[] {
  const options: readonly Option[] = command.createHelp().visibleOptions(command);
  return options.flatMap(({ flags, description }) => [".TP", `.B ${safe(flags)}`, safe(description)]);
}
