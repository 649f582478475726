// Selects the addresses to which a node may have moved. Pure.
import { toCanonicalIp } from "../../formats/hosts.ts";
import type { NetworkFacts } from "../../model/cluster/moved-node.ts";
import { distinct } from "../../model/distinct.ts";
import { tryParseIpAddress } from "../../pki/ip-address.ts";

const virtualInterface =
  /^(?:lo$|docker|br-[\da-f]{12}$|virbr|podman|nerdctl|cni|cbr|kube-|flannel|cali|tunl|vxlan|cilium|weave|antrea|ovn|nodelocaldns)/;
const loopbackOrLinkLocal = /^(?:127\.|169\.254\.|::1$|fe[89ab][\da-f]:)/;

/**
 * Returns the most plausible replacements for `old`: the address in the cluster file (`listed`), else those in the old subnet,
 * else those on the interface of the default route, else all that are not virtual.
 */
export function listNewAddresses(
  old: string,
  { held, interfaces, defaultInterfaces }: NetworkFacts,
  listed: string | null,
): readonly string[] {
  const usable = new Set(
    held.filter(
      (address) => address.includes(":") === old.includes(":") && !loopbackOrLinkLocal.test(address),
    ),
  );
  const preferred = toCanonicalIp(listed ?? "") ?? "";
  if (usable.has(preferred)) return [preferred];
  const oldBits = toBits(old);
  const plausible = interfaces.flatMap(({ name, cidr }) => {
    const [host = "", length] = cidr.split("/");
    const address = toCanonicalIp(host) ?? "";
    const prefix = Number(length);
    return usable.has(address) && prefix < oldBits.length && !virtualInterface.test(name)
      ? { name, address, prefix }
      : [];
  });
  const best = [
    plausible.filter(({ address, prefix }) => oldBits.startsWith(toBits(address).slice(0, prefix))),
    plausible.filter(({ name }) => defaultInterfaces.includes(name)),
  ].find((group) => group.length > 0);
  return distinct((best ?? plausible).map(({ address }) => address));
}

function toBits(address: string): string {
  return [...(tryParseIpAddress(address) ?? [])].map((byte) => byte.toString(2).padStart(8, "0")).join("");
}
