// Advice for errors about the daemon and its requests.
import { hasSystemCode } from "../../../core/checks/unreadable.ts";
import type { RequestConflict, RequestFault } from "../../../core/model/faults.ts";
import { foreignText } from "../../../core/model/reason.ts";
import { shellQuote } from "../../shell.ts";
import { plainTool, toolCommand } from "../../tool-command.ts";
import { type Action, note, run, when } from "../action.ts";
import { parentDirectory } from "../common/advice.ts";
import type { TopicAdvice } from "../subject.ts";

function openTunnel(): Action {
  return run("open-tunnel", "ssh -L 9793:localhost:9793 HOST");
}

const requestAdvisers: Readonly<Record<RequestFault, (detail: string) => readonly Action[]>> = {
  insecure: () => [note("trust-proxy")],
  proxied: () => [note("add-web-config")],
  "sso-failed": () => [note("retry-sso")],
  "no-role": () => [note("bind-group")],
  "session-needed": () => [note("sign-in")],
  "not-signed-in": () => [note("sign-in")],
  "wrong-password": () => [note("check-users")],
  role: (role) => [note("request-role", { role })],
  token: () => [note("send-csrf-token")],
  "too-many": (seconds) => [note("retry-later", { seconds })],
  host: () => [note("localhost-only"), openTunnel()],
  form: () => [note("read-api-page")],
  "field-missing": () => [note("read-api-page")],
  "field-unknown": () => [note("read-api-page")],
  "not-there": () => [note("reload-removed")],
};

const stateAdvisers: Readonly<Record<RequestConflict, (path: string) => Action>> = {
  answered: () => note("reopen-plans"),
  "plan-ambiguous": () => note("use-plan-id"),
  "nothing-due": () => note("renew-early"),
  "nothing-to-do": (path) => run("verify-all", toolCommand(["-f", path])("verify")),
  "already-approved": () => note("ask-other-approver"),
  "risk-not-accepted": () => note("accept-risk"),
  "not-allowed": () => note("allow-outage"),
  "no-such-start": () => note("choose-start"),
  "run-over": () => note("open-run-page"),
  "nothing-open": () => note("reload-last-run"),
  "nothing-pending": () => note("reload-last-run"),
  "file-invalid": () => note("fix-cluster-file"),
  "nothing-paused": () => note("reload-last-run"),
  "scan-only": (path) => run("verify-all", toolCommand(["-f", path])("verify")),
  "plan-pending": () => note("check-replicas"),
  busy: () => note("await-run"),
};

export const daemonAdvice = {
  errors: {
    "request-refused": ({ fault, detail }) => requestAdvisers[fault](detail),
    "web-pair-unusable": ({ certificate, key }) => [
      run(
        "compare-public-keys",
        `openssl x509 -noout -pubkey -in ${shellQuote(certificate)} | sha256sum; openssl pkey -pubout -in ${shellQuote(key)} | sha256sum`,
      ),
    ],
    "listen-refused": () => [note("listen-locally"), openTunnel(), note("add-web-config")],
    "web-restart-needed": () => [run("restart-daemon", "systemctl restart perennial")],
    "not-now": ({ why, path = "FILE" }) => [stateAdvisers[why](path)],
    "tool-failed": ({ command }) => [run("run-in-terminal", plainTool(command))],
    "name-shared": ({ path }) => [note("rename-cluster", { path })],
    "state-not-written": ({ path }) => [
      run(
        "check-state-directory",
        ["ls -ld", "df -h", "df -i"]
          .map((program) => `${program} ${shellQuote(parentDirectory(path))}`)
          .join("; "),
      ),
    ],
    "database-unavailable": () => [note("restore-daemon-database")],
    "database-too-new": () => [note("upgrade-daemon")],
    "daemon-runs": () => [note("stop-other-daemon")],
    "listen-failed": ({ address, cause }) => [
      ...when(
        hasSystemCode(foreignText(cause), "EADDRINUSE"),
        run("find-port-user", `ss -ltnp 'sport = :${address.replace(/^.*:/, "")}'`),
      ),
      note("listen-elsewhere"),
    ],
  },
} satisfies TopicAdvice;
