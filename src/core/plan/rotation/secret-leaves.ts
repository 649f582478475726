// Decides which certificates in Secrets a key rotation reissues. Pure.
import {
  describeHeld,
  findCopyDependants,
  formatCopyName,
  type HeldCa,
  type RotatedCa,
  planCopyUpdate,
} from "../../checks/key-rotation/api-bundles.ts";
import type { KeyPolicy } from "../../checks/key-rotation/pod-credentials.ts";
import { blocksInField, changeField } from "../../codec/object-field.ts";
import type { ApiObject, Field } from "../../model/cluster/api-object.ts";
import type { Dependant } from "../../model/plan/key-rotation.ts";
import { equalBytes } from "../../pki/der.ts";
import { sha256Hex } from "../../pki/fingerprints.ts";
import { formatName, parseName } from "../../pki/names.ts";
import type { PemBlock } from "../../pki/pem.ts";
import { findReissuable, type ReissuableLeaf } from "../copies/reissue.ts";
import type { KeyAge } from "./bundle.ts";

interface LeafScope {
  readonly policy: KeyPolicy;
  readonly ca: RotatedCa;
  /** The CA that signs the new certificates. */
  readonly signs: KeyAge;
  readonly at: number;
}

/**
 * Returns the certificates of the other CA that the rotation may reissue. It never revives an expired certificate, and
 * `--revoke-now` keeps no credential of the cluster CA, because the leaked one may be among them.
 */
export function listReissuableLeaves(
  object: ApiObject,
  { policy, ca, signs, at }: LeafScope,
): readonly ReissuableLeaf[] {
  if (policy.ignored.includes(formatCopyName(object.ref))) return [];
  if (policy.record.revokesNow && ca.name === "ca" && signs === "new") return [];
  const { leaves } = findReissuable(object, signs === "new" ? ca.old : ca.new);
  return leaves.filter(({ certificate }) => certificate.notAfter > at);
}

/** Returns the certificates to reissue now. Without a cross-signed chain, they wait for `servers`, which requires that all peers trust the new CA. */
export function selectLeaves(object: ApiObject, scope: Omit<LeafScope, "signs">): readonly ReissuableLeaf[] {
  const { policy, ca } = scope;
  // A certificate of a CA that is no longer trusted is revoked.
  if (ca.trusted.length < 2) return [];
  const leaves = listReissuableLeaves(object, { ...scope, signs: ca.signs });
  if (ca.signs === "old") return leaves;
  if (ca.cross === undefined && !policy.areServersReplaced) return [];
  return leaves.filter(({ certificate }) => policy.approvedLeaves?.includes(sha256Hex(certificate.der)));
}

/** Returns the fields of a reissued Secret without the cross-signed certificate, once every peer trusts the new CA. */
export function planChainRemoval(
  { fields }: ApiObject,
  { cross, trusted }: Pick<RotatedCa, "cross" | "trusted">,
): readonly Field[] {
  if (cross === undefined || trusted.includes("old")) return [];
  const isCross = ({ der }: PemBlock): boolean => equalBytes(der, cross.der);
  return fields
    .filter((field) => blocksInField(field).some(isCross))
    .map((field) => ({
      ...field,
      value: changeField(field, (block) => (isCross(block) ? new Uint8Array() : null)),
    }));
}

/** Returns why an object depends on an old CA, and the part of its content that its pods must follow. */
export function assessCopy(
  object: ApiObject,
  scope: Omit<LeafScope, "signs">,
): { readonly dependants: readonly Dependant[]; readonly held: readonly HeldCa[] } {
  const { policy, ca } = scope;
  const leaves = listReissuableLeaves(object, { ...scope, signs: "new" }).map(({ certificate }) => ({
    subject: formatName(parseName(certificate.subjectDer)),
    sha256: sha256Hex(certificate.der),
  }));
  const dependants = findCopyDependants(object, [ca]).map((one) =>
    leaves.length > 0 ? { ...one, leaves } : one,
  );
  if (object.isPublished || policy.ignored.includes(formatCopyName(object.ref)))
    return { dependants, held: [] };
  // A restart does not help while the operator still has to change the object.
  const isManual = (why: Dependant["why"]): boolean =>
    dependants.some((one) => one.why === why && !one.leaves);
  const held = describeHeld(object, [ca]).map(({ key, trusts, signedBy }) => ({
    key,
    writtenAt: object.writtenAt,
    trusts: isManual("trusts-only-old-ca") && planCopyUpdate(object, [ca]).length === 0 ? [] : trusts,
    signedBy: isManual("signed-by-old-key") ? [] : signedBy,
  }));
  return { dependants, held };
}
