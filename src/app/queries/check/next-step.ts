// Adds the recommended next step to the result of a check, and the reasons why `renew NAME` would be refused for a certificate.
import type { CheckResult } from "../../../core/model/check.ts";
import type { AnyFinding } from "../../../core/model/finding.ts";
import type { NextStep, NodeAccess, NodeFile } from "../../../core/model/next-step.ts";
import { nextStep, type Situation } from "../../../core/plan/next-step.ts";
import { type ClusterScope, trialPlanner, withRefusals } from "../../../core/plan/trial-renewal.ts";
import type { Facts } from "../../../core/policy/facts.ts";
import { manualSshArguments } from "../../../drivers/exec/ssh-arguments.ts";
import { type Session, singlePlace } from "../../target/target.ts";
import { findPeers } from "../../snapshot/peers.ts";
import type { ReadableNode } from "../../target/place.ts";
import type { ProfileChoice } from "../../snapshot/gather.ts";

export interface NextStepInput extends Pick<Situation, "outage" | "isVerified"> {
  /** Null if the input is a file written by `collect`. */
  readonly session: Session | null;
  /** Null if no node could be read. */
  readonly facts: Facts | null;
  readonly withinMs: number;
  /** The node and its profile, if the input is a file written by `collect`. */
  readonly collected?: { readonly node: ReadableNode; readonly choice: ProfileChoice };
}

export async function decideNextStep(
  found: readonly AnyFinding[],
  { session, facts, withinMs, collected, outage, isVerified }: NextStepInput,
): Promise<Required<Pick<CheckResult, "findings" | "next">>> {
  const cluster = clusterScope(session, found);
  const plan = facts === null ? () => null : trialPlanner(facts, cluster);
  const findings = facts === null ? found : withRefusals(found, facts, plan);
  const peers =
    cluster === null && facts !== null
      ? await findPeers(
          session ? { node: singlePlace(session), choice: session.choice } : collected,
          facts,
          findings,
        )
      : null;
  const step = nextStep({
    facts,
    findings,
    withinSeconds: withinMs / 1000,
    hasClusterFile: cluster !== null,
    peers,
    plan,
    outage,
    isVerified,
    restartsProcesses: session?.places.some(({ canConnect }) => canConnect) === true,
  });
  return { findings, next: withAccess(step, session) };
}

function clusterScope(session: Session | null, findings: readonly AnyFinding[]): ClusterScope | null {
  if (!session?.cluster || session.kubeconfigOnly !== undefined) return null;
  return {
    workers: session.cluster.nodes.flatMap(({ name, roles }) =>
      roles.every((role) => role === "worker") ? name : [],
    ),
    unreachable: findings.flatMap(({ code, node, params }) =>
      code === "node-unreachable" ? { node, reason: "", error: params.error } : [],
    ),
  };
}

/** Adds the SSH arguments or root directory of its node to each file in a `repair-files` step. */
function withAccess(step: NextStep, session: Session | null): NextStep {
  if (step.code !== "repair-files" || !session?.cluster) return step;
  const { nodes } = session.cluster;
  const reachable = (file: NodeFile): NodeFile => {
    const reach = nodes.find(({ name }) => name === file.node)?.reach;
    if (reach === undefined || reach.kind === "local") return file;
    const access: NodeAccess =
      reach.kind === "root"
        ? { root: reach.root }
        : {
            ssh: manualSshArguments({ reach, sshConfig: reach.sshConfig ?? undefined }),
            sudo: reach.sudo,
          };
    return { ...file, access };
  };
  const repairs = step.repairs.map((repair) => ({
    ...repair,
    file: reachable(repair.file),
    ...("from" in repair && { from: reachable(repair.from) }),
  }));
  return { ...step, repairs };
}
