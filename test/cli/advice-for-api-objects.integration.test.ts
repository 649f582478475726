// Runs the advice about API objects against a real API server: the Secrets of a hosted control plane,
// TKEStack's copies, and a kubelet's CSR.
import { readFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { ReportedFinding } from "../support/advice.ts";
import { type RealApiServer, startApiServer } from "../support/api-server.ts";
import { runCli } from "../support/cli.ts";
import { controlPlane, pki } from "../support/control-plane.ts";
import { needs } from "../support/prerequisites.ts";
import { layTkestackOver } from "../support/tkestack.ts";
import { type Advice, localShell, type Shell, typeAdvice } from "../support/type-advice.ts";

/** The Deployment of a mesh's API server, scaled to zero because there is no kubelet. */
function stoppedServer(mesh: string): object {
  const command = [
    "kube-apiserver",
    "--proxy-client-cert-file=/pki/front-proxy-client.crt",
    "--proxy-client-key-file=/pki/front-proxy-client.key",
  ];
  const spec = {
    volumes: [{ name: "pki", secret: { secretName: `${mesh}-kube-certs` } }],
    containers: [
      { name: "api", image: "api:v1.20.2", command, volumeMounts: [{ name: "pki", mountPath: "/pki" }] },
    ],
  };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: `${mesh}-hosted-apiserver`, namespace: "istio-system" },
    spec: {
      replicas: 0,
      selector: { matchLabels: { mesh } },
      template: { metadata: { labels: { mesh } }, spec },
    },
  };
}

describe("advice about API objects", needs("api-server", "kubectl"), () => {
  let api: RealApiServer;
  let shell: Shell;
  beforeAll(async () => {
    api = await startApiServer();
    shell = localShell({ environment: { KUBECONFIG: api.kubeconfig } });
    await must("kubectl create namespace istio-system && kubectl create namespace tke");
  });
  afterAll(() => api.stop());

  async function must(command: string): Promise<string> {
    const { code, out, err } = await shell(command);
    expect(code, `${command}\n${err}`).toBe(0);
    return out;
  }
  const create = (object: object) => must(`echo '${JSON.stringify(object)}' | kubectl create -f -`);

  /**
   * Creates a mesh whose Secrets hold a tree's files after `spoil` has run in its pki directory. Resolves to
   * its check.
   */
  async function meshWith(name: string, spoil: string) {
    const root = await controlPlane();
    const names = ["", ".istio-system", ".istio-system.svc", ".istio-system.svc.cluster.local"];
    await must(
      `perennial renew apiserver --root ${root} ${names.map((end) => `--add-san ${name}-hosted-apiserver${end}`).join(" ")}`,
    );
    await must("kubectl -n istio-system delete secrets,configmaps,deployments --all");
    await create(stoppedServer(name));
    const secret = `kubectl -n istio-system create secret generic ${name}`;
    await must(
      `cd ${pki(root, "")} && ${spoil} && ${secret}-etcd-certs --from-file etcd && ${secret}-kube-certs --from-file . && ${secret}-apiserver-admin-kubeconfig --from-file config=../admin.conf`,
    );
    return (kubeconfig = api.kubeconfig) =>
      runCli([
        "check",
        "--profile",
        "hosted-mesh",
        "--set",
        `mesh=${name}`,
        "--kubeconfig",
        kubeconfig,
        "-o",
        "json",
      ]);
  }

  it.each<readonly [Advice, string]>([
    ["hosted certificate-broken: kubectl, perennial renew", "echo text > front-proxy-client.crt"],
    ["hosted file-truncated: kubectl, perennial renew", "truncate -s 200 front-proxy-client.crt"],
    [
      "hosted kubeconfig-broken: kubectl, perennial renew",
      "kubectl -n istio-system create configmap remote --from-file ../admin.conf && echo '}{' >> ../admin.conf",
    ],
    ["hosted key-broken: perennial renew", "echo text > apiserver.key"],
    [
      "hosted wrong-issuer: perennial renew",
      "cp etcd/ca.crt front-proxy-ca.crt && cp etcd/ca.key front-proxy-ca.key",
    ],
  ])("%s fixes the problem", async (advice, spoil) => {
    const check = await meshWith(advice.split(/[ :]/)[1]!, spoil);
    await typeAdvice(advice, check, { shell });
    const { findings } = JSON.parse((await check()).out) as { readonly findings: readonly ReportedFinding[] };
    expect(findings.flatMap(({ severity, code }) => (severity === "info" ? [] : code))).toEqual([]);
  });

  it("shows the CA that a kubeconfig trusts", async () => {
    const check = await meshWith(
      "trust",
      'sed -i "s|authority-data: .*|authority-data: $(base64 -w0 etcd/ca.crt)|" ../admin.conf',
    );
    expect(await typeAdvice("hosted kubeconfig-authority-differs: kubectl", check, { shell })).toContain(
      "etcd-ca",
    );
  });

  it("shows the API's response for a forbidden Secret, and checks it once access is granted", async () => {
    const check = await meshWith("closed", "true");
    const allow = (role: string, what: string) =>
      must(
        `kubectl create clusterrole ${role} --verb get,list ${what} && kubectl create clusterrolebinding ${role} --clusterrole ${role} --group system:authenticated`,
      );
    await allow("workloads", "--resource deployments,statefulsets,daemonsets,pods,configmaps");
    await allow("one", "--resource secrets --resource-name closed-kube-certs");
    const answer = await check(api.strangerKubeconfig);
    expect(await typeAdvice("hosted object-unreadable: kubectl", answer, { shell })).toContain("Forbidden");
    const first = () => allow("all", "--resource secrets");
    expect(
      await typeAdvice("hosted object-unreadable: perennial check", answer, { shell, first }),
    ).not.toMatch(/forbid/i);
  });

  it("approves a kubelet's CSR", needs("openssl"), async () => {
    const request = await must(
      "openssl req -new -newkey ed25519 -nodes -keyout w1.key -subj /CN=w1 | base64 -w0",
    );
    await create({
      apiVersion: "certificates.k8s.io/v1",
      kind: "CertificateSigningRequest",
      metadata: { name: "w1" },
      spec: { request, signerName: "example.org/none", usages: ["client auth"] },
    });
    const root = await controlPlane();
    const invoke = () =>
      runCli(["diagnose", "-", "--root", root], {
        input: Buffer.from("Certificate request was not signed\n"),
      });
    await typeAdvice("note requests: kubectl", invoke, { shell, fill: { NAME: "w1" } });
    expect(await must("kubectl get csr w1")).toContain("Approved");
  });

  it(
    "renews TKEStack's copies, rolls them back, and does not touch other clusters",
    needs("openssl"),
    async () => {
      const root = await controlPlane();
      layTkestackOver(root, { cluster: "global" });
      const client = pki(root, "apiserver-etcd-client");
      const read = (form: BufferEncoding) =>
        ["crt", "key"].map((end) => readFileSync(`${client}.${end}`, form));
      const onDisk = () => [...read("utf8"), ...read("base64")].join("");
      const inApi = () =>
        must(
          String.raw`kubectl -n tke get cm certs -o jsonpath='{.data.etcd\.crt}{.data.etcd\.key}' && kubectl get clustercredentials global -o jsonpath='{.etcdAPIClientCert}{.etcdAPIClientKey}'`,
        );
      // TKEStack serves this kind from a separate API server.
      const [group, kind] = ["platform.tkestack.io", "ClusterCredential"];
      const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
      await create({
        apiVersion: "apiextensions.k8s.io/v1",
        kind: "CustomResourceDefinition",
        metadata: { name: `clustercredentials.${group}` },
        spec: {
          group,
          scope: "Cluster",
          names: { kind, plural: "clustercredentials" },
          versions: [{ name: "v1", served: true, storage: true, schema }],
        },
      });
      await must(
        `kubectl -n tke create cm certs --from-file etcd.crt=${client}.crt --from-file etcd.key=${client}.key`,
      );
      await must("kubectl wait --for condition=established crd --all");
      const [etcdAPIClientCert, etcdAPIClientKey] = read("base64");
      for (const name of ["global", "other"])
        await create({
          apiVersion: `${group}/v1`,
          kind,
          metadata: { name },
          clusterName: name,
          etcdAPIClientCert,
          etcdAPIClientKey,
        });

      const before = onDisk();
      const plan = await runCli(["plan", "apiserver-etcd-client", "--root", root, "-o", "json"]);
      await must(`perennial renew apiserver-etcd-client --root ${root}`);
      const onNode = {
        shell: (script: string) => shell(`set -e\n${script.replaceAll("=/etc/", `=${root}/etc/`)}`),
        // These are column headers, not placeholders.
        fill: { N: "N", NAME: "NAME" },
      };
      await typeAdvice("manual config-map: umask", plan, onNode);
      await typeAdvice("manual cluster-credential: umask", plan, onNode);
      expect(onDisk()).not.toBe(before);
      expect(await inApi()).toBe(onDisk());

      await must("kubectl label clustercredentials other changed=since");
      await typeAdvice("undo config-map: grep", plan, onNode);
      await typeAdvice("undo cluster-credential: grep", plan, onNode);
      expect(await inApi()).toBe(before);
      expect(await must("kubectl get clustercredentials -l changed")).toContain("other");
    },
  );
});
