// English: the actions for refusals and notices of a plan. A command follows its text after a colon.
import type { Texts } from "../types.ts";

export const planActions = {
  "split-signing-bundle":
    "before kube-controller-manager restarts, point its signing flag at a file that contains only the signing CA certificate",
  "keep-lifetime": (p: Texts<"option">) => `to keep the current validity period, add ${p.option}`,
  "use-one-year": (p: Texts<"setting">) => `for a lifetime of one year, use ${p.setting}`,
  "override-lifetime": (p: Texts<"option">) =>
    `to override kubeadm's setting in one renewal, add ${p.option}`,
  "shorten-threshold": (p: Texts<"option" | "setting">) =>
    `if the short lifetime is intended, set a shorter threshold: ${p.option} for a renewal, or ${p.setting} in the cluster file's renewalPolicy`,
  "longest-lifetime": (p: Texts<"option">) => `for the longest validity that the CAs allow, add ${p.option}`,
  "keep-setting": (p: Texts<"option">) =>
    `to leave the distribution's validity setting unchanged, add ${p.option}`,
  "shorten-ca-validity": (p: Texts<"option">) => `for a CA validity of ten years, add ${p.option}`,
  "override-start-command": (p: Texts<"option">) =>
    `to start the process with another command, add ${p.option}`,
  "check-nodes-soon":
    "check that the nodes are Ready within five minutes after kube-controller-manager starts, before it evicts pods (use a valid kubeconfig)",
  "copy-key-pair": (p: Texts<"name">) =>
    `copy the key pair ${p.name} from another control-plane node or a backup`,
  "use-old-key": "restore the key from the old copy on this node",
  "bind-kubelet-client":
    "if requests for pod logs fail with Forbidden after the renewal, create a ClusterRoleBinding for the API server's kubelet client",
  "install-again":
    "replace the rejected certificate with a newly signed one, then install the new certificate",
  "sign-unchanged":
    "have the CSR signed unchanged, with its subject and extensions (openssl x509 -req -copy_extensions copyall); see docs/guides/external-ca.md",
  "sign-again": "if this node's clock is correct, have the CA sign the CSR again",
  "read-clock": "compare this node's time with a correct clock and with another node",
  "set-clock": "if the clock is wrong, correct it before you renew any certificate",
  "synchronize-clock": "or, if a time server is reachable, synchronize the clock",
  "step-clock": "or, if this node runs chrony, correct the clock with chrony",
  "accept-clock": (p: Texts<"option">) =>
    `only if the clock is correct, repeat the command with ${p.option}. Files can have future dates if they were copied from another host or the clock used to be ahead`,
  "name-ca-key":
    "specify a file that contains the CA's private key (Perennial does not modify the file); other control-plane nodes, backups or the installer's directory may have the key",
  "use-old-ca": "restore the CA from the old copy on this node",
  "copy-ca-with-key":
    "restore the CA certificate and key from a backup, or copy both from another control-plane node",
  "recreate-with-kubeadm":
    "or move aside whichever of the certificate and its key still exists, and have kubeadm recreate both",
  "resume-rollout": "resume the workload's paused rollout, then repeat the command",
  "allow-workload-patch":
    "use a context that is allowed to restart the workload (--context), or request permission to patch deployments, statefulsets and daemonsets in its namespace",
  "allow-pod-restart":
    "use a context (--context) that is allowed to patch and delete pods in the control plane's namespace; if Perennial runs as a Job, generate and apply the Job's manifests again",
  "move-etcd-data": "take a snapshot of etcd, restore it onto a persistent volume, then repeat this command",
  "name-start-command": (p: Texts<"option">) =>
    `repeat the command with ${p.option} (and .stop=, .status=) to specify how the process is started; see docs/guides/recover.md`,
  "unmask-unit": "or unmask the systemd unit, then repeat the command",
  "start-yourself": "or start the process yourself, as root, then repeat the command",
  "stop-etcd":
    "or stop etcd on its node and repeat this command; Perennial then copies etcd's data files as a backup and starts etcd again",
  "sign-snapshot-client":
    "have the external CA also sign the etcd client certificate, which is needed to take the snapshot; then repeat this command for the certificates of other CAs",
  "renew-files-only": "or renew only the files, and restart the processes yourself",
  "shorten-validity": (p: Texts<"option">) =>
    `the longest validity that the CA allows is ${p.option}; without --validity, certificates are valid for 365 days, or less if the CA expires earlier`,
  "compare-ca-pair":
    "compare the CA certificate and key with another control-plane node (sha256sum), and copy the right pair",
  "omit-keep-key":
    "if you passed --keep-key, omit it, so that Perennial can replace a corrupt key file with a new key",
  "list-names":
    "specify certificate names, or omit them to renew all certificates that are due for renewal; to list the names",
  "add-manager-with-key":
    "the node that runs the distribution's management server has the CA's key and also needs the new certificates: add that node to the cluster file (roles: [worker]) and repeat the command; use the next command only if there is no such node",
  "resign-intermediate":
    "have the parent CA sign this CA's certificate again, with the same key and subject, and install the new certificate on every node",
  "issuer-signs-again":
    "Perennial renews a certificate file only if a CA of the cluster signed it and its private key is in the same directory; otherwise, have its issuer sign it again, and restart the processes that use it",
  "issuer-procedure": (p: Texts<"procedure">) =>
    `use the renewal procedure of the certificate's issuer: ${p.procedure}`,
  "check-ca": "check the CA for problems",
  "accept-outage": (p: Texts<"option">) =>
    `if an API outage is acceptable now, repeat the command with ${p.option}`,
  "skip-unreachable": (p: Texts<"option">) =>
    `restore the connection to the node, or add ${p.option} to skip this node and renew its certificates later; with this option, no etcd member is stopped`,
  "reach-node-first": "first restore the connection to the unreachable node",
  "reach-enough-members": (p: Texts<"nodes">) =>
    `restore the connection to enough of these nodes for an etcd quorum, then repeat the same command: ${p.nodes}`,
  "accept-outage-if-valid": (p: Texts<"option">) =>
    `only if etcd is running on the unreachable nodes with valid certificates, add ${p.option}`,
  "accept-missing-members": (p: Texts<"option">) =>
    `only if the etcd members that are missing from the plan are being repaired at the same time, or have left the cluster, repeat the command with ${p.option}`,
  "add-nodes": (p: Texts<"nodes">) =>
    `add these nodes to the cluster file, then repeat the same command: ${p.nodes}`,
  "install-manifest": (p: Texts<"path">) => `copy the manifest to ${p.path}, then repeat the same command`,
  "restore-worker-pair":
    "if the worker needs this client certificate, restore an earlier one that the cluster's CA signed (it may be expired) and its key, then renew again",
  "investigate-worker":
    "if the worker does not need this client certificate, find out who put the file there, and remove the file",
  "run-on-its-node":
    "run the command on the node that the certificate belongs to; never copy a node-specific certificate between nodes",
  "expired-copy-will-do":
    "first restore the missing certificate file from a backup, even if that certificate has expired",
  "sign-with-node-ca":
    "have the CSR signed by the CA whose certificate is on this node; put any intermediate CA certificates in the directory with the signed certificate",
  "await-validity": "wait until the certificate becomes valid, or replace it",
  "install-for-current-key":
    "to keep the private key that is in use, install the signed certificate without a new key",
  "list-current-requests":
    "the signed certificate is for another node, or for an earlier CSR that a newer one replaced; to write out the current CSRs again",
  "install-the-others":
    "to install the other certificates, first move the rejected certificate out of the directory of signed certificates",
  "install-one": "keep only one of the two certificates for this CSR in the directory, then install it",
  "stop-pod-container":
    "after the renewal, stop the container; the kubelet restarts it according to the pod's restartPolicy",
  "find-hard-links":
    "list the file's other hard links (if the file is on another file system, change the search path to that mount point)",
};
