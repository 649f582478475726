// Which kubelet CSRs may be approved unattended, given a cluster file and the nodes' files.
import { expect, it } from "vitest";
import { readSnapshot } from "../../src/app/snapshot/read-snapshot.ts";
import { listConfirmedCsrs } from "../../src/core/checks/in-cluster/confirm-csrs.ts";
import { evaluateInCluster } from "../../src/core/checks/in-cluster/evaluate.ts";
import { collectIdentities } from "../../src/core/checks/in-cluster/node-identities.ts";
import { toInClusterScan } from "../../src/daemon/commands/scan-document.ts";
import { noCsrs } from "../../src/drivers/kubernetes/in-cluster/read-csrs.ts";
import { makeAuthority } from "../../src/lab/lab-issuer.ts";
import { inClusterToJson } from "../../src/report/json/in-cluster-json.ts";
import { day, today } from "../support/control-plane.ts";
import { makeFacts, now } from "../support/in-cluster-facts.ts";
import { makeCsr, makeNode } from "../support/kubelet-csrs.ts";
import { years } from "../support/machine-time.ts";
import { clusterSession } from "../support/sessions.ts";
import { alias, createNodes } from "./confirm-csrs-support.ts";

async function readNodes(...args: Parameters<typeof createNodes>) {
  const { root, worker } = await createNodes(...args);
  const target = clusterSession([
    { name: "m1", root },
    { name: "w1", root: worker, roles: ["worker"] },
  ]);
  const { facts } = await readSnapshot(target, { at: today });
  const [m1, w1] = target.cluster!.nodes;
  return { facts: facts!, m1: m1!, w1: { ...w1!, address: "192.0.2.21" } };
}

async function readNames(...args: Parameters<typeof createNodes>) {
  const { facts, m1, w1 } = await readNodes(...args);
  return collectIdentities(facts, [m1, w1]).get("w1")?.confirmedNames;
}

it("trusts neither a worker's API server manifest nor the CA of a worker that is listed without roles", async () => {
  const { facts, m1, w1 } = await readNodes({}, await makeAuthority("kubernetes", "ECDSA-P256", years));
  expect(Object.fromEntries(collectIdentities(facts, [m1, { ...w1, roles: m1.roles }]))).toMatchObject({
    m1: { isControlPlane: true },
    w1: { isControlPlane: false, confirmedNames: ["w1", "192.0.2.21"] },
  });
  expect(collectIdentities(facts, [{ ...m1, roles: ["worker"] }]).get("m1")?.isControlPlane).toBe(false);
});

it("trusts the cluster file, and only the node's own unexpired serving certificate from the cluster CA", async () => {
  const listed = ["w1", "192.0.2.21"];
  expect(await readNames()).toEqual([...listed, alias]);
  expect(await readNames({ commonName: "system:node:w2" })).toEqual(listed);
  expect(await readNames({ notAfter: today - day })).toEqual(listed);
  expect(await readNames({ usages: ["clientAuth"] })).toEqual(listed);
  expect(await readNames({}, await makeAuthority("kubernetes", "ECDSA-P256", years))).toEqual(listed);
});

it("selects recent CSRs with confirmed names, and reports the others", () => {
  const fresh = { createdAt: now };
  const csrs = {
    ...noCsrs,
    pending: [
      makeCsr("good", ["good", "2001:db8::1"], { createdAt: now - 600_000 }),
      makeCsr("claims", ["claims", "192.0.2.9"], fresh),
      makeCsr("evil", ["good"], fresh),
      makeCsr("evil", ["kubernetes"], { ...fresh, name: "api" }),
      makeCsr("old", ["old"]),
    ],
    nodes: [
      makeNode("good", "2001:db8::1"),
      makeNode("claims", "192.0.2.9"),
      makeNode("evil"),
      makeNode("old"),
    ],
    isAutomatic: true as const,
    identities: new Map(
      Object.entries({
        good: ["good", "2001:DB8:0::1"],
        claims: ["claims"],
        evil: ["good", "kubernetes"],
        old: ["old", "192.0.2.9"],
      }).map(([node, confirmedNames]) => [node, { confirmedNames, isControlPlane: false }]),
    ),
  };
  expect(listConfirmedCsrs(csrs, now)).toMatchObject([{ node: "good" }]);
  const result = evaluateInCluster(makeFacts({ csrs }), { withinMs: day });
  expect(toInClusterScan(inClusterToJson(result), result.findings)).toMatchObject({
    confirmedCsrs: 1,
    findings: [
      { code: "kubelet-csr-rejected", params: { objection: { code: "name-of-api" } } },
      { code: "kubelet-csr-rejected", params: { objection: { code: "name-of-other-node" } } },
      { code: "kubelet-csr-unconfirmed", params: { node: "claims", names: ["192.0.2.9"] } },
      { code: "kubelet-csr-pending", params: { nodes: ["old"] } },
    ],
  });
});
