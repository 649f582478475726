// Scenes of `renew --root`, on temporary files and with the real drivers.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { requestCertificates } from "../../../src/app/operations/renew/signing-requests.ts";
import { archivesOfPlan } from "../../../src/app/target/archive-of-plan.ts";
import { buildEnginePorts, withPlan } from "../../../src/app/target/engine-ports.ts";
import { singlePlace } from "../../../src/app/target/target.ts";
import type { Plan, RenewRequest } from "../../../src/core/model/plan/plan.ts";
import { runPlan } from "../../../src/engine/run/run-plan.ts";
import { person, unpack } from "../../support/age.ts";
import { caTeamOf, signAll } from "../../support/ca-team.ts";
import { certificateIn, controlPlane, keyIn, linesOf, pki } from "../../support/control-plane.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { MemoryWorld } from "../../support/memory-world.ts";
import { allFiles, leftovers, runFolders, wholeTree } from "../../support/operator.ts";
import { renewRequest } from "../../support/renew-request.ts";
import { nodeSession } from "../../support/sessions.ts";
import { planFor } from "../../support/snapshots.ts";
import type { Scene } from "./scene.ts";

/** Installs a certificate that an external CA has signed. */
export async function signedCertificate(): Promise<Scene> {
  const root = await controlPlane();
  const team = caTeamOf(root);
  const options = { directory: team.requests, at: Date.now(), breakLock: false };
  await requestCertificates(nodeSession(root), { ...renewRequest, names: ["apiserver"] }, options);
  const [signed = ""] = signAll(team);
  const plan = await planFor(nodeSession(root), {
    request: renewRequest,
    at: Date.now(),
    signed: team.answers,
  });
  return fileScene(root, plan, () => {
    expect(certificateIn(pki(root, "apiserver.crt")).serialHex).toBe(certificateIn(signed).serialHex);
    expect(allFiles(join(root, "var/lib/perennial/pending"))).toEqual([]);
  });
}

/** Updates root's kubeconfig, which has missed a renewal of admin.conf. */
export async function outdatedCopy(): Promise<Scene> {
  const root = await controlPlane();
  const [copy, original] = [join(root, "root/.kube/config"), join(root, "etc/kubernetes/admin.conf")];
  const old = readFileSync(copy);
  const earlier = await planRenewal(root, { names: ["admin.conf"] });
  await withPlan(nodeSession(root), earlier, (ports) => runPlan(ports, earlier));
  writeFileSync(copy, old);
  const wanted = [certificateIn(original).serialHex, keyIn(original)];
  return fileScene(root, await planRenewal(root, {}), () => {
    expect([certificateIn(copy).serialHex, keyIn(copy)]).toEqual(wanted);
  });
}

export async function encryptedBackup(): Promise<Scene> {
  const [root, directory, reader] = [await controlPlane(), freshFolder(), await person()];
  const archive = { directory, name: "backup.tar.age", recipients: [reader.recipient] };
  return fileScene(root, await planRenewal(root, { names: ["apiserver"], archive }), async () => {
    expect(readdirSync(directory)).toEqual([archive.name]);
    const unpacked = await unpack(join(directory, archive.name), reader);
    expect(wholeTree(join(unpacked, "before"))).toEqual(wholeTree(join(runFolders(root)[0]!, "before")));
  });
}

function planRenewal(root: string, request: Partial<RenewRequest>): Promise<Plan> {
  return planFor(nodeSession(root), { request: { ...renewRequest, ...request }, at: Date.now() });
}

async function fileScene(root: string, plan: Plan, expectChanged: () => unknown): Promise<Scene> {
  const target = nodeSession(root);
  const store = singlePlace(target).openStore("m1");
  onTestFinished(() => store.close());
  const drivers = {
    ...buildEnginePorts(target, { nodes: [], stores: new Map([["m1", store]]), live: null }),
    ...(await archivesOfPlan(plan)),
  };
  // Only the table of processes is simulated, so that a lock's holder can die.
  const machine = new MemoryWorld();
  const expectIntact = (): void => expect(leftovers(root)).toEqual([]);
  return {
    plan,
    spawn(options) {
      const process = machine.spawn(options);
      const { processes, failpoints } = process.ports;
      return Object.assign(process, { ports: { ...drivers, processes, failpoints } });
    },
    kill: (process) => machine.kill(process),
    snapshot: () => wholeTree(root),
    async expectApplied() {
      await expectChanged();
      expect((await linesOf(root, Date.now())).filter((line) => !line.startsWith("info"))).toEqual([]);
      expectIntact();
    },
    expectRolledBack: expectIntact,
  };
}
