// Implements `NodeAddresses` with iproute2 and iptables.
import { toCanonicalIp } from "../../core/formats/hosts.ts";
import { parseVrrpInstances } from "../../core/formats/keepalived.ts";
import type { EndpointFacts } from "../../core/model/cluster/api-endpoint.ts";
import { urlHost } from "../../core/model/cluster/live.ts";
import { distinct } from "../../core/model/distinct.ts";
import { AppError } from "../../core/model/errors.ts";
import { makeReason } from "../../core/model/reason.ts";
import { endpointFacts } from "../../core/shell/shell.gen.ts";
import type { NodeAddresses } from "../../engine/ports/endpoints.ts";
import type { Host } from "../system/host.ts";
import { minifyShell, quote } from "../system/quote.ts";

/** The addresses on these two interfaces belong to a load balancer, and are on every node. */
const listHeld = `ip -o addr | awk '$2 != "lo" && $2 != "kube-ipvs0" { sub("/.*", "", $4); print "held", $4 }'`;

const firewalls = ["iptables -w", "ip6tables -w"];

export function openNodeAddresses(host: Host): NodeAddresses {
  const execute = async (...lines: readonly string[]): Promise<string> => {
    const { stdout } = await host.sh(["PATH=$PATH:/usr/sbin:/sbin", ...lines].join("\n"), {
      label: "api-endpoint",
    });
    return Buffer.from(stdout).toString();
  };
  return {
    readFacts: async (names) =>
      parseEndpointFacts(
        await execute(`set -- ${names.map(quote).join(" ")}`, listHeld, minifyShell(endpointFacts)),
      ),
    async holds(address) {
      const { held } = parseEndpointFacts(await execute(listHeld));
      if (held.length > 0) return held.includes(address);
      throw new AppError("command-failed", { command: "ip addr", reason: makeReason("no-answer") });
    },
    async retain(address, seconds) {
      // Linux adds a route for an IPv6 address, and keeps it when the address is gone. It would hide the next holder from this node.
      const route = address.includes(":") ? " noprefixroute" : "";
      const options = `${toPrefix(address)} dev lo valid_lft ${Math.ceil(seconds)} preferred_lft 0${route}`;
      await execute(
        `if ${isRetained(address)}; then ip addr change ${options}; else ip addr add ${options}; fi`,
      );
    },
    async release(address, port) {
      const filter = `src ${urlHost(address)} and ( sport = :${port} or dport = :${port} )`;
      const reset = `${listHeld} | grep -qxF ${quote(`held ${address}`)} || ss -tnK ${quote(filter)} >/dev/null`;
      // A reset reaches a remote client only while the node has the address. Local clients reconnect to it until it is gone.
      await execute(reset, `! ${isRetained(address)} || ip addr del ${toPrefix(address)} dev lo`, reset);
    },
    async closePort(port, { fromSeconds, untilSeconds }) {
      const period = `-m time --datestart ${toNodeTime(fromSeconds)} --datestop ${toNodeTime(untilSeconds)}`;
      const match = `! -i lo -p tcp --syn --dport ${quote(String(port))} ${period} -m comment --comment ${toComment(port)}`;
      await execute(
        ...firewalls.map((firewall) => `${firewall} -I INPUT ${match} -j REJECT --reject-with tcp-reset`),
      );
    },
    async openPort(port) {
      await execute(
        ...firewalls.map(
          (firewall) =>
            `${firewall} -S INPUT | grep -wF ${toComment(port)} | while read -r _ rule; do ${firewall} -D $rule; done`,
        ),
      );
    },
  };
}

function toComment(port: number): string {
  return quote(`perennial-starting-${port}`);
}

/** Returns a shell word for a time on the node's own clock. */
function toNodeTime(inSeconds: number): string {
  return `"$(date -u -d "@$(($(date +%s) + ${Math.ceil(inSeconds)}))" +%Y-%m-%dT%H:%M:%S)"`;
}

function toPrefix(address: string): string {
  return quote(`${address}/${address.includes(":") ? 128 : 32}`);
}

/** A permanent address on the loopback interface is the operator's, for direct routing. */
function isRetained(address: string): string {
  return `ip -o addr show dev lo to ${toPrefix(address)} | grep -q 'valid_lft [0-9]'`;
}

function parseEndpointFacts(output: string): EndpointFacts {
  const [general = "", ...keepaliveds] = output.split(/^keepalived /m);
  const values = (prefix: string): readonly string[] =>
    general
      .split("\n")
      .flatMap((line) => (line.startsWith(`${prefix} `) ? line.slice(prefix.length + 1) : []));
  const addresses = (prefix: string): readonly string[] =>
    distinct(values(prefix).flatMap((text) => toCanonicalIp(text) ?? [])).toSorted();
  const names = distinct(values("resolved").map((line) => line.replace(/ .*/, "")));
  return {
    hostName: values("hostname")[0] ?? "",
    held: addresses("held"),
    resolved: new Map(names.map((name) => [name, addresses(`resolved ${name}`)])),
    vrrp: distinct(keepaliveds).flatMap((text) =>
      parseVrrpInstances(text.replaceAll(/^config /gm, "")).map((instance) => ({
        ...instance,
        unit: /^\S+/.exec(text)?.[0] ?? null,
      })),
    ),
  };
}
