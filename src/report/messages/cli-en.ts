// English: the command line's prompts, summaries and help.
import type { Texts } from "./types.ts";
import { cliHelpEn } from "./cli-help-en.ts";
import { cliLabEn } from "./cli-lab-en.ts";
import { formatDate } from "../time.ts";

/** The values in the comments of a Job manifest. Commands are complete and ready to type. */
interface JobWords {
  readonly job: string;
  readonly image: string;
  readonly again: string;
}

export const cliEn = {
  ...cliHelpEn,
  usage: {
    unknownOption: (name: string) => `unknown option ${name}`,
    unknownCommand: (name: string) => `unknown command ${name}`,
    missingArgument: (name: string) => `argument ${name.toUpperCase()} is missing`,
    optionMissingArgument: (name: string) => `option ${name} needs a value`,
    optionMissing: (name: string) => `option ${name} is missing`,
    commandMissing: (command: string, known: readonly string[]) =>
      `${command} needs one of: ${known.join(", ")}`,
    excessArguments: () => "too many arguments",
    notAllowed: (value: string, option: string, allowed: string) =>
      `${value} is not a value of ${option}: ${allowed}`,
    invalidArgument: (name: string) => `${name} is not one of the values it can have`,
    notOfCluster: (command: string) => `${command} works on one node and takes no cluster file`,
    rootOfCluster:
      "--root is the place of one node, and with -f each node's place stands in the cluster file: write root: DIR (or local: true, ssh: HOST) there, or leave --root out",
    passwordsNeedFile: "--ask-pass and --ask-become-pass are for the nodes of -f: this node needs neither",
    serverNameWithoutListener: "--server-name is for HOST:PORT, and none is given",
    needsFile: (option: string) =>
      `${option} is for the nodes of a cluster together: name them with -f FILE (perennial init writes one), or leave ${option} out to work on this node alone`,
    scriptOfCluster:
      "--script is for one node: a script cannot ask the other members of etcd before it stops one; plan -f --runbook says the order, and perennial plan --script on each node makes its part",
    needsApiProfile: (ids: readonly string[]) =>
      `job is for control planes in a cluster's Secrets: name one with --profile ${ids.join(" or ")}`,
    jobNeedsBuiltinProfile: (ids: readonly string[]) =>
      `job cannot use a profile file, because the pod does not have it: use --profile ${ids.join(" or ")} with --set, or run renew from this machine`,
    needsRun: "--wait follows the Job that --run creates: give both",
    excludes: (a: string, b: string) => `${a} and ${b} exclude each other`,
    other: (text: string) => text,
    didYouMean: (name: string) => ` - did you mean ${name}?`,
  },
  ask: {
    passwords: {
      ssh: "SSH password: ",
      sudo: (hasLogin: boolean): string =>
        hasLogin ? "sudo password (empty: the SSH password): " : "sudo password: ",
    },
    apply: "Run this plan? Only 'yes' will be accepted to go on: ",
    clock: (at: number) =>
      `The clock of this machine says ${formatDate(at)}. Is that right? Only 'yes' will be accepted: `,
    reconstructed: (names: string) =>
      `No old certificate was found for ${names}; the names were put together from this cluster's files.`,
    areNamesRight: "Are they right and complete? Only 'yes' will be accepted: ",
    close: (run: string) =>
      `Close run ${run}? Files and processes stay as they are, and it cannot be resumed or rolled back afterwards. Only 'yes' will be accepted to go on: `,
    prune: (count: number) =>
      `${count === 1 ? "This run is" : "These runs are"} forgotten, and with ${count === 1 ? "it" : "them"} what was there before: no rollback any more. Only 'yes' will be accepted to go on: `,
    rollback: (run: string) =>
      `This puts back everything run ${run} changed. Only 'yes' will be accepted to go on: `,
  },
  nothingButApi:
    "This run changes nothing, but the certificates in the API that are listed above need attention.",
  nothingToDo: "Nothing is due: no file was changed.",
  nothingChanged: "Nothing was changed.",
  nothingPossible: (count: number) =>
    `Nothing was changed, and not because all is well: ${count === 1 ? "1 certificate was" : `${count} certificates were`} left out.`,
  nothingUnderAuthority: "Nothing was changed: certificates are in order, and their CA is not.",
  authorityDue: (names: readonly string[], hasEnded: boolean) =>
    hasEnded
      ? `the CA has ended: ${names.join(", ")}; nothing that it signed is accepted`
      : `the CA ends soon: ${names.join(", ")}; everything that it signed ends with it`,
  leftOut: (slot: string, reason: string) => `left out, not renewed: ${slot}: ${reason}`,
  leftOutUnread: (count: number) =>
    `left out, not renewed: ${count} ${count === 1 ? "certificate" : "certificates"} whose files are unreadable: run as root (sudo)`,
  askOutside: (command: string, then: string) =>
    `have them signed where the CA's key is kept: ${command}, then ${then} (docs/guides/external-ca.md)`,
  askedAlready: (command: string) => `requests for them were made; once they are signed: ${command}`,
  requests: {
    heading: (count: number, folder: string) =>
      `${count} ${count === 1 ? "request" : "requests"} in ${folder}; no live file was changed.`,
    columns: ["REQUEST", "CA", "KEY", ""],
    key: {
      new: "new key",
      reused: "as before",
      replaced: "replaces an earlier request, whose answer can no longer be installed",
      kept: "present key",
    },
    none: (renew: string) =>
      `No request was made: nothing that is due has to be signed elsewhere. What is due is signed here: ${renew}`,
    next: (command: string) =>
      `Have the CA sign each file with its names and usages as they are, then: ${command}`,
    keys: (folder: string) => `The keys wait in ${folder} and never leave this node.`,
    keysOnNodes: "Each key waits on the node that will use it, in /var/lib/perennial/pending.",
  },
  answersLeft: "not every answer or request is settled, see the notes above",
  signedMissing: "No answer to a waiting request was found in the folder: no file was changed.",
  signedNothing: "Every certificate in the folder is in place already: no file was changed.",
  leftOutHint: (command: string, next: string) => `${command} says what to do for each; then ${next}`,
  leftOutAgain: "repeat this command",
  leftOutRenew: (command: string) => `renew the remaining certificates: ${command}`,
  leftOutPlan: (command: string) => `make a new plan: ${command}`,
  scriptSaved: (path: string, { check, apply }: Texts<"check" | "apply">) =>
    `Script saved to ${path}; on the node: ${check}, then ${apply}`,
  /** `nodes` includes the nodes that could not be reached. */
  bundled: (path: string, nodes: number, extract: string) =>
    `${path} holds the facts of ${nodes} ${nodes === 1 ? "node" : "nodes"} and what check, verify, plan and runs say: names, addresses and certificates, no private key and no password. To look at it first: ${extract}\n`,
  planSaved: (path: string, digest: string) => `Plan saved to ${path}, digest ${digest}`,
  reportSaved: (path: string) => `Report saved to ${path}`,
  applySaved: (command: string) => `To do it: ${command}`,
  done: (
    { issued, files }: { readonly issued: number; readonly files: number },
    run: string,
    { isLive, isCluster }: { readonly isLive: boolean; readonly isCluster: boolean },
  ) => {
    const running = isCluster ? "on the running nodes" : "on the running node";
    const where = `proved ${isLive ? running : "on disk"} by run ${run}`;
    if (issued > 0)
      return `Done: ${issued} ${issued === 1 ? "certificate" : "certificates"} renewed and ${where}.`;
    if (files > 0) return `Done: ${files} ${files === 1 ? "file" : "files"} brought up to date and ${where}.`;
    return isLive
      ? `Done: no file had to change; ${where}.`
      : `Done: 0 files brought up to date and ${where}.`;
  },
  stopping: (signal: string) =>
    `${signal}: stopping at the next safe point, then saying how to go on; a second one ends at once, and resume or rollback puts it right`,
  planRoot: (root: string) => `the plan was made for the root ${root}, and is applied there`,
  undoWith: (command: string, wasExpired: boolean) =>
    `To undo${wasExpired ? " (puts the expired certificates back)" : ""}: ${command}`,
  restart: (names: string) =>
    `These still hold the old certificates in memory until they are restarted: ${names}`,
  skipped: (nodes: string, renew: string) =>
    `Not reached and not renewed: ${nodes}. Once they can be reached: ${renew}`,
  /** `restarted` is null if only files were restored. `verify` is null if the running processes were already checked. */
  rolledBack: (run: string, restarted: readonly string[] | null, verify: string | null) =>
    restarted === null
      ? `Run ${run} is undone: every file is as it was before it. What was restarted since holds its certificates in memory until it is restarted again.`
      : [
          `Run ${run} is undone: every file is as it was before it.`,
          ...(restarted.length === 0
            ? []
            : [`Restarted once more, with the old certificates: ${restarted.join(", ")}.`]),
          ...(verify === null ? [] : [`Whether all is well with them: ${verify}`]),
        ].join(" "),
  failedRolledBack: "Every file is as it was before.",
  failedAbandoned: "No live file was changed.",
  failedInterrupted: (run: string) => `Run ${run} stopped midway.`,
  notTakenBack: (why: string) => `It could not be taken back: ${why}`,
  resumeWith: (command: string) => `To go on: ${command}`,
  leftAlone: (path: string) => `changed by others since, left alone: ${path}`,
  noRuns: "No runs on this node.",
  noRunsOfCluster: "No runs over the nodes of this cluster were begun here.",
  nothingToResume: "No run is unfinished: nothing to do.",
  closeWith: (command: string) =>
    `to keep what the others wrote, and end the run where it stands: ${command}`,
  closed: (run: string, renew: string) =>
    `Run ${run} is closed, and its backup is kept. What is left to do is planned anew: ${renew}`,
  closedWithout: (nodes: readonly string[], resume: string) =>
    `Staged files, keys among them, may be left on ${nodes.join(", ")}. When such a node answers again, this tells it of the end: ${resume}`,
  pruned: (count: number) => `${count} ${count === 1 ? "run" : "runs"} forgotten.`,
  /** A short description of each profile. */
  profiles: {
    kubeadm: "control planes that kubeadm has made",
    tkestack: "global and standalone clusters of TKEStack, from 1.2.5 on",
  } as Readonly<Record<string, string>>,
  profileOwned: ": listed, never written; renewed in its own way",
  profileOk: (id: string) => `profile ${id}: no fault found`,
  /** A getter, so that the `check` bundle can load these messages lazily, as in en.ts. */
  get lab() {
    return cliLabEn;
  },
  job: {
    /** Comments above the manifests. */
    head: ({ job, image, again }: JobWords): readonly string[] => [
      `Job ${job} renews what is due as soon as this is applied: kubectl apply -f FILE. The nodes need the image ${image}.`,
      `Applied again, it changes nothing. To renew once more: ${again}`,
    ],
    written: (folder: string, apply: string) => `Written: ${folder}. To begin: ${apply}`,
    begun: (job: string, follow: string) => `Job ${job} was created. Its log: ${follow}`,
    complete: (job: string) => `Job ${job} is complete.`,
    failed: (job: string, reason: string) => `Job ${job} has failed (${reason})`,
    failedHint: (look: string) => `its log above says why; its pods: ${look}`,
    goesOn: (job: string, follow: string) => `Job ${job} goes on in the cluster. Its log: ${follow}`,
  },
  clusters: { heading: (file: string) => `CLUSTER FILE ${file}` },
  init: {
    head: [
      "The nodes of a cluster and the way to each, as far as this machine knows (docs/reference/cluster-file.md).",
      "Correct it and add what is missing: perennial -f FILE works on every node that stands here.",
    ],
    ssh: [
      "Nodes without local: or root: are reached with the system's ssh at their address. For all of them:",
      "ssh: {user: root, port: 22, identityFile: ~/.ssh/id_ed25519, jump: bastion, sudo: false}",
    ],
    server: (url: string, source: string) =>
      `API at ${url} (${source}): a load balancer, or one of the nodes below`,
    own: "the node this was written on",
    ownRoles: "by its manifests",
    otherRoles: "assumed",
    local: "this machine",
    sources: {
      file: (field: string, path: string) => `${field} in ${path}`,
      memberList: "etcd's member list",
      etcdData: (path: string) => `etcd's database ${path}`,
      api: "the API server's list of nodes",
      default: "nothing says it",
    },
    noMemberList: (why: "files-only" | "no-etcd" | { readonly reason: string }) =>
      why === "no-etcd"
        ? "No etcd member here: the other nodes could not be asked for."
        : `etcd's member list was not asked ${why === "files-only" ? "(files only)" : `successfully (${why.reason})`}: members that joined later are missing.`,
    noNodeList: "The list of nodes could not be read: add any workers with roles: [worker].",
    written: (path: string, nodes: string) => `Written: ${path} (nodes: ${nodes}).`,
    alone: (command: string) => `No file here names another node. If there are others, name each: ${command}`,
    next: (command: string, isComplete: boolean) =>
      `Next${isComplete ? "" : ", if these are all the masters"}: ${command}`,
  },
  bare: {
    head: (states: readonly string[], nodes: readonly string[]) =>
      `${states.join("; ")} (${nodes.join(", ")})`,
    dead: (count: number) =>
      `${count} ${count === 1 ? "certificate is" : "certificates are"} expired or unusable`,
    dying: (count: number) => `${count} more ${count === 1 ? "needs" : "need"} attention`,
    warned: (count: number) =>
      `${count} ${count === 1 ? "certificate needs" : "certificates need"} attention`,
    unread: (count: number) =>
      `${count} ${count === 1 ? "file is" : "files are"} unreadable: run as root (sudo)`,
    others: (count: number) => `${count} other ${count === 1 ? "matter needs" : "matters need"} attention`,
    matters: (count: number) => `${count} ${count === 1 ? "matter needs" : "matters need"} attention`,
    well: "All certificates are well",
    worker:
      "This is a worker node. The control plane's certificates were not checked, and its CA keys are not here.",
    otherNodes: (commands: string) => `Only this node was checked. For all nodes: ${commands}`,
    notVerified: (command: string) =>
      `Running processes and copies in the API were not checked. To check them: ${command}`,
    notVerifiedCopy: (command: string) =>
      `Running processes and copies in the API were not checked. On the running node: ${command}`,
    look: (command: string) => `Details: ${command}`,
  },
};
