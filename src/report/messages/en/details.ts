// English: reasons, the error codes of system calls, and the anomalies of certificates.
import type { ReasonTemplate } from "../../../core/model/reasons.ts";
import type { CertificateAnomaly } from "../../../core/pki/certificate.ts";
import type { ReasonWords } from "../types.ts";

const systemCodes = {
  ENOENT: "there is no such file or directory",
  ENOTDIR: "a part of the path is not a directory",
  EISDIR: "it is a directory",
  ELOOP: "its links lead in a circle",
  EACCES: "permission denied",
  EPERM: "the operation is not permitted",
  EIO: "input/output error",
  EROFS: "the file system is read-only",
  ENOSPC: "no space is left on the device",
  EDQUOT: "the disk quota is used up",
  EFBIG: "the file becomes too large",
  EMFILE: "too many files are open",
  ENAMETOOLONG: "the name is too long",
  EBUSY: "it is in use",
  EBADF: "it is not open",
  ECONNREFUSED: "nothing listens there",
  ECONNRESET: "the connection was cut off",
  EHOSTUNREACH: "there is no route to it",
  ENETUNREACH: "its network cannot be reached",
  ENOTFOUND: "the name has no address",
  EAI_AGAIN: "the name could not be looked up",
  ETIMEDOUT: "it did not answer in time",
} as const;

export type SystemCode = keyof typeof systemCodes;

const anomalies: Readonly<Record<CertificateAnomaly, string>> = {
  "serial-negative": "its serial number is negative",
  "serial-zero": "its serial number is zero",
  "serial-too-long": "its serial number has more than 20 bytes",
  "duplicate-extension": "it has an extension twice",
  "version-1": "it is of version 1",
  "version-2": "it is of version 2",
  "extensions-below-version-3": "it has extensions below version 3",
  "nul-in-name": "a name in it has a NUL character",
  "name-string-invalid": "a name in it has characters that its encoding does not allow",
  "validity-inverted": "it ends before it begins",
  "time-not-der": "its times are not written as DER wants it",
  "non-der-critical-false": "an extension spells out the default, critical FALSE",
  "critical-identifier": "an identifier of a key, or the address of its CA, is marked critical",
};

/** A reason without an entry here is worded as its identifier. These are the codes of the YAML parser. */
const reasons = {
  "too-large": "it is too large",
  "too-deep": "it is nested too deeply",
  "too-many-tokens": "it has too much content",
  "too-many-nodes": "it becomes too large once its aliases are written out",
  "unknown-anchor": "an alias has no anchor",
  "tag-not-supported": "a tag is not supported",
  "key-not-text": "a key is no text",
  "duplicate-key": "a key is there twice",
  "merge-not-a-map": "a merge key (<<) has no mapping",
  "not-utf-8": "it is not UTF-8",
  "alias-props": "an alias has an anchor or a tag",
  "bad-alias": "an alias is written wrongly",
  "bad-directive": "a directive is written wrongly",
  "bad-dq-escape": "an escape in double quotes is written wrongly",
  "bad-indent": "the indentation does not fit",
  "bad-prop-order": "an anchor or a tag is in the wrong place",
  "bad-scalar-start": "a value begins with a character that needs quotes",
  "block-as-implicit-key": "a mapping begins where a value is",
  "block-in-flow": "a block is inside brackets",
  "key-over-1024-chars": "a key has more than 1024 characters",
  "missing-char": "a colon, a quote or a bracket is missing",
  "multiline-implicit-key": "a line has no colon and no value",
  "multiple-anchors": "a value has several anchors",
  "multiple-docs": "it has several documents",
  "multiple-tags": "a value has several tags",
  "non-string-key": "a key is no text",
  "resource-exhaustion": "it becomes too large",
  "tab-as-indent": "a tab indents, where YAML takes spaces only",
  "tag-resolve-failed": "a tag is unknown",
  "unexpected-token": "something is there that does not belong there",
  "bad-collection-type": "a tag does not fit its value",
} as const satisfies Partial<Record<ReasonTemplate, string>>;

export const reasonWords: ReasonWords = {
  reasons,
  codes: {
    ...anomalies,
    ...Object.fromEntries(Object.entries(systemCodes).map(([code, text]) => [code, `${text} (${code})`])),
  },
};
