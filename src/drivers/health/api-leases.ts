// Reads and releases the leader election locks of the scheduler and controller manager. The leader renews its lock every two
// seconds. The lock is a Lease (1.14 and later) or an annotation on an Endpoints object (client-go
// tools/leaderelection/resourcelock).
import { arrayOrEmpty, objectOrEmpty, stringOrEmpty } from "../../core/model/untrusted-json.ts";
import { ReasonError, type ReasonOrText } from "../../core/model/reason.ts";
import type { LeaderLease, LeaseRelease, LeasesRequest } from "../../engine/ports/live.ts";
import type { Dial } from "../shared/network/dial.ts";
import { type SendApiRequest, createApiClient, describeApiFailure } from "./api-server.ts";
import { describeRequestError } from "./probes.ts";
import { timeoutSignal } from "../shared/timeout-signal.ts";

const leases = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases";
const endpoints = "/api/v1/namespaces/kube-system/endpoints";
const pods = "/api/v1/namespaces/kube-system/pods";
const annotation = "control-plane.alpha.kubernetes.io/leader";
/** Releasing a lease saves at most 15 s, so it must not take long. */
const releaseMs = 3000;
const releaseAttempts = 3;
const objectLimit = 2 ** 20;

/**
 * Returns the leader election Leases of the given components, or the reason why they could not be read. Implements
 * `ApiServer.leases`.
 */
export async function readLeaderLeases(
  { consumers, ...access }: LeasesRequest & { readonly dial?: Dial | undefined },
  signal?: AbortSignal,
): Promise<{ readonly leases: readonly LeaderLease[] } | { readonly failure: ReasonOrText }> {
  try {
    const send = createApiClient(access, signal);
    const found = await Promise.all(consumers.map((consumer) => leaseOf(send, consumer)));
    return { leases: found.flatMap((lease) => lease ?? []) };
  } catch (error) {
    signal?.throwIfAborted();
    return { failure: describeRequestError(error) };
  }
}

/**
 * Releases the leader lease of a stopped process. Implements `ApiServer.releaseLease`. Failed requests are retried, because the
 * API server may have just restarted.
 */
export async function releaseLease(
  release: LeaseRelease & { readonly dial?: Dial | undefined },
  signal?: AbortSignal,
): Promise<boolean> {
  const deadline = AbortSignal.any([timeoutSignal(releaseMs), ...(signal ? [signal] : [])]);
  for (let attempt = 0; attempt < releaseAttempts && !deadline.aborted; attempt += 1) {
    try {
      return await clearHolder(createApiClient(release, deadline), release);
    } catch {
      signal?.throwIfAborted();
    }
  }
  return false;
}

/** Clears the holder of a lease. The update includes the resource version, so it fails if the lease was renewed in the meantime. */
async function clearHolder(
  send: SendApiRequest,
  { consumer, node, successorStartedAt }: LeaseRelease,
): Promise<boolean> {
  const path = `${leases}/${consumer}`;
  const lease = await objectAt(send, path);
  const spec = objectOrEmpty(lease?.["spec"]);
  // The identity is HOSTNAME_UUID, and the holder writes `renewTime` by its own clock.
  const host = stringOrEmpty(spec["holderIdentity"]).replace(/_[^_]*$/, "");
  if (host.toLowerCase() !== node || !(Date.parse(stringOrEmpty(spec["renewTime"])) < successorStartedAt))
    return false;
  // These are the values that client-go writes when a leader steps down (tools/leaderelection, `release`).
  const released = { ...lease, spec: { ...spec, holderIdentity: "", leaseDurationSeconds: 1 } };
  const response = await send("PUT", path, released);
  if (response.status !== 200) throw new ReasonError(describeApiFailure(`PUT ${path}`, response));
  return true;
}

async function leaseOf(send: SendApiRequest, consumer: string): Promise<LeaderLease | null> {
  const spec = objectOrEmpty((await objectAt(send, `${leases}/${consumer}`))?.["spec"]);
  const record = stringOrEmpty(spec["renewTime"]) === "" ? await annotated(send, consumer) : spec;
  const renewed = stringOrEmpty(record["renewTime"]);
  if (renewed === "" || !(await usesLeaderElection(send, consumer))) return null;
  const seconds = record["leaseDurationSeconds"];
  return {
    consumer,
    holder: stringOrEmpty(record["holderIdentity"]),
    renewed,
    durationSeconds: typeof seconds === "number" ? seconds : 15,
  };
}

async function annotated(send: SendApiRequest, consumer: string): Promise<ReturnType<typeof objectOrEmpty>> {
  const object = await objectAt(send, `${endpoints}/${consumer}`);
  const text = stringOrEmpty(objectOrEmpty(objectOrEmpty(object?.["metadata"])["annotations"])[annotation]);
  return text === "" ? {} : objectOrEmpty(JSON.parse(text));
}

/**
 * Returns false if all pods of the component have `--leader-elect=false`. A lease left by an earlier election is then
 * meaningless.
 */
async function usesLeaderElection(send: SendApiRequest, consumer: string): Promise<boolean> {
  const list = await objectAt(send, `${pods}?labelSelector=component%3D${consumer}`);
  const commands = arrayOrEmpty(list?.["items"]).map((pod) =>
    arrayOrEmpty(objectOrEmpty(objectOrEmpty(pod)["spec"])["containers"]).flatMap((container) => [
      ...arrayOrEmpty(objectOrEmpty(container)["command"]),
      ...arrayOrEmpty(objectOrEmpty(container)["args"]),
    ]),
  );
  return commands.length === 0 || commands.some((args) => !args.includes("--leader-elect=false"));
}

async function objectAt(
  send: SendApiRequest,
  path: string,
): Promise<ReturnType<typeof objectOrEmpty> | null> {
  const response = await send("GET", path, undefined, objectLimit);
  if (response.status === 404) return null;
  if (response.status !== 200) throw new ReasonError(describeApiFailure(`GET ${path}`, response));
  return objectOrEmpty(JSON.parse(response.body));
}
