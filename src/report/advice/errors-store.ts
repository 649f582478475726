// Advice for errors in reading or writing a file, an API object or a database row.
import type { ErrorParams } from "../../core/model/errors.ts";
import { hasSystemCode } from "../../core/policy/unreadable.ts";
import { objectCommands } from "./commands/kubectl-object.ts";
import { shellQuote } from "../shell.ts";
import type { Tool } from "../tool-command.ts";
import { type Action, note, run, shell } from "./action.ts";
import {
  allowLink,
  checkDatabase,
  listRuns,
  listUnreadable,
  parentDirectory,
  pathInAddress,
  resumeOrRollBack,
} from "./common.ts";
import type { ErrorAdvisers } from "./errors.ts";
import { type ReasonOrText, hasReason } from "../../core/model/reason.ts";

interface Failure {
  readonly address: string;
  readonly cause: ReasonOrText;
  readonly isInApi?: true;
}

/** Returns null for a file or a database row. */
function adviseObject(
  { address, cause, isInApi }: Failure,
  verb: "get" | "patch",
  tool: Tool,
): Action | null {
  const commands = isInApi === true ? objectCommands(pathInAddress(address), tool) : null;
  if (commands === null) return null;
  return hasReason(cause, "{} is immutable")
    ? run("make-mutable", commands.thaw)
    : run("check-permission", commands.may(verb));
}

function adviseWriteFailure({ address, cause }: Failure, operation: string): readonly Action[] {
  const directory = shellQuote(parentDirectory(pathInAddress(address)));
  if (operation === "open-directory" && hasSystemCode(cause, "ENOENT"))
    return [shell("list-file", `ls -ld ${directory}`), shell("create-directory", `mkdir -p ${directory}`)];
  const programs = ["df -h", "df -i", "findmnt -T", ...(hasSystemCode(cause, "EPERM") ? ["lsattr -a"] : [])];
  return [shell("check-disk", programs.map((program) => `${program} ${directory}`).join("; "))];
}

type UnsafeDirectory = NonNullable<ErrorParams["store-write-failed"]["unsafeDirectories"]>[number];

/**
 * The previous owner keeps read access through its group, so that its service can be restarted. The parent belongs to root by then, so
 * the test for a link cannot be outrun.
 */
function takeDirectory({ path, uid }: UnsafeDirectory): string {
  const directory = shellQuote(path);
  if (uid === "0") return `test ! -L ${directory} && chmod go-w ${directory}`;
  const group = `$(id -g ${shellQuote(uid)} || stat -c %g ${directory})`;
  return `test ! -L ${directory} && chown "0:${group}" ${directory} && chmod g+rx,go-w ${directory}`;
}

function returnDirectory({ path, uid, mode }: UnsafeDirectory): string {
  return `chmod ${shellQuote(mode)} ${shellQuote(path)} && chown ${shellQuote(uid)} ${shellQuote(path)}`;
}

export const storeAdvisers = {
  "store-unreadable": (params, tool) => {
    const path = pathInAddress(params.address);
    return [checkDatabase(path) ?? adviseObject(params, "get", tool) ?? listUnreadable([path])];
  },
  "store-not-regular": ({ address }) => [
    shell("replace-with-file", `ls -ld ${shellQuote(pathInAddress(address))}`),
  ],
  "store-too-large": ({ address }) => [
    shell("peek-file", `head -c 200 ${shellQuote(pathInAddress(address))}`),
  ],
  "store-link-refused": ({ target }) => [allowLink(target)],
  "store-conflict": (_, tool) => [note("stop-other-writer"), run("plan-again", tool("plan"))],
  "store-write-failed": (params, tool) => {
    const special = checkDatabase(pathInAddress(params.address)) ?? adviseObject(params, "patch", tool);
    const again = params.isBefore
      ? [note("repeat-once-writable")]
      : [listRuns(tool), ...resumeOrRollBack(tool)];
    const { unsafeDirectories } = params;
    if (unsafeDirectories === undefined)
      return [...(special === null ? adviseWriteFailure(params, params.operation) : [special]), ...again];
    return [
      shell("take-directory", unsafeDirectories.map(takeDirectory).join(" && ")),
      ...again,
      shell("return-directory", unsafeDirectories.toReversed().map(returnDirectory).join(" && ")),
    ];
  },
  "store-mismatch": (_, tool) => [
    note("other-writer-or-disk"),
    run("keep-current-content", tool("runs close last")),
    run("roll-back-once-restored", tool("rollback last")),
  ],
} satisfies Partial<ErrorAdvisers>;
