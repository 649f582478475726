// Advice for errors about files, Secrets and rows that cannot be read or written.
import { hasSystemCode } from "../../../core/checks/unreadable.ts";
import { decodeAddress } from "../../../core/model/address.ts";
import { decodeCapabilities, type StoredCapabilities } from "../../../core/model/cluster/capabilities.ts";
import type { UnsafeDirectory } from "../../../core/model/errors.ts";
import { hasReason, type Reason } from "../../../core/model/reason.ts";
import { objectCommands } from "../../commands/kubectl-object.ts";
import { shellQuote } from "../../shell.ts";
import type { Tool } from "../../tool-command.ts";
import { type Action, note, run, shell } from "../action.ts";
import { atAddress } from "../at-address.ts";
import {
  allowLink,
  checkDatabase,
  listRuns,
  listUnreadable,
  parentDirectory,
  resumeOrRollBack,
} from "../common/advice.ts";
import type { TopicAdvice } from "../subject.ts";

interface Failure extends StoredCapabilities {
  readonly address: string;
  readonly cause: Reason;
}

/** Advice for a database row or an API object. Returns null for a file. */
function adviseUnlessFile(failure: Failure, verb: "get" | "patch", tool: Tool): Action | null {
  const address = decodeAddress(failure.address, decodeCapabilities(failure));
  if (address.kind === "row") return checkDatabase(address.file);
  const commands = address.kind === "object" ? objectCommands(address, tool) : null;
  if (commands === null) return null;
  return hasReason(failure.cause, "immutable")
    ? run("make-mutable", commands.makeMutable)
    : run("check-permission", commands.canI(verb));
}

function adviseWriteFailure({ address, cause }: Failure, operation: string): readonly Action[] {
  const directory = shellQuote(parentDirectory(decodeAddress(address).path));
  if (operation === "open-directory" && hasSystemCode(cause, "ENOENT"))
    return [shell("list-file", `ls -ld ${directory}`), shell("create-directory", `mkdir -p ${directory}`)];
  const programs = ["df -h", "df -i", "findmnt -T", ...(hasSystemCode(cause, "EPERM") ? ["lsattr -a"] : [])];
  return [shell("check-disk", programs.map((program) => `${program} ${directory}`).join("; "))];
}

/**
 * Returns the command that makes a directory writable only by root. The previous owner keeps read access through its group, so
 * that its service can restart. The parent directory already belongs to root, so the symlink test has no race condition.
 */
function takeDirectory({ path, uid }: UnsafeDirectory): string {
  const directory = shellQuote(path);
  if (uid === "0") return `test ! -L ${directory} && chmod go-w ${directory}`;
  const group = `$(id -g ${shellQuote(uid)} || stat -c %g ${directory})`;
  return `test ! -L ${directory} && chown "0:${group}" ${directory} && chmod g+rx,go-w ${directory}`;
}

function returnDirectory({ path, uid, gid, mode }: UnsafeDirectory): string {
  const owner = shellQuote(gid === undefined ? uid : `${uid}:${gid}`);
  return `chmod ${shellQuote(mode)} ${shellQuote(path)} && chown ${owner} ${shellQuote(path)}`;
}

function takeDirectories(directories: readonly UnsafeDirectory[]): Action {
  return shell("take-directory", directories.map(takeDirectory).join(" && "));
}

function returnDirectories(directories: readonly UnsafeDirectory[]): Action {
  return shell("return-directory", directories.toReversed().map(returnDirectory).join(" && "));
}

export const storesAdvice = {
  errors: {
    "store-unreadable": (params, tool) => [
      adviseUnlessFile(params, "get", tool) ?? listUnreadable([decodeAddress(params.address).path]),
    ],
    "store-not-regular": ({ address }) => [
      shell("replace-with-file", `ls -ld ${shellQuote(decodeAddress(address).path)}`),
    ],
    "store-too-large": ({ address }) => [
      shell("peek-file", `head -c 200 ${shellQuote(decodeAddress(address).path)}`),
    ],
    "store-link-refused": ({ target }) => [allowLink(target)],
    "store-conflict": (_, tool) => [note("stop-other-writer"), run("plan-again", tool("plan"))],
    "store-write-failed": (params, tool) => {
      const special = adviseUnlessFile(params, "patch", tool);
      const again = params.isBefore
        ? [note("repeat-once-writable")]
        : [listRuns(tool), ...resumeOrRollBack(tool)];
      const { unsafeDirectories, otherNodes = [] } = params;
      if (unsafeDirectories === undefined)
        return [...(special === null ? adviseWriteFailure(params, params.operation) : [special]), ...again];
      const onEachNode = (advise: typeof takeDirectories): readonly Action[] => [
        advise(unsafeDirectories),
        ...otherNodes.flatMap((other) => atAddress(other, tool, () => [advise(other.unsafeDirectories)])),
      ];
      return [...onEachNode(takeDirectories), ...again, ...onEachNode(returnDirectories)];
    },
    "store-mismatch": (_, tool) => [
      note("other-writer-or-disk"),
      run("keep-current-content", tool("runs close last")),
      run("roll-back-once-restored", tool("rollback last")),
    ],
  },
} satisfies TopicAdvice;
