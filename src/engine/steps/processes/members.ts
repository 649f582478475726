// Queries the status of all etcd members in the plan.
import type { MemberReading } from "../../../core/model/cluster/quorum.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { AppError, type ErrorParams, isAppError } from "../../../core/model/errors.ts";
import { unknown } from "../../../core/model/observation.ts";
import type { GateMember } from "../../../core/model/plan/live-step.ts";
import { etcdClient } from "../../../core/plan/common/etcd-access.ts";
import { livePortsForNode, type RunContext } from "../../run/run-context.ts";
import { withEtcd } from "./etcd-target.ts";
import { findConsumerContainer } from "./process-errors.ts";

/**
 * Queries the status of all etcd members in parallel, and returns the results in plan order. The result for an unreachable member
 * records why it is unreachable.
 */
export async function readMembers(context: RunContext): Promise<readonly MemberReading[]> {
  return Promise.all(
    plannedEtcdMembers(context).map(async ({ node, access }) => ({
      node,
      answer: await orUnreachable(() => {
        const { etcd } = livePortsForNode(context, node);
        return withEtcd(context, access, (target) => etcd.readStatus(target, context.signal));
      }),
    })),
  );
}

export function plannedEtcdMembers({ plan }: Pick<RunContext, "plan">): readonly GateMember[] {
  return plan.nodes?.members ?? [];
}

/**
 * Runs an etcd member query and converts an AppError, such as an unreadable CA key or a lost connection, into an `unreachable`
 * result.
 */
export async function orUnreachable(
  query: () => Promise<MemberReading["answer"]>,
): Promise<MemberReading["answer"]> {
  try {
    return await query();
  } catch (error) {
    if (isAppError(error)) return { unreachable: unknown(toFailureReason(error)) };
    throw error;
  }
}

/**
 * Builds a `gate-refused` error. The error includes the connection details of an etcd member that responded, for use in suggested
 * commands.
 */
export async function createGateError(
  context: RunContext,
  readings: readonly MemberReading[],
  refusal: ErrorParams["gate-refused"],
): Promise<AppError> {
  const answered = readings.find(({ answer }) => !("unreachable" in answer));
  const member = plannedEtcdMembers(context).find(({ node }) => node === answered?.node);
  const client =
    member &&
    etcdClient(
      member.node,
      member.access,
      await findConsumerContainer(livePortsForNode(context, member.node), "etcd"),
    );
  return new AppError("gate-refused", { ...refusal, ...client });
}
