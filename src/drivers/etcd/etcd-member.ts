// Implements the engine's etcd port: health checks, leader transfer, and verified snapshots and cold copies.
import { createHash } from "node:crypto";
import { constants } from "node:fs";
import { copyFile, mkdir, open, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { MemberReading, MemberStatus } from "../../core/model/cluster/quorum.ts";
import { toFailureReason } from "../../core/model/error-reason.ts";
import { AppError, isAppError, orError } from "../../core/model/errors.ts";
import type { Failure } from "../../core/model/observation.ts";
import { makeReason } from "../../core/model/reason.ts";
import type { DataSize, EtcdMember, SavedEtcdData, EtcdTarget } from "../../engine/ports/live.ts";
import { writeFailed } from "../files/directory-handles.ts";
import type { Dial } from "../network/dial.ts";
import { isTimeout } from "../network/grpc-status.ts";
import { getDeadlineMs } from "../system/deadlines.ts";
import { classifyEtcdError } from "./classify-etcd-error.ts";
import { listColdCopyFiles as listColdFiles } from "./etcd-cold-copy.ts";
import { requestSequentially, requestHedged } from "./etcd-endpoints.ts";
import { type Etcd, type EtcdOptions, writeVerifiedSnapshot } from "./etcd.ts";
import { createSnapshotFile, syncDirectoryAt } from "./snapshot-file.ts";

const v2FileName = "etcd-v2-keys.json";

/** The connection and file operations for an etcd member on a remote machine. */
export interface RemoteEtcdAccess {
  readonly dial: Dial;
  /** Copies the member's data files to a location that the driver chooses. Absent if its files are not accessible. */
  readonly coldCopy?: EtcdMember["coldCopy"];
  readonly copied?: NonNullable<EtcdMember["copied"]>;
  readonly size?: NonNullable<EtcdMember["size"]>;
}

/**
 * Creates the `EtcdMember` client for a local etcd member, or for a member on another machine if `remote` is given. etcd's data
 * directory is resolved relative to `dataRoot`.
 */
export function openEtcdMember(dataRoot: string, remote?: RemoteEtcdAccess): EtcdMember {
  const within = (deadlineMs: number): EtcdOptions => ({ deadlineMs, dial: remote?.dial });
  return {
    checkHealth: (target, signal) =>
      captureFailure(() =>
        requestHedged(target, within(getDeadlineMs("etcdRequest")), (etcd) =>
          etcd.linearizableRead(withSignal(signal)),
        ),
      ),
    snapshot: (target, file, signal) =>
      requestSequentially(target, within(getDeadlineMs("etcdSnapshot")), (etcd) =>
        snapshot(etcd, file, signal),
      ),
    readStatus: (target, signal) => readMember(target, within(getDeadlineMs("etcdRequest")), signal),
    moveLeader: (target, memberId, signal) =>
      requestSequentially(target, within(getDeadlineMs("etcdRequest")), (etcd) =>
        etcd.moveLeader(BigInt(memberId), withSignal(signal)),
      ),
    async listPeers(target, signal) {
      const listed = await orError(
        requestHedged(target, within(getDeadlineMs("etcdRequest")), async (etcd) => {
          await etcd.linearizableRead(withSignal(signal));
          return etcd.memberList(withSignal(signal));
        }),
      );
      if (isAppError(listed)) return { failure: toFailureReason(listed) };
      return { peers: listed.members.map(({ id, peerUrls }) => ({ id: String(id), peerUrls })) };
    },
    updatePeer: (target, { id, peerUrls }, signal) =>
      captureFailure(() =>
        requestSequentially(target, within(getDeadlineMs("etcdRequest")), (etcd) =>
          etcd.memberUpdate(BigInt(id), peerUrls, withSignal(signal)),
        ),
      ).then((failure) => failure?.reason ?? null),
    size: remote?.size ?? ((dataDirectory) => sizeOf(join(dataRoot, dataDirectory))),
    coldCopy:
      remote?.coldCopy ??
      ((dataDirectory, directory, signal) => coldCopy(join(dataRoot, dataDirectory), directory, signal)),
    ...(remote?.copied ? { copied: remote.copied } : {}),
  };
}

async function readMember(
  target: EtcdTarget,
  { dial, ...options }: EtcdOptions,
  signal?: AbortSignal,
): Promise<MemberReading["answer"]> {
  let isConnected = dial === undefined;
  const watched: Dial | undefined =
    dial &&
    (async (...request) => {
      const stream = await dial(...request);
      isConnected = true;
      return stream;
    });
  const answer = await orError(
    requestHedged(target, { ...options, dial: watched && Object.assign(watched, dial) }, (etcd) =>
      readMemberStatus(etcd, withSignal(signal)),
    ),
  );
  if (!isAppError(answer)) return answer;
  const failure = classifyEtcdError(answer);
  return {
    unreachable:
      failure.state === "unknown" && isConnected && isTimeout(answer)
        ? { ...failure, isSilent: true }
        : failure,
  };
}

async function snapshot(etcd: Etcd, path: string, signal?: AbortSignal): Promise<SavedEtcdData> {
  const { sizeBytes, sha256 } = await written(path, (file) =>
    writeVerifiedSnapshot(etcd, file, withSignal(signal)),
  );
  return { bytes: sizeBytes, sha256, ...(await saveV2Keys(etcd, dirname(path), signal)) };
}

async function saveV2Keys(
  etcd: Etcd,
  directory: string,
  signal?: AbortSignal,
): Promise<Pick<SavedEtcdData, "hasV2Data" | "v2File">> {
  const found = await etcd.v2Keys(withSignal(signal));
  if (found.state !== "keys") return { hasV2Data: found.state === "refused" };
  await written(join(directory, v2FileName), async (file) => {
    await file.write(Buffer.from(found.json, "utf8"));
    await file.sync();
  });
  return { hasV2Data: false, v2File: v2FileName };
}

/** Writes `PATH.new` and renames it, so that an existing file is replaced only by a complete one. */
async function written<T>(
  path: string,
  write: (file: Awaited<ReturnType<typeof createSnapshotFile>>) => Promise<T>,
): Promise<T> {
  const temporary = `${path}.new`;
  await rm(temporary, { force: true });
  const file = await createSnapshotFile(temporary);
  try {
    const result = await write(file);
    await moveIntoPlace(temporary, path);
    return result;
  } catch (error) {
    await rm(temporary, { force: true });
    throw error;
  } finally {
    await file.close();
  }
}

/** Renames a file or directory and syncs its parent, so that the change survives a power loss. */
async function moveIntoPlace(from: string, to: string): Promise<void> {
  try {
    await rename(from, to);
    await syncDirectoryAt(dirname(to));
  } catch (error) {
    throw writeFailed(to, "rename", error);
  }
}

/** Returns the size of the member's data. Missing files count as zero; the copy reports them later. */
async function sizeOf(dataDirectory: string): Promise<DataSize> {
  const { files } = await listColdFiles(dataDirectory, { checksV2Keys: false }).catch((error: unknown) => {
    if (isAppError(error, "store-unreadable")) return { files: [] };
    throw error;
  });
  const sum = (some: typeof files): number => some.reduce((bytes, { sizeBytes }) => bytes + sizeBytes, 0);
  return { database: sum(files.filter(({ name }) => name === "member/snap/db")), all: sum(files) };
}

async function coldCopy(
  dataDirectory: string,
  directory: string,
  signal?: AbortSignal,
): Promise<SavedEtcdData> {
  const { files, missing, v2Keys } = await listColdFiles(dataDirectory);
  if (missing.length > 0)
    throw new AppError("snapshot-failed", {
      step: directory,
      reason: makeReason("files-missing-in", { files: missing.join(", "), directory: dataDirectory }),
    });
  const temporary = `${directory}.new`;
  await rm(temporary, { recursive: true, force: true });
  const hashes: string[] = [];
  try {
    for (const { path, name } of files) {
      signal?.throwIfAborted();
      hashes.push(`${await copyOne(path, join(temporary, name))}  ${name}\n`);
    }
  } catch (error) {
    await rm(temporary, { recursive: true, force: true });
    throw error;
  }
  await rm(directory, { recursive: true, force: true });
  await moveIntoPlace(temporary, directory);
  const bytes = files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  const sha256 = createHash("sha256").update(hashes.join("")).digest("hex");
  return { bytes, sha256, hasV2Data: v2Keys === "present" };
}

/** Copies a file with mode 0600, syncs it and verifies it. Returns the SHA-256 of the copy in hex. */
async function copyOne(from: string, to: string): Promise<string> {
  try {
    await mkdir(dirname(to), { recursive: true, mode: 0o700 });
    await copyFile(from, to, constants.COPYFILE_EXCL);
    const copy = await open(to, "r+");
    try {
      await copy.chmod(0o600);
      await copy.sync();
    } finally {
      await copy.close();
    }
    await syncDirectoryAt(dirname(to));
    const [original, copied] = [await hashOf(from), await hashOf(to)];
    if (original === copied || (await hasOnlyGrown(from, to))) return copied;
    throw new AppError("snapshot-failed", {
      step: to,
      reason: makeReason("etcd-still-writing"),
    });
  } catch (error) {
    throw writeFailed(to, "copy", error);
  }
}

/**
 * Checks whether a WAL file was only appended to since it was copied: the copy matches up to some offset and has only zeros after
 * it. A member without a leader still writes occasional records.
 */
async function hasOnlyGrown(from: string, to: string): Promise<boolean> {
  if (!from.endsWith(".wal")) return false;
  const [original, copy] = await Promise.all([open(from, "r"), open(to, "r")]);
  try {
    const [now, copied] = [Buffer.alloc(2 ** 20), Buffer.alloc(2 ** 20)];
    let isBehind = false;
    for (let at = 0; ; at += copied.length) {
      const [{ bytesRead: size }] = await Promise.all([
        copy.read(copied, 0, copied.length, at),
        original.read(now, 0, now.length, at),
      ]);
      if (size === 0) return true;
      const same: number = isBehind ? 0 : sameBytes(now, copied, size);
      isBehind ||= same < size;
      if (copied.subarray(same, size).some((byte) => byte !== 0)) return false;
    }
  } finally {
    await Promise.all([original.close(), copy.close()]);
  }
}

/** Returns the length of the common prefix of two buffers. */
function sameBytes(one: Buffer, other: Buffer, size: number): number {
  if (one.subarray(0, size).equals(other.subarray(0, size))) return size;
  let at = 0;
  while (one[at] === other[at]) at += 1;
  return at;
}

async function hashOf(path: string): Promise<string> {
  const hash = createHash("sha256");
  const file = await open(path, "r");
  for await (const chunk of file.createReadStream() as AsyncIterable<Uint8Array>) hash.update(chunk);
  return hash.digest("hex");
}

function withSignal(signal?: AbortSignal): { readonly signal?: AbortSignal } {
  return signal ? { signal } : {};
}

/**
 * Fetches an etcd member's status and member list and tries a linearizable read, in parallel. Fetches alarms only if the read
 * succeeds, because an alarm request also needs a quorum.
 */
async function readMemberStatus(
  etcd: Etcd,
  options: { readonly signal?: AbortSignal },
): Promise<MemberReading["answer"]> {
  const [status, { members }, readFailure] = await Promise.all([
    etcd.status(options),
    etcd.memberList(options),
    captureFailure(() => etcd.linearizableRead(options)),
  ]);
  return {
    clusterId: status.header.clusterId.toString(),
    memberId: status.header.memberId.toString(),
    version: status.version,
    leaderId: status.leader === 0n ? null : status.leader.toString(),
    raftTerm: status.raftTerm.toString(),
    raftIndex: status.raftIndex.toString(),
    appliedIndex: status.raftAppliedIndex === "not-before-3.4" ? null : status.raftAppliedIndex.toString(),
    errors: status.errors === "not-before-3.4" ? [] : status.errors,
    members: members.map(({ id, name, isLearner }) => ({ id: id.toString(), name, isLearner })),
    alarms: readFailure === null ? await alarmsOf(etcd, options) : null,
    readFailure,
  };
}

async function alarmsOf(
  etcd: Etcd,
  options: { readonly signal?: AbortSignal },
): Promise<MemberStatus["alarms"]> {
  const { alarms } = await etcd.alarms(options);
  return alarms.map(({ memberId, kind }) => ({ memberId: memberId.toString(), kind }));
}

/** Runs an etcd request and returns the reason if it fails. Returns null on success. */
async function captureFailure(send: () => Promise<unknown>): Promise<Failure | null> {
  try {
    await send();
    return null;
  } catch (error) {
    if (isAppError(error)) return classifyEtcdError(error);
    throw error;
  }
}
