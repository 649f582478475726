// English: the actions for findings. A command follows its text after a colon.
import { formatDate } from "../../time.ts";
import type { Texts } from "../types.ts";

export const findingActions = {
  "log-in": (p: Texts<"node">) => `log in to ${p.node} as root`,
  "use-cluster-file": (p: Texts<"cluster">) =>
    `in the commands below, FILE is the cluster file of ${p.cluster}. Do not modify the temporary files (.perennial-...) of the unfinished run until that run has finished`,
  "keep-staged-files": "do not modify the temporary files (.perennial-...) until the run has finished",
  "list-node-root": "list the directory that the node's root field specifies in the cluster file",
  "compare-ca-fingerprints": "compare the CA fingerprints of the nodes",
  "copy-ca-from-others": (p: { readonly others: readonly string[] }) =>
    `if the CA on ${p.others.join(", ")} is correct, copy the CA certificate and key to this node, then renew the certificates on this node`,
  "copy-current-ca": (p: Texts<"node" | "from" | "path">) =>
    `copy ${p.from} from ${p.node} to ${p.path} on this worker. Do not copy the CA's key`,
  "embed-current-ca": "then replace the CA in the kubeconfig",
  "reload-current-ca": "then restart the kubelet, and recreate the pods on this worker",
  "show-members": "check the status of the etcd members",
  "recreate-cluster-file": (p: Texts<"host" | "name">) =>
    `only if ${p.host}, which started the run, or its cluster file is lost, generate a new cluster file with name: ${p.name} on any control-plane node. Then run the commands below with the new file: the nodes have copies of the run's journal, from which the run is resumed or marked as finished`,
  "finish-abandoned-run": "only if the process that holds the lock is no longer running, finish the run",
  "set-journal-aside":
    "no new run can start while an earlier run's journal is unreadable. Check and repair the files that the earlier run changed, then move that run's directory aside",
  "update-copy": "update the outdated copy of the certificate",
  "restrict-mode": "restrict the file's permissions",
  "find-run-of-leftovers":
    "check for an unfinished run, because resume or rollback removes the run's temporary files",
  "remove-leftovers": "if there is no unfinished run, remove the temporary files",
  "protect-admin-credentials":
    "keep the credentials readable by root only, and give each user a separate kubeconfig instead of a copy",
  "shorten-lifetime":
    "this is not urgent; at the next renewal, choose a certificate lifetime of years instead of decades, and keep the key readable by root only",
  "search-manifest": (p: Texts<"path">) =>
    `the static pod manifest was not found in the usual directories: restore ${p.path} from a backup, or search the whole node`,
  "move-manifest-copy":
    "move the duplicate manifest out of the kubelet's manifest directory (this can restart the pod, so change one node at a time)",
  "use-kubeadm-profile": "if kubeadm created this node, use the kubeadm profile",
  "set-platform-version": "if TKEStack has been upgraded to 1.2.5 or later, pass its current version",
  "renew-kubeadm-files": "to renew only the certificate files that kubeadm manages",
  "show-unit": "show the systemd unit's configuration",
  "inspect-each": "check the expiry date of each certificate that the systemd unit uses",
  "reissue-or-remove-user": (p: Texts<"path">) =>
    `if the certificate is needed, have its issuer renew it; otherwise, remove its user entry from ${p.path}`,
  "compare-service-account-keys":
    "copy sa.key and sa.pub from the node whose tokens are accepted. To compare the keys, run on every control-plane node",
  "keep-service-account-keys":
    "never create a new service account key pair manually: all service account tokens would become invalid. The rotate command replaces it safely",
  "set-trusted-ca": (p: Texts<"wanted" | "path">) =>
    `if the API server's certificate is signed by this node's CA, set certificate-authority to ${p.wanted} in ${p.path}, and restart the process that reads the kubeconfig`,
  "renew-once-expired": "renew the certificate that is embedded in the kubelet's kubeconfig if it expires",
  "use-rotated-client": (p: Texts<"path">) =>
    `to use the rotated certificate, set client-certificate and client-key to ${p.path} in the kubeconfig, then restart the kubelet`,
  "renew-through-link": "if the symlink is intended, allow Perennial to modify its target",
  "rename-file":
    "rename the file to an ASCII name (use mv -i with a pattern such as *.crt); to show the bytes of its name",
  "restrict-config-maps":
    "if the application supports Secrets, move the key to a Secret. While the key is in a ConfigMap, restrict who can read ConfigMaps in this namespace",
  "restrict-table":
    "restrict who can read the database table that holds the private key, and the backups of the database",
  "restore-rotation-changes": "apply the rotation's changes to the node again",
  "show-open-rotation": "show the rotation's stage and what still depends on the old keys",
  "rotate-lost-key":
    "only if no other control-plane node or backup has the key, and no external CA holds it, replace the CA with a new one",
  "rotate-service-account-key": "to replace the key pair, rotate it",
  "separate-cas": "give each cluster a separate CA; the rotate command replaces the CA of a running cluster",
  "nothing-until-due": "no action is needed until the certificates that this CA signed are due for renewal",
  "set-etcd-ca-key":
    "if etcd's CA key is on this node under another file name, add --set etcdCaKey=FILE (in a cluster file, use the set field)",
  "no-tls-to-renew": "a connection without TLS has no certificates to renew",
  "check-etcd-hosts": "to check etcd's certificates, run on each etcd host",
  "show-etcd-arguments":
    "Perennial finds etcd's certificates only if the systemd unit sets them with flags, an EnvironmentFile or --config-file; otherwise, renew them manually. To see which files the running etcd uses",
  "restore-if-needed": "if the file is needed, restore it from a backup or recreate it",
  "watch-credential": (p: Texts<"kind">) =>
    `if the ${p.kind} has an expiry date, monitor it in the system that issues it`,
  "check-stale-copies": (p: { readonly places: readonly string[] }) =>
    `the distribution's own renewal procedure does not update the following locations, so check them afterwards: ${p.places.join(", ")}`,
  "path-only-in-process":
    "the certificate's path is accessible only to the process that uses it. To let Perennial check the expiry date, store the certificate at a regular path on the node",
  "restore-or-unname": (p: Texts<"consumer" | "source">) =>
    `if ${p.consumer} needs the file, restore it from a backup or another node before the next restart; otherwise, remove its path from ${p.source}`,
  "list-file": "check the path",
  "move-manifest-back": "first move the static pod manifest back to the kubelet's manifest directory",
  "restart-pod":
    "if the renewal did not restart the pod, restart its container so that it loads the renewed certificate",
  "enable-rotation":
    "to enable automatic rotation, set rotateCertificates: true in the kubelet's configuration and restart the kubelet",
  "list-csrs": "as an administrator of this cluster, check for pending CSRs",
  "read-rotation-log": "find out why the kubelet's certificate rotation failed",
  "platform-keys-in-config-map":
    "TKEStack stores private keys in the ConfigMap tke/certs of its global cluster: any user who can read that ConfigMap can use the keys to read etcd's data",
  "read-platform-page":
    "docs/distributions/tkestack.md describes which certificates Perennial renews, which files it leaves unchanged, and the manual steps",
  "add-manager":
    "if the node that runs the distribution's management server is not in the cluster file, add it (roles: [worker])",
  "keep-token-kubeconfig": (p: Texts<"path">) =>
    `do not overwrite ${p.path} with admin.conf: the file uses the token in /etc/kubernetes/known_tokens.csv, which does not expire`,
  renew: "renew the certificates (asks you to confirm the plan)",
  recreate: "recreate the file (with the subject and SANs of an old copy, if one is found)",
  "renew-with-new-key": "or renew the certificate with a new private key",
  "check-clock": "check the node's clock first",
  "renew-if-clock-right": "if the node's clock is correct, renew the certificates",
  "move-damaged-aside": "move the damaged file aside",
  "decrypt-key": "decrypt the private key with its password",
  "do-not-create-ca": "do not create a new CA: all certificates in the cluster depend on the existing one",
  "copy-service-account-keys":
    "or copy sa.key and sa.pub from another control-plane node; never create a new service account key pair manually: all service account tokens would become invalid",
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
    "copy the file from a control-plane node (replace OTHER with that node's address), then restart the programs that read the file",
  "regenerate-kubelet-serving":
    "move the damaged files aside and restart the kubelet, which generates or requests a new serving certificate",
  "reissue-truncated":
    "if there is no backup, the damaged certificate's subject and CA are unknown: issue a new certificate as the program's installation guide describes, then restart the program",
  "replace-directory": "replace the empty directory with an empty file",
  "list-link": "list the symlink and its directory",
  "repoint-link":
    "restore the symlink's missing target from a backup, or point the symlink at the newest certificate file",
  "check-space": "check for free disk space",
  "correct-kubelet-config": (p: Texts<"path">) =>
    `correct ${p.path}, or restore it from a backup or a similar node; the kubelet fails to start with an invalid configuration, and logs the reason`,
  "correct-manifest": "correct the manifest; the kubelet ignores an invalid manifest, and logs the reason",
  "kubelet-renews": "the kubelet renews these certificates automatically before they expire",
  "renew-cas-before":
    "treat the CA's expiry date as the expiry date of these certificates, and renew the CA before that date",
  "list-node-reasons": "show the error for each node",
  "restore-object": (p: Texts<"object">) => `restore ${p.object} from a backup`,
  "inspect-object": "inspect the object",
  "remove-value": "remove the damaged key from its Secret or ConfigMap",
  "read-workload-log": "read the workload's log",
  "renew-if-named-ca-right": (p: Texts<"authority">) =>
    `if CA ${p.authority} is correct, renew the certificate`,
  "restore-replaced-ca": (p: Texts<"object">) =>
    `if the CA was replaced by mistake, restore ${p.object} from a backup`,
  "remove-value-with-copy": (p: Texts<"namespace">) =>
    `or remove the damaged kubeconfig from its Secret or ConfigMap so that a renewal recreates it; this works only if another ConfigMap or Secret in ${p.namespace} has a copy of that kubeconfig`,
  "restrict-namespace": (p: Texts<"namespace">) =>
    `any user who can read Secrets and ConfigMaps in ${p.namespace} can use these credentials: limit that access, and give each user a separate kubeconfig instead of a copy`,
  "scale-up": "if the workload should be running, scale it up (its pods load the certificates at startup)",
  "find-other-half": "if a backup has a certificate and key that match, restore them",
  "create-pair": "if no backup has a matching pair, create a new certificate and key",
  "compare-ca-with-peers": (p: Texts<"authority">) =>
    `compare CA ${p.authority} with the other control-plane nodes (sha256sum): this node may have the wrong CA`,
  "renew-if-ca-right": "if this node's CA is correct, renew the certificate",
  "renew-anomaly":
    "newer Kubernetes or etcd versions may reject this nonconforming certificate; a renewal replaces it with a conforming one",
  "copy-signing-key": ({ node }: Texts<"node">) => `copy the key from ${node}, with mode 0600`,
  "restore-signing-key": "copy the key from another control-plane node or a backup",
  "stop-signing": ({ source }: Texts<"source">) =>
    `if an external CA holds the key, set the cluster-signing flags in ${source} to empty values, as kubeadm does`,
  "copy-ca-pair": "copy the CA's certificate and key from another control-plane node or a backup",
  "find-right-ca":
    "the correct CA is the one that signed the certificates of the running cluster. To compare the CA certificates, run on every control-plane node",
  "correct-name": "a renewal corrects the common name, and shows the change for confirmation",
  "keep-name": (p: Texts<"name">) =>
    `a renewal keeps the unexpected common name, because no component on this node depends on it. If the name is wrong, restore this node's ${p.name} from a backup`,
  "correct-organization":
    "a renewal corrects the certificate's organization (O), and shows the change for confirmation",
  "list-bindings":
    "as an administrator of this cluster, check the RBAC bindings of the group named in the certificate's organization (O) field",
  "keep-organization": (p: Texts<"name">) =>
    `a renewal keeps the certificate's organization (O); restore ${p.name} from a backup only if requests that use the certificate fail with Forbidden`,
  "add-names": "renew the certificate and add the missing SANs",
  "add-usage": "a renewal adds the missing key usage",
  "narrow-usage":
    "the extra key usage causes no failures; find out who issued the certificate, and remove the usage when the certificate is next issued",
  "replace-with-leaf":
    "a renewal replaces this certificate, which is wrongly marked as a CA, with a leaf certificate",
  "restore-old-ca": (p: Texts<"path">) =>
    `restore the old ${p.path} from another node or a backup, even if it has expired`,
  "extract-old-ca": "restore the previous CA certificate, even if it has expired",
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
    "a renewal does not correct the malformed name in the certificate: find out who issued the certificate, and restore the correct certificate from a backup",
  "list-contexts": "list the contexts in the kubeconfig",
  "use-context": "set current-context to an existing context",
  "overwrite-kubeconfig": "overwrite the outdated kubeconfig with the kubeconfig of the current cluster",
  "export-kubeconfig":
    "the outdated kubeconfig also has entries for other clusters, so do not overwrite it. To use the current cluster's kubeconfig instead",
  "link-kubelet-client":
    "replace the kubelet's client certificate file with a symlink to a timestamped file, as the kubelet does",
  "replace-server": (p: Texts<"former">) =>
    `unless ${p.former} is now a load balancer's address, update the server address in the kubeconfig, then restart the process that reads the kubeconfig`,
  "intermediate-alone":
    "kube-controller-manager signs kubelet certificates only if its --cluster-signing-cert-file contains only this intermediate CA",
  "restart-by-renewal": (p: Texts<"consumer">) =>
    `restart ${p.consumer} in a safe order and verify it (asks you to confirm the plan)`,
  "restart-by-hand": "or restart the process manually",
  "if-several-members": "if etcd has several members, do not restart a single member manually",
  "await-reload": (p: Texts<"consumer">) =>
    `${p.consumer} reloads its files within a minute; wait a minute, then verify again`,
  "explain-logs": "search the logs for the cause",
  "explain-logs-there": "copy Perennial to the node and run diagnose there",
  "list-listeners": "list the listening ports",
  "explain-pod-log": "search the pod's log for the cause",
  "restart-workloads": "restart the workloads",
  "restart-workload": "restart the workload (its PodDisruptionBudget is respected)",
  "update-api-copies":
    "update the certificate copy in the Kubernetes object, and restart the workloads that load it",
  "update-known-copy":
    "if you recognize the Kubernetes object and trust everyone who can read it, update the certificate copy in it",
  "review-api-copies": "review the Kubernetes objects that hold outdated certificates, and update them",
  "name-api-copies":
    "to update the certificates in a Kubernetes object in every run, including the daemon's runs, add it to the copies field of the cluster file",
  "list-api-copies": "list all outdated objects (see the preview field of the output)",
  "await-published-copies":
    "wait a minute and verify again; if Kubernetes still has not updated the object, check kube-controller-manager",
  "copy-without-key":
    "Perennial never adds a private key to an object that has none; if a client uses this certificate, replace the certificate and its key yourself",
  "renew-with-cert-manager":
    "have cert-manager reissue the certificate, then restart the pods that do not reload it",
  "reissue-secret": "reissue the certificate with the cluster's CA, and restart the pods that load it",
  "list-due-secrets": "check the API, and list the certificates that are due with the command for each",
  "update-at-source": "replace the certificates through the tool that created this object",
  "reissue-api-leaf":
    "the tool or person that created the certificate has to reissue it; then restart the pods that load the certificate",
  "recreate-immutable":
    "save the immutable object to a private file, and recreate it as a mutable one (a node keeps the old data until none of its pods mounts the object)",
  "check-global-cluster": "check the kubeconfig in the globalCluster field of the cluster file",
  "update-without-stage":
    "to update the object or restart the pods, run kubectl against the hosted control plane's own API server",
  "compare-served": "compare the stored certificate with the served certificate",
  "if-stored-is-right":
    "run the next command only if the stored certificate is the one that the process should serve",
  "name-runtime": (p: Texts<"option">) => `specify the container runtime with ${p.option}; run as root`,
  "newer-in-memory":
    "the process holds a newer certificate in memory and would load the older one from disk at its next restart; if the older file was restored by mistake, restore the newer file first",
  "restart-unit": "restart the systemd unit at a time when an interruption is acceptable",
  "stop-unmanaged-container":
    "restart the pod; if its restartPolicy is Always, you can stop the container instead, and the kubelet restarts it",
  "stop-container": "or stop the container manually, so that the kubelet restarts it",
  "query-readiness": "query the API server's readiness with the same credentials",
  "describe-node": "check the node's conditions",
  "explain-kubelet-log": "search the kubelet's log for the cause",
  "check-api-services": "check whether the APIService is available",
  "replace-pod": "delete the pod, so that its controller creates a new one",
  "static-pod": "the pod is a static pod: deleting it through the API does not restart it",
  "restart-rejected-pod":
    "if the pod still logs authentication errors after two minutes, the pod is using an old CA or token; restart the pod",
  "repeat-query": "repeat the failed request to see the API server's error",
  "update-cluster-info": "update the CA certificate in the ConfigMap cluster-info",
  "await-published-ca":
    "do not restart the pods yet: kube-controller-manager publishes the new CA certificate in kube-root-ca.crt about a minute after it restarts. Wait a minute, then verify again",
  "renew-untraced":
    "no process was found that uses this certificate. If the file is unused, move it to a directory named old, which Perennial ignores. Otherwise, renew it explicitly",
  "observed-unused":
    "Perennial only monitors this certificate: its issuer must renew it. If no process reads the file, move the file to another directory",
  "observed-in-use": (p: Texts<"field" | "source">) =>
    `Perennial only monitors this certificate: its issuer must renew it. The certificate is referenced by ${p.field} in ${p.source}`,
  "signer-not-on-worker":
    "the certificate's CA was not found on this worker. If a CA of the cluster signed the certificate, renew it with a cluster file that also lists a control-plane node",
  "issue-elsewhere":
    "the certificate cannot be renewed on this node, because its CA was not found. Have the CA reissue the certificate, install the new certificate, and restart the process that reads it",
  "reissue-or-remove":
    "the certificate is not a copy of any other certificate on this node: have its issuer renew it, or remove the user from the kubeconfig",
  "restore-original": (p: Texts<"original">) =>
    `this file appears to be a copy of ${p.original}. Restore that certificate first (see the hint for it in this output), so that a renewal can update the copy`,
  "create-kubelet-kubeconfig": (p: Texts<"authority">) =>
    `the key of CA ${p.authority} is not on the kubelet's node, so create the kubelet's kubeconfig on a node that has the key (before 1.22 the command is kubeadm alpha kubeconfig, and before 1.20 it has no --config)`,
  "install-kubelet-kubeconfig":
    "replace /etc/kubernetes/kubelet.conf with the new kubeconfig (mode 0600), then restart the kubelet, which requests its own certificate",
  "repair-ca-first": (p: Texts<"authority">) =>
    `CA ${p.authority} cannot sign the certificate; repair the CA first (see the hint for the CA in this output)`,
  "key-not-read": "the private key of the certificate or of its CA could not be read",
  "decrypt-first":
    "decrypt the private key first (see the hint for the key in this output), then renew the certificate",
  "borrow-ca-key": "or copy the CA key to this node, renew, and remove the key afterwards",
  "recreate-ca": (p: Texts<"authority">) =>
    `if no other control-plane node has CA ${p.authority}, restore the CA from an old copy or create a new CA (asks you to confirm the plan)`,
  "find-serving-request": "find the node's pending CSR for the signer kubernetes.io/kubelet-serving",
  "approve-request": "approve the CSR",
  "then-recreate": "then recreate the file (with the subject and SANs of an old copy, if one is found)",
  "find-owner": "identify the user who owns the file",
  "change-owner": "if no process needs to access the file as that user, change the owner to root",
  "recreate-damaged":
    "or move the file aside and recreate it (with the subject and SANs of an old copy, if one is found)",
  "recreate-directory": "remove the empty directory and recreate the file",
  "roll-back-abandoned-run":
    "or, only if the process that holds the lock is no longer running, roll back the run",
  "restore-from-backup": "restore the file from a backup",
  "convert-public-key":
    "the file must contain a public key in PEM format. To print an OpenSSH public key in that format",
};
