// Detects files that the current user has no permission to read, which says nothing about the node's health. Pure.
import type { AnyFinding, Finding } from "../model/checks/finding.ts";
import type { ReasonCode } from "../model/reason-codes.ts";
import { type Reason, listNestedReasons } from "../model/reason.ts";

/**
 * Checks whether a finding only reports that the current user lacks permission to read a file, which would not happen to root.
 * Returns false for other read failures, such as I/O errors, because they are problems of the node.
 */
export function isPermissionFinding(finding: AnyFinding): finding is Finding<"object-unreadable"> {
  return finding.code === "object-unreadable" && isForbidden(finding.params.reason);
}

/** The reasons whose nested reasons are the cause of a failed read. */
const readFailures: ReadonlySet<ReasonCode> = new Set([
  "key-unreadable",
  "file-unreadable",
  "database-ca-unreadable",
  "with-subject",
  "with-cause",
]);

/**
 * Checks whether the root cause in an error explanation is a lack of permission, as in `its key PATH cannot be read: EACCES`. An
 * error code that is part of a file path does not count.
 */
export function isForbidden(reason: Reason): boolean {
  if (reason.code === "foreign-text") return /^(?:EACCES|EPERM)\b|: (?:EACCES|EPERM)$/.test(reason.text);
  return readFailures.has(reason.code) && listNestedReasons(reason).some(isForbidden);
}

/** Checks whether a reason includes the error code of a system call, such as `ENOENT`. */
export function hasSystemCode(reason: Reason, code: `E${string}`): boolean {
  if (reason.code === "foreign-text") return reason.text.split(/\W+/).includes(code);
  return listNestedReasons(reason).some((nested) => hasSystemCode(nested, code));
}
