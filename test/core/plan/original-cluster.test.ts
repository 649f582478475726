// What an address change probes to find the originals of cloned machines, and how it evaluates the results.
import { beforeAll, describe, expect, it } from "vitest";
import { hostPort } from "../../../src/core/model/cluster/live.ts";
import type { AddressProbe } from "../../../src/core/model/cluster/moved-node.ts";
import { bad, unknown } from "../../../src/core/model/observation.ts";
import { foreignText, makeReason } from "../../../src/core/model/reason.ts";
import type { NodeEndpoint } from "../../../src/core/plan/common/planned-endpoints.ts";
import type { ReconfigurationInput } from "../../../src/core/plan/reconfigure/input.ts";
import {
  isFromCluster,
  identifyServer,
  listOldListeners,
  listUsedEndpoints,
} from "../../../src/core/plan/reconfigure/original-cluster.ts";
import { all, move, readCluster } from "../../support/reconfiguration-input.ts";

let input: ReconfigurationInput;
beforeAll(async () => {
  input = await readCluster({ left: ["m2"], both: ["m3"] });
});

const moves = ["m2", "m3"].map((node) => ({ node, ...move(node), hasLeft: false }));
const format = ({ node, endpoint }: NodeEndpoint): string => `${node} ${hostPort(endpoint)}`;

function serve(slot: string): Extract<AddressProbe, { state: "served" }> {
  const certificate = input.facts.slots.get(slot)?.certificate;
  if (certificate?.state !== "present") throw new TypeError(slot);
  return { state: "served", der: certificate.value.leaf.der };
}

describe("the search for originals", () => {
  it("probes etcd's ports from every member, at the addresses that are not held now", () => {
    expect(listOldListeners(input.nodes, moves).map(format)).toEqual(
      all.flatMap((node) => [`${node} 192.0.2.12:2379`, `${node} 192.0.2.12:2380`]),
    );
  });

  it("probes the API server's port if etcd is external", () => {
    const { live, ...m2 } = input.nodes[1]!;
    const processes = live.inventory.processes.filter(({ consumer }) => consumer !== "etcd");
    const node = { ...m2, live: { ...live, inventory: { ...live.inventory, processes } } };
    expect(listOldListeners([node], moves).map(format)).toEqual(["m2 192.0.2.12:6443"]);
  });

  it("probes the endpoint that the kubelet uses after the change", () => {
    const endpoint = { from: "lb.example.internal:6443", to: "copy:6443" };
    expect(listUsedEndpoints(input.facts, input.nodes[1]!, { moves, endpoint: null }).map(format)).toEqual([
      `m2 ${endpoint.from}`,
    ]);
    expect(listUsedEndpoints(input.facts, input.nodes[1]!, { moves, endpoint }).map(format)).toEqual([
      `m2 ${endpoint.to}`,
    ]);
  });

  it("recognizes a certificate by its signature, because all kubeadm clusters name their CAs alike", () => {
    const peer = serve("m2/etcd-peer");
    expect(isFromCluster(input.facts, peer)).toBe(true);
    expect(
      isFromCluster(input.facts, { ...peer, der: peer.der.with(peer.der.length - 1, peer.der.at(-1)! ^ 1) }),
    ).toBe(false);
  });

  const reason = foreignText("cause");
  const denied = unknown(reason);
  const silent = { ...denied, isSilent: true } as const;
  const rejecting = unknown(makeReason("no-client-accepted", { request: "/readyz", status: 401 }));
  const results = { ready: null, rejecting, unready: bad(reason), denied, silent };

  it.each([
    ["ready", "m1", "ready", { state: "own" }],
    ["unready", "m1", "unready", { state: "own" }],
    ["denied", "m1", "ready", { state: "own" }],
    ["ready", "m1", "unready", { state: "other" }],
    ["ready", "m1", "silent", { state: "other" }],
    ["ready", "m2", "ready", { state: "other" }],
    ["ready", "m1", "denied", denied],
    ["denied", "m1", "unready", denied],
    ["silent", "m1", "unready", silent],
    ["denied", "m1", "denied", denied],
    ["silent", "m1", "silent", { state: "own" }],
    ["rejecting", "m1", "rejecting", { state: "own" }],
  ] as const)(
    "evaluates a %s endpoint with the certificate of m1, if %s is %s",
    (seen, node, own, expected) => {
      expect(
        identifyServer({ probe: serve("m1/apiserver"), readiness: results[seen] }, [
          { probe: serve(`${node}/apiserver`), readiness: results[own] },
        ]),
      ).toEqual(expected);
    },
  );
});
