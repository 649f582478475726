// Reads and releases the leader election locks of the scheduler and controller manager. The leader renews its lock every two
// seconds. The lock is a Lease (1.14 and later) or an annotation on an Endpoints object (client-go
// tools/leaderelection/resourcelock).
import type { Reason } from "../../../core/model/reason.ts";
import type { LeaderLease, LeaseRelease, LeasesRequest, LeaseTransfer } from "../../../engine/ports/live.ts";
import { getDeadlineMs } from "../../system/deadlines.ts";
import { timeoutSignal } from "../../system/timeout-signal.ts";
import type { WatchEvent } from "../client/client.ts";
import type { NodeLogin } from "../client/node-access.ts";
import { readEndpoints } from "../resources/endpoints.ts";
import { leasesPath, parseLease, withHolder, withoutHolder } from "../resources/leases.ts";
import { parsePodFields } from "../resources/pods.ts";
import { ignoreNotFound, readAll } from "../resources/read-all.ts";
import { awaitChanges, prepareWatch } from "./await-changes.ts";
import { describeProbeError, withProbe, type Probe } from "./probe.ts";

const namespace = "kube-system";
const annotation = "control-plane.alpha.kubernetes.io/leader";
const updateAttempts = 3;

/**
 * Returns the leader election Leases of the given components, or the reason why they could not be read. Implements
 * `ApiServer.leases`.
 */
export async function readLeaderLeases(
  request: LeasesRequest & NodeLogin,
  signal?: AbortSignal,
): Promise<{ readonly leases: readonly LeaderLease[] } | { readonly failure: Reason }> {
  try {
    return { leases: await withProbe(request, [signal], (probe) => followLeaders(probe, request)) };
  } catch (error) {
    signal?.throwIfAborted();
    return { failure: describeProbeError(error) };
  }
}

async function followLeaders(
  probe: Probe,
  { consumers, wait }: LeasesRequest,
): Promise<readonly LeaderLease[]> {
  const watch = wait && (await prepareWatch(probe, leasesPath(namespace)));
  const found = await Promise.all(consumers.map((consumer) => readLeader(probe, consumer)));
  let leases = found.filter((lease) => lease !== null);
  const onLease = ({ object }: WatchEvent): void => {
    const { metadata, spec } = parseLease(object);
    leases = leases.map((lease) =>
      lease.consumer === metadata.name ? toLeaderLease(metadata.name, spec) : lease,
    );
  };
  if (wait && watch) await awaitChanges([[watch, onLease]], () => wait.until(leases), wait.timeoutMs);
  return leases;
}

/**
 * Releases the leader lease of a stopped process. Implements `ApiServer.releaseLease`. Failed requests are retried, because the
 * API server may have just restarted.
 */
export function releaseLease(release: LeaseRelease & NodeLogin, signal?: AbortSignal): Promise<boolean> {
  return tryUpdate(release, (probe) => clearHolder(probe, release), signal);
}

/** Implements `ApiServer.transferLease`. The update is repeated if the holder has renewed the Lease in the meantime. */
export function transferLease({ lease, successors, ...login }: LeaseTransfer & NodeLogin): Promise<boolean> {
  const path = `${leasesPath(encodeURIComponent(lease.namespace))}/${encodeURIComponent(lease.name)}`;
  return tryUpdate(login, async ({ client, options }) => {
    const found = await client.get(path, options);
    const successor = successors.get(parseLease(found).spec.holderIdentity);
    if (found === null || successor === undefined) return false;
    await client.replace(path, withHolder(found, successor), options);
    return true;
  });
}

async function tryUpdate(
  login: NodeLogin,
  update: (probe: Probe) => Promise<boolean>,
  signal?: AbortSignal,
): Promise<boolean> {
  const deadline = AbortSignal.any([
    timeoutSignal(getDeadlineMs("apiOptional")),
    ...(signal ? [signal] : []),
  ]);
  for (let attempt = 0; attempt < updateAttempts && !deadline.aborted; attempt += 1) {
    try {
      return await withProbe(login, [deadline], update);
    } catch {
      signal?.throwIfAborted();
    }
  }
  return false;
}

/** Clears the holder of a lease. The update includes the resource version, so it fails if the lease was renewed in the meantime. */
async function clearHolder(
  { client, options }: Probe,
  { consumer, node, successorStartedAt }: LeaseRelease,
): Promise<boolean> {
  const path = `${leasesPath(namespace)}/${consumer}`;
  const lease = await client.get(path, options);
  if (lease === null) return false;
  const { holderIdentity, renewTime } = parseLease(lease).spec;
  // The identity is HOSTNAME_UUID, and the holder writes `renewTime` by its own clock.
  const host = holderIdentity.replace(/_[^_]*$/, "");
  if (host.toLowerCase() !== node || !(Date.parse(renewTime) < successorStartedAt)) return false;
  await client.replace(path, withoutHolder(lease), options);
  return true;
}

async function readLeader(probe: Probe, consumer: string): Promise<LeaderLease | null> {
  const { client, options } = probe;
  let { spec } = parseLease(await client.get(`${leasesPath(namespace)}/${consumer}`, options));
  if (spec.renewTime === "") {
    const { metadata } = await readEndpoints(client, { namespace, name: consumer }, options);
    const record: unknown = JSON.parse(metadata.annotations[annotation] || "{}");
    spec = parseLease({ spec: record }).spec;
  }
  if (spec.renewTime === "" || !(await usesLeaderElection(probe, consumer))) return null;
  return toLeaderLease(consumer, spec);
}

function toLeaderLease(consumer: string, spec: ReturnType<typeof parseLease>["spec"]): LeaderLease {
  return {
    consumer,
    holder: spec.holderIdentity,
    renewed: spec.renewTime,
    durationSeconds: spec.leaseDurationSeconds,
  };
}

/**
 * Returns false if all pods of the component have `--leader-elect=false`. A lease left by an earlier election is then
 * meaningless.
 */
async function usesLeaderElection({ client, options }: Probe, consumer: string): Promise<boolean> {
  const query = { ...options, labelSelector: `component=${consumer}` };
  const pods = await readAll(client, `/api/v1/namespaces/${namespace}/pods`, parsePodFields, query).catch(
    ignoreNotFound,
  );
  const commands = (pods ?? []).map(({ spec }) =>
    spec.containers.flatMap(({ command, args }) => [...command, ...args]),
  );
  return commands.length === 0 || commands.some((args) => !args.includes("--leader-elect=false"));
}
