import { describe, expect, it } from "vitest";
import type { InClusterFacts } from "../../../../src/core/checks/in-cluster/facts.ts";
import { workloadObject } from "../../../../src/core/model/cluster/workload.ts";
import type { EditObjectStep } from "../../../../src/core/model/plan/repair.ts";
import { foreignText } from "../../../../src/core/model/reason.ts";
import {
  type PlannedRepair,
  planRepair,
  type RepairRequest,
} from "../../../../src/core/plan/repair/plan-repair.ts";
import { toPem } from "../../../../src/core/plan/repair/values.ts";
import {
  makeBackend,
  makeCa,
  makeCaller,
  makeLeaf,
  makePod,
  makeRule,
  makeSecret,
  makeTlsSecret,
  makeWebhookFacts,
  type Pair,
  policyAddress,
  policyWorkload,
} from "../../../support/in-cluster-facts.ts";

const ca = makeCa();
const [leaf, expired] = [makeLeaf(ca), makeLeaf(ca, { to: -1 })];
const caSecret = (pair: Pair) =>
  makeSecret("policy-ca", { "tls.crt": [pair.certificate], "tls.key": [pair.key] });
const text = (...pairs: Pair[]) => ({ text: toPem(pairs.map(({ certificate }) => certificate)) });
const issued = (output: string) => ({ step: "issue/secrets/shop/policy-tls/tls.crt", output });
const forPods = { admission: { rules: [makeRule("pods")] } };

function attempt(facts: InClusterFacts, changes: Partial<RepairRequest> = {}): ReturnType<typeof planRepair> {
  const targets = [{ kind: "webhook", name: "policy" }] as const;
  return planRepair(facts, { targets, validitySeconds: null, suspendsWebhooks: false, ...changes });
}

function plan(facts: InClusterFacts, changes: Partial<RepairRequest> = {}): PlannedRepair {
  const result = attempt(facts, changes);
  if ("refusals" in result) throw new Error(JSON.stringify(result));
  return result;
}

const order = ({ steps }: PlannedRepair): string[] =>
  steps.map((step) => (step.kind === "edit-object" ? step.purpose : step.kind));

/** Returns the values that the steps of one purpose write, by object name and pointer. */
function written({ steps }: PlannedRepair, purpose: EditObjectStep["purpose"]): Record<string, unknown> {
  return Object.fromEntries(
    steps.flatMap((step) =>
      step.kind === "edit-object" && step.purpose === purpose
        ? step.edits.map(({ pointer, value }) => [`${step.object.name}${pointer}`, value])
        : [],
    ),
  );
}

const bundlePointer = "policy/webhooks/0/clientConfig/caBundle";

describe("a repair", () => {
  it("reissues the certificate and leaves the bundle alone if the CA's key is in the namespace", () => {
    const repair = plan(
      makeWebhookFacts(ca, expired, { stored: [makeTlsSecret(expired, ca), caSecret(ca)] }),
    );
    expect(order(repair)).toEqual(["issue-serving", "write-secret", "reload-backend", "verify-backend"]);
    expect(repair.steps[0]).toMatchObject({
      issuer: {
        kind: "existing",
        key: { secret: { name: "policy-ca" }, key: "tls.key" },
        renewalSeconds: null,
      },
    });
    expect(written(repair, "write-secret")).toEqual({
      "policy-tls/data/tls.crt": [issued("certificate")],
      "policy-tls/data/tls.key": [issued("key")],
    });
  });

  it("introduces a new CA with overlap if the key is missing, and keeps an unrelated CA", () => {
    const other = makeCa({ name: "other" });
    const repair = plan(makeWebhookFacts(ca, leaf, { callers: [makeCaller([ca, other])] }));
    expect(order(repair)).toEqual([
      "issue-serving",
      "add-ca",
      "write-secret",
      "reload-backend",
      "remove-ca",
      "verify-backend",
    ]);
    expect(written(repair, "add-ca")).toEqual({ [bundlePointer]: [issued("ca"), text(ca, other)] });
    expect(written(repair, "remove-ca")).toEqual({ [bundlePointer]: [issued("ca"), text(other)] });
    expect(written(repair, "write-secret")["policy-tls/data/ca.crt"]).toEqual([issued("ca")]);
    expect(repair.guards.map(({ object, fields }) => [object.name, fields.length])).toEqual([
      ["policy", 1],
      ["policy-tls", 3],
    ]);
  });

  it.each([-1, 20])("renews a CA with its key if it expires in %i days", (to) => {
    const old = makeCa({ to });
    const served = makeLeaf(old, { to });
    const repair = plan(
      makeWebhookFacts(old, served, { stored: [makeTlsSecret(served, old), caSecret(old)] }),
    );
    expect(repair.backends).toMatchObject([{ method: "renew-ca" }]);
    expect(Object.keys(written(repair, "write-secret"))).toEqual([
      "policy-tls/data/tls.crt",
      "policy-tls/data/tls.key",
      "policy-tls/data/ca.crt",
      "policy-ca/data/tls.crt",
    ]);
  });

  it("updates every caller of every Service that uses the Secret", () => {
    const address = { ...policyAddress, name: "convert" };
    const callers = [
      makeCaller([ca]),
      makeCaller([ca], { kind: "conversion", name: "widgets.example.com", address }),
    ];
    const backends = [makeBackend([makePod(expired)]), makeBackend([makePod(expired)], address)];
    const repair = plan(makeWebhookFacts(ca, expired, { callers, backends }));
    expect(Object.keys(written(repair, "add-ca"))).toEqual([
      bundlePointer,
      "widgets.example.com/spec/conversion/webhook/clientConfig/caBundle",
    ]);
    expect(repair.steps[0]).toMatchObject({ dnsNames: ["policy.shop.svc", "convert.shop.svc"] });
  });

  it("keeps the key in a field that holds both the certificate and the key", () => {
    const stored = [makeSecret("policy-tls", { "server.pem": [expired.certificate, expired.key] })];
    const values = written(plan(makeWebhookFacts(ca, expired, { stored })), "write-secret");
    expect(values).toMatchObject({
      "policy-tls/data/server.pem": [{ output: "certificate" }, { output: "key" }],
    });
  });

  it("writes the new CA to ca.crt and the certificate to tls.crt if both had the same self-signed certificate", () => {
    const own = makeCa({ name: "policy.shop.svc", to: -1 });
    const data = { "ca.crt": [own.certificate], "tls.crt": [own.certificate], "tls.key": [own.key] };
    const repair = plan(makeWebhookFacts(own, own, { stored: [makeSecret("policy-tls", data)] }));
    expect(written(repair, "write-secret")).toEqual({
      "policy-tls/data/tls.crt": [issued("certificate")],
      "policy-tls/data/tls.key": [issued("key")],
      "policy-tls/data/ca.crt": [issued("ca")],
    });
  });

  it("replaces every copy of the pair in the Secret, and leaves the chain of another certificate alone", () => {
    const pair = { "tls.crt": [expired.certificate], "tls.key": [expired.key] };
    const client = [makeLeaf(ca, { names: ["client"] }).certificate, ca.certificate];
    const data = { ...pair, cert: pair["tls.crt"], key: pair["tls.key"], "client.crt": client };
    const repair = plan(makeWebhookFacts(ca, expired, { stored: [makeSecret("policy-tls", data)] }));
    expect(written(repair, "write-secret")).toEqual({
      "policy-tls/data/tls.crt": [issued("certificate")],
      "policy-tls/data/tls.key": [issued("key")],
      "policy-tls/data/cert": [issued("certificate")],
      "policy-tls/data/key": [issued("key")],
    });
  });

  it("does not shorten the lifetime of a certificate that nothing renews", () => {
    const facts = makeWebhookFacts(ca, makeLeaf(ca, { from: -1, to: 1999 }));
    expect(plan(facts).steps[0]).toMatchObject({ validitySeconds: 2000 * 86_400 });
    expect(plan(facts, { validitySeconds: 3600 }).steps[0]).toMatchObject({ validitySeconds: 3600 });
  });

  it("only corrects a mismatched bundle, which needs no suspension", () => {
    const wrong = makeCa();
    const repair = plan(makeWebhookFacts(ca, leaf, { callers: [makeCaller([wrong], forPods)] }));
    expect(order(repair)).toEqual(["add-ca", "verify-backend"]);
    expect(written(repair, "add-ca")).toEqual({ [bundlePointer]: [text(ca), text(wrong)] });
  });

  it("introduces a new CA if the CA of a mismatched certificate is not stored anywhere", () => {
    const facts = makeWebhookFacts(ca, leaf, {
      callers: [makeCaller([makeCa()])],
      stored: [makeTlsSecret(leaf)],
    });
    expect(plan(facts).backends).toMatchObject([{ method: "new-ca" }]);
  });

  describe("of a controller's certificate", () => {
    const owned = { annotations: { "cert-manager.io/certificate-name": "policy" } };

    it("restarts a stale pod", () => {
      const facts = makeWebhookFacts(ca, expired, {
        stored: [makeTlsSecret(makeLeaf(ca, { to: 5 }), ca, owned)],
      });
      expect(order(plan(facts))).toEqual(["reload-backend", "verify-backend"]);
    });

    it.each([
      [
        "openshift-service-ca",
        { annotations: { "service.beta.openshift.io/originating-service-name": "policy" } },
      ],
      ["olm", { annotations: { olmcahash: "0a" } }],
      ["external-secrets", { labels: { "external-secrets.io/component": "webhook" } }],
    ])("recognizes %s although Helm installed the Secret", (id, metadata) => {
      const secret = makeTlsSecret(expired, ca, { ...metadata, managedBy: { tool: "helm", name: "policy" } });
      expect(attempt(makeWebhookFacts(ca, expired, { stored: [secret] }))).toMatchObject({
        refusals: [{ code: "owned", owner: { id } }],
      });
    });

    it("never writes the Secret", () => {
      const facts = makeWebhookFacts(ca, expired, {
        stored: [makeTlsSecret(expired, ca, owned), caSecret(ca)],
      });
      expect(attempt(facts)).toMatchObject({ refusals: [{ code: "owned", owner: { role: "controller" } }] });
    });
  });

  it.each([
    ["service-missing", { backends: [{ ...makeBackend([]), state: "missing" as const, workloads: [] }] }],
    ["secret-unknown", { stored: [] }],
    ["secret-immutable", { stored: [{ ...makeTlsSecret(expired), isImmutable: true }] }],
    ["not-read", { stored: [], unchecked: [{ what: "secrets", reason: foreignText("forbidden") }] }],
    [
      "not-read",
      { unchecked: [{ what: "apiservices.apiregistration.k8s.io", reason: foreignText("forbidden") }] },
    ],
    ["not-found", { callers: [makeCaller([ca], { name: "other" })] }],
    [
      "bare-pod",
      { backends: [makeBackend([makePod(expired, { workload: { ...policyWorkload, kind: "pod" } })])] },
    ],
    ["clock-behind", { backends: [makeBackend([makePod(makeLeaf(ca, { from: 2 }))])] }],
  ])("is refused with %s", (code, changes) => {
    expect(attempt(makeWebhookFacts(ca, expired, changes))).toMatchObject({ refusals: [{ code }] });
  });

  it.each([
    ["empty-dir", { hasEmptyDir: true }],
    ["on-delete", { isOnDelete: true }],
    ["storage-plugin", { isStoragePlugin: true }],
  ] as const)("restarts a workload with the risk %s only if it is named", (reason, risk) => {
    const workload = { ...policyWorkload, ...risk };
    const facts = makeWebhookFacts(ca, expired, {
      backends: [makeBackend([makePod(expired, { workload })])],
    });
    expect(attempt(facts)).toMatchObject({ refusals: [{ code: "needs-naming", workloads: [{ reason }] }] });
    expect(plan(facts, { namedWorkloads: [workloadObject(workload)] }).steps).toContainEqual(
      expect.objectContaining({ kind: "reload-backend", workloads: [workload] }),
    );
  });
});

describe("a webhook that rejects the writes of a repair", () => {
  it.each(["pods", "secrets", "*"])("is suspended only on request if it intercepts %s", (resource) => {
    const facts = makeWebhookFacts(ca, expired, {
      callers: [makeCaller([ca], { admission: { rules: [makeRule(resource)] } })],
    });
    expect(attempt(facts)).toMatchObject({ refusals: [{ code: "blocks-itself" }] });
    const repair = plan(facts, { suspendsWebhooks: true });
    expect(order(repair)).toEqual([
      "issue-serving",
      "suspend",
      "add-ca",
      "write-secret",
      "reload-backend",
      "unsuspend",
      "remove-ca",
      "verify-backend",
    ]);
    expect(written(repair, "unsuspend")).toEqual({ "policy/webhooks/0/failurePolicy": [{ text: "Fail" }] });
  });

  it("is not suspended while it works, fails open or excludes its own namespace", () => {
    const namespaceSelector = { matchLabels: { policy: "on" }, matchExpressions: [] };
    const cases = [
      [leaf, {}],
      [expired, { failurePolicy: "Ignore" }],
      [expired, { namespaceSelector }],
    ] as const;
    for (const [served, changes] of cases) {
      const callers = [makeCaller([ca], { admission: { ...forPods.admission, ...changes } })];
      expect(
        order(plan(makeWebhookFacts(ca, served, { callers }), { suspendsWebhooks: true })),
      ).not.toContain("suspend");
    }
  });

  describe("while its restart leaves no Ready pod", () => {
    const facts = (resource: string, hasRestartGap = true): InClusterFacts => {
      const backend = makeBackend([makePod(leaf)]);
      return makeWebhookFacts(ca, leaf, {
        callers: [makeCaller([ca], { admission: { rules: [makeRule(resource)] } })],
        backends: [{ ...backend, workloads: backend.workloads.map((one) => ({ ...one, hasRestartGap })) }],
      });
    };
    const summary = (repair: PlannedRepair) => ({
      isSuspended: order(repair).includes("suspend"),
      isInterrupted: repair.backends.some(({ isInterrupted }) => isInterrupted),
      keepsReadyPod: repair.steps.some((step) => "keepsReadyPod" in step),
    });
    const none = { isSuspended: false, isInterrupted: false, keepsReadyPod: false };

    it("is suspended only on request, although it works now", () => {
      expect(attempt(facts("pods"))).toMatchObject({ refusals: [{ code: "blocks-itself" }] });
      expect(summary(plan(facts("pods"), { suspendsWebhooks: true }))).toEqual({
        ...none,
        isSuspended: true,
      });
    });

    it("causes a warning if it does not intercept its pods", () => {
      expect(summary(plan(facts("secrets")))).toEqual({ ...none, isInterrupted: true });
    });

    it("keeps a Ready pod if no gap is expected", () => {
      expect(summary(plan(facts("pods", false)))).toEqual({ ...none, keepsReadyPod: true });
    });
  });

  describe("of another backend", () => {
    const address = { ...policyAddress, name: "guard" };
    const guardPod = makePod(makeLeaf(ca, { to: -1, names: ["guard.shop.svc"] }), {
      name: "guard-1",
      secrets: [],
    });
    const facts = (own: Parameters<typeof makeCaller>[1]): InClusterFacts =>
      makeWebhookFacts(ca, expired, {
        callers: [makeCaller([ca], own), makeCaller([ca], { ...forPods, name: "guard", address })],
        backends: [makeBackend([makePod(expired)]), makeBackend([guardPod], address)],
      });

    it("has to be repaired first", () => {
      expect(attempt(facts({}), { suspendsWebhooks: true })).toMatchObject({
        refusals: [{ code: "blocked-by-other", webhooks: [{ object: { name: "guard" } }] }],
      });
    });

    it("is suspended too if each blocks the repair of the other", () => {
      expect(attempt(facts(forPods))).toMatchObject({ refusals: [{ code: "blocks-itself" }] });
      const suspended = written(plan(facts(forPods), { suspendsWebhooks: true }), "suspend");
      expect(Object.keys(suspended)).toEqual([
        "policy/webhooks/0/failurePolicy",
        "guard/webhooks/0/failurePolicy",
      ]);
    });
  });
});
