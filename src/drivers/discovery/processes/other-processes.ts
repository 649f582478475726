// Describes the running programs, other than Kubernetes components, whose command lines may refer to a certificate.
import { posix } from "node:path";
import { credentialOptions } from "../../../core/formats/configuration-text.ts";
import { findComponentCommand } from "../../../core/formats/program.ts";
import { runsPerennial } from "../../../core/formats/script-text.ts";
import type { RunningCommand } from "../../../core/model/cluster/processes.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import type { FoundCommand } from "./commands.ts";

/** Without pam_systemd, a login session stays in the unit that accepted it. */
const loginUnit = /^(?:sshd?|dropbear|(?:\w+-)?getty|user)[@.]/;
/** If a unit or a cron job runs one of these, its own definition names the file. */
const clientTool = /^(?:kubectl(?:-.+)?|oc|helm|k9s|stern|etcdctl|calicoctl|curl|wget)$/;

/** Returns the `source` of each process that a person has started, outside a systemd service. */
export async function listStartedByHand(view: NodeView): Promise<readonly string[]> {
  return (await otherProcesses(view))
    .filter(({ unit }) => unit === null || loginUnit.test(unit))
    .map(({ pid }) => `/proc/${pid}/cmdline`);
}

/**
 * Returns the command lines of programs, other than Kubernetes components and client tools, that run as root. Other users are excluded
 * because any user could otherwise get a certificate renewed by starting a process that refers to it.
 */
export async function commandsOfOthers(view: NodeView): Promise<readonly FoundCommand[]> {
  return (await otherProcesses(view))
    .filter(({ uid, words }) => uid === 0 && !clientTool.test(posix.basename(words[0] ?? "")))
    .map(({ pid, words, folder, unit }) => ({
      name: `${posix
        .basename(words[0] ?? "")
        .replaceAll(/[^\w.+-]/g, "")
        .slice(0, 32)} (${view.node}, pid ${pid})`,
      component: null,
      runBy: "process",
      source: `/proc/${pid}/cmdline`,
      unit,
      words: words.slice(1),
      environment: new Map(),
      sources: new Map(),
      onNode: (path) => posix.resolve("/", folder, path),
    }));
}

/**
 * Returns the paths that may be certificates in the command lines of programs other than Kubernetes components. Includes the
 * programs of all users, so that their certificates are reported before they expire even if Perennial does not renew them.
 */
export async function pathsOfOthers(view: NodeView): Promise<readonly string[]> {
  return (await otherProcesses(view)).flatMap(({ words, folder }) =>
    credentialOptions(words).map((path) => posix.resolve("/", folder, path)),
  );
}

async function otherProcesses(view: NodeView): Promise<readonly RunningCommand[]> {
  return (await view.running()).filter(
    ({ words, uid }) =>
      uid !== undefined &&
      findComponentCommand(words.slice(0, 1)) === null &&
      !runsPerennial(words.join(" ")) &&
      // The command that sudo starts is listed separately.
      !/(?:^|\/)(?:sudo|hyperkube)$/.test(words[0] ?? ""),
  );
}
