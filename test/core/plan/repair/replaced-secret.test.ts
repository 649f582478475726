// The findings and repairs for a Secret that was overwritten while its pods still serve the previous certificate.
import { X509Certificate } from "node:crypto";
import { describe, expect, it } from "vitest";
import type { InClusterFacts, StoredObject } from "../../../../src/core/checks/in-cluster/facts.ts";
import type { Plan } from "../../../../src/core/model/plan/plan.ts";
import { checkInCluster } from "../../../../src/core/plan/repair/check-in-cluster.ts";
import { planRepair } from "../../../../src/core/plan/repair/plan-repair.ts";
import { toPem } from "../../../../src/core/plan/repair/values.ts";
import { toStoredObject } from "../../../../src/drivers/kubernetes/in-cluster/parse-stored.ts";
import { parseDataObject } from "../../../../src/drivers/kubernetes/resources/data-objects.ts";
import { adviseRepairRefusal } from "../../../../src/report/catalog/repair-errors/advice.ts";
import { renderFinding } from "../../../../src/report/text/checks/finding-text.ts";
import { renderRepairPlan } from "../../../../src/report/text/plans/repair-plan-text.ts";
import { toolCommand } from "../../../../src/report/tool-command.ts";
import {
  day,
  makeBackend,
  makeCa,
  makeCaller,
  makeLeaf,
  makePod,
  makeSecret,
  makeTlsSecret,
  makeWebhookFacts,
  now,
  type Pair,
  policyAddress,
} from "../../../support/in-cluster-facts.ts";

const [ca, otherCa] = [makeCa(), makeCa({ name: "other-ca" })];
const leaf = makeLeaf(ca, { names: ["policy.shop.svc", "policy.shop"] });
const misnamed = makeLeaf(ca, { names: ["other"] });
const foreign = makeLeaf(otherCa, { names: ["other"] });
const client = makeLeaf(ca, { names: ["other"], usages: ["clientAuth"] });
const targets = [{ kind: "webhook", name: "policy" }] as const;
const startedAt = now - 2 * day;

const pairSecret = (name: string, pair: Pair) =>
  makeSecret(name, { "tls.crt": [pair.certificate], "tls.key": [pair.key] });
const caSecret = pairSecret("policy-ca", ca);

/** Builds a cluster whose pod serves `leaf`, and mounts a Secret that was written after the pod started. */
function replacedBy(secret: StoredObject, ...others: readonly StoredObject[]): InClusterFacts {
  return makeWebhookFacts(ca, leaf, {
    stored: [{ writtenAt: now - day, ...secret }, ...others],
    backends: [makeBackend([makePod(leaf, { startedAt, secrets: [secret.metadata.ref.name] })])],
  });
}

function emptied(...keys: readonly string[]): StoredObject {
  const item = { metadata: { namespace: "shop" }, data: { "tls.crt": "", "tls.key": "Cg==" } };
  const parsed = toStoredObject(parseDataObject(item), {
    resource: "secrets",
    isDetailed: true,
    isInScope: true,
  });
  const secret = makeTlsSecret(leaf);
  return {
    ...secret,
    fields: secret.fields.filter(({ key }) => !keys.includes(key)),
    emptyFields: parsed!.emptyFields!.filter(({ key }) => keys.includes(key)),
  };
}

const check = (facts: InClusterFacts) => checkInCluster(facts, { withinMs: 30 * day }).findings;
const tryPlan = (facts: InClusterFacts) =>
  planRepair(facts, { targets, validitySeconds: null, suspendsWebhooks: false });

function plan(facts: InClusterFacts) {
  const result = tryPlan(facts);
  if ("refusals" in result) throw new Error(JSON.stringify(result));
  return result;
}

function renderPlan(facts: InClusterFacts, lang: "en" | "zh" = "en"): string {
  const { steps, ...planned } = plan(facts);
  const place = { id: "global", kubeconfig: null, context: null } as const;
  const repair = { ...planned, place, server: "https://api", targets };
  const phases = [{ id: "repair", nodes: [{ node: "local", steps }] }] as const;
  const rendered: Partial<Plan> = { cluster: "shop", phases };
  return renderRepairPlan(rendered as Plan, repair, { lang, color: false });
}

/** Returns the commands that `check` and a refused `renew` advise. */
function listAdvice(facts: InClusterFacts): string {
  const result = tryPlan(facts);
  const context = { at: now, nodes: [], root: "/", targetArgs: [] };
  return [
    ...check(facts).flatMap((finding) => renderFinding(finding, context, "en").actions),
    ...("refusals" in result
      ? result.refusals.flatMap((one) => adviseRepairRefusal(one, toolCommand([])))
      : []),
  ]
    .map(({ command }) => command)
    .join("\n");
}

describe("a serving Secret that was overwritten", () => {
  it.each([
    ["a wrong name", makeTlsSecret(misnamed, ca), "wrong-name"],
    ["a wrong name and another CA", makeTlsSecret(foreign, otherCa), "wrong-name"],
    [
      "a self-signed certificate that is marked as a CA",
      makeTlsSecret(makeCa({ name: "other" })),
      "wrong-name",
    ],
    ["another CA", makeTlsSecret(makeLeaf(otherCa), otherCa), "untrusted"],
    ["an expired certificate", makeTlsSecret(makeLeaf(ca, { to: -1 })), "expired"],
    [
      "an expired certificate with a wrong name",
      makeTlsSecret(makeLeaf(ca, { to: -1, names: ["a"] })),
      "expired",
    ],
    ["a client certificate", makeTlsSecret(makeLeaf(ca, { usages: ["clientAuth"] })), "unusable"],
    ["a client certificate with a wrong name", makeTlsSecret(client), "wrong-name"],
    ["another key", makeTlsSecret({ ...leaf, key: foreign.key }), "key-mismatch"],
    ["another certificate next to the old key", pairSecret("a", { ...foreign, key: leaf.key }), "wrong-name"],
    ["an empty key", emptied("tls.key"), "empty-field"],
    ["an empty certificate", emptied("tls.crt"), "empty-field"],
    ["an empty pair", emptied("tls.crt", "tls.key"), "empty-field"],
  ])("with %s is a warning, and is issued again like the served certificate", (_, secret, code) => {
    const facts = replacedBy(secret, caSecret);
    expect(check(facts)).toMatchObject([
      { severity: "warning", params: { isLatent: true, fault: { code } } },
    ]);
    expect(listAdvice(facts)).toBe("perennial repair webhook/policy");
    const [issue, write, ...rest] = plan(facts).steps;
    expect(issue).toMatchObject({
      template: toPem([leaf.certificate]),
      issuer: { certificate: toPem([ca.certificate]) },
    });
    expect(write).toMatchObject({
      object: secret.metadata.ref,
      edits: expect.arrayContaining([
        expect.objectContaining({ pointer: "/data/tls.crt" }),
        expect.objectContaining({ pointer: "/data/tls.key" }),
      ]) as unknown,
    });
    expect(rest.map(({ kind }) => kind)).toEqual(["reload-backend", "verify-backend"]);
  });

  it("gets its CA back", () => {
    expect(plan(replacedBy(makeTlsSecret(foreign, otherCa), caSecret)).steps[1]).toMatchObject({
      edits: [{}, {}, { pointer: "/data/ca.crt", value: [{ text: toPem([ca.certificate]) }] }],
    });
  });

  it("is repaired instead of a backup with the served certificate", () => {
    const facts = replacedBy(makeTlsSecret(foreign), pairSecret("backup", leaf));
    expect(plan(facts).backends).toMatchObject([{ secret: { name: "policy-tls" } }]);
  });

  it("is named in a warning only if it was inferred", () => {
    expect(renderPlan(replacedBy(makeTlsSecret(foreign)))).toContain("appears to be its source");
    expect(renderPlan(replacedBy(makeTlsSecret(makeLeaf(otherCa))))).not.toContain("Warning");
  });
});

describe("a server with its certificate in memory", () => {
  it.each([
    ["a metrics pair of the same CA", pairSecret("policy-metrics-server-cert", misnamed)],
    ["a client pair of the same CA", pairSecret("upstream", client)],
    [
      "a client pair of another CA",
      makeTlsSecret(makeLeaf(otherCa, { names: ["a"], usages: ["clientAuth"] })),
    ],
    [
      "a pair for its metrics Service",
      makeTlsSecret(makeLeaf(otherCa, { names: ["policy-metrics.shop.svc"] })),
    ],
    ["a pair of another CA for another use", pairSecret("policy-gateway", foreign)],
    ["the CA with which it signs", makeTlsSecret(ca)],
    ["a pair that is older than the pod", { ...makeTlsSecret(misnamed, ca), writtenAt: startedAt - day }],
  ])("raises no alarm for %s", (_, secret) => {
    expect(check(replacedBy(secret))).toEqual([]);
    expect(tryPlan(replacedBy(secret))).toMatchObject({ refusals: [{ code: "secret-unknown" }] });
  });

  it("raises no alarm for a pair that it serves on another port", () => {
    const facts = replacedBy(makeTlsSecret(misnamed));
    const other = makeBackend([makePod(misnamed)], { ...policyAddress, port: 9443 });
    expect(check({ ...facts, backends: [...facts.backends, other] })).toEqual([]);
  });
});

describe("a restart", () => {
  const annotations = { "cert-manager.io/certificate-name": "policy" };

  it.each([
    ["an unrecognized pair", replacedBy(pairSecret("policy-gateway", foreign))],
    [
      "a pod that was not probed",
      { ...replacedBy(makeTlsSecret(misnamed)), backends: [makeBackend([makePod(null)])] },
    ],
    ["a Secret without a key", replacedBy(makeSecret("policy-tls", { "tls.crt": [leaf.certificate] }))],
    ["a controller's Secret", replacedBy(makeTlsSecret(misnamed, ca, { annotations }))],
    ["a copy of an immutable Secret", replacedBy({ ...makeTlsSecret(misnamed), isImmutable: true })],
  ])("is not advised for %s", (_, facts) => {
    expect(tryPlan(facts)).toHaveProperty("refusals");
    expect(listAdvice(facts)).not.toMatch(/rollout restart| edit /);
  });

  it("is advised if the only mounted pair has another purpose", () => {
    expect(listAdvice(replacedBy(pairSecret("metrics-cert", foreign)))).toContain("rollout restart");
  });
});

describe("a CA that a plan finds in a Secret", () => {
  const callers = [makeCaller([otherCa])];
  const expired = makeLeaf(ca, { to: -1 });
  const oldCa = makeCa({ key: ca.key, to: -1 });

  it.each([
    ["update-bundle", ca, "policy-tls", makeWebhookFacts(ca, leaf, { callers })],
    [
      "reissue",
      ca,
      "policy-ca",
      makeWebhookFacts(ca, expired, { callers, stored: [makeTlsSecret(expired), caSecret] }),
    ],
    [
      "renew-ca",
      oldCa,
      "policy-ca",
      makeWebhookFacts(ca, expired, {
        callers,
        stored: [makeTlsSecret(expired), pairSecret("policy-ca", oldCa)],
      }),
    ],
  ])("is named in a warning: %s", (method, { certificate }, secret, facts) => {
    expect(plan(facts).backends).toMatchObject([{ method }]);
    const { fingerprint256 } = new X509Certificate(certificate.der);
    for (const lang of ["en", "zh"] as const)
      expect(renderPlan(facts, lang)).toMatch(new RegExp(`CN=webhook-ca.*${fingerprint256}.*shop/${secret}`));
    expect(renderPlan(facts)).toContain("Anyone who can write that Secret then controls this webhook");
  });

  it.each([
    [
      "another caller trusts it",
      makeWebhookFacts(ca, leaf, { callers: [...callers, makeCaller([ca], { kind: "mutating" })] }),
    ],
    ["the caBundle has its key", makeWebhookFacts(ca, leaf, { callers: [makeCaller([oldCa])] })],
    ["a new CA replaces it", makeWebhookFacts(ca, expired, { callers })],
  ])("needs no warning if %s", (_, facts) => {
    expect(renderPlan(facts)).toContain("Add the CA");
    expect(renderPlan(facts)).not.toContain("Warning");
  });
});
