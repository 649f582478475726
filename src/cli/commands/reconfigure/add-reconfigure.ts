// Defines the commands `change-address` and `csr migrate-kubelets`.
import type { Command } from "commander";
import { collect, addClusterOption, addPlanningOptions } from "../../options/options.ts";
import { type CommandContext, addChangeOptions, liveCommand } from "../command-parts.ts";
import type { ReconfigureOptions } from "./reconfigure.ts";

export function addChangeAddress(program: Command, { io, messages, done }: CommandContext): void {
  addChangeOptions(addPlanningOptions(liveCommand(program, "change-address", messages), messages), messages)
    .argument("[old=new...]", messages.args.moves)
    .option("--endpoint <host:port>", messages.options.endpoint)
    .option("--no-snapshot", messages.options.noSnapshot)
    .option("--accept-clock", messages.options.acceptClock)
    .option("--allow-links-to <path>", messages.options.allowLinksTo, collect, [])
    .action(async (moves: string[], _: unknown, command: Command) => {
      const { runChangeAddress } = await import("./reconfigure.ts");
      await done(runChangeAddress(moves, command.optsWithGlobals<ReconfigureOptions>(), io));
    });
}

export function addMigrateKubelets(subcommand: Command, { io, messages, done }: CommandContext): void {
  addChangeOptions(addClusterOption(subcommand, messages), messages)
    .option("--skip-unreachable", messages.options.skipUnreachable)
    .option("--accept-clock", messages.options.acceptClock)
    .option("--allow-links-to <path>", messages.options.allowLinksTo, collect, [])
    .action(async (_: unknown, command: Command) => {
      const { runMigrateKubelets } = await import("./reconfigure.ts");
      await done(runMigrateKubelets(command.optsWithGlobals<ReconfigureOptions>(), io));
    });
}
