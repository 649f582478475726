// Tests one listener with client certificates of the old and the new CA. The certificates and their keys exist only in memory.
import { randomBytes } from "node:crypto";
import { createSecureContext, type SecureContext } from "node:tls";
import type { Facts } from "../../../core/checks/facts.ts";
import { evaluateResponse, type ProbeOutcome } from "../../../core/checks/key-rotation/probe-results.ts";
import type { CertificateTest } from "../../../core/checks/key-rotation/probe-targets.ts";
import { probeValidityMs } from "../../../core/checks/key-rotation/probe-token.ts";
import { getOrCompute, memoize } from "../../../core/model/memoize.ts";
import type { ListenerProbe, RotatedKey } from "../../../core/model/plan/key-rotation.ts";
import { makeReason } from "../../../core/model/reason.ts";
import { type Certificate, parseCertificate } from "../../../core/pki/certificate.ts";
import { equalBytes } from "../../../core/pki/der.ts";
import { issueLeaf } from "../../../core/pki/issue-from-scratch.ts";
import type { PrivateKey } from "../../../core/pki/keys.ts";
import { encodePem, parsePem } from "../../../core/pki/pem.ts";
import {
  type ListenerAccess,
  readRequestedCaNames,
  requestWithCertificate,
} from "../../../drivers/network/client-auth.ts";
import { threadPoolKeyGenerator } from "../../../drivers/system/system-ports.ts";

export interface CertificateProbe {
  readonly facts: Facts;
  readonly consumer: string;
  readonly test: CertificateTest;
  readonly key: RotatedKey;
  readonly credential: ListenerProbe["credential"];
  readonly privateKey: PrivateKey | null;
}

/** The listeners that are tested together share their client certificates. */
const clientsOf = memoize<PrivateKey, Map<string, Promise<SecureContext>>>(() => new Map());
const reuseMs = 10_000;

/** Tests whether a listener accepts a client certificate of one CA. */
export async function probeCertificate(
  probe: CertificateProbe,
  access: ListenerAccess,
): Promise<ProbeOutcome> {
  const { test, key, credential, privateKey } = probe;
  const authority = parseAuthority(credential === "old" ? key.oldPem : key.newPem);
  if (privateKey === null) return probeByName(probe, authority, access);
  const at = Date.now();
  if (at < authority.notBefore || at > authority.notAfter)
    return { found: "not-tested", reason: makeReason("ca-not-valid-now") };
  const client = await getOrCompute(
    clientsOf(privateKey),
    `${Math.floor(at / reuseMs)} ${test.commonName}`,
    () => issueClient(test.commonName, authority, privateKey, at),
  );
  const response = await requestWithCertificate(test, client, access);
  if (response.form !== "http" || response.status !== 200) return evaluateResponse(test, response);
  // Status 200 names no user, so it shows authentication only if an anonymous request fails.
  const anonymous = await requestWithCertificate(test, null, access);
  if (anonymous.form === "failed") return evaluateResponse(test, anonymous);
  return anonymous.form === "http" && anonymous.status === 200
    ? { found: "not-tested", reason: makeReason("credential-not-checked") }
    : { found: "accepted" };
}

/** Looks for the CA among those that the listener names in its handshake. */
async function probeByName(
  { facts, consumer, test, key }: CertificateProbe,
  { subjectDer }: Certificate,
  access: ListenerAccess,
): Promise<ProbeOutcome> {
  // The API server lists the cluster CA and the front proxy CA together, and old clusters give both the same name.
  const isAmbiguous = [...facts.authorities.values()].some(
    ({ slot, signing }) =>
      slot.name !== key.name && signing !== null && equalBytes(signing.subjectDer, subjectDer),
  );
  // A kubelet before 1.36 does not update the names when it reloads its CA file.
  const names =
    isAmbiguous || consumer === "kubelet" ? [] : await readRequestedCaNames(test.endpoint, access);
  if (names.length === 0) return { found: "not-tested", reason: makeReason("private-key-unavailable") };
  return {
    found: names.some((name) => equalBytes(name, subjectDer)) ? "accepted" : "refused",
    reason: makeReason("inferred-from-handshake"),
  };
}

function parseAuthority(pem: string): Certificate {
  return parseCertificate(parsePem(Buffer.from(pem)).blocks[0]?.der ?? new Uint8Array());
}

/** Issues a certificate without SANs, because etcd's peer port would compare them with the source address. */
async function issueClient(
  commonName: string,
  issuer: Certificate,
  issuerKey: PrivateKey,
  at: number,
): Promise<SecureContext> {
  const { keyObject, spkiDer } = await threadPoolKeyGenerator().generate({ kind: "ecdsa", curve: "P-256" });
  const second = at - (at % 1000);
  const der = issueLeaf({
    commonName,
    organizations: [],
    usages: ["clientAuth"],
    sans: [],
    issuer,
    issuerKey,
    publicKeySpki: spkiDer,
    serial: Uint8Array.of(1, ...randomBytes(15)),
    notBefore: second - probeValidityMs,
    notAfter: second + probeValidityMs,
  });
  const key = keyObject.export({ type: "pkcs8", format: "pem" });
  return createSecureContext({ cert: Buffer.from(encodePem("CERTIFICATE", der)), key, ca: [] });
}
