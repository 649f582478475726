// Single sign-on with OpenID Connect: the authorization code flow with PKCE, state and nonce.
import { once } from "node:events";
import { type IncomingMessage, request as requestHttp } from "node:http";
import { request as requestHttps } from "node:https";
import { buffer } from "node:stream/consumers";
import type { Configuration, CustomFetch } from "openid-client";
import { errorMessage } from "../../core/model/errors.ts";
import { objectOrEmpty } from "../../core/model/untrusted-json.ts";
import type { Identity } from "./identity.ts";
import { refusal } from "./refusal.ts";
import type { OidcConfig } from "./web-config.ts";

export interface OidcSettings extends OidcConfig {
  readonly redirectUri: string;
  /** Null for a public client. */
  readonly clientSecret: string | null;
  /** The PEM text of `ca_file`. */
  readonly ca: string | null;
}

/** The random values of one login. The browser keeps them, so that any replica can finish the login. */
export interface LoginAttempt {
  readonly state: string;
  readonly nonce: string;
  readonly verifier: string;
}

export interface OidcLogin {
  readonly identity: Identity;
  /** True if the provider only referred to the groups (OpenID Connect Core, section 5.6.2), as Entra ID does above 200. */
  readonly areGroupsOmitted: boolean;
}

const discovered = new WeakMap<OidcSettings, { readonly value: Configuration; readonly until: number }>();
const discoveryMs = 3_600_000;
const timeoutSeconds = 10;

/** Returns the provider's login URL. @throws AppError `request-refused` */
export function startOidcLogin(
  settings: OidcSettings,
  { state, nonce, verifier }: LoginAttempt,
): Promise<string> {
  return withProvider(settings, async (client, provider) => {
    const parameters = {
      redirect_uri: settings.redirectUri,
      scope: (settings.scopes ?? listDefaultScopes(provider)).join(" "),
      code_challenge: await client.calculatePKCECodeChallenge(verifier),
      code_challenge_method: "S256",
      state,
      nonce,
    };
    return client.buildAuthorizationUrl(provider, parameters).href;
  });
}

/** `groups` is not a standard scope. Entra ID and a default Keycloak reject a request that has it. */
function listDefaultScopes(provider: Configuration): readonly string[] {
  const hasGroups = provider.serverMetadata().scopes_supported?.includes("groups") ?? true;
  return ["openid", "profile", "email", ...(hasGroups ? ["groups"] : [])];
}

/** Redeems the code in the callback's query string. @throws AppError `request-refused` */
export function finishOidcLogin(
  settings: OidcSettings,
  attempt: LoginAttempt,
  search: string,
): Promise<OidcLogin> {
  const { issuer, redirectUri, userClaim, groupsClaim } = settings;
  return withProvider(settings, async (client, provider) => {
    const tokens = await client.authorizationCodeGrant(provider, new URL(redirectUri + search), {
      expectedState: attempt.state,
      expectedNonce: attempt.nonce,
      pkceCodeVerifier: attempt.verifier,
    });
    const idToken = tokens.claims();
    if (idToken === undefined) throw new Error("the response has no ID token");
    const { sub: subject } = idToken;
    // Some providers return these claims only from their UserInfo endpoint.
    const needsUserInfo =
      !(userClaim in idToken && groupsClaim in idToken) &&
      provider.serverMetadata().userinfo_endpoint !== undefined;
    const userInfo = needsUserInfo ? await client.fetchUserInfo(provider, tokens.access_token, subject) : {};
    const claims: Readonly<Record<string, unknown>> = { ...userInfo, ...idToken };
    const name = claims[userClaim];
    const groups = [claims[groupsClaim]].flat().filter((group) => typeof group === "string");
    // The prefix keeps these names apart from those of file users in the history.
    const identity: Identity = {
      kind: "oidc",
      name: `oidc:${typeof name === "string" ? name : subject}`,
      issuer,
      subject,
      groups,
    };
    const areGroupsOmitted = groups.length === 0 && groupsClaim in objectOrEmpty(claims["_claim_names"]);
    return { identity, areGroupsOmitted };
  });
}

type Client = typeof import("openid-client");

async function withProvider<T>(
  settings: OidcSettings,
  action: (client: Client, provider: Configuration) => Promise<T>,
): Promise<T> {
  const client = await import("openid-client");
  try {
    return await action(client, await discover(client, settings));
  } catch (error) {
    const cause = error instanceof Error && error.cause instanceof Error ? `: ${error.cause.message}` : "";
    const code = error instanceof Error && "error" in error ? `: ${String(error.error)}` : "";
    throw refusal("sso-failed", errorMessage(error) + cause + code);
  }
}

async function discover(client: Client, settings: OidcSettings): Promise<Configuration> {
  const cached = discovered.get(settings);
  if (cached !== undefined && cached.until > Date.now()) return cached.value;
  const { issuer, clientId, clientSecret, ca } = settings;
  const authentication = clientSecret === null ? client.None() : client.ClientSecretBasic(clientSecret);
  const value = await client.discovery(new URL(issuer), clientId, undefined, authentication, {
    timeout: timeoutSeconds,
    // The web config accepts http only for a loopback address.
    execute: issuer.startsWith("http:") ? [client.allowInsecureRequests] : [],
    ...(ca !== null && { [client.customFetch]: createFetch(ca) }),
  });
  discovered.set(settings, { value, until: Date.now() + discoveryMs });
  return value;
}

/** Returns a `fetch` that trusts only `ca`. The built-in one has no such option. */
function createFetch(ca: string): CustomFetch {
  return async (url, { method, headers, body, signal }) => {
    const payload = Buffer.from(
      await new Response(body as ConstructorParameters<typeof Response>[0]).arrayBuffer(),
    );
    const request = (url.startsWith("https:") ? requestHttps : requestHttp)(url, {
      method,
      headers,
      signal,
      ca,
    });
    // An error after the response has begun also fails the reading of its body.
    request.on("error", () => {}).end(payload);
    const [response] = (await once(request, "response")) as [IncomingMessage];
    return new Response(new Uint8Array(await buffer(response)), {
      status: response.statusCode ?? 502,
      headers: Object.entries(response.headers).map(([name, value]): [string, string] => [
        name,
        String(value),
      ]),
    });
  };
}
