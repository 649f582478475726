// Reads files and lists directories on a remote node.
import type { StoredAddress } from "../../../core/model/address.ts";
import { AppError, isAppError } from "../../../core/model/errors.ts";
import { decodeFileName } from "../../../core/model/file-name-encoding.ts";
import { isSystemCode } from "../../../core/model/reason.ts";
import { sha256Hex } from "../../../core/pki/fingerprints.ts";
import type { Observation, ReadOptions } from "../../../engine/ports/store.ts";
import { assign } from "../../system/quote.ts";
import { decodeScriptField } from "../parse-responses.ts";
import { scriptResponseToError } from "../response-errors.ts";
import {
  parseDirectoryPermissions,
  parseHardLinks,
  parseLabels,
  parseStatOutput,
} from "./file-attributes.ts";
import { toScriptPath, type RemoteFiles } from "./remote-files.ts";

const defaultLimitBytes = 1024 * 1024;

/** Response size allowed in addition to the content, for paths, labels and directories. */
const restBytes = 256 * 1024;

/** Reads a file on a remote node. Implements `Store.read`. */
export async function readRemote(
  files: RemoteFiles,
  address: StoredAddress,
  { signal, limitBytes = defaultLimitBytes, labels = false }: ReadOptions = {},
): Promise<Observation> {
  const object = files.object(address);
  signal?.throwIfAborted();
  const [path, labelled] = [toScriptPath(address.path), labels ? 1 : 0];
  const [kind, ...fields] = await files.run({
    object,
    call: "read_file",
    isQuery: true,
    values: { path, limit: limitBytes, labelled },
    alike: { text: `${assign({ limit: limitBytes, labelled })}\nread_files`, word: path },
    limitBytes,
    answerBytes: Math.ceil(limitBytes * 1.4) + restBytes,
    results: ["present", "absent"],
  });
  signal?.throwIfAborted();
  if (kind === "absent")
    return { state: "absent", address, danglingLink: nodePathOf(decodeScriptField(fields[0])) };
  const [place = "", linked, statOutput = "", found = "", directories = "", , exitCode] =
    fields.map(decodeScriptField);
  const bytes = contentOf({ content: fields[5], ended: exitCode }, { object, limitBytes });
  const { mode, uid, gid, mtimeMs } = parseStatOutput(statOutput);
  const hardLinks = parseHardLinks(statOutput);
  const isLinked = linked === "1";
  return {
    state: "present",
    address,
    bytes,
    sha256: sha256Hex(bytes),
    attributes: { mode, uid, gid, mtimeMs, xattrs: labels ? parseLabels(found) : {} },
    ...(hardLinks && { hardLinks }),
    ...(labels && { folders: parseDirectoryPermissions(directories) }),
    link: isLinked ? place : null,
    linkLeavesTree: isLinked && !files.trees.some((tree) => `${place}/`.startsWith(tree)),
  };
}

/**
 * Returns a file's content. `ended` is the read's exit code, which keeps a partial read from being mistaken for the whole file.
 */
function contentOf(
  { content, ended }: { readonly content: Uint8Array | undefined; readonly ended: string | undefined },
  { object, limitBytes }: { readonly object: string; readonly limitBytes: number },
): Uint8Array {
  if (!content || ended?.trim() !== "0")
    throw scriptResponseToError(["unreadable", Buffer.from("Input/output error")], { object });
  // Copy the bytes, because a view would keep the whole script output in memory.
  const bytes = new Uint8Array(content);
  if (bytes.length <= limitBytes) return bytes;
  throw new AppError("store-too-large", { address: object, bytes: bytes.length, limitBytes });
}

/** Normalizes the target of a broken symlink by removing `.` and repeated slashes. Returns null if there is none. */
function nodePathOf(path: string): string | null {
  if (path === "") return null;
  return `/${path
    .split("/")
    .filter((name) => name !== "" && name !== ".")
    .join("/")}`;
}

/** Lists a directory on a remote node. Implements `ListingStore.list`. */
export async function listRemote(
  files: RemoteFiles,
  directory: StoredAddress,
): Promise<readonly string[] | null> {
  const object = files.object(directory);
  const path = `${toScriptPath(directory.path)}/.`.replace(/^\//, "");
  const alike = { text: "list_folders", word: path };
  const request = { object, call: "list_folder", values: { path }, alike, results: ["names", "absent"] };
  try {
    const [kind, ...names] = await files.run({ ...request, isQuery: true, answerBytes: 4 * 1024 * 1024 });
    return kind === "absent" ? null : names.map(decodeFileName).sort();
  } catch (error) {
    if (isAppError(error, "store-unreadable") && isSystemCode(error.params.reason, "ENOTDIR")) return null;
    throw error;
  }
}
