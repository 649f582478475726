// English: certificates that `renew` would not change.
import type { TopicWords } from "../topic.ts";
import type { Texts } from "../types.ts";

export const obstaclesWords = {
  actions: {
    "nothing-until-due": "no action is needed until the certificates that this CA signed are due for renewal",
    "set-etcd-ca-key":
      "if etcd's CA key is on this node under another file name, add --set etcdCaKey=FILE (in a cluster file, use the set field)",
    "renew-untraced":
      "no process was found that uses this certificate. If the file is unused, move it to a directory named old, which Perennial ignores. Otherwise, renew it explicitly",
    "renew-user": (p: Texts<"user">) =>
      `if the user or program ${p.user} no longer needs access, remove its kubeconfig entry or move the file to a directory named old. Otherwise, renew the certificate explicitly`,
    "reissue-without-key": (p: Texts<"path">) =>
      `Perennial cannot renew ${p.path}, because it found no separate private key for it. The person who has that key needs a new certificate from the administrator of the cluster's CA, and then has to restart the program that uses it. If the file is unused, move it to a directory named old, which Perennial ignores`,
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
    "sign-kubelet-kubeconfig": (p: Texts<"authority">) =>
      `the key of CA ${p.authority} is not on the kubelet's node, so create the kubelet's kubeconfig on a node that has the key. Fill in the CA's files and the API server's URL`,
    "install-signed-kubeconfig": (p: Texts<"path">) =>
      `install the new kubeconfig as ${p.path} (mode 0600), then restart the kubelet`,
    "join-with-installer": (p: Texts<"node">) =>
      `${p.node} has not joined the cluster, or was reset: its kubelet has neither a kubeconfig nor the cluster's CA. If an installer such as Kubespray manages the cluster, run it again to join the node`,
    "join-with-kubeadm": (p: Texts<"node">) =>
      `without an installer, print the join command and run it on ${p.node}. For a control-plane node, first copy the CAs with their keys and the service account keys from a working one, and add --control-plane`,
    "create-bootstrap-token":
      "the kubelet creates this file through TLS bootstrapping, which has not succeeded. The usual cause is an expired token; create a new one",
    "replace-bootstrap-token":
      "put the new token, in place of TOKEN, into the file that --bootstrap-kubeconfig names, and restart the kubelet",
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
    "approve-request": "review and approve the kubelet's CSR",
  },
} satisfies TopicWords;
