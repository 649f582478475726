// English: the actions for findings, refusals and errors alike. A command follows its text after a colon.
import type { Texts } from "../types.ts";

export const commonActions = {
  "check-again": "then check again",
  "run-as-root": "run as root, or set sudo: true for a node of a cluster file",
  "find-backup": "restore it from a backup; earlier runs keep the files that they replaced",
  "inspect-file": "see what is in it",
  "list-unreadable": "check its permissions as root (for an I/O error, see dmesg)",
  "read-log": (p: Texts<"consumer">) => `read the log of ${p.consumer}`,
  resume: "to continue the run once the cause is fixed",
  rollback: "to restore what was there before",
  "show-run": "see what the run did",
  "finish-run": "to finish it",
  "find-open-run": "see whether a run is open",
  "nothing-changed": "nothing was changed",
  "repeat-if-intended": (p: Texts<"option">) => `if that is intended, repeat the command with ${p.option}`,
  "write-requests": "write certificate signing requests for the external CA",
  "install-signed": "have them signed where the CA key is kept, then install the certificates",
  "write-cluster-file": "the other nodes have to be renewed too, so write a cluster file first",
  "start-failed-unit": (p: Texts<"unit">) => `${p.unit} has failed; start it once its certificates are valid`,
  "renew-control-plane": "renew all nodes in one run",
  "renew-all-nodes": "then renew all nodes in one run",
  "renew-ca": "renew the CA with its own key; the certificates that it signed stay valid",
  "renew-worker": "list this worker in the cluster file (roles: [worker]) and renew it from there",
  "owner-by-hand": (p: Texts<"tools">) =>
    `sign them again with the same CA, as its guide does (${p.tools}), then restart the processes that use them`,
  "owner-documentation": (p: Texts<"title">) => `see certificates in the documentation of ${p.title}`,
  "free-etcd-space": "free space in etcd and allow writes again",
  "promote-learner": "once the learner has caught up",
  "check-database": (p: Texts<"file">) =>
    `does the database run, and may the login in ${p.file} read and write there? Set another login with PERENNIAL_DATABASE_USER, PERENNIAL_DATABASE_PASSWORD and the CA file for TLS with PERENNIAL_DATABASE_CA; with --root, the database is queried only with --probe`,
};
