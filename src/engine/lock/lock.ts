// The lock of one state directory: one writer at a time, each with a higher token than the one before.
//
// INPUTS   lock/TOKEN in the state directory: eight digits or more, JSON of {@link LockRecord}
// OUTPUTS  a new claim lock/TOKEN; old superseded claims are removed
//
//              create lock/(n+1), exclusive            a higher claim appeared
//   free n ──────────────────────────────▶ claimed n+1 ───────────────────────▶ withdrawn (own claim removed)
//     ▲                                        │ no higher claim
//     │ record rewritten as `free`             ▼
//     └──────────────────────────────────── held n+1 ──▶ holder dead, or the lock broken: someone claims n+2;
//                                                        from then on fence() of n+1 throws `lock-lost`
//
// The claim with the highest token is the lock. Claims are created exclusively and never renamed over each other, and the
// highest is never removed, so no token is held twice. A process that recreates an old claim from an outdated listing finds a
// higher one and withdraws. Renaming claims over one fixed file would be unsafe: a claimant that pauses before its rename could
// later move another process's claim of the same name.
import type { NodeName } from "../../core/model/address.ts";
import { AppError } from "../../core/model/errors.ts";
import type { Actor } from "../../core/model/run/run.ts";
import { tryParseJsonBytes } from "../../core/model/untrusted-json.ts";
import type { Clock, Failpoints } from "../ports/environment.ts";
import type { Processes, StateDirectory } from "../ports/state.ts";

export interface LockPorts {
  readonly state: StateDirectory;
  readonly processes: Processes;
  readonly clock: Clock;
  readonly failpoints: Failpoints;
}

export type LockHolder = Pick<Actor, "host" | "pid">;

export interface LockRequest {
  /** The holder's operation, such as `renew` or `rollback`. It is shown to callers that are locked out. */
  readonly what: string;
  /** Takes the lock even if its holder is or may be running. That holder's next write fails. */
  readonly breakLock?: boolean;
  /** Like `breakLock`, but only if the holder is this process. */
  readonly breakLockOf?: LockHolder | undefined;
  /** The new token must be higher than this value. */
  readonly above?: number;
}

export interface LockRecord {
  readonly token: number;
  readonly state: "held" | "free";
  readonly holder: Actor;
  /** When the lock was acquired, in ms since the epoch. */
  readonly sinceAt: number;
  readonly what: string;
}

export interface Lock {
  readonly token: number;
  /**
   * Checks that the lock is still held. Call it right before each effect, with the affected node. Without a node, a cluster's
   * lock is checked on any node that responds. If none does, `allowUnreachable` lets the check pass, so that a run can still
   * record that failure.
   * @throws AppError `lock-lost`, and the state directory's errors
   */
  readonly fence: (node?: NodeName, options?: { readonly allowUnreachable: boolean }) => Promise<void>;
  /** Releases the lock. Does nothing if it was lost. */
  readonly release: () => Promise<void>;
}

/** The directory that holds the lock files, relative to the state directory. */
export const lockDirectory = "lock";

/** Each failed attempt means that another claimant made progress. */
const maxAttempts = 50;

/** Number of recent claims to keep. Listing a directory is not atomic, so a listing could otherwise miss all of them. */
const keptClaims = 8;

/** Acquires the lock of a state directory. @throws AppError `locked` with the holder, start time and purpose */
export async function acquireLock(ports: LockPorts, request: LockRequest): Promise<Lock> {
  const { above = 0 } = request;
  let last: LockRecord | null = null;
  for (let attempt = 0; attempt < maxAttempts; attempt++) {
    // The newest claim is usually `above`, so read it in the same round trip.
    const [newest, early] = await Promise.all([newestToken(ports.state), readRecord(ports.state, above)]);
    last = early?.token === newest ? early : await readRecord(ports.state, newest);
    if (last !== null && last.state === "held") await refuseIfHeld(ports, last, mayBreak(request, last));
    const record = claimOf(ports, Math.max(newest, above) + 1, request.what);
    if (await claim(ports, record)) return holdLock(ports, record);
  }
  throw lockedBy(ports, last ?? claimOf(ports, 0, request.what), true);
}

/** Returns the current lock record, for messages; null if the lock was never taken or its record is unreadable. */
export async function readLock(state: Pick<StateDirectory, "read" | "list">): Promise<LockRecord | null> {
  return readRecord(state, await newestToken(state));
}

/** Checks the lock without taking it. @throws AppError `locked` unless it is free or its holder is known to be dead */
export async function checkLockFree(ports: Pick<LockPorts, "state" | "processes">): Promise<void> {
  const record = await readLock(ports.state);
  if (record?.state === "held") await refuseIfHeld(ports, record, false);
}

function mayBreak({ breakLock = false, breakLockOf }: LockRequest, { holder }: LockRecord): boolean {
  return breakLock || (breakLockOf?.host === holder.host && breakLockOf.pid === holder.pid);
}

async function refuseIfHeld(
  ports: Pick<LockPorts, "state" | "processes">,
  record: LockRecord,
  breakLock: boolean,
): Promise<void> {
  const liveness = await ports.processes.isAlive(record.holder);
  if (liveness !== "dead" && !breakLock) throw lockedBy(ports, record, liveness === "alive");
}

function lockedBy(
  { state }: Pick<LockPorts, "state">,
  record: LockRecord,
  alive: boolean,
): AppError<"locked"> {
  const { holder, sinceAt, what } = record;
  const { pid, host } = holder;
  return new AppError("locked", {
    path: `${state.path}/${lockDirectory}`,
    holder: formatUser(holder),
    sinceAt,
    what,
    pid,
    host,
    alive,
  });
}

function formatUser({ user, sudoUser }: Actor): string {
  return sudoUser === null ? user : `${user} (${sudoUser})`;
}

function claimOf({ processes, clock }: LockPorts, token: number, what: string): LockRecord {
  return { token, state: "held", holder: processes.self(), sinceAt: clock.now(), what };
}

/** Creates a claim. Returns false if another claimant was faster. */
async function claim({ state, failpoints }: LockPorts, record: LockRecord): Promise<boolean> {
  await failpoints.hit("lock.before-claim");
  if (!(await state.create(fileOf(record.token), encode(record)))) return false;
  await failpoints.hit("lock.after-claim");
  const names = await state.list(lockDirectory);
  const isNewest = findNewestToken(names) === record.token;
  await (isNewest ? removeSuperseded(state, names, record.token) : state.remove(fileOf(record.token)));
  return isNewest;
}

async function holdLock(ports: LockPorts, record: LockRecord): Promise<Lock> {
  const { state, failpoints } = ports;
  await failpoints.hit("lock.after-acquire");
  const fence = async (): Promise<void> => {
    const found = await newestToken(state);
    if (found !== record.token) {
      throw new AppError("lock-lost", { path: `${state.path}/${lockDirectory}`, token: record.token, found });
    }
  };
  return { token: record.token, fence, release: () => release(ports, record) };
}

async function release({ state, failpoints }: LockPorts, record: LockRecord): Promise<void> {
  await failpoints.hit("lock.before-release");
  if ((await newestToken(state)) !== record.token) return;
  // If the lock was broken meanwhile, this rewrites a superseded claim, which has no effect.
  await state.replace(fileOf(record.token), encode({ ...record, state: "free" }));
  await failpoints.hit("lock.after-release");
}

async function removeSuperseded(
  state: StateDirectory,
  names: readonly string[],
  token: number,
): Promise<void> {
  for (const name of names) {
    const old = tokenOf(name);
    if (old !== null && old <= token - keptClaims) await state.remove(`${lockDirectory}/${name}`);
  }
}

/** Returns the token of the highest claim, or 0 if the lock was never taken. */
export async function newestToken(state: Pick<StateDirectory, "list">): Promise<number> {
  return findNewestToken(await state.list(lockDirectory));
}

function findNewestToken(names: readonly string[]): number {
  return names.reduce((newest, name) => Math.max(newest, claimToken(name) ?? 0), 0);
}

/** Returns null for an unreadable claim. Its creation was interrupted, or is in progress and will find our higher claim. */
async function readRecord(state: Pick<StateDirectory, "read">, token: number): Promise<LockRecord | null> {
  if (token === 0) return null;
  const bytes = await state.read(fileOf(token));
  const value = bytes === null ? null : tryParseJsonBytes(bytes);
  return isRecord(value) && value.token === token ? value : null;
}

function isRecord(value: unknown): value is LockRecord {
  if (typeof value !== "object" || value === null) return false;
  const { token, state, holder } = value as Partial<Record<keyof LockRecord, unknown>>;
  return (
    typeof token === "number" &&
    (state === "held" || state === "free") &&
    typeof holder === "object" &&
    holder !== null
  );
}

function fileOf(token: number): string {
  return `${lockDirectory}/${String(token).padStart(8, "0")}`;
}

function claimToken(name: string): number | null {
  return /^\d{8,15}$/.test(name) ? Number(name) : null;
}

/** Returns the token of a file in the lock directory, which may be a claim or the draft of a release by lock.sh or an older version. */
function tokenOf(name: string): number | null {
  return claimToken(name.replace(/\.free$/, ""));
}

function encode(record: LockRecord): Uint8Array {
  return new TextEncoder().encode(`${JSON.stringify(record)}\n`);
}
