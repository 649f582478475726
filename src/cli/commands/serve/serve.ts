// `perennial serve`: starts the daemon and its HTTP server.
import { once } from "node:events";
import { homedir, userInfo, hostname } from "node:os";
import { dirname, join, resolve } from "node:path";
import { readSecretSetting } from "../../../app/target/cluster-files.ts";
import { type LabelSelector, selectorExample, tryParseSelector } from "../../../core/model/cluster/labels.ts";
import { AppError } from "../../../core/model/errors.ts";
import { foreignText } from "../../../core/model/reason.ts";
import { machineClock } from "../../../daemon/clock.ts";
import { openClusterDirectory } from "../../../daemon/cluster-directory.ts";
import { claimStateDirectory, noClaim } from "../../../daemon/commands/process-identity.ts";
import { realCommands } from "../../../daemon/commands/real-commands.ts";
import { type DaemonOptions, startDaemon, type Daemon } from "../../../daemon/daemon.ts";
import { startHttp } from "../../../daemon/http/start-http.ts";
import { createLocalEngine } from "../../../daemon/jobs/local-engine.ts";
import { createPgBossEngine } from "../../../daemon/jobs/pg-boss-engine.ts";
import { createLog, errorFields, type Log } from "../../../daemon/log.ts";
import { type DaemonSettings, defaultSettings } from "../../../daemon/model/settings.ts";
import { readNotifyConfig, type NotifyConfig } from "../../../daemon/notify/config.ts";
import { escapeControls } from "../../../daemon/notify/message.ts";
import { sendTestMessage } from "../../../daemon/notify/test-message.ts";
import { defaultSimulated, simulate } from "../../../daemon/simulation/clusters.ts";
import { locateSqliteFile } from "../../../daemon/store/import-v1.ts";
import { openPostgresql } from "../../../daemon/store/postgresql.ts";
import { openSqlite } from "../../../daemon/store/sqlite.ts";
import { cliMessages } from "../../../report/cli-messages.ts";
import { type RulesForm, daemonRulesForms, renderAlertRules } from "../../../report/metrics/alert-rules.ts";
import { serveMessages } from "../../../report/text/checks/cluster-status-text.ts";
import { notificationMessages } from "../../../report/text/notification-text.ts";
import { exitCodes } from "../../exit-codes.ts";
import { parseDuration } from "../../options/durations.ts";
import type { Io } from "../../terminal/io.ts";

export interface ServeOptions extends SettingsOptions {
  readonly listen: string;
  readonly stateDir?: string;
  readonly database?: string;
  readonly webConfig?: string;
  readonly externalUrl?: string;
  readonly trustedProxy?: readonly string[];
  readonly notify?: string;
  readonly waitForRuns?: true;
  readonly testNotify?: true;
  readonly simulate?: string | true;
  readonly printRules?: string | true;
}

type Backends = Omit<DaemonOptions, "settings" | "hasRole" | "clock" | "random" | "log">;

export async function runServe(
  directory: string | undefined,
  options: ServeOptions,
  io: Io,
): Promise<number> {
  if (options.printRules !== undefined) {
    io.out(renderAlertRules(parseRulesForm(options.printRules), io.lang));
    return exitCodes.ok;
  }
  const notify =
    options.notify === undefined ? undefined : await readNotifyConfig(options.notify, options.externalUrl);
  if (options.testNotify) return runTestNotify(notify, io);
  const { simulate: simulated } = options;
  const settings = parseDaemonSettings(options);
  const state = resolve(options.stateDir ?? defaultStateDirectory(io.environment));
  const { release } = simulated === undefined ? claimStateDirectory(state) : noClaim;
  try {
    const log = createLog((line) => io.err(line), machineClock.now);
    // A bug in one background task must not stop the monitoring of all clusters.
    process.on("unhandledRejection", (error) =>
      log("error", "task-failed", { task: "unknown", ...errorFields(error) }),
    );
    const backends =
      simulated === undefined
        ? realBackends({ directory, state, log }, options)
        : simulatedBackends(simulated, io);
    const start = (hasRole: DaemonOptions["hasRole"]): Promise<Daemon> =>
      startDaemon({ ...backends, settings, hasRole, notify, clock: machineClock, random: Math.random, log });
    const { service: daemon, ...http } = await startHttp(start, {
      listen: options.listen,
      page: dashboardDirectory(),
      localUser: userInfo().username,
      webConfig: options.webConfig ?? null,
      externalUrl: options.externalUrl ?? null,
      trustedProxies: options.trustedProxy ?? [],
      log,
    });
    try {
      // Print to stdout, because stderr carries the machine-readable log.
      io.out(`${serveMessages(io.lang).listening(http.url)}\n`);
      if (!io.signal.aborted) await once(io.signal, "abort");
      if (options.waitForRuns) await daemon.drain();
      await http.close();
    } finally {
      await daemon.close();
    }
  } finally {
    release();
  }
  return exitCodes.ok;
}

/** Returns the directory of the dashboard's files, next to the loader that started this process. */
function dashboardDirectory(): string {
  return join(dirname(process.argv[1] ?? ""), "web");
}

function defaultStateDirectory(environment: Io["environment"]): string {
  if (userInfo().uid === 0) return "/var/lib/perennial/serve";
  const base = environment["XDG_STATE_HOME"] ?? "";
  return join(base === "" ? join(homedir(), ".local/state") : base, "perennial/serve");
}

function parseRulesForm(value: string | true): RulesForm {
  if (value === true) return "prometheus";
  const form = daemonRulesForms.find((name) => name === value);
  if (form !== undefined) return form;
  const allowed = daemonRulesForms.join(", ");
  throw new AppError("usage", {
    reason: foreignText(cliMessages("en").usage.notAllowed(value, "--print-rules", allowed)),
  });
}

function realBackends(
  {
    directory,
    state,
    log,
  }: { readonly directory: string | undefined; readonly state: string; readonly log: Log },
  { database, webConfig, notify }: ServeOptions,
): Backends {
  const clusters = resolve(directory ?? (webConfig === undefined ? "." : dirname(webConfig)));
  // The URL contains a password, so it is read from a file and never passed as an argument.
  const url =
    database === undefined
      ? null
      : readSecretSetting(database, { setting: "--database", contains: "url" }).trim();
  return {
    source: openClusterDirectory(
      clusters,
      [webConfig, notify].filter((path) => path !== undefined),
    ),
    commands: realCommands({
      // The loader that started this process starts the others.
      tool: { program: process.execPath, args: [...process.execArgv, process.argv[1] ?? ""] },
      stateDirectory: state,
    }),
    stateDirectory: state,
    ...(url === null
      ? { openSql: openSqlite(locateSqliteFile(state)), engine: createLocalEngine(), replica: null }
      : {
          openSql: openPostgresql(url),
          engine: createPgBossEngine(url, log),
          replica: `${hostname()}:${state}`,
        }),
  };
}

function simulatedBackends(value: string | true, { lang }: Io): Backends {
  const count = value === true ? defaultSimulated : Number(value);
  if (!Number.isInteger(count) || count < 0 || count > 10_000)
    throw new AppError("usage", {
      reason: foreignText(cliMessages(lang).usage.notAllowed(String(value), "--simulate", "0 - 10000")),
    });
  return {
    ...simulate({ count, seed: "perennial", clock: machineClock, scanMs: 200, stepMs: 400 }),
    openSql: openSqlite(":memory:"),
    engine: createLocalEngine(),
    replica: null,
    stateDirectory: null,
  };
}

/** `perennial serve --test-notify`: sends a test message to every receiver and reports each result. */
async function runTestNotify(config: NotifyConfig | undefined, io: Io): Promise<number> {
  const messages = notificationMessages(io.lang);
  if (config === undefined) throw new AppError("usage", { reason: foreignText(messages.needsConfig) });
  const results = await Promise.all(
    config.receivers.map(async (receiver) => ({
      name: receiver.name,
      error: await sendTestMessage(receiver, config.page, Date.now()),
    })),
  );
  for (const { name, error } of results)
    io.out(`${escapeControls(error === null ? messages.accepted(name) : messages.failed(name, error))}\n`);
  return results.every(({ error }) => error === null) ? exitCodes.ok : exitCodes.failed;
}

interface SettingsOptions {
  readonly selector?: string;
  readonly scanInterval?: string;
  readonly scanConcurrency?: string;
  readonly maxAutomaticRuns?: string;
  readonly wave?: readonly string[];
}

const minScanIntervalMs = 10_000;

/** Parses the options of `perennial serve` that control scans and automatic renewals. */
function parseDaemonSettings(options: SettingsOptions): DaemonSettings {
  const { selector, scanInterval, scanConcurrency, maxAutomaticRuns, wave = [] } = options;
  const scanIntervalMs =
    scanInterval === undefined ? defaultSettings.scanIntervalMs : parseDuration(scanInterval) * 1000;
  if (scanIntervalMs < minScanIntervalMs) throw invalid("--scan-interval", scanInterval ?? "", ">= 10s");
  return {
    selector: selector === undefined ? [] : parseSelector("--selector", selector),
    scanIntervalMs,
    scanConcurrency: parseCount("--scan-concurrency", scanConcurrency) ?? defaultSettings.scanConcurrency,
    maxAutomaticRuns:
      parseCount("--max-automatic-runs", maxAutomaticRuns) ?? defaultSettings.maxAutomaticRuns,
    waves: wave.map((text) => parseSelector("--wave", text)),
  };
}

function parseSelector(option: string, text: string): LabelSelector {
  const selector = tryParseSelector(text);
  if (selector === null) throw invalid(option, text, selectorExample);
  return selector;
}

function parseCount(option: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (!/^[1-9]\d{0,2}$/.test(text)) throw invalid(option, text, "1 - 999");
  return Number(text);
}

function invalid(option: string, value: string, expected: string): AppError {
  return new AppError("usage", {
    reason: foreignText(cliMessages("en").usage.notAllowed(value, option, expected)),
  });
}
