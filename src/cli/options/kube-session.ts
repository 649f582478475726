// Connects the Kubernetes clients of a command to its terminal, for credential plugins and warnings about kubeconfigs.
import { getDeadlineMs } from "../../app/target/activities.ts";
import { createKubeSession, type KubeSession, unattendedVariable } from "../../app/target/kube-session.ts";
import { cliMessages } from "../../report/cli-messages.ts";
import { safeText } from "../../report/escape.ts";
import { formatPluginNotice } from "../../report/text/runs/activity-text.ts";
import type { Io } from "../terminal/io.ts";
import { pauseStatusLine } from "../terminal/status-line.ts";

const sessions = new WeakMap<Io, KubeSession>();

/** Returns the session of the command, which all its targets share. */
export function getKubeSession(io: Io): KubeSession {
  const session = sessions.get(io) ?? openSession(io);
  sessions.set(io, session);
  return session;
}

/** Checks whether a program reads this standard error, and may store it. */
export function isReadByProgram({ environment }: Io): boolean {
  return environment[unattendedVariable] === "1" || environment["PERENNIAL_ERROR_FORMAT"] === "json";
}

function openSession(io: Io): KubeSession {
  if (isReadByProgram(io)) return createKubeSession(null);
  const shown = new Set<string>();
  return createKubeSession({
    isInteractive: () => io.isInteractive,
    signal: () => io.signal,
    relay: (text) => io.err(text),
    lendTerminal(program, timeoutMs) {
      const resume = pauseStatusLine();
      // The plugin may be showing a prompt, so the notice starts a new line and is not repeated.
      const notice = `\n${formatPluginNotice(program, timeoutMs, io.lang)}`;
      const timer = setTimeout(() => io.err(notice), getDeadlineMs("waitNotice"));
      return () => {
        clearTimeout(timer);
        resume();
      };
    },
    warn({ code, path, line }) {
      const messages = cliMessages(io.lang);
      const text = messages.warning(messages.kubeconfigWarnings[code](safeText(path), line));
      if (!shown.has(text)) io.err(text);
      shown.add(text);
    },
  });
}
