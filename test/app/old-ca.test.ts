// What `verify` finds in a real API server after the cluster CA was renewed, and that its commands work with a real kubectl.
import { readFileSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { AnyFinding } from "../../src/core/model/finding.ts";
import { parseCertificate } from "../../src/core/pki/certificate.ts";
import { oldCaFindings } from "../../src/core/policy/verify/old-ca.ts";
import { sweepApi } from "../../src/drivers/health/api-sweep.ts";
import type { KubeClient } from "../../src/drivers/shared/kubernetes/client.ts";
import { openKubeClient } from "../../src/drivers/shared/kubernetes/open-kube-client.ts";
import { certificatePem, type LabPair, makeAuthority, selfSigned } from "../../src/lab/lab-issuer.ts";
import { renderFinding } from "../../src/report/finding-text.ts";
import { type RealApiServer, startApiServer } from "../support/api-server.ts";
import { freshFolder } from "../support/fixtures.ts";
import { base64 } from "../support/kubeconfig-text.ts";
import { day, now } from "../support/machine-time.ts";
import { needs, programPath } from "../support/prerequisites.ts";
import { localShell, typeAdvice } from "../support/type-advice.ts";

const oldCa = await makeAuthority("kubernetes", "ECDSA-P256", {
  notBefore: now - 400 * day,
  notAfter: now + 10 * day,
});
/** Backdated like a renewed CA, so that `notBefore` alone does not reveal a pod from a minute ago. */
const newCa = selfSigned("kubernetes", oldCa.key, { notBefore: now - 300_000, notAfter: now + 3650 * day });
const pem = (ca: LabPair): string => Buffer.from(certificatePem(ca)).toString();
const current = { certificate: parseCertificate(newCa.certificateDer), node: "m1", caPath: "/x", path: "/x" };

const token = { projected: { sources: [{ configMap: { name: "kube-root-ca.crt" } }] } };
const owner = (kind: string, name: string) => [
  { apiVersion: "apps/v1", kind, name, uid: name, controller: true },
];

describe("after a renewal of the cluster CA", needs("api-server"), () => {
  const made = {} as { server: RealApiServer; kube: KubeClient };
  const caPath = join(freshFolder(), "ca.crt");
  const core = "/api/v1/namespaces/default";
  const apps = "/apis/apps/v1/namespaces/default";

  async function runPod(
    name: string,
    volumes: readonly object[],
    more: { ownerReferences?: object; startedAt?: number } = {},
  ) {
    const { startedAt = now - 60_000, ...metadata } = more;
    const named = volumes.map((volume, index) => ({ name: `v${index}`, ...volume }));
    const volumeMounts = named.map((volume) => ({ name: volume.name, mountPath: `/${volume.name}` }));
    await made.kube.create(`${core}/pods`, {
      metadata: { name, labels: { "pod-template-hash": "abc" }, ...metadata },
      spec: { containers: [{ name: "main", image: "x", volumeMounts }], volumes: named },
    });
    const state = { running: { startedAt: new Date(startedAt).toISOString() } };
    await made.kube.patch(`${core}/pods/${name}/status`, {
      status: { containerStatuses: [{ name: "main", state }] },
    });
  }

  async function createWorkload(resource: string, name: string): Promise<void> {
    const labels = { app: name };
    const template = { metadata: { labels }, spec: { containers: [{ name: "main", image: "x" }] } };
    await made.kube.create(`${apps}/${resource}`, {
      metadata: { name },
      spec: { selector: { matchLabels: labels }, template },
    });
  }

  async function findings(): Promise<readonly AnyFinding[]> {
    const { kubeconfig: path, port } = made.server;
    const access = {
      kubeconfig: readFileSync(path),
      user: "admin",
      endpoint: { scheme: "https", host: "127.0.0.1", port, serverName: null },
    } as const;
    const sweep = await sweepApi(access, { now, logsSince: now });
    if (sweep.state !== "seen" || sweep.value.caCopies.state !== "seen")
      throw new Error(JSON.stringify(sweep));
    return oldCaFindings(sweep.value.caCopies.value, { ...current, caPath, path }, now);
  }

  /** Returns the findings as `verify -o json` prints them. */
  async function report() {
    const context = { at: now, nodes: ["m1"], root: "/" };
    const all = (await findings()).map((one) => ({ code: one.code, ...renderFinding(one, context, "en") }));
    return { code: 3, out: JSON.stringify({ findings: all }), err: "" };
  }

  const withKubectl = () => ({
    shell: localShell({ environment: { PATH: programPath("kubernetes") + delimiter + process.env["PATH"] } }),
  });

  beforeAll(async () => {
    writeFileSync(caPath, pem(newCa));
    made.server = await startApiServer();
    made.kube = await openKubeClient({ environment: {}, context: null, kubeconfig: made.server.kubeconfig });
    const { kube } = made;
    const kubeconfig = `clusters:\n- cluster:\n    certificate-authority-data: ${base64(certificatePem(oldCa))}\n    server: https://lb.invalid\n`;
    await kube.create("/api/v1/namespaces/kube-public/configmaps", {
      metadata: { name: "cluster-info" },
      data: { kubeconfig },
    });
    await kube.create(`${core}/configmaps`, {
      metadata: { name: "kube-root-ca.crt" },
      data: { "ca.crt": pem(oldCa) },
    });
    await kube.create(`${core}/secrets`, { metadata: { name: "password" } });
    await kube.create(`${core}/secrets`, {
      metadata: { name: "legacy", annotations: { "kubernetes.io/service-account.name": "legacy" } },
      type: "kubernetes.io/service-account-token",
    });
    for (const name of ["client", "shop"]) await createWorkload("deployments", name);
    await createWorkload("daemonsets", "legacy");
    await createWorkload("statefulsets", "cache");
    await runPod("client-1", [token], { ownerReferences: owner("ReplicaSet", "client-abc") });
    await runPod("client-2", [token], { ownerReferences: owner("ReplicaSet", "client-abc") });
    await runPod("shop-1", [{ secret: { secretName: "password" } }], {
      ownerReferences: owner("ReplicaSet", "shop-abc"),
    });
    await runPod("legacy-1", [{ secret: { secretName: "legacy" } }], {
      ownerReferences: owner("DaemonSet", "legacy"),
    });
    await runPod("cache-0", [token, { emptyDir: {} }], { ownerReferences: owner("StatefulSet", "cache") });
    await runPod("bare", [token]);
  });

  afterAll(async () => {
    made.kube.close();
    await made.server.stop();
  });

  it("advises no restart before the new certificate is published", async () => {
    expect(await findings()).toMatchObject([
      { code: "cluster-info-old-ca", severity: "warning", params: { notAfter: now + 10 * day } },
      { code: "pods-old-ca", severity: "warning", params: { pods: 5, isPublished: false } },
    ]);
    expect((await report()).out).not.toContain("rollout restart");
  });

  it("restarts only workloads that mount the CA and started before it was published", async () => {
    // The API server records times in whole seconds.
    await sleep(1000);
    await made.kube.patch(`${core}/configmaps/kube-root-ca.crt`, { data: { "ca.crt": pem(newCa) } });
    await runPod("restarted", [token], { startedAt: Date.now() });
    const [, pods] = await findings();
    expect(pods?.params).toMatchObject({
      pods: 5,
      workloads: [
        { kind: "daemonset", name: "legacy" },
        { kind: "deployment", name: "client" },
        { kind: "pod", name: "bare" },
        { kind: "statefulset", name: "cache", hasEmptyDir: true },
      ],
    });
    const answer = await report();
    expect(answer.out).toMatch(/lose the data in their emptyDir volumes: [^"]*restart statefulset\/cache"/);
    const printed = await typeAdvice("finding pods-old-ca: kubectl", answer, withKubectl());
    expect(printed.match(/\S+(?= restarted)/g)).toEqual([
      "daemonset.apps/legacy",
      "deployment.apps/client",
      "statefulset.apps/cache",
    ]);
  });

  it("updates cluster-info with the advised command", async () => {
    await typeAdvice("finding cluster-info-old-ca: kubectl", await report(), withKubectl());
    expect(await made.kube.get("/api/v1/namespaces/kube-public/configmaps/cluster-info")).toMatchObject({
      data: {
        kubeconfig: expect.stringContaining(
          `${base64(certificatePem(newCa))}\n    server: https://lb.invalid`,
        ),
      },
    });
    expect((await findings()).map(({ code }) => code)).toEqual(["pods-old-ca"]);
  });
});

describe("the copies of a cluster CA", () => {
  const workload = { namespace: "default", kind: "deployment", name: "client", hasEmptyDir: false } as const;
  const clients = [{ workload, startedAt: now - 100 * day }];

  it("are critical once the old certificate has expired", () => {
    const found = oldCaFindings({ clusterInfo: pem(oldCa), published: [], clients }, current, now + 11 * day);
    expect(found.map(({ severity }) => severity)).toEqual(["critical", "critical"]);
  });

  it("are no finding if an upgrade rewrote kube-root-ca.crt and the CA was never renewed", () => {
    const published = [{ namespace: "default", pem: pem(oldCa), createdAt: now - 399 * day, writtenAt: now }];
    const original = { ...current, certificate: parseCertificate(oldCa.certificateDer) };
    expect(oldCaFindings({ clusterInfo: pem(oldCa), published, clients }, original, now)).toEqual([]);
  });
});
