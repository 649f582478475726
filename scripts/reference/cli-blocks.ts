// Generates the commands and flags of docs/reference/cli.md from the commander program.
import type { Command, Option } from "commander";
import { assignHelpGroups } from "../../src/cli/help-groups.ts";
import type { Io } from "../../src/cli/io.ts";
import { createProgram } from "../../src/cli/program.ts";
import { cliMessages } from "../../src/report/cli-messages.ts";
import type { Language } from "../../src/report/language.ts";
import { exitCodeTable } from "./exit-code-table.ts";
import { type Blocks, code, codeList, table } from "./markdown.ts";

const labels = {
  en: {
    commands: ["Command", "Description"],
    parameters: ["Argument or flag", "Description"],
    flags: ["Flag", "Description"],
    repeatable: " (repeatable)",
    sharedBy: (commands: string) => `Flags of ${commands}:`,
    alsoAccepts: (flags: string) => `[Shared flags](#shared-flags): ${flags}`,
  },
  zh: {
    commands: ["命令", "说明"],
    parameters: ["参数", "说明"],
    flags: ["参数", "说明"],
    repeatable: "（可重复）",
    sharedBy: (commands: string) => `${commands} 的参数：`,
    alsoAccepts: (flags: string) => `[共用参数](#共用参数)：${flags}`,
  },
};

/** Flags that the same commands accept get a shared table if that avoids at least this many repeated rows. */
const minSavedRows = 4;

/** A flag as the help shows it, with all commands that define it identically. */
interface Flag {
  readonly option: Option;
  readonly row: readonly string[];
  readonly commands: Command[];
}

export function cliBlocks(lang: Language): Blocks {
  // Defining the commands reads only the language. No command is run.
  const program = createProgram({ lang } as Io, () => {});
  assignHelpGroups(program, cliMessages(lang));
  const commands = [program, ...runnableCommands(program)];
  const flags = collectFlags(commands, lang);
  const groups = sharedGroups(flags);
  const shared = new Set(groups.flat());
  return {
    overview: overview(program, lang),
    commands: commands.map((command) => commandSection(command, { flags, shared, lang })).join("\n\n"),
    "shared-flags": groups.map((group) => sharedSection(group, lang)).join("\n\n"),
    "exit-codes": exitCodeTable(lang),
  };
}

function subcommands(command: Command): readonly Command[] {
  return command
    .createHelp()
    .visibleCommands(command)
    .filter((child) => child.name() !== "help");
}

/** Returns the visible commands below `command`, with a parent such as `runs` replaced by its subcommands. */
function runnableCommands(command: Command): readonly Command[] {
  return subcommands(command).flatMap(withSubcommands);
}

function withSubcommands(command: Command): readonly Command[] {
  return subcommands(command).length > 0 ? runnableCommands(command) : [command];
}

/** Returns the command as it is typed, such as `perennial runs list`. */
function fullName(command: Command): string {
  return command.parent ? `${fullName(command.parent)} ${command.name()}` : command.name();
}

function shortName(command: Command): string {
  return fullName(command).replace(/^\S+ /, "");
}

/** Converts help text to one line of Markdown. Flags become code spans, and other special characters are escaped. */
function helpToMarkdown(text: string): string {
  return text
    .replace(/\s*\n\s*/g, " ")
    .replace(
      /(`[^`]*`)|((?<![\w-])--[a-z][a-z-]*)|[\\<*]/g,
      (match, span?: string, flag?: string) => span ?? (flag === undefined ? `\\${match}` : code(flag)),
    );
}

function groupBy<T>(items: readonly T[], key: (item: T) => string): ReadonlyMap<string, readonly T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) groups.set(key(item), [...(groups.get(key(item)) ?? []), item]);
  return groups;
}

/** Returns a table of commands for each group of the help. */
function overview(program: Command, lang: Language): string {
  return [...groupBy(subcommands(program), (command) => command.helpGroup())]
    .map(([heading, members]) => {
      const rows = members
        .flatMap(withSubcommands)
        .map((command) => [
          `[${code(shortName(command))}](#${fullName(command).replaceAll(" ", "-")})`,
          helpToMarkdown(command.summary() || command.description()),
        ]);
      return `${heading === "" ? "" : `${heading}\n\n`}${table(labels[lang].commands, rows)}`;
    })
    .join("\n\n");
}

function collectFlags(commands: readonly Command[], lang: Language): readonly Flag[] {
  const flags = new Map<string, Flag>();
  for (const command of commands) {
    const help = command.createHelp();
    for (const option of help.visibleOptions(command).filter(({ long }) => long !== "--help")) {
      const needsNote = Array.isArray(option.defaultValue) && !/repeat|可重复/i.test(option.description);
      const suffix = needsNote ? labels[lang].repeatable : "";
      const row = [code(option.flags), `${helpToMarkdown(help.optionDescription(option))}${suffix}`];
      const flag = flags.get(row.join("\n")) ?? { option, row, commands: [] };
      flag.commands.push(command);
      flags.set(row.join("\n"), flag);
    }
  }
  return [...flags.values()];
}

/** Groups the flags by the commands that accept them. `--output` stays with each command, because its formats differ. */
function sharedGroups(flags: readonly Flag[]): readonly (readonly Flag[])[] {
  const candidates = flags.filter(({ option }) => option.long !== "--output");
  return [...groupBy(candidates, ({ commands }) => commands.map(fullName).join()).values()].filter(
    (group) => group.reduce((rows, { commands }) => rows + commands.length - 1, 0) >= minSavedRows,
  );
}

function sharedSection(group: readonly Flag[], lang: Language): string {
  const names = group[0]?.commands.map(shortName) ?? [];
  return `${labels[lang].sharedBy(codeList(names, lang))}\n\n${table(
    labels[lang].flags,
    group.map(({ row }) => row),
  )}`;
}

function commandSection(
  command: Command,
  {
    flags,
    shared,
    lang,
  }: { readonly flags: readonly Flag[]; readonly shared: ReadonlySet<Flag>; readonly lang: Language },
): string {
  const help = command.createHelp();
  const accepted = flags.filter(({ commands }) => commands.includes(command));
  const rows = [
    ...help
      .visibleArguments(command)
      .map((argument) => [code(argument.name()), helpToMarkdown(help.argumentDescription(argument))]),
    ...accepted.filter((flag) => !shared.has(flag)).map(({ row }) => row),
  ];
  const sharedNames = accepted
    .filter((flag) => shared.has(flag))
    .map(({ option }) => option.long ?? option.flags);
  return [
    `### ${fullName(command)}`,
    ...command.description().split("\n\n").map(helpToMarkdown),
    `    ${fullName(command)} ${command.usage()}`,
    ...(rows.length > 0 ? [table(labels[lang].parameters, rows)] : []),
    ...(sharedNames.length > 0 ? [labels[lang].alsoAccepts(codeList(sharedNames, lang))] : []),
  ].join("\n\n");
}
