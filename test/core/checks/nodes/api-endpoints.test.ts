import { describe, expect, it } from "vitest";
import { classifyEndpoints, type EndpointNode } from "../../../../src/core/checks/nodes/api-endpoints.ts";
import { tryParseEndpoint } from "../../../../src/core/formats/hosts.ts";
import { parseVrrpInstances } from "../../../../src/core/formats/keepalived.ts";
import type { VipPod } from "../../../../src/core/model/cluster/live.ts";

const vip = "192.0.2.10";
const at = (text: string) => tryParseEndpoint(text)!;
const runBy = { consumer: "agent", manifest: "/agent.yaml" };
const kubeVip = {
  kind: "kube-vip",
  runBy,
  endpoint: at(vip),
  lease: { namespace: "a", name: "b" },
} as const;
const keepalivedPod: VipPod = { kind: "keepalived", runBy };
const vrrp = { addresses: [vip], preempts: true, advertSeconds: 1, unit: "keepalived.service" };

type Change = (node: EndpointNode) => Partial<EndpointNode>;

/** Classifies the endpoint of two control-plane nodes and a worker. */
function classify(server: string, change: Change): readonly string[] {
  const nodes = ["m1", "m2", "w1"].map((node, index): EndpointNode => ({
    node,
    hostName: node,
    sshHost: node,
    held: [`192.0.2.${index + 1}`],
    resolved: new Map(),
    vrrp: [],
    pods: [],
    uses: [at(server)],
    backend: node === "w1" ? undefined : { node, endpoint: at("127.0.0.1"), health: { form: "none" } },
  }));
  return classifyEndpoints(nodes.map((node) => ({ ...node, ...change(node) }))).map((one) =>
    one.kind === "fixed" ? `${one.because} on ${one.nodes.join()}` : `${one.kind} for ${one.clients.join()}`,
  );
}

const unchanged: Change = () => ({});
const onM1 =
  (change: Partial<EndpointNode>): Change =>
  ({ node }) =>
    node === "m1" ? change : {};
const resolvesTo = (...addresses: readonly string[]) => ({ resolved: new Map([["api", addresses]]) });
const bindsOwnAddress: Change = ({ backend, held }) => ({
  backend: backend && { ...backend, endpoint: at(held[0]!) },
});

describe("classifyEndpoints", () => {
  it.each<[string, string, Change, string]>([
    ["an external load balancer", vip, unchanged, "load-balancer for m1,m2"],
    ["a node's address", "192.0.2.1", unchanged, "node-address on m1"],
    ["a name of one node", "api", () => resolvesTo("192.0.2.2"), "node-address on m2"],
    [
      "a name of all API servers",
      "api",
      () => resolvesTo("192.0.2.1", "192.0.2.2"),
      "load-balancer for m1,m2",
    ],
    ["a name that does not resolve", "api", unchanged, "unknown for m1,m2"],
    ["a node whose addresses are unknown", vip, onM1({ held: [] }), "unknown for m1,m2"],
    ["Kubespray's nginx", "localhost", unchanged, "local-proxy for w1"],
    ["kubeasz's nginx", "127.0.0.1", bindsOwnAddress, "local-proxy for m1,m2"],
    [
      "sealos's IPVS",
      "api",
      ({ backend, held }) => resolvesTo(backend ? held[0]! : vip),
      "load-balancer for w1",
    ],
    ["kube-vip", vip, () => ({ pods: [kubeVip] }), "kube-vip for m1,m2"],
    ["kube-vip with a name", "api", () => ({ pods: [kubeVip], ...resolvesTo(vip) }), "kube-vip for m1,m2"],
    ["kube-vip on one node", vip, onM1({ pods: [kubeVip] }), "no-standby on m1"],
    ["kube-vip with BGP", vip, () => ({ pods: [{ ...kubeVip, lease: null }] }), "routed on m1,m2"],
    ["an address that another program holds", vip, onM1({ held: [vip] }), "node-address on m1"],
    ["keepalived", vip, () => ({ vrrp: [vrrp] }), "keepalived for m1,m2"],
    [
      "a virtual IP that Perennial logs in to",
      vip,
      ({ node }) => ({ vrrp: [vrrp], sshHost: node === "m2" ? vip : node }),
      "used-for-ssh on m2",
    ],
    ["keepalived on one node", vip, onM1({ vrrp: [vrrp] }), "no-standby on m1"],
    ["keepalived for another address", "192.0.2.1", () => ({ vrrp: [vrrp] }), "node-address on m1"],
    [
      "keepalived with HAProxy",
      `${vip}:8443`,
      () => ({ vrrp: [vrrp], held: [vip] }),
      "load-balancer for m1,m2",
    ],
    [
      "keepalived in a pod that preempts",
      vip,
      () => ({ vrrp: [{ ...vrrp, unit: null }], pods: [keepalivedPod] }),
      "keepalived-uncontrolled on m1,m2",
    ],
    [
      "keepalived in a pod with nopreempt",
      vip,
      () => ({ vrrp: [{ ...vrrp, unit: null, preempts: false }], pods: [keepalivedPod] }),
      "keepalived for m1,m2",
    ],
  ])("recognizes %s", (_, server, change, expected) => {
    expect(classify(server, change)).toEqual([expected]);
  });
});

it("reads only the virtual addresses of each VRRP instance", () => {
  const text = `
    vrrp_instance api {
      state MASTER
      nopreempt
      advert_int 0.5
      unicast_peer { 192.0.2.2 }
      virtual_ipaddress
      {
        192.0.2.10/24 brd 192.0.2.255 dev eth0
        ! 192.0.2.11
      }
      virtual_ipaddress_excluded { 2001:DB8::0:10/64 }
    }
    # vrrp_instance old {
    vrrp_instance ingress {
      nopreempt
      virtual_ipaddress { 192.0.2.80 }
    }`;
  expect(parseVrrpInstances(text)).toEqual([
    { addresses: [vip, "2001:db8::10"], preempts: true, advertSeconds: 0.5 },
    { addresses: ["192.0.2.80"], preempts: false, advertSeconds: 1 },
  ]);
});
