// Root on a worker must not obtain an identity by placing files where a renewal reads them.
import { cpSync, readFileSync, rmSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { mergeFacts } from "../../src/core/checks/merge-facts.ts";
import { allSteps } from "../../src/core/plan/common/steps.ts";
import { buildPlan } from "../../src/core/plan/renew/build.ts";
import { certificatePem, type LabPair, makeAuthority } from "../../src/lab/lab-issuer.ts";
import { runCli } from "../support/cli.ts";
import { authorityIn, controlPlane, pki, today } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { fakeLiveScan } from "../support/live-facts.ts";
import { years } from "../support/machine-time.ts";
import { renewRequest } from "../support/renew-request.ts";
import { snapshotTree } from "../support/tree.ts";
import {
  changesOf,
  clusterWith,
  expiredClient,
  kubeconfigFor,
  planBy,
  put,
  putPair,
  workerOf,
} from "../support/unlisted-leaves.ts";

const name = "apiserver-kubelet-client";
const pair = [`etc/kubernetes/pki/${name}.crt`, `etc/kubernetes/pki/${name}.key`] as const;
const kubeletConf = "etc/kubernetes/kubelet.conf";
const admin = { commonName: "kube-apiserver-kubelet-client", organizations: ["system:masters"] };
const kubelet = { commonName: "system:node:w1", organizations: ["system:nodes"] };

function foreignCa(): Promise<LabPair> {
  return makeAuthority("kubernetes", "ECDSA-P256", years);
}

/** Each returns the name of the certificate that the worker hopes to get. */
const forgeries: Readonly<Record<string, (controlPlaneNode: string, worker: string) => Promise<string>>> = {
  "a certificate of another CA": async (_, worker) => {
    putPair(worker, pair, await expiredClient(await foreignCa(), admin));
    return name;
  },
  "another CA appended to ca.crt": async (controlPlaneNode, worker) => {
    const ca = await foreignCa();
    const bundle = Buffer.concat([readFileSync(pki(controlPlaneNode, "ca.crt")), certificatePem(ca)]);
    put(worker, "etc/kubernetes/pki/ca.crt", bundle);
    putPair(worker, pair, await expiredClient(ca, admin));
    return name;
  },
  "a real certificate without its key": async (controlPlaneNode, worker) => {
    putPair(worker, pair, await expiredClient(await foreignCa()));
    put(worker, pair[0], readFileSync(join(controlPlaneNode, pair[0])));
    return name;
  },
  "a certificate signed with the kubelet's key": async (controlPlaneNode, worker) => {
    const own = await expiredClient(authorityIn(controlPlaneNode, "ca"), kubelet);
    const forged = await expiredClient(own, admin);
    putPair(worker, pair, forged);
    put(worker, pair[0], Buffer.concat([certificatePem(forged), certificatePem(own)]));
    return name;
  },
  "a second group in kubelet.conf": async (controlPlaneNode, worker) => {
    const identity = { ...kubelet, organizations: ["system:nodes", "system:masters"] };
    put(
      worker,
      kubeletConf,
      kubeconfigFor(controlPlaneNode, await expiredClient(await foreignCa(), identity)),
    );
    return "kubelet.conf";
  },
  "the API server's name in kubelet.conf": async (controlPlaneNode, worker) => {
    const identity = { ...kubelet, sans: [{ kind: "dns", value: "kubernetes.default" }] } as const;
    put(
      worker,
      kubeletConf,
      kubeconfigFor(controlPlaneNode, await expiredClient(await foreignCa(), identity)),
    );
    return "kubelet.conf";
  },
  "manifests that make it look like a control-plane node": async (controlPlaneNode, worker) => {
    const manifests = "etc/kubernetes/manifests";
    cpSync(join(controlPlaneNode, manifests), join(worker, manifests), { recursive: true });
    return name;
  },
};

async function setUp() {
  const controlPlaneNode = await controlPlane({ kubelet: "embedded" });
  const worker = await workerOf(controlPlaneNode);
  return { master: controlPlaneNode, worker, words: clusterWith(controlPlaneNode, worker) };
}

describe.each(Object.entries(forgeries))("a worker with %s", (_, forge) => {
  it("gets no certificate for it while the CA is renewed", async () => {
    const { master: controlPlaneNode, worker, words: args } = await setUp();
    const slot = `w1/${await forge(controlPlaneNode, worker)}`;

    expect(changesOf(await planBy("--ca", "ca", ...args))).not.toHaveProperty([slot]);
    const { refusals } = await planBy(slot, "--ca", "ca", ...args);
    expect(refusals).toContainEqual(expect.objectContaining({ code: "identity-unproven", slot }));
  });

  it("gets no certificate for it, whether or not it is named", async () => {
    const { master: controlPlaneNode, worker, words: args } = await setUp();
    const slot = `w1/${await forge(controlPlaneNode, worker)}`;
    const before = snapshotTree(worker);

    const { refusals } = await planBy(slot, ...args);
    expect(refusals).toContainEqual(expect.objectContaining({ code: "identity-unproven", slot }));
    expect(await runCli(["renew", "--yes", ...args])).not.toMatchObject({ code: 0 });
    expect(snapshotTree(worker)).toEqual(before);
  });

  it("gets no CSR for an external CA either", async () => {
    const { master: controlPlaneNode, worker, words: args } = await setUp();
    const forged = await forge(controlPlaneNode, worker);
    rmSync(pki(controlPlaneNode, "ca.key"));
    const out = freshFolder();

    expect(await runCli(["csr", "generate", `w1/${forged}`, "--out", out, ...args])).toMatchObject({
      code: 4,
    });
    await runCli(["csr", "generate", "--all", "--out", out, ...args]);
    const files = readdirSync(out, { recursive: true }).join("\n");
    expect(files).toMatch(/m1.apiserver/);
    expect(files).not.toMatch(new RegExp(`w1.${forged}`));
  });
});

describe("a worker's forged certificate", () => {
  it("does not block the other nodes, and no advice renews it", async () => {
    const { worker, words: args } = await setUp();
    putPair(worker, pair, await expiredClient(await foreignCa(), admin));

    const changes = changesOf(await planBy("--all", ...args));
    expect(changes).toMatchObject({ "m1/apiserver": "renew" });
    expect(Object.keys(changes)).not.toContain(`w1/${name}`);

    const { out } = await runCli(["check", "-o", "json", ...args]);
    expect(JSON.parse(out)).toMatchObject({
      nextStep: {
        actions: expect.arrayContaining([expect.objectContaining({ code: "investigate-worker" })]),
      },
    });
    rmSync(join(worker, pair[0]));
    expect(await runCli(["check", ...args])).toMatchObject({ code: 0 });
  });
});

describe("a worker", () => {
  it("gets its own kubelet identity, also if another CA had signed it", async () => {
    const { master: controlPlaneNode, worker, words: args } = await setUp();
    put(
      worker,
      kubeletConf,
      kubeconfigFor(controlPlaneNode, await expiredClient(await foreignCa(), kubelet)),
    );
    expect(changesOf(await planBy(...args))).toEqual({ "w1/kubelet.conf": "renew" });
  });

  it("is not waited for if its kubelet is left with an expired certificate", async () => {
    const waitsFor = async (identity: typeof kubelet): Promise<readonly string[]> => {
      const { master: controlPlaneNode, worker } = await setUp();
      put(
        worker,
        kubeletConf,
        kubeconfigFor(controlPlaneNode, await expiredClient(await foreignCa(), identity)),
      );
      const [m1, w1] = [
        await fakeLiveScan(controlPlaneNode, today, "m1"),
        await fakeLiveScan(worker, today, "w1"),
      ];
      const stopped = new Map(
        [...w1.live.processes].map(([id, one]) => [id, { ...one, state: "absent" as const }]),
      );
      const many = {
        live: [m1.live, { ...w1.live, processes: stopped }],
        workers: ["w1"],
        members: [],
        unreachable: [],
        takesSnapshot: false,
        acceptOutage: false,
        skipsUnreachable: false,
      };
      const facts = mergeFacts("prod", [m1.facts, w1.facts]);
      const plan = buildPlan(facts, renewRequest, { toolVersion: "1", root: "/", clusterInput: many });
      return allSteps(plan).flatMap(({ id, kind }) => (id.startsWith("w1/") ? kind : []));
    };
    expect(await waitsFor(kubelet)).toEqual(expect.arrayContaining(["bounce", "ready"]));
    const left = await waitsFor({ ...kubelet, organizations: ["system:nodes", "system:masters"] });
    expect(left).toContain("bounce");
    expect(left).not.toContain("ready");
  });

  it("keeps an identity for which it has the cluster's certificate and the key", async () => {
    const { master: controlPlaneNode, worker, words: args } = await setUp();
    putPair(worker, pair, await expiredClient(authorityIn(controlPlaneNode, "ca"), admin));
    expect(changesOf(await planBy(...args))).toEqual({ [`w1/${name}`]: "renew" });
  });
});
