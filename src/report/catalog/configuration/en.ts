// English: errors about cluster files, profiles and the daemon's settings.
import { listProblems } from "../config-problems/en.ts";
import type { TopicWords } from "../topic.ts";

export const configurationWords = {
  errors: {
    "cluster-invalid": {
      meaning: "The cluster file failed validation.",
      message: (p) => listProblems(`${p.path} is not a valid cluster file:`, p.faults),
      actions: {
        "read-cluster-file-page":
          "see docs/reference/cluster-file.md for the keys of a cluster file; to generate one for this node's cluster",
      },
    },
    "reach-unsupported": {
      meaning: "The command does not support the way the node is accessed (local, `root` or SSH).",
      message: (p) =>
        `node ${p.node} uses the connection method ${p.reach}, which this command does not support`,
      actions: {
        "run-on-that-node":
          "run Perennial on the node itself, or copy the node's files to this machine and set root: DIR for the node in the cluster file",
      },
    },
    "node-is-another": {
      meaning: "The files on a node contain a different node name than the cluster file specifies.",
      message: (p) => `the host configured as node ${p.node} identifies itself as ${p.found}`,
      actions: {
        "correct-node":
          "correct the name or the address of the node in the cluster file: names must match kubectl get nodes; if both are correct, the node has another node's files: on a worker, move kubelet-client-current.pem aside and check again",
      },
    },
    "profiles-differ": {
      meaning: "The nodes of one cluster were detected as different distributions.",
      message: (p) =>
        `the nodes of cluster ${p.cluster} appear to run different distributions: ${p.profiles.join("; ")}`,
      actions: {
        "set-profile": "set the profile field in the cluster file",
      },
    },
    "profile-invalid": {
      meaning: "A profile parameter cannot be resolved, usually because of a `--set` value.",
      message: (p) => `profile ${p.profile} is not valid: ${p.reason}`,
      actions: {
        "list-parameters": "check the values of --set; to list the profile's parameters",
      },
    },
    "profile-unknown": {
      meaning: "No built-in profile has this ID.",
      message: (p) => `profile ${p.profile} not found`,
    },
    "profile-file-invalid": {
      meaning: "The profile file failed validation.",
      message: (p) => listProblems(`the profile file ${p.path} is invalid:`, p.faults),
      actions: {
        "correct-profile":
          "correct the profile file (docs/distributions/writing-a-profile.md describes the keys), then validate it",
      },
    },
    "profile-file-unreadable": {
      meaning: "The profile file, or a file that it extends, could not be read.",
      message: (p) =>
        `failed to read the profile file ${p.path}${p.extendedBy === undefined ? "" : `, which ${p.extendedBy} extends`}: ${p.reason}`,
      actions: {
        "restore-profile":
          "restore the profile file or correct its path; a relative path in a cluster file or in a profile's extends field is resolved from the directory of the file that contains it",
      },
    },
    "settings-invalid": {
      meaning: "The daemon's web or notification configuration is invalid.",
      message: ({ path, faults }) => listProblems(`${path} cannot be used:`, faults),
      actions: {
        "correct-web-config":
          "correct the web config file (see docs/daemon/authentication.md); until then, a running daemon keeps its current users and certificate",
        "correct-settings":
          "correct the notification file (see docs/daemon/automatic-renewals.md); until then, a running daemon keeps its current settings",
      },
    },
  },
  actions: {
    "list-profiles": "see the available profiles",
  },
} satisfies TopicWords;
