// Defines the commands `plan`, `renew` and `apply`.
import { type Command, Option } from "commander";
import type { PlanOptions } from "../../operation/plan-output.ts";
import { addClusterOption, addPlanningOptions, addRunOptions } from "../../options/options.ts";
import {
  addChangeOptions,
  type CommandContext,
  liveCommand,
  output,
  withGivenFlags,
  renewCommand,
} from "../command-parts.ts";
import type { ApplyOptions, RenewCommandOptions } from "./renew.ts";

export function addRenewCommands(program: Command, { io, messages: words, done }: CommandContext): void {
  const load = () => import("./renew.ts");
  addPlanningOptions(renewCommand(program, "plan", words), words)
    .argument("[name...]", words.args.planned)
    .option("--verbose", words.options.verbose)
    .option("--out <file>", words.options.out)
    .option("--signed <dir>", words.options.signed)
    .option("--runbook", words.options.runbook)
    .option("--script", words.options.script)
    .option("--detailed-exitcode", words.options.detailedExitcode)
    .option("--suspend-webhooks", words.options.suspendWebhooks)
    .addOption(output(words, "table", "json", "yaml"))
    .action(async (names: string[], _: unknown, command: Command) => {
      const options = withGivenFlags(command.optsWithGlobals<PlanOptions>(), command);
      await done((await load()).runPlanCommand(names, options, io));
    });
  addChangeOptions(addPlanningOptions(renewCommand(program, "renew", words), words), words)
    .argument("[name...]", words.args.renewed)
    .option("--unattended", words.options.unattended)
    // The released spellings of `csr generate`, `csr install` and `repair`.
    .addOption(new Option("--csr-dir <dir>").hideHelp())
    .addOption(new Option("--signed <dir>").hideHelp())
    .addOption(new Option("--suspend-webhooks").hideHelp())
    .action(async (names: string[], _: unknown, command: Command) => {
      await done(
        (await load()).runRenew(
          names,
          withGivenFlags(command.optsWithGlobals<RenewCommandOptions>(), command),
          io,
        ),
      );
    });
  addRunOptions(addClusterOption(liveCommand(program, "apply", words), words), words)
    .argument("<plan>", words.args.plan)
    .option("--dry-run [client|server]", words.options.dryRun)
    .option("--approved <digest>", words.options.approved)
    .option("--window <start/end>", words.options.window)
    .option("--accept-clock", words.options.acceptClock)
    .option("--suspend-webhooks", words.options.suspendWebhooks)
    .addOption(output(words, "table", "json"))
    .action(async (path: string, _: unknown, command: Command) => {
      const options = withGivenFlags(command.optsWithGlobals<ApplyOptions>(), command);
      await done((await load()).runApply(path, options, io));
    });
}
