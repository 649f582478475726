// A cluster file with only a kubeconfig, against a real kube-apiserver whose webhook has an expired caBundle.
import { copyFileSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { ClusterView, Overview } from "../../src/daemon/views/documents.ts";
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { certificatePem, keyPem, makeAuthority, makeLeaf } from "../../src/lab/lab-issuer.ts";
import { type RealApiServer, startApiServer } from "../support/api-server.ts";
import { runCli } from "../support/cli.ts";
import { connectToDaemon } from "../support/daemon-client.ts";
import { freshFolder } from "../support/fixtures.ts";
import { expired, now } from "../support/machine-time.ts";
import { needs } from "../support/prerequisites.ts";
import { spawnServe } from "../support/serve.ts";

const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");

let server: RealApiServer;
let servingKey: Uint8Array;

async function installWebhook(): Promise<void> {
  const ca = await makeAuthority("policy-ca", "ECDSA-P256", expired);
  const sans = [{ kind: "dns", value: "policy.shop.svc" }] as const;
  const leaf = await makeLeaf(ca, "ECDSA-P256", {
    ...expired,
    commonName: "policy",
    usages: ["serverAuth"],
    sans,
  });
  servingKey = keyPem(leaf);
  const kube = await openKubeClient({ environment: {}, kubeconfig: server.kubeconfig, context: null });
  const [metadata, labels] = [{ name: "policy" }, { app: "policy" }];
  const data = { "tls.crt": base64(certificatePem(leaf)), "tls.key": base64(servingKey) };
  const annotations = { "kubectl.kubernetes.io/last-applied-configuration": JSON.stringify({ data }) };
  const pod = {
    containers: [{ name: "policy", image: "policy", volumeMounts: [{ name: "tls", mountPath: "/tls" }] }],
    volumes: [{ name: "tls", secret: { secretName: "policy" } }],
  };
  await kube.create("/api/v1/namespaces", { metadata: { name: "shop" } });
  await kube.create("/api/v1/namespaces/shop/secrets", { metadata: { ...metadata, annotations }, data });
  await kube.create("/api/v1/namespaces/shop/services", {
    metadata,
    spec: { selector: labels, ports: [{ port: 443 }] },
  });
  await kube.create("/apis/apps/v1/namespaces/shop/deployments", {
    metadata,
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } },
  });
  await kube.create("/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", {
    metadata,
    webhooks: [
      {
        name: "policy.example.com",
        clientConfig: {
          service: { namespace: "shop", name: "policy" },
          caBundle: base64(certificatePem(ca)),
        },
        rules: [{ operations: ["CREATE"], apiGroups: ["batch"], apiVersions: ["v1"], resources: ["jobs"] }],
        admissionReviewVersions: ["v1"],
        sideEffects: "None",
      },
    ],
  });
  kube.close();
}

/** Writes `managed.yaml` for the whole cluster, and `narrow.yaml` for a namespace without the webhook. */
function writeFiles(): string {
  const directory = freshFolder();
  copyFileSync(server.kubeconfig, join(directory, "admin.conf"));
  for (const [name, scope] of Object.entries({ managed: "", narrow: "namespaces: [default]" }))
    writeFileSync(
      join(directory, `${name}.yaml`),
      `apiVersion: perennial/v1\nkind: Cluster\nname: ${name}\nkubeconfig: admin.conf\n${scope}\n`,
    );
  return directory;
}

/** Returns parts of the private keys, as PEM and in the base64 of a Secret or a kubeconfig. */
function listKeyParts(): readonly string[] {
  const [, clientKey = ""] =
    /"client-key-data":"([^"]+)"/.exec(readFileSync(server.kubeconfig, "utf8")) ?? [];
  const keys = [Buffer.from(servingKey), Buffer.from(clientKey, "base64")];
  return keys.flatMap((key) => [key.toString().split("\n")[1]!, base64(key).slice(60, 120)]);
}

function readTree(directory: string): string {
  return readdirSync(directory, { recursive: true, encoding: "utf8" })
    .map((name) => join(directory, name))
    .filter((path) => statSync(path).isFile())
    .map((path) => readFileSync(path, "latin1"))
    .join("");
}

describe("a cluster file with only a kubeconfig", needs("kubernetes", "etcd"), () => {
  const run = (...args: readonly string[]) => runCli(args, { now, environment: { HOME: freshFolder() } });

  beforeAll(async () => {
    server = await startApiServer();
    await installWebhook();
  }, 180_000);
  afterAll(() => server.stop());

  it.each(["check", "verify"])("is read by %s, which advises the repair with -f", async (command) => {
    const file = join(writeFiles(), "managed.yaml");
    const { code, out } = await run(command, "-f", file);
    expect(code).toBe(3);
    expect(out.trimEnd().split("\n").at(-1)).toContain(`perennial repair webhook/policy -f ${file}`);
  });

  it("exports each file of a directory within its own scope", async () => {
    const { out } = await run("check", "-f", writeFiles(), "-o", "prometheus");
    expect(out.match(/^perennial_(?:caller_failing|pending).*/gm)).toEqual([
      'perennial_caller_failing{cluster="managed",kind="validating",name="policy",webhook="policy.example.com",backend="policy.shop.svc:443",effect="requests-rejected"} 1',
      'perennial_pending_kubelet_csrs{cluster="managed"} 0',
      'perennial_pending_kubelet_csrs{cluster="narrow"} 0',
    ]);
  });

  it("plans a repair, but no renewal of nodes", async () => {
    const file = join(writeFiles(), "managed.yaml");
    const { code, out } = await run("plan", "webhook/policy", "-f", file, "-o", "json");
    expect([code, JSON.parse(out)]).toMatchObject([0, { cluster: "managed", phases: [{ id: "repair" }] }]);
    expect((await run("renew", "--all", "--yes", "-f", file)).err).toContain("node");
    expect((await run("check", "-f", file, "--context", "other")).code).toBe(2);
  });

  it("is not healthy if its webhooks cannot be listed", async () => {
    const directory = writeFiles();
    copyFileSync(server.strangerKubeconfig, join(directory, "admin.conf"));
    const { out } = await run("verify", "-f", join(directory, "managed.yaml"), "-o", "json");
    expect(JSON.parse(out)).toMatchObject({
      findings: expect.arrayContaining([
        expect.objectContaining({ code: "in-cluster-not-checked", severity: "warning" }),
      ]),
    });
    const api = await connectToDaemon((await spawnServe(directory, freshFolder())).url);
    const { row } = await api.waitUntil<ClusterView>(
      "/api/clusters/managed",
      (view) => view.row.status !== "unknown",
    );
    expect(row.status).toBe("unreachable");
  });

  it("is scanned by the daemon, which changes nothing and stores no key", async () => {
    const [directory, home] = [writeFiles(), freshFolder()];
    const { url, stop } = await spawnServe(directory, home);
    const api = await connectToDaemon(url);
    const waitFor = (status: string) =>
      api.waitUntil<Overview>(
        "/api/overview",
        ({ clusters }) => clusters.length === 2 && clusters.every((one) => one.status === status),
      );
    const scrape = async (): Promise<string> => (await fetch(`${api.url}/metrics`)).text();
    await waitFor("due");

    const view = await api.get<ClusterView>("/api/clusters/managed");
    expect(view).toMatchObject({
      row: {
        command: `perennial repair webhook/policy -f ${join(directory, "managed.yaml")}`,
        action: { kind: "look" },
      },
      inCluster: { backends: [{ callers: ["webhook/policy"], status: "failing" }] },
    });
    expect(view.findings[0]).toMatchObject({ code: "backend-certificate-expired", severity: "critical" });
    const metrics = await scrape();
    expect(metrics).toMatch(/^perennial_caller_failing\{cluster="managed",.*\} 1$/m);
    expect(metrics).toContain(
      'perennial_cluster_status{cluster="managed",status="due",severity="critical"} 1',
    );
    for (const [action, text] of [
      ["plan", "only a kubeconfig"],
      ["resume", "no interrupted run"],
    ] as const) {
      const response = await api.post(`/api/clusters/managed/${action}`);
      expect([response.status, await response.text()]).toEqual([409, expect.stringContaining(text)]);
    }
    expect([await api.get("/api/plans"), await api.get("/api/runs")]).toEqual([[], []]);

    const plan = (operation: string, ...names: string[]) =>
      api.post("/api/clusters/managed/operations", { operation, names });
    expect(view.operations?.offered).toMatchObject([{ operation: "repair", names: ["webhook/policy"] }]);
    const { id: planId } = (await (await plan("repair", "webhook/policy")).json()) as { id: string };
    expect(await api.get(`/api/plans/${planId}`)).toMatchObject({
      state: "waiting",
      command: view.row.command,
      printed: expect.stringContaining("policy.shop.svc"),
    });
    const unknown = await plan("repair", "webhook/typo");
    expect([unknown.status, await unknown.text()]).toEqual([409, expect.stringContaining("webhook/typo")]);
    expect((await plan("approve-csrs")).status).toBe(409);

    // An unreachable cluster keeps the metrics of its last scan.
    const kubeconfig = readFileSync(server.kubeconfig, "utf8").replace(`:${server.port}`, ":1");
    writeFileSync(join(directory, "admin.conf"), kubeconfig);
    for (const id of ["managed", "narrow"]) await api.post(`/api/clusters/${id}/scan`);
    await waitFor("unreachable");
    expect(await scrape()).toMatch(/^perennial_caller_failing\{cluster="managed",.*\} 1$/m);

    const log = await stop();
    const state = readTree(home);
    expect(state).toContain("policy.example.com");
    const everything = [state, log, metrics, JSON.stringify(view)].join("");
    expect(listKeyParts().filter((part) => everything.includes(part))).toEqual([]);
  });
});
