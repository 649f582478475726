// English: remedies that several findings and refusals share.
import type { TopicWords } from "../topic.ts";
import type { Texts } from "../types.ts";

export const remediesWords = {
  actions: {
    "work-on-nodes":
      "to work on the local node or the nodes in the cluster file instead, run Perennial directly, without --kubeconfig and --context",
    "await-holder": (p: Texts<"holder">) =>
      `wait for the run that holds the lock to finish, or contact ${p.holder}; to see that run's process`,
    "follow-holder": "the run is still in progress on this host; follow it until it ends",
    "keep-staged-files": "do not modify the temporary files (.perennial-...) until the run has finished",
    "use-cluster-file": (p: Texts<"cluster">) =>
      `in the commands below, FILE is the cluster file of ${p.cluster}`,
    "search-manifest": (p: Texts<"path">) =>
      `the static pod manifest was not found in the usual directories: restore ${p.path} from a backup, or search the whole node`,
    "move-manifest-copy":
      "move the duplicate manifest out of the kubelet's manifest directory (this can restart the pod, so change one node at a time)",
    "use-kubeadm-profile": "if kubeadm created this node, use the kubeadm profile",
    "set-platform-version": "if TKEStack has been upgraded to 1.2.5 or later, pass its current version",
    "renew-kubeadm-files": "to renew only the certificate files that kubeadm manages",
    "renew-with-new-key": "or renew the certificate with a new private key",
    "move-damaged-aside": "move the damaged file aside",
    "do-not-create-ca": "do not create a new CA: all certificates in the cluster depend on the existing one",
    "correct-manifest": "correct the manifest; the kubelet ignores an invalid manifest, and logs the reason",
    "compare-ca-with-peers": (p: Texts<"authority">) =>
      `compare CA ${p.authority} with the other control-plane nodes (sha256sum): this node may have the wrong CA`,
    "renew-if-ca-right": "if this node's CA is correct, renew the certificate",
    "copy-ca-pair":
      "copy the CA's certificate from a control-plane node or a backup, and its key only if this is a control-plane node too. Then restart the processes that read them",
    "restart-by-renewal": (p: Texts<"consumer">) =>
      `restart ${p.consumer} in a safe order and verify it (asks you to confirm the plan)`,
    "explain-logs-there": "copy Perennial to the node and run diagnose there",
    "list-listeners": "list the listening ports",
    "restart-workload": "restart the workload (its PodDisruptionBudget is respected)",
    "recreate-damaged":
      "or move the file aside and recreate it (with the subject and SANs of an old copy, if one is found)",
    "install-again":
      "replace the rejected certificate with a newly signed one, then install the new certificate",
    "sign-unchanged":
      "have the CSR signed unchanged, with its subject and extensions (openssl x509 -req -copy_extensions copyall); see docs/guides/external-ca.md",
  },
} satisfies TopicWords;
