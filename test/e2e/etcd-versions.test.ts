// The etcd client against three-member clusters of real etcd releases, with and without `auth enable`. Needs no Kubernetes.
import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { fetchCondaPackage } from "../../scripts/conda.mjs";
import { findProgram } from "../../scripts/programs.mjs";
import { systemPorts } from "../../src/app/target/engine-ports.ts";
import type { MemberStatus } from "../../src/core/model/cluster/quorum.ts";
import { isEtcdDenial } from "../../src/core/model/etcd-denial.ts";
import type { EtcdAccess } from "../../src/core/model/plan/live-step.ts";
import { isReason } from "../../src/core/model/reason.ts";
import { etcdAccess } from "../../src/core/plan/common/etcd-access.ts";
import * as shell from "../../src/core/shell/shell.gen.ts";
import { openEtcdMember } from "../../src/drivers/etcd/etcd-member.ts";
import type { EtcdTarget } from "../../src/engine/ports/live.ts";
import { withEtcdTarget } from "../../src/engine/steps/processes/etcd-target.ts";
import { choice, controlPlane, nodeAt, pki } from "../support/control-plane.ts";
import { errorOf } from "../support/errors.ts";
import { type EtcdProcess, startEtcd } from "../support/etcd-server.ts";
import { freshFolder } from "../support/fixtures.ts";
import { freePorts } from "../support/free-ports.ts";
import { gatherLive } from "../support/snapshots.ts";
import { byDefault } from "./tags.ts";

/** conda-forge has no 3.5, so it comes from Debian 13, through the cache of the cluster harness. */
function fetchFromDebian(): string {
  const script =
    '. "$HERE/lib/common.sh"; . "$HERE/lib/programs.sh"; cached trixie-etcd unpack_debian trixie etcd-server etcd-client';
  const env = { ...process.env, HERE: join(import.meta.dirname, "cluster") };
  return join(execFileSync("bash", ["-c", script], { env, encoding: "utf8" }).trim(), "usr/bin");
}

const releases = [
  { version: "3.1", fetch: () => fetchCondaPackage({ name: "etcd", version: "3.1.16" }) },
  { version: "3.4", fetch: () => fetchCondaPackage({ name: "etcd", version: "3.4.16" }) },
  { version: "3.5", fetch: fetchFromDebian },
] as const;

const client = openEtcdMember("/");

describe.each(releases)("etcd $version", byDefault, ({ version, fetch }) => {
  const made = {} as { bin: string; root: string; access: EtcdAccess; members: readonly EtcdProcess[] };
  const tlsFiles = () => ({
    ca: pki(made.root, "etcd/ca.crt"),
    certificate: pki(made.root, "etcd/server.crt"),
    key: pki(made.root, "etcd/server.key"),
  });

  function etcdctl(port: number, ...args: readonly string[]): string {
    const identity = (extension: string): string => pki(made.root, `etcd/healthcheck-client.${extension}`);
    const tls = ["--cacert", tlsFiles().ca, "--cert", identity("crt"), "--key", identity("key")];
    return execFileSync(
      join(made.bin, "etcdctl"),
      [`--endpoints=https://127.0.0.1:${port}`, ...tls, ...args],
      {
        env: { ETCDCTL_API: "3" },
        encoding: "utf8",
        stdio: ["ignore", "pipe", "pipe"],
      },
    );
  }

  /** Connects as a run does: with a certificate signed for the occasion, or with the stored one if the CA is external. */
  async function query<T>(
    index: number,
    action: (target: EtcdTarget) => Promise<T>,
    isCaExternal = false,
  ): Promise<T> {
    const endpoint = { scheme: "https", host: "127.0.0.1", port: portOf(index), serverName: null } as const;
    const access = { ...made.access, endpoints: [endpoint], ...(isCaExternal && { authorityKey: null }) };
    const store = nodeAt(made.root).openStore("m1");
    try {
      return await withEtcdTarget({ ...systemPorts(), store }, access, action);
    } finally {
      store.close();
    }
  }

  const portOf = (index: number): number => made.members[index]?.port ?? 0;

  async function readStatus(index: number, isCaExternal = false): Promise<MemberStatus> {
    const answer = await query(index, (target) => client.readStatus(target), isCaExternal);
    if ("unreachable" in answer) throw new Error(String(answer.unreachable.reason));
    return answer;
  }

  async function findLeader(): Promise<{ readonly leader: number; readonly followerId: string }> {
    const all = await Promise.all([0, 1, 2].map((index) => readStatus(index)));
    const leader = all.findIndex(({ memberId, leaderId }) => memberId === leaderId);
    return { leader, followerId: all[(leader + 1) % 3]?.memberId ?? "" };
  }

  async function expectHealthyMembers(isCaExternal = false): Promise<void> {
    for (const index of [0, 1, 2]) {
      const status = await readStatus(index, isCaExternal);
      expect(status).toMatchObject({ readFailure: null, alarms: [], errors: [] });
      expect(status.version.slice(0, 3)).toBe(version);
      expect(status.appliedIndex === null).toBe(version === "3.1");
      expect(status.members.map(({ name }) => name).toSorted()).toEqual(["m0", "m1", "m2"]);
      expect(status.members.find(({ id }) => id === status.memberId)?.name).toBe(`m${index}`);
      expect(status.members.map(({ id }) => id)).toContain(status.leaderId);
      expect(await query(index, (target) => client.checkHealth(target), isCaExternal)).toBeNull();
    }
  }

  /** The release's own etcdctl verifies the checksum when it restores. */
  async function expectRestorableSnapshot(): Promise<void> {
    const directory = freshFolder();
    const file = join(directory, "snapshot.db");
    const saved = await query(0, (target) => client.snapshot(target, file));
    expect(saved.hasV2Data).toBe(false);
    etcdctl(portOf(0), "snapshot", "restore", file, "--data-dir", join(directory, "restored"));
    expect(readFileSync(join(directory, "restored/member/snap/db")).includes("stored-before")).toBe(true);
  }

  async function expectLeaderTransfer(): Promise<void> {
    const { leader, followerId } = await findLeader();
    const moved = query(leader, (target) => client.moveLeader(target, followerId));
    if (version === "3.1") {
      expect((await errorOf(moved)).code).toBe("etcd-not-supported");
      return;
    }
    await moved;
    await expect.poll(async () => (await readStatus(leader)).leaderId).toBe(followerId);
  }

  /** Runs the health check of `plan --script`. `programs` is a directory with etcdctl or crictl. */
  function isHealthyForScript(port: number, programs: string): boolean {
    const pair = ["crt", "key"].map((extension) => pki(made.root, `etcd/healthcheck-client.${extension}`));
    const functions = [
      shell.containers,
      shell.nodeRuntime,
      shell.scriptProcesses,
      shell.scriptServed,
      shell.scriptSnapshot,
    ];
    // The PATH must not lead to this machine's etcdctl or container runtime.
    const tools = freshFolder();
    for (const name of ["openssl", "sed", "grep", "sleep", "cat"])
      symlinkSync(findProgram(name)!, join(tools, name));
    const env = {
      PATH: `${programs}:${tools}`,
      W: freshFolder(),
      CONTAINER_RUNTIME_ENDPOINT: "unix:///nowhere",
    };
    const script = [...functions, 'etcd_reads "$@"'].join("\n");
    return (
      spawnSync("/bin/sh", ["-c", script, "sh", "127.0.0.1", `${port}`, ...pair], { env, stdio: "ignore" })
        .status === 0
    );
  }

  beforeAll(async () => {
    made.bin = fetch();
    made.root = await controlPlane();
    const { facts, live } = await gatherLive(nodeAt(made.root), choice, {
      at: Date.now(),
    });
    made.access = etcdAccess(facts, { inventory: live, processes: new Map(), served: new Map() })!;
    const ports = await freePorts(6);
    const cluster = [0, 1, 2].map((index) => `m${index}=http://127.0.0.1:${ports[index + 3]}`).join(",");
    made.members = await Promise.all(
      [0, 1, 2].map((index) =>
        startEtcd({
          program: join(made.bin, "etcd"),
          name: `m${index}`,
          tls: tlsFiles(),
          ports: [ports[index]!, ports[index + 3]!],
          more: [`--initial-cluster=${cluster}`],
        }),
      ),
    );
    etcdctl(portOf(0), "put", "key", "stored-before");
  });
  afterAll(() => Promise.all(made.members.map((member) => member.remove())));

  it("reports status, members and health", async () => {
    await expectHealthyMembers();
    const ids = (await readStatus(0)).members.map(({ id }) => BigInt(id).toString(16));
    expect(
      etcdctl(portOf(0), "member", "list")
        .match(/^[\da-f]+/gm)
        ?.toSorted(),
    ).toEqual(ids.toSorted());
  });

  it("takes a snapshot that etcdctl restores", expectRestorableSnapshot);

  it("transfers leadership, or reports that it cannot", expectLeaderTransfer);

  it("is healthy for the script", () => {
    expect(isHealthyForScript(portOf(0), freshFolder())).toBe(true);
  });

  if (version === "3.5")
    it("is checked by the script over gRPC when --listen-client-http-urls moves /health", async () => {
      const [httpPort = 0] = await freePorts(1);
      const more = [`--listen-client-http-urls=https://127.0.0.1:${httpPort}`];
      const member = await startEtcd({ program: join(made.bin, "etcd"), tls: tlsFiles(), more });
      onTestFinished(() => member.remove());
      const runtime = freshFolder();
      const crictl = `#!/bin/sh\ncase $1 in ps) echo etcd-1 ;; exec) shift 2; PATH=${made.bin} exec "$@" ;; esac\n`;
      writeFileSync(join(runtime, "crictl"), crictl, { mode: 0o755 });
      const check = () => [made.bin, runtime].map((programs) => isHealthyForScript(member.port, programs));
      expect(check()).toEqual([true, true]);
      // A second voter that never starts takes the quorum away.
      etcdctl(
        member.port,
        "member",
        "add",
        "absent",
        `--peer-urls=http://127.0.0.1:${(await freePorts(1))[0]}`,
      );
      expect(check()).toEqual([false, false]);
    });

  describe("with auth enabled", () => {
    beforeAll(() => {
      etcdctl(portOf(0), "user", "add", "root:password");
      etcdctl(portOf(0), "role", "add", "root");
      etcdctl(portOf(0), "user", "grant-role", "root", "root");
      etcdctl(portOf(0), "auth", "enable");
    });

    it("reports status, members and health", () => expectHealthyMembers());

    if (version === "3.1")
      it("denies every certificate a snapshot, because 3.1 knows users only by password", async () => {
        expect(isEtcdDenial(await errorOf(expectRestorableSnapshot()))).toBe(true);
      });
    else it("takes a snapshot that etcdctl restores", expectRestorableSnapshot);

    it("transfers leadership, or reports that it cannot", expectLeaderTransfer);

    it("reports health with a stored certificate that is not root's", () => expectHealthyMembers(true));

    it("denies that certificate a snapshot", async () => {
      const file = join(freshFolder(), "snapshot.db");
      expect(isEtcdDenial(await errorOf(query(0, (target) => client.snapshot(target, file), true)))).toBe(
        true,
      );
    });

    it("is unhealthy without a quorum, and still reports its members", async () => {
      await Promise.all(made.members.slice(1).map((member) => member.stop()));
      const [problem, status] = await Promise.all([
        query(0, (target) => client.checkHealth(target)),
        readStatus(0),
      ]);
      expect(problem?.reason).toSatisfy(isReason);
      expect(status.readFailure?.reason).toSatisfy(isReason);
      expect(status.alarms).toBeNull();
      expect(status.members).toHaveLength(3);
      expect(isHealthyForScript(portOf(0), made.bin)).toBe(false);
    });
  });
});
