// English: the actions for findings. A command follows its text after a colon.
import { formatDate } from "../../time.ts";
import type { Texts } from "../types.ts";

export const findingActions = {
  "log-in": (p: Texts<"node">) => `log in to ${p.node} as root`,
  "use-cluster-file": (p: Texts<"cluster">) =>
    `FILE below is the file of cluster ${p.cluster}; do not modify the run's files (.perennial-...) until it has finished`,
  "list-node-root": "list the directory, which is set by root: in the cluster file",
  "compare-ca-fingerprints": "compare the fingerprints",
  "copy-ca-from-others": (p: { readonly others: readonly string[] }) =>
    `if the CA on ${p.others.join(", ")} is correct, copy its certificate and key from there, then renew its certificates on this node`,
  "show-members": "check the status of the etcd members",
  "recreate-cluster-file": (p: Texts<"host" | "name">) =>
    `if ${p.host} or its file is lost, write a new file on any control-plane node (name: ${p.name}); the same commands then resume from the copies on the nodes, or mark the run as finished on this node`,
  "finish-abandoned-run": "only if that process is no longer running, finish the run",
  "set-journal-aside":
    "once that is resolved, move it aside; until then it is reported again and blocks new runs",
  "update-copy": "update the copy",
  "restrict-mode": "restrict access",
  "find-run-of-leftovers": "check for an unfinished run, because resume or rollback removes its files",
  "remove-leftovers": "if there is no unfinished run",
  "protect-admin-credentials":
    "keep it readable by root only, and give each user a separate kubeconfig instead of a copy",
  "shorten-lifetime":
    "this is not urgent; at the next renewal choose years instead of decades, and keep the key readable by root only",
  "search-manifest": (p: Texts<"path">) =>
    `it is not in any standard location: first restore ${p.path} from a backup, or search the whole node`,
  "move-manifest-copy": "move the copy out of the directory",
  "use-kubeadm-profile": "if kubeadm created it",
  "set-platform-version": "if the platform has been upgraded since, pass its current version",
  "renew-kubeadm-files": "to renew only kubeadm's files",
  "show-unit": "show the unit's configuration",
  "inspect-each": "check the expiry date of each of its certificates",
  "reissue-or-remove-user": (p: Texts<"path">) =>
    `if it is needed, have its issuer renew it; if not, remove the user from ${p.path}`,
  "compare-service-account-keys":
    "copy sa.key and sa.pub from the node whose tokens work; compare on all control-plane nodes",
  "keep-service-account-keys": "never create a new pair: all service account tokens would become invalid",
  "set-trusted-ca": (p: Texts<"wanted" | "path">) =>
    `unless the server uses a different CA, set certificate-authority to ${p.wanted} in ${p.path}, and restart the process that reads it`,
  "renew-once-expired": "once it has expired",
  "use-rotated-client": (p: Texts<"path">) =>
    `to fix it permanently, set client-certificate and client-key to ${p.path}, then`,
  "renew-through-link": "if that is intended",
  "rename-file":
    "rename it to an ASCII name (use mv -i with a pattern such as *.crt); to show the bytes of its name",
  "restrict-config-maps":
    "if the product allows it, have it read a Secret instead; until then restrict who can read ConfigMaps of this namespace",
  "restrict-table": "restrict who can read this table and the backups of the database",
  "separate-cas":
    "give each cluster a separate CA when you next install it; a running cluster can change its CA only by temporarily trusting both CAs",
  "nothing-until-due": "no action is needed until its certificates are due",
  "set-etcd-ca-key":
    "if the key is here under another name, add --set etcdCaKey=FILE (in a cluster file: set)",
  "no-tls-to-renew": "nothing has to be renewed for this connection",
  "check-etcd-hosts": "check the etcd hosts as well, by running this on each",
  "show-etcd-arguments":
    "until the unit starts etcd with flags, an EnvironmentFile or --config-file, renew its certificates manually; to see which files the running process uses",
  "restore-if-needed": "if the file is needed, restore it from a backup or recreate it",
  "watch-credential": (p: Texts<"kind">) => `if the ${p.kind} expires, monitor it where it is issued`,
  "check-stale-copies": (p: { readonly places: readonly string[] }) =>
    `that does not update these, so check them afterwards: ${p.places.join(", ")}`,
  "path-only-in-process":
    "the path is readable only in the process's environment; use a regular path on the node to have its expiry date checked",
  "restore-or-unname": (p: Texts<"consumer" | "source">) =>
    `if ${p.consumer} needs it, restore it from a backup or another node before the next restart; if not, remove it from ${p.source}`,
  "list-file": "check the path",
  "move-manifest-back": "move the manifest back first",
  "restart-pod":
    "if the run did not restart the pod, restart its container, which keeps the old file until then",
  "enable-rotation":
    "to enable automatic rotation, set rotateCertificates: true in its configuration and restart it",
  "list-csrs": "as an administrator of this cluster, check for pending CSRs",
  "read-rotation-log": "find out why the rotation failed",
  "platform-keys-in-config-map":
    "private keys are stored in the ConfigMap tke/certs of the global cluster: any user who can read ConfigMaps there can read etcd",
  "read-platform-page":
    "docs/distributions/tkestack.md lists the renewed certificates, the unchanged files and the manual steps",
  "add-manager": "if the cluster file lacks it, add it there (roles: [worker])",
  "keep-token-kubeconfig": (p: Texts<"path">) =>
    `do not overwrite ${p.path} with admin.conf; its token is the one in /etc/kubernetes/known_tokens.csv, which does not expire`,
  renew: "renew (asks you to confirm the plan)",
  recreate: "recreate it (an old copy is used as the template, if there is one)",
  "renew-with-new-key": "or renew with a new key",
  "check-clock": "check the clock first",
  "renew-if-clock-right": "if the clock is correct",
  "move-damaged-aside": "move the damaged file aside",
  "decrypt-key": "decrypt it with its password",
  "do-not-create-ca": "do not create a new CA: all certificates in the cluster depend on the existing one",
  "copy-service-account-keys":
    "or copy sa.key and sa.pub from another control-plane node; never create a new pair: all service account tokens would become invalid",
  "add-ca-key": (p: Texts<"option">) => `its key was not found: specify the key file with ${p.option}`,
  "compare-clock":
    "compare with a reliable time source, and correct this clock if necessary before you renew",
  "plan-maintenance": "plan a maintenance window before that date",
  "compare-installed-ca": "if the clock is correct, the wrong CA was installed; compare it on all nodes",
  "renew-ca-before": (p: { readonly notAfter: number; readonly authority: string }) =>
    `treat ${formatDate(p.notAfter)} as its effective expiry date, and renew CA ${p.authority} before that date`,
  "copy-ca": "restore it from a backup, or copy it from another control-plane node",
  "copy-from-control-plane":
    "restore it by copying from a control-plane node (OTHER), then restart the programs that read it",
  "regenerate-kubelet-serving":
    "move the damaged files aside and restart the kubelet, which generates or requests a new serving certificate",
  "reissue-truncated":
    "without a backup, its subject and CA are unknown: issue a new certificate as the program's installation guide describes, then restart the program",
  "replace-directory": "replace the empty directory with an empty file",
  "list-link": "list the symlink and its directory",
  "repoint-link": "restore the target from a backup, or point the symlink at the newest file",
  "check-space": "check for free space",
  "correct-kubelet-config": (p: Texts<"path">) =>
    `correct ${p.path}; the kubelet fails to start with it, and logs the reason`,
  "correct-manifest": "correct it; the kubelet ignores it too, and logs the reason",
  "kubelet-renews": "the kubelet renews them automatically before they expire",
  "renew-cas-before": "treat the CA's expiry date as theirs, and renew the CA before that date",
  "list-node-reasons": "show the error for each node",
  "restore-object": (p: Texts<"object">) => `restore ${p.object} from a backup`,
  "inspect-object": "inspect the object",
  "remove-value": "remove the damaged value",
  "read-workload-log": "read its log",
  "renew-if-named-ca-right": (p: Texts<"authority">) => `if CA ${p.authority} is correct`,
  "restore-replaced-ca": (p: Texts<"object">) =>
    `if the CA was replaced by mistake, restore ${p.object} from a backup`,
  "remove-value-with-copy": (p: Texts<"namespace">) =>
    `or, only if a ConfigMap or Secret in ${p.namespace} contains a copy of it, remove the damaged value`,
  "restrict-namespace": (p: Texts<"namespace">) =>
    `any user who can read Secrets and ConfigMaps in ${p.namespace} has these permissions: limit that access, and give each user a separate kubeconfig instead of a copy`,
  "scale-up": "if it should run, scale it up; it reads its certificates when it starts",
  "find-other-half": "if the matching certificate or key is in a backup, restore it",
  "create-pair": "otherwise create a new pair",
  "compare-ca-with-peers": (p: Texts<"authority">) =>
    `compare CA ${p.authority} with the other control-plane nodes (sha256sum): this node may have the wrong CA`,
  "renew-if-ca-right": "if this node's CA is correct",
  "renew-anomaly": "newer versions may reject it; a renewed certificate is correct",
  "copy-ca-pair": "copy the CA's certificate and key from another control-plane node or a backup",
  "find-right-ca":
    "compare on every control-plane node; the correct certificate is the one that signed the certificates of the running cluster",
  "correct-name": "a renewal corrects the name, and shows the change for confirmation",
  "keep-name": (p: Texts<"name">) =>
    `no component here has that name: it may be intended, and a renewal keeps it; if it is not, restore ${p.name} of this node from a backup`,
  "correct-organization": "a renewal corrects the organization, and shows the change for confirmation",
  "list-bindings": "as an administrator of this cluster, check the permissions of that group",
  "keep-organization": (p: Texts<"name">) =>
    `a renewal keeps it; restore ${p.name} from a backup only if its requests fail with Forbidden`,
  "add-names": "renew it with the missing SANs",
  "add-usage": "a renewal adds it",
  "narrow-usage":
    "this causes no failures; find out who issued it, and remove the usage when it is next issued",
  "replace-with-leaf": "a renewal replaces it with a leaf certificate",
  "restore-old-ca": (p: Texts<"path">) =>
    `restore the old ${p.path} from another node or a backup, even if it has expired`,
  "extract-old-ca": "restore the old certificate, even if it has expired",
  "replace-leaf-with-ca": (p: Texts<"path">) =>
    `copy ${p.path} from another control-plane node or a backup, and compare`,
  "chain-is-kept":
    "a renewal replaces the leaf and keeps the others; with kubeadm before 1.24, remove the others first",
  "reorder-chain": "back it up, then edit it so that the leaf comes before its intermediates",
  "single-signing-certificate":
    "kube-controller-manager does not start when its --cluster-signing-cert-file contains more than one certificate: point that flag at a file with only the signing certificate before its next restart",
  "anomaly-in-ca":
    "the problem is in the CA certificate, and a renewal does not fix it: test it with the newer version before an upgrade",
  "anomaly-in-name":
    "a renewal keeps the name: find out who issued it, and restore the correct certificate from a backup",
  "list-contexts": "list its contexts",
  "use-context": "select its context",
  "overwrite-kubeconfig": "overwrite it with the current kubeconfig",
  "export-kubeconfig": "it contains other clusters too; to use this one",
  "link-kubelet-client": "replace it with a symlink to a timestamped file, as the kubelet does",
  "replace-server": (p: Texts<"former">) =>
    `if no load balancer has taken over ${p.former}, replace the address, then restart the process that reads the file`,
  "intermediate-alone":
    "kube-controller-manager signs kubelet certificates only if its --cluster-signing-cert-file contains only this intermediate CA",
  "restart-by-renewal": (p: Texts<"consumer">) =>
    `restart ${p.consumer} in a safe order and verify it (asks you to confirm the plan)`,
  "restart-by-hand": "or restart it manually",
  "if-several-members": "if etcd has several members, do not restart a single member manually",
  "await-reload": (p: Texts<"consumer">) =>
    `${p.consumer} reloads its files within a minute; verify again after that`,
  "explain-logs": "diagnose the logs",
  "explain-logs-there": "diagnose the logs with a copy of Perennial",
  "list-listeners": "list the listening ports",
  "explain-pod-log": "diagnose its log",
  "restart-workloads": "restart them",
  "restart-workload": "restart it, within its disruption budget",
  "update-api-copies": "update the copy, and restart the workloads that load it",
  "update-known-copy": "update it, if you know the object and who can read it",
  "review-api-copies": "review the objects and update them",
  "name-api-copies":
    "to include an object in every run, including the daemon's runs, add it to copies in the cluster file",
  "list-api-copies": "list all of them (in preview)",
  "await-published-copies":
    "wait a minute and verify again; if the finding remains, check kube-controller-manager",
  "copy-without-key":
    "Perennial never adds a private key to it; if a client uses this certificate, replace the certificate and its key yourself",
  "renew-with-cert-manager":
    "have cert-manager reissue the certificate, then restart the pods that do not reload it",
  "reissue-api-leaf":
    "the tool or person that created the certificate has to reissue it; then restart the pods that load it",
  "recreate-immutable": "recreate the immutable object as a mutable one, so that it can be updated",
  "check-global-cluster": "check the kubeconfig that globalCluster names in the cluster file",
  "update-without-stage":
    "update the object or restart the pods with kubectl, in the API of this control plane",
  "compare-served": "compare both certificates",
  "if-stored-is-right": "continue only if the stored certificate is correct",
  "name-runtime": (p: Texts<"option">) => `specify the container runtime with ${p.option}; run as root`,
  "newer-in-memory":
    "it keeps the renewed certificate until it is restarted; if the file was restored by mistake, restore the newer one first",
  "restart-unit": "restart the unit when its workloads can be interrupted",
  "stop-unmanaged-container":
    "restart the pod, or stop the container unless the pod has restartPolicy Never or OnFailure",
  "stop-container": "or stop its container manually; the kubelet restarts it",
  "query-readiness": "query the API server's readiness with the same identity",
  "describe-node": "check the node's conditions",
  "explain-kubelet-log": "diagnose the kubelet's log",
  "check-api-services": "check whether it is available",
  "replace-pod": "delete the pod, so that its controller creates a new one",
  "static-pod": "it is a static pod: deleting it through the API does not restart it",
  "restart-rejected-pod":
    "if the warning remains after two minutes, the pod is using an old CA or token; restart it",
  "repeat-query": "repeat the query to see the API's error",
  "update-cluster-info": "update cluster-info",
  "await-published-ca":
    "do not restart them yet: kube-controller-manager publishes the new certificate in kube-root-ca.crt about a minute after its restart; verify again after that",
  "renew-untraced":
    "no process was found that uses it; if the file is unused, move it to a directory named old, otherwise renew it by name",
  "observed-unused":
    "Perennial only monitors this certificate: its issuer must renew it; if nothing reads it, move it to another directory",
  "observed-in-use": (p: Texts<"field" | "source">) =>
    `Perennial only monitors this certificate: its issuer must renew it; it is referenced by ${p.field} in ${p.source}`,
  "signer-not-on-worker":
    "its CA was not found on this worker; if a CA of the cluster signed it, a run that includes a control-plane node renews it",
  "issue-elsewhere":
    "its CA was not found on this node, so it cannot be renewed here: have its CA reissue it, install it, and restart the process that reads it",
  "reissue-or-remove":
    "it is not a copy of any certificate on this node: have its issuer renew it, or remove the user",
  "restore-original": (p: Texts<"original">) =>
    `first restore ${p.original}, which seems to be its original (see its own finding); the copy is then updated from it`,
  "create-kubelet-kubeconfig": (p: Texts<"authority">) =>
    `the key of CA ${p.authority} is not on the kubelet's node, so create its kubeconfig here (before 1.22 the command is kubeadm alpha kubeconfig, and before 1.20 it has no --config)`,
  "install-kubelet-kubeconfig":
    "replace /etc/kubernetes/kubelet.conf with that file (mode 0600), then restart the kubelet, which requests its own certificate",
  "repair-ca-first": (p: Texts<"authority">) =>
    `CA ${p.authority} cannot sign it now; repair the CA first, as described in the finding about it`,
  "key-not-read": "its key, or the key of its CA, could not be read",
  "decrypt-first": "decrypt its private key first, as described in the finding about it; then renew it",
  "borrow-ca-key": "or copy the CA key here, renew, and remove the key afterwards",
  "recreate-ca": (p: Texts<"authority">) =>
    `if no other control-plane node has CA ${p.authority}, restore it from an old copy or create a new one (asks you to confirm the plan)`,
  "find-serving-request": "find the node's pending CSR for the signer kubernetes.io/kubelet-serving",
  "approve-request": "approve it",
  "then-recreate": "then recreate it (an old copy is used as the template, if there is one)",
  "find-owner": "identify that user",
  "change-owner": "if no process needs this owner",
  "recreate-damaged":
    "or move it aside and recreate it (an old copy is used as the template, if there is one)",
  "recreate-directory": "remove the empty directory and recreate the file",
  "roll-back-abandoned-run": "or, only if that process is no longer running, roll back the run",
  "restore-from-backup": "restore it from a backup",
  "convert-public-key":
    "it has to be a public key in PEM format; to print an OpenSSH public key in that format",
};
