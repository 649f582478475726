// Implements the engine's etcd port: health checks, leader transfer, and verified snapshots and cold copies.
import { rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { EtcdDirectories } from "../../core/model/cluster/live.ts";
import type { MemberReading, MemberStatus } from "../../core/model/cluster/quorum.ts";
import { toFailureReason } from "../../core/model/error-reason.ts";
import { isAppError, orError } from "../../core/model/errors.ts";
import type { Failure } from "../../core/model/observation.ts";
import type { EtcdMember, SavedEtcdData, EtcdTarget } from "../../engine/ports/live.ts";
import type { Dial } from "../network/dial.ts";
import { isTimeout } from "../network/grpc-status.ts";
import { trackProgress } from "../system/activities.ts";
import { getDeadlineMs } from "../system/deadlines.ts";
import { classifyEtcdError } from "./classify-etcd-error.ts";
import { requestSequentially, requestHedged } from "./etcd-endpoints.ts";
import type { Etcd, EtcdOptions } from "./etcd.ts";
import { localColdCopy, measureLocalData } from "./local-cold-copy.ts";
import type { SaveOnNode } from "./node-snapshot.ts";
import { createSnapshotFile, moveIntoPlace } from "./snapshot-file.ts";
import { writeVerifiedSnapshot } from "./verified-snapshot.ts";

const v2FileName = "etcd-v2-keys.json";
/** Node.js extends a window when half of it is used. That half must exceed the 2 MiB that OpenSSH sends per round trip. */
const snapshotWindowBytes = 8 * 2 ** 20;

/** The connection and file operations for an etcd member on a remote machine. */
export interface RemoteEtcdAccess {
  readonly dial: Dial;
  /** Copies the member's data files to a location that the driver chooses. Absent if its files are not accessible. */
  readonly coldCopy?: EtcdMember["coldCopy"];
  readonly copied?: NonNullable<EtcdMember["copied"]>;
  readonly saveOnNode?: SaveOnNode;
  readonly size?: NonNullable<EtcdMember["size"]>;
}

/**
 * Creates the `EtcdMember` client for a local etcd member, or for a member on another machine if `remote` is given. etcd's data
 * directory is resolved relative to `dataRoot`.
 */
export function openEtcdMember(dataRoot: string, remote?: RemoteEtcdAccess): EtcdMember {
  const within = (deadlineMs: number): EtcdOptions => ({ deadlineMs, dial: remote?.dial });
  const inRoot = ({ dataDirectory, walDirectory }: EtcdDirectories): EtcdDirectories => ({
    dataDirectory: join(dataRoot, dataDirectory),
    ...(walDirectory && { walDirectory: join(dataRoot, walDirectory) }),
  });
  const saveOnNode = remote?.saveOnNode;
  return {
    checkHealth: (target, signal) =>
      captureFailure(() =>
        requestHedged(target, within(getDeadlineMs("etcdRequest")), (etcd) =>
          etcd.linearizableRead(withSignal(signal)),
        ),
      ),
    snapshot: (target, file, signal) =>
      requestSequentially(
        target,
        { ...within(getDeadlineMs("etcdSnapshot")), windowBytes: snapshotWindowBytes },
        (etcd) => snapshot(etcd, { path: file, node: remote?.dial.node }, signal),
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
      return {
        peers: listed.members.map(({ id, peerUrls, isLearner }) => ({
          id: String(id),
          peerUrls,
          ...(isLearner && { isLearner }),
        })),
      };
    },
    updatePeer: (target, { id, peerUrls }, signal) =>
      captureFailure(() =>
        requestSequentially(target, within(getDeadlineMs("etcdRequest")), (etcd) =>
          etcd.memberUpdate(BigInt(id), peerUrls, withSignal(signal)),
        ),
      ).then((failure) => failure?.reason ?? null),
    size: remote?.size ?? ((source) => measureLocalData(inRoot(source))),
    coldCopy:
      remote?.coldCopy ?? ((source, directory, signal) => localColdCopy(inRoot(source), directory, signal)),
    ...(saveOnNode && {
      snapshotOnNode: (target, request, signal) =>
        requestSequentially(target, within(getDeadlineMs("etcdSnapshot")), (etcd) =>
          saveOnNode(etcd, {
            ...request,
            signal,
            saveV2Keys: () => saveV2Keys(etcd, dirname(request.file), signal),
          }),
        ),
    }),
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

async function snapshot(
  etcd: Etcd,
  { path, node }: { readonly path: string; readonly node: string | undefined },
  signal?: AbortSignal,
): Promise<SavedEtcdData> {
  const { sizeBytes, sha256 } = await written(path, (file) =>
    trackProgress({ kind: "etcd-data", node }, (onProgress) =>
      writeVerifiedSnapshot(etcd, file, { ...withSignal(signal), onProgress }),
    ),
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
