// Builds the tree of commands and options. The implementation of each command is loaded on demand.
import { Argument, Command, Option } from "commander";
import { toolCommit, toolVersion } from "../app/version.ts";
import { readAsMonths } from "../core/model/duration.ts";
import { AppError } from "../core/model/errors.ts";
import { foreignText } from "../core/model/reason.ts";
import { cliMessages } from "../report/cli-messages.ts";
import { closestName } from "../report/closest-name.ts";
import { renderJson, renderYaml } from "../report/json/data-text.ts";
import { isLanguage } from "../report/language.ts";
import {
  addCollect,
  addDiagnose,
  addInit,
  addCopies,
  addCheckAndInspect,
  addVerify,
} from "./commands/add-read-commands.ts";
import { commandPath, output, type CommandContext, type CommandMessages } from "./commands/command-parts.ts";
import type { Shell } from "./commands/completion/completion.ts";
import { addCsr } from "./commands/csr/add-csr.ts";
import { addJob } from "./commands/job/add-job.ts";
import { addKubeconfig } from "./commands/kubeconfig/add-kubeconfig.ts";
import { addLab } from "./commands/lab/add-lab.ts";
import { addChangeAddress } from "./commands/reconfigure/add-reconfigure.ts";
import { addRenewCommands } from "./commands/renew/add-renew-commands.ts";
import { addRepair } from "./commands/repair/add-repair.ts";
import { addRotate } from "./commands/rotate/add-rotate.ts";
import { addRuns } from "./commands/runs/add-runs.ts";
import { addServe, addServeOperation } from "./commands/serve/add-serve.ts";
import { kubeadmCommands } from "./options/kubeadm-syntax.ts";
import {
  type NodeOptions,
  addClusterOption,
  addNodeOptions,
  clusterCommands,
  planningOptionIn,
  type PlanningOptions,
  defaultWithin,
} from "./options/options.ts";
import type { Io } from "./terminal/io.ts";
import { localise } from "./terminal/localize.ts";

type Finish = (exitCode: number) => void;

const groups = [
  { commands: ["check", "inspect"], add: addCheckAndInspect },
  { commands: ["verify"], add: addVerify },
  { commands: ["copies"], add: addCopies },
  { commands: ["diagnose"], add: addDiagnose },
  { commands: ["collect"], add: addCollect },
  { commands: ["plan", "renew", "apply"], add: addRenewCommands },
  { commands: ["repair"], add: addRepair },
  { commands: ["csr"], add: addCsr },
  { commands: ["rotate"], add: addRotate },
  { commands: ["kubeconfig"], add: addKubeconfig },
  { commands: ["change-address"], add: addChangeAddress },
  { commands: ["resume", "rollback", "runs"], add: addRuns },
  { commands: ["job"], add: addJob },
  { commands: ["serve"], add: addServe },
  { commands: ["serve-operation"], add: addServeOperation },
  { commands: ["init"], add: addInit },
  { commands: ["profile"], add: addProfiles },
  { commands: ["lab"], add: addLab },
  { commands: ["version"], add: addVersion },
  { commands: ["completion", "manual"], add: addCompletion },
  { commands: ["certs"], add: addCerts },
] as const;

/** Returns only the group of the command `first`, if it is one. Registering every command takes longer than most of them run. */
function groupsFor(first: string | undefined): readonly (typeof groups)[number][] {
  const own = groups.filter(({ commands }) => commands.some((command) => command === first));
  return own.length > 0 ? own : groups;
}

interface Invocation extends Pick<CommandContext, "main"> {
  /** The first argument. */
  readonly first?: string | undefined;
}

/** The invocation of a program that is created only to list its commands and options. */
const notInvoked: Invocation = { main: () => Promise.reject(new TypeError("this program runs no commands")) };

/** Creates the commander program. `finish` receives the exit code of the command. */
export function createProgram(io: Io, finish: Finish, { first, main } = notInvoked): Command {
  const words = cliMessages(io.lang);
  const program = new Command("perennial");
  const done = async (code: Promise<number>): Promise<void> => finish(await code);
  program
    .summary(words.tool)
    .description(`${words.tool}\n\n${words.withoutCommand}`)
    .usage("[options] [command]")
    .addOption(languageOption(words))
    .option("--debug", words.options.debug)
    .option("--help-all", words.helpAll)
    .version(`perennial ${toolVersion}`, "-V, --version", words.commands.version)
    .showSuggestionAfterError(true)
    .enablePositionalOptions(false);
  addClusterOption(addNodeOptions(program, words), words);
  // commander treats an unknown command as an argument of the root command, and would not suggest a correction.
  program.argument("[word...]").action(async (unknownArgs: readonly string[], options: NodeOptions) => {
    const [unknownArg] = unknownArgs;
    if (unknownArg !== undefined) throw unknownCommand(unknownArg, program, words);
    const { runOverview } = await import("./commands/overview/overview.ts");
    return done(runOverview({ ...options, within: defaultWithin }, io));
  });
  program.hook("preAction", (_, command) => {
    refuseMisplaced(
      commandPath(command),
      command.optsWithGlobals<Partial<NodeOptions> & PlanningOptions>(),
      words,
    );
    const { within = "" } = command.opts<{ within?: string }>();
    const months = readAsMonths(within);
    if (months !== null) io.err(words.warning(words.minutesNotMonths("--within", within, months)));
  });
  for (const group of groupsFor(first)) group.add(program, { io, messages: words, done, main });
  localise(program, words, io);
  return program;
}

/** Defines `--lang`. It rejects unsupported languages instead of silently falling back to English. */
function languageOption({ options, usage }: CommandMessages): Option {
  return new Option("--lang <en|zh>", options.lang).argParser((value) => {
    if (isLanguage(value)) return value;
    throw new AppError("usage", { reason: foreignText(usage.notAllowed(value, "--lang", "en, zh")) });
  });
}

/** Rejects `-f` where it cannot be used, and the options that need `-f` if it is missing. */
function refuseMisplaced(
  command: string,
  options: Partial<NodeOptions> & PlanningOptions,
  { usage }: CommandMessages,
): void {
  const { file, root = "/", askPass, askBecomePass } = options;
  if (file !== undefined) {
    if (!clusterCommands.has(command))
      throw new AppError("usage", { reason: foreignText(usage.notOfCluster(command)) });
    if (root !== "/") throw new AppError("usage", { reason: foreignText(usage.rootOfCluster) });
    return;
  }
  if ((askPass ?? askBecomePass) === true && command !== "init")
    throw new AppError("usage", { reason: foreignText(usage.passwordsNeedFile) });
  const misplaced = planningOptionIn(options);
  if (misplaced !== null) throw new AppError("usage", { reason: foreignText(usage.needsFile(misplaced)) });
}

function unknownCommand(word: string, program: Command, { usage }: CommandMessages): AppError<"usage"> {
  const known = program.commands.map((command) => command.name());
  const nearest = closestName(word, known);
  const reason = usage.unknownCommand(word);
  return new AppError("usage", {
    reason: foreignText(nearest === undefined ? reason : `${reason}${usage.didYouMean(nearest)}`),
  });
}

function addProfiles(program: Command, { io, messages: words, done }: CommandContext): void {
  const load = () => import("./commands/profile/profile.ts");
  const profile = program.command("profile").description(words.commands.profile);
  profile
    .command("list", { isDefault: true })
    .description(words.sub["profile list"])
    .action(async () => done((await load()).runProfileList(io)));
  profile
    .command("show")
    .description(words.sub["profile show"])
    .argument("<id>", words.args.profile)
    .action(async (id: string) => done((await load()).runProfileShow(id, io)));
  profile
    .command("lint")
    .description(words.sub["profile lint"])
    .argument("<file>", words.args.profileFile)
    .action(async (path: string) => done((await load()).runProfileLint(path, io)));
}

function addVersion(program: Command, { io, messages: words, done }: CommandContext): void {
  program
    .command("version")
    .description(words.commands.version)
    .addOption(output(words, "table", "json", "yaml"))
    .action(async ({ output: form }: { readonly output: string }) => {
      const { versions, platform, arch } = process;
      const data = {
        version: toolVersion,
        commit: toolCommit,
        node: versions.node,
        platform: `${platform}/${arch}`,
      };
      if (form === "json") io.out(renderJson(data));
      else if (form === "yaml") io.out(renderYaml(data));
      // Scripts read the second word of the only line.
      else io.out(`perennial ${toolVersion}${toolCommit === null ? "" : ` (commit ${toolCommit})`}\n`);
      await done(Promise.resolve(0));
    });
}

/** Defines `certs`, which only names its subcommands. Those are translated before the command line is parsed. */
function addCerts(program: Command, { messages: words }: CommandContext): void {
  program
    .command("certs", { hidden: true })
    .description(words.commands.certs)
    .allowExcessArguments()
    .allowUnknownOption()
    .action(() => {
      throw new AppError("usage", {
        reason: foreignText(words.usage.commandMissing("certs", kubeadmCommands)),
      });
    });
}

/** Defines `completion` and `manual`. Both create a new program, because they need all commands to be registered. */
function addCompletion(program: Command, { io, messages: words, done }: CommandContext): void {
  const whole = (): Command => createProgram(io, () => {});
  program
    .command("completion")
    .description(words.commands.completion)
    .addArgument(new Argument("<shell>", words.args.shell).choices(["bash", "zsh", "fish"]))
    .action(async (shell: Shell) => {
      const { completionFor } = await import("./commands/completion/completion.ts");
      io.out(completionFor(whole(), shell));
      await done(Promise.resolve(0));
    });
  program
    .command("manual", { hidden: true })
    .description(words.commands.manual)
    .action(async () => {
      const { manualPage } = await import("./commands/manual/manual.ts");
      io.out(manualPage(whole(), words));
      await done(Promise.resolve(0));
    });
}
