// Builds a command line of this tool, quoted for sh.
import { shellQuote } from "../report/shell.ts";
import { toolCommand } from "../report/tool-command.ts";

/** Quotes `words` as a command line, and appends those node-selecting options in `again` that the command accepts. */
export function commandLine(words: readonly string[], again: readonly string[]): string {
  return toolCommand(again)(words.map(shellQuote).join(" "));
}
