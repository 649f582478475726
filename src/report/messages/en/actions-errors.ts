// English: the actions for errors. A command follows its text after a colon.
import type { Texts } from "../types.ts";

export const errorActions = {
  "open-tunnel":
    "to use the dashboard from another machine, open an SSH tunnel, then browse to http://localhost:9793",
  "sign-in": "sign in on the web page; in a script, use HTTP basic authentication (curl --user NAME)",
  "check-users": "the users are listed in the web config file under basic_auth_users",
  "trust-proxy":
    "if the request came through your reverse proxy, add the proxy's address with --trusted-proxy",
  "retry-sso": "log in again; if that fails too, check perennial_oidc in the web config file",
  "bind-group":
    "ask an administrator to add one of your groups under perennial_oidc.groups in the web config file",
  "request-role": (p: Texts<"role">) =>
    `ask a user who has the role ${p.role}, or set NAME: ${p.role} under perennial_roles in the web config file`,
  "send-csrf-token":
    "reload the page and try again; a script must send the csrf value from GET /api/session in the X-CSRF-Token header",
  "retry-later": (p: Texts<"seconds">) => `try again in ${p.seconds} s`,
  "localhost-only": "if no users are configured, the daemon accepts requests only for localhost",
  "read-api-page": "nothing was changed; docs/daemon/authentication.md describes each request",
  "reload-removed": "the item may have been removed since the page was loaded; reload the page",
  "reopen-plans": "open the list of plans again; nothing was changed",
  "use-plan-id":
    "open the plan from the page of its cluster, or take its id from GET /api/plans; nothing was changed",
  "renew-anyway":
    "the cluster page shows the expiry dates; to renew certificates that are not yet due for renewal",
  "allow-outage":
    "on the plan's page, select the checkbox that allows etcd and the API server to be unavailable, or choose a time at which the Kubernetes API is not needed",
  "choose-start": "reload the page and choose one of the start times that it shows",
  "open-run-page": "the run's page shows the result and how to roll the run back",
  "reload-last-run": "reload the page to see the result of the last run",
  "await-run": "wait until the run in progress finishes, or stop that run on its page in the dashboard",
  "correct-web-config":
    "correct the web config file (see docs/daemon/authentication.md); until then, a running daemon keeps its current users and certificate",
  "correct-settings":
    "correct the notification file (see docs/daemon/automatic-renewals.md); until then, a running daemon keeps its current settings",
  "compare-public-keys":
    "check that the key matches the certificate: the two lines of output must be identical",
  "listen-locally": "for local access only, add --listen 127.0.0.1:9793",
  "add-web-config":
    "to allow access from other hosts, add --web-config FILE with tls_server_config and basic_auth_users (docs/daemon/authentication.md)",
  "restart-daemon": "restart the daemon; runs in progress are not interrupted",
  "run-in-terminal": "for details, run the failed command in a terminal",
  "rename-cluster": (p: Texts<"path">) =>
    `change the name field in ${p.path}; the daemon reloads the file within seconds`,
  "check-state-directory": "check the daemon's state directory and its disk",
  "check-replicas":
    "check that a daemon whose --selector matches this cluster is running; the plan appears when that daemon has created it",
  "restore-daemon-database":
    "check that PostgreSQL is running or, without --database, that the state directory has free space; then repeat the request",
  "upgrade-daemon": "upgrade this daemon, or restore the backup of the database from before the upgrade",
  "stop-other-daemon": "stop the other daemon first, or specify another state directory with --state-dir",
  "find-port-user": "find the program that already listens on the port",
  "listen-elsewhere": "specify another address with --listen",
  "show-fingerprints": (p: Texts<"host">) =>
    `on the console of ${p.host}, check that the host key has the fingerprint shown above`,
  "accept-host-key":
    "only if the host key's fingerprint is correct, connect with ssh and answer yes to trust the key",
  "connect-by-hand": "test the SSH connection manually",
  "reinstalled-or-attacked": "the host was reinstalled, or this is a man-in-the-middle attack",
  "forget-host-key": "only if the new host key's fingerprint is correct, remove the old key from known_hosts",
  "accepted-methods": (p: { readonly methods: readonly string[] }) =>
    `the server accepts: ${p.methods.join(", ")}`,
  "list-agent-keys":
    "the SSH user and key are set in ~/.ssh/config or cluster.yaml; to list the keys in the SSH agent",
  "ask-ssh-password": (p: Texts<"option">) =>
    `or use an SSH password: ${p.option} (-k) prompts once for all nodes`,
  "host-requirements": "the host needs only POSIX sh and coreutils (or busybox)",
  "renew-mounted":
    "if the missing programs cannot be installed, mount or copy the host's files to this machine, preserving owners and modes, and renew the certificates here",
  "ask-sudo-password": (p: Texts<"option">) =>
    `provide the sudo password: ${p.option} (-K) prompts once for all nodes`,
  "disable-requiretty":
    "add Defaults:USER !requiretty to /etc/sudoers on the remote host, where USER is the login user",
  "list-sudo-rights": "list the sudo permissions of the SSH user",
  "resume-after-reconnect":
    "when the host is reachable again, resume the run or update the host's copy of its journal",
  "outcome-unknown":
    "it is unknown whether the last command finished on the host; Perennial checks the current state before it repeats a step",
  "work-on-context":
    "to work on the cluster that the kubeconfig context points to, run this command on one of that cluster's control-plane nodes, or pass its cluster file with -f FILE",
  "work-on-nodes":
    "to work on the local node or the nodes in the cluster file instead, run Perennial directly, without --kubeconfig and --context",
  "work-as-root": "to work on this node, run the command again with sudo",
  "name-repair-target":
    "with only a kubeconfig, you can repair webhook/NAME, crd/NAME or apiservice/NAME, or use csr approve",
  "check-with-kubeconfig": "to check a cluster's webhooks, APIServices and Secrets with only a kubeconfig",
  "renew-nodes-first": "pass a working kubeconfig with --kubeconfig FILE, or check the nodes first",
  "inspect-damage": "restore the file from a backup; to list its PEM blocks and locate the error",
  "list-profiles": "see the available profiles",
  "correct-or-restore": "correct the file, or restore it from a backup",
  "no-contexts": "the kubeconfig has no contexts; use another kubeconfig",
  "choose-context": (p: Texts<"contexts">) => `set current-context, or --context, to one of: ${p.contexts}`,
  "add-cluster": "correct the cluster name in the context, or add the cluster to the kubeconfig",
  "add-user": "correct the user name in the context, or add the user to the kubeconfig",
  "set-server": "set the server field of the kubeconfig to the API server's address: https://HOST:6443",
  "pass-url-file": "specify the path of an existing file that contains the URL, not the URL itself",
  "pass-secret-file": "specify the path of an existing file that contains the secret, not the secret itself",
  "pass-settings-file": "specify the path of a configuration file, not a URL",
  "correct-path": "correct the path, or run as a user who may read the file",
  "use-http-proxy": "only proxies with an http:// address are supported",
  "use-credential-plugin":
    "in the kubeconfig, replace the auth-provider with a credential plugin (exec), a client certificate or a token",
  "use-plugin-version":
    "set the credential plugin's apiVersion to client.authentication.k8s.io/v1 or v1beta1",
  "use-static-credentials": "use a kubeconfig user that has a client certificate or a token",
  "run-plugin":
    "to see the error, run the credential plugin manually, or run kubectl with the same kubeconfig",
  "show-help": "",
  "verify-with-probe": "if the node's Kubernetes components run on this machine, let verify connect to them",
  "check-files-only": "to check only the files",
  "return-lab-keys":
    "copy the CA keys back into the lab (the simulated cluster), repeat this command, then remove the keys again",
  "did-you-mean": (p: { readonly name: string }) => `did you mean ${p.name}?`,
  "known-nodes": (p: { readonly known: readonly string[] }) => `valid nodes: ${p.known.join(", ")}`,
  "repeat-with-password": "to continue, repeat the command and enter the password",
  "known-names": (p: { readonly known: readonly string[] }) => `valid names: ${p.known.join(", ")}`,
  "declare-in-profile":
    "specify a certificate by name, or by the absolute path of a PEM file or kubeconfig on the node. To add other certificate locations, write a profile file and pass it with --profile (docs/distributions/writing-a-profile.md)",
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
    "to include other files, run perennial collect again on the node as root (without Node.js, use the script perennial-collect)",
  "give-password":
    "type the password at a terminal, or write one line for --ask-pass and then one for --ask-become-pass to standard input",
  "unpack-facts": "decompress the file first",
  "copy-section-again":
    "copy the damaged section of the collected output again, from its @N line to its @N end line, and paste it anywhere before the file's last line; the complete section overrides the damaged one",
  "collect-to-file": "or save the output to a file on the node, and transfer that file",
  "renew-others": "fix the problems above, or renew only the unaffected certificates by name",
  "check-output-directory":
    "specify another output file with --out, or check the output directory; nothing else was changed",
  "report-run": "print the report of the run",
  "find-full-disk": "write the output to another location or to the terminal; to see which disk is full",
  warning: (p: Texts<"text">) => p.text,
  preview: "preview the changes",
  "read-output": "read the output above",
  confirm: "to confirm without a prompt",
  "repeat-to-confirm": (p: Texts<"word">) =>
    `only the word ${p.word} confirms the operation; repeat the command when ready`,
  "show-repair": "show the command that copies the correct files from another node",
  "begin-with-init": "to renew all control-plane nodes together, first generate a cluster file",
  "report-bug": "this is a bug in Perennial; when you report it, include the output of this command",
  "supported-keys": "kubeadm and Kubernetes use RSA-2048, RSA-3072, RSA-4096, ECDSA-P256 and ECDSA-P384",
  "see-refusal": "nothing was changed; to see which certificate cannot be issued and why",
  "correct-value": "correct the value and repeat the command; --help lists the valid formats",
  "correct-yaml":
    "correct the reported YAML line (indent with spaces, close all quotes), or restore the file from a backup",
  "view-kubeconfig": "check how the kubeconfig is parsed",
  "rewrite-kubeconfig":
    "write a copy of the kubeconfig as plain YAML, check it against the original, replace the original with the copy, and repeat the command",
  "list-parameters": "check the values of --set; to list the profile's parameters",
  "correct-profile":
    "correct the profile file (docs/distributions/writing-a-profile.md describes the keys), then validate it",
  "restore-profile":
    "restore the profile file or correct its path; a relative path in a cluster file or in a profile's extends field is resolved from the directory of the file that contains it",
  "export-admin-kubeconfig": "on a kubeadm control-plane node, as root, use the administrator's kubeconfig",
  "read-cluster-file-page":
    "see docs/reference/cluster-file.md for the keys of a cluster file; to generate one for this node's cluster",
  "run-on-that-node":
    "run Perennial on the node itself, or copy the node's files to this machine and set root: DIR for the node in the cluster file",
  "correct-node":
    "correct the name or the address of the node in the cluster file: names must match kubectl get nodes",
  "set-profile": "set the profile field in the cluster file",
  "use-existing-file":
    "write the cluster file to another path with --out FILE, or use the existing cluster file",
  "await-holder": (p: Texts<"holder">) =>
    `wait for the run that holds the lock to finish, or contact ${p.holder}; to see that run's process`,
  "await-pod": "wait for the pod that holds the lock to finish; to read its log",
  "delete-locking-pod":
    "if the pod that holds the lock hangs, delete it; its Job then starts another pod, which resumes the run",
  "await-runbook": (p: Texts<"holder">) =>
    `${p.holder} is renewing manually from a runbook: wait until its last step releases the lock, or contact that person`,
  "break-runbook-lock": (p: Texts<"option">) =>
    `if the manual renewal that holds the lock was abandoned, repeat the command with ${p.option}`,
  "break-dead-lock": (p: Texts<"option">) =>
    `if the process that holds the lock no longer exists, repeat the command with ${p.option}`,
  "kill-and-resume": "if the process that holds the lock hangs, kill it, then resume its run",
  "break-live-lock": (p: Texts<"option">) =>
    `only if the process that holds the lock cannot be killed, repeat the command with ${p.option}; that process then stops at its next write`,
  "new-plan": "create a new plan and have it approved; never edit a plan manually",
  "await-window": "repeat the command when the maintenance window starts",
  "no-live-file-changed": "no file in use was changed",
  "approve-window": "request approval for another maintenance window",
  "resume-in-window": (p: Texts<"run">) =>
    `nothing was changed; once a new maintenance window is approved, resume run ${p.run} in that window`,
  "roll-back-without-window": "or roll back the run, which is allowed outside the maintenance window",
  "use-other-state-directory": (p: Texts<"option">) =>
    `specify a directory that only Perennial uses as the state directory (${p.option}), and leave the current directory's permissions unchanged`,
  "secure-state-directory": "the state directory must be owned by root, have mode 0700, and not be a link",
  "open-as-root": "run as root (in a cluster file, set sudo: true for the node); for an I/O error, see dmesg",
  "repeat-after-run": (p: Texts<"path">) =>
    `after the unfinished run is resumed or rolled back, repeat this command; that run's journal is ${p.path}`,
  "repeat-after-cluster-run": (p: Texts<"path">) =>
    `after the unfinished run is resumed or rolled back, repeat this command. If that run already finished on the machine that started it, resume only records the result in this node's copy of the run's journal: ${p.path}`,
  "set-run-aside": (p: Texts<"cluster">) =>
    `if the nodes of ${p.cluster} no longer exist, the interrupted run cannot be finished; move the run's directory aside so that new runs can start`,
  "list-both-runs": "wait for the run that took over the lock to finish; to list both runs",
  "check-current-state": "check the current state of the certificates",
  "plan-next-renewal": "to renew again, create a new plan",
  "await-stable-clock": "repeat the command once the clock is correct and stable",
  "compare-plan":
    "nothing was changed; compare the current plan with the approved plan, and request approval for the current plan's digest",
  "begin-run": "to start a renewal",
  "list-runs": "see the existing runs",
  "name-state-directory": (p: Texts<"option">) =>
    `if the run is stored in another state directory, add ${p.option}`,
  "name-cluster-file": "if the run was started with a cluster file, add -f FILE",
  "list-backup":
    "the run's backup of the replaced files is intact; to restore a file, copy it from the backup with cp -p",
  "roll-back-later-first": "first roll back the runs that came after this run, newest first",
  "restore-written-content":
    "undo the later changes to these files and repeat the rollback, or copy individual files from the run's backup; to list the backup",
  "close-run": "or keep the changes made after the run, and mark the run as closed without rolling it back",
  "resume-with-probe":
    "if Kubernetes is running on this node, resume the run and allow it to restart processes",
  "roll-back-if-down": "if Kubernetes is stopped on this node, restore the files from the run's backup",
  "then-renew-files": "then renew the certificate files without restarting any process",
  "retry-restarts": "retry only the failed restarts",
  "if-all-members-expired":
    "if the cluster has several control-plane nodes and the certificates have expired on all of them, renew the nodes together with the next two commands",
  "skip-snapshot": (p: Texts<"option">) =>
    `to continue without a snapshot, copy etcd's data directory yourself first, then repeat the command with ${p.option}`,
  "renew-instead-of-script":
    "to perform the steps that a script does not support, run renew with the same certificate names and options",
  "script-for-files":
    "to generate a script that only replaces the files (you restart the processes yourself)",
  "script-for-others":
    "to generate a script anyway, name only the certificates that do not need the unsupported steps",
  "verify-all": "show the results of all verification checks",
  "free-space": "check the disk usage and free some space",
  "prune-runs": "delete old runs and their backups",
  "move-state-directory": (p: Texts<"option">) =>
    `or store the run's journal and backup on another disk of this node: add ${p.option} to this command and to any later resume or rollback`,
  "name-new-archive": (p: Texts<"option">) =>
    `for the encrypted backup, specify a file that does not exist yet, or a directory (${p.option}) in which each run creates a new file`,
  "check-archive-place":
    "check the destination of the encrypted backup, and whether its file system is mounted",
  "name-other-archive": (p: Texts<"option">) =>
    `or write the encrypted backup to another location: ${p.option}`,
  "avoid-failing-disk":
    "the disk that holds the encrypted backup is failing (see dmesg): write the backup to another disk",
  "derive-recipient":
    "do not store the age identity (private key) on this machine; to print its recipient (public key)",
  "recipient-format":
    "an age recipient is a public key from age-keygen: age1 followed by 58 characters (age1pq1 and longer for post-quantum keys)",
  "no-node-changed": "nothing was changed on any node",
  "resume-when-healthy": "nothing was stopped; make the etcd members healthy first, then resume the run",
  "restore-etcd-health": "make the etcd members healthy first",
  "close-if-member-expired":
    "if an etcd member is down because its own certificates have expired, mark this run as closed so that a new renewal can start",
  "renew-after-close": "then create a new renewal plan",
  "plan-with-outage": (p: Texts<"option">) =>
    `if a temporary etcd outage is acceptable, create a new plan with ${p.option}`,
  "close-and-keep": "mark the run as finished without its remaining steps; the renewed certificates are kept",
  "renew-with-all-nodes": "then add all nodes to the cluster file and create a new plan",
  "take-directory":
    "over SSH, files are replaced only in directories that no other user can change; make root the owner of the certificate directories (the current owner keeps read access)",
  "return-directory":
    "after the renewal, give the directories back to their previous owner if that user needs write access",
  "repeat-once-writable":
    "no file in the directory that could not be written was changed; fix the cause, then repeat the command",
  "eviction-follows":
    "by default, pods are evicted from a node that has not reported its status for 5 minutes",
  "close-and-check":
    "if resume fails again, mark the run as closed (the renewed certificates are kept), then check for remaining problems",
  "controller-manager-held":
    "kube-controller-manager was not started on any node, because it would evict pods from nodes whose kubelets are not reporting",
  "read-silent-kubelets":
    "read the kubelet's log on each node that is not Ready. If such a worker has expired certificates and is not in the cluster file, add it and renew again after this run",
  "resume-with-fewer": "to resume the run with fewer Ready nodes",
  "resume-without-waiting": "to resume the run without waiting for nodes to become Ready",
  "read-journal": "find the cause in the system journal",
  "inspect-listener": "see which certificate the server presents",
  "inspect-client": "check the client certificate, its expiry date, and whether the key matches",
  "replace-token-pod":
    "the API server rejects this pod's service account token; recreate the pod to get a new token",
  "inspect-credentials":
    "the credentials have expired or belong to another cluster; to see their expiry date",
  "request-permission":
    "the kubeconfig's user lacks the required RBAC permission; request it, then check that it was granted",
  "list-kinds": "the API server does not serve this resource type; to list the available types",
  "parent-missing": "an object that the request depends on, such as the namespace, does not exist",
  "repeat-after-conflict": "another client has changed or created the object; run the command again",
  "request-rejected": "the API server rejected the request; see the error message above for the reason",
  "query-health": "the API server is overloaded or unhealthy; to see which health check fails",
  "check-runtime": "run Perennial as root on the node; to see whether the container runtime is running",
  "list-sockets": "list the container runtime sockets on the node",
  "check-manifest-and-kubelet":
    "check that the component's static pod manifest is in the kubelet's manifest directory, and that the kubelet is running",
  "find-other-pods":
    "several pods run the same component, but only one can be this node's static pod; find out what created the other pods",
  "find-manifest":
    "find the component's static pod manifest; resume and rollback restore any manifest that the run has moved",
  "run-by-hand": "run the failed command manually and read its output",
  "read-etcd-unit-log": "or, if systemd runs etcd, read the log of its unit",
  "describe-job": "find out why the Job's pod is not running",
  "import-image": (p: Texts<"node">) =>
    `build the image archive with npm run image, copy it to ${p.node}, and import it there; the Job then continues automatically`,
  "import-image-docker": "or, if the node uses Docker, import the image with Docker",
  "name-image": (p: Texts<"option">) => `or specify an image that the cluster can pull: ${p.option}`,
  "measure-response": "measure the size of the API server's response",
  "other-server":
    "the response is not in the expected format, so another program may be listening at this address",
  "leader-is-reelected":
    "nothing was changed; when the etcd leader is stopped, the other members elect a new leader",
  "check-snapshot-disk":
    "check the disk for space and errors, then take the etcd snapshot again, preferably from another member",
  "make-mutable":
    "save the Secret or ConfigMap to a private file, and recreate it with the same data but without immutable: true",
  "check-permission": "check whether this user has permission for the operation",
  "create-directory":
    "Perennial did not create the missing directory, because its parent is missing too or the path is unusual. Check whether a file system needs to be mounted there; if not, create the directory",
  "check-disk": "check the space, inodes and mount options of the disk",
  "replace-with-file": "the path must be a regular file, so restore the file; to see what is at the path now",
  "peek-file": "the path is probably wrong; check the file's content",
  "stop-other-writer":
    "find out what else changes the file or object (configuration management, kubeadm, another administrator), and pause it",
  "plan-again": "then create a new plan",
  "other-writer-or-disk": "another process writes the same file, or the disk is failing (see dmesg)",
  "keep-current-content": "to leave the file as it is now and mark the run as closed",
  "roll-back-once-restored": "or undo the other process's change to the file, then roll back the run",
  "install-ssh": "install the OpenSSH client",
  "install-ssh-rpm": "or install the OpenSSH client with yum",
  "then-roll-back": "then",
};
