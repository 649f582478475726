// Collects a host's prerequisites in one script: its clock, the login user, free disk space and missing programs.
import { posix } from "node:path";
import { AppError } from "../../../core/model/errors.ts";
import { makeReason } from "../../../core/model/reason.ts";
import { answers, hostFacts } from "../../../core/shell/shell.gen.ts";
import type { DiskSpace } from "../../files/disk-space.ts";
import type { Host } from "../../system/host.ts";
import { quote, minifyShell } from "../../system/quote.ts";
import { decodeScriptField } from "../parse-responses.ts";
import { openScriptQueue } from "../script-queue.ts";

/** A reading of a host's clock, with the local send and receive times. All times are in ms since the epoch. */
export interface RemoteClock {
  /** The host's time at some moment between `sentAt` and `receivedAt`. */
  readonly nodeAt: number;
  readonly sentAt: number;
  readonly receivedAt: number;
  /** The lower bound of the host's time minus ours. Both bounds allow for the round trip and the clock's resolution. */
  readonly aheadAtLeastMs: number;
  readonly aheadAtMostMs: number;
}

export interface RemoteFacts {
  readonly clock: RemoteClock;
  /** The output of `uname -n`. */
  readonly hostname: string;
  /** The kernel's boot id; empty if it is unavailable. */
  readonly bootId: string;
  /** The CPU architecture, such as `x86_64` or `aarch64`. */
  readonly machine: string;
  readonly uid: number;
  readonly isRoot: boolean;
  /** The disk space for each requested path, in the same order. */
  readonly disks: readonly DiskSpace[];
  /** The missing programs that the scripts of the store and the state directory need. */
  readonly missing: readonly string[];
}

export interface RemoteFactsOptions {
  /** Absolute paths whose disk space is reported. A missing path uses its nearest existing parent. */
  readonly paths?: readonly string[];
  /** Returns this machine's time in ms since the epoch. */
  readonly now?: () => number;
}

const programs: readonly string[] =
  "base64 cat chmod chown date dd head id ln ls mkdir mv readlink rm rmdir sed sha256sum stat sync touch uname".split(
    " ",
  );

const largestBlockBytes = 64 * 1024;
const smallestBlockBytes = 4 * 1024;

/**
 * Collects system information, such as the user id and the time, from a remote host. Rejects with a connection error, or with
 * `command-failed` if the response has no user id.
 */
export async function remoteFacts(host: Host, options: RemoteFactsOptions = {}): Promise<RemoteFacts> {
  const { paths = [], now = Date.now } = options;
  const queue = openScriptQueue(host, minifyShell(answers, hostFacts));
  const args = paths.map((path) => quote(posix.normalize(path)));
  const text = `programs=${quote(programs.join(" "))}\nfacts ${args.join(" ")}`;
  const sentAt = now();
  const [kind, ...fields] = await queue.run({ label: "host-facts", isQuery: true, text });
  const receivedAt = now();
  const [time = "", hostname = "", boot = "", machine = "", id = "", missing = "", ...disks] =
    fields.map(decodeScriptField);
  const uid = Number.parseInt(id, 10);
  if (kind !== "facts" || Number.isNaN(uid))
    throw new AppError("command-failed", {
      command: "sh",
      reason: makeReason("with-subject", { subject: host.name, cause: makeReason("no-answer") }),
    });
  return {
    clock: clockOf(time, sentAt, receivedAt),
    hostname: hostname.trim(),
    bootId: boot.trim(),
    machine: machine.trim(),
    uid,
    isRoot: uid === 0,
    disks: paths.map((_, index) => diskOf(disks.slice(index * 3, index * 3 + 3), uid === 0)),
    missing: missing.split(" ").filter((name) => name !== ""),
  };
}

/** Parses `SECONDS.NANOSECONDS`. If `date` does not support nanoseconds, only the seconds are used. */
function clockOf(time: string, sentAt: number, receivedAt: number): RemoteClock {
  const [seconds = "", fraction = ""] = time.trim().split(".");
  const hasNanoseconds = /^\d{9}$/.test(fraction);
  const nodeAt = Number(seconds) * 1000 + (hasNanoseconds ? Math.floor(Number(fraction) / 1e6) : 0);
  const unitMs = hasNanoseconds ? 1 : 1000;
  return {
    nodeAt,
    sentAt,
    receivedAt,
    aheadAtLeastMs: nodeAt - receivedAt,
    aheadAtMostMs: nodeAt + unitMs - sentAt,
  };
}

/** Parses a path, its device, and the output of `stat -f` with `%S %b %f %a %c %d`. */
function diskOf([path = "", device = "", room = ""]: readonly string[], isRoot: boolean): DiskSpace {
  const [block = 0, blocks = 0, free = 0, available = 0, files = 0, freeFiles = 0] = room
    .split(" ")
    .map(Number);
  return {
    path,
    device: Number(device),
    blockBytes: Math.min(Math.max(block, smallestBlockBytes), largestBlockBytes),
    freeBytes: blocks === 0 ? null : (isRoot ? free : available) * block,
    freeFiles: files === 0 ? null : freeFiles,
  };
}
