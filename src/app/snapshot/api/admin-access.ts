// The API checks of `verify`, made with a node's admin kubeconfig: a test write, and the search for failing cluster components.
import { type Facts, listLostAddresses } from "../../../core/checks/facts.ts";
import type {
  ObservationResult,
  RunningState,
  ClusterScan,
} from "../../../core/model/checks/verification.ts";
import { type LiveFacts, formatEndpointUrl } from "../../../core/model/cluster/live.ts";
import { findAdminKubeconfig } from "../../../core/plan/common/live-steps.ts";
import type { ShareLists } from "../../../drivers/kubernetes/shared-lists.ts";
import type { Dial } from "../../../drivers/network/dial.ts";
import { systemRandomness } from "../../../drivers/system/system-ports.ts";
import type { ApiServer, WriteCheckRequest } from "../../../engine/ports/live.ts";
import type { Store } from "../../../engine/ports/store.ts";

/** The endpoint of an API server and the admin's credentials. It holds a private key until `forget` is called. */
export interface AdminApiAccess {
  readonly proof: Omit<WriteCheckRequest, "name">;
  readonly dial: Dial | undefined;
  readonly admin: NonNullable<RunningState["admin"]>;
  forget(): void;
}

/** Reads the admin credentials for a node's API server. Returns null if the node has no API server or no admin kubeconfig. */
export async function openAdminAccess(
  { facts, live }: { readonly facts: Facts; readonly live: LiveFacts },
  { store, dial }: { readonly store: Pick<Store, "read">; readonly dial?: Dial | undefined },
): Promise<AdminApiAccess | null> {
  const { processes } = live.inventory;
  const [serving] = processes.find(({ consumer }) => consumer === "kube-apiserver")?.endpoints ?? [];
  const admin = findAdminKubeconfig({ facts, live, changed: new Set() });
  if (serving === undefined || admin === null) return null;
  if (listLostAddresses(facts, live.inventory.node).includes(serving.endpoint.host)) return null;
  const observation = await store.read(admin.file);
  if (observation.state === "absent") return null;
  const { bytes } = observation;
  const proof = { kubeconfig: bytes, user: admin.user, endpoint: serving.endpoint };
  return {
    proof,
    dial,
    admin: { path: admin.file.path, server: formatEndpointUrl(serving.endpoint) },
    forget: () => void bytes.fill(0),
  };
}

/** Verifies that the API accepts writes by creating and deleting a test object. @throws the signal's reason */
export async function verifyApiWrite(
  api: ApiServer,
  { proof }: AdminApiAccess,
  signal: AbortSignal,
): Promise<ObservationResult<true>> {
  const name = `perennial-verify-${Buffer.from(systemRandomness.bytes(4)).toString("hex")}`;
  const failure = await api.writeFailure({ ...proof, name }, signal);
  signal.throwIfAborted();
  return failure ?? { state: "seen", value: true };
}

/** How far back pod logs are read. Entries from before the control plane's last start are ignored too. */
const logSpanMs = 10 * 60_000;

/**
 * Searches the cluster for failing nodes, pods and API services. `startedAt` is the start of the newest control-plane process, or
 * null if unknown.
 * @throws the signal's reason
 */
export async function sweepCluster(
  { proof, dial }: AdminApiAccess,
  {
    at,
    startedAt,
    signal,
  }: { readonly at: number; readonly startedAt: number | null; readonly signal: AbortSignal },
  share: ShareLists,
): Promise<ObservationResult<ClusterScan>> {
  const logsSince = Math.max(startedAt ?? 0, at - logSpanMs);
  const { sweepApi } = await import("../../../drivers/kubernetes/probes/api-sweep.ts");
  const sweep = await sweepApi({ ...proof, dial }, { signal, now: at, logsSince, share });
  return sweep.state === "seen" && startedAt !== null
    ? { ...sweep, value: { ...sweep.value, startedAt } }
    : sweep;
}
