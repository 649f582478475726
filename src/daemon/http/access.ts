// Authenticates requests by session cookie, API token or password, and starts and ends sessions.
import { compare, getRounds } from "bcryptjs";
import { parse as parseCookies } from "hono/utils/cookie";
import type { FleetStore } from "../store/fleet-store.ts";
import { storeRevocations } from "../store/revocations.ts";
import { findHighestRole, restrictBindings, hasRoleFor } from "./bindings.ts";
import { createCredentialStore } from "./credential-store.ts";
import { type Identity, listBindings, type Principal, toFileIdentity, getOwnerKey } from "./identity.ts";
import { assertLocalRequest } from "./loopback.ts";
import { createRateLimiter } from "./rate-limit.ts";
import { refusal } from "./refusal.ts";
import { generateSecret, hashSecret } from "./secrets.ts";
import { createTokens, type TokenDetails, type Tokens } from "./tokens.ts";
import { hasAuthentication, type WebConfig, type WebUser } from "./web-config.ts";

export interface Access {
  /** Runs before anything else for every request. @throws AppError `request-refused` */
  readonly admit: (headers: Headers) => void;
  /** Returns null without valid credentials. @throws AppError for a wrong password, or if the database is needed and down */
  readonly authenticate: (headers: Headers, from: string) => Promise<Principal | null>;
  readonly checkPassword: PasswordCheck;
  /** Starts a session. `cookie` is a `Set-Cookie` header. @throws AppError `request-refused` if the user has no role */
  readonly logIn: (identity: Identity) => Promise<{ readonly principal: Principal; readonly cookie: string }>;
  /** Ends the session, and returns the `Set-Cookie` header that removes its cookie. */
  readonly logOut: (headers: Headers) => Promise<string>;
  readonly tokens: Tokens;
  /** Loads the logouts and revocations of other replicas. */
  readonly refresh: () => Promise<void>;
}

export interface AccessOptions {
  /** Returns the current web config, or null if there is none. */
  readonly config: () => WebConfig | null;
  readonly store: FleetStore;
  readonly localUser: string;
  readonly now: () => number;
}

const sessionSeconds = 12 * 3_600;
/** The prefix binds the cookie to this host and to TLS (RFC 6265bis, section 4.1.3.2). */
const cookieName = "__Host-perennial";

export function createAccess({ config, store, localUser, now }: AccessOptions): Access {
  const { database } = store;
  const sessions = createCredentialStore<null>("sessions", { database, now });
  const tokens = createCredentialStore<TokenDetails>("api_tokens", { database, now });
  const checkPassword = createPasswordCheck(() => config()?.users ?? [], now);
  const localCsrf = generateSecret();

  const resolve = (identity: Identity, method: Principal["method"], csrf: string | null): Principal | null =>
    toPrincipal({ user: identity.name, identity, bindings: listBindings(identity, config()), method, csrf });
  const resolveSession = (identity: Identity, secret: string): Principal | null =>
    resolve(identity, "session", hashSecret(`csrf:${secret}`));

  const bySession = async (headers: Headers): Promise<Principal | null> => {
    const secret = readSessionSecret(headers);
    if (secret === undefined) return null;
    const session = await sessions.find(secret).catch((error: unknown) => {
      if (headers.has("authorization")) return null;
      throw error;
    });
    return session && resolveSession(session.identity, secret);
  };
  const byToken = async (secret: string): Promise<Principal | null> => {
    const token = await tokens.find(secret);
    if (token === null) return null;
    const { identity, details } = token;
    const bindings = restrictBindings(listBindings(identity, config()), details);
    return toPrincipal({
      user: `${identity.name} (token ${details.name})`,
      identity,
      bindings,
      method: "token",
      csrf: null,
    });
  };

  return {
    admit: (headers) => (hasAuthentication(config()) ? undefined : assertLocalRequest(headers)),
    authenticate: async (headers, from) => {
      const authorization = headers.get("authorization") ?? "";
      const [, token] = /^Bearer (perennial_\S+)$/i.exec(authorization) ?? [];
      if (token !== undefined) return byToken(token);
      if (!hasAuthentication(config()))
        return resolve({ kind: "local", name: localUser }, "local", localCsrf);
      const session = await bySession(headers);
      const login = parseBasicAuthorization(authorization);
      if (session !== null || login === null) return session;
      // A browser also sends a stored password with the requests of other sites, so no CSRF token may match.
      return resolve(
        await checkPassword(login, from),
        "password",
        isFromBrowser(headers) ? generateSecret() : null,
      );
    },
    checkPassword,
    logIn: async (identity) => {
      const secret = generateSecret();
      const principal = resolveSession(identity, secret);
      const session = {
        hash: hashSecret(secret),
        identity,
        expiresAt: now() + sessionSeconds * 1_000,
        details: null,
      };
      await store.write(async (transaction) => {
        const { sql } = transaction;
        // A login is the only time at which the daemon learns the current groups of an OIDC user.
        if (identity.kind === "oidc") {
          for (const table of [sessions, tokens]) await table.updateIdentity(sql, identity);
          await storeRevocations(
            transaction,
            ({ account }, role, labels) =>
              account !== getOwnerKey(identity) || hasRoleFor(principal?.bindings ?? [], role, labels),
          );
        }
        if (principal !== null) await sessions.insert(sql, session);
      });
      if (principal === null) throw refusal("no-role", identity.name);
      await sessions.find(secret);
      return { principal, cookie: formatCookie(secret, sessionSeconds) };
    },
    logOut: async (headers) => {
      const secret = readSessionSecret(headers);
      if (secret !== undefined) await database.write((sql) => sessions.remove(sql, hashSecret(secret)));
      return formatCookie("", 0);
    },
    tokens: createTokens(tokens, { store, now }),
    refresh: async () => {
      await Promise.all([sessions.refresh(), tokens.refresh()]);
    },
  };
}

function toPrincipal(fields: Omit<Principal, "role">): Principal | null {
  const role = findHighestRole(fields.bindings);
  return role === undefined ? null : { ...fields, role };
}

function readSessionSecret(headers: Headers): string | undefined {
  return parseCookies(headers.get("cookie") ?? "", cookieName)[cookieName];
}

function formatCookie(value: string, seconds: number): string {
  return `${cookieName}=${value}; Path=/; Secure; HttpOnly; SameSite=Strict; Max-Age=${seconds}`;
}

/** Browsers send these headers; scripts do not. */
export function isFromBrowser(headers: Headers): boolean {
  return headers.has("origin") || headers.has("sec-fetch-site");
}

interface Login {
  readonly user: string;
  readonly password: string;
}

/** `from` is the client's address. @throws AppError `request-refused` */
type PasswordCheck = (login: Login, from: string) => Promise<Identity>;

const failedAttempts = { intervalMs: 6_000, burst: 10 };

const maxCachedLogins = 1_000;

/** Checks the passwords of the users in the web config file, and limits failed attempts. */
function createPasswordCheck(listUsers: () => readonly WebUser[], now: () => number): PasswordCheck {
  const failures = createRateLimiter(failedAttempts, now);
  // bcrypt is too slow for every scrape. The key includes the address, so that others cannot guess against the cache.
  const verified = new Set<string>();
  return async ({ user: name, password }, from) => {
    const users = listUsers();
    const user = users.find((candidate) => candidate.name === name);
    const hash = user?.hash ?? createDummyHash(users);
    const key = hashSecret(JSON.stringify([name, password, hash, from]));
    if (user && verified.has(key)) return toFileIdentity(user);
    failures.take(from);
    if (!(await compare(password, hash)) || user === undefined) throw refusal("wrong-password");
    failures.refund(from);
    if (verified.size >= maxCachedLogins) verified.clear();
    verified.add(key);
    return toFileIdentity(user);
  };
}

function parseBasicAuthorization(header: string): Login | null {
  const [, encoded] = /^Basic ([A-Za-z0-9+/=]+)$/i.exec(header) ?? [];
  if (encoded === undefined) return null;
  const text = Buffer.from(encoded, "base64").toString();
  const colon = text.indexOf(":");
  return { user: text.slice(0, Math.max(0, colon)), password: text.slice(colon + 1) };
}

/** Returns a hash that makes the check of an unknown user take as long as that of a known one. */
function createDummyHash([first]: readonly WebUser[]): string {
  const rounds = first === undefined ? 10 : getRounds(first.hash);
  return `$2b$${String(rounds).padStart(2, "0")}$${"a".repeat(53)}`;
}
