// A certificate in a Secret or ConfigMap raises an alarm only if something depends on it and it is not being renewed on time.
import { describe, expect, it } from "vitest";
import { assessStored } from "../../../../src/core/checks/in-cluster/assess-stored.ts";
import { diagnoseBackends } from "../../../../src/core/checks/in-cluster/diagnose-backends.ts";
import type { InClusterFacts, StoredObject } from "../../../../src/core/checks/in-cluster/facts.ts";
import { storedFindings, storedRows } from "../../../../src/core/checks/in-cluster/stored-findings.ts";
import { formatObjectName } from "../../../../src/core/model/cluster/api-object.ts";
import { issueOther, lasting } from "../../../in-cluster-cases/objects.ts";
import {
  day,
  makeCa,
  makeFacts,
  makeLeaf,
  makeSecret,
  makeTlsSecret,
  makeWebhookFacts,
  now,
  type Pair,
} from "../../../support/in-cluster-facts.ts";

const ca = makeCa();
const expiredLeaf = makeLeaf(ca, { to: -1 });
const name = "secrets/shop/policy-tls";
const certManager = { annotations: { "cert-manager.io/certificate-name": "web" } };

function used(stored: readonly StoredObject[], changes: Partial<InClusterFacts> = {}): InClusterFacts {
  const users = stored.map(
    ({ metadata: { ref } }) => [formatObjectName(ref), [`deployment/${ref.namespace}/web`]] as const,
  );
  return makeFacts({ stored, users: new Map(users), ...changes });
}

function findingsIn(facts: InClusterFacts) {
  return storedFindings(facts, assessStored(facts, diagnoseBackends(facts)), { withinMs: 30 * day });
}

/** Returns the findings, and the number of rows for which an alert would fire. */
function verdict(facts: InClusterFacts) {
  const rows = storedRows(assessStored(facts, diagnoseBackends(facts)));
  return {
    findings: findingsIn(facts).map(({ severity, code }) => `${severity} ${code}`),
    alerts: rows.filter(({ alarm, notAfter }) => alarm && notAfter < now + 30 * day).length,
  };
}

const quiet = { findings: [], alerts: 0 };
const critical = { findings: ["critical stored-certificate-expired"], alerts: 1 };
const warning = { findings: ["warning stored-certificate-expiring"], alerts: 1 };

function bundle(...pairs: readonly Pair[]): StoredObject {
  return makeSecret("roots", { "ca.crt": pairs.map(({ certificate }) => certificate) });
}

describe("a Secret's use", () => {
  it("makes its expiry critical, and is named with the owner", () => {
    const facts = used([makeTlsSecret(expiredLeaf, ca, { managedBy: { tool: "flux", name: "apps" } })]);
    expect(verdict(facts)).toEqual(critical);
    expect(findingsIn(facts)).toMatchObject([
      {
        name,
        params: {
          key: "tls.crt",
          users: ["deployment/shop/web"],
          owner: { id: "flux", instance: "apps" },
          isOverdue: false,
        },
      },
    ]);
  });

  it.each([true, false])(
    "is required for an alarm, and one note lists the others (use known: %s)",
    (isUseKnown) => {
      const stored = ["a", "b"].map((namespace) => makeTlsSecret(expiredLeaf, ca, { namespace }));
      const facts = makeFacts({ stored, hasAllUsers: isUseKnown });
      expect(verdict(facts)).toEqual({ findings: ["info stored-certificates-unused"], alerts: 0 });
      expect(findingsIn(facts)).toMatchObject([{ params: { count: 2, isUseKnown } }]);
    },
  );

  it("counts even if other users could not be listed", () => {
    expect(verdict(used([makeTlsSecret(expiredLeaf, ca)], { hasAllUsers: false }))).toEqual(critical);
  });

  it("by a webhook is left to the webhook's findings", () => {
    expect(
      verdict(makeWebhookFacts(ca, expiredLeaf, { users: new Map([[name, ["deployment/shop/policy"]]]) })),
    ).toEqual(quiet);
  });

  it("is ignored outside the scope", () => {
    expect(verdict(used([{ ...makeTlsSecret(expiredLeaf), isInScope: false }]))).toEqual(quiet);
  });
});

describe("a bundle", () => {
  const old = makeCa({ to: -1 });

  it("of public roots may contain old ones, also under separate keys", () => {
    const roots = [old, ...Array.from({ length: 20 }, (_, index) => makeCa({ name: `root ${index}` }))];
    expect(verdict(used([bundle(...roots)]))).toEqual(quiet);
    const data = Object.fromEntries(roots.map(({ certificate }, index) => [`${index}.pem`, [certificate]]));
    expect(verdict(used([makeSecret("roots", data)]))).toEqual(quiet);
  });

  it("may keep an expired CA next to its successor", () => {
    expect(verdict(used([bundle(old, makeCa({ name: "renamed" }))]))).toEqual(quiet);
    expect(
      verdict(used([makeSecret("roots", { "ca-old.crt": [old.certificate], "ca.crt": [ca.certificate] })])),
    ).toEqual(quiet);
  });

  it("with only expired CAs is a warning", () => {
    expect(verdict(used([bundle(old)]))).toEqual({
      findings: ["warning stored-certificate-expired"],
      alerts: 1,
    });
  });

  it("needs its old CA while that CA's key has signed the leaf", () => {
    const secret = (issuer: Pair) => {
      const leaf = makeLeaf(issuer);
      return makeSecret("web", {
        "tls.crt": [leaf.certificate],
        "tls.key": [leaf.key],
        "ca.crt": [old.certificate, ca.certificate],
      });
    };
    expect(verdict(used([secret(old)]))).toEqual(critical);
    expect(verdict(used([secret(ca)]))).toEqual(quiet);
  });

  it("does not repeat the cluster CA", () => {
    expect(verdict(used([bundle(old)], { clusterCa: [old.certificate] }))).toEqual(quiet);
  });
});

it("a chain depends on its intermediate, but not on a cross-signed root", () => {
  const chain = (intermediateDays: number) => {
    const crossSigned = issueOther("root", lasting(900, -10), makeCa({ name: "older root" }));
    const intermediate = issueOther("intermediate", lasting(900, intermediateDays), crossSigned);
    const leaf = makeLeaf(intermediate);
    const certificates = [leaf, intermediate, crossSigned].map(({ certificate }) => certificate);
    return used([makeSecret("web", { "tls.crt": certificates, "tls.key": [leaf.key] })]);
  };
  expect(verdict(chain(400))).toEqual(quiet);
  expect(verdict(chain(10))).toEqual(warning);
});

describe("a short-lived certificate", () => {
  const issued = (period: ReturnType<typeof lasting>, renewsIn?: number) =>
    used([makeTlsSecret(makeLeaf(ca, period), ca, certManager)], {
      renewalTimes: new Map(renewsIn === undefined ? [] : [[name, now + renewsIn * day]]),
    });

  it("raises no alarm until cert-manager misses its renewal time", () => {
    expect(verdict(issued(lasting(90, 5), 1))).toEqual(quiet);
    expect(verdict(issued(lasting(90, 5), -2))).toEqual(warning);
    expect(findingsIn(issued(lasting(90, 5), -2))).toMatchObject([{ params: { isOverdue: true } }]);
  });

  it("is given some time to be issued", () => {
    expect(verdict(issued(lasting(90, 29.9), -0.1))).toEqual(quiet);
  });

  it("is due after two thirds of its lifetime if the Certificate is unknown", () => {
    expect(verdict(issued(lasting(3, 1.5)))).toEqual(quiet);
    expect(verdict(issued(lasting(3, 0.5)))).toEqual(warning);
  });

  it("is overdue outside the threshold only by cert-manager's own schedule", () => {
    expect(verdict(issued(lasting(365, 60))).findings).toEqual([]);
    expect(verdict(issued(lasting(365, 60), -60)).findings).toEqual(warning.findings);
  });

  it("is overdue even if only its Certificate refers to it", () => {
    expect(verdict({ ...issued(lasting(90, 5), -25), users: new Map() })).toEqual(warning);
  });

  it("without an owner raises an alarm", () => {
    expect(verdict(used([makeTlsSecret(makeLeaf(ca, lasting(3, 2)))]))).toEqual(warning);
  });
});

it("reports the copies of a Secret in other namespaces once, with all users", () => {
  const facts = used(["a", "b", "c"].map((namespace) => makeTlsSecret(expiredLeaf, ca, { namespace })));
  expect(verdict(facts)).toEqual(critical);
  expect(findingsIn(facts)).toMatchObject([{ params: { copies: 2, userCount: 3 } }]);
});

it("ranks by effect, and limits the findings for 5,000 Secrets", () => {
  const data = { "tls.crt": [makeLeaf(ca, { to: -50 }).certificate], "tls.key": [expiredLeaf.key] };
  const stored = Array.from({ length: 4999 }, (_, index) => makeSecret(`web-${index}`, data));
  const etcd = makeTlsSecret(makeLeaf(makeCa({ name: "etcd-ca" }), { to: -1 }));
  const facts = used([...stored, etcd]);
  const findings = findingsIn(facts);
  expect(findings).toHaveLength(51);
  expect(findings[0]).toMatchObject({ name, params: { use: "etcd-client" } });
  expect(findings.at(-1)).toMatchObject({
    code: "stored-certificates-omitted",
    severity: "critical",
    params: { count: 4950 },
  });
  expect(verdict(facts).alerts).toBe(5000);
});

it.each([
  { annotations: { "auth.openshift.io/certificate-not-after": "2026-06-17T00:00:00Z" } },
  { annotations: { "openshift.io/owning-component": "kube-apiserver" } },
  { labels: { "olm.managed": "true" } },
])("a short-lived certificate of OpenShift with %j warns only once its rotation is overdue", (metadata) => {
  const withPeriod = (from: number, to: number) =>
    used([makeTlsSecret(makeLeaf(ca, { from, to }), ca, metadata)]);
  expect(verdict(withPeriod(-14, 16))).toEqual(quiet);
  expect(verdict(withPeriod(-29.5, 0.5))).toEqual(warning);
});
