// What a store of files records beside the bytes, and the forms in which plans and journals keep it. Objects of other stores have no such record.
// The engine hands a record from one port to another and asks here whether two are alike; it does not take one apart.
import type { PlanDifference } from "./faults.ts";

export interface Permissions {
  /** Permission bits, 0..0o7777. */
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
}

/** Of a file that has several names. */
export interface HardLinks {
  /** The number of its names. */
  readonly count: number;
  /** Decimal; it may exceed the range of a number. */
  readonly inode: string;
}

/** Everything beside the bytes that a write must keep and a rollback must restore. */
export interface Attributes extends Permissions {
  /** Modification time, ms since the epoch. */
  readonly mtimeMs: number;
  /** Extended attributes by name (`security.selinux`, `user.*`, POSIX ACLs), values base64. */
  readonly xattrs: Readonly<Record<string, string>>;
}

/** Of a file that is written. Owner and labels default to the live file's, the time to that of writing. */
export type WantedAttributes = Partial<Attributes> & Pick<Attributes, "mode">;

/** Of a file for which nothing is asked. */
export const ownerOnly: WantedAttributes = { mode: 0o600 };

/** Plans and journals have the mode as octal text. An object that is no file has none of the fields. */
type Stored<T extends Permissions> =
  | (Omit<T, "mode"> & { readonly mode: string })
  | { readonly [Field in keyof T]?: never };

export type GuardedRecord = Stored<Permissions>;
export type KeptRecord = Stored<Attributes>;

export interface PlannedRecord {
  /** Octal text; owner and labels are the old file's. */
  readonly mode?: string;
  /** Of a file that was not there: as its neighbours have it. */
  readonly owner?: Omit<Permissions, "mode">;
}

/** `0600` from 0o600; with set-id or sticky bits `4755`. */
export function octal(mode: number): string {
  return mode.toString(8).padStart(4, "0");
}

/** A private key's file ends 0600 whatever it was (CIS 1.1.21). */
export function keyMode(mode: number): number {
  return mode & 0o600;
}

export function plannedRecord(
  file: Permissions | undefined,
  { isKey, isNew }: { readonly isKey: boolean; readonly isNew: boolean },
): PlannedRecord {
  if (!file) return {};
  const { mode, uid, gid } = file;
  return { mode: octal(isKey ? keyMode(mode) : mode), ...(isNew && { owner: { uid, gid } }) };
}

/** `changedAt` is null where the bytes stay. New bytes get a new time, since tools that copy by time and size would miss them. */
export function plannedAttributes(
  { mode, owner }: PlannedRecord,
  changedAt: number | null,
): WantedAttributes | undefined {
  if (mode === undefined) return undefined;
  return { mode: Number.parseInt(mode, 8), ...(changedAt !== null && { mtimeMs: changedAt, ...owner }) };
}

export function guardedRecord(file: Permissions | undefined): GuardedRecord {
  return file ? { mode: octal(file.mode), uid: file.uid, gid: file.gid } : {};
}

/** Each guarded property with its planned and its present value. */
export function guardedValues(
  guard: GuardedRecord,
  file: Permissions | undefined,
): readonly Omit<PlanDifference, "address">[] {
  if (!file) return [];
  return [
    { what: "mode", planned: guard.mode ?? "none", found: octal(file.mode) },
    { what: "owner", planned: `${guard.uid ?? ""}:${guard.gid ?? ""}`, found: `${file.uid}:${file.gid}` },
  ];
}

/** Format v1 has these fields for an object that was not there. */
export const absentRecord: KeptRecord = { mode: "0000", uid: 0, gid: 0, mtimeMs: 0, xattrs: {} };

export function keptRecord(file: Attributes | undefined): KeptRecord {
  return file ? { ...file, mode: octal(file.mode) } : {};
}

export function keptAttributes(kept: KeptRecord): Attributes | undefined {
  if (kept.mode === undefined) return undefined;
  const { mode, uid, gid, mtimeMs, xattrs } = kept;
  return { mode: Number.parseInt(mode, 8), uid, gid, mtimeMs, xattrs };
}

/** A file system may round a time; the journal promises a millisecond. */
export function isAsKept(file: Attributes | undefined, record: KeptRecord): boolean {
  const kept = keptAttributes(record);
  if (!file || !kept) return true;
  return (
    Math.abs(file.mtimeMs - kept.mtimeMs) < 1 &&
    Object.keys(file.xattrs).length === Object.keys(kept.xattrs).length &&
    isAsWanted(file, { ...kept, mtimeMs: file.mtimeMs })
  );
}

export function isAsWanted(
  file: Attributes,
  { mode, uid, gid, mtimeMs, xattrs = {} }: WantedAttributes,
): boolean {
  return (
    mode === file.mode &&
    (uid ?? file.uid) === file.uid &&
    (gid ?? file.gid) === file.gid &&
    (mtimeMs ?? file.mtimeMs) === file.mtimeMs &&
    Object.entries(xattrs).every(([name, value]) => file.xattrs[name] === value)
  );
}
