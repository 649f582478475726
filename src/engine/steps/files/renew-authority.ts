// Part of the step kind `issue`: renews a CA certificate with its existing key, once for all nodes. Every certificate that the CA
// signed is reread and must remain valid under the new one.
import { embeddedCertificate } from "../../../core/codec/kubeconfig.ts";
import { certificateAt } from "../../../core/codec/pem.ts";
import { AppError } from "../../../core/model/errors.ts";
import { parseAddress } from "../../../core/model/parse-address.ts";
import { makeReason } from "../../../core/model/reason.ts";
import type { IssuedCertificateInfo } from "../../../core/model/run/run.ts";
import { type Certificate, parseCertificate } from "../../../core/pki/certificate.ts";
import { authorityKeyId } from "../../../core/pki/extensions.ts";
import { renewAuthority } from "../../../core/pki/issue.ts";
import { encodePrivateKey, readPrivateKey } from "../../../core/pki/keys.ts";
import { verifiesAgainstCa, isSignedBy } from "../../../core/pki/verify.ts";
import type { AuthorityStep } from "../../../core/plan/common/steps.ts";
import type { RunContext } from "../../run/run-context.ts";
import { describeIssued, guardedBytes } from "./issued-facts.ts";
import { backdateMs, newSerial, wholeSeconds } from "./issuing.ts";

interface RenewedAuthority {
  readonly step: AuthorityStep;
  readonly facts: IssuedCertificateInfo;
}

/**
 * Renews the CA certificates.
 * @throws AppError `step-failed` if the renewal would invalidate a certificate that one of the CAs has signed
 */
export async function renewAuthorities(
  context: RunContext,
  steps: readonly AuthorityStep[],
): Promise<readonly RenewedAuthority[]> {
  const { material } = context.memory;
  const signing = steps.filter(({ template }) => template.sameAs === undefined);
  for (const step of signing) material.set(step.slot, await renewed(context, step));
  return steps.map((step) => {
    const { slot, template } = step;
    const own = material.get(template.sameAs ?? slot);
    if (!own)
      throw new AppError("step-failed", {
        step: step.id,
        reason: makeReason("not-created", { name: step.authority }),
      });
    // Copy the key, because each copy is zeroed separately.
    material.set(slot, template.sameAs === undefined ? own : { ...own, keyPem: Uint8Array.from(own.keyPem) });
    return { step, facts: describeIssued(step, parseCertificate(own.certificateDer)) };
  });
}

type Material = RunContext["memory"]["material"] extends Map<string, infer M> ? M : never;

async function renewed(context: RunContext, step: AuthorityStep): Promise<Material> {
  const bytes = guardedBytes(context);
  const { template } = step;
  const old = certificateAt(bytes.get(template.certificate) ?? new Uint8Array(), template.index);
  const key = readPrivateKey(bytes.get(step.authorityKey) ?? new Uint8Array());
  const now = context.ports.clock.now();
  const signed = await readSigned(context, step, old);
  const certificateDer = renewAuthority({
    old,
    key,
    keyId: signed.map(({ leaf }) => authorityKeyId(leaf)?.keyId).find((keyId) => keyId !== undefined),
    ...(template.keepsSerial === true ? {} : { serial: newSerial(context.ports.randomness) }),
    notBefore: wholeSeconds(now - backdateMs),
    notAfter: wholeSeconds(Math.min(now + step.validitySeconds * 1000, step.notAfterCap)),
  });
  const successor = parseCertificate(certificateDer);
  const broken = signed.find(({ leaf }) => !verifiesAgainstCa(leaf, successor));
  if (broken !== undefined)
    throw new AppError("step-failed", {
      step: step.id,
      reason: makeReason("invalid-under-new-ca", { name: broken.slot }),
    });
  return { certificateDer, keyPem: encodePrivateKey(key.keyObject, key.format), keyKept: true };
}

/** Returns the certificates that the CA signed. Rereads them, because the kubelet may have rotated its own since planning. */
async function readSigned(
  context: RunContext,
  { template: { below } }: AuthorityStep,
  authority: Certificate,
): Promise<readonly { readonly slot: string; readonly leaf: Certificate }[]> {
  const addresses = [
    ...new Set(below.map(({ template }) => (template.form === "pem" ? template.certificate : template.file))),
  ];
  const { store } = context.ports;
  const read = await Promise.all(addresses.map((address) => store.read(parseAddress(address))));
  const objects = new Map(addresses.map((address, index) => [address, read[index]]));
  const signed = below.flatMap(({ slot, template }) => {
    const object = objects.get(template.form === "pem" ? template.certificate : template.file);
    if (object?.state !== "present") return [];
    const leaf =
      template.form === "pem"
        ? certificateAt(object.bytes, template.index)
        : embeddedCertificate(object.bytes, template.user);
    return isSignedBy(leaf, authority) ? [{ slot, leaf }] : [];
  });
  for (const object of objects.values()) if (object?.state === "present") object.bytes.fill(0);
  return signed;
}
