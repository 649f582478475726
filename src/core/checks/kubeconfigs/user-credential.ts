// Recognizes the client certificates of people. Kubernetes cannot revoke one, so it may have been left to expire on purpose. Pure.
import { dayMs, defaultWithinMs } from "../../model/duration.ts";
import { isIssued } from "../../model/pki/inventory.ts";
import { isInHome } from "../../model/pki/kubeconfig-file.ts";
import { expiresWithin } from "../../model/pki/validity.ts";
import type { Certificate } from "../../pki/certificate.ts";
import { extendedKeyUsages, subjectAltNames } from "../../pki/extensions.ts";
import { commonName, parseName } from "../../pki/names.ts";
import { findOriginalSlot, findUnreadableOriginal } from "../certificates/originals.ts";
import type { Facts, SlotFacts } from "../facts.ts";
import { addressOf } from "../readable-slot.ts";
import { isSignedByCluster } from "./relation.ts";

/** Returns the user that a client certificate authenticates, or null if it cannot be read. */
export function findUserName({ certificate }: SlotFacts): string | null {
  return certificate.state === "present"
    ? (commonName(parseName(certificate.value.leaf.subjectDer)) ?? "")
    : null;
}

export function isComponentUser(user: string): boolean {
  return /^system:(?:node:|kube-(?:controller-manager|scheduler|proxy)$)/.test(user);
}

const networkPluginUser = /^(?:system:)?(?:calico|cilium|flanneld?|kube-router)(?:-|$)/;

/** Checks for the user of a program that runs on every node with the same identity. */
export function isNodeAgentUser(user: string): boolean {
  return user === "system:kube-proxy" || networkPluginUser.test(user);
}

/**
 * Checks whether a certificate works only as a client, and not as a component. Guides for openssl and cfssl give a user every
 * usage, but a server also needs a SAN.
 */
export function mayBeOfUser(leaf: Certificate): boolean {
  const usages = extendedKeyUsages(leaf)?.usages ?? ["any"];
  const allows = (usage: string): boolean => usages.some((one) => one === usage || one === "any");
  const name = commonName(parseName(leaf.subjectDer)) ?? "";
  const canServe = allows("serverAuth") && subjectAltNames(leaf).length > 0;
  return allows("clientAuth") && !canServe && !isComponentUser(name) && !networkPluginUser.test(name);
}

/** Returns the user of a client certificate of the cluster CA that no service is known to use, and that is not a copy. */
export function findPersonalUser(facts: Facts, stored: SlotFacts): string | null {
  const { slot, certificate } = stored;
  if (isIssued(slot) || !slot.optional || certificate.state !== "present") return null;
  if (!isInHome(slot.name) && !(slot.isUntraced && mayBeOfUser(certificate.value.leaf))) return null;
  const user = findUserName(stored);
  if (user === null || isComponentUser(user) || !isSignedByCluster(facts, stored)) return null;
  const isCopy = findOriginalSlot(facts, stored) ?? findUnreadableOriginal(facts, stored);
  return isCopy || sharesIssuedFile(facts, stored) ? null : user;
}

function sharesIssuedFile({ slots }: Facts, stored: SlotFacts): boolean {
  const { holder, node } = stored.slot;
  return (
    holder.form === "pem" &&
    [...slots.values()].some(
      (other) =>
        isIssued(other.slot) && other.slot.node === node && addressOf(other).path === holder.certificate.path,
    )
  );
}

/** Checks whether a certificate is reported when it is due, but renewed only if the operator names it. */
export function isRenewedOnlyByName(facts: Facts, stored: SlotFacts): boolean {
  return stored.slot.isUntraced === true || findPersonalUser(facts, stored) !== null;
}

/**
 * Checks whether a certificate that is renewed only by name was issued for at most the default threshold, and has more than a third
 * of that time left. It is not due, because its successor would get the same lifetime and be due at once.
 */
export function isFreshShortLived(facts: Facts, stored: SlotFacts): boolean {
  if (stored.certificate.state !== "present") return false;
  const { leaf } = stored.certificate.value;
  const lifetimeMs = leaf.notAfter - leaf.notBefore;
  // The additional day covers the backdating of new certificates.
  const isShortLived = lifetimeMs > 0 && lifetimeMs < defaultWithinMs + dayMs;
  return isShortLived && !expiresWithin(leaf, facts.at, lifetimeMs / 3) && isRenewedOnlyByName(facts, stored);
}

/** Returns the `user` field of a finding or a decision, or an empty object unless the certificate is a person's. */
export function withPersonalUser(facts: Facts, stored: SlotFacts): { readonly user?: string } {
  const user = findPersonalUser(facts, stored);
  return user === null ? {} : { user };
}
