// The findings, rows and advice for webhooks and aggregated APIs, from facts with real certificates.
import { describe, expect, it } from "vitest";
import { listCoverageGaps } from "../../../../src/core/checks/coverage-gaps.ts";
import type { InClusterFacts } from "../../../../src/core/checks/in-cluster/facts.ts";
import type { AnyFinding } from "../../../../src/core/model/checks/finding.ts";
import { suspensionAnnotation } from "../../../../src/core/model/plan/repair.ts";
import { foreignText, makeReason } from "../../../../src/core/model/reason.ts";
import { nextStep } from "../../../../src/core/plan/next-step/next-step.ts";
import { checkInCluster } from "../../../../src/core/plan/repair/check-in-cluster.ts";
import {
  listInClusterSamples,
  summarizeInCluster,
} from "../../../../src/report/metrics/in-cluster-metrics.ts";
import { renderFinding, renderFindingGroups } from "../../../../src/report/text/checks/finding-text.ts";
import { finding } from "../../../report/check-samples.ts";
import {
  type CallerOptions,
  day,
  makeBackend,
  makeCa,
  makeCaller,
  makeFacts,
  makeLeaf,
  makePod,
  makeRule,
  makeTlsSecret,
  makeWebhookFacts,
  now,
  type Pair,
  policyAddress,
} from "../../../support/in-cluster-facts.ts";

const ca = makeCa();
const otherCa = makeCa({ name: "other-ca" });
const leaf = makeLeaf(ca);
const expired = makeLeaf(ca, { to: -1 });
const context = { at: now, nodes: [], root: "/", targetArgs: ["--kubeconfig", "/k"] };
const certManager = { annotations: { "cert-manager.io/certificate-name": "policy" } };
const forPods = { rules: [makeRule("pods")] };
const failed = { state: "failed", message: foreignText("503") } as const;

function check(facts: InClusterFacts) {
  return checkInCluster(facts, { withinMs: 30 * day });
}

function summarize(facts: InClusterFacts): readonly string[] {
  return check(facts).findings.map(({ severity, code, name }) => `${severity} ${code} ${name}`);
}

function render(facts: InClusterFacts, lang: "en" | "zh" = "en") {
  const { sentence, actions } = renderFinding(check(facts).findings[0]!, context, lang);
  return {
    sentence,
    codes: actions.map(({ code }) => code),
    commands: actions.flatMap(({ command }) => command ?? []),
  };
}

function withCaller(serving: Pair, options: CallerOptions): InClusterFacts {
  return makeWebhookFacts(ca, serving, { callers: [makeCaller([ca], options)] });
}

/** Builds a cluster with one backend for each entry, in a namespace of its own. Their certificates have expired by default. */
function several(
  entries: Readonly<Record<string, CallerOptions & { readonly isMismatched?: true }>>,
): InClusterFacts {
  const parts = Object.entries(entries).map(([name, { isMismatched, ...options }]) => {
    const address = { ...policyAddress, namespace: name };
    const serving = makeLeaf(ca, { to: isMismatched ? 300 : -1, names: [`policy.${name}.svc`] });
    const workload = { kind: "deployment", namespace: name, name: "policy", hasEmptyDir: false } as const;
    return {
      caller: makeCaller([isMismatched ? otherCa : ca], { name, address, ...options }),
      backend: makeBackend([makePod(serving, { workload })], address),
      secret: makeTlsSecret(serving, ca, { namespace: name }),
    };
  });
  return makeFacts({
    callers: parts.map(({ caller }) => caller),
    backends: parts.map(({ backend }) => backend),
    stored: parts.map(({ secret }) => secret),
    namespaceLabels: new Map(Object.keys(entries).map((name) => [name, { name }])),
  });
}

function forPodsIn(name: string): CallerOptions {
  return { admission: { ...forPods, namespaceSelector: { matchLabels: { name }, matchExpressions: [] } } };
}

describe("a healthy webhook", () => {
  const oldCa = makeCa({ name: "old", to: -5 });
  const result = check(
    makeWebhookFacts(ca, leaf, {
      callers: [makeCaller([oldCa, ca]), makeCaller([ca], { admission: { index: 1 } })],
    }),
  );

  it("has no finding, even with an expired CA left in its bundle", () => {
    expect(result.findings).toEqual([]);
    const row = {
      status: "healthy",
      notAfter: leaf.certificate.notAfter,
      alarm: true,
      pods: 1,
      podsChecked: 1,
    };
    expect(result.callers).toMatchObject([row, row]);
  });

  it("has one row for each certificate and location, and alarms only for those that calls depend on", () => {
    expect(
      result.certificates.map(({ location, subject, alarm }) => [location.kind, subject, alarm]),
    ).toEqual([
      ["ca-bundle", "CN=old", false],
      ["ca-bundle", "CN=webhook-ca", true],
      ["object", "CN=policy.shop.svc", true],
      ["object", "CN=webhook-ca", false],
      ["pod", "CN=policy.shop.svc", true],
    ]);
    expect(JSON.parse(JSON.stringify(result))).toEqual(result);
  });

  it("is unknown if neither its Secret nor its pods can be read", () => {
    const blind = check(makeWebhookFacts(ca, leaf, { stored: [], backends: [makeBackend([makePod(null)])] }));
    expect(blind).toMatchObject({
      findings: [{ code: "backend-not-checked", severity: "warning" }],
      callers: [{ status: "unknown", podsChecked: 0 }],
    });
  });
});

describe("a rejected certificate", () => {
  it("gives one finding for all webhooks of a backend, with the blocked requests and the repair", () => {
    const callers = [
      makeCaller([ca]),
      makeCaller([ca], { admission: { index: 1, rules: [makeRule("nodes")] } }),
      makeCaller([ca], {
        kind: "mutating",
        name: "inject",
        admission: { ...forPods, failurePolicy: "Ignore" },
      }),
    ];
    const facts = makeWebhookFacts(ca, expired, { callers });
    expect(summarize(facts)).toEqual(["critical backend-certificate-expired webhook/policy"]);
    expect(render(facts)).toMatchObject({
      sentence:
        "the serving certificate expired on May 31, 2026 00:00 UTC; CREATE/UPDATE requests for nodes, configmaps are rejected, " +
        "and the webhook is silently skipped for CREATE/UPDATE requests for pods (failurePolicy: Ignore); " +
        "no known controller renews the certificate; backend policy.shop.svc, Secret shop/policy-tls, also called by webhook/inject",
      commands: ["perennial repair webhook/policy --kubeconfig /k"],
    });
    expect(render(facts, "zh").sentence).toContain("针对 nodes、configmaps 的 CREATE/UPDATE 请求被拒绝");
    expect(check(facts).callers[0]).toMatchObject({ status: "failing", notAfter: now - day, alarm: true });
  });

  it.each<[string, CallerOptions]>([
    ["critical", { kind: "conversion" }],
    ["critical", { kind: "apiservice", name: "v1.example.com" }],
    ["warning", { admission: { failurePolicy: "Ignore" } }],
    ["info", { admission: { rules: [] } }],
    ["info", { kind: "conversion", versions: 1 }],
  ])("is %s for the caller %j", (severity, options) => {
    const { findings, certificates } = check(withCaller(expired, options));
    expect(findings.map((one) => one.severity)).toEqual([severity]);
    expect(certificates.some(({ alarm }) => alarm)).toBe(severity !== "info");
  });

  it("is ignored if its caller skips verification or is outside the scope", () => {
    expect(summarize(withCaller(expired, { kind: "apiservice", skipsVerification: true }))).toEqual([]);
    expect(summarize(withCaller(expired, { isInScope: false }))).toEqual([]);
  });

  it("is found with valid dates: a mismatched bundle, and a wrong name", () => {
    const callers = [makeCaller([ca]), makeCaller([otherCa], { name: "second" })];
    expect(summarize(makeWebhookFacts(ca, leaf, { callers }))).toEqual([
      "critical backend-bundle-mismatch webhook/second",
    ]);
    const misnamed = makeWebhookFacts(ca, makeLeaf(ca, { names: ["policy.test.svc"] }));
    expect(summarize(misnamed)).toEqual(["critical backend-certificate-invalid webhook/policy"]);
  });

  it("points at the clock, not at a renewal, if it is not valid yet", () => {
    const facts = makeWebhookFacts(ca, makeLeaf(ca, { from: 1 }));
    expect(summarize(facts)).toEqual(["critical backend-certificate-not-yet-valid webhook/policy"]);
    expect(render(facts).codes).toEqual(["backend-compare-clocks"]);
  });

  it("is a warning while the pods still serve a valid one", () => {
    const facts = makeWebhookFacts(ca, leaf, { stored: [makeTlsSecret(expired, ca)] });
    expect(summarize(facts)).toEqual(["warning backend-certificate-expired webhook/policy"]);
    expect(render(facts).sentence).toContain(
      "once the pods restart, CREATE/UPDATE requests for configmaps will be rejected",
    );
    expect(check(facts).callers[0]?.status).toBe("at-risk");
  });
});

describe("a pod that has not loaded its Secret", () => {
  it.each([
    ["critical", -1],
    ["warning", 10],
    ["info", 100],
  ])(
    "is %s if its certificate has %d days left, and is restarted even if cert-manager owns it",
    (severity, to) => {
      const facts = makeWebhookFacts(ca, makeLeaf(ca, { to }), {
        stored: [makeTlsSecret(leaf, ca, certManager)],
      });
      expect(summarize(facts)).toEqual([`${severity} backend-pod-stale webhook/policy`]);
      expect(render(facts).commands).toEqual(["perennial repair webhook/policy --kubeconfig /k"]);
    },
  );

  it("gets some minutes to reload a renewed Secret", () => {
    const stored = [makeTlsSecret(makeLeaf(ca, { from: -1 / 1440, to: 90 }), ca, certManager)];
    expect(summarize(makeWebhookFacts(ca, makeLeaf(ca, { to: 29 }), { stored }))).toEqual([]);
  });
});

describe("a certificate that expires soon", () => {
  const short = makeLeaf(ca, { from: -2, to: 5 });
  const owned = (renewalTime: number): InClusterFacts =>
    makeWebhookFacts(ca, short, {
      stored: [makeTlsSecret(short, ca, certManager)],
      renewalTimes: new Map([["secrets/shop/policy-tls", renewalTime]]),
    });

  it("is a warning if nothing renews it", () => {
    expect(summarize(makeWebhookFacts(ca, short))).toEqual([
      "warning backend-certificate-expiring webhook/policy",
    ]);
  });

  it("raises no alarm while cert-manager is on time", () => {
    const { findings, callers, certificates } = check(owned(now + day));
    expect(findings).toEqual([]);
    expect([...callers, ...certificates.filter(({ isCa }) => !isCa)].map(({ alarm }) => alarm)).toEqual([
      false,
      false,
      false,
    ]);
  });

  it("gets cert-manager's procedure, not a repair, once cert-manager is late", () => {
    const { sentence, commands } = render(owned(now - day));
    expect(sentence).toMatch(/automatic renewal is overdue.*managed by cert-manager \(shop\/policy\)/);
    expect(commands.join("\n")).toContain("cmctl renew");
    expect(commands.join("\n")).not.toContain("perennial renew");
  });
});

describe("a failure that no certificate explains", () => {
  it.each<[string, Partial<InClusterFacts>, CallerOptions, string]>([
    ["valid", {}, {}, "backend-front-proxy"],
    ["ignored", {}, { skipsVerification: true }, "backend-front-proxy"],
    [
      "unknown",
      { backends: [makeBackend([makePod(leaf), makePod(null, { name: "policy-2" })])] },
      {},
      "backend-allow-probes",
    ],
  ])("calls the certificate %s", (certificate, changes, options, action) => {
    const facts = { ...withCaller(leaf, { kind: "apiservice", call: failed, ...options }), ...changes };
    expect(check(facts).findings).toMatchObject([
      { code: "backend-call-failed", params: { certificate, reason: "503" } },
    ]);
    expect(render(facts).codes).toEqual([action, "backend-read-log"]);
  });

  it("is not reported in addition to an expired certificate", () => {
    expect(summarize(withCaller(expired, { kind: "conversion", call: failed }))).toEqual([
      "critical backend-certificate-expired crd/policy",
    ]);
  });

  it("is a missing Service or a lack of Ready pods, which is only a note for a fail-open webhook", () => {
    const backends = [makeBackend([makePod(leaf, { isReady: false })])];
    const failOpen = withCaller(leaf, { admission: { failurePolicy: "Ignore" } });
    expect(summarize(makeWebhookFacts(ca, leaf, { backends }))).toEqual([
      "critical backend-unavailable webhook/policy",
    ]);
    expect(summarize({ ...failOpen, backends })).toEqual(["info backend-unavailable webhook/policy"]);
    const missing = makeFacts({
      callers: [makeCaller([makeCa({ to: -1 })])],
      backends: [{ address: policyAddress, state: "missing", pods: [], workloads: [] }],
    });
    expect(check(missing).findings).toMatchObject([
      { code: "backend-unavailable", params: { why: "service-missing" } },
    ]);
  });
});

describe("a suspended webhook", () => {
  const marked = (value: string, failurePolicy: "Fail" | "Ignore"): InClusterFacts =>
    withCaller(leaf, {
      admission: { failurePolicy },
      metadata: { annotations: { [suspensionAnnotation]: value } },
    });
  const mark = JSON.stringify({ run: "r1", webhooks: ["hook0.policy.example.com"] });

  it("is reported until its failure policy is restored", () => {
    expect(summarize(marked(mark, "Ignore"))).toEqual(["warning webhook-suspended webhook/policy"]);
    expect(summarize(marked(mark, "Fail"))).toEqual([]);
  });

  it.each(["{", "null", '{"run":1,"webhooks":[]}'])("is not inferred from the annotation %s", (value) => {
    expect(summarize(marked(value, "Ignore"))).toEqual([]);
  });
});

function nextOf(findings: readonly AnyFinding[]): string {
  const step = nextStep({
    facts: null,
    findings,
    withinSeconds: 0,
    hasClusterFile: false,
    peers: null,
    plan: () => null,
  });
  return step.code === "resolve-finding" ? step.finding.name : step.code;
}

describe("the order of findings and the next step", () => {
  it("follow the effect, also in text", () => {
    const facts = several({
      open: { admission: { ...forPods, failurePolicy: "Ignore" } },
      other: {},
      api: { kind: "apiservice" },
      crd: { kind: "conversion", isMismatched: true },
      nodes: { admission: { rules: [makeRule("nodes")] }, isMismatched: true },
      pods: forPodsIn("apps"),
    });
    const { findings } = check(facts);
    const names = [
      "webhook/pods",
      "webhook/nodes",
      "crd/crd",
      "apiservice/api",
      "webhook/other",
      "webhook/open",
    ];
    expect(findings.map(({ name }) => name)).toEqual(names);
    expect(
      renderFindingGroups(findings, context, "en").map(({ sentence }) => sentence.split(":")[0]),
    ).toEqual(names);
    expect(nextOf(findings)).toBe("webhook/pods");
  });

  it("put a problem of the nodes first, and skip notes", () => {
    const onNode = { ...finding("authority-missing", {}), severity: "critical", name: "ca" } as const;
    expect(nextOf([...check(makeWebhookFacts(ca, expired)).findings, onNode])).toBe("ca");
    expect(nextOf(check(withCaller(expired, { admission: { rules: [] } })).findings)).toBe("none");
  });

  it("advise --suspend-webhooks only for a webhook that blocks its own repair", () => {
    expect(render(withCaller(expired, { admission: forPods }))).toMatchObject({
      codes: ["backend-repair-suspending"],
      commands: ["perennial repair webhook/policy --kubeconfig /k --suspend-webhooks"],
    });
  });

  it("start with the webhook that blocks the repair of another", () => {
    const facts = several({ first: forPodsIn("apps"), blocker: forPodsIn("first") });
    expect(summarize(facts)[0]).toContain("webhook/first");
    expect(render(facts).commands).toEqual(["perennial repair webhook/blocker --kubeconfig /k"]);
    expect(nextOf(check(facts).findings)).toBe("webhook/blocker");
  });

  it("never advise a repair that the planner refuses", () => {
    const { codes, commands } = render(makeWebhookFacts(ca, expired, { stored: [] }));
    expect(codes).toContain("repair-restart-workload");
    expect(commands.join("\n")).not.toContain("perennial renew");
  });
});

describe("a backend that was not seen to work", () => {
  const refused = { state: "failed", reason: makeReason("connection-refused") } as const;
  const withPods = (...pods: Parameters<typeof makeBackend>[0]) =>
    makeWebhookFacts(ca, leaf, { backends: [makeBackend(pods)] });

  it("is unknown without a probe, although its Secret is valid, and keeps its expiry", () => {
    const facts = withPods(makePod(null));
    expect(check(facts)).toMatchObject({
      findings: [],
      callers: [{ status: "unknown", alarm: true, notAfter: leaf.certificate.notAfter }],
    });
    const callers = [makeCaller([ca], { kind: "apiservice", call: { state: "succeeded" } })];
    expect(check({ ...facts, callers }).callers).toMatchObject([{ status: "healthy" }]);
  });

  it.each([
    ["info", refused],
    ["warning", { ...refused, reason: foreignText("no TLS"), isPlaintext: true }],
  ] as const)("is listed as not checked (%s) if a Ready pod fails the handshake", (severity, served) => {
    const facts = withPods(makePod(leaf), makePod(null, { name: "policy-2", served }));
    expect(summarize(facts)).toEqual([`${severity} in-cluster-not-checked cluster`]);
    expect(check(facts)).toMatchObject({
      callers: [{ status: "unknown" }],
      unchecked: [{ what: "pods/shop/policy-2", reason: served.reason }],
    });
  });

  it("ignores the handshake of a pod that is not Ready", () => {
    const facts = withPods(
      makePod(leaf),
      makePod(null, { name: "policy-2", served: refused, isReady: false }),
    );
    expect(check(facts)).toMatchObject({ findings: [], callers: [{ status: "healthy" }] });
  });

  it.each([
    ["has a certificate of another CA", { stored: [makeTlsSecret(makeLeaf(otherCa))] }],
    [
      "is missing",
      {
        stored: [],
        backends: [
          { ...makeBackend([makePod(leaf)]), missingSecrets: [{ name: "policy-tls", isOptional: false }] },
        ],
      },
    ],
  ])("is at risk, and not exported as failing, if its pods work but their Secret %s", (_, changes) => {
    const result = check(makeWebhookFacts(ca, leaf, changes));
    expect(result.callers).toMatchObject([{ status: "at-risk" }]);
    const samples = new Map(listInClusterSamples("a", summarizeInCluster(result)));
    expect(samples.get("perennial_caller_failing")).toEqual([[expect.anything(), 0]]);
  });

  it("fails if its Service lacks the port", () => {
    const backends = [{ ...makeBackend([makePod(null, { port: null })]), lacksPort: true } as const];
    const facts = makeWebhookFacts(ca, leaf, { backends });
    expect(summarize(facts)).toEqual(["critical backend-unavailable webhook/policy"]);
    expect(check(facts).callers).toMatchObject([{ status: "failing" }]);
    expect(render(facts).sentence).toContain("the Service has no port 443");
  });

  it("fails with an empty caBundle, unless a call succeeded or it has a URL", () => {
    const blind = (options: CallerOptions) =>
      makeFacts({
        callers: [makeCaller([], options)],
        backends: [makeBackend([makePod(null)], options.address)],
      });
    expect(summarize(blind({}))).toEqual(["critical backend-bundle-mismatch webhook/policy"]);
    expect(render(blind({})).sentence).toContain(
      "the caBundle is empty or contains no readable certificate; ",
    );
    expect(summarize(blind({ kind: "conversion", call: { state: "succeeded" } }))).toEqual([
      "warning backend-not-checked cluster",
    ]);
    const external = blind({ address: { kind: "url", host: "a.example.com", port: 443 } });
    expect(summarize(external)).toEqual(["info backend-not-checked cluster"]);
    expect(listCoverageGaps(check(external).findings)).toMatchObject([
      { items: ["a.example.com:443"], isRequired: false },
    ]);
  });

  it.each(["found", "missing"] as const)("is not failing while it is only a note (Service %s)", (state) => {
    const facts = {
      ...withCaller(leaf, { admission: { failurePolicy: "Ignore" } }),
      backends: [{ ...makeBackend([]), state }],
    };
    expect(summarize(facts)).toEqual(["info backend-unavailable webhook/policy"]);
    expect(check(facts).callers).toMatchObject([{ status: "unavailable" }]);
    const samples = new Map(listInClusterSamples("a", summarizeInCluster(check(facts))));
    expect(samples.get("perennial_caller_failing")).toEqual([]);
  });
});

describe("a certificate that the API server cannot use", () => {
  const notCa = makeLeaf(ca, { names: ["other"] });

  it.each([
    [ca, ["clientAuth"], "allows only client authentication", "只允许用于客户端认证"],
    [
      ca,
      ["clientAuth", "codeSigning"],
      "has clientAuth, codeSigning, but not serverAuth",
      "clientAuth、codeSigning",
    ],
    [notCa, ["serverAuth"], "(CN=other) is not allowed to sign certificates", "（CN=other）无权签发证书"],
  ])("is reported with the reason (%#)", (issuer, usages, english, chinese) => {
    // Only a CA can issue, so a CA with the same name and key signs for the certificate that is not one.
    const signer = issuer === notCa ? makeCa({ name: "other", key: notCa.key }) : issuer;
    const facts = makeWebhookFacts(issuer, makeLeaf(signer, { usages }));
    expect(render(facts).sentence).toContain(english);
    expect(render(facts, "zh").sentence).toContain(chinese);
  });
});

describe("the expiry date of a caller that rejects a valid certificate", () => {
  const foreign = makeLeaf(otherCa, { to: 50 });

  it.each<[string, Pair, Partial<InClusterFacts>]>([
    ["has another name", makeLeaf(ca, { to: 50, names: ["other.shop.svc"] }), {}],
    ["only a stale pod serves", leaf, { backends: [makeBackend([makePod(foreign)])] }],
    ["was only read from the Secret", foreign, { backends: [makeBackend([makePod(null)])] }],
  ])("is that of a certificate that %s, and raises no expiry alert", (_, stored, changes) => {
    expect(check(makeWebhookFacts(ca, stored, changes)).callers).toMatchObject([
      { status: "failing", notAfter: now + 50 * day, alarm: false },
    ]);
  });
});
