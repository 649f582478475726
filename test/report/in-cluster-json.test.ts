// The JSON output of a check inside the cluster stays bounded, whatever its tenants store.
import { expect, it } from "vitest";
import { evaluateInCluster } from "../../src/core/checks/in-cluster/evaluate.ts";
import type { StoredObject } from "../../src/core/checks/in-cluster/facts.ts";
import { formatObjectName } from "../../src/core/model/cluster/api-object.ts";
import { toInClusterScan } from "../../src/daemon/commands/scan-document.ts";
import { inClusterToJson, maxJsonCertificates } from "../../src/report/json/in-cluster-json.ts";
import { maxInClusterRows } from "../../src/report/metrics/in-cluster-metrics.ts";
import { day, makeCa, makeFacts, makeLeaf, makeSecret, type Pair } from "../support/in-cluster-facts.ts";

const ca = makeCa();

function store(namespace: string, name: string, { certificate, key }: Pair): StoredObject {
  return makeSecret(name, { "tls.crt": [certificate], "tls.key": [key] }, { namespace });
}

function toJson(used: readonly StoredObject[], unused: readonly StoredObject[] = []) {
  const pods = Array.from({ length: 30 }, (_, index) => `pod/shop/web-${index}`);
  const users = new Map(used.map(({ metadata }) => [formatObjectName(metadata.ref), pods]));
  return inClusterToJson(
    evaluateInCluster(makeFacts({ stored: [...unused, ...used], users }), { withinMs: day }),
  );
}

it("lists a bundle that is copied to many namespaces once", () => {
  const roots = Array.from({ length: 10 }, (_, index) => makeCa({ name: `root-${index}` }).certificate);
  const copies = Array.from({ length: 450 }, (_, index) =>
    makeSecret("trust", { "ca.crt": roots }, { namespace: `n${index}` }),
  );
  const { certificates, omitted } = toJson([store("shop", "web", makeLeaf(ca))], copies);
  expect(certificates.map(({ alarm }) => alarm)).toEqual([true, ...roots.map(() => false)]);
  expect(omitted).toEqual({ certificates: 4490 });
});

it("keeps the alarm of another namespace when a tenant has too many, also in the daemon", () => {
  const expired = makeLeaf(ca, { to: -1 });
  const flood = Array.from({ length: maxJsonCertificates + 9 }, (_, index) =>
    store("tenant", `s${index}`, expired),
  );
  const json = toJson([...flood, store("shop", "web", makeLeaf(ca, { to: 5 }))]);
  const scan = toInClusterScan(json, []);
  expect(json.certificates).toHaveLength(maxJsonCertificates);
  expect([json, scan].map(({ omitted }) => omitted.certificates)).toEqual([
    10,
    maxJsonCertificates + 10 - maxInClusterRows,
  ]);
  for (const { certificates } of [json, scan])
    expect(
      certificates.filter(
        ({ location }) => location.kind === "object" && location.object.namespace === "shop",
      ),
    ).toHaveLength(1);
});

it("bounds the names and the users in a row", () => {
  const { certificates } = toJson([store("shop", "web", makeCa({ name: "x".repeat(20_000) }))]);
  expect(certificates).toHaveLength(1);
  expect(certificates[0]?.users).toHaveLength(10);
  expect(JSON.stringify(certificates).length).toBeLessThan(2000);
});
