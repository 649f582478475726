// Identities, as they are stored with sessions and tokens. Their roles are looked up in the web config for every request.
import type { RoleCheck } from "../policy/revocation.ts";
import type { User } from "../views/documents.ts";
import { type Binding, hasRoleFor } from "./bindings.ts";
import { hashSecret } from "./secrets.ts";
import { hasAuthentication, type WebConfig, type WebUser } from "./web-config.ts";

export type Identity =
  /** The account that runs a daemon without users. */
  | { readonly kind: "local"; readonly name: string }
  /** `passwordDigest` ends the user's sessions and tokens when the password changes. */
  | { readonly kind: "file"; readonly name: string; readonly passwordDigest: string }
  | {
      readonly kind: "oidc";
      readonly name: string;
      readonly issuer: string;
      readonly subject: string;
      readonly groups: readonly string[];
    };

export function toFileIdentity({ name, hash }: WebUser): Identity {
  return { kind: "file", name, passwordDigest: hashSecret(hash) };
}

/** Returns a key that is unique to a user. The names from an OIDC provider need not be unique. */
export function getOwnerKey(identity: Identity): string {
  return JSON.stringify(
    identity.kind === "oidc"
      ? [identity.kind, identity.issuer, identity.subject]
      : [identity.kind, identity.name],
  );
}

/** Returns the current bindings of an identity; empty if it no longer has access. */
export function listBindings(identity: Identity, config: WebConfig | null): readonly Binding[] {
  switch (identity.kind) {
    case "local":
      return hasAuthentication(config) ? [] : [{ role: "admin", selector: [] }];
    case "file": {
      const user = config?.users.find(({ name }) => name === identity.name);
      return user && hashSecret(user.hash) === identity.passwordDigest ? user.bindings : [];
    }
    case "oidc": {
      const oidc = config?.oidc;
      return oidc?.issuer === identity.issuer
        ? identity.groups.flatMap((group) => oidc.groups.get(group) ?? [])
        : [];
    }
  }
}

/** Checks approvers against the current web config. A new password does not revoke a user's approvals. */
export function createRoleCheck(getConfig: () => WebConfig | null): RoleCheck {
  return ({ account, groups }, role, labels) => {
    const config = getConfig();
    // Without users, everyone is an administrator.
    if (config === null || !hasAuthentication(config)) return true;
    const [kind, name = "", subject = ""] = JSON.parse(account) as readonly string[];
    if (kind === "file")
      return hasRoleFor(config.users.find((user) => user.name === name)?.bindings ?? [], role, labels);
    if (kind !== "oidc") return false;
    // Older releases did not store the groups.
    if (groups === undefined) return config.oidc?.issuer === name;
    return hasRoleFor(
      listBindings({ kind, name: subject, issuer: name, subject, groups }, config),
      role,
      labels,
    );
  };
}

/** An authenticated client. `role` is its highest role for any cluster. */
export interface Principal extends User {
  readonly identity: Identity;
  readonly bindings: readonly Binding[];
  readonly method: "local" | "session" | "password" | "token";
  /** The value that a change needs in `X-CSRF-Token`; null if a browser cannot have sent the credentials automatically. */
  readonly csrf: string | null;
}
