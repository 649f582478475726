// Defines the commands that change nothing on a node: check, inspect, copies, verify, diagnose, collect and init.
import type { Command } from "commander";
import {
  addClusterOption,
  addLiveOptions,
  addNodeOptions,
  addScopeOptions,
  collect,
  defaultWithin,
} from "../options/options.ts";
import type { CheckOptions } from "./check/check.ts";
import type { CollectOptions } from "./collect/collect.ts";
import { type CommandContext, alwaysVerbose, liveCommand, output, verboseAsWide } from "./command-parts.ts";
import type { CopiesOptions } from "./copies/copies.ts";
import type { DiagnoseOptions } from "./diagnose/diagnose.ts";
import type { InitOptions } from "./init/init.ts";
import type { InspectOptions } from "./inspect/inspect.ts";
import type { VerifyOptions } from "./verify/verify.ts";

export function addCheckAndInspect(program: Command, { io, messages: words, done }: CommandContext): void {
  const check = addNodeOptions(program.command("check").description(words.commands.check), words);
  addScopeOptions(addClusterOption(check, words), words)
    .option("--facts <file>", words.options.facts)
    .option("--at <date>", words.options.at)
    .option("--within <duration>", words.options.within, defaultWithin)
    .option("--no-probe", words.options.noProbePods)
    // commander defaults a negated option to true, which would mean `--probe`.
    .hook("preAction", (command) => {
      if (command.getOptionValue("probe") === true) command.setOptionValue("probe", undefined);
    })
    .addOption(verboseAsWide(words))
    .addOption(output(words, "table", "wide", "json", "yaml", "prometheus"))
    .action(async (_: unknown, command: Command) => {
      const { runCheck } = await import("./check/check.ts");
      await done(runCheck(command.optsWithGlobals<CheckOptions>(), io));
    });
  program
    .command("inspect")
    .description(words.commands.inspect)
    .argument("<file...>", words.args.files)
    .addOption(alwaysVerbose())
    .option("--server-name <name>", words.options.serverName)
    .option("--facts <file>", words.options.facts)
    .option("--at <date>", words.options.at)
    .addOption(output(words, "table", "json", "yaml"))
    .action(async (files: string[], _: unknown, command: Command) => {
      const { runInspect } = await import("./inspect/inspect.ts");
      await done(runInspect(files, command.optsWithGlobals<InspectOptions>(), io));
    });
}

export function addVerify(program: Command, { io, messages: words, done }: CommandContext): void {
  addScopeOptions(addClusterOption(liveCommand(program, "verify", words), words), words)
    .option("--within <duration>", words.options.within, defaultWithin)
    .option("--read-only", words.options.readOnly)
    .addOption(verboseAsWide(words))
    .addOption(output(words, "table", "wide", "json", "yaml"))
    .action(async (_: unknown, command: Command) => {
      const { runVerify } = await import("./verify/verify.ts");
      await done(runVerify(command.optsWithGlobals<VerifyOptions>(), io));
    });
}

export function addCopies(program: Command, { io, messages: words, done }: CommandContext): void {
  const copies = addNodeOptions(program.command("copies").description(words.commands.copies), words);
  addClusterOption(copies, words)
    .argument("<certificate...>", words.args.copied)
    .addOption(alwaysVerbose())
    .addOption(output(words, "table", "json", "yaml"))
    .action(async (names: string[], _: unknown, command: Command) => {
      const { runCopies } = await import("./copies/copies.ts");
      await done(runCopies(names, command.optsWithGlobals<CopiesOptions>(), io));
    });
}

export function addDiagnose(program: Command, { io, messages: words, done }: CommandContext): void {
  const diagnose = addNodeOptions(program.command("diagnose").description(words.commands.diagnose), words);
  addClusterOption(diagnose, words)
    .argument("[file...]", words.args.logs)
    .option("--facts <file>", words.options.facts)
    .option("--within <duration>", words.options.within, defaultWithin)
    .addOption(output(words, "table", "json", "yaml"))
    .action(async (files: string[], _: unknown, command: Command) => {
      const { runDiagnose } = await import("./diagnose/diagnose.ts");
      await done(runDiagnose(files, command.optsWithGlobals<DiagnoseOptions>(), io));
    });
}

export function addInit(program: Command, { io, messages: words, done }: CommandContext): void {
  const init = addNodeOptions(program.command("init").description(words.commands.init), words);
  addLiveOptions(init, words, "only-looks")
    .option("--node <name=address>", words.options.node, collect, [])
    .option("--worker <name=address>", words.options.worker, collect, [])
    .option("--ssh-user <user>", words.options.sshUser)
    .option("--ssh-key <file>", words.options.sshKey)
    .option("--ssh-port <port>", words.options.sshPort)
    .option("--ssh-jump <host>", words.options.sshJump)
    .option("-k, --ask-pass", words.options.askPass)
    .option("-K, --ask-become-pass", words.options.askBecomePass)
    .option("--out <file>", words.options.outCluster, "cluster.yaml")
    .action(async (_: unknown, command: Command) => {
      const { runInit } = await import("./init/init.ts");
      await done(runInit(command.optsWithGlobals<InitOptions>(), io));
    });
}

export function addCollect(program: Command, { io, messages: words, done, main }: CommandContext): void {
  addClusterOption(
    addNodeOptions(program.command("collect").description(words.commands.collect), words),
    words,
  )
    .option("--script", words.options.collectScript)
    .option("--log-lines <count>", words.options.logLines, "40")
    .option("--bundle <file>", words.options.bundle)
    .action(async (_: unknown, command: Command) => {
      const { runCollect } = await import("./collect/collect.ts");
      await done(runCollect(command.optsWithGlobals<CollectOptions>(), io, main));
    });
}
