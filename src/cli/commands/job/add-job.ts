// Defines the command `job`, which renews a hosted control plane from inside its cluster.
import type { Command } from "commander";
import { toolVersion } from "../../../app/version.ts";
import { collect, defaultWithin } from "../../options/options.ts";
import type { CommandContext } from "../command-parts.ts";
import type { JobOptions } from "./job.ts";

/** Once a day, at night. Most runs find nothing to renew. */
const usualSchedule = "17 3 * * *";

export function addJob(program: Command, { io, messages: words, done }: CommandContext): void {
  const { commands, options } = words;
  program
    .command("job")
    .description(commands.job)
    .option("--profile <id>", options.profile)
    .option("--set <name=value>", options.set, collect, [])
    .option("--kubeconfig <file>", options.kubeconfig)
    .option("--context <name>", options.context)
    .option("--within <duration>", options.within, defaultWithin)
    .option("--image <name>", options.image, `perennial:${toolVersion}`)
    .option("--service-account <name>", options.serviceAccount)
    .option("--schedule <cron>", options.schedule, usualSchedule)
    .option("--kustomize <dir>", options.kustomize)
    .option("--run", options.runJob)
    .option("--wait", options.waitJob)
    .action(async (_: unknown, command: Command) => {
      await done((await import("./job.ts")).runJob(command.optsWithGlobals<JobOptions>(), io));
    });
}
