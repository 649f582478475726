// English: the command line.
import { formatDate } from "../../time.ts";
import { accessEn } from "../access/en.ts";
import { cliHelpEn } from "../help/en.ts";
import { cliLabEn } from "../lab/en.ts";
import type { Texts } from "../types.ts";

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
    missingArgument: (name: string) => `missing argument ${name.toUpperCase()}`,
    optionMissingArgument: (name: string) => `option ${name} needs a value`,
    optionMissing: (name: string) => `missing required option ${name}`,
    commandMissing: (command: string, known: readonly string[]) =>
      `${command} requires a subcommand: ${known.join(", ")}`,
    excessArguments: () => "too many arguments",
    notAllowed: (value: string, option: string, allowed: string) =>
      `invalid value ${value} for ${option}; allowed values: ${allowed}`,
    invalidArgument: (name: string) => `invalid value ${name}`,
    notOfCluster: (command: string) => `${command} works on a single node and does not accept a cluster file`,
    rootOfCluster:
      "--root cannot be used with -f: remove --root, and set root: DIR (or local: true, ssh: HOST) for each node in the cluster file",
    passwordsNeedFile: "--ask-pass and --ask-become-pass require -f: the local node needs no password",
    serverNameWithoutListener: "--server-name requires a HOST:PORT argument",
    needsFile: (option: string) =>
      `${option} requires a cluster file: add -f FILE (perennial init generates one), or remove ${option} to work on this node only`,
    scriptOfCluster:
      "--script cannot be used with -f, because a script cannot check etcd's quorum before it stops a member: run perennial plan --script on each node, in the order that plan -f --runbook shows",
    needsApiProfile: (ids: readonly string[]) =>
      `perennial job requires a control plane whose certificates are in Secrets: specify --profile ${ids.join(" or ")}`,
    jobNeedsBuiltinProfile: (ids: readonly string[]) =>
      `perennial job cannot use a profile file, because the file is not available in the Job's pod: use --profile ${ids.join(" or ")} with --set, or run renew from this machine`,
    needsRun: "--wait requires --run",
    excludes: (a: string, b: string) => `${a} and ${b} are mutually exclusive`,
    other: (text: string) => text,
    didYouMean: (name: string) => ` - did you mean ${name}?`,
  },
  ask: {
    passwords: {
      ssh: "SSH password: ",
      sudo: (hasLogin: boolean): string =>
        hasLogin ? "sudo password (leave empty to use the SSH password): " : "sudo password: ",
      sudoOnNodes: "sudo password for the remote nodes: ",
    },
    hostKeys: {
      heading: "These SSH host keys are unknown:",
      compare: "Compare them with the output of ssh-keygen -lf /etc/ssh/ssh_host_TYPE_key.pub on each host.",
      question: "Trust these keys and add them to known_hosts? Only 'yes' will be accepted: ",
    },
    apply: "Run this plan? Only 'yes' will be accepted to continue: ",
    clock: (at: number) =>
      `The time on this machine is ${formatDate(at)}. Is that correct? Only 'yes' will be accepted: `,
    derivedSans:
      "No old certificate was found. Compare these values with the other nodes and the load balancer:",
    areNamesRight: "Are the subject and SANs correct and complete? Only 'yes' will be accepted: ",
    derivedSubject: "No old certificate was found. These values were derived from this cluster's files:",
    isSubjectRight: "Are these values correct? Only 'yes' will be accepted: ",
    close: (run: string) =>
      `Close run ${run}? Files and processes stay as they are, and the run cannot be resumed or rolled back afterwards. Only 'yes' will be accepted to continue: `,
    prune: (count: number) =>
      `${count === 1 ? "This run and its backup" : "These runs and their backups"} will be deleted. Rollback will no longer be possible. Only 'yes' will be accepted to continue: `,
    rollback: (run: string) =>
      `Roll back all changes made by run ${run}? Only 'yes' will be accepted to continue: `,
  },
  nothingButApi:
    "This run changes nothing, but the certificates listed above, which are stored in Kubernetes API objects, need attention.",
  nothingToDo: "Nothing is due for renewal. No file was changed.",
  nothingChanged: "Nothing was changed.",
  nothingPossible: (count: number) =>
    `Nothing was changed, but ${count === 1 ? "1 certificate was skipped and still needs" : `${count} certificates were skipped and still need`} attention.`,
  nothingUnderAuthority:
    "Nothing was changed. The certificates are not due for renewal, but their CA has expired.",
  authorityDue: (names: readonly string[], hasEnded: boolean) =>
    hasEnded
      ? `the CA has expired: ${names.join(", ")}; all certificates that it signed are rejected`
      : `the CA expires soon: ${names.join(", ")}; all certificates that it signed will be rejected after it expires`,
  leftOut: (slot: string, reason: string) => `skipped, not renewed: ${slot}: ${reason}`,
  leftOutUnread: (count: number) =>
    `skipped, not renewed: ${count} ${count === 1 ? "certificate" : "certificates"} whose files are unreadable: run as root (sudo)`,
  askOutside: (command: string, then: string) =>
    `have the external CA sign these certificates: ${command}, then ${then} (docs/guides/external-ca.md)`,
  askedAlready: (command: string) =>
    `the CSRs for these certificates already exist; after the CSRs are signed: ${command}`,
  requests: {
    heading: (count: number, folder: string) =>
      `${count} ${count === 1 ? "CSR" : "CSRs"} in ${folder}. No file in use was changed.`,
    columns: ["CSR", "CA", "KEY", ""],
    key: {
      new: "new key",
      reused: "unchanged",
      replaced:
        "replaces an earlier CSR; a certificate signed for the earlier CSR can no longer be installed",
      kept: "existing key",
    },
    none: (renew: string) =>
      `No CSR was created: no certificate that is due for renewal needs an external CA. To renew with the local CA: ${renew}`,
    next: (command: string) =>
      `Have the CA sign each CSR without changing its names or key usages, then run: ${command}`,
    keys: (folder: string) => `The private keys are stored in ${folder} and never leave this node.`,
    keysOnNodes: "Each private key is stored on the node that will use it, in /var/lib/perennial/pending.",
  },
  answersLeft:
    "some signed certificates were not installed or some CSRs are still pending; see the notes above",
  signedMissing: "No certificate in the directory matches a pending CSR. No file was changed.",
  signedNothing: "All certificates in the directory are already installed. No file was changed.",
  leftOutHint: (command: string, next: string) =>
    `${command} shows how to fix each skipped certificate; after the fixes, ${next}`,
  leftOutAgain: "repeat this command",
  leftOutRenew: (command: string) => `renew the remaining certificates: ${command}`,
  leftOutPlan: (command: string) => `create a new plan: ${command}`,
  scriptEmpty: (command: string) => `The script renews no certificate. To see why: ${command}`,
  scriptSaved: (path: string, { check, apply }: Texts<"check" | "apply">) =>
    `Script saved to ${path}; on the node, run ${check}, then ${apply}`,
  /** `nodes` includes the nodes that could not be reached. */
  bundled: (path: string, nodes: number, extract: string) =>
    `${path} contains the data collected from ${nodes} ${nodes === 1 ? "node" : "nodes"} and the output of check, verify, plan and runs. It includes names, addresses and certificates, but no private keys or passwords. To review it: ${extract}\n`,
  planSaved: (path: string, digest: string) => `Plan saved to ${path}, digest ${digest}`,
  reportSaved: (path: string) => `Report saved to ${path}`,
  applySaved: (command: string) => `To apply it: ${command}`,
  done: (
    { issued, files }: { readonly issued: number; readonly files: number },
    run: string,
    { isLive, isCluster }: { readonly isLive: boolean; readonly isCluster: boolean },
  ) => {
    const running = isCluster ? "on the running nodes" : "on the running node";
    const where = `verified ${isLive ? running : "on disk"} by run ${run}`;
    if (issued > 0)
      return `Done: ${issued} ${issued === 1 ? "certificate" : "certificates"} renewed and ${where}.`;
    if (files > 0) return `Done: ${files} ${files === 1 ? "file" : "files"} updated and ${where}.`;
    return isLive ? `Done: no file needed to change; ${where}.` : `Done: 0 files updated and ${where}.`;
  },
  unverifiedProcesses: (names: string) => `Not verified, because no health check applies: ${names}.`,
  unverifiedWrite:
    "Writes to the API were not verified, because no node has both a working API server and a usable admin kubeconfig.",
  stopping: (signal: string) =>
    `${signal}: stopping at the next safe point. A second signal exits immediately; use resume or rollback afterwards`,
  planRoot: (root: string) =>
    `applying the plan to ${root}, the root directory for which the plan was created`,
  access: accessEn,
  suggestTimer: "To renew automatically before the next expiry, install the timer: see docs/guides/renew.md",
  awaitingRun: (host: string, pid: number) => `waiting for the run on ${host} (PID ${pid}) to finish`,
  undoWith: (command: string, wasExpired: boolean) =>
    `To roll back${wasExpired ? " (restores the expired certificates)" : ""}: ${command}`,
  restart: (names: string) => `These processes use the old certificates until they are restarted: ${names}`,
  skipped: (nodes: string, renew: string) =>
    `Unreachable and not renewed: ${nodes}. When these nodes are reachable, run: ${renew}`,
  /** `restarted` is null if only files were restored. `verify` is null if the running processes were already checked. */
  rolledBack: (run: string, restarted: readonly string[] | null, verify: string | null) =>
    restarted === null
      ? `Run ${run} was rolled back. All files were restored. Any process restarted since the run uses the new certificates until it is restarted again.`
      : [
          `Run ${run} was rolled back. All files were restored.`,
          ...(restarted.length === 0
            ? []
            : [`Restarted with the old certificates: ${restarted.join(", ")}.`]),
          ...(verify === null ? [] : [`To check the health of the processes: ${verify}`]),
        ].join(" "),
  failedRolledBack: "All files were restored.",
  failedAbandoned: "No file in use was changed.",
  failedInterrupted: (run: string) => `Run ${run} was interrupted.`,
  notTakenBack: (why: string) => `Failed to roll back: ${why}`,
  resumeWith: (command: string) => `To resume: ${command}`,
  leftAlone: (path: string) => `not restored, because it was modified after the run: ${path}`,
  noRuns: "No runs on this node.",
  noRunsOfCluster: "No runs for this cluster were started from this machine.",
  nothingToResume: "There is no interrupted run to resume.",
  closeWith: (command: string) =>
    `to keep the changes that were made outside Perennial and mark the run as closed: ${command}`,
  closed: (run: string, renew: string) =>
    `Run ${run} is closed, and its backup is kept. To plan and run the remaining work: ${renew}`,
  closedWithout: (nodes: readonly string[], resume: string) =>
    `Temporary files of the run, including private keys, may remain on ${nodes.join(", ")}. When a node is reachable again, remove them with: ${resume}`,
  keptRuns: (keep: number, age: string) =>
    `open runs, the newest ${keep} and those younger than ${age} are kept; to delete more, lower --keep and --older-than`,
  pruned: (count: number) => `${count} ${count === 1 ? "run" : "runs"} deleted.`,
  warning: (text: string) => `warning: ${text}\n`,
  kubeconfigWarnings: {
    "repeated-key": (path: string, line: number) =>
      `${path}, line ${line}: a key is repeated, and only its last value is used, as in kubectl; remove the other one`,
    "extra-document": (path: string, line: number) =>
      `${path}, line ${line}: only the first YAML document is used, as in kubectl; move the others to separate files and list them in KUBECONFIG`,
  },
  minutesNotMonths: (flag: string, value: string, months: string) =>
    `${flag} ${value} is in minutes, not months. For months, write ${months}; for minutes, write 0h${value}`,
  /** A short description of each profile. */
  profiles: {
    kubeadm: "control planes created by kubeadm",
    tkestack: "global and standalone clusters of TKEStack 1.2.5 or later",
  } as Readonly<Record<string, string>>,
  profileOwned: ": checked only; renew with its own tools",
  profileOk: (id: string) => `profile ${id}: no problems found`,
  /** A getter, so that the `check` bundle can load these messages lazily, as in en.ts. */
  get lab() {
    return cliLabEn;
  },
  job: {
    /** Comments above the manifests. */
    head: ({ job, image, again }: JobWords): readonly string[] => [
      `Job ${job} renews the certificates that are due as soon as you apply this file: kubectl apply -f FILE. The nodes need the image ${image}.`,
      `Applying the file again changes nothing. To renew again: ${again}`,
    ],
    written: (folder: string, apply: string) => `Wrote ${folder}. To start the renewal: ${apply}`,
    begun: (job: string, follow: string) => `Job ${job} was created. To follow its log: ${follow}`,
    complete: (job: string) => `Job ${job} is complete.`,
    failed: (job: string, reason: string) => `Job ${job} failed (${reason})`,
    failedHint: (look: string) => `see the log above for the cause; to list the Job's pods: ${look}`,
    goesOn: (job: string, follow: string) =>
      `Job ${job} is still running in the cluster. To follow its log: ${follow}`,
  },
  clusters: { heading: (file: string) => `CLUSTER FILE ${file}` },
  init: {
    head: [
      "The cluster's nodes and how to connect to them, as discovered from this machine (docs/reference/cluster-file.md).",
      "Review this file and add any missing nodes. perennial -f FILE works on every node listed here.",
    ],
    ssh: [
      "Perennial uses the system's ssh command to connect to each node that has no local: or root: field. To configure SSH for all nodes:",
      "ssh: {user: root, port: 22, identityFile: ~/.ssh/id_ed25519, jump: bastion, sudo: false}",
    ],
    server: (url: string, source: string) =>
      `API server address ${url} (from ${source}): either a load balancer or one of the nodes below`,
    own: "the node where perennial init ran",
    ownRoles: "detected from its manifests",
    otherRoles: "assumed",
    local: "this machine",
    sshByName: "SSH did not respond at the nodes' addresses",
    sources: {
      file: (field: string, path: string) => `${field} in ${path}`,
      memberList: "etcd's member list",
      etcdData: (path: string) => `etcd's database ${path}`,
      api: "the API server's node list",
      default: "default value",
    },
    noMemberList: (why: "files-only" | "no-etcd" | { readonly reason: string }) =>
      why === "no-etcd"
        ? "This node runs no etcd member, so etcd could not be queried for the other nodes."
        : `${why === "files-only" ? "etcd's member list was not queried (files only)" : `Failed to query etcd's member list (${why.reason})`}. Members that joined the cluster after this node may be missing from this file.`,
    noNodeList:
      "The node list could not be read from the API server. Add any workers to the cluster file with roles: [worker].",
    written: (path: string, nodes: string) => `Wrote ${path} (nodes: ${nodes}).`,
    asInvokingUser: "under sudo, run ssh as the user who typed sudo",
    loggedIn: (count: number, total: number) =>
      `SSH login and root access work on ${count} of ${total} remote ${total === 1 ? "node" : "nodes"}.`,
    noLogin: (command: string) =>
      `The login failed on every remote node. For another login, add --ssh-user, --ssh-key, --ssh-port or --ssh-jump to: ${command}`,
    otherNetwork: (path: string, command: string) =>
      `If SSH listens on other addresses, add ssh: {host: ADDRESS} to each remote node in ${path}, and run this instead of the next step: ${command}`,
    retry: (command: string) => `Next, fill in the SSH login of the nodes: ${command}`,
    unnamedMembers: (command: string) =>
      `etcd has other members, but the names of their nodes could not be read. Specify them, and any workers with --worker: ${command}`,
    alone: (command: string) =>
      `No other node was found in this node's files. If the cluster has other nodes, specify them: ${command}`,
    next: (command: string, isComplete: boolean) =>
      `Next${isComplete ? "" : ", if these are all the control-plane nodes"}: ${command}`,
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
    others: (count: number) => `${count} other ${count === 1 ? "problem needs" : "problems need"} attention`,
    matters: (count: number) => `${count} ${count === 1 ? "problem needs" : "problems need"} attention`,
    well: "The checked certificates are healthy",
    worker:
      "This is a worker node. The control plane's certificates were not checked, and its CA keys are not on this node.",
    otherNodes: (commands: string) => `Only this node was checked. For all nodes: ${commands}`,
    notVerified: (command: string) =>
      `Running processes and Kubernetes objects were not checked. To check them: ${command}`,
    notVerifiedCopy: (command: string) =>
      `Running processes and Kubernetes objects were not checked. On the running node: ${command}`,
    look: (command: string) => `Details: ${command}`,
  },
};
