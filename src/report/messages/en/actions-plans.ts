// English: the actions for refusals and notices of a plan. A command follows its text after a colon.
import type { Texts } from "../types.ts";

export const planActions = {
  "split-signing-bundle": "before its restart, give it a file with only the signing certificate",
  "keep-lifetime": (p: Texts<"option">) => `to keep it, add ${p.option}`,
  "longest-lifetime": (p: Texts<"option">) => `for the longest validity that the CAs allow, add ${p.option}`,
  "keep-setting": (p: Texts<"option">) => `to leave the setting unchanged, add ${p.option}`,
  "shorten-ca-validity": (p: Texts<"option">) => `for ten years, add ${p.option}`,
  "override-start-command": (p: Texts<"option">) => `to start it with another command, add ${p.option}`,
  "check-nodes-soon": "within five minutes, check the nodes with a valid kubeconfig",
  "copy-key-pair": (p: Texts<"name">) =>
    `copy the key pair ${p.name} from another control-plane node or a backup`,
  "use-old-key": "an old copy exists on this node",
  "bind-kubelet-client": "if requests for pod logs are Forbidden afterwards, create its binding",
  "install-again": "replace this certificate with the new one, then install it",
  "sign-unchanged":
    "have the CSR signed unchanged, with its subject and extensions (openssl x509 -req -copy_extensions copyall); see docs/guides/external-ca.md",
  "sign-again": "have the CSR signed again, unless the clock of this node is wrong",
  "read-clock": "compare this node's time with a correct clock and with another node",
  "set-clock": "if it is wrong, set it before anything is renewed",
  "synchronize-clock": "or, if a time server can be reached",
  "step-clock": "or, if chrony runs here",
  "accept-clock": (p: Texts<"option">) =>
    `only if the clock is correct (the files were copied from another host, or the clock used to be ahead), repeat the command with ${p.option}`,
  "name-ca-key":
    "specify a file that contains the key (it is only read); other control-plane nodes, backups and the installer's directory may have one",
  "use-old-ca": "an old copy exists on this node",
  "copy-ca-with-key": "restore it with its key from a backup, or copy both from another control-plane node",
  "recreate-with-kubeadm":
    "or move its remaining certificate and key files away, and recreate it from kubeadm's configuration",
  "resume-rollout": "resume the rollout, then repeat the command",
  "allow-workload-patch":
    "use a context that may restart it (--context), or request the permission to patch deployments, statefulsets and daemonsets there",
  "allow-pod-restart":
    "use a context that may patch and delete pods in that namespace (--context); for a Job, generate and apply its manifests again",
  "move-etcd-data": "take a snapshot of etcd, restore it onto a persistent volume, then repeat this command",
  "name-start-command": (p: Texts<"option">) =>
    `repeat the command with ${p.option} (and .stop=, .status=) to specify how it is started; see docs/guides/recover-single-node.md`,
  "unmask-unit": "or unmask its unit, then repeat the command",
  "start-yourself": "or start it yourself, as root, then repeat the command",
  "stop-etcd":
    "or stop etcd on its node, so that its files are copied, and repeat this command, which starts it again",
  "sign-snapshot-client":
    "have the client certificate signed with the others, because the snapshot uses it too; then repeat this command for the certificates of other CAs",
  "renew-files-only": "or renew only the files, and restart the processes yourself",
  "shorten-validity": (p: Texts<"option">) =>
    `the maximum is ${p.option}; without --validity it is 365 days, or less if the CA expires earlier`,
  "compare-ca-pair":
    "compare the certificate and key with another control-plane node (sha256sum), and copy the right pair",
  "omit-keep-key": "if you passed --keep-key, omit it: a corrupt key in a separate file is then replaced",
  "list-names": "specify certificate names, or omit them to renew all that are due; to list the names",
  "add-manager-with-key":
    "the manager has the key, and needs the new certificates too: add it to the cluster file (roles: [worker]) and repeat the command; use the next command only if there is no manager",
  "resign-intermediate":
    "have its parent CA sign it again, for the same key and subject, and install the new certificate on every node",
  "issuer-signs-again":
    "a file is renewed only if a CA of the cluster signed it and its own key is in its directory; otherwise its issuer signs it again, and you restart the processes that use it",
  "issuer-procedure": (p: Texts<"procedure">) => `use the procedure of its issuer: ${p.procedure}`,
  "check-ca": "check the CA for problems",
  "accept-outage": (p: Texts<"option">) => `if that is acceptable now, repeat the command with ${p.option}`,
  "skip-unreachable": (p: Texts<"option">) =>
    `restore the connection, or renew the others now and this one later: add ${p.option} (no etcd member is stopped then)`,
  "reach-node-first": "restore the connection first",
  "reach-enough-members": (p: Texts<"nodes">) =>
    `make enough of ${p.nodes} reachable for a quorum, then repeat the same command`,
  "accept-outage-if-valid": (p: Texts<"option">) =>
    `only if etcd is running there with valid certificates, add ${p.option}`,
  "accept-missing-members": (p: Texts<"option">) =>
    `only if those members are being repaired at the same time, or have left the cluster, repeat the command with ${p.option}`,
  "add-nodes": (p: Texts<"nodes">) =>
    `add these nodes to the cluster file, then repeat the same command: ${p.nodes}`,
  "install-manifest": (p: Texts<"path">) => `copy the manifest to ${p.path}, then repeat the same command`,
  "restore-worker-pair":
    "if the worker needs this identity, restore a certificate that the CA signed together with its key, even an expired one, and renew again",
  "investigate-worker": "otherwise find out who put the file there, and remove it",
  "run-on-its-node": "run the command there; never copy such a certificate between nodes",
  "expired-copy-will-do": "an expired copy is enough",
  "sign-with-node-ca":
    "have the CSR signed by the CA whose certificate is on this node; put any intermediates into the same directory",
  "await-validity": "wait until it becomes valid, or replace it",
  "install-for-current-key": "if that is intended",
  "list-current-requests":
    "it belongs to another node, or to a CSR that was replaced; to write the current CSRs",
  "install-the-others": "to install the others, move it out of the directory first",
  "install-one": "remove the unwanted one from the directory, then install the other",
  "stop-pod-container":
    "after the renewal, stop the container; the kubelet restarts it according to the pod's restartPolicy",
  "find-hard-links": "list the hard links (if the file is on another file system, start at its mount point)",
};
