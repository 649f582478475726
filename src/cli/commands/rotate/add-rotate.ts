// Defines the commands `rotate`, `rotate status` and `rotate finish`.
import type { Command } from "commander";
import { AppError } from "../../../core/model/errors.ts";
import { foreignText } from "../../../core/model/reason.ts";
import {
  addClusterOption,
  addLiveOptions,
  addNodeOptions,
  addRunOptions,
  collect,
} from "../../options/options.ts";
import { type CommandContext, type CommandMessages, liveCommand, output } from "../command-parts.ts";
import type { RotateCommandOptions } from "./rotate-options.ts";

export function addRotate(program: Command, { io, messages: words, done }: CommandContext): void {
  const load = () => import("./rotate.ts");
  const { options } = words;
  const rotate = addClusterOption(liveCommand(program, "rotate", words), words)
    .argument("<key...>", words.args.rotatedKeys)
    .option("--finish", options.finishRotation)
    .option("--revoke-now", options.revokeNow)
    .option("--lost-key", options.lostKey)
    .option("--new-ca-cert <file>", options.newCaCert)
    .option("--new-ca-key <file>", options.newCaKey);
  addRotationOptions(rotate, words).action(async (keys: string[], _: unknown, command: Command) => {
    await done((await load()).runRotate(keys, command.optsWithGlobals<RotateCommandOptions>(), io));
  });
  const subcommand = (name: "status" | "finish"): Command => {
    const command = rotate.command(name).description(words.sub[`rotate ${name}`]);
    const restarts = name === "status" ? "only-looks" : "restarts";
    return addClusterOption(addLiveOptions(addNodeOptions(command, words), words, restarts), words);
  };
  subcommand("status")
    .option("--kubeconfig-out <file>", options.kubeconfigOut)
    .addOption(output(words, "table", "json"))
    .action(async (_: unknown, command: Command) => {
      await done((await load()).runRotateStatus(readOwnOptions(command, words), io));
    });
  addRotationOptions(subcommand("finish"), words).action(async (_: unknown, command: Command) => {
    await done((await load()).runRotateFinish(readOwnOptions(command, words), io));
  });
}

/** Adds the options of every command that runs or rolls back the stages of a rotation. */
export function addStageOptions(command: Command, { options }: CommandMessages): Command {
  return command
    .option("--restart-workloads", options.restartForRotation)
    .option("--restart <workload>", options.restartOneForRotation, collect, [])
    .option("--ignore <name>", options.ignoreDependant, collect, []);
}

function addRotationOptions(command: Command, words: CommandMessages): Command {
  const { options } = words;
  return addStageOptions(addRunOptions(command, words), words)
    .option("--dry-run [client|server]", options.dryRunRotation)
    .option("--kubeconfig-out <file>", options.kubeconfigOut)
    .option("--accept-outage", options.acceptOutage)
    .option("--accept-clock", options.acceptClock)
    .option("--min-ready <count|percent%>", options.minReady)
    .option("--no-snapshot", options.noSnapshot)
    .addOption(output(words, "table", "json"));
}

/**
 * Returns the options of a subcommand. The parser also accepts all options of `rotate` after it, so these are rejected here.
 * @throws AppError `usage`
 */
function readOwnOptions(command: Command, { usage }: CommandMessages): RotateCommandOptions {
  const foreign = command.parent?.options.find(
    (option) =>
      command.parent?.getOptionValueSource(option.attributeName()) === "cli" &&
      !command.options.some(({ long }) => long === option.long),
  );
  if (foreign)
    throw new AppError("usage", { reason: foreignText(usage.unknownOption(foreign.long ?? foreign.flags)) });
  return command.optsWithGlobals<RotateCommandOptions>();
}
