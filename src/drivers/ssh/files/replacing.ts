// Stages, commits, links and removes files on a remote node.
import { posix } from "node:path";
import type { StoredAddress } from "../../../core/model/address.ts";
import { parseAddress } from "../../../core/model/parse-address.ts";
import {
  type WantedAttributes,
  matchesWantedAttributes,
  ownerOnly,
} from "../../../core/model/run/file-record.ts";
import type { StagedFile } from "../../../core/model/run/run.ts";
import { sha256Hex } from "../../../core/pki/fingerprints.ts";
import type {
  CommitAllOptions,
  CommitOptions,
  CommitReport,
  LinkOptions,
  StageOptions,
} from "../../../engine/ports/store.ts";
import { joinNodePath } from "../../files/node-walk.ts";
import { temporaryName, tokenOfTemporary } from "../../files/temporary-file.ts";
import { decodeScriptField, type ScriptResponse } from "../parse-responses.ts";
import { scriptResponseToError } from "../response-errors.ts";
import type { ScriptCall } from "../script-calls.ts";
import { attributeVariables, parseLabels, parseStatOutput } from "./file-attributes.ts";
import { isOneLine } from "./file-script.ts";
import { toScriptPath, type RemoteFiles } from "./remote-files.ts";
import { splitTemporaryPath } from "./temporaries.ts";

/** Staging is retried once if a symlink leads to another name, and once if only the attributes differ. */
const maxAttempts = 3;

/** Writes the new content of a remote file to a temporary file in the same directory. Implements `WritableStore.stage`. */
export async function stageRemote(
  files: RemoteFiles,
  address: StoredAddress,
  bytes: Uint8Array,
  options: StageOptions,
): Promise<StagedFile> {
  const object = files.object(address);
  options.signal?.throwIfAborted();
  const staging: Staging = { files, address, object, bytes, sha256: sha256Hex(bytes), options };
  let base = posix.basename(address.path);
  let isRetry = false;
  for (let attempt = 0; attempt < maxAttempts; attempt++) {
    const [kind, ...fields] = await requestStaging(staging, base, isRetry);
    const directory = decodeScriptField(fields[0]);
    if (kind === "staged") return stagedOf(staging, { folder: directory, base, unchanged: false });
    if (kind === "same" && isUnchanged(options.attributes ?? ownerOnly, fields))
      return stagedOf(staging, { folder: directory, base, unchanged: true });
    if (kind === "same") isRetry = true;
    else base = directory;
    options.signal?.throwIfAborted();
  }
  throw scriptResponseToError(["failed", Buffer.from("create"), Buffer.from("again")], { object });
}

interface Staging {
  readonly files: RemoteFiles;
  readonly address: StoredAddress;
  readonly object: string;
  readonly bytes: Uint8Array;
  readonly sha256: string;
  readonly options: StageOptions;
}

function requestStaging(staging: Staging, base: string, isRetry: boolean): Promise<ScriptResponse> {
  const { files, address, object, bytes, sha256, options } = staging;
  const path = toScriptPath(address.path);
  return files.run({
    object,
    call: "stage",
    changes: path,
    ahead: {
      glimpse: [`${files.parentDirectories(path).at(-1) ?? ""}${posix.basename(path)}`].filter(isOneLine),
    },
    values: {
      path,
      base,
      temporary: temporaryName(options.run, options.token, base),
      expect: options.expect,
      sha: sha256,
      again: isRetry ? 1 : 0,
      labelled: Object.keys(options.attributes?.xattrs ?? {}).length > 0 ? 1 : 0,
      ...attributeVariables(options.attributes ?? ownerOnly),
    },
    input: bytes,
    results: ["staged", "same", "named"],
    expected: options.expect,
    sha256,
  });
}

function stagedOf(
  { object, sha256, options }: Staging,
  found: { readonly folder: string; readonly base: string; readonly unchanged: boolean },
): StagedFile {
  const name = temporaryName(options.run, options.token, found.base);
  const temporary = joinNodePath(found.folder === "" ? "/" : found.folder, name);
  return { object, temporary, expect: options.expect, sha256, unchanged: found.unchanged };
}

/**
 * Checks whether a live file with the same bytes also has the wanted attributes. The fields are its directory, stats and labels.
 */
function isUnchanged(wanted: WantedAttributes, [, statOutput, labels]: readonly Uint8Array[]): boolean {
  return matchesWantedAttributes(
    { ...parseStatOutput(decodeScriptField(statOutput)), xattrs: parseLabels(decodeScriptField(labels)) },
    wanted,
  );
}

/**
 * Replaces a remote file with its staged (temporary) file. Confirms that the lock is still held, then checks and renames the file
 * in a single script. Implements `WritableStore.commit`.
 */
export async function commitRemote(
  files: RemoteFiles,
  staged: StagedFile,
  { signal, fence }: CommitOptions,
): Promise<"written" | "unchanged"> {
  const call = commitRequest(files, staged);
  signal?.throwIfAborted();
  if (!staged.unchanged) await fence();
  signal?.throwIfAborted();
  const [kind] = await files.run(call);
  return kind === "written" ? "written" : "unchanged";
}

/**
 * Replaces several remote files with their staged (temporary) files in a single script. The script checks the lock before each
 * rename and stops at the first failure. Implements `WritableStore.commitAll`.
 */
export async function commitAllRemote(
  files: RemoteFiles,
  groups: readonly (readonly StagedFile[])[],
  { signal, fence }: CommitAllOptions,
): Promise<CommitReport> {
  const all = groups.flat();
  const [first] = all;
  if (!first) return { committed: [], failure: null };
  const calls = all.map((staged) => commitRequest(files, staged));
  try {
    signal?.throwIfAborted();
    await fence(parseAddress(first.object).node);
    signal?.throwIfAborted();
  } catch (error) {
    return { committed: [], failure: { error } };
  }
  const { answers, failure } = await files.runChain(calls);
  return { committed: all.slice(0, answers.length), failure };
}

function commitRequest(files: RemoteFiles, staged: StagedFile): ScriptCall {
  const address = parseAddress(staged.object);
  const object = files.object(address);
  const { folder, name } = splitTemporaryPath(staged);
  const token = tokenOfTemporary(name);
  const claim = files.lock === null || token === null ? null : { lock: files.lock, token };
  const path = toScriptPath(address.path);
  return {
    object,
    call: "commit",
    changes: path,
    values: {
      path,
      folder: folder === "/" ? "" : folder,
      temporary: name,
      expect: staged.expect,
      sha: staged.sha256,
      unchanged: staged.unchanged ? 1 : 0,
      lock: claim?.lock ?? "",
      token: claim?.token ?? 0,
    },
    results: ["written", "unchanged"],
    expected: staged.expect,
    ...(claim && { claim }),
  };
}

/** Renames a remote file and puts a symlink to it at the old path, or reverses that. Implements `WritableStore.link`. */
export async function linkRemote(
  files: RemoteFiles,
  address: StoredAddress,
  { signal, fence, file, isUndone }: LinkOptions,
): Promise<void> {
  const object = files.object(address);
  signal?.throwIfAborted();
  await fence();
  signal?.throwIfAborted();
  const path = toScriptPath(address.path);
  const values = { path, own: posix.basename(path), file, undone: isUndone ? 1 : 0 };
  await files.run({ object, call: "link_file", changes: path, values, results: ["linked"], expected: file });
}

/** Removes a remote file if it has the expected content. Implements `WritableStore.remove`. */
export async function removeRemote(
  files: RemoteFiles,
  address: StoredAddress,
  { signal, fence, expect }: { readonly expect: string } & CommitOptions,
): Promise<void> {
  const object = files.object(address);
  signal?.throwIfAborted();
  await fence();
  signal?.throwIfAborted();
  const path = toScriptPath(address.path);
  const values = { path, expect };
  await files.run({
    object,
    call: "remove",
    changes: path,
    values,
    results: ["removed"],
    expected: expect,
  });
}
