// Defines the command `repair`.
import type { Command } from "commander";
import { addClusterOption, collect, defaultWithin } from "../../options/options.ts";
import { addChangeOptions, type CommandContext, liveCommand, withGivenFlags } from "../command-parts.ts";
import type { RepairCommandOptions } from "./repair.ts";

export function addRepair(program: Command, { io, messages, done }: CommandContext): void {
  addChangeOptions(addClusterOption(liveCommand(program, "repair", messages), messages), messages)
    .argument("<object...>", messages.args.repaired)
    .option("--suspend-webhooks", messages.options.suspendWebhooks)
    .option("--restart <workload>", messages.options.restart, collect, [])
    .option("--validity <duration>", messages.options.validity)
    .option("--within <duration>", messages.options.within, defaultWithin)
    .action(async (names: string[], _: unknown, command: Command) => {
      const { runRepairCommand } = await import("./repair.ts");
      await done(
        runRepairCommand(names, withGivenFlags(command.optsWithGlobals<RepairCommandOptions>(), command), io),
      );
    });
}
