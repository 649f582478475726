// Checks permissions, probes the pods of backends, and approves CSRs.
import type { Backend } from "../../../core/checks/in-cluster/facts.ts";
import { formatBackend } from "../../../core/model/cluster/in-cluster.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { AppError, isAppError, orError } from "../../../core/model/errors.ts";
import { retiringLabel } from "../../../core/model/plan/repair.ts";
import { foreignText, makeReason, noReason } from "../../../core/model/reason.ts";
import type { RequiredAccess } from "../../../core/plan/repair/required-access.ts";
import type { ServiceAddress, ClusterApi } from "../../../engine/ports/cluster-api.ts";
import type { Clock } from "../../../engine/ports/environment.ts";
import { getDeadlineMs } from "../../system/deadlines.ts";
import type { KubeClient } from "../client/client.ts";
import { unlessChanged } from "../conditional-write.ts";
import { collectionPath } from "../objects.ts";
import { parseCsr, withCondition } from "../resources/csrs.ts";
import { withApiReader } from "./api-reader.ts";
import { readBackends } from "./read-backends.ts";
import { readCsrFacts } from "./read-csrs.ts";

export interface RepairObjectsOptions {
  readonly client: KubeClient;
  readonly clock: Clock;
  /** The options with which kubectl connects as the same user, for advice. */
  readonly kubectl: readonly string[];
}

export function openRepairObjects(
  options: RepairObjectsOptions,
): Pick<
  ClusterApi,
  | "requireAccess"
  | "listBackendPods"
  | "probePods"
  | "refreshVolumes"
  | "checkKubelet"
  | "readCsrs"
  | "decideCsr"
> {
  const { client, clock } = options;
  return {
    async requireAccess(actions) {
      for (const action of actions) if (!(await isAllowed(client, action))) throw forbidden(options, action);
    },
    async listBackendPods(address) {
      const { pods } = await readBackend(client, address, false);
      return pods.map(({ name }) => ({ namespace: address.namespace, name }));
    },
    async probePods(address) {
      const { pods } = await readBackend(client, address, true);
      return pods.flatMap(({ uid, name, isReady, labels, served }) =>
        retiringLabel in labels ? [] : [{ id: uid, name, isReady, served }],
      );
    },
    // The kubelet syncs a pod whose annotations change. Its periodic sync can take a minute and a half.
    async refreshVolumes(pods) {
      const annotations = { "perennial/refreshed-at": new Date(clock.now()).toISOString() };
      for (const { namespace, name } of pods)
        await client
          .patch(`/api/v1/namespaces/${namespace}/pods/${name}`, { metadata: { annotations } })
          .catch((error: unknown) => {
            if (!isAppError(error, "api-refused")) throw error;
          });
    },
    async checkKubelet(node) {
      const result = await orError(
        client.text(`/api/v1/nodes/${encodeURIComponent(node)}/proxy/healthz`, {
          deadlineMs: getDeadlineMs("apiRequest"),
        }),
      );
      return isAppError(result) ? toFailureReason(result) : null;
    },
    readCsrs: () => readCsrFacts(client),
    async decideCsr(csr, decision) {
      const { name, resourceVersion } = parseCsr(csr).metadata;
      const condition = {
        type: decision,
        status: "True",
        reason: decision === "Approved" ? "PerennialApprove" : "PerennialDeny",
        message: `An operator ${decision.toLowerCase()} this CSR with Perennial.`,
      };
      const path = `/apis/certificates.k8s.io/v1/certificatesigningrequests/${encodeURIComponent(name)}`;
      const decided = withCondition(csr, condition);
      const version = { path, resourceVersion };
      return (await unlessChanged(client, version, client.replace(`${path}/approval`, decided))) !== null;
    },
  };
}

async function isAllowed(client: KubeClient, action: RequiredAccess): Promise<boolean> {
  const access = { ...action, namespace: action.namespace ?? "" };
  if (await client.isAllowed(access)) return true;
  // A role can also grant all signers of a domain.
  return action.resource === "signers" && client.isAllowed({ ...access, name: "kubernetes.io/*" });
}

/** Returns the error with which the API server would reject an action. */
function forbidden(
  { client, kubectl }: RepairObjectsOptions,
  action: RequiredAccess,
): AppError<"api-refused"> {
  const [resource = "", ...subresource] = action.resource.split("/");
  const collection = collectionPath({ ...action, resource, version: "v1" });
  const path = [
    collection,
    ...(action.name === "" ? [] : [encodeURIComponent(action.name)]),
    ...subresource,
  ].join("/");
  const { server } = client;
  return new AppError("api-refused", {
    server,
    verb: action.verb,
    path,
    status: 403,
    reason: foreignText("Forbidden"),
    message: "",
    kubectl,
    credentials: null,
  });
}

function readBackend(client: KubeClient, address: ServiceAddress, probes: boolean): Promise<Backend> {
  return withApiReader(client, undefined, async (reader) => {
    const [backend] = await readBackends(reader, [address], { probes, workloads: Promise.resolve([]) });
    if (backend !== undefined && backend.state !== "unknown") return backend;
    const reason = makeReason("pod-list-failed", { cause: reader.unchecked()[0]?.reason ?? noReason });
    throw new AppError("step-failed", { step: formatBackend(address), reason });
  });
}
