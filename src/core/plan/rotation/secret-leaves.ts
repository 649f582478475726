// Decides which certificates in Secrets a key rotation reissues. Pure.
import type { ApiObject } from "../../model/api-object.ts";
import type { Dependant } from "../../model/key-rotation.ts";
import {
  describeHeld,
  findCopyDependants,
  formatCopyName,
  type HeldCa,
  type RotatedCa,
} from "../../policy/key-rotation/api-bundles.ts";
import { isEnding } from "../../policy/key-rotation/api-workloads.ts";
import type { KeyPolicy } from "../../policy/key-rotation/pod-credentials.ts";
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

/** Returns the certificates to reissue now. Without a cross-signed chain, clients that have only the old CA would reject a server. */
export function selectLeaves(object: ApiObject, scope: Omit<LeafScope, "signs">): readonly ReissuableLeaf[] {
  const { policy, ca } = scope;
  // A certificate of a CA that is no longer trusted is revoked.
  if (ca.trusted.length < 2) return [];
  const canServe = ca.signs === "old" || ca.cross !== undefined || isEnding(policy);
  return listReissuableLeaves(object, { ...scope, signs: ca.signs }).filter(
    ({ isServing }) => canServe || !isServing,
  );
}

/** Returns why an object depends on an old CA, and the part of its content that its pods must follow. */
export function assessCopy(
  object: ApiObject,
  scope: Omit<LeafScope, "signs">,
): { readonly dependants: readonly Dependant[]; readonly held: readonly HeldCa[] } {
  const { policy, ca } = scope;
  const dependants = findCopyDependants(object, [ca]).map((one): Dependant =>
    listReissuableLeaves(object, { ...scope, signs: "new" }).length > 0
      ? { ...one, isReissuable: true }
      : one,
  );
  if (object.isPublished || policy.ignored.includes(formatCopyName(object.ref)))
    return { dependants, held: [] };
  // A restart does not help while the operator still has to change the object.
  const isManual = (why: Dependant["why"]): boolean =>
    dependants.some((one) => one.why === why && !one.isReissuable);
  const held = describeHeld(object, [ca]).map(({ key, trusts, signedBy }) => ({
    key,
    trusts: isManual("trusts-only-old-ca") ? [] : trusts,
    signedBy: isManual("signed-by-old-key") ? [] : signedBy,
  }));
  return { dependants, held };
}
