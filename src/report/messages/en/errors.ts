// English: the messages for all errors. Each states what failed, where and why.
import { hostErrors } from "./hosts.ts";
import type { FactsDamage } from "../../../core/model/faults.ts";
import { flags } from "../../flags.ts";
import type { ErrorMessages } from "../types.ts";
import { errorsClusters } from "./errors-clusters.ts";
import { errorsDaemon } from "./errors-daemon.ts";
import { errorsContent } from "./errors-content.ts";
import { errorsKubeconfigs } from "./errors-kubeconfigs.ts";
import { repairErrors } from "./repair-errors.ts";
import { rotationErrors } from "./rotation-errors.ts";
import { errorsStore } from "./errors-store.ts";
import { errorsMany } from "./errors-many.ts";
import { errorsProfiles } from "./errors-profiles.ts";
import { errorsRuns } from "./errors-runs.ts";
import { errorsServers } from "./errors-servers.ts";
import { renewsEn } from "./owners.ts";

const factsFaults = {
  "no-beginning":
    "the first line (=== perennial facts 1 ===) is missing, or this is not output of perennial collect",
  "other-version": "the data was written by an unsupported version of perennial collect",
  "no-end": "the last line (=== perennial facts end N ===) is missing: the text is truncated",
  missing: "is missing",
  unfinished: "is truncated",
  "sum-differs": "was modified in transit: checksum mismatch",
  "two-contents":
    "occurs twice with different content: save the output of each collect command in a separate file",
  "not-understood": "has a type that this version does not support",
} as const;

const outputWork = {
  looked: "the command is read-only, so nothing was changed",
  done: "apart from the output, the command completed successfully",
  failed: "the command itself failed, as reported above",
  "not-begun": "the plan could not be shown, so nothing was started or changed",
} as const;

function factsDamage({ section, title, fault }: FactsDamage): string {
  if (section === null) return factsFaults[fault];
  if (fault === "missing")
    return `section ${section}${title === "" ? "" : ` (after ${title})`} ${factsFaults[fault]}`;
  return `section ${section} (${title}) ${factsFaults[fault]}`;
}

export const errors: ErrorMessages = {
  ...errorsContent,
  ...errorsProfiles,
  ...errorsKubeconfigs,
  ...errorsClusters,
  ...errorsDaemon,
  ...errorsStore,
  ...repairErrors,
  ...rotationErrors,
  ...errorsMany,
  ...errorsRuns,
  ...errorsServers,
  ...hostErrors,
  usage: (p) => p.reason,
  "needs-probe": ({ nodes }) =>
    `verify checks running processes, but only the files${nodes.length === 0 ? "" : ` of ${nodes.join(", ")}`} were specified (--root or root:); add ${flags.probe} to let it connect to the processes`,
  "lab-keys-missing": ({ authorities }) =>
    `the keys of these CAs are not in the lab, so the expiry dates of their certificates cannot be changed: ${authorities.join(", ")}; nothing was changed`,
  "name-unknown": (p) =>
    p.option !== undefined
      ? `unknown name ${p.name} for ${p.option}`
      : p.node === undefined
        ? `certificate ${p.name} not found`
        : `unknown node ${p.node.name} in ${p.name}`,
  "not-a-node": (p) =>
    p.cause === undefined
      ? `${p.root} does not look like a control-plane node: no kubeadm certificates or manifests found`
      : `failed to read ${p.root} as a node's file system: ${p.cause}`,
  "not-kubeadm": (p) =>
    `${p.root} is a node of ${p.owner.title} (${p.path}): Perennial lists its certificates but never changes them; they are renewed by ${renewsEn(p.owner)}`,
  "place-unknown": (p) => {
    const where = `namespace ${p.namespace} of ${p.context ?? "this cluster"} (${p.server})`;
    if (p.known.length === 0) return `${where} has no ${p.title}: is it the right cluster?`;
    return p.name === null
      ? `${where} has more than one ${p.title}: ${p.known.join(", ")}`
      : `${where} has no ${p.title} named ${p.name}; available: ${p.known.join(", ")}`;
  },
  "input-unreadable": (p) =>
    `failed to read ${p.contains === undefined ? "" : "the file specified by "}${p.path}: ${p.reason}`,
  "secret-open": (p) =>
    `${p.path} contains a password and is readable by other users (mode ${p.mode}); it was not used`,
  "not-collected": (p) => `${p.path} is not in the output of perennial collect`,
  "no-password": () => "standard input ended before a password was read",
  "input-packed": (p) => `${p.path} is compressed (${p.form}), and Perennial supports only gzip`,
  "facts-damaged": (p) =>
    `the output of perennial collect in ${p.path} is incomplete or corrupt: ${p.damages.map(factsDamage).join("; ")}`,
  refused: (p) =>
    `the plan was refused${p.refusals.length === 1 ? "" : ` for ${p.refusals.length} reasons`}; nothing was changed`,
  "out-failed": (p) => `failed to write ${p.path}: ${p.cause}`,
  "output-lost": (p) =>
    `failed to write the complete result to standard output: ${p.cause}; ${outputWork[p.work]}`,
  "confirmation-needed": (p) => `${p.command} requires confirmation, but no terminal is available`,
  declined: (p) =>
    `${p.isPassword === true ? "no password was entered" : `${p.command} was not confirmed`}; nothing was changed`,
  internal: (p) => `internal error: ${p.reason}`,
};
