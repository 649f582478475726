// Advice for errors about SSH connections to nodes.
import type { ManualSshArgs } from "../../../core/model/errors.ts";
import { flags } from "../../flags.ts";
import { shellQuote } from "../../shell.ts";
import { asSshUser, isUnderSudo } from "../../sudo.ts";
import { plainTool } from "../../tool-command.ts";
import { type Action, note, run, when } from "../action.ts";
import { closeAndCheck, listRuns } from "../common/advice.ts";
import type { TopicAdvice } from "../subject.ts";

type Connection = ManualSshArgs & { readonly host: string };

/** Returns the ssh command for the connection that the cluster file describes. */
function sshCommand({ host, ssh = [host], localUser }: Connection, options = "-v", command = "true"): string {
  return asSshUser(`ssh ${options} ${ssh.map(shellQuote).join(" ")} ${command}`, localUser);
}

function showFingerprints(host: string): Action {
  return run("show-fingerprints", "for f in /etc/ssh/ssh_host_*_key.pub; do ssh-keygen -lf $f; done", {
    host,
  });
}

/** Suggests ssh for accepting a host key. Unlike ssh-keyscan, it uses the configured jump hosts and known_hosts file. */
function acceptKey(...connections: readonly Connection[]): Action {
  const commands = connections.map((one) => sshCommand(one, "-o StrictHostKeyChecking=ask -o BatchMode=no"));
  return run("accept-host-key", commands.join(" && "));
}

function connectByHand(connection: Connection): Action {
  return run("connect-by-hand", sshCommand(connection));
}

function adviseInvokingUser({ localUser }: Connection): readonly Action[] {
  return when(isUnderSudo() && localUser === undefined, note("connect-as-invoking-user"));
}

export const hostsAdvice = {
  errors: {
    "ssh-missing": () => [
      run("install-ssh", "apt-get install openssh-client"),
      run("install-ssh-rpm", "yum install openssh-clients"),
    ],
    "host-key-unknown": (params) => [
      showFingerprints(params.host),
      acceptKey(...(params.keys ?? [params])),
      ...adviseInvokingUser(params),
    ],
    "host-key-changed": (params) => [
      note("reinstalled-or-attacked"),
      showFingerprints(params.host),
      run(
        "forget-host-key",
        asSshUser(
          `ssh-keygen${params.file === null ? "" : ` -f ${shellQuote(params.file)}`} -R ${shellQuote(params.address)}`,
          params.localUser,
        ),
      ),
      acceptKey(params),
    ],
    "login-refused": ({ methods, ...params }) => [
      connectByHand(params),
      ...when(methods.length > 0, note("accepted-methods", { methods })),
      ...adviseInvokingUser(params),
      run("list-agent-keys", "ssh-add -l"),
      ...when(
        methods.includes("password") || methods.includes("keyboard-interactive"),
        note("ask-ssh-password", { option: flags.askPass }),
      ),
    ],
    "host-unreachable": (params, tool) => [
      connectByHand(params),
      ...(params.openRun === undefined
        ? []
        : [run("resume-when-reachable", tool("resume")), closeAndCheck(params.openRun, tool)]),
    ],
    "host-unfit": () => [
      note("host-requirements"),
      run("renew-mounted", plainTool(`renew ${flags.root} DIR`)),
    ],
    "sudo-refused": (params) => [
      ...when(
        params.reason === "password-needed",
        note("ask-sudo-password", { option: flags.askBecomePass }),
      ),
      ...when(params.reason === "needs-terminal", note("disable-requiretty")),
      run("list-sudo-rights", sshCommand(params, "-t", "sudo -l")),
    ],
    // Even if the run has ended, the lost node's copy of the journal shows it as unfinished. `resume` corrects that.
    "host-lost": (_, tool) => [
      note("outcome-unknown"),
      listRuns(tool),
      run("resume-after-reconnect", tool("resume")),
    ],
  },
} satisfies TopicAdvice;
