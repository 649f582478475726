// Which objects count as copies, which get a private key, and which workloads are restarted.
import { createPrivateKey, createPublicKey } from "node:crypto";
import { beforeAll, describe, expect, it } from "vitest";
import { copyFindings } from "../../../src/core/checks/verify/api-copies.ts";
import { tryParseObjectName } from "../../../src/core/model/cluster/api-object.ts";
import type { Pod } from "../../../src/core/model/cluster/pod.ts";
import type { Workload } from "../../../src/core/model/cluster/workload.ts";
import type { PublishedCa } from "../../../src/core/model/pki/ca-copies.ts";
import type { StaleCopy, WorkloadRule } from "../../../src/core/model/plan/stage.ts";
import type { Json } from "../../../src/core/model/untrusted-json.ts";
import { parseCertificate } from "../../../src/core/pki/certificate.ts";
import { sha256Hex } from "../../../src/core/pki/fingerprints.ts";
import { findDueLeaf } from "../../../src/core/plan/copies/due-leaves.ts";
import {
  matchObject,
  type CopySource,
  type CopySources,
  updateFields,
} from "../../../src/core/plan/copies/match.ts";
import { selectCopy, selectWorkloads } from "../../../src/core/plan/copies/select.ts";
import { toSurvey } from "../../../src/core/plan/copies/stage-plan.ts";
import { toApiObject } from "../../../src/drivers/kubernetes/object-fields.ts";
import { parsePod } from "../../../src/drivers/kubernetes/resources/pods.ts";
import {
  certificatePem,
  keyPem,
  type LabPair,
  type LeafRequest,
  makeAuthority,
  makeLeaf,
} from "../../../src/lab/lab-issuer.ts";
import { surveyLines } from "../../../src/report/text/plans/stage-text.ts";
import { day, expired, now, valid, years } from "../../support/machine-time.ts";

const identity = { commonName: "etcd-client", organizations: ["readers"], usages: ["clientAuth"] };
const made = {} as { ca: LabPair; current: LabPair; old: LabPair; sources: CopySources };
const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();
const pairOf = (pair: LabPair) => ({ crt: text(certificatePem(pair)), key: text(keyPem(pair)) });
const leaf = (change: Partial<LeafRequest>, ca = made.ca) =>
  makeLeaf(ca, "ECDSA-P256", { ...identity, ...expired, ...change });

function toSource(name: string, { certificateDer }: LabPair): CopySource {
  return { id: name, name, certificate: parseCertificate(certificateDer), replaces: undefined };
}

function configMap(data: Json, more: Json = {}) {
  return toApiObject(
    { group: "", version: "v1", resource: "configmaps" },
    { metadata: { namespace: "a", name: "b" }, data, ...more },
  );
}

function select(data: Json, more: Json = {}): StaleCopy | undefined {
  return selectCopy(configMap(data, more), made.sources, { isNamed: true, others: "list" })?.copy;
}

function update(data: Json): Json {
  const object = configMap(data);
  const fields = updateFields(
    object,
    matchObject(object, made.sources),
    new Map([["client", made.current.key]]),
  );
  return Object.fromEntries(fields.map(({ pointer, value }) => [pointer.slice("/data/".length), value]));
}

beforeAll(async () => {
  made.ca = await makeAuthority("etcd-ca", "ECDSA-P256", years);
  [made.current, made.old] = [await leaf(valid), await leaf({})];
  const ca = toSource("ca", made.ca);
  made.sources = {
    authorities: [ca],
    leaves: [{ ...toSource("client", made.current), issuer: ca.certificate }],
  };
});

describe("a leaf certificate in an object", () => {
  it("is a copy if the CA signed it for the same identity", () => {
    expect(select(pairOf(made.old))).toMatchObject({ verdict: "update", hasKey: true, sources: ["client"] });
    expect(select(pairOf(made.current))).toBeUndefined();
  });

  it.each<[string, Partial<LeafRequest>]>([
    ["another name", { commonName: "tenant" }],
    ["fewer groups", { organizations: [] }],
    ["other usages", { usages: ["serverAuth"] }],
    ["other alternative names", { sans: [{ kind: "dns", value: "a.example" }] }],
    ["a later expiry date", { notAfter: now + 5 * day }],
  ])("is not a copy with %s", async (_, change) => {
    expect(select(pairOf(await leaf(change)))).toBeUndefined();
  });

  it("is not a copy if another CA of the same name signed it", async () => {
    expect(
      select(pairOf(await leaf({}, await makeAuthority("etcd-ca", "ECDSA-P256", years)))),
    ).toBeUndefined();
  });

  it("gets no private key unless the object holds its key, not just a matching public part", async () => {
    const { crt } = pairOf(made.old);
    const stranger = await leaf({});
    const sec1 = (pair: LabPair): Buffer => pair.key.keyObject.export({ type: "sec1", format: "der" });
    // The public point is the last 65 bytes of an SEC1 key.
    const der = Buffer.concat([sec1(stranger).subarray(0, -65), sec1(made.old).subarray(-65)]);
    const forged = createPrivateKey({ key: der, type: "sec1", format: "der" });
    expect(createPublicKey(forged).export({ format: "jwk" })).toEqual(
      createPublicKey(made.old.key.keyObject).export({ format: "jwk" }),
    );

    for (const key of ["", pairOf(stranger).key, forged.export({ type: "sec1", format: "pem" })]) {
      expect(select({ crt, key })).toMatchObject({ verdict: "no-key", hasKey: false });
      expect(update({ crt, key })).toEqual({});
    }
  });

  it("is replaced without a change to its neighbours or to the format of its key", async () => {
    const other = pairOf(await leaf({ commonName: "other" }));
    const pkcs8 = ({ key }: LabPair): string => key.keyObject.export({ type: "pkcs8", format: "pem" });
    const bundle = (pair: LabPair): string =>
      `# 注释\n${pairOf(pair).crt}${other.crt}${other.key}${pkcs8(pair)}`;
    expect(update({ bundle: bundle(made.old), ...other })).toEqual({ bundle: bundle(made.current) });
  });

  it("is reported without its key even if the object also holds an outdated CA certificate", () => {
    const ca = toSource("ca", made.ca);
    const replaces = { sha256: sha256Hex(ca.certificate.der), notAfter: ca.certificate.notAfter };
    const sources = { ...made.sources, authorities: [{ ...ca, replaces }] };
    const object = configMap({ ca: pairOf(made.ca).crt, crt: pairOf(made.old).crt });
    const copies = [selectCopy(object, sources, { isNamed: true, others: "list" })!];
    const survey = toSurvey({ id: "copies" }, { copies, workloads: [], unchecked: [] });
    const context = { node: "m1", path: "", ca: { name: "ca", path: "" }, at: now };
    expect(copyFindings([survey], context).map(({ params }) => params)).toMatchObject([
      { verdict: "update", sources: ["ca"] },
      { verdict: "no-key", sources: ["client"] },
    ]);
    expect(surveyLines(survey, { lang: "en", at: now, targetArgs: [] }).join("\n")).toMatch(
      /private key:\n +- configmaps\/a\/b: client; expired/,
    );
  });

  it("is not written in an immutable object", () => {
    expect(select(pairOf(made.old), { immutable: true })?.verdict).toBe("immutable");
  });

  it.each([
    [
      { ownerReferences: [{ controller: true, kind: "ExternalSecret", name: "x" }] },
      { tool: "operator", name: "ExternalSecret/x" },
    ],
    [
      { annotations: { "argocd.argoproj.io/tracking-id": "app:/ConfigMap:a/b" } },
      { tool: "argo-cd", name: "app" },
    ],
    [{ labels: { heritage: "Helm", release: "calico" } }, { tool: "helm", name: "calico" }],
    [{ labels: { release: "stable" } }, null],
  ])("names the tool that would revert it: %j", (metadata, owner) => {
    expect(select(pairOf(made.old), { metadata })?.owner).toEqual(owner);
  });
});

describe("a leaf certificate that is no copy", () => {
  const web = (change: Partial<LeafRequest> = {}, ca = made.ca) => leaf({ commonName: "web", ...change }, ca);
  const find = (data: Json, sources = made.sources) =>
    findDueLeaf(
      configMap(data),
      { ...sources, stored: made.sources },
      { at: now, withinSeconds: 30 * 86_400, isNamed: false },
    );

  it("is reported if a cluster CA signed it and it is due", async () => {
    const pair = pairOf(await web());
    expect(find(pair)).toMatchObject({ commonName: "web", authority: "ca", hasKey: true });
    expect(find({ crt: pair.crt })).toMatchObject({ hasKey: false });
    expect(find(pairOf(await web({ notBefore: now - 345 * day, notAfter: now + 20 * day })))).not.toBeNull();
  });

  it("is not reported if it is valid, short-lived and fresh, or from another CA", async () => {
    expect(find(pairOf(await web({ notBefore: now - 325 * day, notAfter: now + 40 * day })))).toBeNull();
    expect(find(pairOf(await web({ notBefore: now - day, notAfter: now + 6 * day })))).toBeNull();
    expect(find(pairOf(await web({}, await makeAuthority("etcd-ca", "ECDSA-P256", years))))).toBeNull();
  });

  it("is not confused with a copy whose original on the node has expired", () => {
    expect(find(pairOf(made.old), { ...made.sources, leaves: [] })).toBeNull();
  });
});

it("limits the copies listed in a survey, except those that the run changes", () => {
  const found = (data: Json) => selectCopy(configMap(data), made.sources, { isNamed: true, others: "list" })!;
  const [keyless, updated] = [found({ crt: pairOf(made.old).crt }), found(pairOf(made.old))];
  const copies = [keyless, updated].flatMap((one) => Array.from({ length: 600 }, () => one));
  const survey = toSurvey({ id: "copies" }, { copies, workloads: [], unchecked: [] });
  expect(survey.copies.filter(({ verdict }) => verdict === "update")).toHaveLength(600);
  expect([survey.copies.length, survey.omitted]).toEqual([1100, 100]);
});

describe("a pod that holds the old CA", () => {
  function decide(
    workload: Partial<Workload>,
    rule: Partial<WorkloadRule> = {},
    change: Partial<Pod> = {},
    copies: readonly StaleCopy[] = [],
    published: readonly PublishedCa[] = [],
  ) {
    const ca = {
      ...toSource("ca", made.ca),
      replaces: { sha256: sha256Hex(new Uint8Array()), notAfter: now + day },
    };
    const pod: Pod = {
      ...parsePod({}),
      workload: { kind: "deployment", namespace: "shop", name: "web", hasEmptyDir: false, ...workload },
      uid: "1",
      createdAt: now - 20 * day,
      objects: [],
      mountsCa: true,
      caLoadedAt: now - 20 * day,
      ...change,
    };
    const running = { pods: [pod], published, loopbacks: new Map() };
    return selectWorkloads({
      rule: { oldCa: "kube-system", named: [], ...rule },
      sources: { authorities: [ca], leaves: [] },
      copies,
      running,
      at: now,
    })[0];
  }

  it.each<[Partial<Workload>, WorkloadRule["oldCa"], string]>([
    [{ namespace: "kube-system" }, "kube-system", "restart"],
    [{ namespace: "kube-system", kind: "daemonset" }, "kube-system", "restart"],
    [{ namespace: "kube-system", kind: "statefulset" }, "kube-system", "not-selected"],
    [{ namespace: "kube-system", hasEmptyDir: true }, "kube-system", "needs-naming"],
    [{}, "kube-system", "not-selected"],
    [{ kind: "statefulset" }, "all", "restart"],
    [{ hasEmptyDir: true }, "all", "needs-naming"],
    [{ kind: "pod" }, "all", "needs-naming"],
  ])("%j with the rule %s: %s", (workload, oldCa, verdict) => {
    expect(decide(workload, { oldCa })).toMatchObject({ verdict, failsAt: now + day });
  });

  it("is restarted despite an emptyDir when it is named", () => {
    expect(decide({ hasEmptyDir: true }, { named: [tryParseObjectName("deploy/shop/web")!] })?.verdict).toBe(
      "restart",
    );
  });

  it("is not affected if it mounts no token, or was created after the renewal", () => {
    expect(decide({}, { oldCa: "all" }, { mountsCa: false })).toBeUndefined();
    expect(decide({}, { oldCa: "all" }, { createdAt: now, caLoadedAt: now })).toBeUndefined();
  });

  it.each([
    ["affected if the API records no write", null, true],
    ["affected if the API records only the creation, as before Kubernetes 1.25", now - 20 * day, true],
    ["not affected if the API records an earlier write", now - 60_000, false],
  ])("and was created a second ago is %s", (_, writtenAt, isAffected) => {
    const createdAt = now - 20 * day;
    const { notBefore } = toSource("ca", made.ca).certificate;
    const published = { namespace: "shop", pem: "", createdAt, writtenAt };
    const young = { createdAt: now - 1000, caLoadedAt: now - 1000 };

    expect(notBefore).toBeLessThan(young.createdAt);
    expect(decide({}, { oldCa: "all" }, young, [], [published]) !== undefined).toBe(isAffected);
  });

  it.each([
    ["affected if its container started during the recovery", -60, 10, null, true],
    ["affected if it was created while the CA is backdated", 4, 4, null, true],
    ["not affected if it was created after the CA was issued", 6, 6, null, false],
    ["not affected if its container started much later", -60, 90, null, false],
    ["not affected if the API records a write before that start", -60, 10, 6, false],
  ])("after an earlier renewal is %s", (_, createdAfter, startedAfter, writtenAfter, isAffected) => {
    const ca = toSource("ca", made.ca);
    const after = (minutes: number): number => ca.certificate.notBefore + minutes * 60_000;
    const createdAt = after(-60);
    const pod = {
      ...parsePod({}),
      createdAt: after(createdAfter),
      mountsCa: true,
      caLoadedAt: after(startedAfter),
    };
    const published = [
      { namespace: "kube-system", pem: "", createdAt, writtenAt: null },
      { namespace: "", pem: "", createdAt: pod.createdAt, writtenAt: writtenAfter && after(writtenAfter) },
    ];

    const found = selectWorkloads({
      rule: { oldCa: "all", named: [] },
      sources: { authorities: [ca], leaves: [] },
      copies: [],
      running: { pods: [pod], published, loopbacks: new Map() },
      at: now,
    });

    expect(found.length > 0).toBe(isAffected);
  });

  it("is not restarted before its namespace has the new certificate", () => {
    const object = {
      group: "",
      version: "v1",
      resource: "configmaps",
      namespace: "shop",
      name: "kube-root-ca.crt",
    };
    const late = {
      object,
      uid: "2",
      sources: ["ca"],
      notAfter: now,
      hasKey: false,
      owner: null,
      verdict: "published",
    } as const;
    expect(decide({}, { oldCa: "all" }, {}, [late])?.verdict).toBe("not-published");
  });
});
