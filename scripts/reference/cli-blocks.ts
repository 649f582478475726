// Generates the commands and flags of docs/reference/cli.md from the commander program.
import type { Command, Option } from "commander";
import { createProgram } from "../../src/cli/program.ts";
import { assignHelpGroups } from "../../src/cli/terminal/help-groups.ts";
import type { Io } from "../../src/cli/terminal/io.ts";
import { cliMessages } from "../../src/report/cli-messages.ts";
import type { Language } from "../../src/report/language.ts";
import { exitCodeTable } from "./exit-code-table.ts";
import { type Blocks, code, table } from "./markdown.ts";

const labels = {
  en: {
    colon: ": ",
    flags: ["Flag", "Description"],
    repeatable: " (repeatable)",
    sets: { target: "Target flags", planning: "Planning flags", other: "Other shared flags" },
    accepts: (items: readonly string[]) => `Accepts: ${items.join(", ")}`,
    separator: ", ",
  },
  zh: {
    colon: "：",
    flags: ["参数", "说明"],
    repeatable: "（可重复）",
    sets: { target: "目标参数", planning: "计划参数", other: "其他共用参数" },
    accepts: (items: readonly string[]) => `接受：${items.join("、")}`,
    separator: "、",
  },
};

/** The flags that several commands accept, by the table that describes them. */
type SharedFlags = Readonly<Record<"target" | "planning" | "other", readonly Flag[]>>;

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
  const shared = sharedFlags(flags);
  return {
    overview: overview(program, lang),
    commands: commands.map((command) => commandSection(command, { flags, shared, lang })).join("\n\n"),
    "shared-flags": sharedSections(shared, lang),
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
  // `rotate` has subcommands, and also runs with its own arguments.
  const isRunnable = subcommands(command).length === 0 || command.registeredArguments.length > 0;
  return [...(isRunnable ? [command] : []), ...runnableCommands(command)];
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

/** Returns a list with the commands of each group of the help. */
function overview(program: Command, lang: Language): string {
  return [...groupBy(subcommands(program), (command) => command.helpGroup())]
    .map(([heading, members]) => {
      const links = members
        .flatMap(withSubcommands)
        .map((command) => link(code(shortName(command)), fullName(command)));
      return `- ${heading} ${links.join(labels[lang].separator)}`;
    })
    .join("\n");
}

function link(text: string, heading: string): string {
  return `[${text}](#${heading.toLowerCase().replaceAll(" ", "-")})`;
}

function collectFlags(commands: readonly Command[], lang: Language): readonly Flag[] {
  const flags = new Map<string, Flag>();
  for (const command of commands) {
    const help = command.createHelp();
    for (const option of help.visibleOptions(command).filter(({ long }) => long !== "--help")) {
      const needsNote = Array.isArray(option.defaultValue) && !/repeat|可重复/i.test(option.description);
      const suffix = needsNote ? labels[lang].repeatable : "";
      // The formats of `--output` differ between commands, so each command lists its own.
      const syntax = option.long === "--output" ? option.flags.replace(/<.*>/, "<format>") : option.flags;
      const row = [code(syntax), `${helpToMarkdown(help.optionDescription(option))}${suffix}`];
      const flag = flags.get(row.join("\n")) ?? { option, row, commands: [] };
      flag.commands.push(command);
      flags.set(row.join("\n"), flag);
    }
  }
  return [...flags.values()];
}

/**
 * Selects the flags that are described once for all commands. Target flags are those of `perennial` without a command, and planning
 * flags are those that only `plan` and `renew` accept. If a name has several definitions, only the most common one is shared.
 */
function sharedFlags(flags: readonly Flag[]): SharedFlags {
  const shared = [...groupBy(flags, ({ option }) => option.long ?? option.flags).values()]
    .flatMap((definitions) =>
      [...definitions].sort((a, b) => b.commands.length - a.commands.length).slice(0, 1),
    )
    .filter(({ commands }) => commands.length > 1);
  const target = shared.filter(({ commands }) => commands.some(({ parent }) => parent === null));
  const planning = shared.filter(({ commands }) => commands.map(shortName).join() === "plan,renew");
  return {
    target,
    planning,
    other: shared.filter((flag) => !target.includes(flag) && !planning.includes(flag)),
  };
}

function sharedSections(shared: SharedFlags, lang: Language): string {
  const { sets, flags } = labels[lang];
  return (["target", "planning", "other"] as const)
    .map(
      (set) =>
        `### ${sets[set]}\n\n${table(
          flags,
          shared[set].map(({ row }) => row),
        )}`,
    )
    .join("\n\n");
}

/** Lists the shared flags of a command: a link for each complete set, and the name of every other flag. */
function sharedNames(command: Command, shared: SharedFlags, lang: Language): readonly string[] {
  const isAccepted = ({ commands }: Flag): boolean => commands.includes(command);
  const name = ({ option }: Flag): string => {
    const formats = command.options.find(({ long }) => long === "--output")?.flags.match(/<(.*)>/)?.[1];
    return code(option.long === "--output" && formats ? `-o ${formats}` : (option.long ?? option.flags));
  };
  return (["target", "planning", "other"] as const).flatMap((set) => {
    const heading = labels[lang].sets[set];
    return set !== "other" && shared[set].every(isAccepted)
      ? [link(heading.toLowerCase(), heading)]
      : shared[set].filter(isAccepted).map(name);
  });
}

function commandSection(
  command: Command,
  {
    flags,
    shared,
    lang,
  }: { readonly flags: readonly Flag[]; readonly shared: SharedFlags; readonly lang: Language },
): string {
  const help = command.createHelp();
  const accepted = flags.filter(({ commands }) => commands.includes(command));
  const rows = [
    ...help
      .visibleArguments(command)
      .map((argument) => [code(argument.name()), helpToMarkdown(help.argumentDescription(argument))]),
    ...accepted.filter((flag) => !Object.values(shared).flat().includes(flag)).map(({ row }) => row),
  ];
  const names = sharedNames(command, shared, lang);
  return [
    `### ${fullName(command)}`,
    ...command.description().split("\n\n").map(helpToMarkdown),
    // The heading already shows the syntax of a command without arguments.
    ...(command.usage() === "[options]" ? [] : [`    ${fullName(command)} ${command.usage()}`]),
    ...(rows.length > 0 ? [rows.map((row) => `- ${row.join(labels[lang].colon)}`).join("\n")] : []),
    ...(names.length > 0 ? [labels[lang].accepts(names)] : []),
  ].join("\n\n");
}
