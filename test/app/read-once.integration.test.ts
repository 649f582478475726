// Counts the reads of `check`, `verify` and `plan` at the drivers: the node's store, its processes, and an API server on loopback.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { basename, join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { planRenewal } from "../../src/app/operations/renew/renewal.ts";
import { planRepairFor } from "../../src/app/operations/repair/plan-repair-for.ts";
import { sortNames } from "../../src/app/operations/repair/repair-targets.ts";
import { applyPlan } from "../../src/app/operations/run/apply.ts";
import { checkTarget } from "../../src/app/queries/check/check.ts";
import { diagnoseTarget } from "../../src/app/queries/diagnose/diagnose-places.ts";
import { verifyTarget } from "../../src/app/queries/verify/verify.ts";
import { createKeyPregenerator } from "../../src/app/target/key-pregenerator.ts";
import { compareNamedCluster } from "../../src/app/target/kubeconfig-target.ts";
import type { Place } from "../../src/app/target/place.ts";
import type { Target } from "../../src/app/target/target.ts";
import { AppError } from "../../src/core/model/errors.ts";
import { noReason } from "../../src/core/model/reason.ts";
import * as peerClock from "../../src/drivers/network/peer-clock.ts";
import { makeControlPlane } from "../../src/lab/control-plane.ts";
import { kubeadmDefaultPorts } from "../../src/lab/lab-node.ts";
import { day, pki } from "../support/control-plane.ts";
import { neverMs, setDeadlines } from "../support/deadlines.ts";
import { freshFolder } from "../support/fixtures.ts";
import { renewRequest } from "../support/renew-request.ts";
import { clusterSession, nodeSession } from "../support/sessions.ts";
import { planFor } from "../support/snapshots.ts";

const groups = [
  "apps",
  "admissionregistration.k8s.io",
  "apiregistration.k8s.io",
  "apiextensions.k8s.io",
  "cert-manager.io",
];
const version = { version: "v1" };
const owner = { apiVersion: "apps/v1", kind: "DaemonSet", name: "agent", controller: true };
const pod = { metadata: { namespace: "default", name: "agent-1", uid: "1", ownerReferences: [owner] } };
const certificates = {
  group: "cert-manager.io",
  names: { plural: "certificates" },
  versions: [{ name: "v1", served: true }],
};
const objects: Record<string, readonly object[]> = {
  pods: [pod],
  customresourcedefinitions: [{ metadata: { name: "certificates.cert-manager.io" }, spec: certificates }],
  certificatesigningrequests: [
    { metadata: { name: "csr-1" }, spec: { signerName: "kubernetes.io/kubelet-serving" } },
  ],
};
const { signal } = new AbortController();

/** Creates a node whose listeners are all one fake API server. `reads` records each access, in order. */
async function startNode(kind: "node" | "cluster" = "node", { isSilent = false, isRunning = false } = {}) {
  const reads: string[] = [];
  const clock = vi.spyOn(peerClock, "fetchPeerTime").mockImplementation(async (endpoint) => {
    reads.push("clock");
    return isSilent ? null : { endpoint, at: Date.now(), askedAt: Date.now() };
  });
  onTestFinished(() => clock.mockRestore());
  const api = { requests: [] as string[], beforeResponse: async (_path: string): Promise<unknown> => null };
  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? "", "https://api");
    const selector = searchParams.get("labelSelector");
    if (searchParams.has("limit")) reads.push(`api ${pathname}${selector ? `?${selector}` : ""}`);
    const items = objects[basename(pathname)] ?? [];
    const body = JSON.stringify({
      items,
      preferredVersion: version,
      groups: groups.map((name) => ({ name, versions: [version] })),
    });
    api.requests.push(pathname);
    void api.beforeResponse(pathname).then(() => response.end(body));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  const root = join(freshFolder(), "m1");
  await makeControlPlane({
    directory: root,
    issuedAt: Date.now() - day,
    validitySeconds: 100 * 86_400,
    keySpec: "ECDSA-P256",
    address: "127.0.0.1",
    endpoint: "127.0.0.1",
    ports: {
      ...kubeadmDefaultPorts,
      ...Object.fromEntries(Object.keys(kubeadmDefaultPorts).map((name) => [name, port])),
    },
  });
  server.setSecureContext({
    cert: readFileSync(pki(root, "apiserver.crt")),
    key: readFileSync(pki(root, "apiserver.key")),
  });
  const single = nodeSession(root, { live: { runtime: null } });
  const base = kind === "node" ? single : clusterSession([{ name: "m1", root }]);
  const contents: Uint8Array[] = [];
  const place = withCounters({ ...single.places[0]!, nodeName: "m1" }, reads, isRunning, contents);
  const holdsKeys = () => contents.some((bytes) => Buffer.from(bytes).includes("PRIVATE KEY"));
  const selection = { kubeconfig: join(root, "etc/kubernetes/admin.conf"), context: null };
  const target: Target = { ...base, places: [place], isMachineClock: true };
  return { target, reads, root, holdsKeys, selection, api };
}

function withCounters(place: Place, reads: string[], isRunning: boolean, contents: Uint8Array[]): Place {
  const count = <T>(what: string, result: T): T => {
    reads.push(what);
    return result;
  };
  return {
    ...place,
    openStore(node) {
      const store = place.openStore(node);
      return {
        ...store,
        async read(address, options) {
          const found = await count(`file ${address.path}`, store.read(address, options));
          if (found.state === "present") contents.push(found.bytes);
          return found;
        },
        list: (address) => count(`directory ${address.path}`, store.list(address)),
      };
    },
    async live(...args) {
      const ports = (await place.live(...args))!;
      return {
        ...ports,
        processes: {
          ...ports.processes,
          async observe(name) {
            reads.push(`process ${name}`);
            if (!isRunning) throw new AppError("command-failed", { command: name, reason: noReason });
            return { through: "test", instances: [{ state: "running", startedAt: Date.now() }] } as never;
          },
          startability: async () => ({ state: "can" }),
        },
        probes: { ...ports.probes, checkHealth: async () => null },
        etcd: { ...ports.etcd, readStatus: (member) => count("etcd", ports.etcd.readStatus(member)) },
      };
    },
  };
}

const findRepeats = (reads: readonly string[]) =>
  reads.filter((read, index) => reads.indexOf(read) !== index);
const lists = [
  "api /api/v1/secrets",
  "api /api/v1/configmaps",
  "api /api/v1/pods",
  "api /apis/apps/v1/daemonsets",
  "api /apis/cert-manager.io/v1/certificates",
];
const adminFile = "file /etc/kubernetes/admin.conf";
/** Makes the CAs due as well, so that the advice needs the node's peers. */
const withinMs = 5000 * day;

describe.each(["node", "cluster"] as const)("a target of the kind %s", (kind) => {
  it("is read once by check", async () => {
    const { target, reads } = await startNode(kind);
    const { next } = await checkTarget(target, { at: Date.now(), withinMs });
    expect(next?.code).toBe("renew");
    expect(reads).toContain(adminFile);
    expect(findRepeats(reads)).toEqual([]);
  });

  it.each([
    { namespaces: [], selector: null },
    { namespaces: ["shop"], selector: null },
    { namespaces: [], selector: "app=web" },
  ])("is read once by verify with the scope %o", async (scope) => {
    const { target, reads } = await startNode(kind);
    await verifyTarget(target, {
      at: Date.now(),
      withinMs,
      isReadOnly: true,
      signal,
      inCluster: { scope, probes: true, signal },
    });
    expect(reads).toEqual(
      expect.arrayContaining([
        adminFile,
        "process etcd",
        "etcd",
        "api /api/v1/nodes",
        "api /api/v1/services",
        ...lists,
      ]),
    );
    expect(findRepeats(reads)).toEqual([]);
  });

  it.each(["next-step", "after-run"] as const)("is read once for a plan with %s advice", async (advice) => {
    const { target, reads } = await startNode(kind);
    const { plan } = await planRenewal(target, { request: renewRequest, at: Date.now(), advice });
    expect(plan.refusals).toEqual([]);
    expect(reads).toEqual(expect.arrayContaining([adminFile, "process etcd", "clock", ...lists]));
    expect(findRepeats(reads)).toEqual([]);
  });
});

it("reads a node once for a plan that is refused because its CA has expired", async () => {
  const { target, reads } = await startNode();
  const { plan } = await planRenewal(
    { ...target, isMachineClock: false },
    { request: { ...renewRequest, names: ["apiserver"] }, at: Date.now() + withinMs },
  );
  expect(plan.refusals.map(({ code }) => code)).toContain("authority-expired");
  expect(findRepeats(reads)).toEqual([]);
});

describe("the plan for a remote node", () => {
  async function startRemoteNode(isRunning: boolean) {
    setDeadlines({ apiReady: neverMs });
    const { target, api } = await startNode("cluster", { isRunning });
    const untilRequested = (...paths: readonly string[]) =>
      vi.waitUntil(() => paths.every((path) => api.requests.includes(path)), { timeout: 60_000 });
    const near = target.places[0]!;
    const live: Place["live"] = async (...args) => {
      const ports = (await near.live(...args))!;
      // The processes are reported only after the API has been contacted.
      const observe = async (name: string) => {
        await untilRequested("/readyz", "/apis/apiextensions.k8s.io");
        return isRunning ? ports.processes.observe(name) : { consumer: name, through: "test", instances: [] };
      };
      return { ...ports, processes: { ...ports.processes, observe } };
    };
    const remote: Target = { ...target, places: [{ ...near, isRemote: true, live }] };
    const preview = async () =>
      (await planRenewal(remote, { request: renewRequest, at: Date.now() })).plan.preview;
    return { api, untilRequested, preview };
  }

  it("queries the API during the probes, and then lists its resources in two round trips", async () => {
    const { api, untilRequested, preview } = await startRemoteNode(true);
    const rounds = [
      ["/api/v1/secrets", "/api/v1/configmaps", "/apis/apiregistration.k8s.io/v1/apiservices"],
      ["/api/v1/pods", "/apis/apps/v1/daemonsets"],
    ];
    api.beforeResponse = (path) => untilRequested(...(rounds.find((round) => round.includes(path)) ?? []));
    expect(await preview()).toMatchObject([{ isReached: true, unchecked: [] }]);
    expect(findRepeats(api.requests)).toEqual([]);
  });

  it("does not wait for an API server that is known to be down", async () => {
    const { api, preview } = await startRemoteNode(false);
    api.beforeResponse = () => new Promise(() => {});
    expect(await preview()).toMatchObject([{ isReached: false }]);
  });
});

async function planApproval(target: Target): Promise<unknown> {
  const at = Date.now();
  const { targets } = await sortNames(target, ["csr/unknown"], at);
  const request = { targets, request: renewRequest, suspendsWebhooks: false, typed: "", at, signal };
  return expect(planRepairFor(target, request)).rejects.toMatchObject({ code: "repair-refused" });
}

it.each([
  ["check", (target: Target) => checkTarget(target, { at: Date.now(), withinMs })],
  ["a renewal", (target: Target) => planRenewal(target, { request: renewRequest, at: Date.now() })],
  ["a repair", planApproval],
])("passes the files of the comparison with a kubeconfig to %s, which zeroes them", async (_, run) => {
  const { target, reads, holdsKeys, selection } = await startNode("cluster");
  const reusing = { ...target, files: new Map() };
  expect(await compareNamedCluster(reusing, selection, Date.now())).toMatchObject({ match: "same" });
  expect(holdsKeys()).toBe(true);
  await run(reusing);
  expect(findRepeats(reads)).toEqual([]);
  expect(holdsKeys()).toBe(false);
  // A later snapshot must see the changes of a run.
  await checkTarget(reusing, { at: Date.now(), withinMs });
  expect(findRepeats(reads)).toContain(adminFile);
});

it("zeroes the files for a repair that uses the operator's kubeconfig", async () => {
  const { target, holdsKeys, selection } = await startNode();
  await planApproval({
    ...target,
    files: new Map(),
    selected: { is: "same", kubeconfig: selection },
  } as Target);
  expect(holdsKeys()).toBe(false);
});

it.each(["node", "cluster"] as const)("zeroes the keys of a %s before diagnose reads logs", async (kind) => {
  const { target, holdsKeys } = await startNode(kind);
  const held: boolean[] = [];
  async function* input() {
    held.push(holdsKeys());
    yield Buffer.from("started\n");
  }
  await diagnoseTarget(target, { files: ["-"], at: Date.now(), withinMs }, { input, signal });
  expect(held).toEqual([false]);
});

it("reports the files, for key generation, before it queries anything else", async () => {
  const { target, reads } = await startNode("cluster");
  const keys = { ...createKeyPregenerator(), expect: () => void reads.push("keys") };
  await planRenewal(target, { request: renewRequest, at: Date.now(), keys });
  expect(reads.find((read) => !/^(?:file|directory) /.test(read))).toBe("keys");
});

it.each([
  { isSilent: false, isRunning: false, queries: 2 },
  { isSilent: true, isRunning: true, queries: 2 },
  { isSilent: true, isRunning: false, queries: 1 },
])("queries a clock again before the run, unless its server is down: %o", async ({ queries, ...state }) => {
  const { target, reads, root } = await startNode("node", state);
  const { recent } = await planRenewal(target, { request: renewRequest, at: Date.now() });
  const plan = await planFor(nodeSession(root), {
    request: { ...renewRequest, all: true },
    at: Date.now(),
  });
  expect(await applyPlan(target, plan, { recent })).toMatchObject({ outcome: "succeeded" });
  expect(reads.filter((read) => read === "clock")).toHaveLength(queries);
});
