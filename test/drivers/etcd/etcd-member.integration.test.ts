// The engine's etcd port against a real etcd: endpoint fallback, snapshots, and copies of a stopped member's data.
import { createHash } from "node:crypto";
import { once } from "node:events";
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { isAppError } from "../../../src/core/model/errors.ts";
import { isReason } from "../../../src/core/model/reason.ts";
import { openEtcdMember } from "../../../src/drivers/etcd/etcd-member.ts";
import type { EtcdTarget } from "../../../src/engine/ports/live.ts";
import type { LabPair } from "../../../src/lab/lab-issuer.ts";
import { neverMs, setDeadlines } from "../../support/deadlines.ts";
import {
  clientPair,
  etcdAuthority,
  etcdctl,
  type EtcdProcess,
  serverPair,
  startEtcd,
  type TlsPair,
  writeTls,
} from "../../support/etcd-server.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { freePorts } from "../../support/free-ports.ts";
import { day, expired, now, valid } from "../../support/machine-time.ts";
import { needs } from "../../support/prerequisites.ts";

const member = openEtcdMember("/");

const hashOf = (path: string): string => createHash("sha256").update(readFileSync(path)).digest("hex");
const modeOf = (path: string): string => (statSync(path).mode & 0o777).toString(8);

async function codeOf(promise: Promise<unknown>): Promise<unknown> {
  try {
    return { resolved: await promise };
  } catch (error) {
    return isAppError(error) ? error.code : error;
  }
}

describe("an etcd member whose server certificate has expired", needs("etcd", "etcdctl"), () => {
  const made = {} as { ca: LabPair; server: TlsPair; client: TlsPair; etcd: EtcdProcess };

  beforeAll(async () => {
    made.ca = await etcdAuthority({ notBefore: now - 9 * day, notAfter: now + 9 * day });
    made.server = await serverPair(made.ca, expired);
    made.client = await clientPair(made.ca, valid);
    made.etcd = await startEtcd({ tls: writeTls(made.ca, made.server), more: ["--enable-v2"] });
  });

  afterAll(() => made.etcd.remove());

  const at = (port: number) => ({ scheme: "https", host: "127.0.0.1", port, serverName: null }) as const;
  const target = (more: Partial<EtcdTarget> = {}): EtcdTarget => ({
    endpoints: [at(made.etcd.port)],
    identity: made.client,
    serverKeys: [made.server.spkiSha256],
    ...more,
  });

  it("is healthy for a client that pins its key", async () => {
    expect(await member.checkHealth(target())).toBeNull();
  });

  it("updates its peer URL, and reports an unknown member", async () => {
    const listed = await member.listPeers(target());
    const peer = { id: "peers" in listed ? listed.peers[0]!.id : "", peerUrls: ["https://127.0.0.2:2380"] };
    expect(await member.updatePeer(target(), peer)).toBeNull();
    expect(await member.listPeers(target())).toEqual({ peers: [peer] });
    expect(await member.updatePeer(target(), { ...peer, id: "1" })).toSatisfy(isReason);
  });

  it("is unhealthy for a client that pins another key, or whose certificate is missing or expired", async () => {
    expect(await member.checkHealth(target({ serverKeys: ["00".repeat(32)] }))).toMatchObject({
      state: "unknown",
    });
    expect(await member.checkHealth(target({ serverKeys: [] }))).toMatchObject({ state: "bad" });
    expect(await member.checkHealth(target({ identity: null }))).toMatchObject({ state: "unknown" });
    const old = await clientPair(made.ca, expired);
    expect(await member.checkHealth(target({ identity: old }))).toMatchObject({ state: "unknown" });
  });

  it("is queried at the next endpoint if one does not respond", async () => {
    const [nobody = 0] = await freePorts(1);
    expect(await member.checkHealth(target({ endpoints: [at(nobody), at(made.etcd.port)] }))).toBeNull();
    expect(
      await codeOf(member.snapshot(target({ endpoints: [at(nobody)] }), join(freshFolder(), "s.db"))),
    ).toBe("endpoint-unreachable");
    expect(await codeOf(member.snapshot(target({ endpoints: [] }), join(freshFolder(), "s.db")))).toBe(
      "endpoint-unreachable",
    );
  });

  it("skips an endpoint that accepts connections but never responds, and waits at most one timeout", async () => {
    const taken: Socket[] = [];
    const silent = createServer((socket) => void taken.push(socket));
    await new Promise<void>((resolve) => silent.listen(0, "127.0.0.1", resolve));
    const { port } = silent.address() as AddressInfo;
    try {
      setDeadlines({ etcdRequest: neverMs });
      expect(await member.checkHealth(target({ endpoints: [at(port), at(made.etcd.port)] }))).toBeNull();
      // Both silent endpoints are tried before the first one times out.
      const [stop, before] = [new AbortController(), taken.length];
      const mute = target({ endpoints: [at(port), at(port)] });
      const waiting = Promise.allSettled([member.checkHealth(mute, stop.signal)]);
      await expect.poll(() => taken.length).toBe(before + 2);
      stop.abort();
      await waiting;
      setDeadlines({ etcdRequest: 100 });
      expect(await member.checkHealth(mute)).toMatchObject({ state: "unknown" });
    } finally {
      for (const socket of taken) socket.destroy();
      silent.close();
    }
  });

  it("writes a snapshot that etcd accepts to a file with mode 0600, and can do so again", async () => {
    const file = join(freshFolder(), "etcd-snapshot.db");
    for (const _ of [1, 2]) {
      const saved = await member.snapshot(target(), file);
      expect(saved).toEqual({ bytes: statSync(file).size, sha256: hashOf(file), hasV2Data: false });
      expect(modeOf(file)).toBe("600");
      const status = JSON.parse(etcdctl("snapshot", "status", file, "-w", "json")) as Record<string, number>;
      expect(status["totalSize"]).toBeGreaterThan(1000);
    }
    expect(existsSync(`${file}.new`)).toBe(false);
  });

  it("keeps the first snapshot if a second one fails", async () => {
    const directory = freshFolder();
    const file = join(directory, "etcd-snapshot.db");
    const { sha256 } = await member.snapshot(target(), file);
    writeFileSync(`${file}.new`, "cut off");
    expect(await codeOf(member.snapshot(target({ identity: null }), file))).not.toHaveProperty("resolved");
    expect([readdirSync(directory), hashOf(file)]).toEqual([["etcd-snapshot.db"], sha256]);
  });

  it("reports an error if the target directory is missing", async () => {
    expect(await codeOf(member.snapshot(target(), join(freshFolder(), "no", "s.db")))).toBe(
      "store-write-failed",
    );
  });

  it("saves v2-only data in a file next to the snapshot", async () => {
    const directory = freshFolder();
    const config = '{"Network":"10.244.0.0/16"}';
    const [cert, key] = [made.client.certificatePem, made.client.keyPem].map((pem) => Buffer.from(pem));
    const path = "/v2/keys/coreos.com/network/config";
    const headers = { "content-type": "application/x-www-form-urlencoded" };
    const { port } = made.etcd;
    const response = request({ port, path, method: "PUT", headers, cert, key, rejectUnauthorized: false });
    response.end(String(new URLSearchParams({ value: config })));
    const [answer] = (await once(response, "response")) as [IncomingMessage];
    answer.resume();
    expect(answer.statusCode).toBe(201);
    const saved = await member.snapshot(target(), join(directory, "etcd-snapshot.db"));
    expect(saved).toMatchObject({ hasV2Data: false, v2File: "etcd-v2-keys.json" });
    const file = join(directory, "etcd-v2-keys.json");
    expect(modeOf(file)).toBe("600");
    expect(JSON.stringify(JSON.parse(readFileSync(file, "utf8")))).toContain(JSON.stringify(config));
  });

  it("is not contacted if the signal is aborted", async () => {
    const directory = freshFolder();
    const signal = AbortSignal.abort("SIGTERM");
    expect(await codeOf(member.snapshot(target(), join(directory, "s.db"), signal))).toBe("SIGTERM");
    expect(readdirSync(directory)).toEqual([]);
  });
});

describe("the data of a stopped member", needs("etcd", "etcdctl"), () => {
  const made = {} as { etcd: EtcdProcess };

  beforeAll(async () => {
    made.etcd = await startEtcd();
    etcdctl("--endpoints", `http://127.0.0.1:${made.etcd.port}`, "put", "color", "green");
    await made.etcd.stop();
  });

  afterAll(() => made.etcd.remove());

  it("is copied with file mode 0600 and directory mode 0700, and etcd starts from the copy", async () => {
    const directory = join(freshFolder(), "etcd-data");
    const saved = await member.coldCopy({ dataDirectory: made.etcd.dataDir }, directory);
    const db = join(directory, "member/snap/db");
    expect(hashOf(db)).toBe(hashOf(join(made.etcd.dataDir, "member/snap/db")));
    expect([modeOf(db), modeOf(join(directory, "member")), modeOf(directory)]).toEqual(["600", "700", "700"]);
    expect(saved.bytes).toBeGreaterThan(1000);
    const copy = await startEtcd({ more: [`--data-dir=${directory}`, "--force-new-cluster"] });
    try {
      const endpoint = `http://127.0.0.1:${copy.port}`;
      expect(etcdctl("--endpoints", endpoint, "get", "color", "--print-value-only").trim()).toBe("green");
    } finally {
      await copy.remove();
    }
  });

  it("replaces an older copy, under the node's root", async () => {
    const root = freshFolder();
    const directory = join(freshFolder(), "etcd-data");
    mkdirSync(join(directory, "left"), { recursive: true });
    mkdirSync(join(root, "var/lib"), { recursive: true });
    renameSync(made.etcd.dataDir, join(root, "var/lib/etcd"));
    try {
      const first = await openEtcdMember(root).coldCopy({ dataDirectory: "/var/lib/etcd" }, directory);
      const second = await openEtcdMember(root).coldCopy({ dataDirectory: "/var/lib/etcd" }, directory);
      expect(second).toEqual(first);
      expect(readdirSync(directory)).toEqual(["member"]);
      expect(existsSync(`${directory}.new`)).toBe(false);
    } finally {
      renameSync(join(root, "var/lib/etcd"), made.etcd.dataDir);
    }
  });

  it("is rejected if incomplete, and an older copy is kept", async () => {
    const data = freshFolder();
    const directory = join(freshFolder(), "etcd-data");
    await member.coldCopy({ dataDirectory: made.etcd.dataDir }, directory);
    mkdirSync(join(data, "member/snap"), { recursive: true });
    expect(await codeOf(member.coldCopy({ dataDirectory: data }, directory))).toBe("snapshot-failed");
    expect(existsSync(join(directory, "member/snap/db"))).toBe(true);
    rmSync(data, { recursive: true });
    expect(await codeOf(member.coldCopy({ dataDirectory: data }, directory))).not.toHaveProperty("resolved");
  });
});
