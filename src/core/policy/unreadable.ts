// Files that are there and closed to the user who asks: nothing follows from them about the node. Pure.
import type { Connective, ReasonTemplate } from "../model/reasons.ts";
import type { AnyFinding, Finding } from "../model/finding.ts";
import type { ReasonOrText } from "../model/reason.ts";

/** Root would read it; an I/O error, a directory in its place and the like are the node's own fault. */
export function isUnreadableForUs(finding: AnyFinding): finding is Finding<"object-unreadable"> {
  return finding.code === "object-unreadable" && isForbidden(finding.params.reason);
}

/** The reasons whose last argument is the error code of a read. */
const causeLast: ReadonlySet<ReasonTemplate | Connective> = new Set([
  "its key {} cannot be read: {}",
  "its file {} cannot be read: {}",
  "failed to read the database's CA file {}: {}",
]);

/** True if the final cause is a lack of permission, as in `its key PATH cannot be read: EACCES`. A path may contain the same letters. */
export function isForbidden(reason: ReasonOrText): boolean {
  if (typeof reason === "string") return /^(?:EACCES|EPERM)\b|: (?:EACCES|EPERM)$/.test(reason);
  if (reason.id === "{}: {}") return reason.args.some(isForbidden);
  return causeLast.has(reason.id) && isForbidden(reason.args.at(-1) ?? "");
}

/** True if the reason includes the error code of a system call, such as `ENOENT`. */
export function hasSystemCode(reason: ReasonOrText, code: `E${string}`): boolean {
  if (typeof reason === "string") return reason.split(/\W+/).includes(code);
  return reason.args.some((arg) => hasSystemCode(arg, code));
}
