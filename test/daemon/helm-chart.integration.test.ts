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
const replicated = { replicaCount: 2, database: { secretName: "database" } };
const selector = {
  matchLabels: { "app.kubernetes.io/name": "perennial", "app.kubernetes.io/instance": "perennial" },
};

interface Container {
  readonly image: string;
  readonly args: readonly string[];
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[];
}

interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly annotations?: object };
  readonly rules?: readonly object[];
  readonly roleRef?: { readonly name: string };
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

  it.for([
    ["per-cluster", {}],
    ["prometheus", { perCertificate: true }],
  ] as const)(
    "has the rules of serve --print-rules %s, which promtool accepts",
    needs("promtool"),
    async ([form, values]) => {
      const rules = render({ prometheusRule: { enabled: true, ...values } })["PrometheusRule"];
      const printed = await runCli(["serve", "/etc/perennial/clusters", "--print-rules", form]);
      expect(rules, "run node scripts/generate.mjs").toEqual(parse(printed.out));
      const path = join(freshFolder(), "rules.yaml");
      writeFileSync(path, JSON.stringify(rules));
      expect(execFileSync("promtool", ["check", "rules", path], { encoding: "utf8" })).toContain("SUCCESS");
    },
  );

  it("scans its own cluster with a service account", () => {
    const objects = renderObjects({ ownCluster: { enabled: true }, clusters: { secretNames: [] } });
    const find = (kind: string) => objects.find((one) => one.kind === kind);
    expect(find("ClusterRoleBinding")).toMatchObject({ subjects: [{ name: "perennial" }] });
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
    [{}, ["reader"]],
    [{ roles: ["reader-without-secrets"] }, ["reader-without-secrets"]],
    [{ roles: ["reader", "repair"] }, ["reader", "repair", "port-forward"]],
    [{ clusterRoles: [] }, []],
  ])("creates the ClusterRoles that it binds for %j", (values, roles) => {
    const objects = renderObjects({ ownCluster: { enabled: true, ...values } });
    const bound = objects
      .flatMap(({ roleRef }) => roleRef?.name ?? [])
      .map(
        (name) =>
          objects.find(({ kind, metadata }) => kind === "ClusterRole" && metadata.name === name)?.rules,
      );
    expect(bound).toEqual(
      roles.map(
        (name) => (parse(readFileSync(join(root, `deploy/rbac/${name}.yaml`), "utf8")) as Manifest).rules,
      ),
    );
  });

  it("adds no role to a release that selects existing ones", () => {
    const objects = renderObjects({ ownCluster: { enabled: true, clusterRoles: ["view"] } });
    expect(objects.flatMap(({ roleRef }) => roleRef?.name ?? [])).toEqual(["view"]);
  });

  it("spreads the replicas, and lets only one be evicted", () => {
    const nodeAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [] };
    const objects = render({ ...replicated, affinity: { nodeAffinity } });
    expect(objects["PodDisruptionBudget"]).toEqual({ maxUnavailable: 1, selector });
    const terms = ["kubernetes.io/hostname", "topology.kubernetes.io/zone"].map((topologyKey) => ({
      podAffinityTerm: { topologyKey, labelSelector: selector },
    }));
    expect(objects["StatefulSet"]).toMatchObject({
      selector,
      template: {
        spec: {
          affinity: {
            nodeAffinity,
            podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: terms },
          },
        },
      },
    });
  });

  it("passes the scheduling values to the pods", () => {
    const values = { priorityClassName: "high", schedulerName: "other", runtimeClassName: "gvisor" };
    const constraint = { maxSkew: 1, topologyKey: "rack", whenUnsatisfiable: "DoNotSchedule" };
    const affinity = { podAntiAffinity: {} };
    const objects = render({
      ...replicated,
      ...values,
      affinity,
      topologySpreadConstraints: [constraint],
      podDisruptionBudget: { enabled: false },
    });
    expect(objects["StatefulSet"]?.template.spec).toEqual(
      expect.objectContaining({
        ...values,
        affinity,
        topologySpreadConstraints: [{ ...constraint, labelSelector: selector }],
      }),
    );
    expect(objects).not.toHaveProperty("PodDisruptionBudget");
  });

  it("admits only the listed peers, and restricts egress only on request", () => {
    const from = [{ podSelector: { matchLabels: { app: "proxy" } } }];
    const rule = { to: [{ ipBlock: { cidr: "192.0.2.0/24" } }] };
    expect(render({ networkPolicy: { enabled: true, from } })["NetworkPolicy"]).toEqual({
      podSelector: selector,
      policyTypes: ["Ingress"],
      ingress: [{ from, ports: [{ port: 9793, protocol: "TCP" }] }],
    });
    expect(render({ networkPolicy: { enabled: true, from, egress: [rule] } })["NetworkPolicy"]).toMatchObject(
      { policyTypes: ["Ingress", "Egress"], egress: [{ ports: [{ port: 53 }, { port: 53 }] }, rule] },
    );
  });

  it("makes ingress-nginx use HTTPS if the daemon serves it", () => {
    const renderAnnotations = (values: object) =>
      renderObjects(values).find(({ kind }) => kind === "Ingress")?.metadata.annotations;
    expect(
      renderAnnotations({ ingress: { enabled: true, host: "ops.example.com", annotations: { a: "b" } } }),
    ).toEqual({ a: "b", "nginx.ingress.kubernetes.io/backend-protocol": "HTTPS" });
    expect(renderAnnotations(readExample())).toEqual({});
  });

  it.each([
    [{ web: { tls: false, trustedProxies: ["10.0.0.0/8"] } }, "set web.externalUrl"],
    [{ web: { externalUrl: "http://ops.example.com" } }, "must start with https://"],
    [{ networkPolicy: { enabled: true } }, "requires networkPolicy.from"],
    [{ clusters: { secretNames: [] } }, "set clusters.secretNames or ownCluster.enabled"],
    [{ replicaCount: 2 }, "set database.secretName"],
    [{ web: { tls: false } }, "set web.trustedProxies"],
    [{ ingress: { enabled: true } }, "requires ingress.host"],
    [{ scans: { intervall: "1h" } }, "intervall"],
  ])("refuses %j", (values, message) => {
    expect(() => render(values)).toThrow(message);
  });
});
