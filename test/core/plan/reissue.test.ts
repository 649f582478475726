// Reissuing the certificates in a Secret, and deciding whether the pods that load it can still connect.
import { describe, expect, it } from "vitest";
import {
  findBrokenTrust,
  findHeldTrust,
  type TrustDomain,
} from "../../../src/core/checks/verify/pod-trust.ts";
import { blocksInField } from "../../../src/core/codec/object-field.ts";
import type { ApiObject } from "../../../src/core/model/cluster/api-object.ts";
import { type Certificate, parseCertificate } from "../../../src/core/pki/certificate.ts";
import { subjectAltNames } from "../../../src/core/pki/extensions.ts";
import { encodePrivateKey, type PrivateKey } from "../../../src/core/pki/keys.ts";
import { encodePem } from "../../../src/core/pki/pem.ts";
import { keyMatches } from "../../../src/core/pki/verify.ts";
import { findReissuable, reissueFields } from "../../../src/core/plan/copies/reissue.ts";
import { crossSign } from "../../../src/core/plan/rotation/new-ca.ts";
import { planChainRemoval } from "../../../src/core/plan/rotation/secret-leaves.ts";
import { parsePod } from "../../../src/drivers/kubernetes/resources/pods.ts";
import { day, makeCa, makeLeaf, now, type Pair } from "../../support/in-cluster-facts.ts";

const [oldCa, newCa] = [makeCa({ name: "etcd-ca" }), makeCa({ name: "etcd-ca@2" })];
const serial = Uint8Array.of(7);
const cross = parseCertificate(
  crossSign(
    newCa.certificate,
    { old: oldCa.certificate, key: newCa.key, at: now, newSerial: () => serial },
    oldCa.key,
  )!,
);
const clientOf = (ca: Pair, to = 300): Pair => makeLeaf(ca, { to, usages: ["clientAuth"] });
const [client, server] = [clientOf(oldCa), makeLeaf(oldCa)];
const base64 = (text: string): string => Buffer.from(text).toString("base64");

function pem(...items: readonly (Certificate | PrivateKey)[]): string {
  return Buffer.concat(
    items.map((one) =>
      "der" in one ? encodePem("CERTIFICATE", one.der) : encodePrivateKey(one.keyObject, "pkcs8"),
    ),
  ).toString();
}

function secret(values: readonly string[], changes: Partial<ApiObject> = {}): ApiObject {
  return {
    ref: { group: "", version: "v1", resource: "secrets", namespace: "shop", name: "tls" },
    uid: "1",
    resourceVersion: "1",
    isImmutable: false,
    isPublished: false,
    owner: null,
    fields: values.map((value, index) => ({
      pointer: `/data/${index}`,
      encoding: "base64",
      value: base64(value),
    })),
    ...changes,
  };
}

function reissue(object: ApiObject, { from = oldCa, chain = undefined as Certificate | undefined } = {}) {
  const { key } = makeCa();
  const leaves = findReissuable(object, from.certificate).leaves.map((leaf) => ({ leaf, key, serial }));
  const fields = reissueFields(object, {
    issuer: newCa.certificate,
    issuerKey: newCa.key,
    leaves,
    notBefore: now,
    notAfter: now + 9000 * day,
    chain,
  });
  const [leaf] = findReissuable({ ...object, fields }, newCa.certificate).leaves;
  return {
    key,
    fields,
    leaf: leaf!.certificate,
    texts: fields.map(({ value }) => Buffer.from(value, "base64").toString()),
  };
}

describe("reissuing", () => {
  it.each<[string, (pair: Pair) => readonly string[]]>([
    ["separate fields", ({ certificate, key }) => [pem(certificate), pem(key)]],
    ["a combined PEM", ({ certificate, key }) => [`# client\n${pem(key, certificate)}`]],
    [
      "a kubeconfig",
      ({ certificate, key }) => [
        `client-certificate-data: ${base64(pem(certificate))}\nclient-key-data: ${base64(pem(key))}\ncertificate-authority-data: ${base64(pem(oldCa.certificate))}\n`,
      ],
    ],
  ])("replaces only the client's certificate and key in %s", (_, layout) => {
    const { key, leaf, texts } = reissue(secret([...layout(client), pem(oldCa.certificate)]));
    expect(texts).toEqual(layout({ certificate: leaf, key }));
    expect(Buffer.from(leaf.subjectDer)).toEqual(Buffer.from(client.certificate.subjectDer));
    expect(subjectAltNames(leaf)).toMatchObject([{ value: "policy.shop.svc" }]);
    expect(leaf.notAfter).toBe(newCa.certificate.notAfter);
  });

  it("replaces a server's chain, keeps unrelated CAs, and adds the cross-signed certificate only once", () => {
    const other = makeCa().certificate;
    const first = reissue(secret([pem(server.certificate, oldCa.certificate, other), pem(server.key)]), {
      chain: cross,
    });
    expect(first.texts[0]).toBe(pem(first.leaf, cross, newCa.certificate, other));
    const second = reissue(secret(first.texts), { from: newCa, chain: cross });
    expect(blocksInField(second.fields[0]!)).toHaveLength(4);
  });

  it("gives a client the cross-signed certificate, until the old CA is no longer trusted", () => {
    const { leaf, texts } = reissue(secret([pem(client.certificate), pem(client.key)]), { chain: cross });
    expect(texts[0]).toBe(pem(leaf, cross));
    expect(planChainRemoval(secret(texts), { cross, trusted: ["new", "old"] })).toEqual([]);
    expect(planChainRemoval(secret(texts), { cross, trusted: ["new"] })).toMatchObject([
      { value: base64(pem(leaf)) },
    ]);
  });

  it("keeps a key that a certificate of another CA shares", () => {
    const { leaf } = reissue(
      secret([pem(client.certificate), pem(client.key), pem(makeCa({ key: client.key }).certificate)]),
    );
    expect(keyMatches(leaf, client.key)).toBe(true);
  });

  const pair = [pem(client.certificate, client.key)];
  it.each([
    ["immutable", secret(pair, { isImmutable: true })],
    ["managed", secret(pair, { owner: { tool: "flux", name: "apps" } })],
    ["no-key", secret([pem(client.certificate, server.key)])],
    ["intermediate", secret([pem(cross, newCa.key)])],
    [null, secret([pem(oldCa.certificate, oldCa.key)])],
  ])("finds the obstacle %s", (obstacle, object) => {
    expect(findReissuable(object, oldCa.certificate)).toEqual({ leaves: [], obstacle });
  });
});

describe("a pod's trust", () => {
  const leaf = makeLeaf(newCa).certificate;
  const both = [newCa.certificate, oldCa.certificate];
  const paused: TrustDomain = {
    name: "etcd-ca",
    chains: [{ leaf, certificates: [leaf, cross] }],
    trusted: both,
    known: both,
    rotations: [{ startedAt: now - day, old: [oldCa.certificate] }],
    isRotating: true,
  };
  const unchained = { ...paused, chains: [{ leaf, certificates: [leaf] }] };
  const finished = { ...unchained, trusted: [newCa.certificate], isRotating: false };
  const holding = (ca: Pair, { certificate, key } = clientOf(ca)): string =>
    pem(ca.certificate, certificate, key);
  const sameKey = (to: number): string => pem(makeCa({ name: "etcd-ca@2", key: newCa.key, to }).certificate);

  it.each<[string, TrustDomain, string, number, readonly string[]]>([
    ["the old CA while the chain is sent", paused, holding(oldCa), 2, []],
    ["the old CA without the chain", unchained, holding(oldCa), 0, ["ca"]],
    ["both CAs, but started before, without the chain", unchained, pem(...both), 2, ["not-reloaded"]],
    ["an old client certificate after the rotation", finished, holding(newCa, client), 0, ["client"]],
    ["an expired client certificate", finished, holding(newCa, clientOf(newCa, -1)), 0, ["client"]],
    ["the new CA, but started before the rotation", finished, holding(newCa), 2, ["not-reloaded"]],
    ["the new CA", finished, holding(newCa), 0, []],
    ["another cluster's CA of the same name", finished, holding(makeCa({ name: "etcd-ca" })), 2, []],
    ["its own serving certificate from the old CA", finished, holding(oldCa, server), 2, []],
    ["a valid earlier certificate of the same key", finished, sameKey(1), 0, []],
    ["an expired earlier certificate of the same key", finished, sameKey(-1), 0, ["ca"]],
  ])("with %s", (...[, domain, content, ageDays, faults]) => {
    const pod = {
      ...parsePod({ metadata: { namespace: "shop", name: "web" } }),
      objects: ["secrets/shop/tls"],
      startedAt: now - ageDays * day,
    };
    const held = findHeldTrust(secret([content]), [domain]);
    expect(findBrokenTrust(held, [pod], { updates: [], at: now }).map(({ fault }) => fault)).toEqual(faults);
    expect(findBrokenTrust(held, [], { updates: [], at: now })).toEqual([]);
  });
});
