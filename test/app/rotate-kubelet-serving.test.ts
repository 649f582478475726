// A rotation of the cluster CA replaces the serving certificate that a worker's kubelet requested from the API.
import { createPrivateKey, X509Certificate } from "node:crypto";
import { appendFileSync, readFileSync, readlinkSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { planRotationStage } from "../../src/app/operations/rotate/plan-stage.ts";
import { withRotationSnapshot } from "../../src/app/operations/rotate/snapshot.ts";
import { applyPlan } from "../../src/app/operations/run/apply.ts";
import { rollback } from "../../src/app/operations/run/runs.ts";
import { adoptKubeletServing } from "../../src/core/checks/certificates/adoption.ts";
import type { RotationStage } from "../../src/core/model/plan/key-rotation.ts";
import { listRestartSteps } from "../../src/core/plan/common/steps.ts";
import { buildPlan } from "../../src/core/plan/renew/build.ts";
import { listExpiredLeaves } from "../../src/core/plan/rotation/outage.ts";
import { findNextStage, listOldLeaves } from "../../src/core/plan/rotation/progress.ts";
import { beginRotation } from "../../src/core/plan/rotation/start.ts";
import { certificatePem, keyPem, type LabPair, makeAuthority, makeKey } from "../../src/lab/lab-issuer.ts";
import { authorityIn, controlPlane, day, pki, today } from "../support/control-plane.ts";
import { fakeLiveScan } from "../support/live-facts.ts";
import { renewRequest } from "../support/renew-request.ts";
import { clusterSession } from "../support/sessions.ts";
import { expired, expiredClient, put, workerOf } from "../support/unlisted-leaves.ts";

const dated = "kubelet-server-2026-01-01-00-00-00.pem";
const link = "var/lib/kubelet/pki/kubelet-server-current.pem";
const options = {
  finishes: true,
  restartsWorkloads: false,
  namedWorkloads: [],
  ignored: [],
  acceptOutage: false,
  noSnapshot: true,
  run: {},
  onEvent: () => {},
};

async function addServing(root: string, authority: LabPair, notAfter = today + 300 * day): Promise<void> {
  const pair = await expiredClient(authority, {
    commonName: "system:node:w1",
    organizations: ["system:nodes"],
    usages: ["serverAuth"],
    sans: [
      { kind: "dns", value: "w1" },
      { kind: "ip", value: "192.0.2.21" },
    ],
    notAfter,
  });
  put(root, "var/lib/kubelet/config.yaml", "kind: KubeletConfiguration\nserverTLSBootstrap: true\n");
  put(root, `var/lib/kubelet/pki/${dated}`, Buffer.concat([certificatePem(pair), keyPem(pair)]));
  rmSync(join(root, link), { force: true });
  symlinkSync(dated, join(root, link));
}

async function startRotation() {
  const root = await controlPlane();
  const worker = await workerOf(root);
  await addServing(worker, authorityIn(root, "ca"));
  const session = clusterSession([
    { name: "m1", root },
    { name: "w1", root: worker, roles: ["worker"] },
  ]);
  const newKeys = new Map([["ca", await makeKey("ECDSA-P256")] as const]);
  const request = { id: "20260101-abcd", keys: ["ca"], revokesNow: false, acceptsLostKey: false } as const;
  const record = await withRotationSnapshot(session, async ({ facts, files }) =>
    beginRotation(facts, files, { ...request, newKeys, newSerial: () => Uint8Array.of(7) }),
  );
  const run = async (...stages: readonly RotationStage[]): Promise<void> => {
    for (const stage of stages) {
      const { plan, supplied } = await withRotationSnapshot(session, (snapshot) => {
        expect(findNextStage(snapshot.facts, snapshot.files, record)).toBe(stage);
        return planRotationStage(snapshot, { record, stage, newKeys, options });
      });
      expect(await applyPlan(session, plan, { supplied })).toMatchObject({ outcome: "succeeded" });
    }
  };
  const readFacts = () => withRotationSnapshot(session, async ({ facts }) => facts);
  return {
    root,
    worker,
    session,
    record,
    run,
    readFacts,
    read: () => readFileSync(join(worker, link), "utf8"),
  };
}

describe("a kubelet serving certificate from a CSR", () => {
  it("is reissued behind its link, reversibly, and has the cross-signed chain until the end", async () => {
    const { worker, session, record, run, read, readFacts } = await startRotation();
    const { newPem, crossPem } = record.keys[0]!;
    await run("trust", "signer");
    const before = read();
    await run("clients");
    await rollback(session, "last", { acceptExpired: false });
    expect(read()).toBe(before);

    await run("clients", "servers");
    const [leaf, { subject, subjectAltName, keyUsage }] = [
      new X509Certificate(read()),
      new X509Certificate(before),
    ];
    expect(leaf).toMatchObject({ subject, subjectAltName, keyUsage });
    expect(leaf.verify(new X509Certificate(newPem).publicKey)).toBe(true);
    expect([read(), before].map((pem) => leaf.checkPrivateKey(createPrivateKey(pem)))).toEqual([true, false]);
    expect(read()).toContain(crossPem);
    expect(listOldLeaves(await readFacts(), record)).toEqual([]);

    await run("distrust", "close");
    expect(read()).not.toContain(crossPem);
    expect(readlinkSync(join(worker, link))).toBe(dated);
  });

  it("is verified on the port of the restarted kubelet", async () => {
    const root = await controlPlane();
    await addServing(root, authorityIn(root, "ca"));
    const { facts, live } = await fakeLiveScan(root);
    const frame = { toolVersion: "0", root, live: { facts: live, takesSnapshot: false } };
    const plan = buildPlan(adoptKubeletServing(facts), { ...renewRequest, names: ["kubelet-server"] }, frame);
    expect(listRestartSteps(plan)).toMatchObject([
      { consumer: "kubelet", demands: [{ slot: "m1/kubelet-server", endpoint: { port: 10_250 } }] },
    ]);
  });

  it("waits for the servers if there is no chain, and does not block the start if it has expired", async () => {
    const { root, worker, record, readFacts } = await startRotation();
    await addServing(worker, authorityIn(root, "ca"), expired.notAfter);
    const facts = await readFacts();
    const { crossPem: _, ...key } = record.keys[0]!;
    const unchained = { ...record, keys: [key] };
    const found = listOldLeaves(facts, unchained).find(({ slot }) => slot.slot.id === "w1/kubelet-server");
    expect(found).toMatchObject({ stage: "servers", isRenewable: true });
    expect(listExpiredLeaves(facts, record)).toEqual([]);
  });

  it("is left alone if only the worker trusts its issuer", async () => {
    const { worker, readFacts } = await startRotation();
    const other = await makeAuthority("other", "ECDSA-P256", expired);
    await addServing(worker, other);
    appendFileSync(pki(worker, "ca.crt"), certificatePem(other));
    expect(adoptKubeletServing(await readFacts()).slots.get("w1/kubelet-server")?.slot.management).toBe(
      "observe",
    );
  });
});
