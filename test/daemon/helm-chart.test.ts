// Renders the Helm chart with real helm. test/e2e/daemon-deployment.test.ts installs it.
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { parseCluster } from "../../src/app/target/cluster-files.ts";
import { runCli } from "../support/cli.ts";
import { freshFolder } from "../support/fixtures.ts";
import { needs, programPath } from "../support/prerequisites.ts";

const root = join(import.meta.dirname, "../..");
const chart = join(root, "deploy/helm/perennial");

interface Container {
  readonly image: string;
  readonly args: readonly string[];
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[];
}

interface Manifest {
  readonly kind: string;
  readonly data?: Readonly<Record<string, string>>;
  readonly spec: { readonly template: { readonly spec: { readonly containers: readonly [Container] } } };
}

/** Throws with helm's message if the values are refused. */
function renderObjects(values: object): readonly Manifest[] {
  const args = ["template", "perennial", chart, "--values", "-"];
  const text = execFileSync(programPath("helm"), args, {
    input: JSON.stringify(values),
    encoding: "utf8",
    stdio: "pipe",
  });
  return parseAllDocuments(text).map((document) => document.toJS() as Manifest);
}

/** Returns the specs of the rendered objects by kind. */
function render(values: object): Readonly<Record<string, Manifest["spec"] | undefined>> {
  return Object.fromEntries(renderObjects(values).map(({ kind, spec }) => [kind, spec]));
}

function renderContainer(values: object): Container {
  return render(values)["StatefulSet"]!.template.spec.containers[0];
}

/** Returns the example values of the documentation. */
function readExample(): object {
  const guide = readFileSync(join(root, "docs/daemon/setup.md"), "utf8");
  return parse(/^ {4}web:\n(?: {4}.*\n)+/m.exec(guide)?.[0] ?? "") as object;
}

describe("the Helm chart", needs("helm"), () => {
  it("runs this version's image, and needs no custom resources by default", () => {
    const { version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as { version: string };
    const objects = render({});
    expect(Object.keys(objects).toSorted()).toEqual(["Service", "StatefulSet"]);
    expect(objects["StatefulSet"]?.template.spec.containers[0].image).toBe(`perennial:${version}`);
  });

  it("passes every setting as an option of serve, and mounts the files that the options name", async () => {
    const { args, volumeMounts } = renderContainer({
      ...readExample(),
      replicaCount: 3,
      database: { secretName: "database" },
      notify: { secretName: "notify" },
      clusters: { selector: "site=berlin" },
      scans: { interval: "1h", concurrency: 8 },
      automaticRenewals: { maxConcurrent: 2, waves: ["env=staging", "env=production"] },
    });
    expect(args.slice(args.indexOf("--wait-for-runs") + 1)).toEqual([
      "--notify=/etc/perennial/notify/notify.yaml",
      "--database=/etc/perennial/database/url",
      "--external-url=https://ops.example.com/perennial",
      "--max-automatic-runs=2",
      "--scan-concurrency=8",
      "--scan-interval=1h",
      "--selector=site=berlin",
      "--trusted-proxy=10.244.0.0/16",
      "--wave=env=staging",
      "--wave=env=production",
    ]);
    const known = (await runCli(["serve", "--help-all"])).out.match(/--[a-z-]+/g);
    for (const option of args.flatMap((arg) => /^--[a-z-]+/.exec(arg) ?? [])) expect(known).toContain(option);
    for (const directory of args.flatMap((arg) => /=(\/.+)\//.exec(arg)?.[1] ?? []))
      expect(volumeMounts.map(({ mountPath }) => mountPath)).toContain(directory);
  });

  it("routes the prefix to the daemon, and probes and scrapes at the root", () => {
    const objects = render(readExample());
    const backend = { service: { name: "perennial", port: { name: "web" } } };
    expect(objects).toMatchObject({
      Ingress: { rules: [{ host: "ops.example.com", http: { paths: [{ path: "/perennial", backend }] } }] },
      Service: { ports: [{ name: "web" }] },
      ServiceMonitor: { endpoints: [{ port: "web", path: "/metrics", scheme: "http", basicAuth: {} }] },
    });
    expect(objects["StatefulSet"]?.template.spec.containers[0]).toMatchObject({
      livenessProbe: { httpGet: { path: "/healthz", scheme: "HTTP" } },
      readinessProbe: { httpGet: { path: "/readyz", scheme: "HTTP" } },
    });
  });

  it("has the rules of serve --print-rules, which promtool accepts", needs("promtool"), async () => {
    const rules = render({ prometheusRule: { enabled: true } })["PrometheusRule"];
    const printed = await runCli(["serve", "/etc/perennial/clusters", "--print-rules"]);
    expect(rules, "run node scripts/generate.mjs").toEqual(parse(printed.out));
    const path = join(freshFolder(), "rules.yaml");
    writeFileSync(path, JSON.stringify(rules));
    expect(execFileSync("promtool", ["check", "rules", path], { encoding: "utf8" })).toContain("SUCCESS");
  });

  it("scans its own cluster with a service account that is bound to shipped ClusterRoles", () => {
    const objects = renderObjects({ ownCluster: { enabled: true }, clusters: { secretNames: [] } });
    const find = (kind: string) => objects.find((one) => one.kind === kind);
    const role = parse(readFileSync(join(root, "deploy/rbac/reader.yaml"), "utf8")) as {
      metadata: { name: string };
    };
    expect(find("ClusterRoleBinding")).toMatchObject({
      roleRef: { name: role.metadata.name },
      subjects: [{ name: "perennial" }],
    });
    expect(find("StatefulSet")?.spec.template.spec).toMatchObject({
      automountServiceAccountToken: true,
      serviceAccountName: "perennial",
      volumes: expect.arrayContaining([
        {
          name: "clusters",
          projected: { defaultMode: 288, sources: [{ configMap: { name: "perennial-own-cluster" } }] },
        },
      ]),
    });
    const files = find("ConfigMap")?.data ?? {};
    expect(Object.keys(files)).toEqual(["local.yaml", "own-cluster.kubeconfig"]);
    expect(parseCluster(files["local.yaml"]!, "/clusters/local.yaml")).toMatchObject({
      api: { kubeconfig: "/clusters/own-cluster.kubeconfig" },
      scope: { namespaces: [] },
    });
  });

  it.each([
    [{ clusters: { secretNames: [] } }, "set clusters.secretNames or ownCluster.enabled"],
    [{ replicaCount: 2 }, "set database.secretName"],
    [{ web: { tls: false } }, "set web.trustedProxies"],
    [{ ingress: { enabled: true } }, "requires ingress.host"],
    [{ scans: { intervall: "1h" } }, "intervall"],
  ])("refuses %j", (values, message) => {
    expect(() => render(values)).toThrow(message);
  });
});
