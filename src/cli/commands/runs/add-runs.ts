// Defines the commands `resume`, `rollback` and `runs`.
import { type Command, Option } from "commander";
import { addOptionAliases } from "../../options/option-aliases.ts";
import { addClusterOption, addNodeOptions, addRunOptions } from "../../options/options.ts";
import { type CommandContext, alwaysVerbose, liveCommand, output } from "../command-parts.ts";
import { addStageOptions } from "../rotate/add-rotate.ts";
import type { StoredRunOptions } from "./operations.ts";
import type { PruneOptions, RunsOptions, RunsReportOptions } from "./runs.ts";

export function addRuns(program: Command, { io, messages: words, done }: CommandContext): void {
  const load = () => import("./runs.ts");
  addStageOptions(addClusterOption(liveCommand(program, "resume", words), words), words)
    .argument("[run]", words.args.run)
    .option("--break-lock", words.options.breakLock)
    .option("--break-lock-of <host:pid>", words.options.breakLockOf)
    .option("--window <start/end>", words.options.window)
    .option("--accept-clock", words.options.acceptClock)
    .option("--accept-outage", words.options.acceptOutageOfResume)
    .option("--no-snapshot", words.options.noSnapshotOfRotation)
    .option("--min-ready <count|percent%>", words.options.minReady)
    .option("--verbose", words.options.verbose)
    // `resume` needs no confirmation, but accepts --yes because operators add it out of habit.
    .addOption(new Option("-y, --yes", words.options.yes).hideHelp())
    .addOption(output(words, "table", "json"))
    .action(async (run: string | undefined, _: unknown, command: Command) => {
      await done((await load()).runResume(run, command.optsWithGlobals<StoredRunOptions>(), io));
    });
  addStageOptions(
    addRunOptions(addClusterOption(liveCommand(program, "rollback", words), words), words),
    words,
  )
    .option("--trust-old-keys", words.options.trustOldKeys)
    .argument("[run]", words.args.run, "last")
    .option("--break-lock-of <host:pid>", words.options.breakLockOf)
    .addOption(output(words, "table", "json"))
    .action(async (run: string, _: unknown, command: Command) => {
      await done((await load()).runRollback(run, command.optsWithGlobals<StoredRunOptions>(), io));
    });
  const runs = program.command("runs").description(words.commands.runs);
  addClusterOption(
    addNodeOptions(runs.command("list", { isDefault: true }).description(words.sub["runs list"]), words),
    words,
  )
    .addOption(alwaysVerbose())
    // For the daemon, whose replicas do not share a state directory.
    .addOption(new Option("--with-copies").hideHelp())
    .addOption(output(words, "table", "json", "yaml"))
    .action(async (_: unknown, command: Command) => {
      await done((await load()).runRunsList(command.optsWithGlobals<RunsOptions>(), io));
    });
  addClusterOption(addNodeOptions(runs.command("show").description(words.sub["runs show"]), words), words)
    .argument("[run]", words.args.run, "last")
    .addOption(alwaysVerbose())
    .addOption(output(words, "table", "json", "yaml"))
    .action(async (run: string, _: unknown, command: Command) => {
      await done((await load()).runRunsShow(run, command.optsWithGlobals<RunsOptions>(), io));
    });
  addClusterOption(
    addNodeOptions(runs.command("follow").description(words.sub["runs follow"]), words),
    words,
  ).action(async (_: unknown, command: Command) => {
    await done((await import("./follow.ts")).runRunsFollow(command.optsWithGlobals<RunsOptions>(), io));
  });
  const report = addClusterOption(
    addNodeOptions(runs.command("report").description(words.sub["runs report"]), words),
    words,
  )
    .argument("[run]", words.args.run, "last")
    .addOption(output(words, "md", "html"))
    .option("--out <file>", words.options.outReport)
    .action(async (run: string, _: unknown, command: Command) => {
      await done((await load()).runRunsReport(run, command.optsWithGlobals<RunsReportOptions>(), io));
    });
  addOptionAliases(report, { "--format": "--output" });
  addClusterOption(addNodeOptions(runs.command("close").description(words.sub["runs close"]), words), words)
    .argument("[run]", words.args.run, "last")
    .option("-y, --yes", words.options.yes)
    .option("--break-lock", words.options.breakLock)
    .action(async (run: string, _: unknown, command: Command) => {
      await done((await load()).runRunsClose(run, command.optsWithGlobals<StoredRunOptions>(), io));
    });
  addClusterOption(addNodeOptions(runs.command("prune").description(words.sub["runs prune"]), words), words)
    .option("--keep <count>", words.options.keep, "5")
    .option("--older-than <duration>", words.options.olderThan, "90d")
    .option("-y, --yes", words.options.yes)
    .action(async (_: unknown, command: Command) => {
      await done((await load()).runRunsPrune(command.optsWithGlobals<PruneOptions>(), io));
    });
}
