// The use case of a CA elsewhere: ask for certificates of all places at once. What came back is installed by a plan.
import { AppError, isAppError } from "../../core/model/errors.ts";
import type { Decision } from "../../core/model/decision.ts";
import type { RenewRequest } from "../../core/model/plan.ts";
import { clockRefusals } from "../../core/plan/clock-doubts.ts";
import { wantedRequests } from "../../core/plan/requests.ts";
import { plainName, readPending } from "../../engine/pending-keys.ts";
import { inParallel, nodesAtOnce } from "../in-parallel.ts";
import { handOut, type SigningRequest } from "./pending-requests.ts";
import { withPathsResolved } from "../../core/plan/named.ts";
import { readForPlan, unreachableNodes } from "./plan.ts";
import { pendingStates, type Session } from "../session/session.ts";
import { portsOf, withStores } from "../session/session-ports.ts";

export interface Requested {
  readonly requests: readonly SigningRequest[];
  /** Due, to be signed elsewhere, and without a certificate that a request could be made after. */
  readonly leftOut: readonly Decision[];
}

export interface RequestOptions {
  /** Where the requests are written: `NAME.csr`, of several nodes `NODE.NAME.csr`. */
  readonly directory: string;
  /** ms since the epoch. */
  readonly at: number;
  readonly breakLock: boolean;
  readonly skipsUnreachable?: boolean;
}

/**
 * Makes keys and requests for what is due and cannot be signed here; each key waits on the node that will use it. No live file changes.
 * Nodes that cannot be read are `refused` unless they are skipped.
 * @throws AppError `refused`, `locked`, `run-unfinished`, `store-write-failed`, `name-unknown`
 */
export async function requestCertificates(
  session: Session,
  given: RenewRequest,
  { directory, at, breakLock, skipsUnreachable = false }: RequestOptions,
): Promise<Requested> {
  const { places, facts } = await readForPlan(session, { at, commands: null, names: given.names });
  const request = withPathsResolved(facts, given);
  const { wanted, refusals: own, leftOut } = wantedRequests(facts, request);
  const refusals = [
    // What is due is what the clock says is due.
    ...(request.acceptClock === true ? [] : clockRefusals(facts)),
    ...(skipsUnreachable ? [] : unreachableNodes(places)),
    ...own,
  ];
  if (refusals.length > 0) throw new AppError("refused", { refusals });
  if (wanted.length === 0) return { requests: [], leftOut };
  const names = new Set(wanted.map(({ slot }) => slot.slot.node));
  const nodes = places.read
    .filter(({ name }) => names.has(name))
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));
  return withStores(nodes, async (stores) => {
    const requests = await handOut(portsOf(session, { nodes, stores, live: null }), {
      wanted,
      keepKey: request.keepKey,
      waiting: pendingStates(session, nodes),
      breakLock,
      directory,
      fileName: ({ node, name }) =>
        `${session.cluster === null ? "" : `${plainName(node)}.`}${plainName(name)}.csr`,
    });
    return { requests, leftOut };
  });
}

/** Slots of the nodes that can be reached whose requests wait for an answer. */
export async function waitingRequests(session: Session): Promise<ReadonlySet<string>> {
  const all = await inParallel(pendingStates(session), nodesAtOnce, async (state) => {
    try {
      return (await readPending(state)).map(({ record }) => record.slot);
    } catch (error) {
      if (session.cluster !== null && isAppError(error)) return [];
      throw error;
    }
  });
  return new Set(all.flat());
}
