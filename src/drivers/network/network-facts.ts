// Reads the addresses and interfaces of a node. On the local machine this uses no shell, to keep `check` fast.
import { existsSync, statSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { toCanonicalIp } from "../../core/formats/hosts.ts";
import type { NetworkFacts } from "../../core/model/cluster/moved-node.ts";
import { distinct } from "../../core/model/distinct.ts";
import { readOrEmpty } from "../system/processes.ts";

const kubeletPaths = ["/usr/bin/kubelet", "/usr/local/bin/kubelet", "/opt/bin/kubelet"];

/** Prints the input of {@link parseNetwork}. */
export const networkScript = `(
PATH=$PATH:/usr/sbin:/sbin
awk '/32 host LOCAL/ && !seen[last]++ { print last, $1, $2, $3 } { last = $2 } $8 == "00000000"' /proc/net/fib_trie /proc/net/route
cat /proc/net/if_inet6
ip -o addr | awk '$2 != "kube-ipvs0" { print "interface", $2, $4 }'
for path in ${kubeletPaths.join(" ")}; do [ ! -e $path ] || echo kubelet; done
) 2>/dev/null`;

/** Parses fib_trie, if_inet6 and route of /proc/net. Returns null if not even the IPv4 loopback address could be read. */
export function parseNetwork(text: string): NetworkFacts | null {
  const findAll = (pattern: RegExp): readonly string[] => text.match(pattern) ?? [];
  const ipv4 = findAll(/[\d.]+(?=\s+\/32 host LOCAL)/g);
  if (ipv4.length === 0) return null;
  const ipv6 = findAll(/^[\da-f]{32}/gm).flatMap(
    (hex) => toCanonicalIp(hex.replaceAll(/.{4}(?!$)/g, "$&:")) ?? [],
  );
  return {
    held: distinct([...ipv4, ...ipv6]),
    interfaces: [...text.matchAll(/^interface (\S+) (\S+)$/gm)].map(([, name = "", cidr = ""]) => ({
      name,
      cidr,
    })),
    defaultInterfaces: findAll(/^\S+(?=(?:\t\S+){6}\t0{8}\t)/gm),
    hasKubelet: /^kubelet$/m.test(text),
  };
}

/** Returns null if this process has another network namespace than process 1, or if a sandbox hides the network. */
export function readLocalNetwork(): NetworkFacts | null {
  try {
    // These inodes differ between namespaces. Unlike /proc/1/ns, they are visible without privileges.
    if (statSync("/proc/1/net/route").ino !== statSync("/proc/net/route").ino) return null;
    const network = parseNetwork(
      ["fib_trie", "if_inet6", "route"].map((name) => readOrEmpty(`/proc/net/${name}`)).join("\n"),
    );
    const interfaces = Object.entries(networkInterfaces()).flatMap(([name, addresses = []]) =>
      addresses.flatMap(({ cidr }) => (cidr === null ? [] : { name, cidr })),
    );
    return network && { ...network, interfaces, hasKubelet: kubeletPaths.some((path) => existsSync(path)) };
  } catch {
    return null;
  }
}
