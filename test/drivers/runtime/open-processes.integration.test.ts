// Process control on a node accessed through a local shell: plain processes, a fake systemd, manifests and user
// commands.
import { spawn } from "node:child_process";
import { once } from "node:events";
import {
  closeSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { createCommandRunner } from "../../../src/drivers/runtime/commands.ts";
import { openProcesses, type ProcessesOptions } from "../../../src/drivers/runtime/open-processes.ts";
import { createSystemdDriver } from "../../../src/drivers/runtime/systemd-unit.ts";
import { openLocalHost } from "../../../src/drivers/ssh/local-host.ts";
import type { Host } from "../../../src/drivers/system/host.ts";
import type { NodeProcesses } from "../../../src/engine/ports/node-processes.ts";
import { codeOf } from "../../support/failures.ts";

const nowhere = { cri: [], docker: "/nowhere/docker", containerd: "/nowhere/containerd" };

describe.each(["dash", "bash"])("through %s", (shell) => {
  let directory: string;
  let host: Host;

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "perennial remote' "));
    const [program = "", ...words] = shell.split(" ");
    host = openLocalHost({ name: "m2", shell: [program, ...words], env: { PATH: process.env["PATH"] } });
  });
  afterEach(async () => {
    await host.close();
    rmSync(directory, { recursive: true, force: true });
  });

  function open(more: Partial<ProcessesOptions> = {}): NodeProcesses {
    return openProcesses({
      host,
      consumers: [],
      runtimeEndpoint: null,
      workDirectory: join(directory, "work"),
      sockets: nowhere,
      pollMs: 20,
      ...more,
    });
  }

  describe("a plain process", () => {
    /** The process is found by name only, so the name must be unique. */
    const name = `perennial-r${process.pid}`;
    const pids: number[] = [];
    afterEach(() => {
      for (const pid of pids.splice(0)) {
        try {
          process.kill(pid, "SIGKILL");
        } catch {
          // already exited
        }
      }
    });

    const processes = (): NodeProcesses => open({ consumers: [{ name, manifest: null }] });
    const lines = (): readonly string[] =>
      readFileSync(join(directory, "log"), "utf8").split("\n").slice(0, -1);
    const line =
      'trap "exit 0" TERM; printf "%s|" "$PWD" "$0" "$1" "$2" "$ONLY" "$EMPTY"; echo "${HOME-none}"; while :; do sleep 0.05; done';

    async function launch(text: string): Promise<number> {
      const program = join(directory, name);
      if (!existsSync(program)) copyFileSync("/bin/sh", program);
      mkdirSync(join(directory, "c w'd"), { recursive: true });
      const log = openSync(join(directory, "log"), "a");
      const child = spawn(program, ["-c", text, "a 'b", "--flag=$x\n\\y", ""], {
        cwd: join(directory, "c w'd"),
        env: { PATH: "/usr/bin:/bin", ONLY: "it's\nthis `one` $x", EMPTY: "" },
        stdio: ["ignore", log, log],
        detached: true,
      });
      closeSync(log);
      await once(child, "spawn");
      pids.push(child.pid ?? 0);
      return child.pid ?? 0;
    }

    it("is restarted with the same arguments, working directory, environment and output", async () => {
      const pid = await launch(line);
      await expect.poll(() => lines().length).toBeGreaterThan(2);
      const output = lines();
      const before = (await processes().observe(name)).instances;
      expect(before.map((one) => one.pid)).toEqual([pid]);
      expect(Math.abs((before[0]?.startedAt ?? 0) - Date.now())).toBeLessThan(30_000);
      await processes().revive(name, { timeoutSeconds: 30 });
      await expect.poll(() => lines().length).toBe(output.length * 2);
      const after = (await processes().observe(name)).instances;
      pids.push(after[0]?.pid ?? 0);
      expect(after).toHaveLength(1);
      expect(after[0]?.id).not.toBe(before[0]?.id);
      expect(lines().slice(output.length)).toEqual(output);
      expect(output.join("\n")).toBe(
        `${join(directory, "c w'd")}|a 'b|--flag=$x\n\\y||it's\nthis \`one\` $x||none`,
      );
    });

    it("can be restarted by a later run, from a record that only root can read", async () => {
      await launch(line);
      await expect.poll(() => lines().length).toBeGreaterThan(2);
      const [first] = (await processes().observe(name)).instances;
      expect(await processes().stop(name, { graceSeconds: 10 })).toEqual([first?.id]);
      expect((await processes().observe(name)).instances).toEqual([]);
      expect(statSync(join(directory, "work", `launch-${name}.sh`)).mode & 0o777).toBe(0o700);
      expect(statSync(join(directory, "work")).mode & 0o777).toBe(0o700);
      await processes().revive(name, { timeoutSeconds: 30 });
      const { instances } = await processes().observe(name);
      pids.push(instances[0]?.pid ?? 0);
      expect(instances).toHaveLength(1);
    });

    it("can be restarted even if it was only ever inspected", async () => {
      const pid = await launch(line);
      await expect.poll(() => lines().length).toBeGreaterThan(2);
      expect(await processes().startability(name)).toEqual({ state: "can" });
      process.kill(pid, "SIGKILL");
      await expect.poll(async () => (await processes().observe(name)).instances).toEqual([]);
      expect(await processes().startability(name)).toMatchObject({ state: "recorded" });
      await processes().revive(name, { timeoutSeconds: 30 });
      const { instances } = await processes().observe(name);
      pids.push(instances[0]?.pid ?? 0);
      expect(instances).toHaveLength(1);
    });

    it("is killed only after its grace period", async () => {
      await launch('trap "echo asked" TERM; echo up; while :; do sleep 0.05; done');
      await expect.poll(() => lines()[0]).toBe("up");
      await processes().stop(name, { graceSeconds: 0.5 });
      expect(lines()).toEqual(["up", "asked"]);
    });

    it("cannot be stopped or restarted if it never ran or if two processes match", async () => {
      expect(await codeOf(processes().stop(name, { graceSeconds: 1 }))).toBe("process-not-found");
      expect(await codeOf(processes().revive(name, { timeoutSeconds: 1 }))).toBe("process-not-revived");
      await launch(line);
      await launch(line);
      await expect.poll(async () => (await processes().observe(name)).instances.length).toBe(2);
      expect(await codeOf(processes().stop(name, { graceSeconds: 1 }))).toBe("process-ambiguous");
    });
  });

  describe("the manifest of a static pod", () => {
    let manifest: string;
    let consumers: ProcessesOptions["consumers"];

    /** Simulates a kubelet: the pod runs while its manifest exists. With `deaf`, it runs until docker stops it. */
    beforeEach(() => {
      mkdirSync(join(directory, "manifests"));
      manifest = join(directory, "manifests", "etcd.yaml");
      writeFileSync(manifest, "kind: Pod\n", { mode: 0o640 });
      consumers = [{ name: "etcd", manifest }];
    });

    /** A fake docker that records its calls. */
    function fakeDocker(): Partial<ProcessesOptions> {
      mkdirSync(join(directory, "bin"));
      const labels = {
        "io.kubernetes.container.name": "etcd",
        "io.kubernetes.pod.name": "etcd-m2",
        "io.kubernetes.pod.namespace": "kube-system",
        "io.kubernetes.pod.uid": "u1",
      };
      const state = { Running: true, StartedAt: "2026-01-01T00:00:00Z", Pid: 4711 };
      const container = { Id: "c1", Config: { Labels: labels, Image: "etcd:3.5" }, State: state };
      writeFileSync(join(directory, "inspect.json"), JSON.stringify([container]));
      const program = `#!/bin/sh
cd "$(dirname "$0")/.." || exit 1
echo "$*" >>calls
case " $* " in
*" inspect "*) cat inspect.json ;;
*" ps "*) if [ -e manifests/etcd.yaml ] || [ -e stuck ]; then echo c1; fi ;;
esac
`;
      writeFileSync(join(directory, "bin", "docker"), program, { mode: 0o755 });
      const socket = join(directory, "docker.sock");
      listening.push(createServer().listen(socket));
      const [word = "", ...words] = shell.split(" ");
      const path = `${join(directory, "bin")}:${process.env["PATH"]}`;
      const docked = openLocalHost({ name: "m2", shell: [word, ...words], env: { PATH: path } });
      hosts.push(docked);
      return { host: docked, consumers, runtime: "docker", sockets: { ...nowhere, docker: socket } };
    }

    const listening: Server[] = [];
    const hosts: Host[] = [];
    afterEach(async () => {
      for (const server of listening.splice(0)) server.close();
      for (const one of hosts.splice(0)) await one.close();
    });

    it("is moved out and back as the same file by a script on the node", async () => {
      const processes = open({ ...fakeDocker(), fileCheckSeconds: 1 });
      expect(await processes.observe("etcd")).toEqual({
        consumer: "etcd",
        through: `docker ${join(directory, "docker.sock")}`,
        container: { through: `docker ${join(directory, "docker.sock")}`, name: "etcd", id: "c1" },
        instances: [
          {
            id: "c1",
            state: "running",
            startedAt: Date.UTC(2026, 0, 1),
            image: "etcd:3.5",
            pid: 4711,
            podUid: "u1",
          },
        ],
      });
      const { ino, mode } = statSync(manifest);
      await processes.revive("etcd", { timeoutSeconds: 20 });
      expect([statSync(manifest).ino, statSync(manifest).mode]).toEqual([ino, mode]);
      expect(existsSync(join(directory, ".perennial-held", "etcd.yaml"))).toBe(false);
      const status = join(directory, "work", "bounce-etcd.status");
      expect(readFileSync(status, "utf8")).toMatch(/^done \d+\n$/);
      expect(statSync(join(directory, "work", "bounce-etcd.sh")).mode & 0o777).toBe(0o700);
      expect(await processes.restore()).toEqual([]);
    });

    it("is restored, with an error, if the container does not stop in time", async () => {
      const processes = open(fakeDocker());
      await processes.observe("etcd");
      writeFileSync(join(directory, "stuck"), "");
      await expect(processes.revive("etcd", { timeoutSeconds: 2 })).rejects.toMatchObject({
        code: "process-not-revived",
        params: { consumer: "etcd", reason: `the time was over; ${manifest} is back` },
      });
      expect(existsSync(manifest)).toBe(true);
    });

    it("is reported as about to start if a just-started kubelet is of a version that waits for the API server", async () => {
      const configuration = join(directory, "kubelet.yaml");
      const kubelet = { name: "kubelet", manifest: null, flags: [{ name: "config", path: configuration }] };
      const docked = fakeDocker();
      let version = "v1.20.3";
      // The shell that simulates the kubelet needs another argument to print a version.
      const reported = (text: string): string =>
        text.replace("/exe --version", `/exe -c "echo Kubernetes ${version}"`);
      const speaking: Host = {
        ...host,
        ...docked.host,
        sh: (text, more) => (docked.host ?? host).sh(reported(text), more),
      };
      const processes = open({ ...docked, host: speaking, consumers: [...consumers, kubelet] });
      const program = join(directory, "kubelet");
      copyFileSync("/bin/sh", program);
      const words = ["-c", "while :; do sleep 0.1; done", "kubelet", `--config=${configuration}`];
      const child = spawn(program, words, { stdio: "ignore" });
      await once(child, "spawn");
      try {
        await expect.poll(() => processes.isAboutToStart?.("etcd")).toBe(true);
        expect(await processes.isAboutToStart?.("kubelet")).toBe(false);
        for (version of ["v1.20.2", "v1.20.7", "v1.21.1", "v1.34.3"])
          expect(await processes.isAboutToStart?.("etcd")).toBe(false);
      } finally {
        child.kill("SIGKILL");
      }
    });

    it("is not moved if it is missing", async () => {
      const processes = open(fakeDocker());
      rmSync(manifest);
      await expect(processes.revive("etcd", { timeoutSeconds: 2 })).rejects.toMatchObject({
        code: "process-not-revived",
        params: { reason: `${manifest} does not exist` },
      });
    });

    it("is restored if a killed run left it in the holding location, while other files are left alone", async () => {
      mkdirSync(join(directory, ".perennial-held"), { mode: 0o700 });
      const held = join(directory, ".perennial-held", "etcd.yaml");
      expect(await open({ consumers }).restore()).toEqual([]);
      writeFileSync(held, "kind: Pod\n");
      expect(await open({ consumers }).restore()).toEqual([manifest]);
      expect([existsSync(held), readFileSync(manifest, "utf8")]).toEqual([false, "kind: Pod\n"]);
      writeFileSync(held, "kind: Pod\n");
      rmSync(manifest);
      expect(await open({ consumers }).restore()).toEqual([manifest]);
      writeFileSync(held, "theirs\n");
      await expect(open({ consumers }).restore()).rejects.toMatchObject({
        code: "process-not-revived",
        params: { consumer: "etcd", through: "manifest" },
      });
      expect(readFileSync(manifest, "utf8")).toBe("kind: Pod\n");
    });
  });

  describe("programs", () => {
    it("receive their arguments unchanged, and no environment that redirects them", async () => {
      const hostile = openLocalHost({ name: "m2", env: { ...process.env, DOCKER_HOST: "tcp://elsewhere" } });
      try {
        const words = ["it's", "$(id)", "a\nb", ""];
        const { stdout } = await createCommandRunner(hostile)("printf", ["<%s>", ...words], {
          timeoutMs: 5000,
        });
        expect(stdout).toBe("<it's><$(id)><a\nb><>");
        const env = await createCommandRunner(hostile)("env", [], { timeoutMs: 5000 });
        expect(env.stdout).not.toContain("elsewhere");
      } finally {
        await hostile.close();
      }
    });

    it("are named in the timeout error, and the next one still runs", async () => {
      const run = createCommandRunner(host);
      await expect(run("/bin/sleep", ["20"], { timeoutMs: 200 })).rejects.toMatchObject({
        code: "command-failed",
        params: { command: "sleep 20", reason: "no answer within 0.2 s" },
      });
      expect(await run("/bin/false", [], { timeoutMs: 5000 })).toMatchObject({ code: 1 });
    });
  });

  it("queries systemd through systemctl", async () => {
    const program = join(directory, "systemctl");
    const show = "MainPID=42\nExecMainStartTimestampMonotonic=5000000\nLoadState=loaded\nActiveState=active";
    const text = `#!/bin/sh
cd "$(dirname "$0")" || exit 1
echo "$*" >>calls
case $1 in
show) if [ -e stopped ]; then echo LoadState=loaded; else echo '${show}'; fi ;;
stop) : >stopped ;;
esac
`;
    writeFileSync(program, text, { mode: 0o755 });
    const run = createCommandRunner(host);
    const unit = createSystemdDriver({
      consumer: "kubelet",
      unit: "kubelet.service",
      program,
      run,
      bootAt: 1000,
    });
    expect(await unit.observe()).toEqual({
      through: "systemd kubelet.service",
      instances: [{ id: "42@5000000", state: "running", startedAt: 6000, image: null, pid: 42 }],
    });
    expect(await unit.stop({ graceSeconds: 5 })).toEqual(["42@5000000"]);
    await unit.revive({ timeoutSeconds: 5 });
    const calls = readFileSync(join(directory, "calls"), "utf8").split("\n");
    expect(calls.filter((call) => call !== "" && !call.startsWith("show"))).toEqual([
      "stop kubelet.service",
      "reset-failed kubelet.service",
      "restart kubelet.service",
    ]);
  });

  it("runs user commands on the node, without waiting for their background processes", async () => {
    const pidFile = join(directory, "pid");
    const processes = open({
      consumers: [{ name: "etcd", manifest: "/nowhere/etcd.yaml" }],
      commands: {
        etcd: {
          stop: `echo stop >>'${directory.replaceAll("'", String.raw`'\''`)}/said'`,
          start: `sleep 30 & echo $! >"$(dirname "$0")/x" 2>/dev/null; echo no such unit >&2; exit 5`,
        },
      },
    });
    expect(await processes.stop("etcd", { graceSeconds: 1 })).toEqual([]);
    expect(readFileSync(join(directory, "said"), "utf8")).toBe("stop\n");
    await expect(processes.revive("etcd", { timeoutSeconds: 20 })).rejects.toMatchObject({
      code: "process-not-revived",
      // Waiting for the background process would end in a timeout instead.
      params: { consumer: "etcd", through: "command", reason: "no such unit" },
    });
    expect(existsSync(pidFile)).toBe(false);
  });

  it("distinguishes an absent process from one whose state is unknown", async () => {
    const processes = open({ consumers: [{ name: "etcd", manifest: "/nowhere/etcd.yaml" }] });
    expect(await codeOf(processes.observe("etcd"))).toBe("process-unknowable");
    await expect(processes.observe("flanneld")).rejects.toBeInstanceOf(TypeError);
    expect(processes.restartsAutomatically("etcd")).toBe(true);
  });

  it("does not wait for a static pod to return if it has a start command", () => {
    const consumers = [{ name: "etcd", manifest: "/nowhere/etcd.yaml" }];
    expect(open({ consumers, commands: { etcd: { start: "true" } } }).restartsAutomatically("etcd")).toBe(
      false,
    );
    expect(open({ consumers, commands: { etcd: { stop: "true" } } }).restartsAutomatically("etcd")).toBe(
      true,
    );
  });
});
