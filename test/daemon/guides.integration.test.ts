// Runs the commands and configuration examples of the daemon's pages, against servers on free loopback ports.
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { parseWebConfig } from "../../src/daemon/http/web-config.ts";
import { runCli } from "../support/cli.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";
import { readCommands } from "../support/guides.ts";
import { needs, programPath } from "../support/prerequisites.ts";
import { startServe } from "../support/serve.ts";
import { localShell } from "../support/type-advice.ts";
import { startFleet } from "./fake-fleet.ts";
import { passwordHash, startServer, writeWebConfig } from "./http/server.ts";
import { startReceiver } from "./receivers.ts";

function readPage(page: string): string {
  return readFileSync(join(import.meta.dirname, "../../docs", page), "utf8");
}

/** Returns a top-level key of a page's YAML examples, with its nested lines. */
function readSetting(page: string, key: string): string {
  const [block] = new RegExp(`^ {4}${key}:.*\n(?: {5}.*\n)*`, "m").exec(readPage(`daemon/${page}`)) ?? [];
  if (block === undefined) throw new Error(`${page} has no example of ${key}`);
  return block.replace(/^ {4}/gm, "");
}

function readWebConfig(...keys: readonly string[]): string {
  return keys
    .map((key) => readSetting("authentication.md", key))
    .join("")
    .replaceAll("$2y$10$…", () => passwordHash);
}

/** Starts a daemon with the manual's users, and a cluster that `ops` may change. */
async function startWithUsers() {
  const fleet = await startFleet([{ id: "prod", days: 20, labels: { env: "staging" } }]);
  const webConfig = writeWebConfig(readWebConfig("basic_auth_users", "perennial_roles"));
  const server = await startServer(fleet, { webConfig });
  const curl = async (command: string, token = ""): Promise<string> => {
    const { code, out, err } = await localShell({ environment: { TOKEN: token } })(
      `${command.replace("https://HOST:9793", server.url).replace("-u ops", "$&:right")} --fail`,
    );
    expect(code, err).toBe(0);
    return out;
  };
  return { fleet, server, curl };
}

describe("the requests in the manual", needs("curl"), () => {
  it("create a token, and approve a plan with it", async () => {
    const { fleet, curl } = await startWithUsers();
    const [create = "", list = "", approve = ""] = readCommands(
      "../daemon/authentication.md",
      "HTTP API",
    ).split(/\n(?=curl)/);
    const { token } = JSON.parse(await curl(create)) as { token: string };
    const [plan] = JSON.parse(await curl(list, token)) as { id: string }[];
    await curl(approve.replace("ID", plan!.id), token);
    expect(fleet.service.runs("en")).toHaveLength(1);
  });

  it("plan a repair", async () => {
    const { fleet, curl } = await startWithUsers();
    const countPlans = async (): Promise<number> => {
      await fleet.clock.pass(100);
      return fleet.service.plans("en").length;
    };
    const [out] = await Promise.all([
      curl(readCommands("../daemon/operations.md")),
      expect.poll(countPlans).toBe(2),
    ]);
    const { id } = JSON.parse(out) as { id: string };
    expect(JSON.stringify(await fleet.service.plan(id, "en"))).toContain("webhook/policy");
  });
});

it("the manual lists every route of the API, except those of the login page", async () => {
  const { server } = await startWithUsers();
  const { paths } = await server.client().json<{ paths: object }>("/api/openapi.json");
  const routes = Object.keys(paths).filter((path) => path.startsWith("/api/") && !path.endsWith("/login"));
  expect(new Set(readPage("daemon/authentication.md").match(/\/api\/[\w/.]+/g))).toEqual(
    new Set(routes.map((path) => path.replace("{id}", "ID"))),
  );
});

it("the examples of TLS and single sign-on are valid", () => {
  expect(
    parseWebConfig(readWebConfig("tls_server_config", "perennial_oidc"), "/config/web.yaml"),
  ).toMatchObject({
    tls: { key: { path: "/config/tls.key" } },
    oidc: { clientSecretFile: "/config/oidc-secret" },
  });
});

it("the example receiver gets a signed test message", async () => {
  const [directory, receiver] = [freshFolder(), await startReceiver()];
  const settings = ["page", "receivers"].map((key) => readSetting("automatic-renewals.md", key));
  writeFileSync(join(directory, "notify.yaml"), settings.join(""));
  writeFileSync(join(directory, "dingtalk.secret"), "secret", { mode: 0o600 });
  cpSync(receiver.urlFile, join(directory, "dingtalk.url"));
  cpSync(
    join(fixture("kubeadm-ha-expired/m1"), "etc/kubernetes/pki/ca.crt"),
    join(directory, "company-ca.crt"),
  );
  const command = readCommands("../daemon/automatic-renewals.md", "Send notifications").split("\n").at(-1)!;
  const { code, out, err } = await localShell()(command.replace("notify.yaml", `${directory}/$&`));
  expect(code, out + err).toBe(0);
  expect(receiver.accepted.map(({ url }) => url.searchParams.has("sign"))).toEqual([true]);
});

it("the daemon starts with the example waves", async () => {
  const args = readCommands("../daemon/automatic-renewals.md", "Renew in waves").split(" ").slice(3);
  const { address } = await startServe(freshFolder(), { args });
  expect((await fetch(`http://${address}/readyz`)).status).toBe(200);
});

it("the monitoring guide generates rules that Prometheus accepts", needs("promtool"), async () => {
  const command = readCommands("monitoring.md", "Scrape the daemon").split("\n").at(-1)!;
  const { code, out, err } = await localShell()(
    `${command.replace(/>.*/, ">rules.yaml")} && '${programPath("promtool")}' check rules rules.yaml`,
  );
  expect(code, out + err).toBe(0);
  expect(out).toMatch(/[1-9]\d* rules found/);
});

it("the monitoring guide has a scrape job that Prometheus accepts", needs("promtool"), async () => {
  const [input = ""] = / +scrape_configs:[^]*?\n\n/.exec(readPage("guides/monitoring.md")) ?? [];
  expect(input).toContain("job_name");
  const { code, out, err } = await localShell({ input: Buffer.from(input) })(
    `cat >config.yaml && '${programPath("promtool")}' check config --syntax-only config.yaml`,
  );
  expect(code, out + err).toBe(0);
});

it("the monitoring guide lists every alert, and no other", async () => {
  const rules = (await runCli(["serve", "--print-rules"])).out + readPage("../deploy/alerts.yaml");
  expect(
    new Set(readPage("guides/monitoring.md").match(/(?<=`)(?:Perennial|Certificate|Mspider)\w+/g)),
  ).toEqual(new Set(rules.match(/(?<=alert: "?)\w+/g)));
});
