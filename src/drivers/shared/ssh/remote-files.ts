// The files of one node behind a shell, as everything that reads or changes them needs it.
import { posix } from "node:path";
import { formatAddress, type StoredAddress } from "../../../core/model/address.ts";
import type { Host } from "./host.ts";
import { splitNodePath } from "../files/node-walk.ts";
import { ask, askChain, type ChainEnd, type Question } from "./asking.ts";
import { filePrelude, foldersAbove, isOneLine, treesWith } from "./file-script.ts";
import type { Answer } from "./parse-answers.ts";
import { openScriptQueue } from "./script-queue.ts";

export interface RemoteFiles {
  readonly trees: readonly string[];
  /** formatAddress, after checking that this node's files are meant and no entry; TypeError otherwise. */
  object(address: StoredAddress): string;
  /** The folders on the way to a path of the walk, as the host sees them if no link is among them; outer ones first. */
  foldersOf(path: string): readonly string[];
  ask(question: Question): Promise<Answer>;
  /** One script; see {@link askChain}. */
  askChain(questions: readonly Question[]): Promise<ChainEnd>;
  /** The folder with the claims of the node's lock; null where no other process uses it. */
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
  const [base, above] = root === "/" ? ["", []] : [root, foldersAbove(root)];
  const foldersOf = (path: string): readonly string[] =>
    path.split("/").map((_, index, names) => `${[base, ...names.slice(0, index)].join("/")}/`);
  const rooted = (question: Question): Question => {
    const { changes, ahead } = question;
    const survey = changes === undefined ? [] : [...above, ...foldersOf(changes)].filter(isOneLine);
    return { root, ...question, ahead: { ...(survey.length > 0 && { survey }), ...ahead } };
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
    foldersOf,
    ask: (question) => ask(queue, rooted(question)),
    askChain: (questions) => askChain(queue, questions.map(rooted)),
  };
}

/** The components of a path, for the walk; throws `value-invalid`. */
export function walkable(path: string): string {
  return splitNodePath(path).join("/");
}
