// Which key pair is replaced for a webhook that blocks its own pods, and the manual steps if none is.
import { describe, expect, it } from "vitest";
import type { InClusterFacts, StoredObject } from "../../../../src/core/checks/in-cluster/facts.ts";
import { parseCertificate } from "../../../../src/core/pki/certificate.ts";
import {
  encodeBasicConstraints,
  encodeExtendedKeyUsages,
  encodeKeyUsage,
  encodeSubjectAltNames,
} from "../../../../src/core/pki/extensions.ts";
import { issueCertificate } from "../../../../src/core/pki/issue.ts";
import { encodeName } from "../../../../src/core/pki/names.ts";
import { checkInCluster } from "../../../../src/core/plan/repair/check-in-cluster.ts";
import { planRepair } from "../../../../src/core/plan/repair/plan-repair.ts";
import { renderFinding } from "../../../../src/report/text/checks/finding-text.ts";
import {
  day,
  makeBackend,
  makeCa,
  makeCaller,
  makeFacts,
  makeLeaf,
  makePod,
  makeRule,
  makeSecret,
  makeTlsSecret,
  now,
  type Pair,
} from "../../../support/in-cluster-facts.ts";

const ca = makeCa();
const forPods = { rules: [makeRule("pods")] };
const signing = encodeKeyUsage(["digitalSignature", "keyCertSign"]);

/** Builds a certificate as `openssl req -x509` does: marked as a CA, and without a key usage. */
function makeMarked(
  names: readonly string[] = [],
  {
    name = "wrong.example",
    issuer,
    extensions = [],
  }: { name?: string; issuer?: Pair; extensions?: readonly Uint8Array[] } = {},
): Pair {
  const { key } = makeCa();
  const subjectDer = encodeName([{ type: "CN", value: name }]);
  const sans =
    names.length === 0 ? [] : [encodeSubjectAltNames(names.map((value) => ({ kind: "dns", value })))];
  const der = issueCertificate({
    serial: Uint8Array.of(1),
    notBefore: now - day,
    notAfter: now + 300 * day,
    subjectDer,
    issuerDer: issuer?.certificate.subjectDer ?? subjectDer,
    spkiDer: key.spkiDer,
    issuerKey: issuer?.key ?? key,
    extensionsDer: [encodeBasicConstraints({ isCa: true }), ...sans, ...extensions],
  });
  return { certificate: parseCertificate(der), key };
}

const store = (name: string, { certificate, key }: Pair) =>
  makeSecret(name, { "tls.crt": [certificate], "tls.key": [key] });

function deadlocked(stored: readonly StoredObject[], bundle: readonly Pair[] = [ca]): InClusterFacts {
  const secrets = stored.map(({ metadata }) => metadata.ref.name);
  const backends = [{ ...makeBackend([makePod(null, { secrets })]), pods: [] }];
  return makeFacts({ stored, backends, callers: [makeCaller(bundle, { admission: forPods })] });
}

/** Returns the Secrets that the repair writes, or the codes of its refusals. */
function outcome(facts: InClusterFacts, suspendsWebhooks = true): readonly string[] {
  const targets = [{ kind: "webhook", name: "policy" }] as const;
  const result = planRepair(facts, { targets, validitySeconds: null, suspendsWebhooks });
  if ("refusals" in result)
    return result.refusals.map(({ code, deadlock }) => (deadlock ? `${code}, manual` : code));
  return result.steps.flatMap((step) =>
    step.kind === "edit-object" && step.purpose === "write-secret" ? step.object.name : [],
  );
}

describe("a mounted certificate with the wrong name that is marked as a CA", () => {
  const plain = makeMarked();

  it.each([[[]], [["wrong.example"]], [["other.example"]]])("is replaced if its names are %j", (names) => {
    const pair = makeMarked(names);
    for (const stored of [makeTlsSecret(pair), makeTlsSecret(pair, ca), makeTlsSecret(pair, pair)]) {
      expect(outcome(deadlocked([stored]))).toEqual(["policy-tls"]);
      expect(outcome(deadlocked([stored]), false)).toEqual(["blocks-itself"]);
    }
  });

  const forService = makeMarked(["old.shop.svc"]);
  const forServer = makeMarked(["other.example"], {
    extensions: [signing, encodeExtendedKeyUsages(["serverAuth"])],
  });

  it.each([
    ["next to the CA", deadlocked([store("a", ca), makeTlsSecret(plain)])],
    ["in the bundle, for another Service", deadlocked([makeTlsSecret(forService)], [forService])],
    [
      "signed by the CA, for another Service",
      deadlocked([makeTlsSecret(makeMarked(["old.shop.svc"], { issuer: ca }))]),
    ],
    ["with the usages of a CA and of a server", deadlocked([makeTlsSecret(forServer)])],
  ])("is replaced %s", (_, facts) => {
    expect(outcome(facts)).toEqual(["policy-tls"]);
  });

  it.each([["policy.shop.svc"], ["other"]])("is kept next to a serving pair for %s", (name) => {
    const serving = makeTlsSecret(makeLeaf(makeCa(), { names: [name], to: -1 }));
    expect(outcome(deadlocked([store("a", plain), serving]))).toEqual(["policy-tls"]);
  });

  const named = makeMarked(["other.example"]);
  const issued = makeSecret("client", { "tls.crt": [makeLeaf(plain, { names: ["client"] }).certificate] });

  it.each([
    ["the bundle trusts it", deadlocked([makeTlsSecret(plain)], [plain])],
    ["the bundle trusts it, although it names a host", deadlocked([makeTlsSecret(named)], [named])],
    ["it is an intermediate", deadlocked([makeTlsSecret(makeMarked([], { issuer: ca }))])],
    ["it has signed a certificate", deadlocked([makeTlsSecret(plain), issued])],
    ["its key usage is signing", deadlocked([makeTlsSecret(makeMarked([], { extensions: [signing] }))])],
    ["its subject names a CA", deadlocked([makeTlsSecret(makeMarked([], { name: "Policy CA" }))])],
    ["its Secret names a CA", deadlocked([store("policy-ca", plain)])],
    [
      "its field names a CA",
      deadlocked([makeSecret("a", { "root.pem": [plain.certificate], "key.pem": [plain.key] })]),
    ],
    ["there is another like it", deadlocked([store("a", plain), store("b", makeMarked())])],
  ])("is not replaced if %s", (_, facts) => {
    expect(outcome(facts)).toEqual(["secret-unknown, manual"]);
  });
});

describe("the manual steps for a deadlock", () => {
  function advise(facts: InClusterFacts) {
    const { findings } = checkInCluster(facts, { withinMs: 30 * day });
    const finding = findings.find(({ code }) => code === "backend-deadlocked")!;
    return renderFinding(finding, { at: now, nodes: [], root: "/", targetArgs: [] }, "en").actions;
  }

  function patch(kind: string, indexes: readonly number[], value: string): string {
    const operations = indexes.flatMap((index) => [
      { op: "test", path: `/webhooks/${index}/name`, value: `hook${index}.policy.example.com` },
      { op: "replace", path: `/webhooks/${index}/failurePolicy`, value },
    ]);
    return `kubectl patch ${kind}webhookconfigurations policy --type=json -p '${JSON.stringify(operations)}'`;
  }

  it("patch only the blocking entries, in every configuration", () => {
    const callers = [
      makeCaller([ca], { admission: forPods }),
      makeCaller([ca], { admission: { index: 1 } }),
      makeCaller([ca], { admission: { index: 2, ...forPods, failurePolicy: "Ignore" } }),
      makeCaller([ca], { admission: { index: 3, rules: [makeRule("secrets")] } }),
      makeCaller([ca], { kind: "mutating", admission: { rules: [makeRule("deployments", "apps")] } }),
    ];
    expect(advise({ ...deadlocked([]), callers }).flatMap(({ command }) => command ?? [])).toEqual([
      patch("validating", [0, 3], "Ignore"),
      patch("mutating", [0], "Ignore"),
      "kubectl -n shop rollout restart deployment/policy",
      "kubectl -n shop rollout status deployment/policy --timeout=5m",
      patch("validating", [0, 3], "Fail"),
      patch("mutating", [0], "Fail"),
      "perennial verify",
    ]);
  });

  const expired = makeLeaf(ca, { to: -1 });
  const annotations = { "cert-manager.io/certificate-name": "policy" };
  const empty = deadlocked([]);
  const backends = [{ ...empty.backends[0]!, missingSecrets: [{ name: "policy-tls", isOptional: false }] }];

  it.each([
    ["deadlock-restore-secret", { ...empty, backends }],
    ["repair-copy-secret", deadlocked([{ ...makeTlsSecret(expired), isImmutable: true }])],
    ["describe-certificate", deadlocked([makeTlsSecret(expired, ca, { annotations })])],
  ])("have %s between the suspension and its end", (step, facts) => {
    const order = ["deadlock-suspend", step, "deadlock-restore"];
    expect(
      advise(facts)
        .map(({ code }) => code)
        .filter((code) => order.includes(code)),
    ).toEqual(order);
  });

  it("are not advised while the backend has a pod", () => {
    expect(outcome({ ...empty, backends: [makeBackend([makePod(null)])] })).toEqual(["secret-unknown"]);
  });
});
