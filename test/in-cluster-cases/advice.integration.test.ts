// The commands that `check` advises for a kubeconfig and for stored certificates work against a real API server.
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type CliResult, runCli } from "../support/cli.ts";
import { controlPlane } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { day, makeCa, makeLeaf, now } from "../support/in-cluster-facts.ts";
import { needs, programPath } from "../support/prerequisites.ts";
import { localShell, type Shell, typeAdvice } from "../support/type-advice.ts";
import { type FixtureCluster, startFixtureCluster } from "./fixture-cluster.ts";
import { base64, configMap, crt, object, secret, tls, workload } from "./objects.ts";

/** The CLI checks at the real time, at which the API server's own certificates are valid. */
const today = Math.floor((Date.now() - now) / day);
const ca = makeCa({ to: today + 3000 });

function check(kubeconfig: string, ...options: readonly string[]): Promise<CliResult> {
  return runCli(["check", "--kubeconfig", kubeconfig, "-o", "json", ...options]);
}

function findingsIn({ out }: CliResult): readonly object[] {
  return (JSON.parse(out) as { readonly findings: readonly object[] }).findings;
}

describe("the advice", needs("kubernetes", "kubectl", "etcd"), () => {
  let cluster: FixtureCluster;
  let shell: Shell;
  beforeAll(async () => {
    cluster = await startFixtureCluster();
    // `localShell` sets the PATH for pipes into Perennial, so kubectl is added to it.
    const local = localShell();
    const directory = dirname(programPath("kubectl"));
    shell = (command) =>
      local(command.startsWith("kubectl ") ? `PATH="$PATH:${directory}"; ${command}` : command);
  });
  afterAll(() => cluster.stop());

  it("for a mounted Secret shows its certificate, and restarts its user", async () => {
    const leaf = (to: number) => makeLeaf(ca, { to: today + to, names: ["web.example"] });
    await cluster.install([
      secret("shop/expired", tls(leaf(-2))),
      ...workload("shop/web", { labels: { app: "web" }, secret: "expired" }),
      secret("shop/expiring", tls(leaf(9))),
      ...workload("shop/api", { labels: { app: "api" }, secret: "expiring" }),
    ]);
    const result = await check(cluster.kubeconfig);
    const output = await typeAdvice("finding stored-certificate-expired: kubectl", result, { shell });
    expect(output).toMatch(/web\.example.*deployment\.apps\/web restarted/s);
    expect(output).not.toContain("PRIVATE KEY");
    expect(await typeAdvice("finding stored-certificate-expiring: kubectl", result, { shell })).toContain(
      "deployment.apps/api restarted",
    );
  });

  it("for more Secrets than are reported lists them all", async () => {
    const data = tls(makeLeaf(ca, { to: today - 2 }));
    const names = Array.from({ length: 52 }, (_, index) => `site-${index}`);
    const spec = { tls: names.map((secretName) => ({ secretName })), rules: [{ host: "shop.example" }] };
    await cluster.install([
      ...names.map((name) => secret(`shop/${name}`, data)),
      object("networking.k8s.io/v1 Ingress ingresses", "shop/sites", { spec: { spec } }),
    ]);
    const listed = await typeAdvice(
      "finding stored-certificates-omitted: perennial verify",
      await check(cluster.kubeconfig),
    );
    expect(names.filter((name) => !listed.includes(`"${name}"`))).toEqual([]);
  });

  it("for the cluster CA and the kubeconfig checks a control-plane node", async () => {
    await cluster.install([
      configMap("default/kube-root-ca.crt", { "ca.crt": crt(makeCa({ to: today - 2 })) }),
    ]);
    const root = await controlPlane();
    const onNode: Shell = (command) => shell(`${command} --root ${root}`);
    const result = await check(cluster.kubeconfig, "--within", "40000d");
    await typeAdvice("finding access-certificate-expired: perennial check", result, { shell: onNode });
    await typeAdvice("finding access-certificate-expiring: perennial check", result, { shell: onNode });
  });

  it("for a user without permissions lists them", async () => {
    await cluster.install([]);
    const result = await check(cluster.strangerKubeconfig, "--within", "1h");
    expect(findingsIn(result)).toMatchObject([
      {
        severity: "warning",
        params: {
          items: ["mutating", "validating"].map(
            (kind) => `${kind}webhookconfigurations.admissionregistration.k8s.io`,
          ),
        },
      },
      { severity: "info", params: { items: expect.arrayContaining(["secrets", "pods"]) } },
    ]);
    expect(await typeAdvice("finding in-cluster-not-checked: kubectl", result, { shell })).toContain(
      "selfsubjectaccessreviews",
    );
  });

  it.each([
    [
      "untrusted",
      /"certificate-authority-data":"[^"]*"/,
      `"certificate-authority-data":"${base64(crt(ca))}"`,
    ],
    ["unauthorized", /"client-certificate-data".*"client-key-data":"[^"]*"/, '"token":"revoked"'],
  ])("for an API that cannot be queried (%s) shows the kubeconfig", async (code, field, value) => {
    const path = join(freshFolder(), "config");
    writeFileSync(path, readFileSync(cluster.kubeconfig, "utf8").replace(field, value));
    const result = await check(path, "--within", "1h");
    expect(findingsIn(result)).toMatchObject([{ severity: "critical", params: { failure: { code } } }]);
    expect(await typeAdvice("finding api-inaccessible: kubectl", result, { shell })).toContain(
      "server: https://127.0.0.1",
    );
  });
});
