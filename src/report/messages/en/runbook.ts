// English: the runbook, which is a plan written as manual instructions.

export const runbook = {
  title: (cluster: string) => `Runbook: certificates of cluster ${cluster}`,
  purposeHeading: "Purpose",
  purpose: (renew: number, follow: number, digest: string) =>
    `Renews ${renew} ${renew === 1 ? "certificate" : "certificates"} and brings ${follow} ${follow === 1 ? "copy" : "copies"} up to date, exactly as the plan ${digest} says, by hand and without the tool. Where the tool is at hand, \`perennial apply\` does the same with a journal and an automatic way back; do not do both.`,
  preconditionsHeading: "Before you begin",
  preconditions: (snapshotCommand: string) => [
    "You are root on the node named in each section, with openssl, awk, sha256sum; for kubeconfigs also kubectl (it needs no server here) or an editor.",
    "`date -u` is right on every node: certificates made on a wrong clock are not valid yet, or end early.",
    "Nothing else writes these files meanwhile: no kubeadm, no configuration management, no colleague.",
    `There is a fresh etcd snapshot if etcd runs: \`${snapshotCommand}\`.`,
    "sa.key and sa.pub and the CAs are not touched. If a step seems to ask for that: stop.",
  ],
  answersOnNodes:
    "The answers of the CA lie on the machine where this plan was made: copy each to the same path on the node whose steps name it. There is no key in them.",
  lockHeading: "Lock",
  lock: "Take the tool's own lock first, so that it does not run at the same time. If the line begins with STOP, someone else is at work, or a run was cut off (`perennial runs list`): stop.",
  unlock:
    "Release the lock at the end, also after undoing, with `release_lock`; while it is held the tool refuses on this node (`--break-lock` takes it away).",
  toolsHeading: "Helpers",
  tools:
    "Run this once in the shell you use on each node; it only defines functions and makes a working folder of mode 0700. Stop whenever a line begins with STOP or a command fails.",
  refusedHeading: "Refused",
  refused: "This plan was refused; there is nothing to do by hand before these are resolved.",
  nothing: "The plan has no steps: there is nothing to do.",
  phase: (number: number) => `Phase ${number}`,
  step: "Step",
  why: "Why",
  expected: "Expected",
  stop: "Stop if",
  undo: "Undo",
  kubeconfigByEditor:
    "Without kubectl: open the staged file in an editor and, for the user named, replace the values of `client-certificate-data` and `client-key-data` by the output of `base64 -w0 NAME.crt` and `base64 -w0 NAME.key`. kubectl rewrites the file's layout; the values are the same.",
  finalHeading: "At the end",
  final: [
    "Every step above gave its expected output, and `kubeadm certs check-expiration` or `perennial check` shows the new dates.",
    "Keys in the working folder are removed: `rm -f ./*.key ./*.both` in it; `before/` stays until the new certificates have proved themselves.",
  ],
  restart: (consumers: string) =>
    `Restart ${consumers}, one node at a time, each only when the one before is healthy: move the manifest out of /etc/kubernetes/manifests, wait until \`crictl ps\` no longer shows the container, move it back; the kubelet with \`systemctl restart kubelet\`, and so an etcd that systemd runs.`,
  signHeading: "Sign-off",
  signColumns: ["phase", "node", "steps", "done by", "time", "remarks"],
};
