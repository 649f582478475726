// Connects to a host's listeners through a shell session where its SSH server does not forward the connection (ADR 0042).
import type { Duplex } from "node:stream";
import { AppError, isAppError, orError } from "../../core/model/errors.ts";
import type { EndpointFault } from "../../core/model/faults.ts";
import { foreignText, makeReason } from "../../core/model/reason.ts";
import { singleQuote } from "../../core/model/single-quote.ts";
import { relayPerl, relayPython } from "../../core/shell/shell.gen.ts";
import { getDeadlineMs } from "../system/deadlines.ts";
import type { Host, StreamTarget } from "../system/host.ts";
import type { FrameShell } from "./frame-shell.ts";
import { hasOwnListener } from "./own-listener.ts";
import { firstPrintableLine } from "./pooled-host.ts";
import { openRelaySession, type RelaySession } from "./relay-session.ts";

export interface RelayShell {
  readonly shell: FrameShell;
  /** A private local directory for sockets. */
  readonly directory: string;
  /** Closes the SSH connection, if the shell needed a separate one. */
  readonly disconnect?: () => Promise<void>;
}

export interface RelayOptions extends Pick<Host, "name" | "sh"> {
  /** Connects through SSH forwarding. */
  readonly forward: Host["connect"];
  /** True if shells run with sudo. sshd forwards as the login user, whom a firewall may treat differently. */
  readonly usesSudo: boolean;
  /** Opens a shell outside the pool of `sh`. */
  readonly openShell: () => Promise<RelayShell>;
}

interface Relay extends RelayShell {
  readonly session: RelaySession;
}

/** Debian and Ubuntu always have Perl. The package managers of RHEL and its relatives need one of the Pythons. */
const interpreters = [
  { command: "perl -e", source: relayPerl },
  ...["python3", "/usr/libexec/platform-python", "python2", "python"].map((program) => ({
    command: `${program} -BESc`,
    source: relayPython,
  })),
];

/** The results of a connection that sshd really attempted. A relay of the same user would get the same. */
const attempted: ReadonlySet<EndpointFault> = new Set(["refused", "timeout", "no-route", "no-such-host"]);
/** The results that a firewall's REJECT rule can produce. */
const rejections: ReadonlySet<EndpointFault> = new Set(["refused", "no-route"]);
const graceMs = 1000;

/**
 * Returns a `connect` that tries `forward`, and then a relay, which it starts on first use. If the host has no interpreter for the
 * relay, it rejects with the error of `forward`.
 */
export function withRelay(options: RelayOptions): Pick<Required<Host>, "connect" | "getSetupMs" | "close"> {
  /** The kinds of target for which forwarding is no longer tried. sshd logs every refusal. */
  const relayed = new Set<StreamTarget["kind"]>();
  let current: Promise<Relay | null> | null = null;
  let hasFailedToStart = false;
  const setup = { endedMs: 0, startedAt: Infinity };
  const getSetupMs = (): number => setup.endedMs + Math.max(0, performance.now() - setup.startedAt);

  async function getSession(): Promise<RelaySession | null> {
    const known = (current ??= start(null));
    const relay = await known;
    if (relay && !relay.session.isAlive() && current === known) current = start(relay);
    return (await (current ?? known))?.session ?? null;
  }

  async function findSession(): Promise<RelaySession | null> {
    const session = await orError(getSession());
    return isAppError(session) ? null : session;
  }

  async function start(ended: Relay | null): Promise<Relay | null> {
    setup.startedAt = performance.now();
    hasFailedToStart = false;
    try {
      if (ended) await stopRelay(ended);
      return await startRelay(options);
    } catch (error) {
      current = null;
      hasFailedToStart = true;
      throw error;
    } finally {
      setup.endedMs = getSetupMs();
      setup.startedAt = Infinity;
    }
  }

  async function connect(target: StreamTarget, signal?: AbortSignal): Promise<Duplex> {
    const preferred = relayed.has(target.kind) ? await getSession() : null;
    if (preferred) return preferred.connect(target, signal);
    try {
      return await options.forward(target, signal);
    } catch (error) {
      if (!isAppError(error, "endpoint-unreachable")) throw error;
      if (options.usesSudo && rejections.has(error.params.reason)) return retryAsRoot(target, error, signal);
      if (attempted.has(error.params.reason)) throw error;
      const session = await getSession();
      if (!session) throw error;
      // sshd does not say why it cannot open a Unix socket. Usually the login user lacks the permission.
      if (error.params.reason === "not-forwarded" || target.kind === "unix") relayed.add(target.kind);
      return session.connect(target, signal);
    }
  }

  /** A rejection counts as evidence of a closed port, so it must not be one that applies only to the login user. */
  async function retryAsRoot(
    target: StreamTarget,
    rejection: AppError<"endpoint-unreachable">,
    signal?: AbortSignal,
  ): Promise<Duplex> {
    // A host may forbid the relay. It is then started again only for a port that has a listener.
    const session = hasFailedToStart ? null : await findSession();
    if (session) return session.connect(target, signal);
    if (target.kind !== "tcp" || !(await hasOwnListener(options.sh, target))) throw rejection;
    const restarted = await findSession();
    if (restarted) return restarted.connect(target, signal);
    // The listener may have started since the first attempt.
    return options.forward(target, signal).catch((error: unknown) => {
      if (!isAppError(error, "endpoint-unreachable")) throw error;
      throw new AppError("endpoint-unreachable", { ...error.params, reason: "not-forwarded" });
    });
  }

  async function close(): Promise<void> {
    const relay = await current?.catch(() => null);
    if (relay) await stopRelay(relay);
  }

  return { connect, getSetupMs, close };
}

/** Returns null if the host has no interpreter. */
async function startRelay({ name, sh, openShell }: RelayOptions): Promise<Relay | null> {
  // This also gives the pool its first shell before the relay can take the last session that sshd allows.
  const interpreter = await findInterpreter(sh);
  if (!interpreter) return null;
  const opened = await openShell();
  const command = `${interpreter.command} ${singleQuote(interpreter.source)}`;
  const program = await opened.shell.exec(command, getDeadlineMs("sshLogin"));
  if (program.kind === "started")
    return { ...opened, session: openRelaySession(name, program, opened.directory) };
  await stopRelay(opened);
  const detail = firstPrintableLine(program.stderr);
  const reason = detail === "" ? makeReason("shell-not-started") : foreignText(detail);
  throw new AppError("host-lost", { host: name, reason });
}

/** Finds the first interpreter that can load the relay's modules. */
async function findInterpreter(sh: Host["sh"]): Promise<(typeof interpreters)[number] | undefined> {
  const attempts = interpreters.map(({ command, source }, index) => {
    const imports = source.match(/^(use|import) .*\n/gm)?.join("") ?? "";
    return `${command} ${singleQuote(imports)} >/dev/null && echo ${index} && exit`;
  });
  const { code, stdout } = await sh(attempts.join("\n"), { label: "find-interpreter" });
  return code === 0 ? interpreters[Number(Buffer.from(stdout).toString())] : undefined;
}

async function stopRelay({ shell, disconnect }: RelayShell): Promise<void> {
  await shell.end(graceMs);
  shell.drop();
  await disconnect?.();
}
