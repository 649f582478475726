// Defines the subcommands of `csr`.
import { type Command, Option } from "commander";
import {
  addClusterOption,
  addInstallOptions,
  addLiveOptions,
  addNodeOptions,
  addPlanningOptions,
  addSelectionOptions,
} from "../../options/options.ts";
import { addChangeOptions, type CommandContext, output, withGivenFlags } from "../command-parts.ts";
import { addMigrateKubelets } from "../reconfigure/add-reconfigure.ts";
import type { RenewCommandOptions } from "../renew/renew.ts";
import type { RepairCommandOptions } from "../repair/repair.ts";
import type { RequestCommandOptions } from "./csr.ts";

export function addCsr(program: Command, context: CommandContext): void {
  const { io, messages, done } = context;
  const csr = program.command("csr").description(messages.commands.csr);
  const subcommand = (name: "generate" | "install" | "approve" | "migrate-kubelets"): Command =>
    addLiveOptions(
      addNodeOptions(csr.command(name).description(messages.sub[`csr ${name}`]), messages),
      messages,
    );
  addSelectionOptions(addClusterOption(subcommand("generate"), messages), messages)
    .argument("[name...]", messages.args.names)
    .requiredOption("--out <dir>", messages.options.csrDir)
    .option("--skip-unreachable", messages.options.skipUnreachable)
    .option("--accept-clock", messages.options.acceptClock)
    .option("--break-lock", messages.options.breakLock)
    // Nothing needs confirmation, but operators add --yes out of habit.
    .addOption(new Option("-y, --yes").hideHelp())
    .addOption(output(messages, "table", "json"))
    .action(async (names: string[], _: unknown, command: Command) => {
      const { runCsrCommand } = await import("./csr.ts");
      await done(
        runCsrCommand(names, withGivenFlags(command.optsWithGlobals<RequestCommandOptions>(), command), io),
      );
    });
  addChangeOptions(addPlanningOptions(addInstallOptions(subcommand("install"), messages), messages), messages)
    .argument("<dir>", messages.args.signed)
    .option("--keep-key", messages.options.keepKey)
    .action(async (signed: string, _: unknown, command: Command) => {
      const { runRenew } = await import("../renew/renew.ts");
      await done(
        runRenew(
          [],
          { ...withGivenFlags(command.optsWithGlobals<RenewCommandOptions>(), command), signed },
          io,
        ),
      );
    });
  const approve = addChangeOptions(addClusterOption(subcommand("approve"), messages), messages)
    .argument("[name...]", messages.args.csrs)
    .action(async (names: string[], _: unknown, command: Command) => {
      const { runApproveCommand } = await import("../repair/repair.ts");
      await done(
        runApproveCommand(
          names,
          withGivenFlags(command.optsWithGlobals<RepairCommandOptions>(), command),
          io,
        ),
      );
    });
  // `--yes` is accepted only to explain why an approval needs the prompt.
  approve.options.find(({ long }) => long === "--yes")?.hideHelp();
  addMigrateKubelets(subcommand("migrate-kubelets"), context);
}
