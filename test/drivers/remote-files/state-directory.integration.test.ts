// The state directory accessed through a shell: its contract in several shells, and its lock.
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { openRemoteStateDirectory } from "../../../src/drivers/ssh/files/state-directory.ts";
import { systemProcesses } from "../../../src/drivers/system/processes.ts";
import { checkLocksFree } from "../../../src/engine/lock/cluster-lock.ts";
import { acquireLock, type Lock, type LockPorts } from "../../../src/engine/lock/lock.ts";
import { renderError } from "../../../src/report/text/error-text.ts";
import { describeStateDirectory } from "../../contract/state-contract.ts";
import { bytesOf, failure } from "../../contract/store-contract.ts";
import {
  describeShells,
  openLocalShell,
  setsWholeSeconds,
  type ShellName,
} from "../../support/local-shell.ts";
import { needs } from "../../support/prerequisites.ts";

const shells: readonly ShellName[] = ["dash", "bash", "busybox", "uutils"];

describeShells(shells, "with %s", (shell) => {
  const host = openLocalShell({ shell });
  afterAll(() => host.close());
  const timeUnitMs = setsWholeSeconds(shell) ? 1000 : 0.5;
  describeStateDirectory(`remote, ${host.name}`, (path) => openRemoteStateDirectory({ host, path }), {
    rivals: 5,
    timeUnitMs,
  });
});

describe("a state directory accessed through a shell", () => {
  let directory: string;
  let path: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "perennial-state-"));
    path = join(directory, "lib/perennial");
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  it("is rejected under a directory that others can write to, and nothing is created", async () => {
    const host = openLocalShell();
    onTestFinished(() => host.close());
    mkdirSync(join(directory, "lib"));
    const state = openRemoteStateDirectory({ host, path });
    expect(await state.create("a", bytesOf("a"))).toBe(true);
    chmodSync(directory, 0o775);
    const reason = `owned by uid ${process.getuid?.()}, mode 0775`;
    const refused = { code: "state-unsafe", params: { path: directory, fault: "unsafe", reason } };
    expect(await failure(state.read("a"))).toEqual(refused);
    expect(await failure(state.append("b", bytesOf("b")))).toEqual(refused);
    chmodSync(directory, 0o755);
    expect(await state.list("")).toEqual(["a"]);
  });

  it("is reported with its node if it is unsafe on one of many nodes", async () => {
    const host = openLocalShell();
    onTestFinished(() => host.close());
    const locks = Array.from({ length: 20 }, (_, index) => {
      const [node, own] = [`worker-${index}`, join(directory, String(index))];
      mkdirSync(own);
      chmodSync(own, index === 17 ? 0o777 : 0o700);
      return { node, state: openRemoteStateDirectory({ host: { ...host, name: node }, path: own }) };
    });
    const error = await checkLocksFree({ processes: systemProcesses(), locks }).catch(
      (thrown: unknown) => thrown,
    );
    expect(error).toMatchObject({ code: "state-unsafe" });
    expect(renderError(error, "en").error).toMatch(/^worker-17: /);
    expect(renderError(error, "zh").error).toMatch(/^worker-17：/);
  });

  it("is reported as owned by root to a non-root user", needs("root"), async () => {
    mkdirSync(path, { recursive: true, mode: 0o700 });
    // The owner of the shell's /proc directory determines the current user.
    const whoever = "stat() { command stat \"$@\" | sed 's|^0:0\\(.* /proc/self/\\)$|1234:1234\\1|'; }";
    const other = openLocalShell({ tamper: (script, input) => [`${whoever}\n${script}`, input] });
    try {
      const params = { path, fault: "of-root", reason: "owned by uid 0" };
      const state = openRemoteStateDirectory({ host: other, path });
      expect(await failure(state.read("a"))).toEqual({ code: "state-unsafe", params });
    } finally {
      await other.close();
    }
  });

  it("is rejected with the system error code if it cannot be inspected", async () => {
    const words = "x: cannot stat: Permission denied";
    const blind = openLocalShell({
      tamper: (script, input) => [`stat() { echo '${words}'; return 1; }\n${script}`, input],
    });
    try {
      const params = { path, fault: "not-opened", reason: "EACCES" };
      const state = openRemoteStateDirectory({ host: blind, path });
      expect(await failure(state.read("a"))).toEqual({ code: "state-unsafe", params });
    } finally {
      await blind.close();
    }
  });

  it("reports a failed sync, and leaves no partial file", async () => {
    const output = ["dd() { echo 'x: fsync failed: Input/output error' >&2; return 1; }"];
    const failing = openLocalShell({ tamper: (script, input) => [`${output.join("")}\n${script}`, input] });
    try {
      const state = openRemoteStateDirectory({ host: failing, path });
      const params = { operation: "fsync", cause: "EIO" };
      const append = await failure(state.append("journal", bytesOf("1\n")));
      const create = await failure(state.create("plan", bytesOf("{}")));
      for (const error of [append, create])
        expect(error).toMatchObject({ code: "store-write-failed", params });
      expect(readdirSync(path)).toEqual(["journal"]);
    } finally {
      await failing.close();
    }
  });

  it("runs the calls of one batch in order, with one script", async () => {
    const host = openLocalShell();
    onTestFinished(() => host.close());
    const state = openRemoteStateDirectory({ host, path });
    const before = host.scripts.length;
    await Promise.all(["1\n", "22\n", "333\n"].map((line) => state.append("journal", bytesOf(line))));
    expect(host.scripts.length - before).toBe(1);
    expect(readFileSync(join(path, "journal"), "utf8")).toBe("1\n22\n333\n");
  });
});

describe("the lock on a state directory accessed through a shell", () => {
  const host = openLocalShell();
  afterAll(() => host.close());
  let directory: string;
  let path: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "perennial-lock-"));
    path = join(directory, "perennial");
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  function portsOf(pid: number, life: "alive" | "dead", at = path): LockPorts {
    const actor = { user: "root", sudoUser: null, sshConnection: null, host: "m1", bootId: "boot" };
    return {
      state: openRemoteStateDirectory({ host, path: at }),
      processes: {
        self: () => ({ ...actor, pid, processStart: "1" }),
        isAlive: () => life,
      },
      clock: { now: () => 1_795_366_561_947, elapsedMs: () => 0 },
      failpoints: { hit: () => undefined },
    };
  }

  it("is granted to one of two concurrent callers, and to the next after release", async () => {
    for (let round = 0; round < 5; round++) {
      const place = `${path}${round}`;
      const [one, two] = [portsOf(1, "alive", place), portsOf(2, "alive", place)];
      const ends = await Promise.allSettled([
        acquireLock(one, { what: "renew" }),
        acquireLock(two, { what: "renew" }),
      ]);
      const locks = ends.flatMap((end) => (end.status === "fulfilled" ? [end.value] : []));
      expect(locks).toHaveLength(1);
      const lost = ends.find((end) => end.status === "rejected");
      expect(lost?.reason).toMatchObject({ code: "locked", params: { host: "m1", what: "renew" } });
      const [lock] = locks as [Lock];
      await lock.fence();
      await lock.release();
      const next = await acquireLock(two, { what: "rollback" });
      expect(next.token).toBeGreaterThan(lock.token);
      expect((await failure(lock.fence())).code).toBe("lock-lost");
      await next.release();
    }
  });

  it("is taken over from a dead holder, whose fence then fails", async () => {
    const old = await acquireLock(portsOf(1, "alive"), { what: "renew" });
    const thief = await acquireLock(portsOf(2, "dead"), { what: "resume" });
    expect(await failure(old.fence())).toMatchObject({
      code: "lock-lost",
      params: { path: `${path}/lock`, token: 1, found: 2 },
    });
    await thief.fence();
    expect(readdirSync(join(path, "lock"))).toEqual(["00000001", "00000002"]);
  });
});
