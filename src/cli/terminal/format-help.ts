// Lays out `--help` and `--help-all`: usage, description, arguments and commands, then examples, then options.
import { type Command, Help, type Option } from "commander";
import type { CommandMessages } from "../commands/command-parts.ts";
import { selectCommonOptions } from "../options/common-options.ts";
import { type HelpExample, helpExamples } from "./help-examples.ts";
import { assignHelpGroups } from "./help-groups.ts";

/** Returns the help text of a command. commander's own layout would list the options before the commands. */
export function formatHelp(command: Command, helper: Help, messages: CommandMessages): string {
  const { helpAll = false } = command.optsWithGlobals<{ helpAll?: boolean }>();
  return (helpAll ? fullHelp : shortHelp)(command, helper, messages).join("\n");
}

function shortHelp(command: Command, helper: Help, messages: CommandMessages): readonly string[] {
  const visible = helper.visibleOptions(command);
  const common = selectCommonOptions(command, visible);
  return [
    introduction(command, helper, {
      commandDescription: () => command.summary() || command.description(),
      subcommandTerm: (child) => child.name(),
      visibleCommands: () =>
        helper.visibleCommands(command).filter((child) => !["help", "version"].includes(child.name())),
    }),
    ...exampleLines(helpExamples(command, messages).slice(0, 2), helper, messages),
    ...optionLines(messages.headings.options, common, helper),
    ...(common.length < visible.length ? [messages.moreHelp, ""] : []),
  ];
}

function fullHelp(command: Command, helper: Help, messages: CommandMessages): readonly string[] {
  assignHelpGroups(command, messages);
  const general = messages.headings.options;
  const visible = helper.visibleOptions(command);
  return [
    introduction(command, helper, {}),
    ...exampleLines(helpExamples(command, messages), helper, messages),
    ...[general, ...Object.values(messages.optionGroups)].flatMap((heading) => {
      const options = visible.filter(({ helpGroupHeading = general }) => helpGroupHeading === heading);
      return optionLines(heading, options, helper);
    }),
  ];
}

/** Returns the usage, description, arguments and subcommands. */
function introduction(command: Command, helper: Help, overrides: Partial<Help>): string {
  const withoutOptions = Object.assign(new Help(), helper, overrides, { visibleOptions: () => [] });
  return Help.prototype.formatHelp.call(withoutOptions, command, withoutOptions);
}

function exampleLines(
  examples: readonly HelpExample[],
  helper: Help,
  messages: CommandMessages,
): readonly string[] {
  const items = examples.map(({ caption, line }) => `  # ${caption}\n  ${line}`);
  return helper.formatItemList(messages.headings.examples, items, helper);
}

/** A longer flag gets its own line, so that it does not narrow all descriptions. */
const maxFlagWidth = 26;

function optionLines(heading: string, options: readonly Option[], helper: Help): readonly string[] {
  const width = Math.max(
    0,
    ...options.map(({ flags }) => flags.length).filter((length) => length <= maxFlagWidth),
  );
  const items = options.map((option) => {
    const format = (term: string): string =>
      helper.formatItem(term, width, helper.optionDescription(option), helper);
    return option.flags.length > width ? `  ${option.flags}\n${format("")}` : format(option.flags);
  });
  return helper.formatItemList(heading, items, helper);
}
