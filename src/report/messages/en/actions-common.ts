// English: the actions for findings, refusals and errors alike. A command follows its text after a colon.
import type { Texts } from "../types.ts";

export const commonActions = {
  "check-again": "then check again",
  "run-as-root": "run as root, or set sudo: true for a node of a cluster file",
  "find-backup": "restore it from a backup; earlier runs keep the files that they replaced",
  "inspect-file": "inspect the file",
  "list-unreadable": "check its permissions as root (for an I/O error, see dmesg)",
  "read-log": (p: Texts<"consumer">) => `read the log of ${p.consumer}`,
  resume: "to resume the run once the cause is fixed",
  rollback: "to roll back the run",
  "show-run": "show the changes made by the run",
  "finish-run": "to finish it",
  "find-open-run": "check for an unfinished run",
  "nothing-changed": "nothing was changed",
  "repeat-if-intended": (p: Texts<"option">) => `if that is intended, repeat the command with ${p.option}`,
  "write-requests": "write certificate signing requests for the external CA",
  "install-signed": "have the external CA sign them, then install the certificates",
  "write-cluster-file": "the other nodes have to be renewed too, so create a cluster file first",
  "start-failed-unit": (p: Texts<"unit">) => `${p.unit} has failed; start it once its certificates are valid`,
  "renew-control-plane": "renew all nodes in one run",
  "renew-all-nodes": "then renew all nodes in one run",
  "renew-ca": "renew the CA with its existing key; the certificates that it signed stay valid",
  "renew-worker": "list this worker in the cluster file (roles: [worker]) and renew it with that file",
  "owner-by-hand": (p: Texts<"tools">) =>
    `reissue them with the same CA, following the installation guide (${p.tools}), then restart the processes that use them`,
  "owner-documentation": (p: Texts<"title">) => `see the ${p.title} documentation on certificates`,
  "free-etcd-space": "free space in etcd and allow writes again",
  "promote-learner": "once the learner has caught up",
  "check-database": (p: Texts<"file">) =>
    `check that the database is running and that the account in ${p.file} has read and write access. For another account, set PERENNIAL_DATABASE_USER and PERENNIAL_DATABASE_PASSWORD; for TLS, set PERENNIAL_DATABASE_CA. With --root, the database is queried only with --probe`,
};
