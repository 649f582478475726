// Step kind `take`: reads an unchanged certificate and its key, so that their copies can be updated.
import { embeddedCertificate, embeddedKey } from "../../../core/codec/kubeconfig.ts";
import { certificateAt } from "../../../core/codec/pem.ts";
import { AppError } from "../../../core/model/errors.ts";
import type { ReuseCertificateStep } from "../../../core/model/plan/certificate-step.ts";
import { makeReason } from "../../../core/model/reason.ts";
import type { Certificate } from "../../../core/pki/certificate.ts";
import { encodePrivateKey, readPrivateKey } from "../../../core/pki/keys.ts";
import { keyMatches } from "../../../core/pki/verify.ts";
import { type RunContext, checkSignal } from "../../run/run-context.ts";
import { type StepHandler, nothingToUndo } from "../step-handler.ts";
import { guardedBytes } from "./issued-facts.ts";

export const reuseCertificateHandler: StepHandler<ReuseCertificateStep> = {
  changesLive: false,
  apply: takeAll,
  // After `all-staged`, the copies are staged or live.
  recover: async () => {},
  prepareUndo: nothingToUndo,
};

async function takeAll(context: RunContext, steps: readonly ReuseCertificateStep[]): Promise<void> {
  for (const step of steps) {
    checkSignal(context);
    const { certificate, keyPem } = originalOf(guardedBytes(context), step);
    const key = readPrivateKey(keyPem);
    if (!keyMatches(certificate, key)) {
      throw new AppError("step-failed", {
        step: step.id,
        reason: makeReason("original-key-mismatch"),
      });
    }
    const material = {
      certificateDer: certificate.der,
      keyPem: encodePrivateKey(key.keyObject, key.format),
      keyKept: false,
    };
    context.memory.material.set(step.slot, material);
    context.emit({ type: "step-done", phase: "issue", step, changed: false });
  }
}

function originalOf(
  bytes: ReadonlyMap<string, Uint8Array>,
  { id, template }: ReuseCertificateStep,
): { readonly certificate: Certificate; readonly keyPem: Uint8Array } {
  const read = (address: string | null): Uint8Array => {
    const found = address === null ? undefined : bytes.get(address);
    if (!found) throw new AppError("step-failed", { step: id, reason: makeReason("original-missing") });
    return found;
  };
  if (template.form === "pem") {
    return {
      certificate: certificateAt(read(template.certificate), template.index),
      keyPem: read(template.key),
    };
  }
  const file = read(template.file);
  const keyPem = embeddedKey(file, template.user);
  if (keyPem === null)
    throw new AppError("step-failed", { step: id, reason: makeReason("original-key-not-embedded") });
  return { certificate: embeddedCertificate(file, template.user), keyPem };
}
