// Step kind `install`: combines a certificate signed by an external CA with its key. Later steps treat it like an issued one.
import { AppError } from "../../../core/model/errors.ts";
import { isExpired, isNotYetValid } from "../../../core/model/pki/validity.ts";
import type { InstallStep } from "../../../core/model/plan/certificate-step.ts";
import { type Reason, makeReason } from "../../../core/model/reason.ts";
import type { IssuedCertificateInfo } from "../../../core/model/run/run.ts";
import type { Certificate } from "../../../core/pki/certificate.ts";
import { encodePrivateKey, readPrivateKey, type PrivateKey } from "../../../core/pki/keys.ts";
import { keyMatches } from "../../../core/pki/verify.ts";
import { findPlannedCertificate } from "../../../core/plan/external-ca/signed-certificate-file.ts";
import { checkSignal, type RunContext } from "../../run/run-context.ts";
import { nothingToUndo, type StepHandler } from "../step-handler.ts";
import { oldKey } from "./issue.ts";
import { describeIssued, guardedBytes } from "./issued-facts.ts";

export const install: StepHandler<InstallStep> = {
  changesLive: false,
  apply: installAll,
  // After `all-staged`, the certificates are staged or live. Their source files and the pending keys are not read again.
  recover: async () => {},
  prepareUndo: nothingToUndo,
};

async function installAll(context: RunContext, steps: readonly InstallStep[]): Promise<void> {
  checkSignal(context);
  const bytes = guardedBytes(context);
  const installed = steps.map((step) => ({ step, facts: take(context, step, bytes) }));
  await context.journal.append(
    ...installed.map(({ step, facts }) => ({ type: "issued", step: step.id, issued: facts }) as const),
  );
  for (const { step, facts } of installed) {
    context.emit({ type: "issued", name: step.name, issued: facts });
    context.emit({ type: "step-done", phase: "issue", step, changed: true });
  }
  await context.ports.failpoints.hit("run.after-issue");
}

function take(
  context: RunContext,
  step: InstallStep,
  bytes: ReadonlyMap<string, Uint8Array>,
): IssuedCertificateInfo {
  const certificate = findPlannedCertificate(bytes.get(step.answer.file), step.answer);
  checkDates(context, step, certificate);
  const key = keyOf(step, bytes);
  if (!keyMatches(certificate, key)) throw failed(step, makeReason("signed-key-mismatch"));
  context.memory.material.set(step.slot, {
    certificateDer: certificate.der,
    chainDer: step.chain.map((place) => findPlannedCertificate(bytes.get(place.file), place).der),
    keyPem: encodePrivateKey(key.keyObject, key.format),
    keyKept: step.key.mode === "keep",
  });
  return describeIssued(step, certificate);
}

/** Checks that the certificate is valid now, because a plan may be applied days after it was made. */
function checkDates({ ports }: RunContext, step: InstallStep, response: Certificate): void {
  const now = ports.clock.now();
  if (isExpired(response, now)) throw failed(step, makeReason("signed-expired"));
  if (isNotYetValid(response, now)) throw failed(step, makeReason("signed-not-yet-valid"));
}

function keyOf(step: InstallStep, bytes: ReadonlyMap<string, Uint8Array>): PrivateKey {
  if (step.key.mode === "pending") {
    const pem = bytes.get(step.key.file);
    if (!pem) throw failed(step, makeReason("csr-key-missing"));
    return readPrivateKey(pem);
  }
  const old = oldKey(bytes, step.template);
  if (old === null) throw failed(step, makeReason("no-key-to-reuse"));
  return old;
}

function failed({ id }: InstallStep, reason: Reason): AppError<"step-failed"> {
  return new AppError("step-failed", { step: id, reason });
}
