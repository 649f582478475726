// Consumers outside pods: systemd units with a fake systemctl, real plain processes, and user commands.
import { spawn } from "node:child_process";
import { once } from "node:events";
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  openSync,
  writeFileSync,
  closeSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeEach, describe, expect, it } from "vitest";
import type { ProcessCommands } from "../../../src/core/model/cluster/live.ts";
import { type CommandResult, runShellLine } from "../../../src/drivers/runtime/commands.ts";
import type { ConsumerDriver } from "../../../src/drivers/runtime/consumer-driver.ts";
import {
  type IdentifyingFlag,
  createPlainProcessDriver,
} from "../../../src/drivers/runtime/plain-process.ts";
import { parseUnit, createSystemdDriver } from "../../../src/drivers/runtime/systemd-unit.ts";
import { createUserCommandDriver } from "../../../src/drivers/runtime/user-commands.ts";
import { openLocalHost } from "../../../src/drivers/ssh/local-host.ts";
import { needs, programPath } from "../../support/prerequisites.ts";
import { readProcFile } from "../../support/proc-file.ts";
import { buildImage } from "./support/image.ts";

function end(pid: number): void {
  try {
    process.kill(pid, "SIGKILL");
  } catch {
    // already exited
  }
}

/** Some containers do not reap orphans, so treat a zombie as exited. */
function isRunning(pid: string): boolean {
  return /\) [^ZX]/.test(readProcFile(pid, "stat"));
}

const host = openLocalHost({ name: "m1" });
afterAll(() => host.close());

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "perennial-supervised-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

describe("a systemd unit", () => {
  const show = (state: string, pid: number): string =>
    `MainPID=${pid}\nExecMainStartTimestampMonotonic=5000000\nLoadState=loaded\nActiveState=${state}\n`;

  function unit(answers: (args: string, calls: readonly string[]) => CommandResult) {
    const calls: string[] = [];
    const driver = createSystemdDriver({
      consumer: "kubelet",
      unit: "kubelet.service",
      program: "/usr/bin/systemctl",
      bootAt: 1000,
      run: (_, args) => {
        const result = answers(args.join(" "), calls);
        calls.push(args.join(" "));
        return Promise.resolve(result);
      },
    });
    return { calls, driver };
  }
  const ok = (stdout = ""): CommandResult => ({ code: 0, stdout, stderr: "" });

  it("is identified by PID and start time, stopped, and restarted with its failed state reset", async () => {
    const { calls, driver } = unit((args, before) =>
      ok(
        args.startsWith("show")
          ? before.includes("stop kubelet.service")
            ? show("inactive", 0)
            : show("active", 42)
          : "",
      ),
    );
    expect(await driver.observe()).toEqual({
      through: "systemd kubelet.service",
      instances: [{ id: "42@5000000", state: "running", startedAt: 6000, image: null, pid: 42 }],
    });
    expect(await driver.stop({ graceSeconds: 5 })).toEqual(["42@5000000"]);
    await driver.revive({ timeoutSeconds: 5 });
    expect(calls.filter((call) => !call.startsWith("show"))).toEqual([
      "stop kubelet.service",
      "reset-failed kubelet.service",
      "restart kubelet.service",
    ]);
    await expect(driver.stop({ graceSeconds: 5 })).rejects.toMatchObject({ code: "process-not-found" });
  });

  it("is not reported as down if systemd cannot be queried", async () => {
    const { driver } = unit(() => ({ code: 1, stdout: "", stderr: "Failed to connect to bus\n" }));
    await expect(driver.observe()).rejects.toMatchObject({ code: "process-unknowable" });
    await expect(driver.revive({ timeoutSeconds: 5 })).rejects.toMatchObject({
      code: "process-not-revived",
      params: { consumer: "kubelet", through: "systemd kubelet.service", reason: "Failed to connect to bus" },
    });
  });

  it("is reported as not startable before it is stopped if it is masked", async () => {
    const masked = "LoadState=masked\nActiveState=active\nMainPID=42\n";
    expect(await unit(() => ok(masked)).driver.startability()).toEqual({
      state: "cannot",
      why: "unit-masked",
    });
    expect(await unit(() => ok(show("failed", 0))).driver.startability()).toEqual({ state: "can" });
  });

  it("may be missing, or have fewer properties on old systemd", () => {
    expect(parseUnit("LoadState=not-found\n").isLoaded).toBe(false);
    expect(parseUnit("MainPID=3\nLoadState=loaded\nActiveState=active\n")).toEqual({
      isLoaded: true,
      isMasked: false,
      activeState: "active",
      mainPid: 3,
      startedMicroseconds: 0,
    });
  });
});

describe("a plain process", () => {
  /** The process is found by name only, so the name must be unique. */
  const name = `perennial-t${process.pid}`;
  const pids: number[] = [];
  afterEach(async () => {
    const ours = async () => (await driver().observe()).instances.flatMap(({ pid }) => pid ?? []);
    // The next test finds its process by the same name.
    await expect
      .poll(async () => {
        for (const pid of new Set([...pids, ...(await ours())])) end(pid);
        return ours();
      })
      .toEqual([]);
    pids.length = 0;
  });

  function driver(flags: readonly IdentifyingFlag[] = []): ConsumerDriver {
    return createPlainProcessDriver({
      consumer: "kubelet",
      host,
      name,
      flags,
      proc: "/proc",
      workDirectory: join(directory, "work"),
      pollMs: 10,
    });
  }

  /** Starts a shell under that name, with its own arguments, environment, working directory and log. */
  async function launch(line: string): Promise<number> {
    const program = join(directory, name);
    if (!existsSync(program)) copyFileSync("/bin/sh", program);
    mkdirSync(join(directory, "cwd"), { recursive: true });
    const log = openSync(join(directory, "log"), "a");
    const child = spawn(program, ["-c", line, "a b", "--flag=$x"], {
      cwd: join(directory, "cwd"),
      env: { PATH: "/usr/bin:/bin", ONLY: "this one" },
      stdio: ["ignore", log, log],
      detached: true,
    });
    closeSync(log);
    await once(child, "spawn");
    pids.push(child.pid ?? 0);
    return child.pid ?? 0;
  }
  const lines = (): readonly string[] => readFileSync(join(directory, "log"), "utf8").trim().split("\n");
  const line = 'trap "exit 0" TERM; echo "$PWD|$0|$1|$ONLY"; while :; do sleep 0.05; done';

  it("can be restarted as last seen if it died much later, and reports how", async () => {
    const pid = await launch(line);
    await expect.poll(() => lines()[0]).not.toBe("");
    expect(await driver().startability()).toEqual({ state: "can" });
    await driver().revive({ timeoutSeconds: 30 });
    const [second] = (await driver().observe()).instances;
    process.kill(second?.pid ?? 0, "SIGKILL");
    await expect.poll(async () => (await driver().observe()).instances).toEqual([]);
    const record = join(directory, "work", "launch-kubelet.sh");
    expect(await driver().startability()).toEqual({
      state: "recorded",
      command: `${join(directory, name)} -c ${line} a b --flag=$x`,
      recordedAt: Math.floor(statSync(record).mtimeMs / 1000) * 1000,
    });
    await driver().revive({ timeoutSeconds: 30 });
    const { instances } = await driver().observe();
    pids.push(instances[0]?.pid ?? 0);
    expect(instances.map(({ state }) => state)).toEqual(["running"]);
    expect(instances[0]?.pid).not.toBe(pid);
    rmSync(join(directory, name));
    process.kill(instances[0]?.pid ?? 0, "SIGKILL");
    await expect.poll(async () => (await driver().observe()).instances).toEqual([]);
    expect(await driver().startability()).toEqual({ state: "cannot", why: "not-known" });
  });

  it("is started from a record written by version 0.1.0", async () => {
    const program = join(directory, name);
    copyFileSync("/bin/sh", program);
    mkdirSync(join(directory, "work"));
    const record = {
      executable: program,
      argv: [name, "-c", line, "a 'b", "--flag=$x"],
      cwd: directory,
      environment: { PATH: "/usr/bin:/bin", ONLY: "it's\nthis one" },
      uid: process.getuid?.() ?? 0,
      gid: process.getgid?.() ?? 0,
      stdout: join(directory, "log"),
      stderr: null,
    };
    writeFileSync(join(directory, "log"), "");
    writeFileSync(join(directory, "work", "launch-kubelet.json"), JSON.stringify(record), { mode: 0o600 });
    expect(await driver().startability()).toMatchObject({
      state: "recorded",
      command: `${name} -c ${line} a 'b --flag=$x`,
    });
    await driver().revive({ timeoutSeconds: 30 });
    await expect.poll(() => lines().length).toBe(2);
    expect(lines().join("\n")).toBe(`${directory}|a 'b|--flag=$x|it's\nthis one`);
  });

  it("is ignored if it belongs to another control plane with other files or another root", async () => {
    await launch(line);
    await expect.poll(() => lines()[0]).not.toBe("");
    const probe = async (flags: readonly IdentifyingFlag[]): Promise<number> =>
      (await driver(flags).observe()).instances.length;
    // Its arguments contain `--flag=$x`, which is not a path and cannot identify it.
    expect(await probe([{ name: "flag", path: "/etc/ours" }])).toBe(1);
    const other = await launch(`${line}; : --config=/other/config.yaml`);
    expect((await driver().observe()).instances.map(({ pid }) => pid)).toContain(other);
    const program = join(directory, name);
    const args = [
      "-c",
      line,
      "c",
      "--config",
      "/other/config.yaml",
      `--kubeconfig=${directory}/kubelet.conf`,
    ];
    const third = spawn(program, args, { stdio: "ignore", detached: true });
    await once(third, "spawn");
    pids.push(third.pid ?? 0);
    const seen = async (flags: readonly IdentifyingFlag[]): Promise<boolean> =>
      (await driver(flags).observe()).instances.some(({ pid }) => pid === third.pid);
    await expect.poll(() => seen([])).toBe(true);
    expect(await seen([{ name: "config", path: "/ours/config.yaml" }])).toBe(false);
    expect(await seen([{ name: "config", path: "/other/config.yaml" }])).toBe(true);
    // One matching file is enough.
    const flags = [
      { name: "config", path: "/ours/config.yaml" },
      { name: "kubeconfig", path: join(directory, "kubelet.conf") },
    ];
    expect(await seen(flags)).toBe(true);
    // Once a process matches, those that reference no file are ignored.
    expect((await driver(flags).observe()).instances.map(({ pid }) => pid)).toEqual([third.pid]);
    expect(await driver().startability()).toEqual({ state: "cannot", why: "ambiguous" });
  });

  it("belongs to another node if it has a different root directory", needs("root", "busybox"), async () => {
    buildImage(directory, programPath("busybox"));
    const args = [join(directory, "tree"), "/bin/busybox", "sleep", "60"];
    const child = spawn("chroot", args, { stdio: "ignore", detached: true });
    await once(child, "spawn");
    pids.push(child.pid ?? 0);
    await expect
      .poll(() => readFileSync(`/proc/${child.pid}/cmdline`, "utf8"))
      .toBe("/bin/busybox\0sleep\x0060\0");
    const isSeen = async (proc: string): Promise<boolean> => {
      const workDirectory = join(directory, "work");
      const ofBusybox = {
        host,
        consumer: "busybox",
        name: "busybox",
        flags: [],
        proc,
        workDirectory,
        pollMs: 10,
      };
      return (await createPlainProcessDriver(ofBusybox).observe()).instances.some(
        ({ pid }) => pid === child.pid,
      );
    };
    // The /proc under another root lists only that node's processes.
    expect([await isSeen("/proc/."), await isSeen("/proc")]).toEqual([true, false]);
  });
});

describe("user commands", () => {
  const none: ConsumerDriver = {
    observe: () => Promise.resolve({ through: "docker", instances: [] }),
    stop: () => Promise.reject(new TypeError("not asked")),
    revive: () => Promise.reject(new TypeError("not asked")),
    startability: () => Promise.resolve({ state: "cannot", why: "not-known" }),
  };

  function own(consumer: string, commands: ProcessCommands, usual = none): ConsumerDriver {
    const workDirectory = join(directory, "work");
    const open = (): Promise<ConsumerDriver> => Promise.resolve(usual);
    return createUserCommandDriver({
      consumer,
      commands,
      openDefaultDriver: open,
      procLocation: { host, proc: "/proc" },
      workDirectory,
      pollMs: 10,
    });
  }

  it("start, inspect and stop a custom background process, with a new identity after each start", async () => {
    const pid = join(directory, "pid");
    // A zombie counts as exited, because reaping may be slow.
    const alive = `grep -q '^State:.[^ZX]' "/proc/$(cat '${pid}' 2>/dev/null)/status" 2>/dev/null`;
    const commands = {
      start: `echo starting; sleep 300 & echo $! > '${pid}'`,
      status: `if ${alive}; then cat '${pid}'; else exit 3; fi`,
      stop: `kill "$(cat '${pid}')"; while ${alive}; do sleep 0.05; done`,
    };
    const driver = own("kubelet", commands);
    expect(await driver.observe()).toEqual({ through: "command", instances: [] });
    expect(await driver.startability()).toEqual({ state: "can" });
    const lives = [];
    for (const round of [1, 2]) {
      await driver.revive({ timeoutSeconds: 20 });
      const [instance, ...others] = (await driver.observe()).instances;
      expect([others, instance?.pid], `life ${round}`).toEqual([[], Number(readFileSync(pid, "utf8"))]);
      expect(Math.abs((instance?.startedAt ?? 0) - Date.now())).toBeLessThan(30_000);
      lives.push(instance?.id);
    }
    expect(lives[0]).toMatch(/^\d+@\d+$/);
    expect(lives[1]).not.toBe(lives[0]);
    expect(isRunning(lives[0]?.split("@")[0] ?? "")).toBe(false);
    expect(await driver.stop({ graceSeconds: 5 })).toEqual([lives[1]]);
    expect(isRunning(lives[1]?.split("@")[0] ?? "")).toBe(false);
    expect(await driver.observe()).toEqual({ through: "command", instances: [] });
    const log = join(directory, "work", "kubelet-start.log");
    expect([readFileSync(log, "utf8"), statSync(log).mode & 0o777]).toEqual(["starting\n", 0o600]);
  });

  it("distinguish running, not running and unknown", async () => {
    const probe = (status: string) => own("etcd", { status }).observe();
    expect((await probe("echo; echo life-7; echo more")).instances.map(({ id, pid }) => [id, pid])).toEqual([
      ["life-7", null],
    ]);
    for (const down of ["exit 3", "true", "echo 0"]) expect((await probe(down)).instances, down).toEqual([]);
    for (const [line, reason] of [
      ["echo no access >&2; exit 1", "no access"],
      ["echo 12; exit 4", "exit code 4"],
    ] as const)
      await expect(probe(line), line).rejects.toMatchObject({
        code: "process-unknowable",
        params: { consumer: "etcd", tried: [`etcd.status: ${reason}`] },
      });
  });

  it("record how to restart the process if only stop is configured, and stop nothing if that fails", async () => {
    const output: string[] = [];
    const usual: ConsumerDriver = {
      ...none,
      remember: () => Promise.resolve(void output.push("remembered")),
      revive: () => Promise.resolve(void output.push("revived")),
    };
    await own("kubelet", { stop: `echo stop > '${directory}/said'` }, usual).revive({ timeoutSeconds: 20 });
    expect(output).toEqual(["revived"]);
    await own("kubelet", { stop: `echo stop > '${directory}/said'` }, usual).stop({ graceSeconds: 1 });
    expect(output).toEqual(["revived", "remembered"]);
    rmSync(join(directory, "said"));
    const unreadable: ConsumerDriver = {
      ...usual,
      remember: () => Promise.reject(new TypeError("not readable")),
    };
    await expect(
      own("kubelet", { stop: `echo stop > '${directory}/said'` }, unreadable).stop({ graceSeconds: 1 }),
    ).rejects.toThrow("not readable");
    expect(existsSync(join(directory, "said"))).toBe(false);
  });

  it("are killed with their children if they hang", async () => {
    await expect(
      runShellLine(host, `sleep 300 & echo $! > '${directory}/pid'; wait`, {
        name: "etcd.stop",
        timeoutMs: 1000,
        log: join(directory, "log"),
      }),
    ).rejects.toMatchObject({
      code: "command-failed",
      params: { command: "etcd.stop", reason: "no answer within 1 s" },
    });
    const pid = readFileSync(join(directory, "pid"), "utf8").trim();
    await expect.poll(() => isRunning(pid)).toBe(false);
  });

  it("run in a shell, and report the reason for a failure", async () => {
    const commands = { stop: `echo stop >> '${directory}/said'`, start: "echo no such unit >&2; exit 5" };
    const driver = own("etcd", commands);
    expect(await driver.stop({ graceSeconds: 1 })).toEqual([]);
    expect(readFileSync(join(directory, "said"), "utf8")).toBe("stop\n");
    await expect(driver.revive({ timeoutSeconds: 5 })).rejects.toMatchObject({
      code: "process-not-revived",
      params: { consumer: "etcd", through: "command", reason: "no such unit" },
    });
  });
});
