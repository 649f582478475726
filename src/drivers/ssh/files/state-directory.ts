// The state directory of a remote node: one 0700 directory that holds the lock, journals and backups.
import { randomBytes } from "node:crypto";
import { posix } from "node:path";
import { AppError } from "../../../core/model/errors.ts";
import type { StateFault } from "../../../core/model/faults.ts";
import { type Reason, foreignText, makeReason } from "../../../core/model/reason.ts";
import { sha256Hex } from "../../../core/pki/fingerprints.ts";
import { answers, common, hostBase, hostState } from "../../../core/shell/shell.gen.ts";
import type { BackupSpace, StateDirectory } from "../../../engine/ports/state.ts";
import { checkStatePath, incompletePrefix } from "../../files/state-entries.ts";
import type { Host } from "../../system/host.ts";
import { assign, quote, minifyShell } from "../../system/quote.ts";
import { errnoOfText } from "../errno.ts";
import { decodeScriptField, type ScriptResponse } from "../parse-responses.ts";
import { scriptResponseToError, trimTrailingSlash, unsafeReason } from "../response-errors.ts";
import { callsAtOnce, openScriptQueue, type ScriptQueue } from "../script-queue.ts";
import { attributeVariables } from "./file-attributes.ts";
import { pathWithAncestors, isOneLine } from "./file-script.ts";

export interface RemoteStateDirectoryOptions {
  readonly host: Host;
  /** Absolute path of the state directory on the host. */
  readonly path: string;
}

/** The same limit as for the local state directory. */
const limitBytes = 256 * 1024 * 1024;

interface State {
  readonly node: string;
  readonly path: string;
  readonly queue: ScriptQueue;
}

interface StateCall {
  readonly call: string;
  readonly file: string;
  readonly values?: Readonly<Record<string, string | number>>;
  readonly input?: Uint8Array;
  readonly answerBytes?: number;
  /** Shell code that defines functions which the call uses. */
  readonly before?: string;
  readonly results: readonly string[];
}

/**
 * Opens a remote state directory without contacting the host. The directory is created by the first write. Every use rejects with
 * `state-unsafe` if the directory or its parent is a symlink, if another user owns the directory, or if other users can write to
 * it or to an ancestor.
 */
export function openRemoteStateDirectory({ host, path }: RemoteStateDirectoryOptions): StateDirectory {
  if (!path.startsWith("/")) throw new TypeError(`not an absolute path: ${path}`);
  const normal = posix.normalize(path).replace(/(?<=.)\/$/, "");
  const state: State = { node: host.name, path: normal, queue: openScriptQueue(host, preludeOf(normal)) };
  return {
    path: normal,
    read: (file) => read(state, file),
    list: (directory) => list(state, directory),
    measureBackups: (directory) => measureBackups(state, directory),
    remove: async (file) => {
      if (file === "") throw new TypeError("the state directory itself is not removed");
      await callState(state, { call: "state_remove", file, results: ["done", "missing"] });
    },
    create: (file, bytes) => create(state, file, bytes),
    append: async (file, bytes) => {
      await callState(state, { call: "state_append", file, input: bytes, results: ["done"] });
    },
    replace: (file, bytes) => keep(state, { file, bytes, attributes: { mode: 0o600 } }),
    keep: (file, bytes, attributes) => keep(state, { file, bytes, attributes }),
    together: callsAtOnce,
  };
}

function preludeOf(path: string): string {
  const above = pathWithAncestors(posix.dirname(path));
  const parentChecks = above
    .slice(1)
    .map((directory) => `above ${quote(posix.dirname(directory))} ${quote(directory)}`);
  return [
    `${assign({ STATE: path, UP: posix.dirname(path) })}\n`,
    `make_above() {\n${['refuse_link "$UP"', ...parentChecks].join("\n")}\n}\n`,
    `safe_above() { safe_folders ${above.map(quote).join(" ")}; }\n`,
    minifyShell(answers, common, hostBase, hostState),
    `look_ahead ${above.filter(isOneLine).map(quote).join(" ")}\n`,
  ].join("");
}

async function callState(state: State, wanted: StateCall): Promise<ScriptResponse> {
  const { call, file, values = {}, input, answerBytes, before = "", results } = wanted;
  checkStatePath(file);
  const parent = posix.dirname(file);
  const makeInner = `make_inner() {\n:\n${innerDirectories(parent)}}\n`;
  const variables = assign({ file: file === "" ? "." : file, parent, ...values });
  const response = await state.queue.run({
    label: posix.join(state.path, file),
    isQuery: call === "state_read" || call === "state_list",
    text: `${makeInner}${before}${variables}\n${call}`,
    ...(input && { input }),
    ...(answerBytes !== undefined && { answerBytes }),
  });
  if (results.includes(response[0])) return response;
  throw withNode(state, stateError(state, wanted, response));
}

/** Adds the node to an error, because the state directory has the same path on every node. */
function withNode({ node }: State, { code, params, cause }: AppError): AppError {
  return new AppError(code, params, { cause, node });
}

function innerDirectories(parent: string): string {
  const directories = parent === "." ? [] : pathWithAncestors(`/${parent}`).slice(1);
  return directories
    .map(
      (directory) =>
        `inner ${quote(posix.dirname(directory).slice(1) || ".")} ${quote(directory.slice(1))}\n`,
    )
    .join("");
}

function stateError(state: State, wanted: StateCall, [kind, ...fields]: ScriptResponse): AppError {
  const [one = "", two = ""] = fields.map(decodeScriptField);
  const refusal = (path: string, reason: Reason, fault: StateFault = "unsafe"): AppError =>
    new AppError("state-unsafe", { path, fault, reason });
  if (kind === "state-link") return refusal(one, makeReason("is-link", { target: two }));
  if (kind === "state-not-directory") return refusal(one, makeReason("not-a-directory"));
  if (kind === "state-owned")
    return refusal(one, makeReason("wrong-owner", { uid: two }), two === "0" ? "of-root" : "unsafe");
  if (kind === "state-open") return refusal(one, makeReason("wrong-mode", { mode: two.padStart(4, "0") }));
  if (kind === "state-unreadable") return refusal(state.path, foreignText(errnoOfText(one)), "not-opened");
  if (kind === "unsafe") return refusal(trimTrailingSlash(one), unsafeReason(two));
  const object = kind === "failed" && one === "chmod" ? state.path : posix.join(state.path, wanted.file);
  const sha256 = wanted.input && sha256Hex(wanted.input);
  return scriptResponseToError([kind, ...fields], { object, ...(sha256 !== undefined && { sha256 }) });
}

async function read(state: State, file: string): Promise<Uint8Array | null> {
  const [kind, content, exitCode] = await callState(state, {
    call: "state_read",
    file,
    answerBytes: Math.ceil(limitBytes * 1.4),
    results: ["bytes", "missing"],
  });
  if (kind === "missing") return null;
  if (decodeScriptField(exitCode).trim() === "0")
    return new Uint8Array(Buffer.from(decodeScriptField(content), "base64"));
  const object = posix.join(state.path, file);
  throw withNode(state, scriptResponseToError(["unreadable", Buffer.from("Input/output error")], { object }));
}

async function list(state: State, directory: string): Promise<readonly string[]> {
  const answerBytes = 4 * 1024 * 1024;
  const results = ["names", "missing"];
  const [kind, ...names] = await callState(state, {
    call: "state_list",
    file: directory,
    answerBytes,
    results,
  });
  return kind === "missing" ? [] : names.map(decodeScriptField).sort();
}

async function measureBackups(state: State, directory: string): Promise<BackupSpace | null> {
  const [kind, ...fields] = await callState(state, {
    call: "state_measure",
    file: directory,
    answerBytes: 1024 * 1024,
    results: ["sizes", "missing"],
  });
  if (kind === "missing") return null;
  const [uid, disk = "", files = ""] = fields.map(decodeScriptField);
  const [blockBytes = 0, blocks = 0, free = 0, available = 0] = disk.split(" ").map(Number);
  const bytesByRun = new Map<string, number>();
  for (const [, bytes, run = ""] of files.matchAll(/^(\d+) \.\/([^/\n]+)\//gm))
    bytesByRun.set(run, (bytesByRun.get(run) ?? 0) + Number(bytes));
  return { bytesByRun, freeBytes: blocks === 0 ? null : (uid === "0" ? free : available) * blockBytes };
}

/** Creates a file atomically. Returns false if it already exists. */
async function create(state: State, file: string, bytes: Uint8Array): Promise<boolean> {
  const [kind] = await callState(state, {
    call: "state_create",
    file,
    values: {
      temporary: posix.join(posix.dirname(file), `${incompletePrefix}${randomBytes(8).toString("hex")}`),
      sha: sha256Hex(bytes),
      like: "",
      ...attributeVariables({ mode: 0o600 }),
    },
    input: bytes,
    results: ["created", "exists"],
  });
  return kind === "created";
}

interface BackupFile {
  readonly file: string;
  readonly bytes: Uint8Array;
  readonly attributes: Parameters<StateDirectory["keep"]>[2];
}

/**
 * Atomically replaces a file. The lock allows one writer, so the temporary name is fixed, and a retry overwrites a leftover key.
 */
async function keep(state: State, { file, bytes, attributes }: BackupFile): Promise<void> {
  const name = `${incompletePrefix}${posix.basename(file)}`.slice(0, 200);
  await callState(state, {
    call: "state_keep",
    file,
    before: directoryPermissionsScript(file, attributes.folders ?? []),
    values: {
      temporary: posix.join(posix.dirname(file), name),
      sha: sha256Hex(bytes),
      like: "",
      ...attributeVariables(attributes),
    },
    input: bytes,
    results: ["done"],
  });
}

/**
 * Builds the shell function that gives a backup's innermost directories the mode and owner of the live ones. It works outwards,
 * since an outer one may deny access.
 */
function directoryPermissionsScript(
  file: string,
  directories: NonNullable<BackupFile["attributes"]["folders"]>,
): string {
  if (directories.length === 0) return "liken_folders() { :; }\n";
  let directory = posix.dirname(file);
  const names = directories.map(() => {
    const name = quote(`./${directory}`);
    directory = posix.dirname(directory);
    return name;
  });
  const wanted = directories.toReversed().map(({ mode, uid, gid }) => `${mode.toString(8)} ${uid}:${gid}`);
  return `liken_folders() {\nfolders=${quote(wanted.join("\n"))}\nliken ${names.join(" ")}\n}\n`;
}
