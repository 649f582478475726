// The conversion of API objects to facts.
import { createHash } from "node:crypto";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { Json } from "../../../src/core/model/untrusted-json.ts";
import { parseCallers } from "../../../src/drivers/kubernetes/in-cluster/parse-callers.ts";
import { toStoredObject } from "../../../src/drivers/kubernetes/in-cluster/parse-stored.ts";
import { parseGatewayReferences } from "../../../src/drivers/kubernetes/in-cluster/read-users.ts";
import { parseDataObject } from "../../../src/drivers/kubernetes/resources/data-objects.ts";
import { certificatePem, keyPem, makeAuthority, makeLeaf } from "../../../src/lab/lab-issuer.ts";
import { sampleSize } from "../../support/cases.ts";
import { kubeconfigText } from "../../support/kubeconfig-text.ts";
import { valid, years } from "../../support/machine-time.ts";

const ca = await makeAuthority("ca", "ECDSA-P256", years);
const leaf = await makeLeaf(ca, "RSA-2048", { ...valid, commonName: "leaf", usages: ["clientAuth"] });
const [caPem, leafPem, key] = [certificatePem(ca), certificatePem(leaf), keyPem(leaf)].map((pem) =>
  Buffer.from(pem).toString(),
) as [string, string, string];
const base64 = (text: string): string => Buffer.from(text).toString("base64");

function parseSecret(value: string, more: Json = {}, isDetailed = true) {
  const item = { metadata: { namespace: "shop", name: "web" }, data: { value: base64(value) }, ...more };
  return toStoredObject(parseDataObject(item), { resource: "secrets", isDetailed, isInScope: true });
}

const yamlKubeconfig = `apiVersion: v1
clusters:
- cluster:
    certificate-authority-data: ${base64(caPem)}
    server: https://10.0.0.1:6443
  name: a
kind: Config
users:
- name: admin
  user:
    client-certificate-data: ${base64(leafPem)}
    client-key-data: ${base64(key)}
`;

describe("a value of a Secret", () => {
  it.each([
    ["a chain and its key", leafPem + caPem + key, "pem"],
    ["CRLF and comments", `# leaf\n${leafPem}# CA\n${caPem}${key}`.replaceAll("\n", "\r\n"), "pem"],
    ["a YAML kubeconfig", yamlKubeconfig, "kubeconfig"],
    ["a JSON kubeconfig", kubeconfigText({ authority: ca, pair: leaf, port: 1 }), "kubeconfig"],
    ["indented YAML", `tls: |\n${(leafPem + caPem + key).replaceAll(/^/gm, "  ")}`, "text"],
    ["JSON strings", JSON.stringify({ leafPem, caPem, key }), "text"],
    ["base64 in JSON", JSON.stringify([leafPem, caPem, key].map(base64)), "text"],
  ])("is read from %s", (_, value, form) => {
    const [field] = parseSecret(value)!.fields;
    expect({ ...field, certificates: field!.certificates.map(({ der }) => der) }).toEqual({
      key: "value",
      form,
      sha256: createHash("sha256").update(base64(value)).digest("hex"),
      certificates: [leaf, ca].map(({ certificateDer }) => Uint8Array.from(certificateDer)),
      hasPrivateKey: true,
      publicKeys: [Uint8Array.from(leaf.key.spkiDer)],
    });
  });

  it("has no hash and no public key outside the namespaces of backends", () => {
    expect(parseSecret(key, {}, false)?.fields).toEqual([
      { key: "value", form: "pem", sha256: "", certificates: [], hasPrivateKey: true, publicKeys: [] },
    ]);
  });

  it("keeps the certificates next to a damaged one", () => {
    const damaged = leafPem.replace(/\nMII./, "\nAAAA");
    const [field] = parseSecret(damaged + leafPem.slice(0, 200) + "\n" + caPem)!.fields;
    expect(field?.certificates.map(({ der }) => der)).toEqual([Uint8Array.from(ca.certificateDer)]);
  });

  it("is not confused with a cached bundle that has the same end", () => {
    const options = { resource: "configmaps", isDetailed: false, isInScope: true, cache: new Map() } as const;
    const { fields } = toStoredObject(
      parseDataObject({ data: { a: caPem, b: caPem, c: leafPem + caPem } }),
      options,
    )!;
    expect(fields[1]?.certificates).toBe(fields[0]?.certificates);
    expect(fields[2]?.certificates).toHaveLength(2);
  });

  it("never throws, whatever is damaged", async () => {
    const values = fc.constantFrom(leafPem + key, Buffer.from(keyPem(ca)).toString(), yamlKubeconfig);
    await fc.assert(
      fc.property(values, fc.nat(), fc.nat(80), fc.string(), (text, at, length, inserted) => {
        const start = at % text.length;
        expect(() => parseSecret(text.slice(0, start) + inserted + text.slice(start + length))).not.toThrow();
      }),
      { numRuns: sampleSize(500) },
    );
  });

  it("is read in linear time", () => {
    const starts = [
      "-----BEGIN CERTIFICATE-----",
      "-----BEGIN PRIVATE KEY-----",
      "client-key-data: ",
      "\\",
      " ",
    ];
    for (const start of starts) {
      const value = `x${caPem}client-key-data -----BEGIN CERTIFICATE-----${start.repeat(2 ** 20 / start.length)}-----END CERTIFICATE-----`;
      expect(parseSecret(value)?.fields[0]?.certificates).toHaveLength(1);
    }
  });
});

describe("a Secret", () => {
  it.each(["helm.sh/release.v1", "kubernetes.io/service-account-token"])("of type %s is skipped", (type) => {
    expect(parseSecret(caPem, { type })).toBeNull();
  });

  it.each([
    ["at the recorded time", valid.notBefore + 60_000, valid.notBefore + 60_000],
    ["after its certificate was issued, although Kubernetes 1.24 kept an earlier time", 0, valid.notBefore],
  ])("was last written %s", (_, recorded, expected) => {
    const write = { manager: "helm", time: new Date(recorded).toISOString(), fieldsV1: { "f:data": {} } };
    expect(parseSecret(leafPem + caPem, { metadata: { managedFields: [write] } })?.writtenAt).toBe(expected);
  });

  it("loses the annotations that can hold a key", () => {
    const annotations = {
      "kubectl.kubernetes.io/last-applied-configuration": "{}",
      "kapp.k14s.io/original": "x".repeat(2000),
      short: Buffer.from(keyPem(ca)).toString(),
      "meta.helm.sh/release-name": "web",
    };
    expect(parseSecret(caPem, { metadata: { annotations } })?.metadata.annotations).toEqual({
      "meta.helm.sh/release-name": "web",
    });
  });
});

describe("the callers of an object", () => {
  it("exclude local APIServices, and definitions without a conversion webhook", () => {
    expect(parseCallers("apiservice", { spec: { group: "apps", version: "v1", service: null } })).toEqual([]);
    expect(parseCallers("conversion", { spec: { conversion: { strategy: "None" } } })).toEqual([]);
  });

  it("have the host of a URL, and no hash without a caBundle", () => {
    const webhooks = [{ name: "a", clientConfig: { url: "https://[fd00::1]/check" } }];
    expect(parseCallers("mutating", { webhooks })[0]?.caller).toMatchObject({
      address: { kind: "url", host: "fd00::1", port: 443 },
      bundle: { pointer: "/webhooks/0/clientConfig/caBundle", sha256: null, certificates: [] },
    });
  });

  it("count a version that is no longer served, but still stored", () => {
    const spec = {
      conversion: { strategy: "Webhook", webhook: { clientConfig: { url: "https://a" } } },
      versions: [{ name: "v0" }, { name: "v1" }, { name: "v2", served: true, storage: true }],
    };
    expect(parseCallers("conversion", { spec, status: { storedVersions: ["v1", "v2"] } })).toMatchObject([
      { caller: { versions: 2 }, callPath: null },
    ]);
  });
});

describe("a Gateway", () => {
  it("refers to Secrets in its own and in other namespaces", () => {
    const certificateRefs = [
      { name: "a" },
      { kind: "Secret", group: "", namespace: "b", name: "b" },
      { kind: "Vault", name: "c" },
    ];
    const gateway = {
      metadata: { namespace: "edge", name: "public" },
      spec: { listeners: [{}, { tls: { certificateRefs } }] },
    };
    expect(parseGatewayReferences(gateway)).toEqual({
      user: "gateway/edge/public",
      objects: ["secrets/edge/a", "secrets/b/b"],
    });
  });
});
