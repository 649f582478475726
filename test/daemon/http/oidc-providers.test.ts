// Single sign-on with providers that have no scope `groups`, or that omit the groups. The provider is a mock.
import { afterAll, expect, it } from "vitest";
import { closeServers, http } from "../../support/tls-server.ts";
import { startFleet, startServer, writeWebConfig } from "./server.ts";

afterAll(closeServers);

const standardScopes = ["openid", "profile", "email"];

interface Scenario {
  readonly supported?: readonly string[];
  readonly claims?: object;
  /** Additional keys of `perennial_oidc`. */
  readonly settings?: object;
}

function encode(value: object): string {
  return Buffer.from(JSON.stringify(value)).toString("base64url");
}

async function logIn({ supported, claims = { groups: ["sre"] }, settings }: Scenario) {
  let query = new URLSearchParams();
  const { port } = await http(({ url }, response) => {
    const iat = Math.floor(Date.now() / 1_000);
    const payload = { iss: issuer, aud: "p", sub: "wei", iat, exp: iat + 600, nonce: query.get("nonce") };
    const idToken = [{ alg: "RS256" }, { ...payload, ...claims }, {}].map(encode).join(".");
    const endpoints = { authorization_endpoint: `${issuer}/authorize`, token_endpoint: `${issuer}/token` };
    const body =
      url === "/token"
        ? { access_token: "a", token_type: "Bearer", id_token: idToken }
        : { issuer, ...endpoints, scopes_supported: supported };
    response.writeHead(200, { "content-type": "application/json" }).end(JSON.stringify(body));
  });
  const issuer: string = `http://127.0.0.1:${port}`;
  const oidc = { issuer, client_id: "p", groups: { sre: "admin" }, ...settings };
  const webConfig = writeWebConfig(JSON.stringify({ perennial_oidc: oidc }));
  const { url, logs } = await startServer(await startFleet(0), {
    webConfig,
    externalUrl: "http://localhost",
  });
  const started = await fetch(`${url}/api/oidc/login`, { redirect: "manual" });
  query = new URL(started.headers.get("location")!).searchParams;
  const finished = await fetch(`${url}/api/oidc/callback?code=c&state=${query.get("state")}`, {
    redirect: "manual",
    headers: { cookie: started.headers.get("set-cookie")!.split(";")[0]! },
  });
  return { scope: query.get("scope"), location: finished.headers.get("location"), logs };
}

it.each<[Scenario, string]>([
  [{ supported: standardScopes }, "openid profile email"],
  [{ supported: [...standardScopes, "groups"] }, "openid profile email groups"],
  [{}, "openid profile email groups"],
  [{ supported: standardScopes, settings: { scopes: ["groups"] } }, "openid groups"],
])("with %j, requests the scopes %j", async (scenario, scope) => {
  expect(await logIn(scenario)).toMatchObject({ scope, location: "/", logs: [{ role: "admin" }] });
});

it("reports omitted groups, and the advised setting lets the user log in", async () => {
  const claims = { _claim_names: { groups: "src1" }, roles: ["sre"] };
  expect(await logIn({ claims })).toMatchObject({
    location: "/?login=failed",
    logs: [{ event: "login-failed", error: expect.stringContaining("set groups_claim to roles") as string }],
  });
  expect(await logIn({ claims, settings: { groups_claim: "roles" } })).toMatchObject({
    location: "/",
    logs: [{ event: "login", role: "admin" }],
  });
});
