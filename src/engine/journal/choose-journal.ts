// Selects the authoritative copy of a run's journal, without I/O. Copies on nodes can lag behind, and two operators may have
// resumed from the same entry.
import { AppError } from "../../core/model/errors.ts";
import { makeReason } from "../../core/model/reason.ts";
import type { JournalEntry } from "../../core/model/run/run.ts";

export interface KnownJournal<T> {
  /** Where the journal was found. */
  readonly from: T;
  /** The journal's path, for messages. */
  readonly path: string;
  readonly entries: readonly JournalEntry[];
}

/**
 * Selects the authoritative copy of a run's journal (its operation log) among the copies on several machines. Returns undefined if
 * `all` is empty. If one copy is a prefix of another, the longer copy is selected. If two copies diverge, the copy written under
 * the more recent lock is selected, because the other writer had lost its lock.
 * @throws AppError `journal-damaged` if two copies diverge under the same lock token, which the lock should make impossible
 */
export function chooseJournal<T>(all: readonly KnownJournal<T>[]): KnownJournal<T> | undefined {
  return all.reduce<KnownJournal<T> | undefined>((best, other) => {
    if (best === undefined) return other;
    const at = findDivergence(best.entries, other.entries);
    const [bestEntry, otherEntry] = [best.entries[at], other.entries[at]];
    if (otherEntry === undefined) return best;
    if (bestEntry === undefined || otherEntry.token > bestEntry.token) return other;
    if (otherEntry.token < bestEntry.token) return best;
    throw new AppError("journal-damaged", {
      path: other.path,
      line: at + 1,
      reason: makeReason("journals-diverge"),
    });
  }, undefined);
}

/** Returns the index of the first entry that differs. Each checksum covers all earlier entries. */
function findDivergence(a: readonly JournalEntry[], b: readonly JournalEntry[]): number {
  const shorter = Math.min(a.length, b.length);
  for (let at = 0; at < shorter; at++) if (a[at]?.sum !== b[at]?.sum) return at;
  return shorter;
}
