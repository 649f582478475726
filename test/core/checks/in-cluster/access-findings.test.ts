// The findings about a kubeconfig and its API server say which certificate is due, and why the API cannot be queried.
import { describe, expect, it } from "vitest";
import { accessFindings, accessRows } from "../../../../src/core/checks/in-cluster/access-findings.ts";
import type { ConnectionFacts, InClusterFacts } from "../../../../src/core/checks/in-cluster/facts.ts";
import { foreignText, makeReason } from "../../../../src/core/model/reason.ts";
import { day, makeCa, makeFacts, makeLeaf, now, type Pair } from "../../../support/in-cluster-facts.ts";

const ca = makeCa({ name: "kubernetes" });

function serving(period: { from?: number; to?: number }, issuer: Pair = ca): Pick<ConnectionFacts, "served"> {
  return {
    served: { state: "served", chain: [makeLeaf(issuer, { ...period, names: ["api"] }).certificate] },
  };
}

function client(to: number): Pick<ConnectionFacts, "clientChain"> {
  return { clientChain: [makeLeaf(ca, { to }).certificate] };
}

function connected(changes: Partial<ConnectionFacts>, clusterCa = [ca.certificate]): InClusterFacts {
  const connection = {
    path: "/config",
    context: "admin",
    server: "https://api:6443",
    serverName: "api",
    authorities: [ca.certificate],
    failure: null,
    ...client(300),
    ...serving({}),
    ...changes,
  };
  return makeFacts({ connection, clusterCa });
}

function findingsIn(facts: InClusterFacts) {
  return accessFindings(facts, { withinMs: 30 * day });
}

describe("a working connection", () => {
  const dueCa = makeCa({ name: "kubernetes", to: 5, key: ca.key }).certificate;

  it.each([
    ["nothing is due", connected({}), []],
    ["the client certificate is due", connected(client(5)), ["client"]],
    ["the server's certificate is due", connected(serving({ to: 5 })), ["server"]],
    ["a platform rotates a 30-day certificate", connected(serving({ from: -14, to: 16 })), []],
    ["that rotation has stopped", connected(serving({ from: -25, to: 5 })), ["server"]],
    [
      "the cluster CA is due, and the kubeconfig has the same",
      connected({ authorities: [dueCa] }, [dueCa]),
      ["cluster-ca"],
    ],
    [
      "the kubeconfig has the CA from before its renewal",
      connected({ authorities: [dueCa] }),
      ["kubeconfig-ca"],
    ],
    [
      "the bundles have the old and the new CA",
      connected({ authorities: [dueCa, ca.certificate] }, [dueCa, ca.certificate]),
      [],
    ],
    [
      "a new CA is trusted but not yet used",
      connected({ authorities: [makeCa().certificate, dueCa] }),
      ["kubeconfig-ca"],
    ],
  ])("warns and alerts correctly if %s", (_, facts, roles) => {
    expect(findingsIn(facts)).toMatchObject(
      roles.map((role) => ({ code: "access-certificate-expiring", severity: "warning", params: { role } })),
    );
    expect(
      accessRows(facts).filter(({ alarm, notAfter }) => alarm && notAfter < now + 30 * day),
    ).toHaveLength(roles.length);
  });

  it("reports an expired server certificate that the kubeconfig does not verify", () => {
    expect(findingsIn(connected({ authorities: [], ...serving({ to: -1 }) }))).toMatchObject([
      { code: "access-certificate-expired", severity: "critical", params: { role: "server" } },
    ]);
  });
});

it.each<[Partial<ConnectionFacts>, object]>([
  [{ served: { state: "failed", reason: foreignText("refused") } }, { code: "unreachable" }],
  [client(-1), { code: "expired", role: "client" }],
  [serving({ to: -1 }), { code: "expired", role: "server" }],
  [serving({ from: 1, to: 60 }), { code: "not-yet-valid", role: "server" }],
  [serving({}, makeCa({ name: "other" })), { code: "untrusted", issuer: "CN=other" }],
  [{ serverName: "lb" }, { code: "wrong-name", expected: "lb" }],
  [{ isUnauthorized: true }, { code: "unauthorized" }],
  [
    { ...client(-1), isUnauthorized: true },
    { code: "expired", role: "client" },
  ],
  [{}, { code: "request-failed" }],
])("explains a failed query in one finding (%#)", (changes, failure) => {
  expect(findingsIn(connected({ ...changes, failure: foreignText("failed") }, []))).toMatchObject([
    { code: "api-inaccessible", severity: "critical", params: { failure } },
  ]);
});

it("notes missing permissions, and warns about other failures to read", () => {
  const unchecked = [
    { what: "secrets", reason: foreignText("cannot list"), isForbidden: true },
    { what: "pods/portforward/shop", reason: foreignText("cannot create"), isForbidden: true },
    { what: "configmaps", reason: makeReason("timed-out"), isRequired: true },
  ] as const;
  expect(findingsIn(makeFacts({ unchecked }))).toMatchObject([
    { severity: "info", params: { items: ["secrets", "pods/portforward/shop"] } },
    { severity: "warning", params: { items: ["configmaps"] } },
  ]);
});
