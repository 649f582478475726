// Tests the gate of a key rotation against a real kube-apiserver, a real etcd and fake kubelets.
import { once } from "node:events";
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { dirname, join } from "node:path";
import type { TLSSocket } from "node:tls";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { awaitListeners, type GateRequest } from "../../src/app/snapshot/probes/key-listeners.ts";
import { fileAddress } from "../../src/core/model/address.ts";
import type { EtcdSlot } from "../../src/core/model/cluster/live.ts";
import { isAppError } from "../../src/core/model/errors.ts";
import {
  type ListenerProbe,
  type RotatedKeyName,
  rotatedKeyNames,
} from "../../src/core/model/plan/key-rotation.ts";
import { encodePem } from "../../src/core/pki/pem.ts";
import { withProbe } from "../../src/drivers/kubernetes/probes/probe.ts";
import type { Dial } from "../../src/drivers/network/dial.ts";
import { systemTimer } from "../../src/drivers/system/system-timer.ts";
import type { Timer } from "../../src/engine/ports/live.ts";
import { certificatePem, type LabPair, makeAuthority } from "../../src/lab/lab-issuer.ts";
import { type RealApiServer, startApiServer } from "../support/api-server.ts";
import { choice, controlPlane, edit, nodeAt, today } from "../support/control-plane.ts";
import { type EtcdProcess, serverPair, startEtcd, writeTls } from "../support/etcd-server.ts";
import { freshFolder } from "../support/fixtures.ts";
import { freePorts } from "../support/free-ports.ts";
import { expired, valid, years } from "../support/machine-time.ts";
import { needs } from "../support/prerequisites.ts";
import { gatherLive } from "../support/snapshots.ts";
import { closeServers, https, servingPair } from "../support/tls-server.ts";

const [first, second, stranger, proxy, p384] = await Promise.all([
  makeAuthority("first", "RSA-2048", years),
  makeAuthority("second", "ECDSA-P256", years),
  makeAuthority("stranger", "ECDSA-P256", years),
  makeAuthority("front-proxy", "ECDSA-P256", years),
  makeAuthority("p384", "ECDSA-P384", years),
]);
const pem = (pair: LabPair): string => Buffer.from(certificatePem(pair)).toString();

function writeFile(text: string | Uint8Array): string {
  const path = join(freshFolder(), "file");
  writeFileSync(path, text);
  return path;
}

/** Connects like an SSH tunnel, which hands over a connected stream. */
const tunnel: Dial = async (target) => {
  if (target.kind !== "tcp") throw new Error("not a TCP address");
  const socket = connect(target.port, target.host);
  await once(socket, "connect");
  return socket;
};

/** A timer whose every pause takes a minute, without waiting. */
function fastTimer(): Timer {
  let elapsed = 0;
  return {
    elapsedMs: () => elapsed,
    sleep: async () => {
      await Promise.resolve((elapsed += 60_000));
    },
  };
}

interface Scenario {
  readonly consumer: string;
  /** The ports, by the name of their serving certificate. */
  readonly ports: Readonly<Record<string, number>>;
  readonly key: RotatedKeyName;
  readonly old: LabPair;
  readonly new: LabPair;
  readonly trusts: "old" | "new" | "both";
  readonly isLost?: true;
  readonly flags?: readonly string[];
  readonly kubeconfig?: string;
  readonly etcd?: EtcdSlot | null;
  readonly dial?: Dial | undefined;
  readonly timer?: Timer;
}

/** Builds the parts of a node that the gate reads. */
function toRequest(scenario: Scenario): GateRequest {
  const { consumer, ports, flags, kubeconfig, trusts, dial, timer = fastTimer() } = scenario;
  const endpoints = Object.entries(ports).map(([slot, port]) => ({
    id: slot,
    slot: `m1/${slot}`,
    endpoint: { scheme: "https", host: "127.0.0.1", port, serverName: null },
  }));
  const pod = {
    kind: "Pod",
    metadata: { name: consumer },
    spec: { containers: [{ name: consumer, command: flags }] },
  };
  const process = {
    node: "m1",
    consumer,
    endpoints,
    manifest: flags ? writeFile(JSON.stringify(pod)) : null,
  };
  const live = {
    inventory: { processes: [process], etcd: scenario.etcd },
    processes: new Map([[consumer, { state: "running" }]]),
  };
  const holder = { form: "kubeconfig", file: fileAddress("m1", kubeconfig ?? ""), user: "admin" };
  const admin = {
    slot: { name: "admin.conf", node: "m1", holder },
    key: { state: "present" },
    cluster: { isEmbedded: true },
  };
  const key = { name: scenario.key, oldPem: pem(scenario.old), newPem: pem(scenario.new) };
  return {
    nodes: [{ place: { dial }, live: { facts: live, port: { timer } } }],
    facts: {
      slots: new Map(kubeconfig === undefined ? [] : [["m1/admin.conf", admin]]),
      authorities: new Map(),
    },
    store: {
      read: async ({ path }: { path: string }) =>
        Promise.resolve({ state: "present", bytes: readFileSync(path) }),
    },
    states: [{ key, signs: "old", trustsOld: trusts !== "new", trustsNew: trusts !== "old" }],
    privateKey: (_: unknown, which: "old" | "new") =>
      which === "old" && scenario.isLost ? null : scenario[which].key,
  } as unknown as GateRequest;
}

/** Runs the gate, and returns the results of all probes if it passes, or those of the failing probes. */
async function gate(scenario: Scenario): Promise<string> {
  const format = (probes: readonly ListenerProbe[]): string =>
    probes.map(({ credential, found }) => `${credential} ${found}`).join(", ");
  try {
    return `passed: ${format(await awaitListeners(toRequest(scenario)))}`;
  } catch (error) {
    if (!isAppError(error, "rotation-refused") || error.params.why !== "gate") throw error;
    return `failed: ${format(error.params.probes)}`;
  }
}

afterEach(closeServers);

const transports = [
  { name: "directly", dial: undefined },
  { name: "through a tunnel", dial: tunnel },
];

describe("the gate at a real API server", needs("api-server"), () => {
  let server: RealApiServer;
  let base: Pick<Scenario, "consumer" | "ports" | "kubeconfig">;

  beforeAll(async () => {
    const keys = [first, second, p384].map(({ key }) => encodePem("PUBLIC KEY", key.spkiDer));
    server = await startApiServer([
      `--service-account-key-file=${writeFile(Buffer.concat(keys))}`,
      `--requestheader-client-ca-file=${writeFile(pem(proxy))}`,
      "--requestheader-allowed-names=aggregator",
      "--requestheader-username-headers=X-User",
    ]);
    base = { consumer: "kube-apiserver", ports: { apiserver: server.port }, kubeconfig: server.kubeconfig };
    const endpoint = { scheme: "https", host: "127.0.0.1", port: server.port, serverName: null } as const;
    const login = { kubeconfig: readFileSync(server.kubeconfig), user: "admin", endpoint };
    // The controller-manager creates this account in a cluster.
    await withProbe(login, [], ({ client }) =>
      client.create("/api/v1/namespaces/kube-system/serviceaccounts", { metadata: { name: "default" } }),
    );
  });
  afterAll(() => server.stop());

  it("waits until the server has reloaded its client CAs", async () => {
    const scenario = { ...base, key: "ca", old: first, new: second, trusts: "both" } as const;
    expect(await gate(scenario)).toBe("failed: old refused, new refused");
    const waiting = gate({ ...scenario, timer: systemTimer });
    appendFileSync(join(dirname(server.kubeconfig), "ca.crt"), pem(first) + pem(second));
    expect(await waiting).toBe("passed: old accepted, new accepted");
    expect(await gate({ ...scenario, trusts: "new" })).toBe("failed: old accepted");
    expect(await gate({ ...scenario, old: stranger, trusts: "new" })).toBe(
      "passed: old refused, new accepted",
    );
    expect(await gate({ ...scenario, trusts: "new", isLost: true })).toBe("failed: old accepted");
    expect(await gate({ ...scenario, old: stranger, trusts: "new", isLost: true })).toBe(
      "passed: old refused, new accepted",
    );
  });

  it.each(transports)(
    "tests the front proxy CA with the configured name and header, $name",
    async ({ dial }) => {
      const flags = [
        "--requestheader-client-ca-file=ca.crt",
        "--requestheader-allowed-names=aggregator",
        "--requestheader-username-headers=X-User",
      ];
      const scenario = { ...base, dial, flags, key: "front-proxy-ca", old: stranger, new: proxy } as const;
      expect(await gate({ ...scenario, trusts: "new" })).toBe("passed: old refused, new accepted");
      expect(await gate({ ...scenario, trusts: "both" })).toBe("failed: old refused");
      expect(await gate({ ...scenario, trusts: "new", flags: [] })).toBe(
        "passed: old not-tested, new not-tested",
      );
    },
  );

  it.each(transports)("tests RSA and ECDSA service account keys, $name", async ({ dial }) => {
    const flags = ["--service-account-issuer=https://kubernetes.default.svc"];
    const scenario = { ...base, dial, key: "sa", old: first, new: second, trusts: "both" } as const;
    expect(await gate({ ...scenario, flags })).toBe("passed: old accepted, new accepted");
    expect(await gate({ ...scenario, new: p384 })).toBe("passed: old accepted, new accepted");
    expect(await gate({ ...scenario, trusts: "new" })).toBe("failed: old accepted");
    expect(await gate({ ...scenario, new: stranger })).toBe("failed: new refused");
    expect(await gate({ ...scenario, old: stranger, trusts: "new" })).toBe(
      "passed: old refused, new accepted",
    );
    expect(await gate({ ...scenario, isLost: true })).toBe("passed: old not-tested, new accepted");
  });

  it("sends no request for a token to a server that the kubeconfig does not trust", async () => {
    let requests = 0;
    const { port } = await https(await servingPair(stranger, valid), (_, response) => {
      requests += 1;
      response.end("{}");
    });
    const result = await gate({
      ...base,
      ports: { apiserver: port },
      key: "sa",
      old: first,
      new: second,
      trusts: "both",
    });
    expect([result, requests]).toEqual(["failed: old unreachable, new unreachable", 0]);
  });
});

describe("the gate at a real etcd", needs("etcd"), () => {
  let etcd: EtcdProcess;
  let ports: Scenario["ports"];

  beforeAll(async () => {
    const tls = {
      ...writeTls(first, await serverPair(first, valid)),
      ca: writeFile(pem(first) + pem(second)),
    };
    const [port = 0, peerPort = 0] = await freePorts(2);
    const peer = `https://127.0.0.1:${peerPort}`;
    const more = [
      `--listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${peer}`,
      `--initial-cluster=m1=${peer}`,
      "--peer-client-cert-auth",
      `--peer-trusted-ca-file=${tls.ca}`,
      `--peer-cert-file=${tls.certificate}`,
      `--peer-key-file=${tls.key}`,
    ];
    etcd = await startEtcd({ tls, ports: [port, peerPort], more });
    ports = { "etcd-server": port, "etcd-peer": peerPort };
  });
  afterAll(() => etcd.remove());

  it.each([
    ["https", "passed: old refused, new accepted"],
    ["http", "passed: old not-tested, new not-tested"],
  ])("avoids the gRPC port if --listen-client-http-urls has an %s URL", async (scheme, result) => {
    const root = await controlPlane();
    const flag = `--listen-client-http-urls=${scheme}://0.0.0.0:${etcd.port}`;
    edit(root, "etc/kubernetes/manifests/etcd.yaml", "- etcd\n", `- etcd\n    - ${flag}\n`);
    const { live } = await gatherLive(nodeAt(root), choice, { at: today });
    const [grpcPort = 0] = await freePorts(1);
    const scenario = { consumer: "etcd", key: "etcd-ca", old: stranger, new: second, trusts: "new" } as const;
    expect(await gate({ ...scenario, ports: { "etcd-server": grpcPort }, etcd: live.etcd })).toBe(result);
  });

  it.each(transports)("tests the client and the peer port, $name", async ({ dial }) => {
    const scenario = {
      consumer: "etcd",
      ports,
      dial,
      key: "etcd-ca",
      old: first,
      new: second,
      trusts: "new",
    } as const;
    const revoked = "passed: old refused, new accepted, old refused, new accepted";
    expect(await gate({ ...scenario, trusts: "both" })).toBe(
      "passed: old accepted, new accepted, old accepted, new accepted",
    );
    expect(await gate(scenario)).toBe("failed: old accepted, old accepted");
    expect(await gate({ ...scenario, old: stranger })).toBe(revoked);
    expect(await gate({ ...scenario, isLost: true })).toBe("failed: old accepted, old accepted");
    expect(await gate({ ...scenario, old: stranger, isLost: true })).toBe(revoked);
  });
});

describe("the gate at a fake kubelet", () => {
  const scenario = { consumer: "kubelet", key: "ca", old: first, new: second, trusts: "new" } as const;

  /** Starts a server that trusts the new CA. `respond` gets the authenticated user, or null. */
  async function kubelet(
    respond: (user: string | null) => readonly [number, string],
  ): Promise<Scenario["ports"]> {
    const { port } = await https(
      await servingPair(stranger, valid),
      (request, response) => {
        const socket = request.socket as TLSSocket;
        const [status, body] = respond(
          socket.authorized ? String(socket.getPeerCertificate().subject.CN) : null,
        );
        response.writeHead(status).end(body);
      },
      { requestCert: true, rejectUnauthorized: false, ca: pem(second) },
    );
    return { "kubelet-server": port };
  }

  it("distinguishes a denial of the probe's user from a denial of the anonymous user", async () => {
    const ports = await kubelet((user) => [403, `Forbidden (user=${user ?? "system:anonymous"}, verb=get)`]);
    expect(await gate({ ...scenario, ports })).toBe("passed: old refused, new accepted");
  });

  it("does not test a listener that admits anonymous requests", async () => {
    const ports = await kubelet(() => [200, "{}"]);
    expect(await gate({ ...scenario, ports })).toBe("passed: old not-tested, new not-tested");
  });

  it("does not count a refusal unless the other key is accepted", async () => {
    const ports = await kubelet(() => [401, "Unauthorized"]);
    expect(await gate({ ...scenario, ports })).toBe("failed: new refused");
    expect(await gate({ ...scenario, ports, trusts: "old", isLost: true })).toBe(
      "passed: old not-tested, new not-tested",
    );
  });

  it("does not test an expired CA", async () => {
    const ports = await kubelet((user) => [user === null ? 401 : 200, ""]);
    const old = await makeAuthority("expired", "ECDSA-P256", expired);
    expect(await gate({ ...scenario, ports, old, trusts: "both" })).toBe(
      "passed: old not-tested, new accepted",
    );
  });

  it("does not mistake a closed port for a refusal", async () => {
    const [port = 0] = await freePorts(1);
    expect(await gate({ ...scenario, ports: { "kubelet-server": port } })).toBe(
      "failed: old unreachable, new unreachable",
    );
  });
});

describe("the gate on a kubeadm node", () => {
  it("tests each key at the processes that verify it, through the node's connection", async () => {
    const root = await controlPlane();
    // kubeadm sets this flag, and the lab's manifests omit it.
    for (const name of ["kube-controller-manager", "kube-scheduler"]) {
      const path = join(root, `etc/kubernetes/manifests/${name}.yaml`);
      writeFileSync(
        path,
        readFileSync(path, "utf8").replace(/^(.*--)(kubeconfig=.*)$/m, "$&\n$1authentication-$2"),
      );
    }
    const place = nodeAt(root);
    const { facts, live: inventory } = await gatherLive(place, choice, { at: today });
    const processes = new Map(inventory.processes.map(({ consumer }) => [consumer, { state: "running" }]));
    const dial: Dial = () => Promise.reject(new Error("no tunnel"));
    const store = place.openStore(inventory.node);
    const error: unknown = await awaitListeners({
      nodes: [{ place: { dial }, live: { facts: { inventory, processes }, port: { timer: fastTimer() } } }],
      facts,
      store,
      states: rotatedKeyNames.map((name) => ({
        key: { name, oldPem: pem(first), newPem: pem(second) },
        trustsNew: true,
      })),
      privateKey: (_: unknown, which: string) => (which === "new" ? second.key : null),
    } as unknown as GateRequest).catch((thrown: unknown) => thrown);
    store.close();
    if (!isAppError(error, "rotation-refused") || error.params.why !== "gate") throw error;
    const { probes } = error.params;
    expect(new Set(probes.map(({ reason }) => String(reason)))).toEqual(new Set(["no tunnel"]));
    expect(
      probes.map(({ key, consumer, endpoint }) => `${key} ${consumer} ${endpoint.split(":")[1]}`).sort(),
    ).toEqual([
      "ca kube-apiserver 6443",
      "ca kube-controller-manager 10257",
      "ca kube-scheduler 10259",
      "ca kubelet 10250",
      "etcd-ca etcd 2379",
      "etcd-ca etcd 2379",
      "etcd-ca etcd 2380",
      "front-proxy-ca kube-apiserver 6443",
      "front-proxy-ca kube-controller-manager 10257",
      "sa kube-apiserver 6443",
    ]);
  });
});
