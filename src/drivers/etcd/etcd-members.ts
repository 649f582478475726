// Lists the members of an etcd cluster, as reported by the node's own member.
import type { ObservationResult } from "../../core/model/checks/verification.ts";
import { isAppError } from "../../core/model/errors.ts";
import type { EtcdTarget } from "../../engine/ports/live.ts";
import { getDeadlineMs } from "../system/deadlines.ts";
import { classifyEtcdError } from "./classify-etcd-error.ts";
import { requestHedged } from "./etcd-endpoints.ts";

export interface ListedMember {
  /** The member's name; empty until it has started for the first time. */
  readonly name: string;
  readonly peerUrls: readonly string[];
}

/** Lists the members of the etcd cluster. Returns the failure instead of throwing if the query fails. */
export async function listEtcdMembers(
  target: EtcdTarget,
  signal: AbortSignal,
): Promise<ObservationResult<readonly ListedMember[]>> {
  try {
    const { members } = await requestHedged(target, { deadlineMs: getDeadlineMs("etcdRequest") }, (etcd) =>
      etcd.memberList({ signal }),
    );
    return { state: "seen", value: members.map(({ name, peerUrls }) => ({ name, peerUrls })) };
  } catch (error) {
    if (isAppError(error)) return classifyEtcdError(error);
    throw error;
  }
}
