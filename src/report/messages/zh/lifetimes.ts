// Chinese: a renewal changes the lifetime of certificates.
import { flags } from "../../flags.ts";
import { spanZh } from "../../time.ts";
import type { LifetimeChange, lifetimes as english } from "../en/lifetimes.ts";

function describeChange({ oldSeconds, newSeconds, source }: LifetimeChange): string {
  return `从 ${spanZh(oldSeconds * 1000)}变为 ${spanZh(newSeconds * 1000)}${describeSource(source)}`;
}

function describeSource(source: LifetimeChange["source"]): string {
  if (source === undefined) return "";
  if (source.kind === "kubeadm-file") return `（来自 ${source.node} 上的 ${source.path}）`;
  const names = {
    flag: ` ${flags.validity}`,
    "cluster-file": "集群文件",
    "kubeadm-config-map": " ConfigMap kubeadm-config",
  };
  return `（来自${names[source.kind]}）`;
}

export const lifetimes: typeof english = {
  summary: (change) => {
    const { slots } = change;
    return `有效期：  ${slots.length} 个证书${describeChange(change)}`;
  },
  notice: (change) => `以下证书的有效期${describeChange(change)}：${change.slots.join("、")}`,
};
