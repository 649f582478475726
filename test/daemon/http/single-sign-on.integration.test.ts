// Single sign-on in a real browser. A TLS proxy serves two replicas under a path prefix, and oidc-provider has a private CA.
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { request, type RequestListener } from "node:http";
import { createRequire } from "node:module";
import { dirname, join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { certificatePem, type LabPair, makeAuthority } from "../../../src/lab/lab-issuer.ts";
import { startBrowser } from "../../support/browser.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { needs } from "../../support/prerequisites.ts";
import { closeServers, https, servingPair } from "../../support/tls-server.ts";
import { startFleet, startServer, type TestServer, writeWebConfig } from "./server.ts";

interface Provider {
  readonly callback: () => RequestListener;
  readonly interactionFinished: (...args: [...Parameters<RequestListener>, object]) => Promise<void>;
  readonly Grant: new (owner: object) => {
    addOIDCScope: (scope: string) => void;
    save: () => Promise<string>;
  };
}

interface Account {
  groups: readonly string[];
}

/** Starts a provider that logs `account` in without a form, and returns its issuer URL. */
async function startProvider(pair: LabPair, redirectUri: string, account: Account): Promise<string> {
  const logIn = async (...[incoming, outgoing]: Parameters<RequestListener>): Promise<void> => {
    const grant = new provider.Grant({ accountId: "wei", clientId: "perennial" });
    grant.addOIDCScope("openid profile email groups");
    await provider.interactionFinished(incoming, outgoing, {
      login: { accountId: "wei" },
      consent: { grantId: await grant.save() },
    });
  };
  const { port } = await https(pair, (incoming, outgoing) =>
    incoming.url!.startsWith("/interaction/")
      ? void logIn(incoming, outgoing)
      : provider.callback()(incoming, outgoing),
  );
  // The package has no type declarations.
  const path = pathToFileURL(createRequire(import.meta.url).resolve("oidc-provider")).href;
  const library = (await import(path)) as {
    default: new (issuer: string, configuration: object) => Provider;
  };
  const issuer = `https://127.0.0.1:${port}`;
  const provider = new library.default(issuer, {
    clients: [{ client_id: "perennial", client_secret: "client-secret", redirect_uris: [redirectUri] }],
    claims: { email: ["email"], groups: ["groups"], profile: ["name"] },
    pkce: { required: () => true },
    features: { devInteractions: { enabled: false } },
    findAccount: (_: unknown, sub: string) => ({
      accountId: sub,
      claims: () => ({ sub, email: "wei@example.com", groups: account.groups }),
    }),
  });
  return issuer;
}

describe("single sign-on", needs("chromium"), () => {
  let browser: Browser;
  let dashboard: string;
  let ca: LabPair;
  let pair: LabPair;

  beforeAll(async () => {
    dashboard = join(freshFolder(), "web");
    const script = JSON.stringify(resolve(import.meta.dirname, "../../../scripts/bundle-page.mjs"));
    const program = `import { bundlePage } from ${script}; await bundlePage(${JSON.stringify(dashboard)});`;
    execFileSync(process.execPath, ["--input-type=module", "-e", program]);
    const now = Math.floor(Date.now() / 1_000) * 1_000;
    const validity = { notBefore: now - 86_400_000, notAfter: now + 86_400_000 };
    ca = await makeAuthority("test", "ECDSA-P256", validity);
    pair = await servingPair(ca, validity);
    browser = await startBrowser();
  });
  afterAll(() => browser.close());

  async function start(account: Account, rewrite = (path: string) => path) {
    const replicas: TestServer[] = [];
    onTestFinished(closeServers);
    const proxy = await https(pair, (incoming, outgoing) => {
      const { method, url = "" } = incoming;
      if (!url.startsWith("/ops/certs/")) return void outgoing.writeHead(404).end();
      // The replica that finishes a login is never the one that started it.
      const replica = replicas[url.includes("/oidc/callback") ? 1 : 0]!;
      const headers = { ...incoming.headers, "x-forwarded-for": "192.0.2.7" };
      const upstream = request(replica.url + rewrite(url), { method, headers }, (response) => {
        response.pipe(outgoing.writeHead(response.statusCode!, response.headers));
      });
      incoming.pipe(upstream.on("error", () => outgoing.destroy()));
    });
    // Another host name than the provider's makes the redirects cross-site, as they are in production.
    const externalUrl = `https://localhost:${proxy.port}/ops/certs`;
    const webConfig = writeWebConfig(`perennial_oidc:
  issuer: ${await startProvider(pair, `${externalUrl}/api/oidc/callback`, account)}
  client_id: perennial
  client_secret_file: secret
  ca_file: ca.crt
  groups:
    developers: [{ role: approver, selector: env=staging }]
`);
    writeFileSync(join(dirname(webConfig), "secret"), "client-secret\n", { mode: 0o600 });
    writeFileSync(join(dirname(webConfig), "ca.crt"), certificatePem(ca));
    const fleet = await startFleet();
    const options = { webConfig, externalUrl, page: dashboard, trustedProxies: ["127.0.0.1"] };
    replicas.push(await startServer(fleet, options), await startServer(fleet, options));
    const page = await browser.newPage({ ignoreHTTPSErrors: true, locale: "en-US", reducedMotion: "reduce" });
    onTestFinished(() => page.close());
    page.setDefaultTimeout(60_000);
    return { page, externalUrl, fleet, replicas };
  }

  async function logIn(page: Page, url: string): Promise<void> {
    await page.goto(url);
    await page.getByRole("button", { name: "Log in with single sign-on" }).click();
  }

  it("opens the requested page, shows only the group's clusters, and follows a change of groups", async () => {
    const account = { groups: ["other", "developers"] };
    const { page, externalUrl, replicas } = await start(account);
    await logIn(page, `${externalUrl}/clusters/tos-sh`);
    await page.getByRole("heading", { level: 1, name: /tos-sh/ }).waitFor();
    expect(page.url()).toBe(`${externalUrl}/clusters/tos-sh`);
    expect(replicas[1]!.logs).toMatchObject([
      { event: "login", user: "oidc:wei@example.com", role: "approver", from: "192.0.2.7" },
    ]);
    await page.locator('a[href="/ops/certs/"]').first().click();
    await page.locator('a[href="/ops/certs/clusters/tke-global"]').first().waitFor();
    expect(await page.content()).not.toContain("pay-prod");

    const cookie = (await page.context().cookies(externalUrl))
      .map(({ name, value }) => `${name}=${value}`)
      .join("; ");
    const { csrf } = await replicas[1]!.client({ cookie }).json<{ csrf: string }>("/api/session");
    const created = await replicas[1]!
      .client({ cookie, "x-csrf-token": csrf })
      .send("/api/tokens", { name: "ci", role: "viewer", expiresInDays: 1 });
    const script = replicas[1]!.client({
      authorization: `Bearer ${((await created.json()) as { token: string }).token}`,
    });
    await page.goto(`${externalUrl}/api/oidc/login?next=//other.example`);
    expect(page.url()).toBe(`${externalUrl}/`);
    expect((await script.get("/metrics")).status).toBe(200);
    account.groups = [];
    await page.goto(`${externalUrl}/api/oidc/login`);
    await replicas[1]!.refresh();
    expect((await script.get("/metrics")).status).toBe(401);
  });

  it("refuses a user without a group", async () => {
    const { page, externalUrl, fleet } = await start({ groups: [] });
    await logIn(page, `${externalUrl}/`);
    await page.getByText("Your account is not in any group").waitFor();
    expect(await fleet.query("SELECT * FROM sessions")).toEqual([]);
  });

  it("refuses a callback with a wrong state", async () => {
    const { page, externalUrl, fleet, replicas } = await start({ groups: ["developers"] }, (path) =>
      path.replace("state=", "state=x"),
    );
    await logIn(page, `${externalUrl}/`);
    await page.getByText("Single sign-on failed").waitFor();
    expect(replicas[1]!.logs).toMatchObject([
      { event: "login-failed", error: expect.stringContaining('"state"') as string },
    ]);
    expect(await fleet.query("SELECT * FROM sessions")).toEqual([]);
  });
});
