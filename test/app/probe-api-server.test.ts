// The probe that detects a down API server, against local listeners. test/e2e/single-node.test.ts runs it on a real
// cluster.
import { afterEach, describe, expect, it } from "vitest";
import { checkResult, withNextStep } from "../../src/app/queries/check/check-result.ts";
import { probeApiServer } from "../../src/app/snapshot/probes/probe-api-server.ts";
import { withSnapshot } from "../../src/app/snapshot/read-snapshot.ts";
import type { NodeKnowledge } from "../../src/core/checks/diagnose/knowledge.ts";
import { diagnoseApiOutage } from "../../src/core/checks/diagnose/outage-draft.ts";
import { type ApiProbes, describeOutage, mayExplainOutage } from "../../src/core/checks/nodes/api-outage.ts";
import type { ApiOutage } from "../../src/core/model/checks/outage.ts";
import type { ServedFacts } from "../../src/core/model/cluster/live.ts";
import { foreignText } from "../../src/core/model/reason.ts";
import { makeAuthority } from "../../src/lab/lab-issuer.ts";
import { checkToJson } from "../../src/report/json/check-json.ts";
import { renderCheck } from "../../src/report/text/checks/check-text.ts";
import {
  certificateIn,
  controlPlane,
  day,
  factsOf,
  findingsOf,
  pki,
  servedWith,
  today,
} from "../support/control-plane.ts";
import { setDeadlines } from "../support/deadlines.ts";
import { valid, years } from "../support/machine-time.ts";
import { issuePem, k3sTls, treeOf } from "../support/owned-node.ts";
import { nodeSession } from "../support/sessions.ts";
import { closeServers, https, servingPair, silent } from "../support/tls-server.ts";

afterEach(closeServers);

async function probeK3s(port: number) {
  const [certificate, key] = (await issuePem()).map((pem) => Buffer.from(pem).toString("base64"));
  const root = treeOf({
    [`${k3sTls}/.keep`]: "",
    "etc/rancher/k3s/k3s.yaml": JSON.stringify({
      apiVersion: "v1",
      kind: "Config",
      "current-context": "default",
      clusters: [{ name: "default", cluster: { server: `https://127.0.0.1:${port}` } }],
      contexts: [{ name: "default", context: { cluster: "default", user: "default" } }],
      users: [{ name: "default", user: { "client-certificate-data": certificate, "client-key-data": key } }],
    }),
  });
  return withSnapshot(nodeSession(root), { at: today }, ({ nodes }) => probeApiServer(nodes[0]!));
}

async function listen(validity = valid): Promise<number> {
  const pair = await servingPair(await makeAuthority("ca", "ECDSA-P256", years), validity);
  return (await https(pair, () => {})).port;
}

describe("the API server of k3s", () => {
  it("is healthy while it presents a valid certificate, and down once it stops", async () => {
    const port = await listen();
    expect(await probeK3s(port)).toBeNull();
    await closeServers();
    expect(await probeK3s(port)).toEqual({
      node: "m1",
      endpoint: `127.0.0.1:${port}`,
      state: "down",
      failing: "k3s",
      mayUseOldCertificate: false,
    });
  });

  it("has unknown health if it does not respond in time", async () => {
    setDeadlines({ probe: 200 });
    const outage = await probeK3s((await silent()).port);
    expect(outage).toMatchObject({ state: "unknown" });
    expect(diagnoseApiOutage({ outage } as NodeKnowledge)).toMatchObject([{ certainty: "possible" }]);
  });

  it("is reported if it presents an expired certificate that is in no file", async () => {
    const port = await listen({ notBefore: today - 9 * day, notAfter: today - day });
    expect(await probeK3s(port)).toMatchObject({ state: "expired", mayUseOldCertificate: true });
  });
});

describe("an outage on a kubeadm node", () => {
  const unreachable: ServedFacts = { state: "bad", reason: foreignText("ECONNREFUSED") };

  it("names the process that fails first, and rules out certificates only if no process can hold old ones", async () => {
    const root = await controlPlane();
    const facts = await factsOf(root);
    const served = servedWith(certificateIn(pki(root, "apiserver.crt")));
    const endpoint = { scheme: "https", host: "192.0.2.11", port: 6443, serverName: null } as const;
    const classify = (probes: Partial<ApiProbes>) => {
      const usual = {
        endpoint,
        served: unreachable,
        health: unreachable,
        etcd: served,
        isKubeletDown: false,
        startedAt: null,
      };
      const { state, failing, mayUseOldCertificate } = describeOutage(facts, { ...usual, ...probes });
      return [state, failing, mayUseOldCertificate];
    };
    expect(classify({})).toEqual(["down", "kube-apiserver", false]);
    expect(classify({ etcd: unreachable, isKubeletDown: true })).toEqual(["down", "kubelet", false]);
    expect(classify({ served, etcd: unreachable, startedAt: Date.now() + 1000 })).toEqual([
      "unready",
      "etcd",
      false,
    ]);
    expect(classify({ served, startedAt: today - 100 * day })).toEqual(["unready", "kube-apiserver", true]);

    const slow = { state: "unknown", reason: foreignText("ETIMEDOUT"), isSilent: true } as const;
    expect(classify({ served, health: slow })).toEqual(["unknown", "kube-apiserver", false]);
    expect(classify({ served: slow, health: slow, etcd: slow })).toEqual(["unknown", "etcd", false]);
    expect(classify({ served: slow, health: slow, etcd: unreachable })).toEqual(["down", "etcd", false]);
  });

  it("decides the next step, also while certificates are due", async () => {
    const root = await controlPlane();
    const facts = await factsOf(root);
    const withinMs = 3650 * day;
    const due = checkResult(facts, { withinMs, root });
    const down: ApiOutage = {
      node: "m1",
      endpoint: "192.0.2.11:6443",
      state: "down",
      failing: "etcd",
      mayUseOldCertificate: false,
    };
    const stale = { ...down, mayUseOldCertificate: true };
    const decide = async (outage?: ApiOutage, isVerified = false) =>
      (await withNextStep(due, { target: null, facts, withinMs, outage, isVerified })).next?.code;

    expect(await decide()).toBe("renew");
    expect([await decide(down), await decide(down, true)]).toEqual(["diagnose", "diagnose"]);
    // `verify` never advises itself.
    expect([await decide(stale), await decide(stale, true)]).toEqual(["verify", "renew"]);

    const healthy = checkResult(facts, { withinMs: 0, root });
    const result = await withNextStep(healthy, { target: null, facts, withinMs: 0, outage: down });
    const text = renderCheck(result, { lang: "en", wide: false, color: false, targetArgs: [] });
    expect(text).toMatch(/192\.0\.2\.11:6443.*\n.*perennial diagnose\n$/);
    expect(checkToJson(result, { version: "" })).toMatchObject({
      apiOutage: down,
      nextStep: { code: "diagnose" },
    });
  });

  it("is explained by an expired certificate, unless only an administrator uses it", async () => {
    const findings = await findingsOf(await controlPlane(), today + 400 * day);
    expect(mayExplainOutage(findings)).toBe(true);
    expect(mayExplainOutage(findings.filter(({ name }) => name === "admin.conf"))).toBe(false);
  });
});
