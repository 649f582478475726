// English: the messages for all errors. Each states what failed, where and why.
import { hostErrors } from "./hosts.ts";
import type { FactsDamage } from "../../../core/model/faults.ts";
import { flags } from "../../flags.ts";
import type { ErrorMessages } from "../types.ts";
import { errorsClusters } from "./errors-clusters.ts";
import { errorsDaemon } from "./errors-daemon.ts";
import { errorsContent } from "./errors-content.ts";
import { errorsKubeconfigs } from "./errors-kubeconfigs.ts";
import { errorsStore } from "./errors-store.ts";
import { errorsMany } from "./errors-many.ts";
import { errorsProfiles } from "./errors-profiles.ts";
import { errorsRuns } from "./errors-runs.ts";
import { errorsServers } from "./errors-servers.ts";
import { renewsEn } from "./owners.ts";

const factsFaults = {
  "no-beginning": "its first line (=== perennial facts 1 ===) is missing, or this is something else",
  "other-version": "it is of a version of perennial collect that this one does not know",
  "no-end": "its last line (=== perennial facts end N ===) is missing: the end was not copied",
  missing: "is missing",
  unfinished: "was not copied to its end",
  "sum-differs": "was changed on the way: its sum differs",
  "two-contents": "is there twice and not the same: texts of two collections, one file each is needed",
  "not-understood": "is whole, but not of a kind this version knows",
} as const;

const outputWork = {
  looked: "the command only reads, and nothing was changed",
  done: "the command itself has done its work to the end",
  failed: "the command itself did not succeed, as told above",
  "not-begun": "the plan could not be shown, so nothing was begun or changed",
} as const;

function factsDamage({ section, title, fault }: FactsDamage): string {
  if (section === null) return factsFaults[fault];
  if (fault === "missing")
    return `section ${section}${title === "" ? "" : ` (behind ${title})`} ${factsFaults[fault]}`;
  return `section ${section} (${title}) ${factsFaults[fault]}`;
}

export const errors: ErrorMessages = {
  ...errorsContent,
  ...errorsProfiles,
  ...errorsKubeconfigs,
  ...errorsClusters,
  ...errorsDaemon,
  ...errorsStore,
  ...errorsMany,
  ...errorsRuns,
  ...errorsServers,
  ...hostErrors,
  usage: (p) => p.reason,
  "needs-probe": ({ nodes }) =>
    `verify looks at what runs, and only files${nodes.length === 0 ? "" : ` of ${nodes.join(", ")}`} are named: nothing is dialled without ${flags.probe}`,
  "lab-keys-missing": ({ authorities }) =>
    `the keys of these CAs are not in the lab, so what they have signed cannot end on another day: ${authorities.join(", ")}; nothing was changed`,
  "name-unknown": (p) =>
    p.option === undefined ? `there is no certificate ${p.name}` : `${p.option} knows no ${p.name}`,
  "not-a-node": (p) =>
    p.cause === undefined
      ? `${p.root} does not look like a control-plane node: no kubeadm certificates or manifests below it`
      : `${p.root} cannot be looked into as a node's file system: ${p.cause}`,
  "not-kubeadm": (p) =>
    `${p.root} is a node of ${p.owner.title} (${p.path}): this tool lists its certificates and never writes them; they are renewed by ${renewsEn(p.owner)}`,
  "place-unknown": (p) => {
    const where = `namespace ${p.namespace} of ${p.context ?? "this cluster"} (${p.server})`;
    if (p.known.length === 0) return `${where} has no ${p.title}: is it the right cluster?`;
    return p.name === null
      ? `${where} has several of ${p.title}: ${p.known.join(", ")}`
      : `${where} has no ${p.title} named ${p.name}; there are: ${p.known.join(", ")}`;
  },
  "input-unreadable": (p) => `${p.path} could not be read: ${p.reason}`,
  "secret-open": (p) =>
    `${p.path} holds a password, and others on this machine can read it (mode ${p.mode}): it is not used`,
  "not-collected": (p) => `${p.path} is not in the collected facts`,
  "no-password": () => "standard input ended before a password was read",
  "input-packed": (p) => `${p.path} is packed (${p.form}), and this tool unpacks gzip only`,
  "facts-damaged": (p) =>
    `the collected facts in ${p.path} are not whole: ${p.damages.map(factsDamage).join("; ")}`,
  refused: (p) =>
    `refused for ${p.refusals.length === 1 ? "one reason" : `${p.refusals.length} reasons`}, nothing was changed`,
  "out-failed": (p) => `${p.path} could not be written: ${p.cause}`,
  "output-lost": (p) =>
    `the answer could not be written to standard output, or not to its end: ${p.cause}; ${outputWork[p.work]}`,
  "confirmation-needed": (p) =>
    `${p.command} asks before it changes anything, and there is no terminal to ask on`,
  declined: (p) => `${p.command} was not confirmed, nothing was changed`,
  internal: (p) => `internal error: ${p.reason}`,
};
