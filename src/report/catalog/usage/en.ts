// English: errors about the command line's arguments, input and output.
import type { FactsDamage } from "../../../core/model/faults.ts";
import { flags } from "../../flags.ts";
import { renewsEn } from "../phrases/en.ts";
import type { TopicWords } from "../topic.ts";
import type { Texts } from "../types.ts";

const factsFaults = {
  "no-beginning":
    "the first line (=== perennial facts 1 ===) is missing, or this is not output of perennial collect",
  "other-version": "the data was written by an unsupported version of perennial collect",
  "no-end": "the last line (=== perennial facts end N ===) is missing: the text is truncated",
  missing: "is missing",
  unfinished: "is truncated",
  "sum-differs": "was modified in transit: checksum mismatch",
  "two-contents":
    "occurs twice with different content: save the output of each collect command in a separate file",
  "not-understood": "has a type that this version does not support",
} as const;

const outputWork = {
  looked: "the command is read-only, so nothing was changed",
  done: "apart from the output, the command completed successfully",
  failed: "the command itself failed, as reported above",
  "not-begun": "the plan could not be shown, so nothing was started or changed",
} as const;

function factsDamage({ section, title, fault }: FactsDamage): string {
  if (section === null) return factsFaults[fault];
  if (fault === "missing")
    return `section ${section}${title === "" ? "" : ` (after ${title})`} ${factsFaults[fault]}`;
  return `section ${section} (${title}) ${factsFaults[fault]}`;
}

export const usageWords = {
  errors: {
    usage: {
      meaning: "The command line is invalid.",
      message: (p) => p.reason,
      actions: {
        "show-help": "",
      },
    },
    "needs-probe": {
      meaning:
        "`verify` checks running processes, but `--no-probe`, or a directory of node files without `--probe`, limits the command to files.",
      message: ({ nodes }) =>
        `verify checks running processes, but this command may only access files${nodes.length === 0 ? "" : ` on ${nodes.join(", ")}`} (${flags.noProbe}, --root or root:); use ${flags.probe} to let it connect to the processes`,
      actions: {
        "verify-with-probe":
          "if the node's Kubernetes components run on this machine, let verify connect to them",
        "check-files-only": "to check only the files",
      },
    },
    "lab-keys-missing": {
      meaning:
        "`perennial lab` cannot change the dates of certificates, because it does not have the private keys of their CAs.",
      message: ({ authorities }) =>
        `the keys of these CAs are not in the lab, so the expiry dates of their certificates cannot be changed: ${authorities.join(", ")}; nothing was changed`,
      actions: {
        "return-lab-keys":
          "copy the CA keys back into the lab (the simulated cluster), repeat this command, then remove the keys again",
      },
    },
    "name-unknown": {
      meaning: "A certificate name, or a name in the value of a flag, is not known.",
      message: (p) =>
        p.option !== undefined
          ? `unknown name ${p.name} for ${p.option}`
          : p.node === undefined
            ? `certificate ${p.name} not found`
            : `unknown node ${p.node.name} in ${p.name}`,
      actions: {
        "did-you-mean": (p: { readonly name: string }) => `did you mean ${p.name}?`,
        "known-nodes": (p: { readonly known: readonly string[] }) => `valid nodes: ${p.known.join(", ")}`,
        "declare-in-profile":
          "specify a certificate by name, or by the absolute path of a PEM file or kubeconfig on the node. To add other certificate locations, write a profile file and pass it with --profile (docs/distributions/writing-a-profile.md)",
      },
    },
    "not-a-node": {
      meaning: "The root directory cannot be opened, or contains no Kubernetes certificates or manifests.",
      message: (p) =>
        p.cause === undefined
          ? `${p.root} does not look like a control-plane node: no kubeadm certificates or manifests found`
          : `failed to read ${p.root} as a node's file system: ${p.cause}`,
      actions: {
        "list-root": "check the path",
        "correct-reach":
          "check the node's connection settings in the cluster file, or its root field if the node is a local directory",
        "name-nodes":
          "run Perennial on a control-plane node; or, on your own machine, specify the nodes to connect to over SSH",
        "name-root-or-profile":
          "for files in another directory, add --root DIR; for another distribution, add --profile ID; to list the profile IDs",
      },
    },
    "not-kubeadm": {
      meaning: "The node's distribution manages its own certificates, so Perennial does not change them.",
      message: (p) =>
        `${p.root} is a node of ${p.owner.title} (${p.path}): Perennial lists its certificates but never changes them; they are renewed by ${renewsEn(p.owner)}`,
    },
    "place-unknown": {
      meaning: "The hosted control plane was not found, or there are several and none was selected.",
      message: (p) => {
        const where = `namespace ${p.namespace} of ${p.context ?? "this cluster"} (${p.server})`;
        if (p.known.length === 0) return `${where} has no ${p.title}: is it the right cluster?`;
        return p.name === null
          ? `${where} has more than one ${p.title}: ${p.known.join(", ")}`
          : `${where} has no ${p.title} named ${p.name}; available: ${p.known.join(", ")}`;
      },
      actions: {
        "choose-other-context": "specify another context with --context NAME; to list the contexts",
        "choose-place": "",
      },
    },
    "input-unreadable": {
      meaning: "An input file could not be read.",
      message: (p) =>
        `failed to read ${p.contains === undefined ? "" : "the file specified by "}${p.path}: ${p.reason}`,
      actions: {
        "pipe-log-line": "if this is a log line, pass it on standard input",
        "pass-url-file": "specify the path of an existing file that contains the URL, not the URL itself",
        "pass-secret-file":
          "specify the path of an existing file that contains the secret, not the secret itself",
        "pass-settings-file": "specify the path of a configuration file, not a URL",
      },
    },
    "secret-open": {
      meaning: "A file that contains a password is readable by other users, so it is not used.",
      message: (p) =>
        `${p.path} contains a password and is readable by other users (mode ${p.mode}); it was not used`,
    },
    "not-collected": {
      meaning: "The file or endpoint is not in the output of `collect`.",
      message: (p) => `${p.path} is not in the output of perennial collect`,
      actions: {
        "collected-files": (p: { readonly known: readonly string[] }) =>
          `the collected files are: ${p.known.join(", ")}`,
        "collect-again":
          "to include other files, run perennial collect again on the node as root (without Node.js, use the script perennial-collect)",
      },
    },
    "no-password": {
      meaning: "Standard input was closed before a password was read.",
      message: () => "standard input ended before a password was read",
      actions: {
        "give-password":
          "type the password at a terminal, or write one line for --ask-pass and then one for --ask-become-pass to standard input",
      },
    },
    "input-packed": {
      meaning: "The input is in a format that must be unpacked or converted to text first.",
      message: (p) => `${p.path} is compressed (${p.form}), and Perennial supports only gzip`,
      actions: {
        "unpack-facts": "decompress the file first",
      },
    },
    "facts-damaged": {
      meaning: "The output of `collect` is incomplete, was modified, or has an unsupported version.",
      message: (p) =>
        `the output of perennial collect in ${p.path} is incomplete or corrupt: ${p.damages.map(factsDamage).join("; ")}`,
      actions: {
        "copy-section-again":
          "copy the damaged section of the collected output again, from its @N line to its @N end line, and paste it anywhere before the file's last line; the complete section overrides the damaged one",
        "collect-to-file": "or save the output to a file on the node, and transfer that file",
      },
    },
    refused: {
      meaning:
        "The command was refused and changed nothing. The [refusal codes](#refusal-codes) give the reasons.",
      message: (p) =>
        `the plan was refused${p.refusals.length === 1 ? "" : ` for ${p.refusals.length} reasons`}; nothing was changed`,
      actions: {
        "renew-others": "fix the problems above, or renew only the unaffected certificates by name",
      },
    },
    "out-failed": {
      meaning: "The output file could not be written.",
      message: (p) => `failed to write ${p.path}: ${p.cause}`,
      actions: {
        "check-output-directory":
          "specify another output file with --out, or check the output directory; nothing else was changed",
      },
    },
    "output-lost": {
      meaning: "Writing to standard output failed.",
      message: (p) =>
        `failed to write the complete result to standard output: ${p.cause}; ${outputWork[p.work]}`,
      actions: {
        "report-run": "print the report of the run",
        "find-full-disk":
          "write the output to another location or to the terminal; to see which disk is full",
      },
    },
    "confirmation-needed": {
      meaning: "The command needs confirmation, but there is no terminal to prompt on.",
      message: (p) => `${p.command} requires confirmation, but no terminal is available`,
      actions: {
        warning: (p: Texts<"text">) => p.text,
        preview: "preview the changes",
        "read-output": "read the output above",
        confirm: "to confirm without a prompt",
      },
    },
    declined: {
      meaning: "The operator did not confirm, so nothing was changed.",
      message: (p) =>
        `${p.isPassword === true ? "no password was entered" : `${p.command} was not confirmed`}; nothing was changed`,
      actions: {
        "repeat-with-password": "to continue, repeat the command and enter the password",
        "repeat-to-confirm": (p: Texts<"word">) =>
          `only the word ${p.word} confirms the operation; repeat the command when ready`,
        "begin-with-init": "to renew all control-plane nodes together, use a cluster file",
      },
    },
    internal: {
      meaning: "An unexpected internal error occurred.",
      message: (p) => `internal error: ${p.reason}`,
      actions: {
        "report-bug": "this is a bug in Perennial; when you report it, include the output of this command",
      },
    },
    "file-exists": {
      meaning: "The output file already exists and is not overwritten.",
      message: (p) => `${p.path} already exists and was not overwritten`,
      actions: {
        "write-other-file": "it may describe another cluster, so write a new file",
        "use-existing-file":
          "write the cluster file to another path with --out FILE, or use the existing cluster file",
      },
    },
  },
} satisfies TopicWords;
