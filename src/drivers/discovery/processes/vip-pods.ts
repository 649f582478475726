// Recognizes the static pods of kube-vip and keepalived.
import { tryParseEndpoint } from "../../../core/formats/hosts.ts";
import type { StaticContainer } from "../../../core/formats/manifest.ts";
import type { NodeName } from "../../../core/model/address.ts";
import { hostPort, type VipPod, type VipProcess } from "../../../core/model/cluster/live.ts";
import type { ProcessDefinition } from "../context.ts";

export function listVipPods(node: NodeName, pods: readonly ProcessDefinition[]): readonly VipPod[] {
  return pods.flatMap(({ pod, manifest }) =>
    pod.containers.flatMap((container): readonly VipPod[] => {
      const { name, image } = container;
      const runBy = {
        consumer: pod.name,
        manifest,
        container: name,
        pod: `${pod.name}-${node}`.toLowerCase(),
      };
      if (`${name} ${image}`.includes("kube-vip")) return describeKubeVip(container, runBy);
      return `${name} ${image}`.includes("keepalived") ? [{ kind: "keepalived", runBy }] : [];
    }),
  );
}

/** The variables and their defaults are those of kube-vip's pkg/kubevip/config_envvar.go. */
function describeKubeVip({ environment }: StaticContainer, runBy: VipProcess): readonly VipPod[] {
  const get = (name: string, fallback = ""): string => environment?.get(name) || fallback;
  const isOn = (name: string): boolean => /^(?:1|t|true)$/i.test(get(name));
  if (!isOn("cp_enable") && !isOn("vip_leaderelection")) return [];
  const lease = isOn("vip_arp")
    ? { namespace: get("cp_namespace", "kube-system"), name: get("vip_leasename", "plndr-cp-lock") }
    : null;
  return get("address", get("vip_address"))
    .split(",")
    .flatMap(
      (host) => tryParseEndpoint(hostPort({ host: host.trim(), port: Number(get("port", "6443")) })) ?? [],
    )
    .map((endpoint) => ({ kind: "kube-vip", runBy, endpoint, lease }));
}
