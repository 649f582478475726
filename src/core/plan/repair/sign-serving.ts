// Signs the serving certificate of a repair, and the certificate of its CA if that is new or renewed.
import { findLeafFault } from "../../checks/in-cluster/tls-fault.ts";
import { certificateAt } from "../../codec/pem.ts";
import type { IssueServingStep } from "../../model/plan/repair.ts";
import { type Certificate, parseCertificate } from "../../pki/certificate.ts";
import { isAuthority } from "../../pki/extensions.ts";
import { issueAuthority } from "../../pki/issue-from-scratch.ts";
import { renewAuthority, renewCertificate } from "../../pki/issue.ts";
import type { PrivateKey } from "../../pki/keys.ts";

export interface ServingInputs {
  readonly key: PrivateKey;
  readonly issuerKey: PrivateKey;
  /** Both in ms since the epoch, and whole seconds. */
  readonly now: number;
  readonly notBefore: number;
  readonly newSerial: () => Uint8Array;
}

export function parseTemplate({ template }: IssueServingStep): Certificate {
  return certificateAt(Buffer.from(template), 0);
}

/** @throws AppError `issue-refused` if the CA has expired or its key does not match */
export function signServing(
  step: IssueServingStep,
  inputs: ServingInputs,
): { readonly certificate: Certificate; readonly ca: Certificate } {
  const { key, issuerKey, now, notBefore, newSerial } = inputs;
  const [old, ca] = [parseTemplate(step), prepareIssuer(step, inputs)];
  const sign = (isRebuilt: boolean): Certificate =>
    parseCertificate(
      renewCertificate({
        old,
        issuer: ca,
        issuerKey,
        publicKeySpki: key.spkiDer,
        serial: newSerial(),
        notBefore,
        notAfter: Math.min(now + step.validitySeconds * 1000, ca.notAfter),
        addSans: step.dnsNames.map((value) => ({ kind: "dns", value })),
        ...(isRebuilt && { correction: { rebuilds: true, usages: ["serverAuth"] } }),
      }),
    );
  // The extensions of a self-signed certificate that was also its own CA must not be copied to a leaf.
  const certificate = sign(isAuthority(old));
  const fault = findLeafFault({ leaf: certificate, serverName: step.dnsNames[0] ?? "", at: now });
  return { certificate: fault?.code === "unusable" ? sign(true) : certificate, ca };
}

function prepareIssuer(
  { issuer }: IssueServingStep,
  { issuerKey: key, now, notBefore, newSerial }: ServingInputs,
): Certificate {
  if (issuer.kind === "new") {
    const { commonName, validitySeconds } = issuer;
    const notAfter = now + validitySeconds * 1000;
    return parseCertificate(issueAuthority({ commonName, key, serial: newSerial(), notBefore, notAfter }));
  }
  const old = certificateAt(Buffer.from(issuer.certificate), 0);
  if (issuer.renewalSeconds === null) return old;
  return parseCertificate(
    renewAuthority({ old, key, notBefore, notAfter: now + issuer.renewalSeconds * 1000 }),
  );
}
