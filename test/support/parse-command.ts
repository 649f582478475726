// Parses a Perennial command line without running it.
import type { Command, OptionValues } from "commander";
import { commandPath } from "../../src/cli/commands/command-parts.ts";
import { translateKubeadmArgs } from "../../src/cli/options/kubeadm-syntax.ts";
import { createProgram } from "../../src/cli/program.ts";
import type { Io } from "../../src/cli/terminal/io.ts";

export function createTestProgram(): Command {
  const ignore: Io["out"] = () => {};
  return createProgram({ lang: "en", out: ignore, err: ignore } as Io, () => {});
}

/** Returns a command and all its visible subcommands. */
export function listCommands(command: Command): readonly Command[] {
  const children = command.createHelp().visibleCommands(command);
  return [command, ...children.filter((child) => child.name() !== "help").flatMap(listCommands)];
}

/** Returns the command that would run, and its options. Rejects if the command line is invalid. */
export async function parseCommand(
  args: readonly string[],
): Promise<{ readonly path: string; readonly options: OptionValues }> {
  const program = createTestProgram();
  let selected = program;
  for (const command of listCommands(program))
    if (command.commands.length === 0 || command.registeredArguments.length > 0)
      command.action(() => void (selected = command));
  await program.parseAsync([...translateKubeadmArgs(args)], { from: "user" });
  if (selected === program && program.args.length > 0) throw new Error(`unknown command ${program.args[0]}`);
  return { path: commandPath(selected), options: selected.optsWithGlobals() };
}
