// Maps the C-locale error messages of remote programs (glibc, musl, dash, busybox) to errno codes.

const errnoMessages: readonly (readonly [words: string, code: string])[] = [
  ["No such file or directory", "ENOENT"],
  ["No such file", "ENOENT"],
  ["no such file", "ENOENT"],
  ["Directory nonexistent", "ENOENT"],
  ["nonexistent directory", "ENOENT"],
  ["Permission denied", "EACCES"],
  ["Operation not permitted", "EPERM"],
  ["Read-only file system", "EROFS"],
  ["No space left on device", "ENOSPC"],
  ["Disk quota exceeded", "EDQUOT"],
  ["Quota exceeded", "EDQUOT"],
  ["Device or resource busy", "EBUSY"],
  ["Resource busy", "EBUSY"],
  ["Invalid cross-device link", "EXDEV"],
  ["Cross-device link", "EXDEV"],
  ["Input/output error", "EIO"],
  ["I/O error", "EIO"],
  ["File name too long", "ENAMETOOLONG"],
  ["Filename too long", "ENAMETOOLONG"],
  ["Not a directory", "ENOTDIR"],
  ["Is a directory", "EISDIR"],
  ["Directory not empty", "ENOTEMPTY"],
  ["Too many levels of symbolic links", "ELOOP"],
  ["Symbolic link loop", "ELOOP"],
  ["File exists", "EEXIST"],
  ["cannot overwrite existing file", "EEXIST"],
  ["Too many links", "EMLINK"],
  ["Stale file handle", "ESTALE"],
  ["Stale NFS file handle", "ESTALE"],
  ["Text file busy", "ETXTBSY"],
  ["Structure needs cleaning", "EUCLEAN"],
  ["Operation not supported", "ENOTSUP"],
  ["Not supported", "ENOTSUP"],
  ["Cannot allocate memory", "ENOMEM"],
  ["Out of memory", "ENOMEM"],
  ["not found", "no-such-program"],
  // Our scripts' own messages: the file changed concurrently, or the program failed without details.
  ["again", "EAGAIN"],
  ["getfattr", "getfattr-failed"],
];

/**
 * Returns the errno code for a program's error message, or `unknown`. The message itself is never returned, because it could
 * contain sensitive data.
 */
export function errnoOfText(text: string): string {
  for (const line of text.trim().split("\n")) {
    // uutils appends the number of the error.
    const message = line.trimEnd().replace(/ \(os error \d+\)$/, "");
    const found = errnoMessages.find(([suffix]) => message.endsWith(suffix));
    if (found) return found[1];
  }
  return "unknown";
}
