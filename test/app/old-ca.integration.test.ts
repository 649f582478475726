// What `verify` finds in a real API server after the cluster CA was renewed. test/lab/outdated-copies.integration.test.ts runs the advised commands.
import { writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
  copyFindings,
  copyProof,
  oldCaFindings,
  uncheckedFindings,
} from "../../src/core/checks/verify/api-copies.ts";
import { availableSince } from "../../src/core/checks/verify/old-ca.ts";
import type { AnyFinding } from "../../src/core/model/checks/finding.ts";
import type { Survey } from "../../src/core/model/plan/stage.ts";
import { parseCertificate } from "../../src/core/pki/certificate.ts";
import type { KubeClient } from "../../src/drivers/kubernetes/client/client.ts";
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { certificatePem, type LabPair, selfSigned } from "../../src/lab/lab-issuer.ts";
import { renderFinding } from "../../src/report/text/checks/finding-text.ts";
import { type RealApiServer, startApiServer } from "../support/api-server.ts";
import { authorityIn, controlPlane, pki } from "../support/control-plane.ts";
import { base64 } from "../support/kubeconfig-text.ts";
import { day, now } from "../support/machine-time.ts";
import { needs } from "../support/prerequisites.ts";
import { planWithApi } from "../support/staged-node.ts";

const root = await controlPlane();
const { key } = authorityIn(root, "ca");
const oldCa = selfSigned("kubernetes", key, { notBefore: now - 400 * day, notAfter: now + 10 * day });
/** Backdated like a renewed CA, so that `notBefore` alone does not reveal a pod from a minute ago. */
const newCa = selfSigned("kubernetes", key, { notBefore: now - 300_000, notAfter: now + 3650 * day });
const pem = (ca: LabPair): string => Buffer.from(certificatePem(ca)).toString();
const context = { node: "m1", path: "/x", ca: { name: "ca", path: "/x" }, at: now };

const token = { projected: { sources: [{ configMap: { name: "kube-root-ca.crt" } }] } };
const owner = (kind: string, name: string) => [
  { apiVersion: "apps/v1", kind, name, uid: name, controller: true },
];

describe("after a renewal of the cluster CA", needs("api-server"), () => {
  const made = {} as { server: RealApiServer; kube: KubeClient };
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

  async function search(kubeconfig = made.server.kubeconfig): Promise<readonly Survey[]> {
    return (await planWithApi(root, kubeconfig)).preview ?? [];
  }

  async function findings(at = now): Promise<readonly AnyFinding[]> {
    const surveys = await search();
    return [...oldCaFindings(surveys, { ...context, at }), ...copyFindings(surveys, { ...context, at })];
  }

  function commands(finding: AnyFinding | undefined): readonly unknown[] {
    const { actions } = renderFinding(finding!, { at: now, nodes: ["m1"], root: "/" }, "en");
    return actions.map(({ command }) => command);
  }

  beforeAll(async () => {
    writeFileSync(pki(root, "ca.crt"), pem(newCa));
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
      {
        code: "api-copy-outdated",
        name: "configmaps/default/kube-root-ca.crt",
        params: { verdict: "published" },
      },
    ]);
    expect((await findings()).map(commands)).toEqual([
      ["perennial renew"],
      ["perennial verify"],
      ["perennial verify"],
    ]);
  });

  it("reports the copies as critical once the old certificate has expired", async () => {
    const found = await findings(now + 11 * day);
    expect(found.map(({ severity }) => severity)).toEqual(["critical", "critical", "critical"]);
  });

  it("reports a search without permission as not checked", async () => {
    const surveys = await search(made.server.strangerKubeconfig);
    expect(surveys.map((one) => copyProof(one))).toMatchObject([
      { outcome: "skipped", evidence: { code: "reason" } },
    ]);
    const secrets = uncheckedFindings(surveys, context).find(
      (one) => one.code === "sweep-incomplete" && one.params.resource === "secrets",
    );
    expect(secrets?.severity).toBe("warning");
    expect(commands(secrets)).toEqual(["kubectl --kubeconfig /x get secrets -A"]);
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
    expect(commands(pods)).toEqual([
      "perennial renew --restart-workloads",
      "perennial renew --restart pod/default/bare --restart statefulset/default/cache",
    ]);
  });

  it("restarts a workload with the update strategy OnDelete only if it is named", async () => {
    await made.kube.patch(`${apps}/daemonsets/legacy`, { spec: { updateStrategy: { type: "OnDelete" } } });
    const [survey] = await search();
    expect(survey?.workloads.find(({ workload }) => workload.name === "legacy")?.verdict).toBe(
      "needs-naming",
    );
  });
});

it("an upgrade that rewrote kube-root-ca.crt does not count as a renewal of the CA", () => {
  const published = { namespace: "default", pem: pem(oldCa), createdAt: now - 399 * day, writtenAt: now };
  expect(availableSince(parseCertificate(oldCa.certificateDer), published)).toBe(now - 400 * day);
});
