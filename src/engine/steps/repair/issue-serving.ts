// Step kind `issue-serving`: issues a serving certificate with a new key, and stores both in the run's directory.
import { formatObjectName } from "../../../core/model/cluster/api-object.ts";
import { isAppError } from "../../../core/model/errors.ts";
import type { IssueServingStep, SecretKeyRef } from "../../../core/model/plan/repair.ts";
import { makeReason } from "../../../core/model/reason.ts";
import { sha256Hex } from "../../../core/pki/fingerprints.ts";
import { encodePrivateKey, type PrivateKey, readKeySpec, readPrivateKey } from "../../../core/pki/keys.ts";
import { encodePem } from "../../../core/pki/pem.ts";
import { readSecretKey } from "../../../core/plan/repair/object-values.ts";
import { parseTemplate, signServing } from "../../../core/plan/repair/sign-serving.ts";
import type { RunContext } from "../../run/run-context.ts";
import { describeIssued } from "../files/issued-facts.ts";
import { backdateMs, newSerial, wholeSeconds } from "../files/issuing.ts";
import { nothingToUndo } from "../step-handler.ts";
import { issuedFile, removeIssuedKeys } from "./issued-files.ts";
import { report, stepFailed, readObject } from "./repair-context.ts";
import { defineRepairStep, eachPending } from "./repair-step.ts";

export const issueServingHandler = defineRepairStep<IssueServingStep>({
  changesLive: false,
  apply: eachPending(issueServing),
  prepareUndo: async (context) => ({ ...(await nothingToUndo()), run: () => removeIssuedKeys(context) }),
  discardWork: removeIssuedKeys,
});

async function issueServing(context: RunContext, step: IssueServingStep): Promise<void> {
  const { ports, journal } = context;
  const { id, issuer, oldKey, dnsNames } = step;
  const spec = readKeySpec(parseTemplate(step).spkiDer);
  const { format } = oldKey === null ? { format: "pkcs1" as const } : await readKey(context, step, oldKey);
  const [key, issuerKey] = await Promise.all([
    ports.keys.generate(spec),
    issuer.kind === "new" ? ports.keys.generate(spec) : readKey(context, step, issuer.key),
  ]);
  const now = wholeSeconds(ports.clock.now());
  const { certificate, ca } = signServing(step, {
    key,
    issuerKey,
    now,
    notBefore: now - backdateMs,
    newSerial: () => newSerial(ports.randomness),
  });
  const keyPem = encodePrivateKey(key.keyObject, format);
  try {
    await ports.state.replace(issuedFile(context, id, "key"), keyPem);
  } finally {
    keyPem.fill(0);
  }
  await ports.state.replace(
    issuedFile(context, id, "certificate"),
    encodePem("CERTIFICATE", certificate.der),
  );
  await ports.state.replace(issuedFile(context, id, "ca"), encodePem("CERTIFICATE", ca.der));
  await ports.failpoints.hit("repair.after-issue");
  await journal.append(
    { type: "issued", step: id, issued: describeIssued({ slot: id }, certificate) },
    { type: "effect", step: id, sha256: sha256Hex(certificate.der) },
  );
  const { serialHex, notAfter } = certificate;
  report(context, { what: "issued", name: dnsNames[0] ?? id, serialHex, notAfter });
}

async function readKey(
  context: RunContext,
  step: IssueServingStep,
  { secret, key }: SecretKeyRef,
): Promise<PrivateKey> {
  const bytes = readSecretKey(await readObject(context, secret), key);
  try {
    return readPrivateKey(bytes);
  } catch (error) {
    if (!isAppError(error)) throw error;
    throw stepFailed(step, makeReason("secret-key-unusable", { secret: formatObjectName(secret), key }));
  } finally {
    bytes.fill(0);
  }
}
