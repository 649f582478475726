import { expect, it } from "vitest";
import { findNamingReason, groupByWorkload } from "../../../src/core/model/cluster/workload.ts";
import { parsePod } from "../../../src/drivers/kubernetes/resources/pods.ts";
import { parseController } from "../../../src/drivers/kubernetes/resources/workloads.ts";
import { restartWithKubectl } from "../../../src/report/catalog/remedies/advice.ts";
import { toolCommand } from "../../../src/report/tool-command.ts";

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
  ["a generic ephemeral volume", mounting({ ephemeral: {} }, "/data"), "ephemeral-volume"],
  ["ephemeral scratch space", mounting({ ephemeral: {} }, "/tmp"), null],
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

const claim = { persistentVolumeClaim: {} };
const onHost = (...paths: readonly string[]) => ({
  volumes: paths.map((path) => ({ name: path, hostPath: { path } })),
  containers: [{ volumeMounts: paths.map((name) => ({ name })) }],
});
const deployed = (spec: object, name = "a") =>
  parseController("deployment", { metadata: { namespace: "shop", name }, spec: { template: { spec } } })
    .workload;

it.each([
  ["a claim", mounting(claim, "/data"), "data-volume"],
  ["a raw block claim", { volumes: [claim] }, "data-volume"],
  ["NFS", mounting({ nfs: {} }, "/data"), "data-volume"],
  ["MySQL's hostPath", onHost("/var/log/mysql", "/var/lib/mysql"), "data-volume"],
  ["a hostPath that only begins like /etc", onHost("/etcd"), "data-volume"],
  ["a read-only mount", mounting(claim, "/data", { readOnly: true }), null],
  ["a read-only claim", mounting({ persistentVolumeClaim: { readOnly: true } }, "/data"), null],
  ["logs and the time zone", onHost("/var/log/production", "/etc/localtime"), null],
  ["kube-proxy's paths", onHost("/run/xtables.lock", "/lib/modules"), null],
  ["Calico's paths", onHost("/var/lib/calico", "/opt/cni/bin"), null],
])("decides whether a Deployment with %s must be named", (_, spec, expected) => {
  expect(findNamingReason(deployed(spec))).toBe(expected);
});

it("advises no rollout that could damage a volume", () => {
  const workloads = [
    deployed(mounting(claim, "/data"), "db"),
    deployed(mounting({ ephemeral: {} }, "/data"), "ci"),
    deployed({}, "web"),
  ];
  expect(restartWithKubectl("restart-to-load", workloads, toolCommand([]))).toMatchObject([
    { code: "restart-stopping-first", params: { workload: "deployment/shop/db" } },
    { code: "restart-after-saving", params: { workload: "deployment/shop/ci" } },
    { command: expect.stringMatching(/rollout restart deployment\/web$/) },
  ]);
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
