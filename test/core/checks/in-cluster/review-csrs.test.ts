// The review of kubelet serving CSRs, including the requests of a compromised node.
import { describe, expect, it } from "vitest";
import { csrFindings, maxRejectedFindings } from "../../../../src/core/checks/in-cluster/csr-findings.ts";
import type { CsrFacts, PendingCsr } from "../../../../src/core/checks/in-cluster/facts.ts";
import { reviewKubeletCsrs } from "../../../../src/core/checks/in-cluster/review-csrs.ts";
import { encodeBasicConstraints, encodeSubjectAltNames } from "../../../../src/core/pki/extensions.ts";
import { encodePem, parsePem } from "../../../../src/core/pki/pem.ts";
import { now } from "../../../support/in-cluster-facts.ts";
import { type CsrOptions, makeCsr, makeNode, nodeSubject } from "../../../support/kubelet-csrs.ts";

const m1 = makeNode("m1", "10.0.0.1");
const w1 = makeNode("w1", "10.0.0.11", "2001:db8::11");
const w2 = makeNode("w2", "10.0.0.12", "2001:DB8:0::12", "w2.example.com");

function cluster(pending: readonly PendingCsr[], changes: Partial<CsrFacts> = {}): CsrFacts {
  return {
    pending,
    nodes: [m1, w1, w2],
    services: [
      { namespace: "default", name: "kubernetes", clusterIps: ["10.96.0.1"], externalHosts: [] },
      { namespace: "shop", name: "policy", clusterIps: ["10.96.0.7"], externalHosts: ["lb.example.com"] },
      { namespace: "edge", name: "ingress", clusterIps: [], externalHosts: ["10.0.0.50", "10.96.0.7"] },
    ],
    endpointHosts: ["api.example.com", "10.0.0.100", "[2001:db8::100]"],
    apiServerAddresses: ["10.0.0.1", "192.168.0.1"],
    apiServerHostnames: ["M1"],
    ...changes,
  };
}

function objectionTo(csr: PendingCsr, changes: Partial<CsrFacts> = {}) {
  return reviewKubeletCsrs(cluster([csr], changes))[0]!.objection;
}

describe("the review of a kubelet's CSR", () => {
  it("accepts the node's own names, in any spelling", () => {
    const names = ["W1.", "10.0.0.11", "::ffff:10.0.0.11", "2001:db8::11"];
    expect(reviewKubeletCsrs(cluster([makeCsr("w1", names)]))).toEqual([
      { name: "csr-w1", uid: "uid-csr-w1", createdAt: now - 3_600_000, node: "w1", names, objection: null },
    ]);
    const usages = ["key encipherment", "digital signature", "server auth"];
    expect(objectionTo(makeCsr("w1", ["w1"], { usages }))).toBeNull();
  });

  it.each<[string, CsrOptions]>([
    ["other-signer", { signerName: "kubernetes.io/kube-apiserver-client-kubelet" }],
    ["requester-not-node", { username: "alice" }],
    ["requester-not-node", { username: "system:node:" }],
    ["requester-not-node", { groups: ["system:authenticated"] }],
    ["subject-differs", { subject: nodeSubject("w2") }],
    ["subject-differs", { subject: nodeSubject("w1").slice(1) }],
    ["subject-differs", { subject: [...nodeSubject("w1"), { type: "O", value: "system:masters" }] }],
    ["subject-differs", { subject: [...nodeSubject("w1"), { type: "CN", value: "admin" }] }],
    ["usages-differ", { usages: ["digital signature", "server auth", "client auth"] }],
    ["usages-differ", { usages: ["digital signature", "key encipherment"] }],
    ["request-invalid", { extensions: [encodeBasicConstraints({ isCa: true })] }],
    ["request-invalid", { extensions: [encodeSubjectAltNames([{ kind: "dns", value: "kubernetes" }])] }],
    ["request-invalid", { request: Buffer.from("text") }],
    ["request-invalid", { request: encodePem("CERTIFICATE REQUEST", Uint8Array.of(0x30, 0)) }],
  ])("objects with %s to variation %#", (code, options) => {
    expect(objectionTo(makeCsr("w1", ["w1"], options))?.code).toBe(code);
  });

  it("rejects a wrong signature, and a second request in the PEM", () => {
    const csr = makeCsr("w1", ["w1"]);
    const der = Buffer.from(parsePem(csr.request).blocks[0]!.der);
    der.writeUInt8(der.readUInt8(der.length - 1) ^ 1, der.length - 1);
    const twice = Buffer.concat([csr.request, makeCsr("w1", ["kubernetes"]).request]);
    for (const request of [encodePem("CERTIFICATE REQUEST", der), twice])
      expect(objectionTo({ ...csr, request })).toEqual({ code: "request-invalid" });
  });

  it("rejects a request without names, and email addresses and URIs", () => {
    for (const names of [[], [{ kind: "email", value: "w1" }], [{ kind: "uri", value: "w1" }]] as const)
      expect(objectionTo(makeCsr("w1", names))).toEqual({ code: "request-invalid" });
  });

  it("rejects a name that the node does not report, and an unknown node", () => {
    expect(objectionTo(makeCsr("w1", ["w1", "10.0.0.99"]))).toEqual({
      code: "name-not-of-node",
      name: "10.0.0.99",
    });
    expect(objectionTo(makeCsr("w9", ["w9"]))).toEqual({ code: "node-unknown", node: "w9" });
  });

  it.each([
    ...["api.example.com", "API.Example.com.", "10.0.0.100", "::ffff:10.0.0.100", "2001:db8::100"].map(
      (name) => [name, "name-of-api"],
    ),
    ...["10.0.0.1", "192.168.0.1", "m1", "10.96.0.1"].map((name) => [name, "name-of-api"]),
    ...["kubernetes", "kubernetes.default", "Kubernetes.default.svc", "kubernetes.default.svc.k8s.corp"].map(
      (name) => [name, "name-of-api"],
    ),
    ...[
      "localhost",
      "api.localhost",
      "127.0.0.1",
      "127.9.9.9",
      "::1",
      "::ffff:127.0.0.1",
      "0.0.0.0",
      "::",
    ].map((name) => [name, "name-of-api"]),
    ...[
      "policy",
      "policy.shop",
      "policy.shop.svc.",
      "policy.shop.svc.cluster.local",
      "db-0.policy.shop.svc",
    ].map((name) => [name, "name-of-service"]),
    ...["10.96.0.7", "LB.example.com", "future.shop.svc"].map((name) => [name, "name-of-service"]),
    ...["w2", "W2.example.com.", "10.0.0.12", "::ffff:10.0.0.12", "2001:db8::12"].map((name) => [
      name,
      "name-of-other-node",
    ]),
    ...["*.example.com", "*.shop.svc", "api.example.com..", "kubernetes w1"].map((name) => [
      name,
      "request-invalid",
    ]),
  ])("rejects %j with %s although a worker reports it as its address", (name, code) => {
    const nodes = [m1, makeNode("w1", name), w2];
    expect(objectionTo(makeCsr("w1", ["w1", name]), { nodes })?.code).toBe(code);
  });

  it.each(["nodes", "services"] as const)("approves nothing if the %s cannot be listed", (resource) => {
    expect(objectionTo(makeCsr("w1", ["w1"]), { [resource]: null })).toEqual({
      code: "not-compared",
      resource,
    });
  });

  it("accepts only the newest valid request of each node", () => {
    const pending = [
      makeCsr("w1", ["w1"], { name: "new", createdAt: 2 }),
      makeCsr("w1", ["w1"], { name: "old", createdAt: 1 }),
      makeCsr("w1", ["w1"], { name: "forged", createdAt: 3, username: "alice" }),
      makeCsr("w2", ["w2"], { createdAt: 0 }),
    ];
    expect(reviewKubeletCsrs(cluster(pending)).map(({ objection }) => objection)).toEqual([
      null,
      { code: "superseded", by: "new" },
      { code: "requester-not-node", username: "alice" },
      null,
    ]);
  });
});

describe("the address of an API server", () => {
  const own = makeCsr("m1", ["m1", "10.0.0.1"]);

  it("is accepted for the node that its Lease names, even if it is the endpoint", () => {
    expect(objectionTo(own, { endpointHosts: ["10.0.0.1", "m1"] })).toBeNull();
  });

  it("is rejected without that Lease, even for the only node", () => {
    expect(objectionTo(own, { nodes: [m1], apiServerHostnames: [] })).toEqual({
      code: "name-of-api",
      name: "10.0.0.1",
    });
  });

  it.each(["10.0.0.100", "api.example.com", "10.96.0.1", "kubernetes.default.svc", "127.0.0.1"])(
    "does not entitle a control-plane node to %s",
    (name) => {
      expect(objectionTo(makeCsr("m1", [name]), { nodes: [makeNode("m1", name)] })).toEqual({
        code: "name-of-api",
        name,
      });
    },
  );
});

describe("a confirmed name", () => {
  /** Reviews a request of the node n1 for a name that it reports. */
  function review(
    name: string,
    confirmedNames: readonly string[],
    { isControlPlane = false, of = "n1" } = {},
  ) {
    const identities = new Map([[of, { confirmedNames, isControlPlane }]]);
    return (
      objectionTo(makeCsr("n1", [name]), { nodes: [m1, w2, makeNode("n1", name)], identities })?.code ?? null
    );
  }

  it.each(["10.0.0.50", "lb.example.com", "policy", "policy.shop"])(
    "may be shared with a Service: %s",
    (name) => {
      expect(review(name, [name.toUpperCase()])).toBeNull();
      expect(review(name, [], { isControlPlane: true })).toBe("name-of-service");
      expect(review(name, [name], { of: "w2" })).toBe("name-of-service");
    },
  );

  it("may be in the API server's certificate only for a control-plane node", () => {
    const name = "2001:db8::100";
    expect(review(name, [name], { isControlPlane: true })).toBeNull();
    expect(review(name, [name])).toBe("name-of-api");
    expect(review(name, [], { isControlPlane: true })).toBe("name-of-api");
  });

  it.each([
    ["10.96.0.7", "name-of-service"],
    ["policy.shop.svc", "name-of-service"],
    ["future.shop.svc.cluster.local", "name-of-service"],
    ["10.96.0.1", "name-of-api"],
    ["kubernetes", "name-of-api"],
    ["127.0.0.1", "name-of-api"],
    ["10.0.0.1", "name-of-other-node"],
    ["w2", "name-of-other-node"],
  ])("is still rejected if it is %s", (name, code) => {
    expect(review(name, [name], { isControlPlane: true })).toBe(code);
  });

  it("is accepted for a control-plane node whose Lease has only its short host name", () => {
    const name = "m1.example.com";
    const csr = makeCsr(name, [name, "10.0.0.1"]);
    const facts = { nodes: [makeNode(name, "10.0.0.1")], endpointHosts: [name] };
    const identities = new Map([[name, { confirmedNames: [name], isControlPlane: true }]]);
    expect(objectionTo(csr, facts)?.code).toBe("name-of-api");
    expect(objectionTo(csr, { ...facts, identities })).toBeNull();
  });
});

function summarize(pending: readonly PendingCsr[]) {
  return csrFindings(cluster(pending), now).map(({ code, severity, params }) => [code, severity, params]);
}

describe("the findings about CSRs", () => {
  it("ignore requests that are seconds old", () => {
    const createdAt = now - 30_000;
    expect(summarize([makeCsr("w1", ["w1"], { createdAt }), makeCsr("w2", ["m1"], { createdAt })])).toEqual(
      [],
    );
  });

  it("report all waiting nodes at once, counting from the first request that a kubelet has repeated", () => {
    const pending = [
      makeCsr("w2", ["w2"]),
      makeCsr("w1", ["w1"], { name: "old", createdAt: now - 7_200_000 }),
      makeCsr("w1", ["w1"], { createdAt: now - 1000 }),
    ];
    expect(summarize(pending)).toEqual([
      ["kubelet-csr-pending", "warning", { nodes: ["w1", "w2"], since: now - 7_200_000 }],
    ]);
  });

  it("report an impersonation once for each node, and only note a deleted node", () => {
    const pending = [
      makeCsr("w9", ["w9"]),
      makeCsr("w1", ["kubernetes"], { name: "old", createdAt: 0 }),
      makeCsr("w1", ["10.0.0.99", "kubernetes"]),
    ];
    expect(summarize(pending)).toMatchObject([
      ["kubelet-csr-rejected", "warning", { csr: "csr-w1", objection: { code: "name-of-api" }, others: 1 }],
      ["kubelet-csr-rejected", "info", { csr: "csr-w9", objection: { code: "node-unknown" }, others: 0 }],
    ]);
  });

  it("ignore a request for a node's former address", () => {
    const pending = [
      makeCsr("w1", ["10.0.0.99"], { name: "old", createdAt: 0 }),
      makeCsr("w1", ["10.0.0.11"]),
    ];
    expect(summarize(pending).map(([code]) => code)).toEqual(["kubelet-csr-pending"]);
  });

  it("are limited in number, and count the omitted requests", () => {
    const pending = Array.from({ length: maxRejectedFindings + 5 }, (_, n) =>
      makeCsr("w1", ["w1"], { name: `csr-${n}`, username: `user-${n}` }),
    );
    const findings = summarize(pending);
    expect(findings).toHaveLength(maxRejectedFindings);
    expect(findings.at(-1)).toMatchObject(["kubelet-csr-rejected", "warning", { others: 5 }]);
  });

  it("report a stuck client CSR separately", () => {
    const csr = makeCsr("w1", [], { signerName: "kubernetes.io/kube-apiserver-client-kubelet" });
    expect(summarize([csr])).toEqual([
      ["kubelet-client-csr-pending", "warning", { csr: "csr-w1", count: 1, since: csr.createdAt }],
    ]);
  });
});
