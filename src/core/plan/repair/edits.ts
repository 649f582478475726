// Lists the fields that a repair writes, with the values that they must have when the run starts.
import type { ServingSecret } from "../../checks/in-cluster/diagnosis.ts";
import type { Caller, ObjectMetadata, StoredField, StoredObject } from "../../checks/in-cluster/facts.ts";
import { isCaField, isSameCertificate, servedLeaf } from "../../checks/in-cluster/serving-secret.ts";
import { distinctBy } from "../../model/distinct.ts";
import { isExpired } from "../../model/pki/validity.ts";
import type { EditObjectStep, FieldEdit, ValuePart } from "../../model/plan/repair.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { sha256Hex } from "../../pki/fingerprints.ts";
import { isAuthority, isSignedBy, keyMatches, verifyChain } from "../../pki/verify.ts";
import { type Method, verifyingCallers } from "./choose-method.ts";
import type { BackendGroup } from "./select-backends.ts";
import { dataPointer, toParts } from "./values.ts";

export interface PlannedEdit extends FieldEdit {
  readonly purpose: EditObjectStep["purpose"];
  readonly object: ObjectMetadata;
  /** The hash of the field before the run; null if it is absent. */
  readonly sha256: string | null;
}

export interface GroupRepair extends BackendGroup {
  readonly method: Method;
  /** The ID of the step that issues the certificate, if the method has one. */
  readonly issueStep: string;
}

/** Returns the edits that add the CA to each `caBundle` before the pods change, and remove the previous CA afterwards. */
export function planBundleEdits(repair: GroupRepair, at: number): readonly PlannedEdit[] {
  const { method, secret, diagnoses } = repair;
  if (method.name === "restart") return [];
  const anchor = "anchor" in method ? method.anchor : null;
  const added: readonly ValuePart[] =
    anchor === null ? [{ step: repair.issueStep, output: "ca" }] : toParts([anchor]);
  const previous = [
    secret.leaf,
    ...secret.intermediates,
    ...diagnoses.flatMap(({ stalePods }) => stalePods.flatMap((pod) => servedLeaf(pod) ?? [])),
  ];
  const isRetired = (ca: Certificate): boolean =>
    isExpired(ca, at) || previous.some((one) => isSameCertificate(one, ca) || isSignedBy(one, ca));
  return verifyingCallers(repair).flatMap((caller) => {
    const { certificates, pointer, sha256 } = caller.bundle;
    if (anchor !== null && certificates.some((one) => isSameCertificate(one, anchor))) return [];
    if (method.name === "update-bundle" && verifyChain({ ...secret, anchors: certificates, atMs: at }).ok)
      return [];
    const edit = {
      object: caller.metadata,
      pointer,
      webhook: caller.ref.webhook,
      sha256,
      encoding: "base64",
    } as const;
    const kept = certificates.filter((one) => !isRetired(one));
    const overlap: PlannedEdit = { ...edit, purpose: "add-ca", value: [...added, ...toParts(certificates)] };
    if (kept.length === certificates.length) return [overlap];
    return [overlap, { ...edit, purpose: "remove-ca", value: [...added, ...toParts(kept)] }];
  });
}

/** Returns the edits that store the new certificate and key, and the new CA certificate wherever the Secrets have the old one. */
export function planSecretEdits({ method, secret, issueStep: step }: GroupRepair): readonly PlannedEdit[] {
  if (!("issuer" in method)) return [];
  const { object, certificateField, leaf } = secret;
  const { template } = method;
  const { intermediates } = template;
  const key = { step, output: "key" } as const;
  const ca = { step, output: "ca" } as const;
  const chain = method.name === "reissue" ? toParts(intermediates) : intermediates.length > 0 ? [ca] : [];
  // Some Secrets store the pair twice, for example as `tls.crt` and `cert`. A server may load either.
  const pair = [...object.fields, ...(object.emptyFields ?? [])].flatMap((field) => {
    const [first] = field.certificates;
    const hasLeaf =
      field === certificateField ||
      (first !== undefined && isSameCertificate(first, leaf) && !isCaField(field));
    const hasKey = field === secret.wrongKeyField || field.publicKeys.some((one) => keyMatches(leaf, one));
    if (field.form !== "pem" || (!hasLeaf && !hasKey)) return [];
    const certificates = hasLeaf ? [{ step, output: "certificate" } as const, ...chain] : [];
    return [editField(object, field, [...certificates, ...(hasKey ? [key] : [])])];
  });
  if (method.name === "reissue") return [...pair, ...planForeignCaEdits(secret, method)];

  const isOldCa = (one: Certificate): boolean =>
    [leaf, ...secret.intermediates, template.leaf, ...intermediates].some(
      (below) => isSameCertificate(below, one) || isSignedBy(below, one),
    );
  const holders = method.name === "renew-ca" ? [object, method.caSecret] : [object];
  const cas = distinctBy(holders, ({ metadata }) => metadata.uid).flatMap((holder) =>
    holder.fields.flatMap((field) => {
      const { form, hasPrivateKey, certificates } = field;
      const isPaired = holder === object && pair.some(({ pointer }) => pointer === dataPointer(field.key));
      if (isPaired || form !== "pem" || hasPrivateKey) return [];
      // The Secret's CA field may be what an installer copies into `caBundle`, so it is replaced even if it was wrong.
      const isOwnCa = holder === object && isCaField(field);
      // Any other field must hold nothing but CAs, because it may be the chain of another certificate.
      if (!isOwnCa && !(certificates.some(isOldCa) && certificates.every(isAuthority))) return [];
      return [editField(holder, field, [ca, ...toParts(certificates.filter((one) => !isOldCa(one)))])];
    }),
  );
  return [...pair, ...cas];
}

/** Returns the edits that put the CA back, if it was overwritten with the CA of a certificate that is now discarded. */
function planForeignCaEdits(
  { object, leaf, intermediates }: ServingSecret,
  { anchor, template }: Extract<Method, { readonly name: "reissue" }>,
): readonly PlannedEdit[] {
  if (isSameCertificate(leaf, template.leaf)) return [];
  const isForeign = (ca: Certificate): boolean => [leaf, ...intermediates].some((one) => isSignedBy(one, ca));
  const isInUse = (ca: Certificate): boolean =>
    [template.leaf, ...template.intermediates].some((one) => isSignedBy(one, ca));
  return object.fields.flatMap((field) => {
    const { form, hasPrivateKey, certificates } = field;
    if (form !== "pem" || hasPrivateKey || !isCaField(field)) return [];
    if (!certificates.some(isForeign) || certificates.some(isInUse)) return [];
    return [editField(object, field, toParts([anchor, ...certificates.filter((one) => !isForeign(one))]))];
  });
}

function editField(
  { metadata }: StoredObject,
  { key, sha256 }: StoredField,
  value: readonly ValuePart[],
): PlannedEdit {
  const pointer = dataPointer(key);
  return {
    purpose: "write-secret",
    object: metadata,
    pointer,
    webhook: null,
    sha256,
    value,
    encoding: "base64",
  };
}

/** Returns the edits that make a webhook fail open during the repair, and fail closed again afterwards. */
export function planSuspension({ metadata, ref, admission }: Caller): readonly PlannedEdit[] {
  if (admission === null) return [];
  const edit = {
    object: metadata,
    pointer: `/webhooks/${admission.index}/failurePolicy`,
    webhook: ref.webhook,
    sha256: sha256Hex(new TextEncoder().encode(admission.failurePolicy)),
    encoding: "text",
  } as const;
  return [
    { ...edit, purpose: "suspend", value: [{ text: "Ignore" }] },
    { ...edit, purpose: "unsuspend", value: [{ text: admission.failurePolicy }] },
  ];
}
