// Adds the check inside the cluster to `check`, `verify` and the overview. Its code is loaded only if a kubeconfig selects the cluster.
import { selectedKubeconfig, type Session } from "../app/target/target.ts";
import type { CheckResult } from "../core/model/check.ts";
import { withStepForNamedCluster } from "../core/policy/named-cluster.ts";
import { parseScope, refuseScope, type ScopeOptions } from "./in-cluster-options.ts";
import type { Io } from "./io.ts";
import type { ClusterOutcomes } from "./targets.ts";

interface Request {
  readonly at: number;
  readonly withinMs: number;
  readonly options: ScopeOptions;
  readonly io: Io;
}

/** Checks a session that has only a kubeconfig. */
export async function checkOnlyApi(
  session: Session,
  { options, io, ...time }: Request,
): Promise<CheckResult> {
  const request = { ...time, ...parseScope(options, session, io), signal: io.signal };
  return (await import("../app/queries/check/check-in-cluster.ts")).checkWithoutNodes(session, request);
}

/**
 * Returns the result of `checkNodes`, together with the findings inside the cluster if a kubeconfig selected it.
 * @throws AppError `usage` if the options narrow a check that does not take place
 */
export async function checkNodesAndApi(
  session: Session,
  { options, io, at, withinMs }: Request,
  checkNodes: () => Promise<CheckResult>,
): Promise<CheckResult> {
  if (session.otherCluster !== undefined) {
    const request = { at, withinMs, ...parseScope(options, session, io), signal: io.signal };
    const { withOtherCluster } = await import("../app/queries/check/check-in-cluster.ts");
    const { session: other, named } = session.otherCluster;
    return withOtherCluster(withStepForNamedCluster(await checkNodes(), named), other, request);
  }
  if (selectedKubeconfig(session) === null) {
    refuseScope(options, io);
    return checkNodes();
  }
  const request = { at, withinMs, ...parseScope(options, session, io), signal: io.signal };
  const { checkWithKubeconfig, withInCluster } = await import("../app/queries/check/check-in-cluster.ts");
  return withInCluster(...(await Promise.all([checkNodes(), checkWithKubeconfig(session, request)])));
}

type KubeconfigText = typeof import("../report/in-cluster-text.ts");

/** Returns a function that gives the renderers for a result without nodes, and undefined for any other result. */
export async function loadKubeconfigText<T>(
  { answers }: ClusterOutcomes<T>,
  toResult: (answer: T) => CheckResult,
): Promise<(result: CheckResult) => KubeconfigText | undefined> {
  const isNeeded = answers.some((one) => "answer" in one && toResult(one.answer).skippedNodes !== undefined);
  const text = isNeeded ? await import("../report/in-cluster-text.ts") : undefined;
  return ({ skippedNodes }) => skippedNodes && text;
}
