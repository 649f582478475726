// Planning a CA renewal: which node signs, what is written, what is restarted, and what is refused.
import { mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, expect, it } from "vitest";
import { mergeFacts } from "../../../src/core/checks/merge-facts.ts";
import type { Plan, RenewRequest } from "../../../src/core/model/plan/plan.ts";
import { parseCertificate } from "../../../src/core/pki/certificate.ts";
import { issueCertificate } from "../../../src/core/pki/issue.ts";
import { renewAuthorities } from "../../../src/core/plan/ca/renew.ts";
import { decideRestarts } from "../../../src/core/plan/common/restarts.ts";
import { isAuthorityStep, issueSteps, stageSteps } from "../../../src/core/plan/common/steps.ts";
import { buildPlan } from "../../../src/core/plan/renew/build.ts";
import { certificatePem, makeAuthority } from "../../../src/lab/lab-issuer.ts";
import {
  certificateIn,
  controlPlane,
  day,
  factsOf,
  issuedAt,
  pki,
  today,
} from "../../support/control-plane.ts";
import { fixture } from "../../support/fixtures.ts";
import { fakeLiveScan, startedAt } from "../../support/live-facts.ts";
import { renewRequest } from "../../support/renew-request.ts";

const requested = (...authorities: readonly string[]): RenewRequest => ({ ...renewRequest, authorities });
const frame = { toolVersion: "1.2.3", root: "/" };

async function planOf(root: string, request: RenewRequest): Promise<Plan> {
  return buildPlan(await factsOf(root), request, frame);
}

describe("the CAs of three control-plane nodes", () => {
  it("are signed once, on a node with the key, and distributed to every node", async () => {
    const nodes = ["m1", "m2", "m3"];
    const roots = nodes.map((node) => fixture(`kubeadm-ha-expired/${node}`));
    for (const index of [0, 2]) rmSync(pki(roots[index] ?? "", "etcd/ca.key"));
    const facts = mergeFacts("prod", await Promise.all(roots.map((root) => factsOf(root))));
    const plan = buildPlan(facts, requested("etcd-ca"), frame);
    expect(plan.refusals).toEqual([]);
    const authorities = issueSteps(plan).filter(isAuthorityStep);
    expect(authorities.map(({ slot, template: { sameAs } }) => [slot, sameAs])).toEqual([
      ["m1/etcd-ca", "m2/etcd-ca"],
      ["m2/etcd-ca", undefined],
      ["m3/etcd-ca", "m2/etcd-ca"],
    ]);
    // Dependent certificates are signed by the renewed CA, using the local file on each node.
    const peers = issueSteps(plan).filter(({ name }) => name === "etcd-peer");
    expect(peers.map((step) => [step.authorityCertificate, step.authoritySha256])).toEqual(
      nodes.map((node) => [`file:${node}:/etc/kubernetes/pki/etcd/ca.crt`, "issued"]),
    );
    const keys = plan.guards.filter(({ address }) => address.endsWith("/etcd/ca.key"));
    expect(keys.map(({ address, use }) => `${use} ${address}`)).toEqual([
      "read file:m2:/etc/kubernetes/pki/etcd/ca.key",
    ]);
  });
});

describe("the effects of a CA renewal", () => {
  it("include every file that holds the CA, once each, whatever path leads to it", async () => {
    const root = await controlPlane();
    symlinkSync("ca.crt", pki(root, "same.crt"));
    const plan = await planOf(root, requested("ca"));
    const written = stageSteps(plan).map(({ object }) => object.replace(/^file:m1:/, ""));
    expect(written.toSorted()).toEqual(
      [
        "/etc/kubernetes/admin.conf",
        "/etc/kubernetes/controller-manager.conf",
        "/etc/kubernetes/kubelet.conf",
        "/etc/kubernetes/pki/ca.crt",
        "/etc/kubernetes/scheduler.conf",
        "/etc/kubernetes/super-admin.conf",
        "/root/.kube/config",
      ].toSorted(),
    );
  });

  it.each([
    ["etcd-ca", ["etcd", "kube-apiserver"]],
    ["ca", ["kubelet", "kube-apiserver", "kube-scheduler", "kube-controller-manager"]],
    ["front-proxy-ca", ["kube-apiserver", "kube-controller-manager"]],
  ] as const)("for %s include the processes that have it in memory", async (name, expected) => {
    const { live, ...situation } = await fakeLiveScan(fixture("kubeadm-valid/m1"));
    const { facts } = renewAuthorities(situation.facts, requested(name));
    const decisions = decideRestarts({ facts, live, changed: new Set([`m1/${name}`]) });
    const notAfter = facts.authorities.get(`m1/${name}`)?.signing?.notAfter;
    const reason = { code: "holds-authority", authorities: [name], notAfter };
    expect(decisions.filter(({ action }) => action === "bounce")).toEqual(
      expected.map((consumer) => ({ consumer, action: "bounce", reasons: [reason] })),
    );
  });

  it("include the restarts even if the new certificate was installed by other means", async () => {
    const { live, facts } = await fakeLiveScan(fixture("kubeadm-valid/m1"));
    const authority = facts.authorities.get("m1/etcd-ca");
    const signing = authority?.signing && { ...authority.signing, notBefore: startedAt + 1000 };
    const authorities = new Map([...facts.authorities, ["m1/etcd-ca", { ...authority, signing }]]);
    const decisions = decideRestarts({
      facts: { ...facts, authorities } as typeof facts,
      live,
      changed: new Set(),
    });
    const reasons = [{ code: "started-before", slot: "m1/etcd-ca", startedAt }];
    expect(decisions.filter(({ action }) => action === "bounce")).toEqual([
      { consumer: "etcd", action: "bounce", reasons },
      { consumer: "kube-apiserver", action: "bounce", reasons },
    ]);
  });

  it("are reported, as are a 100-year validity and copies that exist only in the API", async () => {
    const root = await controlPlane();
    const century = { ...requested("ca"), authorityValiditySeconds: 36_500 * 86_400 };
    const codes = (await planOf(root, century)).notices.map(({ code }) => code);
    expect(codes).toEqual(
      expect.arrayContaining([
        "authority-renewed",
        "authority-for-decades",
        "authority-in-api",
        "authority-elsewhere",
      ]),
    );
    const usual = (await planOf(root, requested("etcd-ca"))).notices.map(({ code }) => code);
    expect(usual).not.toContain("authority-for-decades");
    expect(usual).not.toContain("authority-in-api");
  });
});

describe("a CA renewal is refused", () => {
  it("when another CA signed it", async () => {
    const root = await controlPlane();
    const validity = { notBefore: issuedAt, notAfter: today + 900 * day };
    const above = await makeAuthority("company root", "ECDSA-P256", validity);
    const { subjectDer, spkiDer, extensions } = certificateIn(pki(root, "etcd/ca.crt"));
    const certificateDer = issueCertificate({
      ...validity,
      serial: Uint8Array.of(9),
      issuerDer: parseCertificate(above.certificateDer).subjectDer,
      subjectDer,
      spkiDer,
      extensionsDer: extensions.map(({ der }) => der),
      issuerKey: above.key,
    });
    writeFileSync(pki(root, "etcd/ca.crt"), certificatePem({ ...above, certificateDer }));
    const { refusals, phases } = await planOf(root, requested("etcd-ca"));
    expect(phases).toEqual([]);
    expect(refusals).toMatchObject([{ code: "authority-not-self-signed", issuer: "CN=company root" }]);
  });

  it("when its file is a symlink out of the node's directories, unless explicitly allowed", async () => {
    const root = await controlPlane();
    const elsewhere = join(root, "opt/secrets/ca.crt");
    mkdirSync(dirname(elsewhere), { recursive: true });
    renameSync(pki(root, "etcd/ca.crt"), elsewhere);
    symlinkSync("/opt/secrets/ca.crt", pki(root, "etcd/ca.crt"));
    const refused = await planOf(root, requested("etcd-ca"));
    expect(refused.refusals.map(({ code }) => code)).toEqual(["link-leaves-tree"]);
    const allowed = await planOf(root, { ...requested("etcd-ca"), allowLinksTo: ["/opt/secrets"] });
    expect(allowed.refusals).toEqual([]);
  });

  it("for a name that no node has", async () => {
    const root = await controlPlane();
    await expect(planOf(root, requested("etcd"))).rejects.toMatchObject({
      code: "name-unknown",
      params: { name: "etcd", known: ["ca", "etcd-ca", "front-proxy-ca"] },
    });
  });
});
