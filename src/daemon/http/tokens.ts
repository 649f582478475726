// Creates, lists and revokes API tokens. Each change is stored together with its history entry.
import { randomUUID } from "node:crypto";
import { formatSelector } from "../../core/model/cluster/labels.ts";
import { dayMs } from "../../core/model/duration.ts";
import type { FleetStore, FleetTransaction } from "../store/fleet-store.ts";
import { type Binding, hasRoleEverywhere, includesRole } from "./bindings.ts";
import type { Credential, CredentialStore } from "./credential-store.ts";
import { getOwnerKey, type Principal } from "./identity.ts";
import { refusal } from "./refusal.ts";
import type { TokenView } from "./schemas.ts";
import { generateSecret, hashSecret } from "./secrets.ts";

/** The binding is an upper limit. A request also needs the permission of the token's creator. */
export interface TokenDetails extends Binding {
  readonly id: string;
  readonly name: string;
  readonly createdAt: number;
}

export interface TokenRequest extends Binding {
  readonly name: string;
  readonly expiresInDays: number;
}

/** Users manage their own tokens. An admin of all clusters can also list and revoke those of others. */
export interface Tokens {
  readonly create: (request: TokenRequest, by: Principal) => Promise<TokenView & { readonly token: string }>;
  readonly list: (by: Principal) => Promise<TokenView[]>;
  readonly revoke: (id: string, by: Principal) => Promise<void>;
}

type Token = Credential<TokenDetails>;

export function createTokens(
  credentials: CredentialStore<TokenDetails>,
  { store, now }: { readonly store: FleetStore; readonly now: () => number },
): Tokens {
  return {
    create: async ({ expiresInDays, ...request }, by) => {
      assertNotToken(by);
      if (!includesRole(by.role, request.role)) throw refusal("role", request.role);
      const secret = `perennial_${generateSecret()}`;
      const details = { ...request, id: randomUUID(), createdAt: now() };
      const expiresAt = details.createdAt + expiresInDays * dayMs;
      const token = { hash: hashSecret(secret), identity: by.identity, expiresAt, details };
      await store.write(async (transaction) => {
        await credentials.insert(transaction.sql, token);
        await audit(transaction, { kind: "token-created", token, by });
      });
      return { ...toView(token), token: secret };
    },
    list: async (by) => {
      assertNotToken(by);
      const tokens = await store.database.read(credentials.list);
      return tokens
        .filter((token) => canManage(by, token))
        .map(toView)
        .toSorted((a, b) => b.createdAt - a.createdAt);
    },
    revoke: async (id, by) => {
      assertNotToken(by);
      await store.write(async (transaction) => {
        const token = (await credentials.list(transaction.sql)).find(({ details }) => details.id === id);
        if (token === undefined || !canManage(by, token)) throw refusal("not-there", id);
        await credentials.remove(transaction.sql, token.hash);
        await audit(transaction, { kind: "token-revoked", token, by });
      });
    },
  };
}

/** A token that could create tokens could outlive its expiry and its revocation. */
function assertNotToken({ method }: Principal): void {
  if (method === "token") throw refusal("session-needed");
}

function canManage({ bindings, identity }: Principal, token: Token): boolean {
  return hasRoleEverywhere(bindings, "admin") || getOwnerKey(identity) === getOwnerKey(token.identity);
}

function audit(
  { addHistory }: FleetTransaction,
  { kind, token, by }: { kind: "token-created" | "token-revoked"; token: Token; by: Principal },
): Promise<void> {
  const { id, name, role, selector } = toView(token);
  const body = { kind, by: by.user, id, name, scope: selector === null ? role : `${role}, ${selector}` };
  return addHistory({ cluster: "", status: null, run: null, body });
}

function toView({ identity, expiresAt, details: { id, name, role, selector, createdAt } }: Token): TokenView {
  return {
    id,
    name,
    role,
    selector: formatSelector(selector) || null,
    createdBy: identity.name,
    createdAt,
    expiresAt,
  };
}
