// Step kind `issue`: generates all keys in parallel, and signs each certificate when its key is ready. Both stay in memory.
import { embeddedKey } from "../../../core/codec/kubeconfig.ts";
import { AppError, attempt, isAppError } from "../../../core/model/errors.ts";
import type { SlotId } from "../../../core/model/pki/inventory.ts";
import type { IssueStep, IssueTemplate } from "../../../core/model/plan/certificate-step.ts";
import type { Plan } from "../../../core/model/plan/plan.ts";
import { makeReason } from "../../../core/model/reason.ts";
import type { IssuedCertificateInfo } from "../../../core/model/run/run.ts";
import { parseCertificate, type Certificate } from "../../../core/pki/certificate.ts";
import { issueAuthority, issueLeaf } from "../../../core/pki/issue-from-scratch.ts";
import { renewCertificate } from "../../../core/pki/issue.ts";
import {
  encodePrivateKey,
  parseKeySpec,
  readPrivateKey,
  type KeyFormat,
  type PrivateKey,
} from "../../../core/pki/keys.ts";
import { renewSelfSigned } from "../../../core/pki/self-signed.ts";
import { keyMatches } from "../../../core/pki/verify.ts";
import { authoritySlotOf, findAuthority, issuedHere } from "../../../core/plan/ca/authority.ts";
import { omitDeferredPhases } from "../../../core/plan/common/defer-certificates.ts";
import { isTemplate } from "../../../core/plan/common/slot-template.ts";
import { isAuthorityStep, issueSteps } from "../../../core/plan/common/steps.ts";
import { oldCertificate } from "../../../core/plan/common/verify-set.ts";
import { toPkiCorrection } from "../../../core/plan/renew/corrections.ts";
import type { EnginePorts } from "../../ports/engine-ports.ts";
import { checkSignal, type RunContext, type RunMemory } from "../../run/run-context.ts";
import { nothingToUndo, type StepHandler } from "../step-handler.ts";
import { describeIssued, guardedBytes } from "./issued-facts.ts";
import { backdateMs, newSerial, wholeSeconds } from "./issuing.ts";
import { renewAuthorities } from "./renew-authority.ts";

export const issue: StepHandler<IssueStep> = {
  changesLive: false,
  apply: issueAll,
  // After `all-staged`, the certificates are staged or live, and the journal has their public metadata.
  recover: async () => {},
  prepareUndo: nothingToUndo,
};

async function issueAll(context: RunContext, steps: readonly IssueStep[]): Promise<void> {
  checkSignal(context);
  const issuers = issuersOf(context);
  const isAuthority = ({ template }: IssueStep): boolean => template.form === "authority";
  const renewed = steps.filter(isAuthorityStep);
  // CAs are issued before the certificates that they sign.
  const leaves = steps.filter((step) => !isAuthority(step) && !isAuthorityStep(step));
  const issued: ReturnType<typeof sign>[] = [];
  // Generating all keys can take a minute, so each certificate is reported as soon as it exists.
  const report = ({ step, facts }: ReturnType<typeof sign>): void => {
    issued.push({ step, facts });
    context.emit({ type: "issued", name: step.name, issued: facts });
    context.emit({ type: "step-done", phase: "issue", step, changed: true });
  };
  for (const authority of await renewAuthorities(context, renewed)) report(authority);
  for (const step of [...steps.filter(isAuthority), ...leaves.filter(({ sameAs }) => sameAs === undefined)])
    report(sign(context, { step, issuers, key: await keyFor(context, step) }));
  for (const step of leaves) if (step.sameAs !== undefined) report(shared(context, step, step.sameAs));
  checkSignal(context);
  await context.journal.append(
    ...issued.map(({ step, facts }) => ({ type: "issued", step: step.id, issued: facts }) as const),
  );
  await context.ports.failpoints.hit("run.after-issue");
}

/**
 * Starts generating the private keys that the plan needs, in the background. `begun` holds the keys whose generation was started
 * earlier. A generation error is thrown only when the key is awaited. The keys of deferred certificates are left out, because they
 * would take CPU time from the recovery.
 */
export function startKeys(
  ports: Pick<EnginePorts, "keys">,
  plan: Plan,
  begun: RunMemory["keys"] = new Map(),
): RunMemory["keys"] {
  for (const step of issueSteps(omitDeferredPhases(plan))) {
    if (step.key.mode !== "generate" || step.sameAs !== undefined || begun.has(step.id)) continue;
    const key = ports.keys.generate(parseKeySpec(step.key.algorithm));
    key.catch(() => {});
    begun.set(step.id, key);
  }
  return begun;
}

/** CA keys by address. Each is parsed once and cached for the duration of the step. */
interface Issuers {
  keyAt(address: string): PrivateKey;
}

function issuersOf(context: RunContext): Issuers {
  const bytes = guardedBytes(context);
  const known = new Map<string, PrivateKey>();
  return {
    keyAt(address) {
      const key = known.get(address) ?? readPrivateKey(bytes.get(address) ?? new Uint8Array());
      known.set(address, key);
      return key;
    },
  };
}

function keyFor(context: RunContext, step: IssueStep): Promise<PrivateKey> {
  const begun = context.memory.keys.get(step.id);
  if (begun) return begun;
  const old = oldKey(guardedBytes(context), step.template);
  if (old === null)
    throw new AppError("step-failed", { step: step.id, reason: makeReason("no-key-to-reuse") });
  return Promise.resolve(old);
}

function sign(
  context: RunContext,
  { step, issuers, key }: { readonly step: IssueStep; readonly issuers: Issuers; readonly key: PrivateKey },
): { readonly step: IssueStep; readonly facts: IssuedCertificateInfo } {
  const old = oldOf(context, step);
  const keyKept = step.key.mode === "keep";
  if (keyKept && (old === null || !keyMatches(old, key))) {
    throw new AppError("step-failed", {
      step: step.id,
      reason: makeReason("reused-key-mismatch"),
    });
  }
  const certificateDer = certify(context, step, { old, key, issuers });
  const format = keyKept ? key.format : (oldFormat(context, step) ?? key.format);
  const keyPem = encodePrivateKey(key.keyObject, format);
  const chain = step.isChained === true ? [issuerOf(context, step, issuers).issuer.der] : undefined;
  // For a self-signed certificate, the kubelet appends its temporary CA certificate to the file. An empty chain removes that CA.
  const chainDer = step.isSelfSigned === true ? [] : chain;
  context.memory.material.set(step.slot, {
    certificateDer,
    keyPem,
    keyKept,
    ...(chainDer ? { chainDer } : {}),
  });
  return { step, facts: describeIssued(step, parseCertificate(certificateDer)) };
}

/** Reuses the certificate issued for another node. The key is copied, because each copy is zeroed separately. */
function shared(
  { memory: { material } }: RunContext,
  step: IssueStep,
  original: SlotId,
): { readonly step: IssueStep; readonly facts: IssuedCertificateInfo } {
  const own = material.get(original);
  if (!own)
    throw new AppError("step-failed", {
      step: step.id,
      reason: makeReason("not-created", { name: original }),
    });
  material.set(step.slot, { ...own, keyPem: Uint8Array.from(own.keyPem) });
  return { step, facts: describeIssued(step, parseCertificate(own.certificateDer)) };
}

/** Returns the certificate being replaced; null if the new one is not based on an old one. */
function oldOf(context: RunContext, { slot, template }: IssueStep): Certificate | null {
  if (!isTemplate(template)) return null;
  return oldCertificate(guardedBytes(context), { slot, template });
}

function certify(
  context: RunContext,
  step: IssueStep,
  {
    old,
    key,
    issuers,
  }: { readonly old: Certificate | null; readonly key: PrivateKey; readonly issuers: Issuers },
): Uint8Array {
  const now = context.ports.clock.now();
  const common = {
    serial: newSerial(context.ports.randomness),
    notBefore: wholeSeconds(now - backdateMs),
    notAfter: wholeSeconds(Math.min(now + step.validitySeconds * 1000, step.notAfterCap)),
  };
  const { template } = step;
  if (template.form === "authority")
    return issueAuthority({ ...common, commonName: template.commonName, key });
  if (step.isSelfSigned === true && old !== null)
    return renewSelfSigned({ ...common, old, key, addSans: step.addSans });
  const signed = { ...common, ...issuerOf(context, step, issuers), publicKeySpki: key.spkiDer };
  if (template.form === "profile") return issueLeaf({ ...signed, ...template, sans: step.addSans });
  if (old === null) throw new TypeError(`${step.id} has a template and no old certificate`);
  const correction = toPkiCorrection(step.correction);
  return renewCertificate({ ...signed, old, addSans: step.addSans, correction });
}

function issuerOf(
  context: RunContext,
  step: IssueStep,
  issuers: Issuers,
): { readonly issuer: Certificate; readonly issuerKey: PrivateKey } {
  if (step.authoritySha256 === issuedHere) {
    const issuedAuthority = context.memory.material.get(authoritySlotOf(step));
    if (!issuedAuthority)
      throw new AppError("step-failed", {
        step: step.id,
        reason: makeReason("not-created", { name: step.authority }),
      });
    return {
      issuer: parseCertificate(issuedAuthority.certificateDer),
      issuerKey: readPrivateKey(issuedAuthority.keyPem),
    };
  }
  const bytes = guardedBytes(context);
  return {
    issuer: findAuthority(bytes.get(step.authorityCertificate) ?? new Uint8Array(), step),
    issuerKey: issuers.keyAt(step.authorityKey),
  };
}

/** Returns the old key's format, for the new key; null if the old key is missing or damaged. An encrypted key stops the run. */
function oldFormat(context: RunContext, step: IssueStep): KeyFormat | null {
  const old = attempt(() => oldKey(guardedBytes(context), step.template));
  if (isAppError(old, "key-encrypted")) throw old;
  return isAppError(old) ? null : (old?.format ?? null);
}

/**
 * Returns the private key of the certificate that is being renewed, or null if there is no old certificate or key. Throws if the
 * key cannot be parsed.
 */
export function oldKey(bytes: ReadonlyMap<string, Uint8Array>, template: IssueTemplate): PrivateKey | null {
  if (!isTemplate(template)) return null;
  const at = template.form === "pem" ? template.key : template.file;
  const object = at === null ? undefined : bytes.get(at);
  if (object === undefined) return null;
  const pem = template.form === "pem" ? object : embeddedKey(object, template.user);
  return pem === null ? null : readPrivateKey(pem);
}
