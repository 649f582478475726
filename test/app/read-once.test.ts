// Counts the reads of `check`, `verify` and `plan` at the drivers: the node's store, its processes, and an API server on loopback.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { planRenewal } from "../../src/app/operations/renew/renewal.ts";
import { applyPlan } from "../../src/app/operations/run/apply.ts";
import { checkTarget } from "../../src/app/queries/check/check.ts";
import { verifyTarget } from "../../src/app/queries/verify/verify.ts";
import { createKeyPregenerator } from "../../src/app/target/key-pregenerator.ts";
import { compareNamedCluster } from "../../src/app/target/kubeconfig-target.ts";
import type { Place } from "../../src/app/target/place.ts";
import { closeTarget, type Target } from "../../src/app/target/target.ts";
import { AppError } from "../../src/core/model/errors.ts";
import * as peerClock from "../../src/drivers/health/peer-clock.ts";
import { makeControlPlane } from "../../src/lab/control-plane.ts";
import { kubeadmDefaultPorts } from "../../src/lab/lab-node.ts";
import { day, pki } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { renewRequest } from "../support/renew-request.ts";
import { clusterSession, nodeSession } from "../support/sessions.ts";
import { planFor } from "../support/snapshots.ts";

const groups = ["apps", "admissionregistration.k8s.io", "apiregistration.k8s.io", "apiextensions.k8s.io"];
const version = { version: "v1" };
const owner = { apiVersion: "apps/v1", kind: "DaemonSet", name: "agent", controller: true };
const pod = { metadata: { namespace: "default", name: "agent-1", uid: "1", ownerReferences: [owner] } };

/** Creates a node whose listeners are all one fake API server. `reads` records each access, in order. */
async function startNode(kind: "node" | "cluster" = "node", { isSilent = false, isRunning = false } = {}) {
  const reads: string[] = [];
  const clock = vi.spyOn(peerClock, "fetchPeerTime").mockImplementation(async (endpoint) => {
    reads.push("clock");
    return isSilent ? null : { endpoint, at: Date.now(), askedAt: Date.now() };
  });
  onTestFinished(() => clock.mockRestore());
  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? "", "https://api");
    if (searchParams.has("limit")) reads.push(`api ${pathname}`);

    const items = pathname === "/api/v1/pods" ? [pod] : [];
    response.end(
      JSON.stringify({
        items,
        preferredVersion: version,
        groups: groups.map((name) => ({ name, versions: [version] })),
      }),
    );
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
  const place = withCounters({ ...single.places[0]!, nodeName: "m1" }, reads, isRunning);
  const target: Target = { ...base, places: [place], isMachineClock: true };
  return { target, reads, root };
}

function withCounters(place: Place, reads: string[], isRunning: boolean): Place {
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
        read: (address, options) => count(`file ${address.path}`, store.read(address, options)),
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
            if (!isRunning) throw new AppError("command-failed", { command: name, reason: "" });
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

  it("is read once by verify", async () => {
    const { target, reads } = await startNode(kind);
    await verifyTarget(target, {
      at: Date.now(),
      withinMs,
      isReadOnly: true,
      signal: new AbortController().signal,
    });
    expect(reads).toEqual(
      expect.arrayContaining([adminFile, "process etcd", "etcd", "api /api/v1/nodes", ...lists]),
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

it("reads the files once for the comparison with a kubeconfig and for the check", async () => {
  const { target, reads, root } = await startNode();
  const query = { ...target, files: new Map() };
  const selection = { kubeconfig: join(root, "etc/kubernetes/admin.conf"), context: null };
  expect(await compareNamedCluster(query, selection, Date.now())).toMatchObject({ match: "same" });
  await checkTarget(query, { at: Date.now(), withinMs });
  await closeTarget(query);
  expect(findRepeats(reads)).toEqual([]);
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
