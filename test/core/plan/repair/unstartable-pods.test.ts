// The findings and repairs for backends whose new pods cannot start.
import { describe, expect, it } from "vitest";
import type { InClusterFacts } from "../../../../src/core/checks/in-cluster/facts.ts";
import { findTimeFault } from "../../../../src/core/checks/in-cluster/tls-fault.ts";
import { checkInCluster } from "../../../../src/core/plan/repair/check-in-cluster.ts";
import { planRepair } from "../../../../src/core/plan/repair/plan-repair.ts";
import { renderFinding } from "../../../../src/report/text/checks/finding-text.ts";
import {
  day,
  makeBackend,
  makeCa,
  makeCaller,
  makeLeaf,
  makePod,
  makeRule,
  makeSecret,
  makeTlsSecret,
  makeWebhookFacts,
  now,
} from "../../../support/in-cluster-facts.ts";

const [ca, otherCa] = [makeCa(), makeCa({ name: "other-ca" })];
const leaf = makeLeaf(ca);
const misnamed = makeLeaf(ca, { names: ["other"] });
const forPods = { admission: { rules: [makeRule("pods")] } };
const deadlock = { callers: [makeCaller([ca], forPods)], backends: [makeBackend([])] };

const factsWith = (changes: Partial<InClusterFacts>) => makeWebhookFacts(ca, leaf, changes);
const check = (changes: Partial<InClusterFacts>) =>
  checkInCluster(factsWith(changes), { withinMs: 30 * day }).findings;
const summarize = (changes: Partial<InClusterFacts>) =>
  check(changes).map(({ severity, code }) => `${severity} ${code}`);

function plan(changes: Partial<InClusterFacts>) {
  const targets = [{ kind: "webhook", name: "policy" }] as const;
  return planRepair(factsWith(changes), { targets, validitySeconds: null, suspendsWebhooks: true });
}

function listSteps(changes: Partial<InClusterFacts>): readonly string[] {
  const result = plan(changes);
  return "steps" in result
    ? result.steps.map((step) => (step.kind === "edit-object" ? step.purpose : step.kind))
    : [];
}

function advise(changes: Partial<InClusterFacts>) {
  return renderFinding(check(changes)[0]!, { at: now, nodes: [], root: "/", targetArgs: [] }, "en").actions;
}

describe("a webhook without pods that blocks their creation", () => {
  it("is only suspended and restarted if its certificate is in order", () => {
    expect(summarize(deadlock)).toEqual(["critical backend-deadlocked"]);
    expect(advise(deadlock).at(-1)?.command).toBe("perennial repair webhook/policy --suspend-webhooks");
    expect(listSteps(deadlock)).toEqual(["suspend", "reload-backend", "unsuspend", "verify-backend"]);
  });

  it("is restarted after its caBundle is corrected", () => {
    const steps = listSteps({ ...deadlock, callers: [makeCaller([otherCa], forPods)] });
    expect(steps).toEqual(expect.arrayContaining(["add-ca", "reload-backend"]));
    expect(steps).not.toContain("issue-serving");
  });

  it.each([ca, otherCa])("gets a new certificate if the mounted one has the wrong name (%#)", (issuer) => {
    const changes = { ...deadlock, stored: [makeTlsSecret(makeLeaf(issuer, { names: ["other"] }), issuer)] };
    expect(summarize(changes)).toEqual([
      "critical backend-certificate-invalid",
      "critical backend-deadlocked",
    ]);
    expect(listSteps(changes)).toContain("write-secret");
  });

  it("is not deadlocked if it is scaled down", () => {
    const backend = makeBackend([]);
    const workloads = [{ ...backend.workloads[0]!, isScaledDown: true as const }];
    expect(summarize({ ...deadlock, backends: [{ ...backend, workloads }] })).toEqual([
      "critical backend-unavailable",
    ]);
  });
});

describe("a mounted key pair without the name of the Service", () => {
  it("is not taken for the certificate of a Ready pod that could not be probed", () => {
    expect(
      summarize({ backends: [makeBackend([makePod(null)])], stored: [makeTlsSecret(misnamed)] }),
    ).toEqual(["warning backend-not-checked"]);
  });

  it.each([makeLeaf(ca, { names: ["client"], usages: ["clientAuth"] }), ca])(
    "is not replaced if it belongs to a client or a CA (%#)",
    (pair) => {
      expect(plan({ ...deadlock, stored: [makeTlsSecret(pair)] })).toMatchObject({
        refusals: [{ code: "secret-unknown", workloads: [] }],
      });
    },
  );
});

describe("a private key that does not match", () => {
  const stored = [makeTlsSecret({ ...leaf, key: misnamed.key }, ca)];

  it.each([
    ["warning", makePod(leaf)],
    ["warning", makePod(null)],
    ["critical", makePod(null, { isReady: false })],
  ])("is reported as %s (%#)", (severity, pod) => {
    expect(check({ stored, backends: [makeBackend([pod])] })[0]).toMatchObject({
      severity,
      params: { fault: { code: "key-mismatch", key: "tls.key" }, remedy: { code: "renew" } },
    });
  });

  it.each([
    ["tls.key", { "ca.key": [ca.key] }],
    ["private.pem", {}],
  ])("is replaced in %s", (key, others) => {
    const secret = makeSecret("policy-tls", {
      "tls.crt": [leaf.certificate],
      [key]: [misnamed.key],
      ...others,
    });
    const result = plan({ stored: [secret] });
    const steps = "steps" in result ? result.steps : [];
    expect(steps.find(({ id }) => id.startsWith("write-secret"))).toMatchObject({
      edits: [{ pointer: "/data/tls.crt" }, { pointer: `/data/${key}`, value: [{ output: "key" }] }],
    });
  });

  it("is not assumed if the only key is the CA's", () => {
    const data = { "tls.crt": [leaf.certificate], "root.pem": [ca.certificate], "signer.pem": [ca.key] };
    expect(summarize({ stored: [makeSecret("policy-tls", data)] })).toEqual([]);
  });
});

describe("a missing Secret", () => {
  const lacking = (name: string, isOptional: boolean) => [
    { ...makeBackend([makePod(leaf)]), missingSecrets: [{ name, isOptional }] },
  ];

  it.each([
    ["policy-tls", []],
    ["token", [makeTlsSecret(leaf, ca)]],
  ])("is a warning, and prevents a restart: %s", (name, stored) => {
    const changes = { stored, backends: lacking(name, false) };
    expect(summarize(changes)).toEqual(["warning backend-secret-missing"]);
    expect(plan(changes)).toMatchObject({ refusals: [{ code: "secret-missing", missing: [name] }] });
  });

  it("is not reported if it is optional, but no restart is advised", () => {
    const changes = { stored: [], backends: lacking("policy-tls", true) };
    expect(summarize(changes)).toEqual([]);
    expect(plan(changes)).toMatchObject({ refusals: [{ code: "secret-unknown", workloads: [] }] });
  });
});

it("names an expired CA only if it is an intermediate", () => {
  const later = now + 4000 * day;
  expect(findTimeFault(leaf.certificate, later, true)).toHaveProperty("intermediate", "CN=policy.shop.svc");
  expect(findTimeFault(ca.certificate, later, true)).not.toHaveProperty("intermediate");
});
