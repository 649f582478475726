// Parses the VRRP instances of keepalived.conf(5).
import type { VrrpInstance } from "../model/cluster/api-endpoint.ts";
import { toCanonicalIp } from "./hosts.ts";

export function parseVrrpInstances(text: string): readonly Omit<VrrpInstance, "unit">[] {
  const [, ...instances] = text.replaceAll(/[#!].*/g, "").split(/\bvrrp_instance\s/);
  return instances.map((instance) => ({
    addresses: [...instance.matchAll(/\bvirtual_ipaddress(?:_excluded)?\s*\{([^}]*)/g)]
      .flatMap(([, block = ""]) => block.split("\n"))
      .flatMap((line) => toCanonicalIp(/[^\s/"]+/.exec(line)?.[0] ?? "") ?? []),
    // keepalived ignores `nopreempt` in an instance that starts as the master.
    preempts: !/\bnopreempt\b/.test(instance) || /\bstate\s+"?MASTER\b/.test(instance),
    advertSeconds: Number(/\badvert_int\s+(\d+(?:\.\d+)?)/.exec(instance)?.[1] ?? 1),
  }));
}
