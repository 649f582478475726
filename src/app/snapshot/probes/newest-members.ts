// Finds the etcd members that have the latest writes while none is healthy. One that failed before the others lacks them (ADR 0045).
import { posix } from "node:path";
import type { NodeName } from "../../../core/model/address.ts";
import { type MemberReading, servesReads } from "../../../core/model/cluster/quorum.ts";
import { isAppError, orError } from "../../../core/model/errors.ts";
import { readStoredIndex } from "../../../drivers/etcd/stored-index.ts";
import { systemTimer } from "../../../drivers/system/system-timer.ts";
import type { NodeSnapshot } from "../snapshot.ts";

/** A member that still replicates commits its database every 100 ms. */
const catchUpMs = 300;

/** Sets `hasNewestData`. Members that reject clients may still replicate, so one that lags is read a second time. */
export async function markNewestMembers(
  members: readonly MemberReading[],
  readIndex: (node: NodeName) => Promise<bigint | null>,
): Promise<readonly MemberReading[]> {
  if (members.some(({ answer }) => servesReads(answer)) || members.length < 2) return members;
  const indexes = await Promise.all(members.map(({ node }) => readIndex(node)));
  const newest = indexes.reduce<bigint>((max, one) => (one !== null && one > max ? one : max), 0n);
  return Promise.all(
    members.map(async (member, position): Promise<MemberReading> => {
      let index = indexes[position] ?? null;
      if (index !== null && index < newest) {
        await systemTimer.sleep(catchUpMs);
        index = await readIndex(member.node);
      }
      return index !== null && index >= newest ? { ...member, hasNewestData: true } : member;
    }),
  );
}

/** Returns null if the node's database cannot be read. */
export async function readMemberIndex(
  nodes: readonly NodeSnapshot[],
  node: NodeName,
): Promise<bigint | null> {
  const { live, discovery } = nodes.find(({ name }) => name === node) ?? {};
  const [directory, readRange] = [live?.facts.inventory.etcd?.dataDirectory, discovery?.view.readRange];
  if (directory == null || readRange === undefined) return null;
  const path = posix.join(directory, "member/snap/db");
  const index = await orError(readStoredIndex((offset, length) => readRange(path, offset, length)));
  return isAppError(index) ? null : index;
}
