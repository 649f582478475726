// The Kubernetes API of an in-memory cluster: objects, CSRs, and pods that load one object when they start.
import { readPointer } from "../../src/core/codec/json-fields.ts";
import { formatObjectName, type ObjectRef } from "../../src/core/model/cluster/api-object.ts";
import type { Pod } from "../../src/core/model/cluster/pod.ts";
import { formatWorkload, type WorkloadName } from "../../src/core/model/cluster/workload.ts";
import { csrRef } from "../../src/core/plan/repair/csr-state.ts";
import { noCsrs, parsePendingCsr } from "../../src/drivers/kubernetes/in-cluster/read-csrs.ts";
import { toApiObject } from "../../src/drivers/kubernetes/object-fields.ts";
import { parseNode } from "../../src/drivers/kubernetes/resources/nodes.ts";
import { parsePod } from "../../src/drivers/kubernetes/resources/pods.ts";
import type { ClusterApi } from "../../src/engine/ports/cluster-api.ts";
import { MemoryObjects } from "./memory-objects.ts";
import { partialApi } from "./partial-api.ts";

export function coreRef(resource: string, namespace: string | null, name: string): ObjectRef {
  return { group: "", version: "v1", resource, namespace, name };
}

const system = coreRef("namespaces", null, "kube-system");

interface MemoryPod {
  pod: Pod;
  readonly mounts: ObjectRef;
  /** What it read at start-up. */
  loaded: string;
}

export class MemoryApi extends MemoryObjects {
  private readonly pods: MemoryPod[] = [];

  constructor() {
    super();
    this.put(system, {});
    this.patch(system, [{ op: "add", path: "/metadata/annotations", value: {} }]);
  }

  /** Starts a pod that reads an object and the address of its node only once, as kube-proxy does. */
  startPod(workload: WorkloadName, node: string, mounts: ObjectRef): void {
    const name = `${workload.name}-${node}`;
    const pod: Pod = {
      ...parsePod({ metadata: { name, uid: name, namespace: workload.namespace } }),
      workload: { ...workload, hasEmptyDir: false },
      node,
      objects: [formatObjectName(mounts)],
      isReady: true,
      startedAt: 0,
    };
    this.pods.push({ pod, mounts, loaded: this.readInputs({ pod, mounts }) });
  }

  /** Returns the names of the pods that would load something else after a restart. */
  listStalePods(): readonly string[] {
    return this.pods.filter((one) => one.loaded !== this.readInputs(one)).map(({ pod }) => pod.name);
  }

  nodeAddress(node: string): string | null {
    return this.value(coreRef("nodes", null, node), "/status/addresses/1/address");
  }

  openPort(rest: Pick<ClusterApi, "timer" | "checkKubelet" | "readServerTime">): ClusterApi {
    const readAll = (resource: string) => this.list(resource).map((ref) => this.get(ref)!);
    return partialApi({
      ...rest,
      scan: async ({ resource, namespace, name }, visit) => {
        for (const ref of this.list(resource))
          if ([null, ref.namespace].includes(namespace) && [null, ref.name].includes(name))
            visit(toApiObject(ref, this.get(ref)!));
      },
      scanCustom: async () => [],
      read: async (ref) => this.get(ref) && toApiObject(ref, this.get(ref)!),
      readJson: async (ref) => this.get(ref),
      write: async (ref, resourceVersion, patch) => {
        if (this.value(ref, "/metadata/resourceVersion") !== resourceVersion) return false;
        this.patch(ref, patch);
        return true;
      },
      listPods: async () => ({ pods: this.pods.map(({ pod }) => pod), published: [] }),
      refreshVolumes: async () => {},
      reinstate: async () => null,
      restart: async ({ workload, pods, skippedNodes = [] }) => {
        for (const one of this.pods.filter(
          ({ pod }) => formatWorkload(pod.workload) === formatWorkload(workload),
        )) {
          if (pods?.includes(one.pod.uid) === false || skippedNodes.includes(one.pod.node)) continue;
          one.pod = { ...one.pod, uid: `${one.pod.uid}+` };
          one.loaded = this.readInputs(one);
        }
        return null;
      },
      readCsrs: async () => ({
        ...noCsrs,
        pending: readAll("certificatesigningrequests").flatMap((csr) => parsePendingCsr(csr) ?? []),
        nodes: readAll("nodes").map((node) => parseNode(node)),
      }),
      decideCsr: async (csr, type) => {
        const ref = csrRef({ name: readPointer(csr, "/metadata/name")! });
        this.patch(ref, [{ op: "add", path: "/status", value: { conditions: [{ type }] } }]);
        return true;
      },
      listRootCas: async () => [],
      listTokenSecrets: async () => [],
      isClusterInfoSigned: async () => true,
      readTimeline: async () => {
        const pointer = "/metadata/annotations/perennial~1key-rotation";
        const resourceVersion = this.value(system, "/metadata/resourceVersion")!;
        return { ref: system, resourceVersion, pointer, value: this.value(system, pointer) };
      },
      close: () => {},
    });
  }

  private readInputs({ pod, mounts }: Omit<MemoryPod, "loaded">): string {
    return JSON.stringify([this.get(mounts)?.["data"], this.nodeAddress(pod.node)]);
  }
}
