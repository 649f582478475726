// English: the actions for findings, refusals and errors alike. A command follows its text after a colon.
import type { Texts } from "../types.ts";

export const commonActions = {
  "check-again": "then check again",
  "run-as-root": "run as root, or set sudo: true for the node in the cluster file",
  "find-backup":
    "restore the file from a backup. Each earlier Perennial run keeps a backup of the files that it replaced",
  "inspect-file": "inspect the file",
  "list-unreadable": "check the file's permissions as root (for an I/O error, see dmesg)",
  "read-log": (p: Texts<"consumer">) => `read the log of ${p.consumer}`,
  resume: "to resume the interrupted run after you have fixed the cause",
  rollback: "to roll back the run",
  "show-run": "show the changes made by the run",
  "finish-run": "to finish the run",
  "finish-run-first": "check again after the unfinished run has ended",
  "find-open-run": "check for an unfinished run",
  "nothing-changed": "nothing was changed",
  "repeat-if-intended": (p: Texts<"option">) =>
    `if the symbolic link is intended, repeat the command with ${p.option} to allow writing to its target`,
  "write-requests": "write certificate signing requests for the external CA",
  "install-signed": "have the external CA sign the CSRs, then install the certificates",
  "write-cluster-file": "the other nodes have to be renewed too, so create a cluster file first",
  "start-failed-unit": (p: Texts<"unit">) => `${p.unit} has failed; start it once its certificates are valid`,
  "renew-control-plane": "renew all nodes in one run",
  "renew-all-nodes": "then renew all nodes in one run",
  "renew-ca": "renew the CA with its existing key; the certificates that it signed stay valid",
  "renew-worker":
    "list this worker in the cluster file (roles: [worker]) and run renew with that cluster file",
  "owner-by-hand": (p: Texts<"tools">) =>
    `reissue the certificates with the same CA, following the installation guide (${p.tools}), then restart the processes that use them`,
  "owner-documentation": (p: Texts<"title">) => `see the ${p.title} documentation on certificates`,
  "free-etcd-space": "free space in etcd's database so that etcd accepts writes again",
  "promote-learner": "once the etcd learner has caught up with the leader, promote it",
  "check-database": (p: Texts<"file">) =>
    `check that the database is running and that the account in ${p.file} has read and write access. For another account, set PERENNIAL_DATABASE_USER and PERENNIAL_DATABASE_PASSWORD; for TLS, set PERENNIAL_DATABASE_CA. With --root, the database is queried only with --probe`,
};
