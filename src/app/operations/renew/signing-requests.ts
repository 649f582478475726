// Implements `csr generate`: creates CSRs for all nodes at once. A later plan installs the signed certificates.
import { AppError, isAppError } from "../../../core/model/errors.ts";
import type { Decision } from "../../../core/model/plan/decision.ts";
import type { RenewRequest } from "../../../core/model/plan/plan.ts";
import { clockRefusals } from "../../../core/plan/common/clock-refusals.ts";
import { withPathsResolved } from "../../../core/plan/common/named.ts";
import { planCsrs } from "../../../core/plan/external-ca/requests.ts";
import { readPending } from "../../../engine/steps/files/pending-keys.ts";
import { inParallel, maxConcurrentNodes } from "../../in-parallel.ts";
import { readSnapshot } from "../../snapshot/read-snapshot.ts";
import { buildEnginePorts, withStores } from "../../target/engine-ports.ts";
import { openCsrDirectory } from "../../target/routed-store.ts";
import { pendingStates, type Target, listWorkers } from "../../target/target.ts";
import { writeCsrs, type SigningRequest } from "./pending-requests.ts";
import { unreachableNodes, planFileNeeds, withPlanFacts } from "./plan.ts";

export interface CsrResult {
  readonly requests: readonly SigningRequest[];
  /** Certificates of an external CA that need renewal but got no CSR, because there is no old certificate to base the CSR on. */
  readonly leftOut: readonly Decision[];
}

export interface RequestOptions {
  /** The directory to which the CSRs are written, as `NAME.csr`, or `NODE.NAME.csr` for a cluster. */
  readonly directory: string;
  /** The current time, in ms since the epoch. */
  readonly at: number;
  readonly breakLock: boolean;
  readonly skipsUnreachable?: boolean;
}

/**
 * Creates keys and CSRs for the certificates that are due for renewal and need an external CA.
 * Each key is stored on the node that will use it, and no file in use is changed.
 * The request is refused if a node is unreachable, unless `skipsUnreachable` is set.
 * @throws AppError `refused`, `locked`, `run-unfinished`, `store-write-failed`, `name-unknown`
 */
export async function requestCertificates(
  target: Target,
  renewRequest: RenewRequest,
  { directory, at, breakLock, skipsUnreachable = false }: RequestOptions,
): Promise<CsrResult> {
  const needs = { ...planFileNeeds, at, names: renewRequest.names, live: { clocks: true } };
  const snapshot = withPlanFacts(await readSnapshot(target, needs));
  const { facts } = snapshot;
  const request = withPathsResolved(facts, renewRequest);
  const { wanted, refusals: own, leftOut } = planCsrs(facts, request, listWorkers(target));
  const refusals = [
    // With a wrong clock, the wrong certificates would be selected for renewal.
    ...(request.acceptClock === true ? [] : clockRefusals(facts)),
    ...(skipsUnreachable ? [] : unreachableNodes(snapshot)),
    ...own,
  ];
  if (refusals.length > 0) throw new AppError("refused", { refusals });
  if (wanted.length === 0) return { requests: [], leftOut };
  const names = new Set(wanted.map(({ slot }) => slot.slot.node));
  const nodes = snapshot.nodes
    .filter(({ name }) => names.has(name))
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));
  return withStores(nodes, async (stores) => {
    const requests = await writeCsrs(buildEnginePorts(target, { nodes, stores, live: null }), {
      wanted,
      keepKey: request.keepKey,
      waiting: pendingStates(target, nodes),
      breakLock,
      write: openCsrDirectory(target, directory),
    });
    return { requests, leftOut };
  });
}

/** Returns the IDs of the certificate locations whose CSR is waiting for an external CA. Unreachable nodes are skipped. */
export async function slotsWithPendingCsr(target: Target): Promise<ReadonlySet<string>> {
  const all = await inParallel(pendingStates(target), maxConcurrentNodes, async (state) => {
    try {
      return (await readPending(state)).map(({ record }) => record.slot);
    } catch (error) {
      if (target.kind === "cluster" && isAppError(error)) return [];
      throw error;
    }
  });
  return new Set(all.flat());
}
