// English: errors about SSH connections to nodes.
import { faultReasons } from "../../../core/model/fault-reasons.ts";
import { reasons } from "../reasons/en.ts";
import type { TopicWords } from "../topic.ts";
import type { Texts } from "../types.ts";

export const hostsWords = {
  errors: {
    "ssh-missing": {
      meaning:
        "A program that is needed to connect to the host, such as `ssh`, is not installed on this machine.",
      message: (p) => `failed to connect to ${p.host}: ${p.program} is not installed on this machine`,
      actions: {
        "install-ssh": "install the OpenSSH client",
        "install-ssh-rpm": "or install the OpenSSH client with yum",
      },
    },
    "host-key-unknown": {
      meaning: "The host's SSH key is not known.",
      message: (p) =>
        p.keys
          ? `the host keys of ${p.keys.length} nodes are unknown: ${p.keys.map((key) => `${key.host} (${key.address}) ${key.keyType} ${key.fingerprint}`).join(", ")}; no credentials or commands were sent`
          : `the host key of ${p.host} (${p.address}) is unknown: ${p.keyType} ${p.fingerprint}; no credentials or commands were sent`,
    },
    "host-key-changed": {
      meaning: "The host's SSH key differs from the known key.",
      message: (p) =>
        `the host key of ${p.host} (${p.address}) does not match the known key` +
        `${p.file === null ? "" : ` (${p.file}, line ${p.line})`}: it is now ${p.keyType} ${p.fingerprint}; no credentials or commands were sent`,
      actions: {
        "reinstalled-or-attacked": "the host was reinstalled, or this is a man-in-the-middle attack",
        "forget-host-key":
          "only if the new host key's fingerprint is correct, remove the old key from known_hosts",
      },
    },
    "login-refused": {
      meaning: "SSH authentication failed.",
      message: (p) => `SSH authentication to ${p.host} failed: ${p.detail}`,
      actions: {
        "accepted-methods": (p: { readonly methods: readonly string[] }) =>
          `the server accepts: ${p.methods.join(", ")}`,
        "list-agent-keys":
          "the SSH user and key are set in ~/.ssh/config or cluster.yaml; to list the keys in the SSH agent",
        "ask-ssh-password": (p: Texts<"option">) =>
          `or use an SSH password: ${p.option} (-k) prompts once for all nodes`,
      },
    },
    "host-unreachable": {
      meaning: "The SSH connection to the host failed.",
      message: (p) => `failed to connect to ${p.host}: ${reasons[faultReasons[p.reason]]} (${p.detail})`,
      actions: {
        "resume-when-reachable": "the run needs this node; when it is reachable again, resume the run",
      },
    },
    "host-unfit": {
      meaning: "The host lacks a required program, such as `sh`.",
      message: (p) =>
        `required programs are missing on ${p.host}: ${p.missing.join(", ")}${p.detail === "" ? "" : ` (${p.detail})`}`,
      actions: {
        "host-requirements": "the host needs only POSIX sh and coreutils (or busybox)",
        "renew-mounted":
          "if the missing programs cannot be installed, mount or copy the host's files to this machine, preserving owners and modes, and renew the certificates here",
      },
    },
    "sudo-refused": {
      meaning: "`sudo` failed on the host.",
      message: (p) =>
        `sudo failed on ${p.host}: ${reasons[faultReasons[p.reason]]}${p.detail === "" ? "" : ` (${p.detail})`}`,
      actions: {
        "ask-sudo-password": (p: Texts<"option">) =>
          `provide the sudo password: ${p.option} (-K) prompts once for all nodes`,
        "disable-requiretty":
          "add Defaults:USER !requiretty to /etc/sudoers on the remote host, where USER is the login user",
        "list-sudo-rights": "list the sudo permissions of the SSH user",
      },
    },
    "host-lost": {
      meaning: "The connection to the host was lost, and the result of the current operation is unknown.",
      message: (p) => `the connection to ${p.host} was lost: ${p.reason}`,
      actions: {
        "resume-after-reconnect":
          "when the host is reachable again, resume the run or update the host's copy of its journal",
        "outcome-unknown":
          "it is unknown whether the last command finished on the host; Perennial checks the current state before it repeats a step",
      },
    },
  },
  actions: {
    "show-fingerprints": (p: Texts<"host">) =>
      `on the console of ${p.host}, check that the host key has the fingerprint shown above`,
    "accept-host-key":
      "only if the host key's fingerprint is correct, connect with ssh and answer yes to trust the key",
    "connect-as-invoking-user":
      "ssh ran as root; to use your own keys and known hosts, set ssh.asInvokingUser to true in the cluster file",
    "connect-by-hand": "test the SSH connection manually",
  },
} satisfies TopicWords;
