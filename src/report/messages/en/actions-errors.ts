// English: the actions for errors. A command follows its text after a colon.
import type { Texts } from "../types.ts";

export const errorActions = {
  "open-tunnel": "from another machine, open a tunnel, then browse to http://localhost:9793",
  "sign-in": "sign in on the web page; in a script, use HTTP basic authentication (curl --user NAME)",
  "check-users": "the users are listed in the web config file under basic_auth_users",
  "request-role": (p: Texts<"role">) =>
    `ask a user who has the role ${p.role}, or set NAME: ${p.role} under perennial_roles in the web config file`,
  "send-csrf-token":
    "reload the page and try again; a script must send the csrf value from GET /api/session in the X-CSRF-Token header",
  "retry-later": (p: Texts<"seconds">) => `try again in ${p.seconds} s`,
  "localhost-only": "if no users are configured, the daemon accepts requests only for localhost",
  "read-api-page": "nothing was changed; docs/daemon/http-api.md describes each request",
  "reload-removed": "the item may have been removed since the page was loaded; reload the page",
  "reopen-plans": "open the list of plans again; nothing was changed",
  "use-plan-id":
    "open the plan from the page of its cluster, or take its id from GET /api/plans; nothing was changed",
  "renew-anyway":
    "the cluster page shows the expiry dates; to renew certificates that are not yet due for renewal",
  "allow-outage":
    "select the checkbox that allows an outage on the plan's page, or choose a time at which the Kubernetes API is not needed",
  "choose-start": "reload the page and choose one of the start times that it shows",
  "open-run-page": "the run's page shows the result and how to roll the run back",
  "reload-last-run": "reload the page to see the result of the last run",
  "await-run": "wait until that run finishes, or stop it on the run's page",
  "correct-web-config":
    "docs/daemon/authentication.md describes every key; a running daemon keeps its current users and certificate",
  "correct-settings":
    "docs/daemon/notifications.md describes every key; a running daemon keeps its current settings",
  "compare-public-keys": "the two lines of output must be identical",
  "listen-locally": "for local access only, add --listen 127.0.0.1:9793",
  "add-web-config":
    "to allow access from other hosts, add --web-config FILE with tls_server_config and basic_auth_users (docs/daemon/authentication.md)",
  "restart-daemon": "restart the daemon; runs in progress are not interrupted",
  "run-in-terminal": "for details, run the failed command in a terminal",
  "rename-cluster": (p: Texts<"path">) =>
    `change the name field in ${p.path}; the daemon reloads the file within seconds`,
  "check-state-directory": "check the directory and its disk",
  "stop-other-daemon": "stop that daemon first, or specify another directory with --state-dir",
  "find-port-user": "see which program uses that port",
  "listen-elsewhere": "specify another address with --listen",
  "show-fingerprints": (p: Texts<"host">) =>
    `on the console of ${p.host}, check that the host key has the fingerprint shown above`,
  "accept-host-key": "only if the key matches, connect and answer yes",
  "connect-by-hand": "try the same connection manually",
  "reinstalled-or-attacked": "the host was reinstalled, or this is a man-in-the-middle attack",
  "forget-host-key": "only if the key matches, remove the old key",
  "accepted-methods": (p: { readonly methods: readonly string[] }) =>
    `the server accepts: ${p.methods.join(", ")}`,
  "list-agent-keys":
    "the SSH user and key are set in ~/.ssh/config or cluster.yaml; to list the keys in the SSH agent",
  "ask-ssh-password": (p: Texts<"option">) =>
    `or use a password: ${p.option} (-k) prompts once for all nodes`,
  "host-requirements": "the host needs only POSIX sh and coreutils (or busybox)",
  "renew-mounted":
    "if these programs cannot be installed, mount or copy the host's files to this machine, preserving owners and modes, and renew them here",
  "ask-sudo-password": (p: Texts<"option">) =>
    `provide a password: ${p.option} (-K) prompts once for all nodes`,
  "disable-requiretty":
    "add Defaults:USER !requiretty to /etc/sudoers on that host, where USER is the login user",
  "list-sudo-rights": "list the sudo permissions of this user",
  "outcome-unknown":
    "it is unknown whether the last command finished on the host; Perennial checks the current state before it repeats a step",
  "work-on-context":
    "to work on the cluster of that context, run this command on one of its control-plane nodes, or pass its cluster file with -f FILE",
  "work-on-nodes":
    "to work on the nodes whose files Perennial has just read, omit --kubeconfig and --context",
  "inspect-damage": "restore the file from a backup; to list its PEM blocks and locate the error",
  "list-profiles": "see the available profiles",
  "correct-or-restore": "correct the file, or restore it from a backup",
  "no-contexts": "the kubeconfig has no contexts; use another kubeconfig",
  "choose-context": (p: Texts<"contexts">) => `set current-context, or --context, to one of: ${p.contexts}`,
  "add-cluster": "correct the cluster name in the context, or add the cluster to the kubeconfig",
  "add-user": "correct the user name in the context, or add the user to the kubeconfig",
  "set-server": "set the address of the API server: https://HOST:6443",
  "correct-path": "correct the path, or run as a user who may read the file",
  "use-http-proxy": "only proxies with an http:// address are supported",
  "use-credential-plugin": "use the provider's credential plugin (exec), or a certificate or token",
  "use-plugin-version": "client.authentication.k8s.io/v1 and v1beta1 are supported",
  "use-static-credentials": "use a kubeconfig user that has a client certificate or a token",
  "run-plugin": "run the plugin manually, or kubectl with the same kubeconfig, and read its output",
  "show-help": "",
  "verify-with-probe": "if the node's components run on this machine, verify them",
  "check-files-only": "to check only the files",
  "return-lab-keys": "restore the CA keys in the lab, repeat this command, then remove the keys again",
  "known-names": (p: { readonly known: readonly string[] }) => `valid names: ${p.known.join(", ")}`,
  "declare-in-profile":
    "a path must be the absolute path of a PEM certificate or a kubeconfig on the node; other layouts can be declared in a profile file, which you pass with --profile: see docs/distributions/writing-a-profile.md",
  "list-root": "check the path",
  "correct-reach":
    "check the node's connection settings in the cluster file, or its root field if the node is a local directory",
  "name-nodes":
    "run Perennial on a control-plane node; or, on your own machine, specify the nodes to connect to over SSH",
  "name-root-or-profile":
    "for files in another directory, add --root DIR; for another distribution, add --profile ID; to list the profile IDs",
  "choose-other-context": "specify another context with --context NAME; to list the contexts",
  "choose-place": "",
  "collected-files": (p: { readonly known: readonly string[] }) =>
    `the collected files are: ${p.known.join(", ")}`,
  "collect-again":
    "to include other files, collect again on the node as root (perennial-collect does the same without Node.js)",
  "give-password":
    "type the password at a terminal, or write one line for --ask-pass and then one for --ask-become-pass to standard input",
  "unpack-facts": "decompress the file first",
  "copy-section-again":
    "copy the damaged section again, from its @N line to its @N end line, and put it anywhere before the last line: a complete copy of a section replaces a damaged one",
  "collect-to-file": "or collect the data again into a file, and copy that file",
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
  "show-repair": "show the command that copies the correct files from another node",
  "begin-with-init": "to renew all control-plane nodes together, begin with",
  "report-bug": "this is a bug in Perennial; please report it with the output of",
  "supported-keys": "kubeadm and Kubernetes use RSA-2048, RSA-3072, RSA-4096, ECDSA-P256 and ECDSA-P384",
  "see-refusal": "nothing was changed; to see which certificate cannot be issued and why",
  "correct-value": "correct the value and repeat the command; --help lists the valid formats",
  "correct-yaml": "correct that line (spaces, not tabs; balanced quotes) or restore the file from a backup",
  "view-kubeconfig": "see how kubectl reads it",
  "rewrite-kubeconfig":
    "rewrite the kubeconfig as plain YAML, compare the two files, replace the old one, and repeat the command",
  "list-parameters": "check the values of --set; to list the parameters",
  "correct-profile":
    "correct the file (docs/distributions/writing-a-profile.md describes the keys), then check it",
  "restore-profile":
    "restore the file or correct its path; a relative path in a cluster file or in a profile's extends field is resolved from the directory of the file that contains it",
  "export-admin-kubeconfig": "on a kubeadm control-plane node, as root",
  "read-cluster-file-page":
    "docs/reference/cluster-file.md describes every key; to write a file for this node's cluster",
  "run-on-that-node":
    "run Perennial on that node, or copy its files here and set root: DIR in the cluster file",
  "correct-node":
    "correct the name or the address of the node in the cluster file: names must match kubectl get nodes",
  "set-profile": "set the profile field in the cluster file",
  "use-existing-file": "write another file with --out FILE, or use the existing file",
  "await-holder": (p: Texts<"holder">) =>
    `wait for the other run to finish, or ask ${p.holder}; to see its process`,
  "await-pod": "wait for the pod that holds the lock to finish; to read its log",
  "delete-locking-pod": "if the pod hangs, delete it; its Job then starts another pod, which resumes the run",
  "await-runbook": (p: Texts<"holder">) =>
    `wait until ${p.holder} releases the lock in the last step of the runbook, or ask them`,
  "break-runbook-lock": (p: Texts<"option">) =>
    `if nobody is following that runbook any longer, repeat the command with ${p.option}`,
  "break-dead-lock": (p: Texts<"option">) =>
    `if that process no longer exists, repeat the command with ${p.option}`,
  "kill-and-resume": "if that process hangs, kill it, then resume its run",
  "break-live-lock": (p: Texts<"option">) =>
    `only if that process cannot be killed, repeat the command with ${p.option}: the other run stops at its next write`,
  "new-plan": "create a new plan and have it approved; never edit a plan manually",
  "await-window": "repeat the command when the maintenance window starts",
  "no-live-file-changed": "no file in use was changed",
  "approve-window": "request approval for another maintenance window",
  "resume-in-window": (p: Texts<"run">) =>
    `nothing was changed; once a new maintenance window is approved, resume run ${p.run} in that window`,
  "roll-back-without-window": "or roll back, which is allowed outside the maintenance window",
  "use-other-state-directory": (p: Texts<"option">) =>
    `leave that directory unchanged, and specify a dedicated state directory: ${p.option}`,
  "secure-state-directory": "the state directory must be owned by root, have mode 0700, and not be a link",
  "open-as-root": "run as root (in a cluster file, set sudo: true for the node); for an I/O error, see dmesg",
  "repeat-after-run": (p: Texts<"path">) => `then repeat this command; the journal of that run is ${p.path}`,
  "repeat-after-cluster-run": (p: Texts<"path">) =>
    `then repeat this command; if the run has already finished on the machine that started it, resume only updates this copy of its journal: ${p.path}`,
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
  "list-backup": "the backups of the previous files are intact; copy them back with cp -p where needed",
  "roll-back-later-first": "roll back the later runs first, starting with the newest",
  "restore-written-content":
    "restore the content that the run wrote, or copy individual files from the run's directory; to list the backup",
  "close-run": "or keep those changes and close the run without a rollback",
  "resume-with-probe": "if the node is running, resume the run with access to its processes",
  "roll-back-if-down": "if Kubernetes is stopped on this node, restore the files from the run's backup",
  "then-renew-files": "then renew only the files",
  "retry-restarts": "retry only the failed restarts",
  "if-all-members-expired":
    "if this is one of several control-plane nodes and all have expired certificates, use the next two commands",
  "skip-snapshot": (p: Texts<"option">) =>
    `to continue without a snapshot, copy etcd's data directory yourself first, then repeat the command with ${p.option}`,
  "renew-instead-of-script": "to perform these steps, run renew with the same names and options",
  "script-for-files": "for a script that changes only the files and leaves the restarts to you",
  "script-for-others": "specify only the other certificates to get a script that renews them",
  "verify-all": "see all checks",
  "free-space": "check the disk usage and free some space",
  "prune-runs": "remove old runs",
  "move-state-directory": (p: Texts<"option">) =>
    `or store the run on another disk of this node: add ${p.option} to this command and to any later resume or rollback`,
  "name-new-archive": (p: Texts<"option">) =>
    `specify a file that does not exist, or a directory (${p.option}), in which each run creates its own file`,
  "check-archive-place": "check the path, and whether the right file system is mounted",
  "name-other-archive": (p: Texts<"option">) => `or specify another location: ${p.option}`,
  "avoid-failing-disk": "that disk is failing (see dmesg): specify another location",
  "derive-recipient":
    "do not store the age identity (private key) on this machine; to print its recipient (public key)",
  "recipient-format":
    "a recipient is a public key from age-keygen: age1 followed by 58 characters (age1pq1 and longer for post-quantum keys)",
  "no-node-changed": "nothing was changed on any node",
  "resume-when-healthy": "nothing was stopped; make the etcd members healthy first, then resume the run",
  "close-if-member-expired":
    "if an etcd member is down because its own certificates have expired, close this run",
  "renew-after-close": "then plan again",
  "plan-with-outage": (p: Texts<"option">) =>
    `if a temporary etcd outage is acceptable, create a new plan with ${p.option}`,
  "close-and-keep": "mark the run as finished without its remaining steps; the renewed certificates are kept",
  "renew-with-all-nodes": "then plan again, with all nodes in the cluster file",
  "take-directory":
    "over SSH, files are replaced only in directories that no other user can change; make root the owner of these directories (the current owner keeps read access)",
  "return-directory": "after the renewal, restore the previous owner if it needs write access",
  "repeat-once-writable": "no file in that location was changed; repeat the command once the cause is fixed",
  "eviction-follows": "by default, pods are evicted from a node that has not reported for 5 minutes",
  "close-and-check":
    "if resuming does not help, close the run, which keeps the renewed certificates, and check for remaining problems",
  "controller-manager-held":
    "no controller-manager was started, because it would evict pods from nodes whose kubelets are not reporting",
  "read-silent-kubelets":
    "if a worker has expired certificates and is not in the cluster file, renew them with a new plan after this run; read the kubelet's log on each node that is not reporting its status",
  "resume-with-fewer": "to continue with fewer Ready nodes",
  "resume-without-waiting": "to continue without waiting for the nodes",
  "read-journal": "find the cause in the system journal",
  "inspect-listener": "see which certificate the server presents",
  "inspect-client": "check the client certificate, its expiry date, and whether the key matches",
  "replace-token-pod": "the token of this pod's service account is not accepted; a new pod gets a new one",
  "inspect-credentials":
    "the credentials have expired or belong to another cluster; to see their expiry date",
  "request-permission":
    "this user lacks the required RBAC permission; request it, then check that it was granted",
  "list-kinds": "the API server does not serve this resource type; to list the available types",
  "parent-missing": "an object that the request depends on, such as the namespace, does not exist",
  "repeat-after-conflict": "another client has changed or created the object; run the command again",
  "request-rejected": "the API server does not accept the request; its message explains why",
  "query-health": "the API server is overloaded or unhealthy; to see which health check fails",
  "check-runtime": "run Perennial as root on the node; to see whether the container runtime is running",
  "list-sockets": "see which sockets exist",
  "check-manifest-and-kubelet":
    "check that the component's static pod manifest is in the kubelet's manifest directory, and that the kubelet is running",
  "find-other-pods":
    "only one of these pods can be this node's static pod; find out what created the other pods",
  "find-manifest":
    "find the component's static pod manifest; resume and rollback restore any manifest that the run has moved",
  "run-by-hand": "run that command manually and read its output",
  "read-etcd-unit-log": "or, if systemd runs etcd, read the log of its unit",
  "describe-job": "find the cause",
  "import-image": (p: Texts<"node">) =>
    `build the image archive with npm run image, copy it to ${p.node}, and import it there; the Job then continues automatically`,
  "import-image-docker": "or, with Docker",
  "name-image": (p: Texts<"option">) => `or specify an image that the cluster can pull: ${p.option}`,
  "measure-response": "check the size of the response",
  "other-server": "the response came from an unexpected server",
  "leader-is-reelected":
    "nothing was changed; when the etcd leader is stopped, the other members elect a new leader",
  "check-snapshot-disk":
    "check the disk for space and errors, then take the snapshot again, preferably from another member",
  "make-mutable": "make the object mutable; its data is preserved",
  "check-permission": "check whether this user has permission for the operation",
  "create-directory":
    "the directory was not created automatically, because its parent is missing or the location is unusual; check for an unmounted file system, and if there is none, create the directory",
  "check-disk": "check the space, inodes and mount options of the disk",
  "replace-with-file": "restore the file; to check the path",
  "peek-file": "the path is probably wrong; check the file's content",
  "stop-other-writer":
    "find out what else changes the file or object (configuration management, kubeadm, another administrator), and pause it",
  "plan-again": "then create a new plan",
  "other-writer-or-disk": "another process writes the same file, or the disk is failing (see dmesg)",
  "keep-current-content": "to keep the current content and close the run",
  "roll-back-once-restored": "or restore the content that the run wrote, then roll back",
  "install-ssh": "install the OpenSSH client",
  "install-ssh-rpm": "or, with yum",
  "then-roll-back": "then",
};
