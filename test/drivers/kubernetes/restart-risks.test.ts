import { expect, it } from "vitest";
import { findNamingReason, groupByWorkload } from "../../../src/core/model/cluster/workload.ts";
import { parsePod } from "../../../src/drivers/kubernetes/resources/pods.ts";

const ownedPod = (spec: object) =>
  parsePod({ metadata: { ownerReferences: [{ kind: "Database", name: "a", controller: true }] }, spec });
const mounting = (
  volume: object,
  mountPath: string,
  { name = "v", ...mount }: Record<string, unknown> = {},
) => ({
  volumes: [{ name, ...volume }],
  containers: [{ volumeMounts: [{ name, mountPath, ...mount }] }],
});
const emptyDir = { emptyDir: {} };
const shared = { mountPropagation: "Bidirectional" };

it.each([
  ["an operator's pod", {}, null],
  ["a Job's pod", { restartPolicy: "Never" }, "job"],
  ["metrics-server", mounting(emptyDir, "/tmp"), null],
  ["Istio's sockets", mounting(emptyDir, "/var/run/secrets/workload-spiffe-uds"), null],
  ["Istio's proxy configuration", mounting(emptyDir, "/etc/istio/proxy", { name: "istio-envoy" }), null],
  ["generated configuration", mounting(emptyDir, "/config", { readOnly: true }), null],
  ["Kafka below /tmp", mounting(emptyDir, "/tmp/kafka-logs"), "empty-dir"],
  ["a CI runner", mounting(emptyDir, "/runner"), "empty-dir"],
  ["Redis on tmpfs", mounting({ emptyDir: { medium: "Memory" } }, "/data"), "empty-dir"],
  [
    "a CSI plugin",
    mounting({ hostPath: { path: "/var/lib/kubelet/pods" } }, "/pods", shared),
    "storage-plugin",
  ],
  ["Cilium", mounting({ hostPath: { path: "/sys/fs/bpf" } }, "/bpf", shared), null],
])("decides whether %s must be named", (_, spec, expected) => {
  expect(findNamingReason(ownedPod(spec).workload)).toBe(expected);
});

it("protects a workload if any of its pods holds data", () => {
  const pods = ["/tmp", "/data", "/tmp"].map((path) => ownedPod(mounting(emptyDir, path)));
  expect(groupByWorkload(pods).map(({ workload }) => findNamingReason(workload))).toEqual(["empty-dir"]);
});

it.each([
  [["etcdctl", "watch", "/etcd"], false],
  [["sh", "-c", "while true; do etcdctl endpoint health; sleep 5; done"], false],
  [["sh", "-c", "etcdctl member add a; etcd --name a"], true],
  [["sh", "-c", "etcdctl member add a && exec /start"], true],
  [["/entrypoint"], true],
  [[], true],
])("decides whether %j in the etcd image is a server", (command, isServer) => {
  expect(ownedPod({ containers: [{ image: "k8s.gcr.io/etcd:3.4.13-0", command }] }).etcd.length > 0).toBe(
    isServer,
  );
});
