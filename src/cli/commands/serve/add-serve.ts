// Defines the command `serve`, and the hidden command with which it plans and runs operations.
import type { Command } from "commander";
import {
  collect,
  addClusterOption,
  addLiveOptions,
  addNodeOptions,
  addRunOptions,
} from "../../options/options.ts";
import { type CommandContext, output } from "../command-parts.ts";
import type { ServeOperationOptions } from "./serve-operation.ts";
import type { ServeOptions } from "./serve.ts";

export function addServe(program: Command, { io, messages: words, done }: CommandContext): void {
  program
    .command("serve")
    .description(words.commands.serve)
    .argument("[dir]", words.args.clusterFolder)
    .option("--listen <address>", words.options.listen, "127.0.0.1:9793")
    .option("--state-dir <dir>", words.options.serveState)
    .option("--database <file>", words.options.database)
    .option("--web-config <file>", words.options.webConfig)
    .option("--external-url <url>", words.options.externalUrl)
    .option("--trusted-proxy <cidr>", words.options.trustedProxy, collect, [])
    .option("--notify <file>", words.options.notify)
    .option("--test-notify", words.options.testNotify)
    .option("-l, --selector <selector>", words.options.selector)
    .option("--wait-for-runs", words.options.waitForRuns)
    .option("--scan-interval <duration>", words.options.scanInterval)
    .option("--scan-concurrency <count>", words.options.scanConcurrency)
    .option("--max-automatic-runs <count>", words.options.maxAutomaticRuns)
    .option("--wave <selector>", words.options.wave, collect, [])
    .option("--simulate [count]", words.options.simulate)
    .option("--print-rules [format]", words.options.printRules)
    .action(async (directory: string | undefined, _: unknown, command: Command) => {
      const { runServe } = await import("./serve.ts");
      await done(runServe(directory, command.optsWithGlobals<ServeOptions>(), io));
    });
}

export function addServeOperation(program: Command, { io, messages: words, done }: CommandContext): void {
  const hidden = addNodeOptions(program.command("serve-operation", { hidden: true }), words);
  addRunOptions(addClusterOption(addLiveOptions(hidden, words, "restarts"), words), words)
    .argument("<request>")
    .option("--approved <digest>", words.options.approved)
    .option("--document <file>")
    .option("--window <start/end>", words.options.window)
    .addOption(output(words, "json"))
    .action(async (request: string, _: unknown, command: Command) => {
      const { runServeOperation } = await import("./serve-operation.ts");
      await done(runServeOperation(request, command.optsWithGlobals<ServeOperationOptions>(), io));
    });
}
