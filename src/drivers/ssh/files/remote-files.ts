// Access to the files of one remote node, shared by all operations that read or change them.
import { posix } from "node:path";
import { formatAddress, type StoredAddress } from "../../../core/model/address.ts";
import { splitNodePath } from "../../files/node-walk.ts";
import type { Host } from "../../system/host.ts";
import type { ScriptResponse } from "../parse-responses.ts";
import { callScript, callScriptChain, type ScriptChainResult, type ScriptCall } from "../script-calls.ts";
import { openScriptQueue } from "../script-queue.ts";
import { filePrelude, pathWithAncestors, isOneLine, treesWith } from "./file-script.ts";

export interface RemoteFiles {
  readonly trees: readonly string[];
  /** Returns the formatted address. Throws a TypeError unless it is a whole file of this node. */
  object(address: StoredAddress): string;
  /** Returns the host paths of the directories above a `toScriptPath` path, outermost first, assuming that none is a symlink. */
  parentDirectories(path: string): readonly string[];
  run(call: ScriptCall): Promise<ScriptResponse>;
  /** Runs calls in one script and stops at the first failure; see {@link callScriptChain}. */
  runChain(calls: readonly ScriptCall[]): Promise<ScriptChainResult>;
  /** The directory of the node's lock claims; null if no other process uses the lock. */
  readonly lock: string | null;
}

export function openRemoteFiles(options: {
  readonly host: Host;
  readonly node: string;
  readonly root?: string;
  readonly allowLinksTo?: readonly string[];
  readonly lock?: string;
}): RemoteFiles {
  const root = posix.normalize(options.root ?? "/").replace(/(?<=.)\/$/, "");
  if (!root.startsWith("/")) throw new TypeError(`not an absolute path: ${root}`);
  const trees = treesWith(options.allowLinksTo);
  const queue = openScriptQueue(options.host, filePrelude(root, trees));
  const [base, above] = root === "/" ? ["", []] : [root, pathWithAncestors(root)];
  const listDirectories = (path: string): readonly string[] =>
    path.split("/").map((_, index, names) => `${[base, ...names.slice(0, index)].join("/")}/`);
  const rooted = (call: ScriptCall): ScriptCall => {
    const { changes, ahead } = call;
    const survey = changes === undefined ? [] : [...above, ...listDirectories(changes)].filter(isOneLine);
    return { root, ...call, ahead: { ...(survey.length > 0 && { survey }), ...ahead } };
  };
  return {
    trees,
    lock: options.lock ?? null,
    object(address) {
      if (address.store !== "file" || address.node !== options.node || address.entry !== undefined) {
        throw new TypeError(`not a whole file of node ${options.node}: ${formatAddress(address)}`);
      }
      return formatAddress(address);
    },
    parentDirectories: listDirectories,
    run: (call) => callScript(queue, rooted(call)),
    runChain: (calls) => callScriptChain(queue, calls.map(rooted)),
  };
}

/** Validates an absolute path and returns it in the relative form that the remote scripts take. Throws `value-invalid`. */
export function toScriptPath(path: string): string {
  return splitNodePath(path).join("/");
}
