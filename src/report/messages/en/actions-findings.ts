// English: the actions for findings. A command follows its text after a colon.
import { formatDate } from "../../time.ts";
import type { Texts } from "../types.ts";

export const findingActions = {
  "log-in": (p: Texts<"node">) => `log in to ${p.node} as root`,
  "use-cluster-file": (p: Texts<"cluster">) =>
    `in the commands below, FILE is the cluster file of ${p.cluster}. Do not modify the run's files (.perennial-...) until the run has finished`,
  "list-node-root": "list the directory that the node's root field specifies in the cluster file",
  "compare-ca-fingerprints": "compare the fingerprints",
  "copy-ca-from-others": (p: { readonly others: readonly string[] }) =>
    `if the CA on ${p.others.join(", ")} is correct, copy the CA certificate and key to this node, then renew the certificates on this node`,
  "show-members": "check the status of the etcd members",
  "recreate-cluster-file": (p: Texts<"host" | "name">) =>
    `if ${p.host} or its cluster file is lost, create a new cluster file on any control-plane node (name: ${p.name}). With the new file, the same commands resume the run from the journal copies on the nodes, or mark the run as finished on this node`,
  "finish-abandoned-run": "only if the process that holds the lock is no longer running, finish the run",
  "set-journal-aside":
    "the unreadable journal blocks new runs. After you have resolved the run's changes, move the run's directory aside",
  "update-copy": "update the copy",
  "restrict-mode": "restrict access",
  "find-run-of-leftovers":
    "check for an unfinished run, because resume or rollback removes the run's temporary files",
  "remove-leftovers": "if there is no unfinished run, remove the temporary files",
  "protect-admin-credentials":
    "keep the credentials readable by root only, and give each user a separate kubeconfig instead of a copy",
  "shorten-lifetime":
    "this is not urgent; at the next renewal, choose a lifetime of years instead of decades, and keep the key readable by root only",
  "search-manifest": (p: Texts<"path">) =>
    `the manifest is not in any standard location: first restore ${p.path} from a backup, or search the whole node`,
  "move-manifest-copy": "move the copy out of the directory",
  "use-kubeadm-profile": "if kubeadm created this node, use the kubeadm profile",
  "set-platform-version": "if the platform has been upgraded to 1.2.5 or later, pass its current version",
  "renew-kubeadm-files": "to renew only kubeadm's files",
  "show-unit": "show the unit's configuration",
  "inspect-each": "check the expiry date of each certificate that the unit uses",
  "reissue-or-remove-user": (p: Texts<"path">) =>
    `if the certificate is needed, have its issuer renew it; otherwise, remove the user from ${p.path}`,
  "compare-service-account-keys":
    "copy sa.key and sa.pub from the node whose tokens are accepted. To compare the keys, run on every control-plane node",
  "keep-service-account-keys":
    "never create a new service account key pair: all service account tokens would become invalid",
  "set-trusted-ca": (p: Texts<"wanted" | "path">) =>
    `unless the server uses a different CA, set certificate-authority to ${p.wanted} in ${p.path}, and restart the process that reads the kubeconfig`,
  "renew-once-expired": "if the embedded certificate expires, renew it",
  "use-rotated-client": (p: Texts<"path">) =>
    `to use the rotated certificate, set client-certificate and client-key to ${p.path} in the kubeconfig, then restart the kubelet`,
  "renew-through-link": "if the symlink is intended, allow Perennial to modify its target",
  "rename-file":
    "rename the file to an ASCII name (use mv -i with a pattern such as *.crt); to show the bytes of its name",
  "restrict-config-maps":
    "if the application supports Secrets, move the key to a Secret. While the key is in a ConfigMap, restrict who can read ConfigMaps in this namespace",
  "restrict-table": "restrict who can read this table and the backups of the database",
  "separate-cas":
    "give each cluster a separate CA when you next install the cluster; a running cluster can change its CA only by temporarily trusting both CAs",
  "nothing-until-due": "no action is needed until the certificates of this CA are due for renewal",
  "set-etcd-ca-key":
    "if the CA key is on this node under another name, add --set etcdCaKey=FILE (in a cluster file, use the set field)",
  "no-tls-to-renew": "nothing has to be renewed for this connection",
  "check-etcd-hosts": "to check etcd's certificates, run on each etcd host",
  "show-etcd-arguments":
    "until the unit starts etcd with flags, an EnvironmentFile or --config-file, renew etcd's certificates manually. To see which files the running process uses",
  "restore-if-needed": "if the file is needed, restore it from a backup or recreate it",
  "watch-credential": (p: Texts<"kind">) =>
    `if the ${p.kind} has an expiry date, monitor it in the system that issues it`,
  "check-stale-copies": (p: { readonly places: readonly string[] }) =>
    `the distribution's renewal does not update the following locations, so check them afterwards: ${p.places.join(", ")}`,
  "path-only-in-process":
    "only the process itself can read this path. For Perennial to check the expiry date, store the certificate at a regular path on the node",
  "restore-or-unname": (p: Texts<"consumer" | "source">) =>
    `if ${p.consumer} needs the file, restore it from a backup or another node before the next restart; otherwise, remove its path from ${p.source}`,
  "list-file": "check the path",
  "move-manifest-back": "move the manifest back first",
  "restart-pod":
    "if the run did not restart the pod, restart its container so that it loads the renewed certificate",
  "enable-rotation":
    "to enable automatic rotation, set rotateCertificates: true in the kubelet's configuration and restart the kubelet",
  "list-csrs": "as an administrator of this cluster, check for pending CSRs",
  "read-rotation-log": "find out why the rotation failed",
  "platform-keys-in-config-map":
    "private keys are stored in the ConfigMap tke/certs of the global cluster: any user who can read ConfigMaps there can read etcd",
  "read-platform-page":
    "docs/distributions/tkestack.md lists the renewed certificates, the unchanged files and the manual steps",
  "add-manager": "if the manager node is not in the cluster file, add it (roles: [worker])",
  "keep-token-kubeconfig": (p: Texts<"path">) =>
    `do not overwrite ${p.path} with admin.conf: the file uses the token in /etc/kubernetes/known_tokens.csv, which does not expire`,
  renew: "renew (asks you to confirm the plan)",
  recreate: "recreate the file (an old copy is used as the template, if there is one)",
  "renew-with-new-key": "or renew with a new key",
  "check-clock": "check the clock first",
  "renew-if-clock-right": "if the clock is correct, renew",
  "move-damaged-aside": "move the damaged file aside",
  "decrypt-key": "decrypt the private key with its password",
  "do-not-create-ca": "do not create a new CA: all certificates in the cluster depend on the existing one",
  "copy-service-account-keys":
    "or copy sa.key and sa.pub from another control-plane node; never create a new service account key pair: all service account tokens would become invalid",
  "add-ca-key": (p: Texts<"option">) =>
    `the CA's private key was not found: specify the key file with ${p.option}`,
  "compare-clock":
    "compare the system clock with a reliable time source, and correct the clock if necessary before you renew",
  "plan-maintenance": "plan a maintenance window before the expiry date",
  "compare-installed-ca":
    "if the clock is correct, the wrong CA was installed; compare the CA certificate on all nodes",
  "renew-ca-before": (p: { readonly notAfter: number; readonly authority: string }) =>
    `treat ${formatDate(p.notAfter)} as the certificate's effective expiry date, and renew CA ${p.authority} before that date`,
  "copy-ca": "restore the file from a backup, or copy it from another control-plane node",
  "copy-from-control-plane":
    "copy the file from a control-plane node (OTHER in the command), then restart the programs that read the file",
  "regenerate-kubelet-serving":
    "move the damaged files aside and restart the kubelet, which generates or requests a new serving certificate",
  "reissue-truncated":
    "without a backup, the certificate's subject and CA are unknown: issue a new certificate as the program's installation guide describes, then restart the program",
  "replace-directory": "replace the empty directory with an empty file",
  "list-link": "list the symlink and its directory",
  "repoint-link": "restore the target from a backup, or point the symlink at the newest file",
  "check-space": "check for free space",
  "correct-kubelet-config": (p: Texts<"path">) =>
    `correct ${p.path}; the kubelet fails to start with an invalid configuration, and logs the reason`,
  "correct-manifest": "correct the manifest; the kubelet ignores an invalid manifest, and logs the reason",
  "kubelet-renews": "the kubelet renews these certificates automatically before they expire",
  "renew-cas-before":
    "treat the CA's expiry date as the expiry date of these certificates, and renew the CA before that date",
  "list-node-reasons": "show the error for each node",
  "restore-object": (p: Texts<"object">) => `restore ${p.object} from a backup`,
  "inspect-object": "inspect the object",
  "remove-value": "remove the damaged value",
  "read-workload-log": "read the workload's log",
  "renew-if-named-ca-right": (p: Texts<"authority">) =>
    `if CA ${p.authority} is correct, renew the certificate`,
  "restore-replaced-ca": (p: Texts<"object">) =>
    `if the CA was replaced by mistake, restore ${p.object} from a backup`,
  "remove-value-with-copy": (p: Texts<"namespace">) =>
    `or, only if a ConfigMap or Secret in ${p.namespace} contains a copy of the kubeconfig, remove the damaged key from its Secret or ConfigMap`,
  "restrict-namespace": (p: Texts<"namespace">) =>
    `any user who can read Secrets and ConfigMaps in ${p.namespace} can use these credentials: limit that access, and give each user a separate kubeconfig instead of a copy`,
  "scale-up": "if the workload should be running, scale it up (its pods load the certificates at startup)",
  "find-other-half": "if the matching certificate or key is in a backup, restore it",
  "create-pair": "otherwise, create a new certificate and key",
  "compare-ca-with-peers": (p: Texts<"authority">) =>
    `compare CA ${p.authority} with the other control-plane nodes (sha256sum): this node may have the wrong CA`,
  "renew-if-ca-right": "if this node's CA is correct, renew",
  "renew-anomaly": "newer Kubernetes or etcd versions may reject the certificate; a renewal corrects it",
  "copy-ca-pair": "copy the CA's certificate and key from another control-plane node or a backup",
  "find-right-ca":
    "the correct CA is the one that signed the certificates of the running cluster. To compare the CA certificates, run on every control-plane node",
  "correct-name": "a renewal corrects the common name, and shows the change for confirmation",
  "keep-name": (p: Texts<"name">) =>
    `no component on this node uses that common name, so a renewal keeps the name. If the name is not intended, restore ${p.name} of this node from a backup`,
  "correct-organization": "a renewal corrects the organization, and shows the change for confirmation",
  "list-bindings":
    "as an administrator of this cluster, check the permissions of the group in the certificate's organization",
  "keep-organization": (p: Texts<"name">) =>
    `a renewal keeps the organization; restore ${p.name} from a backup only if requests that use it fail with Forbidden`,
  "add-names": "renew the certificate with the missing SANs",
  "add-usage": "a renewal adds the missing key usage",
  "narrow-usage":
    "the extra key usage causes no failures; find out who issued the certificate, and remove the usage when the certificate is next issued",
  "replace-with-leaf": "a renewal replaces the CA certificate with a leaf certificate",
  "restore-old-ca": (p: Texts<"path">) =>
    `restore the old ${p.path} from another node or a backup, even if it has expired`,
  "extract-old-ca": "restore the old certificate, even if it has expired",
  "replace-leaf-with-ca": (p: Texts<"path">) =>
    `copy ${p.path} from another control-plane node or a backup. To show the subject, issuer and CA flag of the file`,
  "chain-is-kept":
    "a renewal replaces the leaf certificate and keeps the rest of the chain; before you use kubeadm older than 1.24, remove the rest of the chain from the file",
  "reorder-chain":
    "back up the file, then edit it so that the leaf certificate comes before the intermediate certificates",
  "single-signing-certificate":
    "kube-controller-manager does not start when its --cluster-signing-cert-file contains more than one certificate: point that flag at a file with only the signing certificate before kube-controller-manager next restarts",
  "anomaly-in-ca":
    "the problem is in the CA certificate, and a renewal does not fix it: before you upgrade Kubernetes or etcd, test that the new version accepts the CA certificate",
  "anomaly-in-name":
    "a renewal does not correct the name: find out who issued the certificate, and restore the correct certificate from a backup",
  "list-contexts": "list the contexts in the kubeconfig",
  "use-context": "set current-context to an existing context",
  "overwrite-kubeconfig": "overwrite the file with the kubeconfig of the current cluster",
  "export-kubeconfig": "the file also contains other clusters. To use the kubeconfig of the current cluster",
  "link-kubelet-client": "replace the file with a symlink to a timestamped file, as the kubelet does",
  "replace-server": (p: Texts<"former">) =>
    `if no load balancer has taken over ${p.former}, replace the address, then restart the process that reads the file`,
  "intermediate-alone":
    "kube-controller-manager signs kubelet certificates only if its --cluster-signing-cert-file contains only this intermediate CA",
  "restart-by-renewal": (p: Texts<"consumer">) =>
    `restart ${p.consumer} in a safe order and verify it (asks you to confirm the plan)`,
  "restart-by-hand": "or restart the process manually",
  "if-several-members": "if etcd has several members, do not restart a single member manually",
  "await-reload": (p: Texts<"consumer">) =>
    `${p.consumer} reloads its files within a minute; wait a minute, then verify again`,
  "explain-logs": "diagnose the logs",
  "explain-logs-there": "copy Perennial to the node and diagnose the logs there",
  "list-listeners": "list the listening ports",
  "explain-pod-log": "diagnose the pod's log",
  "restart-workloads": "restart the workloads",
  "restart-workload": "restart the workload (its PodDisruptionBudget is respected)",
  "update-api-copies": "update the copy, and restart the workloads that load it",
  "update-known-copy": "if you recognize the object and trust everyone who can read it, update the copy",
  "review-api-copies": "review the objects and update them",
  "name-api-copies":
    "to include an object in every run, including the daemon's runs, add it to the copies field of the cluster file",
  "list-api-copies": "list all outdated objects (see the preview field of the output)",
  "await-published-copies":
    "wait a minute and verify again; if the finding remains, check kube-controller-manager",
  "copy-without-key":
    "Perennial never adds a private key to an object that has none; if a client uses this certificate, replace the certificate and its key yourself",
  "renew-with-cert-manager":
    "have cert-manager reissue the certificate, then restart the pods that do not reload it",
  "reissue-api-leaf":
    "the tool or person that created the certificate has to reissue it; then restart the pods that load the certificate",
  "recreate-immutable": "recreate the immutable object as a mutable one, so that it can be updated",
  "check-global-cluster": "check the kubeconfig in the globalCluster field of the cluster file",
  "update-without-stage":
    "use kubectl with this control plane's API server to update the object or restart the pods",
  "compare-served": "compare the stored certificate with the served certificate",
  "if-stored-is-right": "continue only if the stored certificate is correct",
  "name-runtime": (p: Texts<"option">) => `specify the container runtime with ${p.option}; run as root`,
  "newer-in-memory":
    "the process uses the renewed certificate until it is restarted; if the older file was restored by mistake, restore the newer file before the restart",
  "restart-unit": "restart the unit when its workloads can be interrupted",
  "stop-unmanaged-container":
    "restart the pod, or stop the container unless the pod has restartPolicy Never or OnFailure",
  "stop-container": "or stop the container manually, so that the kubelet restarts it",
  "query-readiness": "query the API server's readiness with the same credentials",
  "describe-node": "check the node's conditions",
  "explain-kubelet-log": "diagnose the kubelet's log",
  "check-api-services": "check whether the APIService is available",
  "replace-pod": "delete the pod, so that its controller creates a new one",
  "static-pod": "the pod is a static pod: deleting it through the API does not restart it",
  "restart-rejected-pod":
    "if the warning remains after two minutes, the pod is using an old CA or token; restart the pod",
  "repeat-query": "repeat the query to see the API's error",
  "update-cluster-info": "update cluster-info",
  "await-published-ca":
    "do not restart the pods yet: kube-controller-manager publishes the new CA certificate in kube-root-ca.crt about a minute after it restarts. Wait a minute, then verify again",
  "renew-untraced":
    "no process was found that uses this certificate. If the file is unused, move it to a directory named old. Otherwise, renew it by name",
  "observed-unused":
    "Perennial only monitors this certificate: its issuer must renew it. If no process reads the file, move the file to another directory",
  "observed-in-use": (p: Texts<"field" | "source">) =>
    `Perennial only monitors this certificate: its issuer must renew it. The certificate is referenced by ${p.field} in ${p.source}`,
  "signer-not-on-worker":
    "the certificate's CA was not found on this worker. If a CA of the cluster signed the certificate, renew it in a run that includes a control-plane node",
  "issue-elsewhere":
    "the certificate cannot be renewed on this node, because its CA was not found. Have the CA reissue the certificate, install the new certificate, and restart the process that reads it",
  "reissue-or-remove":
    "the certificate is not a copy of any other certificate on this node: have its issuer renew it, or remove the user from the kubeconfig",
  "restore-original": (p: Texts<"original">) =>
    `this file appears to be a copy of ${p.original}. First restore that certificate, as described in its finding, so that a renewal can update the copy`,
  "create-kubelet-kubeconfig": (p: Texts<"authority">) =>
    `the key of CA ${p.authority} is not on the kubelet's node, so create the kubelet's kubeconfig on a node that has the key (before 1.22 the command is kubeadm alpha kubeconfig, and before 1.20 it has no --config)`,
  "install-kubelet-kubeconfig":
    "replace /etc/kubernetes/kubelet.conf with the new kubeconfig (mode 0600), then restart the kubelet, which requests its own certificate",
  "repair-ca-first": (p: Texts<"authority">) =>
    `CA ${p.authority} cannot sign the certificate; repair the CA first, as described in the finding for the CA`,
  "key-not-read": "the private key of the certificate or of its CA could not be read",
  "decrypt-first":
    "decrypt the private key first, as described in the finding for the key; then renew the certificate",
  "borrow-ca-key": "or copy the CA key to this node, renew, and remove the key afterwards",
  "recreate-ca": (p: Texts<"authority">) =>
    `if no other control-plane node has CA ${p.authority}, restore the CA from an old copy or create a new CA (asks you to confirm the plan)`,
  "find-serving-request": "find the node's pending CSR for the signer kubernetes.io/kubelet-serving",
  "approve-request": "approve the CSR",
  "then-recreate": "then recreate the file (an old copy is used as the template, if there is one)",
  "find-owner": "identify the user who owns the file",
  "change-owner": "if no process needs to access the file as that user, change the owner to root",
  "recreate-damaged":
    "or move the file aside and recreate it (an old copy is used as the template, if there is one)",
  "recreate-directory": "remove the empty directory and recreate the file",
  "roll-back-abandoned-run":
    "or, only if the process that holds the lock is no longer running, roll back the run",
  "restore-from-backup": "restore the file from a backup",
  "convert-public-key":
    "the file must contain a public key in PEM format. To print an OpenSSH public key in that format",
};
