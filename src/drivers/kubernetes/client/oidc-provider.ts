// Exchanges a refresh token at an OpenID Connect provider (OpenID Connect Core 1.0, section 12).
import { resolve } from "node:path";
import {
  type EntryLocation,
  kubeconfigUnusable,
  type OidcSettings,
  withoutPassword,
} from "../../../core/formats/cluster-access.ts";
import { errorMessage } from "../../../core/model/errors.ts";
import { foreignText } from "../../../core/model/reason.ts";
import {
  type Json,
  objectOrEmpty,
  stringOrEmpty,
  tryParseJsonBytes,
} from "../../../core/model/untrusted-json.ts";
import { readLimitedBody } from "../../network/read-body.ts";
import { track } from "../../system/activities.ts";
import { getDeadlineMs } from "../../system/deadlines.ts";
import { timeoutSignal } from "../../system/timeout-signal.ts";
import { agentOver } from "./agent.ts";
import { isUpgraded, sendApiRequest } from "./http-responses.ts";
import type { Environment } from "./kube-source.ts";
import { readPem } from "./kubeconfig-files.ts";
import { dialThroughProxy, proxyFor } from "./proxy.ts";
import { bareHost, portOf } from "./server-url.ts";
import { readSystemRoots } from "./system-roots.ts";

const maxResponseBytes = 2 ** 20;

interface Provider {
  readonly place: EntryLocation;
  readonly environment: Environment;
  readonly ca: Buffer | string[];
}

interface ProviderResponse {
  readonly status: number;
  readonly body: Json;
}

/** Returns the new tokens. `idToken` is empty if the provider sent none. @throws AppError `kubeconfig-unusable` */
export async function refreshTokens(
  oidc: OidcSettings & { readonly refreshToken: string },
  place: EntryLocation,
  environment: Environment,
): Promise<{ readonly idToken: string; readonly refreshToken: string }> {
  const { issuer, clientId, clientSecret, refreshToken } = oidc;
  // client-go resolves this path against the working directory, unlike the other paths of a kubeconfig.
  const authority =
    oidc.authority?.form === "file"
      ? { ...oidc.authority, path: resolve(oidc.authority.path) }
      : oidc.authority;
  const provider = {
    place,
    environment,
    ca: (await readPem(authority, place)) ?? (await readSystemRoots(environment)),
  };
  const accept = ({ status, body }: ProviderResponse): Json => {
    if (status === 200) return body;
    // The description of an error may quote the token, so only its code is reported.
    const code = /^[a-z_]{1,40}$/.exec(stringOrEmpty(body["error"]))?.[0] ?? `HTTP ${status}`;
    throw kubeconfigUnusable(place, "oidc-failed", foreignText(`${withoutPassword(issuer)}: ${code}`));
  };
  const metadata = accept(
    await send(provider, `${issuer.replace(/\/$/, "")}/.well-known/openid-configuration`),
  );
  const endpoint = stringOrEmpty(metadata["token_endpoint"]);
  const grant = { grant_type: "refresh_token", refresh_token: refreshToken };
  const client = { client_id: clientId, ...(clientSecret !== "" && { client_secret: clientSecret }) };
  // Providers differ in where they accept the client's credentials (RFC 6749, section 2.3.1).
  const login = Buffer.from([clientId, clientSecret].map(encodeURIComponent).join(":")).toString("base64");
  const first = await send(provider, endpoint, grant, { authorization: `Basic ${login}` });
  const tokens = accept(
    first.status === 200 ? first : await send(provider, endpoint, { ...grant, ...client }),
  );
  return {
    idToken: stringOrEmpty(tokens["id_token"]),
    refreshToken: stringOrEmpty(tokens["refresh_token"]) || refreshToken,
  };
}

async function send(
  { place, environment, ca }: Provider,
  address: string,
  form?: Readonly<Record<string, string>>,
  headers: Readonly<Record<string, string>> = {},
): Promise<ProviderResponse> {
  const url = URL.canParse(address) ? new URL(address) : null;
  if (url?.protocol !== "https:")
    throw kubeconfigUnusable(
      place,
      "oidc-failed",
      foreignText(`${withoutPassword(address)}: ERR_INVALID_PROTOCOL`),
    );
  const proxy = proxyFor({ place }, url, environment);
  const agent = agentOver(proxy ? dialThroughProxy(proxy, { environment }) : undefined);
  try {
    const response = await track({ kind: "request", subject: url.origin + url.pathname }, () =>
      sendApiRequest(
        {
          agent,
          ca,
          allowPartialTrustChain: true,
          host: bareHost(url),
          port: portOf(url),
          path: url.pathname + url.search,
          method: form ? "POST" : "GET",
          headers: {
            accept: "application/json",
            ...(form && { "content-type": "application/x-www-form-urlencoded" }),
            ...headers,
          },
          signal: timeoutSignal(getDeadlineMs("oidc")),
        },
        form && new URLSearchParams(form).toString(),
      ),
    );
    if (isUpgraded(response)) {
      response.socket.destroy();
      return { status: 101, body: {} };
    }
    const body = await readLimitedBody(response, maxResponseBytes);
    return { status: response.statusCode ?? 0, body: objectOrEmpty(body && tryParseJsonBytes(body)) };
  } catch (error) {
    throw kubeconfigUnusable(place, "oidc-failed", foreignText(`${url.origin}: ${errorMessage(error)}`));
  } finally {
    agent.destroy();
  }
}
