// Selects where the tests in test/crash kill a run: once in each kind of step, or everywhere with `npm run test:release`.
import type { Failpoint } from "../../src/engine/failpoints.ts";
import { isExhaustive } from "./release-tier.ts";

/** For each kind of step, and for the lock and the journal, the failpoint at which a kill leaves the most to repair. */
const representatives: ReadonlySet<string> = new Set<Failpoint>([
  "lock.after-claim",
  "lock.before-release",
  "state.torn-append",
  "run.after-issue",
  "run.after-before-image",
  "archive.after-first-bytes",
  "run.after-archived",
  "file.after-first-bytes",
  "run.after-all-staged",
  "file.after-rename",
  "run.between-pair",
  "run.before-prove",
  "pending.after-key",
  "pending.after-remove-record",
  "run.after-snapshot",
  "run.after-gate",
  "run.after-stop",
  "run.before-ready",
  "run.before-prove-live",
  "repair.after-issue",
  "object.after-write",
  "repair.after-policy",
  "repair.after-restart",
  "repair.after-approval",
  "object.after-restore",
  "rollback.before-node",
  "rollback.after-undo-intent",
  "rollback.before-rebounce",
]);

/** Selects among failpoints, each `NAME` or `NAME:COUNT`. */
export function selectFailpoints<Point extends string>(points: readonly Point[]): readonly Point[] {
  return points.filter((point) => isExhaustive || representatives.has(point.replace(/:\d+$/, "")));
}

/** Selects indexes of `hits`, the failpoints that a complete run has passed. Of a repeated step it takes the middle one. */
export function selectHits(hits: readonly string[]): readonly number[] {
  const all = [...hits.keys()];
  if (isExhaustive) return all;
  return [...representatives].flatMap((name) => {
    const own = all.filter((index) => hits[index] === name);
    return own[Math.floor(own.length / 2)] ?? [];
  });
}
