// English: the actions for errors. A command follows its text after a colon.
import type { Texts } from "../types.ts";

export const errorActions = {
  "open-tunnel": "from another machine, open a tunnel, then browse to http://localhost:9793",
  "sign-in":
    "sign in on the page; a script sends user and password with HTTP basic authentication (curl --user NAME)",
  "check-users": "the users are listed in the web config file under basic_auth_users",
  "request-role": (p: Texts<"role">) =>
    `ask a user with that role, or set NAME: ${p.role} under perennial_roles in the web config file`,
  "send-csrf-token":
    "reload the page and try again; a script must send the csrf value from GET /api/session in the X-CSRF-Token header",
  "retry-later": (p: Texts<"seconds">) => `try again in ${p.seconds} s`,
  "localhost-only": "without users, the daemon serves localhost only",
  "read-api-page": "nothing was changed; docs/daemon/http-api.md describes each request",
  "reload-removed": "it may have been removed since the page was loaded: reload it",
  "reopen-plans": "open the list of plans again; nothing was changed",
  "use-plan-id":
    "open the plan from the page of its cluster, or take its id from GET /api/plans; nothing was changed",
  "renew-anyway": "the cluster page shows the expiry dates; to renew anyway",
  "allow-outage": "select the checkbox on the page, or choose a time at which the API is not needed",
  "choose-start": "reload the page and choose one of the start times that it shows",
  "open-run-page": "its page shows the result, and how to roll it back",
  "reload-last-run": "reload the page: it shows how the last run ended",
  "await-run": "wait until it finishes, or stop it on its page",
  "correct-web-config":
    "docs/daemon/authentication.md describes every key; a running daemon keeps its current users and certificate",
  "correct-settings":
    "docs/daemon/notifications.md describes every key; a running daemon keeps its current settings",
  "compare-public-keys": "the two lines of output must be identical",
  "listen-locally": "for local access only, add --listen 127.0.0.1:9793",
  "add-web-config":
    "for other users, add --web-config FILE with tls_server_config and basic_auth_users (docs/daemon/authentication.md)",
  "restart-daemon": "restart the daemon; runs continue meanwhile",
  "run-in-terminal": "for details, run it in a terminal",
  "rename-cluster": (p: Texts<"path">) =>
    `set a different value for name: in ${p.path}; the daemon reloads it within seconds`,
  "check-state-directory": "check the directory and its disk",
  "stop-other-daemon": "stop that daemon first, or specify another directory with --state-dir",
  "find-port-user": "see which program uses that port",
  "listen-elsewhere": "specify another address with --listen",
  "show-fingerprints": (p: Texts<"host">) => `on the console of ${p.host}, check whether this is its key`,
  "accept-host-key": "only if the key matches, connect and answer yes",
  "connect-by-hand": "try the same connection manually",
  "reinstalled-or-attacked": "the host was reinstalled, or this is a man-in-the-middle attack",
  "forget-host-key": "only if the key matches, remove the old key",
  "accepted-methods": (p: { readonly methods: readonly string[] }) =>
    `the server accepts: ${p.methods.join(", ")}`,
  "list-agent-keys":
    "the user and key of a host are set in ~/.ssh/config or cluster.yaml; to list the keys of the agent",
  "ask-ssh-password": (p: Texts<"option">) =>
    `or use a password: ${p.option} (-k) prompts once for all nodes`,
  "host-requirements": "the host needs only POSIX sh and coreutils (or busybox)",
  "renew-mounted": "without them, mount or copy its files here, with their owners and modes",
  "ask-sudo-password": (p: Texts<"option">) =>
    `provide a password: ${p.option} (-K) prompts once for all nodes`,
  "disable-requiretty": "add Defaults:USER !requiretty to its /etc/sudoers, where USER is the login user",
  "list-sudo-rights": "list the sudo permissions of this user",
  "outcome-unknown":
    "it is unknown whether the last command finished; a repeated step checks the current state first",
  "work-on-context":
    "to work on the cluster of that context, run this command on one of its control-plane nodes, or pass its cluster file with -f FILE",
  "work-on-nodes": "to work on the nodes that were read, omit --kubeconfig and --context",
  "inspect-damage": "restore the file from a backup; to list its blocks and locate the error",
  "list-profiles": "see the available profiles",
  "correct-or-restore": "correct the file, or restore it from a backup",
  "no-contexts": "it has no contexts at all: use another file",
  "choose-context": (p: Texts<"contexts">) => `set current-context, or --context, to one of: ${p.contexts}`,
  "add-cluster": "correct the name, or add the cluster",
  "add-user": "correct the name, or add the user",
  "set-server": "set the address of the API server: https://HOST:6443",
  "correct-path": "correct the path, or run as a user who may read the file",
  "use-http-proxy": "only proxies with an http:// address are supported",
  "use-credential-plugin": "use the provider's credential plugin (exec), or a certificate or token",
  "use-plugin-version": "client.authentication.k8s.io/v1 and v1beta1 are supported",
  "use-static-credentials": "use a user with a certificate or token",
  "run-plugin": "run the plugin manually, or kubectl with the same kubeconfig, and read its output",
  "show-help": "",
  "verify-with-probe": "if the processes run on this machine",
  "check-files-only": "to check only the files",
  "return-lab-keys": "put the keys back while this command runs, then remove them again",
  "known-names": (p: { readonly known: readonly string[] }) => `valid names: ${p.known.join(", ")}`,
  "declare-in-profile":
    "a path must be the absolute path of a PEM certificate or a kubeconfig on the node; other layouts can be declared in a profile file, which you pass with --profile: see docs/distributions/writing-a-profile.md",
  "list-root": "check the path",
  "correct-reach": "check the node's connection settings in the cluster file, or root: for a local directory",
  "name-nodes":
    "run it on a control-plane node; or, on your own machine, specify the nodes to connect to over SSH",
  "name-root-or-profile":
    "for files in another directory, add --root DIR; for another distribution, add --profile with an ID from",
  "choose-other-context": "specify another context with --context NAME; to list them",
  "choose-place": "",
  "collected-files": (p: { readonly known: readonly string[] }) => `the facts contain: ${p.known.join(", ")}`,
  "collect-again":
    "to include other files, collect again on the node as root (perennial-collect does the same without Node.js)",
  "give-password":
    "type it at a terminal, or write to standard input one line for --ask-pass and one for --ask-become-pass, in this order",
  "unpack-facts": "unpack it first",
  "copy-section-again":
    "copy the damaged section again, from its @N line to its @N end line, and put it anywhere before the last line: a complete copy of a section replaces a damaged one",
  "collect-to-file": "or collect again into a file and copy that",
  "renew-others": "fix the problems above, or specify only the other certificates",
  "check-output-directory":
    "nothing else was changed; specify another file with --out, or check the directory",
  "report-run": "print the report of the run",
  "find-full-disk": "write the output to another location or to the terminal; to see which disk is full",
  warning: (p: Texts<"text">) => p.text,
  preview: "preview the changes",
  "read-output": "read the output above",
  confirm: "to confirm",
  "repeat-to-confirm": (p: Texts<"word">) =>
    `only the word ${p.word} confirms the operation; repeat the command when ready`,
  "show-repair": "show the command that copies the right files",
  "begin-with-init": "to renew all control-plane nodes together, begin with",
  "report-bug": "this is a bug in Perennial; please report it with the output of",
  "supported-keys": "kubeadm and Kubernetes use RSA-2048, RSA-3072, RSA-4096, ECDSA-P256 and ECDSA-P384",
  "see-refusal": "nothing was changed; to see the request and the reason for the refusal",
  "correct-value": "correct the value and repeat the command; --help lists the valid formats",
  "correct-yaml": "correct that line (spaces, not tabs; balanced quotes) or restore the file from a backup",
  "view-kubeconfig": "see how kubectl reads it",
  "rewrite-kubeconfig":
    "rewrite it as plain YAML, compare the two files, replace the old one, and repeat the command",
  "list-parameters": "check the values of --set; to list the parameters",
  "correct-profile":
    "correct the file (docs/distributions/writing-a-profile.md describes the keys), then check it",
  "restore-profile":
    "restore the file or correct its path; in a cluster file and in extends, a relative path starts at that file's directory",
  "export-admin-kubeconfig": "on a kubeadm control-plane node, as root",
  "read-cluster-file-page":
    "docs/reference/cluster-file.md describes every key; to write a file for this node's cluster",
  "run-on-that-node":
    "run Perennial on that node, or copy its files here and set root: DIR in the cluster file",
  "correct-node":
    "correct the name or the address of the node in the cluster file: names must match kubectl get nodes",
  "set-profile": "set profile: in the cluster file",
  "use-existing-file": "write another file with --out FILE, or continue with this one",
  "await-holder": (p: Texts<"holder">) => `wait for it, or ask ${p.holder}; to see the process`,
  "await-pod": "wait for it; to read its log",
  "delete-locking-pod": "if it hangs, delete the pod; its Job then starts another one, which resumes the run",
  "await-runbook": (p: Texts<"holder">) =>
    `wait until the last step of that runbook releases it, or ask ${p.holder}`,
  "break-runbook-lock": (p: Texts<"option">) =>
    `if that work has stopped, repeat the command with ${p.option}`,
  "break-dead-lock": (p: Texts<"option">) =>
    `if that process no longer exists, repeat the command with ${p.option}`,
  "kill-and-resume": "if it hangs, kill that process, then resume its run",
  "break-live-lock": (p: Texts<"option">) =>
    `only if it cannot be killed, repeat the command with ${p.option}: the other run stops at its next write`,
  "new-plan": "create a new plan and have it approved; never edit a plan manually",
  "await-window": "repeat the command when the window opens",
  "no-live-file-changed": "no file in use was changed",
  "approve-window": "have another window approved",
  "resume-in-window": (p: Texts<"run">) =>
    `nothing was changed; once a new window is approved, resume run ${p.run} with it`,
  "roll-back-without-window": "a rollback needs no window",
  "use-other-state-directory": (p: Texts<"option">) =>
    `leave it unchanged and specify a dedicated directory: ${p.option}`,
  "secure-state-directory": "it must be a directory owned by root with mode 0700, not a link",
  "open-as-root": "run as root (for a node of a cluster file: sudo: true); for an I/O error, see dmesg",
  "repeat-after-run": (p: Texts<"path">) => `then repeat this command; the journal of that run is ${p.path}`,
  "repeat-after-cluster-run": (p: Texts<"path">) =>
    `then repeat this command; if the run has already finished there, resume updates this copy of its journal: ${p.path}`,
  "set-run-aside": (p: Texts<"cluster">) =>
    `if the nodes of ${p.cluster} no longer exist, the run cannot be finished, so move its directory away`,
  "list-both-runs": "let the other run finish; to see both runs",
  "check-current-state": "see the current state",
  "plan-next-renewal": "to renew again, create a new plan",
  "await-stable-clock": "repeat the command once the clock is correct and stable",
  "compare-plan": "nothing was changed; compare with the approved plan, and have the new digest approved",
  "begin-run": "to start a run",
  "list-runs": "see the existing runs",
  "name-state-directory": (p: Texts<"option">) => `for runs in another state directory, add ${p.option}`,
  "name-cluster-file": "for runs over the nodes of a cluster, add -f FILE",
  "list-backup": "the previous files are intact; copy them back with cp -p where needed",
  "roll-back-later-first": "roll back the later runs first, starting with the newest",
  "restore-written-content":
    "restore the content that the run wrote, or copy individual files from the run's directory; to list the backup",
  "close-run": "or keep those changes and close the run",
  "resume-with-probe": "if the node is running",
  "roll-back-if-down": "if it is not running, restore the files",
  "then-renew-files": "then renew only the files",
  "retry-restarts": "retry only these restarts",
  "if-all-members-expired":
    "if this is one of several control-plane nodes and all have expired certificates, use the next two commands",
  "skip-snapshot": (p: Texts<"option">) =>
    `to continue without a snapshot, copy etcd's data directory yourself first, then repeat the command with ${p.option}`,
  "renew-instead-of-script": "to perform these steps, run renew with the same names and options",
  "script-for-files": "for a script that changes only the files and leaves the restarts to you",
  "script-for-others": "specify the other certificates to get a script for those",
  "verify-all": "see all checks",
  "free-space": "check the disk usage and free some space",
  "prune-runs": "remove old runs",
  "move-state-directory": (p: Texts<"option">) =>
    `or store the run on another disk of this node: add ${p.option}, also to resume and rollback`,
  "name-new-archive": (p: Texts<"option">) =>
    `specify a file that does not exist, or a directory: ${p.option} gives every run its own file`,
  "check-archive-place": "check the path, and whether the right file system is mounted",
  "name-other-archive": (p: Texts<"option">) => `or specify another location: ${p.option}`,
  "avoid-failing-disk": "that disk is failing (see dmesg): specify another location",
  "derive-recipient": "keep the identity off this machine; to print its recipient",
  "recipient-format":
    "a recipient is a public key from age-keygen: age1 followed by 58 characters (age1pq1 and longer for post-quantum keys)",
  "no-node-changed": "nothing was changed on any node",
  "resume-when-healthy": "nothing was stopped; make the members healthy first, then resume the run",
  "close-if-member-expired": "if a member is down because its own certificates have expired, close this run",
  "renew-after-close": "then plan again",
  "plan-with-outage": (p: Texts<"option">) =>
    `if etcd may be unavailable for a while, create a new plan with ${p.option}`,
  "close-and-keep": "close the run, which keeps the renewed certificates",
  "renew-with-all-nodes": "then plan again, with all nodes in the cluster file",
  "take-directory":
    "over SSH, files are replaced only in directories that no other user can change; make root the owner of these directories (the current owner keeps read access)",
  "return-directory": "after the renewal, restore the previous owner if it needs write access",
  "repeat-once-writable": "no file there was changed; repeat the command once the cause is fixed",
  "eviction-follows": "by default, pods are evicted from a node that has not reported for 5 minutes",
  "close-and-check":
    "if resuming does not help, close the run, which keeps the renewed certificates, and check for remaining problems",
  "controller-manager-held":
    "no controller-manager was started: it would evict pods from nodes that it considers dead",
  "read-silent-kubelets":
    "workers with expired certificates that are not in the cluster file need a new plan after this run; on each node that does not report, read the kubelet's log",
  "resume-with-fewer": "to continue with fewer nodes",
  "resume-without-waiting": "to continue without waiting",
  "read-journal": "find the cause in the system journal",
  "inspect-listener": "see which certificate it presents",
  "inspect-client": "check the client certificate, its expiry date, and whether the key matches",
  "replace-token-pod": "the token of this pod's service account is not accepted; a new pod gets a new one",
  "inspect-credentials":
    "the credentials have expired or belong to another cluster; to see their expiry date",
  "request-permission": "this user lacks a permission; request it, then check",
  "list-kinds": "the API server does not serve this resource type; to list the available types",
  "parent-missing": "the object that it belongs to does not exist, such as its namespace",
  "repeat-after-conflict": "another client has changed or created it meanwhile: run the command again",
  "request-rejected": "the API server does not accept the request; its message explains why",
  "query-health": "the API server is overloaded or unhealthy; to see which health check fails",
  "check-runtime": "run it as root on the node; to see whether the container runtime is running",
  "list-sockets": "see which sockets exist",
  "check-manifest-and-kubelet":
    "see whether its manifest is in the kubelet's directory, and whether the kubelet is running",
  "find-other-pods": "only one of them can be this node's static pod: find out where the others come from",
  "find-manifest": "find its manifest; resume and rollback restore the files that the run has moved",
  "run-by-hand": "run that command manually and read its output",
  "read-etcd-unit-log": "or, if systemd runs etcd",
  "describe-job": "find the cause",
  "import-image": (p: Texts<"node">) =>
    `copy the archive from npm run image to ${p.node} and import it there; the Job then continues automatically`,
  "import-image-docker": "or, with Docker",
  "name-image": (p: Texts<"option">) => `or specify an image that the cluster can pull: ${p.option}`,
  "measure-response": "see how large it is",
  "other-server": "the response came from an unexpected server",
  "leader-is-reelected": "nothing was changed; stopping the leader makes the others elect a new one",
  "check-snapshot-disk":
    "check the disk for space and errors, then take the snapshot again, preferably from another member",
  "make-mutable": "make it mutable; it keeps its values",
  "check-permission": "check whether this user has the permission",
  "create-directory":
    "the directory does not exist, and its parent is missing or the location is unusual; check for an unmounted file system, otherwise create it",
  "check-disk": "check the space, inodes and mount options of the disk",
  "replace-with-file": "restore the file; to check the path",
  "peek-file": "the path is probably wrong; check the file's content",
  "stop-other-writer":
    "identify the other writer (configuration management, kubeadm, a colleague) and pause it",
  "plan-again": "then create a new plan",
  "other-writer-or-disk": "another process writes the same file, or the disk is failing (see dmesg)",
  "keep-current-content": "to keep its current content",
  "roll-back-once-restored": "once the content that the run wrote is restored",
  "install-ssh": "install the OpenSSH client",
  "install-ssh-rpm": "or, with yum",
  "then-roll-back": "then",
};
