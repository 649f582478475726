// English: the actions for findings. A command follows its text after a colon.
import { formatDate } from "../../time.ts";
import type { Texts } from "../types.ts";

export const findingActions = {
  "log-in": (p: Texts<"node">) => `log in to ${p.node} as root`,
  "use-cluster-file": (p: Texts<"cluster">) =>
    `FILE below is the file of cluster ${p.cluster}; until the run has ended, leave its files (.perennial-...) alone`,
  "list-node-root": "see what is there; root: in the cluster file sets this location",
  "compare-ca-fingerprints": "compare the fingerprints",
  "copy-ca-from-others": (p: { readonly others: readonly string[] }) =>
    `if the CA on ${p.others.join(", ")} is right, copy its certificate and key from there, then renew the certificates that it signs here`,
  "show-members": "see the status of the members",
  "recreate-cluster-file": (p: Texts<"host" | "name">) =>
    `if ${p.host} or its file is lost, write a new file on any control-plane node (name: ${p.name}); the same commands then continue from the copies on the nodes, or tell this node that the run has ended`,
  "finish-abandoned-run": "only if that process is gone, finish the run",
  "set-journal-aside": "once that is settled, set it aside, or it is reported again and no run can begin",
  "update-copy": "bring the copy up to date",
  "restrict-mode": "restrict access",
  "find-run-of-leftovers": "see whether a run is open, because resume or rollback removes its files",
  "remove-leftovers": "if no run is open",
  "protect-admin-credentials":
    "keep it readable by root only, and give each user a separate kubeconfig instead of a copy",
  "shorten-lifetime":
    "nothing is urgent; at the next renewal choose years instead of decades, and keep the key readable by root only",
  "search-manifest": (p: Texts<"path">) =>
    `it is in none of the usual places: restore ${p.path} from a backup before anything else, or search the whole node`,
  "move-manifest-copy": "move the copy out of the directory",
  "use-kubeadm-profile": "if kubeadm created it",
  "set-platform-version": "if the platform has been upgraded since, pass its current version",
  "renew-kubeadm-files": "to renew only kubeadm's files",
  "show-unit": "see how it is started",
  "inspect-each": "see when each of its certificates expires",
  "reissue-or-remove-user": (p: Texts<"path">) =>
    `if it is needed, have its issuer renew it; if not, remove the user from ${p.path}`,
  "compare-service-account-keys":
    "copy sa.key and sa.pub from the node whose tokens work; compare on all control-plane nodes",
  "keep-service-account-keys": "never create a new pair: every token of the cluster would become invalid",
  "set-trusted-ca": (p: Texts<"wanted" | "path">) =>
    `unless the server has another CA: set certificate-authority to ${p.wanted} in ${p.path}, and restart the process that reads it`,
  "renew-once-expired": "once it has expired",
  "use-rotated-client": (p: Texts<"path">) =>
    `to fix it permanently, set client-certificate and client-key to ${p.path}, then`,
  "renew-through-link": "if that is intended",
  "rename-file":
    "give it a plain name (mv -i with a pattern such as *.crt selects it); to see the bytes of its name",
  "restrict-config-maps":
    "if the product allows it, have it read a Secret instead; until then limit who may read ConfigMaps of this namespace",
  "restrict-table": "limit who may read this table and the backups of the database",
  "separate-cas":
    "give each cluster its own CA when it is next installed; a running cluster can change its CA only if both are trusted for a time",
  "nothing-until-due": "no action is needed until its certificates are due",
  "set-etcd-ca-key":
    "if the key is here under another name, add --set etcdCaKey=FILE (in a cluster file: set)",
  "no-tls-to-renew": "nothing has to be renewed for this connection",
  "check-etcd-hosts": "check the etcd hosts as well, by running this on each",
  "show-etcd-arguments":
    "until the unit starts etcd with flags, an EnvironmentFile or --config-file, renew them by hand; the running process shows its files",
  "restore-if-needed": "if the file is needed, restore it from a backup or recreate it",
  "watch-credential": (p: Texts<"kind">) => `if the ${p.kind} expires, monitor it where it is issued`,
  "check-stale-copies": (p: { readonly places: readonly string[] }) =>
    `that does not update these, so check them afterwards: ${p.places.join(", ")}`,
  "path-only-in-process":
    "it can be read only where the process runs; with a plain path on the node, its dates are checked too",
  "restore-or-unname": (p: Texts<"consumer" | "source">) =>
    `if ${p.consumer} needs it, restore it from a backup or another node before the next restart; if not, remove it from ${p.source}`,
  "list-file": "see what is there",
  "move-manifest-back": "put it back before anything else",
  "restart-pod":
    "if the run did not restart the pod, restart its container, which keeps the old file until then",
  "enable-rotation":
    "to have the kubelet renew it from then on, set rotateCertificates: true in its configuration and restart it",
  "list-csrs": "as an administrator of this cluster, see whether requests are pending",
  "read-rotation-log": "see why the rotation failed",
  "platform-keys-in-config-map":
    "private keys are stored in the ConfigMap tke/certs of the global cluster: any user who may read ConfigMaps there can read etcd",
  "read-platform-page":
    "docs/distributions/tkestack.md lists what is renewed, what is left alone and what is done by hand",
  "add-manager": "if the cluster file lacks it, add it there (roles: [worker])",
  "keep-token-kubeconfig": (p: Texts<"path">) =>
    `do not copy admin.conf over ${p.path}; its token is the one in /etc/kubernetes/known_tokens.csv, which does not expire`,
  renew: "renew (shows the plan first and asks)",
  recreate: "recreate it (an old copy is used as the template, if there is one)",
  "renew-with-new-key": "or renew with a new key",
  "check-clock": "check the clock first",
  "renew-if-clock-right": "if the clock is right",
  "move-damaged-aside": "move the damaged file aside",
  "decrypt-key": "decrypt it with its password",
  "do-not-create-ca": "do not create a new CA: every certificate of the cluster depends on the old one",
  "copy-service-account-keys":
    "or copy sa.key and sa.pub from another control-plane node; never create a new pair: every token of the cluster would become invalid",
  "add-ca-key": (p: Texts<"option">) => `its key is not here: add ${p.option} with the file that has it`,
  "compare-clock": "compare with a correct clock; set this one if it is wrong, and renew only if it is right",
  "plan-maintenance": "plan a maintenance window before that day",
  "compare-installed-ca": "if the clock is right, the wrong CA was installed; compare it on all nodes",
  "renew-ca-before": (p: { readonly notAfter: number; readonly authority: string }) =>
    `treat ${formatDate(p.notAfter)} as its real expiry date, and renew CA ${p.authority} before that day`,
  "copy-ca": "restore it from a backup, or copy it from another control-plane node",
  "copy-from-control-plane":
    "restore it by copying from a control-plane node (OTHER), then restart the programs that read it",
  "regenerate-kubelet-serving":
    "move the damaged files aside and restart the kubelet, which generates or requests a new serving certificate",
  "reissue-truncated":
    "without a backup, its subject and CA are unknown: issue a new certificate as the program's installation guide describes, then restart the program",
  "replace-directory": "replace the empty directory with an empty file",
  "list-link": "see the link and its directory",
  "repoint-link": "restore the target from a backup, or point the link at the newest file",
  "check-space": "check for free space",
  "correct-kubelet-config": (p: Texts<"path">) =>
    `correct ${p.path}; the kubelet does not start with it, and logs why`,
  "correct-manifest": "correct it; the kubelet ignores it too, and logs why",
  "kubelet-renews": "the kubelet renews them automatically before that",
  "renew-cas-before": "treat the CA's expiry date as theirs, and renew the CA before that day",
  "list-node-reasons": "see the reason for each node",
  "restore-object": (p: Texts<"object">) => `restore ${p.object} from a backup`,
  "inspect-object": "see what the object holds",
  "remove-value": "remove the damaged value",
  "read-workload-log": "read its log",
  "renew-if-named-ca-right": (p: Texts<"authority">) => `if CA ${p.authority} is the right one`,
  "restore-replaced-ca": (p: Texts<"object">) =>
    `if the CA was replaced by mistake, restore ${p.object} from a backup`,
  "remove-value-with-copy": (p: Texts<"namespace">) =>
    `or, only if a ConfigMap or Secret in ${p.namespace} holds a copy of it, remove the damaged value`,
  "restrict-namespace": (p: Texts<"namespace">) =>
    `any user who may read Secrets and ConfigMaps in ${p.namespace} has these rights: limit that access, and give each user a separate kubeconfig instead of a copy`,
  "scale-up": "if it should run, scale it up; it reads its certificates when it starts",
  "find-other-half": "if the matching half of the pair is in a backup, restore it",
  "create-pair": "otherwise create a new pair",
  "compare-ca-with-peers": (p: Texts<"authority">) =>
    `compare CA ${p.authority} with the other control-plane nodes (sha256sum): this node may hold the wrong CA`,
  "renew-if-ca-right": "if this node's CA is the right one",
  "renew-anomaly": "newer versions may reject it; a renewed certificate is correct",
  "copy-ca-pair": "copy the CA's certificate and key from another control-plane node or a backup",
  "find-right-ca":
    "compare on every control-plane node; the right certificate is the one that signed the certificates of the running cluster",
  "correct-name": "a renewal corrects the name, and shows the change before it asks",
  "keep-name": (p: Texts<"name">) =>
    `no component here has that name: it may be intended, and a renewal keeps it; if it is not, restore ${p.name} of this node from a backup`,
  "correct-organization": "a renewal corrects the organization, and shows the change before it asks",
  "list-bindings": "as an administrator of this cluster, see what the organization may do",
  "keep-organization": (p: Texts<"name">) =>
    `a renewal keeps it; restore ${p.name} from a backup only if its requests fail with Forbidden`,
  "add-names": "renew it with the missing names",
  "add-usage": "a renewal adds it",
  "narrow-usage": "nothing is broken; find out who issued it, and remove the usage when it is next issued",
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
    "kube-controller-manager does not start when its --cluster-signing-cert-file holds more than one: point that flag at a file with only the signing certificate before its next restart",
  "anomaly-in-ca":
    "it is in the CA's own certificate, which no renewal changes: test it with the newer version before an upgrade",
  "anomaly-in-name":
    "a renewal keeps the name: find out who issued it, and restore the right certificate from a backup",
  "list-contexts": "see which contexts it has",
  "use-context": "select its context",
  "overwrite-kubeconfig": "copy the current one over it",
  "export-kubeconfig": "it contains other clusters too; to use this one",
  "link-kubelet-client": "make it a link to a dated file, as the kubelet does",
  "replace-server": (p: Texts<"former">) =>
    `if no load balancer has taken over ${p.former}, replace the address, then restart the process that reads the file`,
  "intermediate-alone":
    "kube-controller-manager signs kubelet certificates only if its --cluster-signing-cert-file holds this intermediate alone",
  "restart-by-renewal": (p: Texts<"consumer">) =>
    `restart ${p.consumer} in a safe order and verify it (shows the plan first and asks)`,
  "restart-by-hand": "or restart it by hand",
  "if-several-members": "if etcd has several members, do not restart one alone",
  "await-reload": (p: Texts<"consumer">) =>
    `${p.consumer} reloads its files within a minute; verify again after that`,
  "explain-logs": "explain the logs",
  "explain-logs-there": "explain the logs with a copy of this tool",
  "list-listeners": "see what listens",
  "explain-pod-log": "explain its log",
  "restart-workloads": "restart them",
  "restart-workload": "restart it, within its disruption budget",
  "update-api-copies": "update the copy, and restart the workloads that load it",
  "update-known-copy": "update it, if you know the object and who can read it",
  "review-api-copies": "review the objects and update them",
  "name-api-copies":
    "to include an object in every run, also in the daemon's, add it to copies in the cluster file",
  "list-api-copies": "list all of them (in preview)",
  "await-published-copies":
    "wait a minute and verify again; if the finding remains, check kube-controller-manager",
  "copy-without-key":
    "no run gives it a private key; if a client uses this certificate, replace the certificate and its key yourself",
  "renew-with-cert-manager":
    "have cert-manager reissue the certificate, then restart the pods that do not reload it",
  "reissue-api-leaf":
    "the tool or person that created the certificate has to reissue it; then restart the pods that load it",
  "recreate-immutable": "recreate the immutable object as a mutable one, so that it can be updated",
  "check-global-cluster": "check the kubeconfig that globalCluster names in the cluster file",
  "update-without-stage":
    "update the object or restart the pods with kubectl, in the API of this control plane",
  "compare-served": "compare both certificates",
  "if-stored-is-right": "continue only if the stored certificate is the right one",
  "name-runtime": (p: Texts<"option">) => `name the container runtime with ${p.option}; run as root`,
  "newer-in-memory":
    "it keeps the renewed certificate until it is restarted; if the file was restored by mistake, put the newer one back first",
  "restart-unit": "restart the unit when its workloads can be interrupted",
  "stop-unmanaged-container":
    "restart the pod, or stop the container unless the pod has restartPolicy Never or OnFailure",
  "stop-container": "or stop its container by hand; the kubelet starts it again",
  "query-readiness": "query the API server's readiness with the same identity",
  "describe-node": "see the conditions of the node",
  "explain-kubelet-log": "explain the kubelet's log",
  "check-api-services": "see whether it is available",
  "replace-pod": "delete the pod, so that its controller creates a new one",
  "static-pod": "it is a static pod: deleting it through the API restarts nothing",
  "restart-rejected-pod":
    "if this is still a warning in two minutes, the pod holds an old CA or token; restart it",
  "repeat-query": "see what the API rejects",
  "update-cluster-info": "update cluster-info",
  "await-published-ca":
    "do not restart them yet: kube-controller-manager publishes the new certificate in kube-root-ca.crt about a minute after its restart; verify again after that",
  "renew-untraced":
    "no consumer was found; if the file is unused, move it to a directory named old, otherwise renew it by name",
  "observed-unused":
    "only observed, never written by this tool: its issuer renews it; if nothing reads it, move it to another directory",
  "observed-in-use": (p: Texts<"field" | "source">) =>
    `only observed, never written by this tool: its issuer renews it; it is named by ${p.field} in ${p.source}`,
  "signer-not-on-worker":
    "its CA was not found on this worker; if a CA of the cluster signed it, a run that includes a control-plane node renews it",
  "issue-elsewhere":
    "its CA was not found on this node, so it cannot be renewed here: have it issued where the CA is, install it, and restart the process that reads it",
  "reissue-or-remove":
    "no certificate of this node is its original: have its issuer renew it, or remove the user",
  "restore-original": (p: Texts<"original">) =>
    `first restore ${p.original}, which seems to be its original (see its own finding); the copy is then updated from it`,
  "create-kubelet-kubeconfig": (p: Texts<"authority">) =>
    `the key of CA ${p.authority} is not on the kubelet's node, so create its kubeconfig here (before 1.22 the command is kubeadm alpha kubeconfig, and before 1.20 it has no --config)`,
  "install-kubelet-kubeconfig":
    "replace /etc/kubernetes/kubelet.conf with that file (mode 0600), then restart the kubelet, which requests its own certificate",
  "repair-ca-first": (p: Texts<"authority">) =>
    `CA ${p.authority} cannot sign it now; repair the CA first, as its own finding advises`,
  "key-not-read": "its key, or the key of its CA, could not be read",
  "decrypt-first": "decrypt its private key first, as its own finding advises; then renew it",
  "borrow-ca-key": "or copy the CA key here, renew, and remove the key afterwards",
  "recreate-ca": (p: Texts<"authority">) =>
    `if no other control-plane node has CA ${p.authority}, restore it from an old copy or create a new one (shows the plan first and asks)`,
  "find-serving-request": "find the node's pending request for the signer kubernetes.io/kubelet-serving",
  "approve-request": "approve it",
  "then-recreate": "then recreate it (an old copy is used as the template, if there is one)",
  "find-owner": "find out who that user is",
  "change-owner": "if no process needs this owner",
  "recreate-damaged":
    "or move it aside and recreate it (an old copy is used as the template, if there is one)",
  "recreate-directory": "remove the empty directory and recreate the file",
  "roll-back-abandoned-run": "or, only if that process is gone, roll the run back",
  "restore-from-backup": "restore it from a backup",
  "convert-public-key":
    "it has to be a public key in PEM format; to print an OpenSSH public key in that format",
};
