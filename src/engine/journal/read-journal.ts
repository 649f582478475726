// Encodes and parses journal.jsonl, a checksum chain. A crash may have truncated a line, and a stale writer may have forked the
// chain.
import { AppError } from "../../core/model/errors.ts";
import { makeReason } from "../../core/model/reason.ts";
import type { JournalBody, JournalEntry } from "../../core/model/run/run.ts";
import { sha256Hex } from "../../core/pki/fingerprints.ts";

export interface JournalContents {
  readonly entries: readonly JournalEntry[];
  /** False when the file ends in the middle of a line: the next append begins with a line break. */
  readonly endsWithLineBreak: boolean;
}

/** The initial value of the journal's checksum chain, used as the previous checksum of the first entry. */
export const firstSum = "";

/** Encodes an entry as a line, including the line break. Its checksum covers the previous checksum and the rest of the line. */
export function encodeEntry(
  fields: { readonly seq: number; readonly at: number; readonly token: number; readonly body: JournalBody },
  previousSum: string,
): { readonly line: string; readonly entry: JournalEntry } {
  const { seq, at, token, body } = fields;
  const bare = JSON.stringify({ seq, at, token, body });
  const sum = sumOf(previousSum, bare);
  return { line: `${bare.slice(0, -1)},"sum":"${sum}"}\n`, entry: { seq, at, token, body, sum } };
}

/** Numbers and encodes entries that follow `previous`, or that start a journal. */
export function encodeEntries(
  fields: readonly Pick<JournalEntry, "at" | "token" | "body">[],
  previous?: JournalEntry,
): { readonly text: string; readonly added: readonly JournalEntry[] } {
  const added: JournalEntry[] = [];
  const lines = fields.map((each) => {
    const last = added.at(-1) ?? previous;
    const { line, entry } = encodeEntry({ ...each, seq: (last?.seq ?? 0) + 1 }, last?.sum ?? firstSum);
    added.push(entry);
    return line;
  });
  return { text: lines.join(""), added };
}

/**
 * Parses a journal. Tolerates the following damage, which crashes and lost locks cause:
 * - A partial line at the end or between consecutive entries, left by an append that never completed.
 * - A partial line directly followed by a whole entry, written between another writer's read and first append.
 * - The remainder of such a line later in the file, from a writer that was paused mid-line and continued after losing the lock.
 * - Entries with a lower lock token among entries with a higher token. These are skipped because their writer had lost the lock.
 *   That writer's changes were either blocked by the lock check or are detected by reading the current files.
 * @throws AppError `journal-damaged` with the line number, for any other damage
 */
export function readJournal(bytes: Uint8Array, path: string): JournalContents {
  return parseJournal(new TextDecoder().decode(bytes), path, []);
}

/** Returns a {@link readJournal} for the copies or versions of one journal. It parses only the lines that its last input lacked. */
export function createJournalReader(): typeof readJournal {
  let known: { readonly text: string; readonly entries: readonly JournalEntry[] } = { text: "", entries: [] };
  return (bytes, path) => {
    const text = new TextDecoder().decode(bytes);
    const isContinued = text.slice(0, known.text.length) === known.text;
    const contents = isContinued
      ? parseJournal(text.slice(known.text.length), path, known.entries)
      : parseJournal(text, path, []);
    if (contents.isClean) known = { text, entries: contents.entries };
    return contents;
  };
}

/** Parses the lines after the entries `before`. `isClean` means that each line is exactly one entry. */
function parseJournal(
  text: string,
  path: string,
  before: readonly JournalEntry[],
): JournalContents & { readonly isClean: boolean } {
  const entries = [...before];
  const torn: string[] = [];
  const lines = text.split("\n");
  lines.forEach((line, index) => {
    if (line === "" || !completeLine.test(line)) return void torn.push(line);
    const found = findEntry(line);
    if (found !== null) torn.push(found.fragment);
    if (found === null && torn.some((start) => findEntry(start + line) !== null)) return;
    if (found === null || !attach(entries, found.entry, found.text)) {
      throw new AppError("journal-damaged", {
        path,
        line: before.length + index + 1,
        reason: makeReason("checksum-mismatch"),
      });
    }
  });
  const endsWithLineBreak = lines.at(-1) === "";
  const isClean =
    endsWithLineBreak && entries.length === before.length + lines.length - 1 && torn.join("") === "";
  return { entries, endsWithLineBreak, isClean };
}

/** Matches the ending that only a completely written entry has. */
const completeLine = /,"sum":"([0-9a-f]{16})"\}$/;

interface FoundEntry {
  readonly entry: JournalEntry;
  readonly text: string;
  /** The text before the entry on its line; usually empty. */
  readonly fragment: string;
}

/** Finds the entry at the end of a line. Quotes inside JSON strings are escaped, so only an entry can start with `entryStart`. */
function findEntry(line: string): FoundEntry | null {
  for (let start = line.indexOf(entryStart); start >= 0; start = line.indexOf(entryStart, start + 1)) {
    const text = line.slice(start);
    const entry = parseLine(text);
    if (entry !== null) return { entry, text, fragment: line.slice(0, start) };
  }
  return null;
}

const entryStart = '{"seq":';

function parseLine(line: string): JournalEntry | null {
  try {
    const value: unknown = JSON.parse(line);
    return isEntry(value) ? value : null;
  } catch {
    return null;
  }
}

/** Checks only the basic shape. The checksum covers the rest, because only the engine writes lines that match it. */
function isEntry(value: unknown): value is JournalEntry {
  if (typeof value !== "object" || value === null) return false;
  const { seq, token, body } = value as Partial<Record<keyof JournalEntry, unknown>>;
  return typeof seq === "number" && typeof token === "number" && typeof body === "object" && body !== null;
}

/** Adds the entry after its predecessor, or skips it if a stale writer wrote it. Returns false if it does not fit the chain. */
function attach(entries: JournalEntry[], entry: JournalEntry, line: string): boolean {
  const last = entries.at(-1);
  const bare = line.replace(completeLine, "}");
  if (follows(last, entry, bare)) return entries.push(entry) > 0;
  if (last === undefined) return false;
  if (entry.token < last.token) return true;
  if (entry.token === last.token || entry.seq < 2) return false;
  const fork = entries.findIndex(({ seq }) => seq === entry.seq - 1);
  if (fork < 0 || !follows(entries[fork], entry, bare)) return false;
  entries.splice(fork + 1);
  return entries.push(entry) > 0;
}

function follows(last: JournalEntry | undefined, entry: JournalEntry, bare: string): boolean {
  const inOrder = entry.seq === (last?.seq ?? 0) + 1 && entry.token >= (last?.token ?? 0);
  return inOrder && entry.sum === sumOf(last?.sum ?? firstSum, bare);
}

function sumOf(previousSum: string, bare: string): string {
  return sha256Hex(new TextEncoder().encode(previousSum + bare)).slice(0, 16);
}
