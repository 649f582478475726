// The limits on the names and the lifetime of a user certificate, which cannot be revoked (ADR 0038). Pure.
import { AppError } from "../../model/errors.ts";
import type { Certificate } from "../../pki/certificate.ts";

/** A certificate starts this much earlier, in case an API server's clock is behind. */
export const backdateMs = 5 * 60_000;

/** The minimum of the CSR API. */
export const minValidityMs = 10 * 60_000;

export interface Identity {
  readonly user: string;
  readonly groups: readonly string[];
  readonly allowsReserved: boolean;
  /** Accepts names that look like a list or an option, such as the LDAP group `cn=ops,dc=example`. */
  readonly hasLiteralNames: boolean;
}

export function isReservedName(name: string): boolean {
  return /^(?:system|kubeadm):/i.test(name);
}

/** @throws AppError `access-refused` if a name is invalid, reserved or probably mistyped */
export function checkIdentity({ user, groups, allowsReserved, hasLiteralNames }: Identity): void {
  for (const name of [user, ...groups]) {
    if (name !== name.trim() || !/^\P{C}{1,64}$/u.test(name))
      throw new AppError("access-refused", { why: "name-invalid", name });
    if (!allowsReserved && isReservedName(name))
      throw new AppError("access-refused", { why: "name-reserved", name });
    if (hasLiteralNames) continue;
    if (/[,;，；、]/.test(name)) throw new AppError("access-refused", { why: "name-is-list", name });
    // The shell neither removes the quotes of a Chinese input method nor splits at its space.
    if (/^[-=]|["“”‘’\u3000\uff01-\uff5e]/.test(name) || /(?:^|\/)(?:CN|OU?) ?=/i.test(name))
      throw new AppError("access-refused", { why: "name-mistyped", name });
  }
}

/** @throws AppError `access-refused` if a requested lifetime is too short, or would outlast all `cas` */
export function checkValidity(
  validityMs: number,
  at: number,
  cas: readonly Pick<Certificate, "notAfter">[],
): void {
  if (validityMs < minValidityMs)
    throw new AppError("access-refused", { why: "too-short", name: "--validity" });
  const notAfter = Math.max(...cas.map((ca) => ca.notAfter));
  if (cas.length > 0 && at + validityMs > notAfter)
    throw new AppError("access-refused", { why: "outlives-ca", name: "--validity", notAfter });
}
