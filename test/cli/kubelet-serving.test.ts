// The kubelet's serving certificate in its three forms: self-signed, signed by the cluster CA, and requested from the API.
import { execFileSync } from "node:child_process";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import type { Diagnosis } from "../../src/core/model/checks/diagnosis.ts";
import { isSignedBy } from "../../src/core/pki/verify.ts";
import { listRestartSteps } from "../../src/core/plan/common/steps.ts";
import { buildPlan } from "../../src/core/plan/renew/build.ts";
import { certificatePem, keyPem, makeAuthority } from "../../src/lab/lab-issuer.ts";
import { en } from "../../src/report/catalog/en.ts";
import { kubeletServing } from "../../src/report/catalog/phrases/en.ts";
import { catalogPattern } from "../support/catalog-patterns.ts";
import {
  authorityIn,
  certificateIn,
  controlPlane,
  day,
  edit,
  findingsOf,
  issuedAt,
  linesOf,
  pki,
} from "../support/control-plane.ts";
import { diagnosed } from "../support/diagnosis.ts";
import { fakeLiveScan } from "../support/live-facts.ts";
import { on } from "../support/operator.ts";
import { needs } from "../support/prerequisites.ts";
import { renewRequest } from "../support/renew-request.ts";
import { snapshotTree } from "../support/tree.ts";
import {
  addSelfSignedKubelet,
  changesOf,
  expired,
  expiredServer,
  kubeletPair,
  planBy,
  put,
  putPair,
} from "../support/unlisted-leaves.ts";
import { certificateFile, selfSignedNode, expectSelfSigned } from "./kubelet-serving-support.ts";

function verifyKubelets(root: string): void {
  const flag = "    - --kubelet-client-key";
  const verifying = "    - --kubelet-certificate-authority=/etc/kubernetes/pki/ca.crt";
  edit(root, "etc/kubernetes/manifests/kube-apiserver.yaml", flag, `${verifying}\n${flag}`);
}

async function effectOn(root: string): Promise<unknown> {
  const finding = (await findingsOf(root)).find(({ name }) => name === "kubelet-server");
  const { diagnoses } = JSON.parse((await on(root, "diagnose", "-o", "json")).out) as {
    diagnoses: Diagnosis[];
  };
  return {
    severity: finding?.severity,
    params: finding?.params,
    harms: diagnoses.flatMap(({ harms }) => harms),
  };
}

it("reports a self-signed kubelet only if the API server verifies kubelets with the cluster CA", async () => {
  const root = await selfSignedNode();
  const listCodes = async () => (await findingsOf(root)).map(({ code }) => code);
  expect(await listCodes()).not.toContain("kubelet-self-signed");
  verifyKubelets(root);
  expect(await listCodes()).toContain("kubelet-self-signed");
});

describe("an expired self-signed serving certificate", () => {
  it("is a warning that does not blame kubectl logs, if the API server does not verify kubelets", async () => {
    expect(await effectOn(await selfSignedNode())).toEqual({
      severity: "warning",
      params: { notAfter: expired.notAfter, kubeletVerification: "unverified" },
      harms: ["kubelet-clients"],
    });
  });

  it("is renewed repeatedly, and restored by a rollback", async () => {
    const root = await selfSignedNode();
    const before = snapshotTree(root);
    expect(await on(root, "renew", "--yes")).toMatchObject({ code: 0 });
    expectSelfSigned(root);
    expect(await linesOf(root, Date.now())).toEqual([]);
    expect(changesOf(await planBy("--all", "--root", root))).toMatchObject({ "m1/kubelet-server": "renew" });
    expect(await on(root, "rollback", "last", "--yes")).toMatchObject({ code: 0 });
    expect(snapshotTree(root)).toEqual(before);
  });

  it("is renewed on a worker without a CA key, where its effect is unknown", async () => {
    const root = await controlPlane({ kubelet: "embedded" });
    await addSelfSignedKubelet(root);
    const ca = readFileSync(pki(root, "ca.crt"));
    for (const name of [
      "manifests",
      "pki",
      "admin.conf",
      "super-admin.conf",
      "scheduler.conf",
      "controller-manager.conf",
      "../../root",
    ])
      rmSync(join(root, "etc/kubernetes", name), { recursive: true, force: true });
    put(root, "etc/kubernetes/pki/ca.crt", ca);
    expect(await effectOn(root)).toMatchObject({
      params: { kubeletVerification: "unknown" },
      harms: ["exec-logs-if-verified"],
    });
    expect(await on(root, "renew", "--yes")).toMatchObject({ code: 0 });
    expectSelfSigned(root);
  });

  it("is renewed by the runbook", needs("openssl"), async () => {
    const root = await selfSignedNode();
    const { out } = await on(root, "plan", "--runbook");
    const blocks = [...out.matchAll(/(^- \*\*Roll back\*\*:\n\n)?^```sh\n([\s\S]*?)\n^```$/gm)];
    const commands = blocks.flatMap(([, undo, block]) => (undo === undefined ? [block] : []));
    expect(
      execFileSync("sh", ["-c", `exec 2>&1\n${commands.join("\n")}`], { encoding: "utf8" }),
    ).not.toContain("STOP");
    expectSelfSigned(root);
  });

  it("gets a notice if the API server will reject the new one too", async () => {
    const root = await selfSignedNode();
    verifyKubelets(root);
    expect((await planBy("--root", root)).notices).toContainEqual({
      code: "kubelet-serving-untrusted",
      slots: ["m1/kubelet-server"],
    });
  });

  it("does not move the restart of a working kubelet before the control plane's", async () => {
    const root = await controlPlane({ kubelet: "embedded" });
    await addSelfSignedKubelet(root);
    const { facts, live } = await fakeLiveScan(root, issuedAt + 340 * day);
    const request = { ...renewRequest, names: ["kubelet-server", "scheduler.conf"] };
    const plan = buildPlan(facts, request, {
      toolVersion: "1",
      root: "/",
      live: { facts: live, takesSnapshot: false },
    });
    expect(listRestartSteps(plan).slice(-2)).toMatchObject([
      { consumer: "kube-scheduler" },
      { consumer: "kubelet", demands: [{ endpoint: { port: 10250 }, slot: "m1/kubelet-server" }] },
    ]);
  });
});

// https://github.com/kubermatic/kubermatic/issues/9673
describe("an expired serving certificate of the cluster CA", () => {
  it("breaks kubectl logs if the API server verifies kubelets, and is renewed by that CA", async () => {
    const root = await controlPlane();
    putPair(root, kubeletPair, await expiredServer(authorityIn(root, "ca")));
    verifyKubelets(root);
    const old = certificateIn(join(root, certificateFile));
    expect(await effectOn(root)).toEqual({
      severity: "critical",
      params: { notAfter: expired.notAfter, kubeletVerification: "verified" },
      harms: ["exec-logs"],
    });
    expect(await on(root, "renew", "--yes")).toMatchObject({ code: 0 });
    const renewed = certificateIn(join(root, certificateFile));
    expect(renewed.subjectDer).toEqual(old.subjectDer);
    expect(isSignedBy(renewed, certificateIn(pki(root, "ca.crt")))).toBe(true);
    expect(await linesOf(root, Date.now())).toEqual([]);
  });

  it("gets a renewal as its only advice from the first screen, check and diagnose", async () => {
    const root = await controlPlane();
    putPair(root, kubeletPair, await expiredServer(authorityIn(root, "ca")));
    verifyKubelets(root);
    expect((await on(root)).out).toMatch(/^Next: +perennial renew --root \S+$/m);
    const { out } = await on(root, "check");
    expect(out).toContain(`perennial renew kubelet-server --root ${root}`);
    for (const otherAdvice of [
      catalogPattern(en.plan.notices["kubelet-serving-left"], { isRotated: false }),
      catalogPattern(en.plan.notices["kubelet-serving-untrusted"]),
      catalogPattern(en.plan.selfSignedStep),
      catalogPattern(en.actions["regenerate-kubelet-serving"]),
      catalogPattern(en.actions["observed-unused"]),
      catalogPattern(en.actions["observed-in-use"]),
    ])
      expect(out).not.toMatch(otherAdvice);
    const line =
      'Error from server: Get "https://192.0.2.11:10250/containerLogs/default/web/web": x509: certificate has expired or is not yet valid';
    expect((await diagnosed(root, line)).next.command).toBe(`perennial renew --root ${root}`);
  });
});

describe("an expired serving certificate that something else renews", () => {
  async function expectSkipped(root: string, codes: { reason: string; refusal: string }): Promise<void> {
    const before = snapshotTree(root);
    expect((await planBy("--root", root)).decisions).toContainEqual({
      slot: "m1/kubelet-server",
      action: "keep",
      reasons: [expect.objectContaining({ code: codes.reason })],
    });
    expect((await planBy("kubelet-server", "--root", root)).refusals).toMatchObject([
      { code: codes.refusal },
    ]);
    expect(await on(root, "renew", "--yes")).toMatchObject({ code: 3 });
    expect(snapshotTree(root)).toEqual(before);
  }

  it("is left to the approval of its request with serverTLSBootstrap, which leaves kubelet.crt unused", async () => {
    const root = await selfSignedNode();
    const pair = await expiredServer(authorityIn(root, "ca"));
    put(
      root,
      "var/lib/kubelet/pki/kubelet-server-current.pem",
      Buffer.concat([certificatePem(pair), keyPem(pair)]),
    );
    put(
      root,
      "var/lib/kubelet/config.yaml",
      "kind: KubeletConfiguration\nrotateCertificates: true\nserverTLSBootstrap: true\n",
    );
    expect((await findingsOf(root)).filter(({ severity }) => severity !== "info")).toMatchObject([
      { name: "kubelet-server", severity: "critical", params: { obstacle: { code: "kubelet-requests" } } },
    ]);
    expect((await on(root, "check")).out).toContain(kubeletServing.effects.withheld);
    await expectSkipped(root, { reason: "kubelet-request-overdue", refusal: "kubelet-managed" });
    const later = new Date(Date.now() + 400 * day).toISOString();
    expect((await on(root, "check", "--at", later)).out).toContain('"tls: internal error"');
  });

  it("is left to the other CA that signed it", async () => {
    const root = await controlPlane();
    putPair(root, kubeletPair, await expiredServer(await makeAuthority("company", "ECDSA-P256", expired)));
    await expectSkipped(root, { reason: "renewed-elsewhere", refusal: "renewed-elsewhere" });
  });
});
