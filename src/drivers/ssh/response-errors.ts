// Converts the error responses of a remote script to AppErrors.
import { AppError } from "../../core/model/errors.ts";
import { type Reason, foreignText, makeReason } from "../../core/model/reason.ts";
import { errnoOfText } from "./errno.ts";
import { decodeScriptField, type ScriptResponse } from "./parse-responses.ts";

export interface ScriptErrorContext {
  /** The address to show in errors. */
  readonly object: string;
  readonly root?: string;
  /** The revision that was expected to be live. */
  readonly expected?: string;
  /** sha256 of the new bytes. */
  readonly sha256?: string;
  readonly limitBytes?: number;
  /** The directory and token of the lock that protects the write. */
  readonly claim?: { readonly lock: string; readonly token: number };
}

/**
 * Converts an error response of a remote script to an AppError. An unknown kind of response, caused by a programming error or
 * truncated output, becomes `store-unreadable`.
 */
export function scriptResponseToError(response: ScriptResponse, context: ScriptErrorContext): AppError {
  const [kind, ...fields] = response;
  const [one, two] = fields.map(decodeScriptField);
  const { object: address, expected = "absent", limitBytes = 1024 * 1024 } = context;
  switch (kind) {
    case "unreadable":
      return unreadable(address, foreignText(errnoOfText(one ?? "")));
    case "irregular":
      return new AppError("store-not-regular", { address, type: one ?? "" });
    case "large":
      return new AppError("store-too-large", { address, bytes: Number(one), limitBytes });
    case "refused":
      return new AppError("store-link-refused", { address, target: one ?? "" });
    case "conflict":
      return new AppError("store-conflict", { address, expected, found: one ?? "" });
    case "mismatch":
      return new AppError("store-mismatch", {
        address,
        expected: foreignText(context.sha256 ?? expected),
        found: one ?? "",
      });
    case "failed":
      return failed(address, one ?? "", foreignText(errnoOfText(two ?? "")));
    case "unverified":
      return failed(address, "verify-temporary", foreignText(one ?? ""));
    case "unsafe":
      return unsafeDirectories(address, fields.map(decodeScriptField));
    case "lost":
      return new AppError("lock-lost", {
        path: context.claim?.lock ?? "",
        token: context.claim?.token ?? 0,
        found: Number(one),
      });
    case "rootless":
      return new AppError("not-a-node", { root: context.root ?? "/" });
    default:
      return unreadable(address, foreignText("no-answer"));
  }
}

/**
 * Formats the owner and mode of a directory for an error that reports the directory as unsafe. The argument is the numeric user id
 * and the octal mode, separated by a space.
 */
export function unsafeReason(statOutput: string): Reason {
  const [uid = "", mode = ""] = statOutput.split(" ");
  return makeReason("wrong-owner", { uid: `${uid}, mode ${mode.padStart(4, "0")}` });
}

export function trimTrailingSlash(directory: string): string {
  return directory === "/" ? "/" : directory.replace(/\/$/, "");
}

function unreadable(address: string, reason: Reason): AppError {
  return new AppError("store-unreadable", { address, reason, cause: reason });
}

/** Builds the error for unsafe directories. `fields` alternate between a path and its `UID MODE GID`. */
function unsafeDirectories(address: string, fields: readonly string[]): AppError {
  const [first = "", statOutput = ""] = fields;
  const directories = fields.flatMap((path, index) => {
    const [uid = "", mode = "", gid = ""] = fields[index + 1]?.split(" ") ?? [];
    return index % 2 === 0 ? { path: trimTrailingSlash(path), uid, mode, ...(gid !== "" && { gid }) } : [];
  });
  return new AppError("store-write-failed", {
    address,
    operation: "open-directory",
    cause: makeReason("with-subject", { subject: trimTrailingSlash(first), cause: unsafeReason(statOutput) }),
    unsafeDirectories: directories,
  });
}

function failed(address: string, operation: string, cause: Reason): AppError {
  return new AppError("store-write-failed", { address, operation, cause });
}
