// The journal of one run, open for appending: each entry is on disk before the call resolves.
import type { RunId } from "../../core/model/run/run-state.ts";
import type { JournalBody, JournalEntry } from "../../core/model/run/run.ts";
import type { Lock } from "../lock/lock.ts";
import type { Clock, Failpoints } from "../ports/environment.ts";
import type { StateDirectory } from "../ports/state.ts";
import { createIncrementalView, type RunView } from "./derive-run.ts";
import { encodeEntries, readJournal } from "./read-journal.ts";

export interface Journal {
  /**
   * Appends the entries in one durable write, under the lock. After a failure, every later call fails with the same error: the
   * state on disk after a failed fsync is unknown, so it is not retried. Concurrent calls share one lock check and one write.
   * @throws AppError `lock-lost`, and the state directory's errors
   */
  append(...bodies: readonly JournalBody[]): Promise<void>;
  /** Returns all entries, including those that existed when the journal was opened. */
  entries(): readonly JournalEntry[];
  /** Returns the run state derived from the entries; null before the first entry. */
  view(): RunView | null;
}

export interface JournalPorts {
  readonly state: StateDirectory;
  readonly clock: Clock;
  readonly failpoints: Failpoints;
}

/**
 * Opens the journal of a run. The journal does not have to exist yet.
 * @throws AppError `journal-damaged`
 */
export async function openJournal(ports: JournalPorts, run: RunId, lock: Lock): Promise<Journal> {
  const file = journalFile(run);
  const bytes = (await ports.state.read(file)) ?? new Uint8Array();
  const { entries: found, endsWithLineBreak } = readJournal(bytes, `${ports.state.path}/${file}`);
  const entries = [...found];
  let separator = endsWithLineBreak ? "" : "\n";
  let failure: { readonly error: unknown } | null = null;

  let last: Promise<unknown> = Promise.resolve();
  /** The next write. Calls can join it until its lock check has finished. */
  let next: { readonly calls: (readonly JournalBody[])[]; readonly written: Promise<void> } | null = null;

  function append(...bodies: readonly JournalBody[]): Promise<void> {
    if (next === null) {
      const calls: (readonly JournalBody[])[] = [];
      next = { calls, written: last.then(() => commit(calls)) };
      last = next.written.catch(() => {});
    }
    next.calls.push(bodies);
    return next.written;
  }

  async function commit(calls: readonly (readonly JournalBody[])[]): Promise<void> {
    try {
      if (failure !== null) throw failure.error;
      if (calls.every((bodies) => bodies.length === 0)) return;
      await ports.failpoints.hit("journal.before-append");
      await lock.fence(undefined, { allowUnreachable: true });
    } finally {
      next = null;
    }
    const at = ports.clock.now();
    const fields = calls.flat().map((body) => ({ at, token: lock.token, body }));
    const { text, added } = encodeEntries(fields, entries.at(-1));
    try {
      await ports.state.append(file, new TextEncoder().encode(separator + text));
    } catch (error) {
      failure = { error };
      throw error;
    }
    for (const entry of added) entries.push(entry);
    separator = "";
    await ports.failpoints.hit("journal.after-append");
  }

  const viewOf = createIncrementalView();
  return { append, entries: () => [...entries], view: () => viewOf(entries) };
}

export function runDirectory(run: RunId): string {
  return `runs/${run}`;
}

export function journalFile(run: RunId): string {
  return `${runDirectory(run)}/journal.jsonl`;
}
