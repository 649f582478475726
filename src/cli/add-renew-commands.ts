// Defines the commands `plan`, `renew` and `apply`.
import type { Command, OptionValues } from "commander";
import { type CommandContext, liveCommand, output, renewCommand } from "./command-parts.ts";
import type { ApplyOptions, RenewCommandOptions } from "./commands/renew.ts";
import { addClusterOption, addPlanningOptions, addRunOptions, isDryRun } from "./options.ts";
import type { PlanOptions } from "./plan-output.ts";

export function addRenewCommands(program: Command, { io, messages: words, done }: CommandContext): void {
  const load = () => import("./commands/renew.ts");
  addPlanningOptions(renewCommand(program, "plan", words), words)
    .argument("[name...]", words.args.names)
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
  addRunOptions(addPlanningOptions(renewCommand(program, "renew", words), words), words)
    .argument("[name...]", words.args.names)
    .option("--dry-run [client|server]", words.options.dryRun)
    .option("--resume", words.options.resumeFirst)
    .option("--csr-dir <dir>", words.options.csrDir)
    .option("--signed <dir>", words.options.signed)
    .option("--suspend-webhooks", words.options.suspendWebhooks)
    .addOption(output(words, "table", "json"))
    .action(async (names: string[], _: unknown, command: Command) => {
      const options = withGivenFlags(command.optsWithGlobals<RenewCommandOptions>(), command);
      const { runPlanCommand, runRenew } = await load();
      await done(isDryRun(options) ? runPlanCommand(names, options, io) : runRenew(names, options, io));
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

/** Adds the names of the options on the command line, because their values may equal their defaults. */
function withGivenFlags<T extends OptionValues>(
  values: T,
  command: Command,
): T & { readonly givenFlags: readonly string[] } {
  const given = command.options.filter(
    (option) => command.getOptionValueSourceWithGlobals(option.attributeName()) === "cli",
  );
  // `--probe` and `--no-probe` share one value.
  const typed = given.filter((option) => option.negate === (values[option.attributeName()] === false));
  return { ...values, givenFlags: typed.flatMap(({ long }) => long ?? []) };
}
