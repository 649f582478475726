// Converts ssh and sudo failures to errors, based on their messages. The last matching ssh message wins, because earlier lines
// can come from the server's banner.
import { AppError } from "../../core/model/errors.ts";
import type { HostFault } from "../../core/model/faults.ts";
import { foreignText, makeReason, noReason } from "../../core/model/reason.ts";
import type { OpeningFailed, ShellStartFailure } from "./open-frame-shell.ts";
import { firstPrintableLine } from "./pooled-host.ts";
import type { SshLog } from "./ssh-log.ts";

const faults: readonly (readonly [RegExp, HostFault])[] = [
  [/Could not resolve hostname|Name or service not known|nodename nor servname/i, "no-such-host"],
  [/Connection refused/i, "refused"],
  [/No route to host|Network is unreachable|Host is down/i, "no-route"],
  [/timed out|Timeout,|not responding/i, "timeout"],
  [
    /Bad configuration option|bad configuration|Bad owner or permissions|keyword|Can't open user config|ProxyJump/i,
    "configuration",
  ],
  [/Unable to negotiate|no matching|Protocol major versions differ/i, "negotiation"],
];

/** Matches the messages that ssh, a proxy or a jump host prints when the connection closes. They follow the real cause. */
const disconnectMessage =
  /UNKNOWN port|^Killed by signal|^Connection to .* closed|closed by|Connection reset|kex_exchange_identification|Broken pipe/i;

export function toLoginError(host: string, log: SshLog): AppError {
  const messages = log.messages().filter((line) => !disconnectMessage.test(line));
  for (const line of messages.toReversed()) {
    if (/Host key verification failed/.test(line)) return toHostKeyError(host, log);
    if (refusal.test(line)) return refused(host, line);
    const reason = faults.find(([pattern]) => pattern.test(line))?.[1];
    if (reason !== undefined) {
      return new AppError("host-unreachable", {
        host,
        reason,
        detail: foreignText(firstPrintableLine(line)),
      });
    }
  }
  const detail = firstPrintableLine(messages.at(-1) ?? log.messages().at(-1) ?? "");
  return new AppError("host-unreachable", {
    host,
    reason: "closed",
    detail: detail === "" ? makeReason("no-message") : foreignText(detail),
  });
}

const refusal = /Permission denied|Too many authentication failures|No supported authentication/i;

/** Builds the error for a line such as `user@host: Permission denied (publickey,password).` */
function refused(host: string, line: string): AppError<"login-refused"> {
  const methods = /\(([\w@.,-]+)\)\.?$/.exec(line)?.[1]?.split(",") ?? [];
  return new AppError("login-refused", { host, methods, detail: foreignText(firstPrintableLine(line)) });
}

function toHostKeyError(host: string, log: SshLog): AppError {
  const known = { host, address: log.address(), ...log.key() };
  const text = log.messages().join("\n");
  if (!/IDENTIFICATION HAS CHANGED|has changed and you have requested|REVOKED HOST KEY/i.test(text)) {
    return new AppError("host-key-unknown", known);
  }
  const [, file = null, line = "0"] = /(?:Offending .*key|marked as revoked) in (.+):(\d+)/.exec(text) ?? [];
  return new AppError("host-key-changed", { ...known, file, line: Number(line) });
}

/** Converts a failure to start a shell on the host into an `AppError`. */
export function toShellError(host: string, failure: OpeningFailed): AppError {
  const { fault } = failure;
  const cause = { cause: failure };
  switch (fault.kind) {
    case "missing":
      return new AppError("host-unfit", { host, missing: fault.tools, detail: noReason }, cause);
    case "late": {
      const detail = lastLine(fault.words);
      return new AppError(
        "host-unreachable",
        {
          host,
          reason: "timeout",
          detail: detail === "" ? makeReason("shell-not-started") : foreignText(detail),
        },
        cause,
      );
    }
    case "ended": {
      const detail = lastLine(fault.words);
      return fault.code === 255
        ? new AppError("host-unreachable", { host, reason: "closed", detail: foreignText(detail) }, cause)
        : new AppError("host-unfit", { host, missing: ["sh"], detail: foreignText(detail) }, cause);
    }
    case "sudo":
      return toSudoError(host, fault);
  }
}

/** sudo-rs embeds the requested prompt in `[sudo: PROMPT] Password: `. */
const sudoPrompt = /p[0-9a-f]{18}-ask|\[sudo: |\] Password: /g;

function toSudoError(host: string, fault: Extract<ShellStartFailure, { readonly kind: "sudo" }>): AppError {
  const { reason, code, words } = fault;
  const refuse = (detail: AppError<"sudo-refused">["params"]["reason"]): AppError =>
    new AppError("sudo-refused", {
      host,
      reason: detail,
      detail: foreignText(firstPrintableLine(words.replace(sudoPrompt, "\n"))),
    });
  if (/must have a tty|terminal is required to/.test(words)) return refuse("needs-terminal");
  if (reason === "needed")
    return new AppError("sudo-refused", { host, reason: "password-needed", detail: noReason });
  if (reason === "wrong" || /incorrect password|Sorry, try again/.test(words))
    return refuse("password-wrong");
  if (/not allowed|not in the sudoers|may not run|I can't do that/.test(words)) return refuse("not-allowed");
  if (code === 127 || /not found/.test(words)) return refuse("not-installed");
  return refuse("failed");
}

function lastLine(text: string): string {
  return firstPrintableLine(
    text
      .split(/[\r\n]+/)
      .reverse()
      .join("\n"),
  );
}
