// The search of a real API server for what a network plugin knows of an old address.
import { expect, it, onTestFinished } from "vitest";
import { listPluginNotices } from "../../../src/core/plan/reconfigure/network-plugin.ts";
import { openKubeClient } from "../../../src/drivers/kubernetes/client/open-kube-client.ts";
import { readNetworkPlugin } from "../../../src/drivers/kubernetes/in-cluster/read-network-plugin.ts";
import { startApiServer } from "../../support/api-server.ts";
import { needs } from "../../support/prerequisites.ts";

it(
  "names the plugin's settings, annotations and pods, and those of no other DaemonSet",
  needs("api-server"),
  async () => {
    const api = await startApiServer(["--disable-admission-plugins=ServiceAccount"]);
    onTestFinished(() => api.stop());
    const kube = await openKubeClient({ environment: {}, kubeconfig: api.kubeconfig, context: null });
    onTestFinished(() => kube.close());
    const [old, system] = ["192.0.2.1", "namespaces/kube-system"];
    for (const [name, address] of Object.entries({ m1: old, m2: "192.0.2.12" })) {
      const annotations = {
        "projectcalico.org/IPv4Address": `${address}/24`,
        "alpha.kubernetes.io/provided-node-ip": address,
      };
      await kube.create("/api/v1/nodes", { metadata: { name, annotations } });
    }
    for (const [name, path] of Object.entries({ plugin: "/etc/cni/net.d", logs: "/var/log" })) {
      const labels = { app: name };
      const env = [{ name: "KUBERNETES_SERVICE_HOST", value: old }];
      const spec = {
        containers: [{ name, image: name, env, envFrom: [{ configMapRef: { name } }] }],
        volumes: [{ name, hostPath: { path } }],
      };
      await kube.create(`/api/v1/${system}/configmaps`, {
        metadata: { name },
        data: { server: `https://${old}:6443`, mtu: "1450" },
      });
      await kube.create(`/apis/apps/v1/${system}/daemonsets`, {
        metadata: { name },
        spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
      });
      for (const nodeName of ["m1", "m2"])
        await kube.create(`/api/v1/${system}/pods`, {
          metadata: { name: `${name}-${nodeName}`, labels },
          spec: { ...spec, nodeName },
        });
    }

    expect(listPluginNotices(await readNetworkPlugin(kube), [old], ["m1"])).toEqual([
      {
        code: "plugin-settings",
        references: [
          "daemonset/kube-system/plugin (KUBERNETES_SERVICE_HOST)",
          "configmap/kube-system/plugin (server)",
        ],
      },
      { code: "plugin-pods", pods: ["kube-system/plugin-m1"] },
      { code: "plugin-annotations", references: ["node/m1 (projectcalico.org/IPv4Address)"] },
    ]);
  },
);
