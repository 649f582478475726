// Snapshots of a real etcd member with a large database: saved on its node while it is written to, or streamed.
import { randomBytes } from "node:crypto";
import { cpSync, readdirSync, readFileSync, statSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { join } from "node:path";
import { Duplex } from "node:stream";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import type { Activity } from "../../../src/core/model/activity.ts";
import { sha256Hex } from "../../../src/core/pki/fingerprints.ts";
import { openEtcdMember } from "../../../src/drivers/etcd/etcd-member.ts";
import { createNodeSnapshotter } from "../../../src/drivers/etcd/node-snapshot.ts";
import { type GrpcConnection, openGrpc } from "../../../src/drivers/network/grpc.ts";
import { decodeMessage, encodeMessage } from "../../../src/drivers/network/protobuf.ts";
import { subscribeToActivities } from "../../../src/drivers/system/activities.ts";
import type { Host } from "../../../src/drivers/system/host.ts";
import type { EtcdTarget, NodeSnapshotRequest } from "../../../src/engine/ports/live.ts";
import { etcdctl, type EtcdProcess, startEtcd } from "../../support/etcd-server.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { describeShells, openLocalShell, type ShellName } from "../../support/local-shell.ts";
import { needs } from "../../support/prerequisites.ts";

describe("a member with a large database", needs("etcd", "etcdctl"), () => {
  let etcd: EtcdProcess;
  let grpc: GrpcConnection;
  let target: EtcdTarget;
  beforeAll(async () => {
    etcd = await startEtcd();
    const address = { host: "127.0.0.1", port: etcd.port };
    grpc = openGrpc({ kind: "plain", ...address }, { deadlineMs: 300_000 });
    target = {
      endpoints: [{ scheme: "http", ...address, serverName: null }],
      identity: null,
      serverKeys: [],
    };
    await rewrite();
  });
  afterAll(async () => {
    grpc.close();
    await etcd.remove();
  });

  /** Replaces all values, and frees the pages of the old ones for reuse. */
  async function rewrite(): Promise<void> {
    let revision = 0n;
    for (let key = 0; key < 9; key++) {
      const put = encodeMessage([
        [1, "bytes", `key-${key}`],
        [2, "bytes", randomBytes(2 ** 20)],
      ]);
      revision = decodeMessage(decodeMessage(await grpc.unary("/etcdserverpb.KV/Put", put)).bytes(1)).uint(3);
    }
    await grpc.unary(
      "/etcdserverpb.KV/Compact",
      encodeMessage([
        [1, "varint", revision],
        [2, "varint", true],
      ]),
    );
  }

  interface Scene extends Partial<NodeSnapshotRequest> {
    readonly shell?: ShellName;
    /** Runs after the snapshot has started, and before the node reads the database. */
    readonly beforeCopy?: (connection: Socket) => unknown;
    /** Shell code that precedes each script. */
    readonly prelude?: string;
  }

  function save({ shell = "dash", beforeCopy, prelude = "", ...request }: Scene = {}) {
    const local = openLocalShell({ shell });
    onTestFinished(() => local.close());
    const sockets: Socket[] = [];
    const sh: Host["sh"] = async (script, options) => {
      if (script.endsWith("\nsave")) await beforeCopy?.(sockets[0]!);
      return local.sh(`${prelude}\n${script}`, options);
    };
    const stateDirectory = freshFolder();
    const member = openEtcdMember("/", {
      dial: async () => sockets[sockets.push(connect(etcd.port, "127.0.0.1")) - 1]!,
      saveOnNode: createNodeSnapshotter({ host: { ...local, sh }, stateDirectory }),
    });
    const file = join(freshFolder(), "runs/r1/s.db");
    const saving = member.snapshotOnNode!(target, {
      dataDirectory: etcd.dataDir,
      file,
      hasRoom: async () => true,
      ...request,
    });
    return {
      saving,
      directory: join(stateDirectory, "runs/r1"),
      sockets,
    };
  }

  /** Checks the database's pages, and returns its revision and the hash of its content. */
  function readContent(file: string): unknown {
    return { ...(JSON.parse(etcdctl("snapshot", "status", file, "-w", "json")) as object), totalSize: 0 };
  }

  describeShells(["dash", "bash", "busybox", "uutils"], "with %s", (shell) => {
    it("is saved on its node as of the start, although every value is replaced meanwhile", async () => {
      const streamed = join(freshFolder(), "s.db");
      await openEtcdMember("/").snapshot(target, streamed);
      const { saving, directory, sockets } = save({ shell, beforeCopy: () => rewrite().then(rewrite) });
      const saved = await saving;
      const file = join(directory, "s.db");
      expect(saved).toEqual({
        bytes: statSync(file).size,
        sha256: sha256Hex(readFileSync(file)),
        hasV2Data: false,
      });
      expect([readdirSync(directory), statSync(file).mode & 0o777]).toEqual([["s.db"], 0o600]);
      expect(sockets[0]?.bytesRead).toBeGreaterThan(8192);
      expect(sockets[0]?.bytesRead).toBeLessThan(2 ** 19);
      expect(readContent(file)).toEqual(readContent(streamed));
      // A restore verifies the trailing hash.
      etcdctl("snapshot", "restore", file, "--data-dir", join(freshFolder(), "restored"));
    });
  });

  const failures: Readonly<Record<string, () => Promise<Scene>>> = {
    "the connection that holds the transaction is lost": async () => ({
      beforeCopy: (connection) => connection.destroy(),
    }),
    "the copy reads back differently": async () => ({
      prelude: 'tee() { command tee "$@"; [ "$1" = -a ] || echo damage 1<>"$1"; }',
    }),
    "the copy cannot be synced": async () => ({ prelude: 'sync() { [ -d "$1" ]; }' }),
    "the directory is not the one that etcd uses": async () => {
      const dataDirectory = freshFolder();
      cpSync(join(etcd.dataDir, "member/snap"), join(dataDirectory, "member/snap"), { recursive: true });
      await rewrite();
      return { dataDirectory };
    },
  };
  it.each(Object.entries(failures))("leaves no snapshot if %s", async (_, prepare) => {
    const { saving, directory } = save(await prepare());
    await expect(saving).rejects.toMatchObject({ code: "snapshot-failed" });
    expect(readdirSync(directory)).toEqual([]);
  });

  it("is not saved on a node that lacks the space or the database", async () => {
    expect(await save({ hasRoom: async () => false }).saving).toBeNull();
    expect(await save({ dataDirectory: freshFolder() }).saving).toBeNull();
  });

  it("streams twice SSH's window without waiting for a round trip, and reports its progress", async () => {
    const socket = connect(etcd.port, "127.0.0.1");
    // From the first data until 4 MiB have arrived, nothing that the client sends reaches etcd.
    const held: Buffer[] = [];
    const flush = (): void => {
      if (socket.bytesRead < 8192 || socket.bytesRead >= 4 * 2 ** 20)
        for (const chunk of held.splice(0)) socket.write(chunk);
    };
    const link = new Duplex({
      read: () => {},
      write(chunk: Buffer, _, done) {
        held.push(chunk);
        flush();
        done();
      },
    });
    socket.on("data", (chunk) => {
      link.push(chunk);
      flush();
    });
    const links = [link];
    const activities: Activity[] = [];
    const unsubscribe = subscribeToActivities(({ activity }) => activities.push(activity));
    try {
      const member = openEtcdMember("/", {
        dial: async () => links.pop() ?? connect(etcd.port, "127.0.0.1"),
      });
      const { bytes } = await member.snapshot(target, join(freshFolder(), "s.db"));
      expect(activities.find(({ kind }) => kind === "etcd-data")?.getProgress?.()).toEqual({
        done: bytes,
        total: bytes,
      });
    } finally {
      unsubscribe();
      socket.destroy();
    }
  });
});
