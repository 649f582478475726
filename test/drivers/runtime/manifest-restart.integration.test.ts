// The script that moves a manifest out and back, under dash and busybox, killed at each stage. The runtime is a
// fake crictl.
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterEach, beforeEach, expect, it } from "vitest";
import {
  restartByMovingManifest,
  restoreManifest,
  type ManifestRestartOptions,
  buildManifestRestartScript,
} from "../../../src/drivers/runtime/manifest-restart.ts";
import { formatProcessId, findRunningProcesses } from "../../../src/drivers/runtime/plain-process.ts";
import type { PodRuntime } from "../../../src/drivers/runtime/pod-runtime.ts";
import { openLocalHost } from "../../../src/drivers/ssh/local-host.ts";
import type { Host } from "../../../src/drivers/system/host.ts";
import { describeShells } from "../../support/local-shell.ts";
import { needs } from "../../support/prerequisites.ts";

const commands = { dash: ["/bin/dash"], busybox: ["/bin/busybox", "sh"] };
const nobody = (): Promise<never> => Promise.reject(new TypeError("only the script acts"));

describeShells(["dash", "busybox"], "under %s", (shellName) => {
  const shell = commands[shellName];
  let directory: string;
  let manifest: string;
  let options: ManifestRestartOptions;
  let target: { readonly manifest: string; readonly held: string; readonly status: string };
  let host: Host;

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "perennial restart' "));
    mkdirSync(join(directory, "manifests"));
    manifest = join(directory, "manifests", "etcd.yaml");
    writeFileSync(manifest, "kind: Pod\n");
    chmodSync(manifest, 0o640);
    utimesSync(manifest, 1000, 2000);
    // Simulates a kubelet: the pod runs while its manifest exists. With `deaf`, it runs until crictl stops it.
    const crictl = join(directory, "crictl");
    writeFileSync(
      crictl,
      `#!/bin/sh
cd "$(dirname "$0")" || exit 1
echo "$*" >>calls
case " $* " in
*" ps "*) [ ! -e hang ] || exec sleep 30; [ ! -e broken ] || exit 1; [ -e down ] || if [ -e manifests/etcd.yaml ] || [ -e deaf ]; then echo c1; fi ;;
*" pods "*) [ -e down ] || if [ -e manifests/etcd.yaml ] || [ -e deaf ]; then echo s1; fi ;;
*" stop "*) rm -f deaf ;;
esac
`,
      { mode: 0o755 },
    );
    const runtime: PodRuntime = {
      name: "crictl",
      through: "crictl",
      socket: "/nowhere.sock",
      removes: true,
      list: nobody,
      stop: nobody,
      remove: nobody,
      stopSandboxes: nobody,
    };
    const [program = "", ...words] = shell;
    host = openLocalHost({ name: "m1", shell: [program, ...words] });
    options = {
      host,
      consumer: "etcd",
      manifest,
      workDirectory: join(directory, "work"),
      container: "etcd",
      pod: "etcd-m1",
      runtime,
      marks: [],
      kubeletTimeoutSeconds: 1,
      graceSeconds: 3,
      timeoutSeconds: 20,
      pollMs: 20,
      find: () => crictl,
    };
    const status = join(options.workDirectory, "bounce-etcd.status");
    target = { manifest, held: join(directory, ".perennial-held", "etcd.yaml"), status };
  });
  afterEach(async () => {
    await host.close();
    rmSync(directory, { recursive: true, force: true });
  });

  const word = (): string =>
    existsSync(target.status) ? (readFileSync(target.status, "utf8").split(" ")[0] ?? "") : "";
  const attributes = () => {
    const { ino, mode, uid, mtimeMs } = statSync(manifest);
    return { ino, mode, uid, mtimeMs };
  };
  async function until(holds: () => boolean): Promise<void> {
    for (const since = performance.now(); !holds(); await sleep(10)) {
      if (performance.now() - since > 120_000) throw new Error(`still not, at "${word()}"`);
    }
  }

  /** Started directly so that the test can kill it, and in its own process group, as in production. */
  function start(values: { readonly patience?: number; readonly limit?: number } = {}): ChildProcess {
    mkdirSync(options.workDirectory, { recursive: true, mode: 0o700 });
    mkdirSync(join(target.held, ".."), { recursive: true });
    const script = target.status.replace(/status$/, "sh");
    const { container, pod, graceSeconds: grace } = options;
    const fake = { runtime: "crictl", program: join(directory, "crictl"), socket: "/nowhere.sock" };
    writeFileSync(
      script,
      buildManifestRestartScript({
        ...target,
        ...fake,
        container,
        pod,
        marks: "",
        patience: 5,
        grace,
        limit: 20,
        ...values,
      }),
    );
    const [program = "", ...args] = shell;
    return spawn(program, [...args, script], { detached: true, stdio: "ignore" });
  }

  it("moves the manifest out until the kubelet has stopped the pod, then restores the same file", async () => {
    const before = attributes();
    await restartByMovingManifest(options);
    expect(attributes()).toEqual(before);
    expect([word(), existsSync(target.held)]).toEqual(["done", false]);
    expect(statSync(join(target.held, "..")).mode & 0o777).toBe(0o700);
    expect(readFileSync(join(directory, "calls"), "utf8")).not.toContain("stop");
  });

  it("stops the pod and its sandbox gracefully if the kubelet does not (kubernetes#88402)", async () => {
    writeFileSync(join(directory, "deaf"), "");
    await restartByMovingManifest(options);
    expect(word()).toBe("done");
    const calls = readFileSync(join(directory, "calls"), "utf8").split("\n");
    const of = "-r unix:///nowhere.sock -t 20s";
    expect(calls.filter((call) => / (stop|stopp|rmp|rm) /.test(call))).toEqual([
      `${of} stop -t 3 c1`,
      `${of} stopp s1`,
      `${of} rmp s1`,
    ]);
  });

  it("watches only the pod's processes without a runtime CLI, and stops none", async () => {
    const name = `perennial-b${process.pid}`;
    copyFileSync("/bin/sh", join(directory, name));
    const launch = (): ChildProcess =>
      spawn(join(directory, name), ["-c", "while :; do sleep 0.1; done"], { stdio: "ignore" });
    const [ours, other] = [launch(), launch()];
    try {
      const lives = await findRunningProcesses({ host, proc: "/proc" }, [ours.pid ?? 0]);
      const marks = [...lives.map((life) => `pid=${formatProcessId(life)}`), "0123456789abcdef-of-nobody"];
      const bare = {
        ...options,
        container: name,
        find: () => null,
        marks,
        runtime: { ...options.runtime, name: "cri" },
      };
      await expect(
        restartByMovingManifest({ ...bare, timeoutSeconds: 3 } as ManifestRestartOptions),
      ).rejects.toMatchObject({
        code: "process-not-revived",
      });
      expect([word(), existsSync(manifest)]).toEqual(["back", true]);
      expect([ours.exitCode, ours.signalCode, other.exitCode, other.signalCode]).toEqual([
        null,
        null,
        null,
        null,
      ]);
      // Simulates the kubelet stopping the pod. Another cluster's process with the same name must be ignored.
      const kubelet = until(() => !existsSync(manifest)).then(() => ours.kill("SIGKILL"));
      // A script that waits for the kubelet's whole time reaches its own limit first, and fails.
      await restartByMovingManifest({
        ...bare,
        kubeletTimeoutSeconds: 3600,
        timeoutSeconds: 120,
      } as ManifestRestartOptions);
      await kubelet;
      expect([word(), other.signalCode]).toEqual(["done", null]);
    } finally {
      for (const child of [ours, other]) child.kill("SIGKILL");
    }
  });

  it("recognizes a replacement process by the pod UID or container ID in its cgroup", () => {
    const text = buildManifestRestartScript({
      ...target,
      runtime: "proc",
      program: "",
      socket: "",
      container: "etcd",
      pod: "etcd-m1",
      marks: "pid=7@99 uid0123456789",
      patience: 1,
      grace: 1,
      limit: 1,
    });
    const proc = mkdtempSync(join(tmpdir(), "perennial-proc-"));
    const stat = (pid: number, ticks: number): string =>
      `${pid} (etcd (x)) S ${Array.from({ length: 18 }, (_, index) => index).join(" ")} ${ticks} 0\n`;
    const make = (pid: number, argv0: string, ticks: number, group: string): void => {
      mkdirSync(join(proc, String(pid)), { recursive: true });
      writeFileSync(join(proc, `${pid}/cmdline`), `${argv0}\0--name\0m1\0`);
      writeFileSync(join(proc, `${pid}/stat`), stat(pid, ticks));
      writeFileSync(join(proc, `${pid}/cgroup`), `0::/${group}\n`);
    };
    make(7, "etcd", 99, "");
    make(8, "/usr/local/bin/etcd", 5, "kubepods/burstable/poduid0123456789/abc");
    make(9, "etcd", 5, "docker/of-another-cluster");
    make(70, "etcd", 99, "");
    make(10, "etcdctl", 5, "kubepods/burstable/poduid0123456789/abd");
    const functions = text.slice(0, text.indexOf("\ntrap '' HUP")).replaceAll("/proc/", `$fake/`);
    const query = (): readonly string[] => {
      const [program = "", ...args] = shell;
      const { stdout, stderr } = spawnSync(program, args, {
        input: `fake='${proc}'\n${functions}\nrunning\n`,
        encoding: "utf8",
      });
      expect(stderr).toBe("");
      return stdout
        .split("\n")
        .filter((line) => line !== "")
        .sort();
    };
    try {
      expect(query()).toEqual(["7", "8"]);
      // The PID of an exited process may have been reused.
      make(7, "etcd", 100, "");
      expect(query()).toEqual(["8"]);
    } finally {
      rmSync(proc, { recursive: true });
    }
  });

  it("waits for the kubelet if no pod was running to show that it noticed the change", async () => {
    writeFileSync(join(directory, "down"), "");
    const since = performance.now();
    await restartByMovingManifest(options);
    expect(performance.now() - since).toBeGreaterThan(1000);
    expect([word(), existsSync(manifest)]).toEqual(["done", true]);
  });

  it("restores the manifest and reports an error if the runtime cannot be queried", async () => {
    writeFileSync(join(directory, "broken"), "");
    await expect(restartByMovingManifest({ ...options, timeoutSeconds: 2 })).rejects.toMatchObject({
      code: "process-not-revived",
      params: { consumer: "etcd", through: "crictl", reason: `the time was over; ${manifest} is back` },
    });
    expect(existsSync(manifest)).toBe(true);
  });

  it("does not overwrite a manifest created in the meantime, and keeps the old one", async () => {
    writeFileSync(join(directory, "deaf"), "");
    const script = start();
    await until(() => word() === "out");
    writeFileSync(manifest, "theirs\n");
    await until(() => word() === "conflict" || script.exitCode !== null);
    expect([word(), readFileSync(manifest, "utf8"), readFileSync(target.held, "utf8")]).toEqual([
      "conflict",
      "theirs\n",
      "kind: Pod\n",
    ]);
    expect(readFileSync(join(directory, "calls"), "utf8")).not.toContain("stop");
    await expect(restoreManifest(options)).rejects.toMatchObject({ code: "process-not-revived" });
  });

  it.each(["SIGTERM", "SIGINT"] as const)("restores the manifest on %s", async (signal) => {
    writeFileSync(join(directory, "deaf"), "");
    const before = attributes();
    const script = start();
    await until(() => word() === "out");
    script.kill(signal);
    await until(() => word() === "back");
    expect(attributes()).toEqual(before);
  });

  it("survives the loss of its terminal", async () => {
    const script = start();
    await until(() => word() !== "");
    if (script.pid !== undefined && script.exitCode === null) process.kill(-script.pid, "SIGHUP");
    await until(() => word() === "done");
    expect(existsSync(manifest)).toBe(true);
  });

  it("has a watchdog that restores the manifest if only the script is killed", async () => {
    writeFileSync(join(directory, "deaf"), "");
    const before = attributes();
    const script = start();
    await until(() => word() === "out");
    script.kill("SIGKILL");
    await until(() => word() === "back");
    expect(attributes()).toEqual(before);
  });

  it("restores the manifest at its time limit even if the runtime hangs", async () => {
    writeFileSync(join(directory, "deaf"), "");
    const script = start({ limit: 2 });
    await until(() => word() === "out");
    writeFileSync(join(directory, "hang"), "");
    await until(() => word() === "back");
    expect(existsSync(manifest)).toBe(true);
    if (script.pid !== undefined) process.kill(-script.pid, "SIGKILL");
  });

  it.each(["begun", "out", "stopping"])(
    "is recovered after all its processes are killed at %s",
    async (point) => {
      writeFileSync(join(directory, "deaf"), "");
      const before = attributes();
      // The fake kubelet's stop hangs, so the script stays at that stage.
      const crictl = readFileSync(join(directory, "crictl"), "utf8");
      const slow = point === "stopping" ? crictl.replace("rm -f deaf", "exec sleep 5") : crictl;
      writeFileSync(join(directory, "crictl"), slow);
      const script = start({ patience: point === "stopping" ? 1 : 5 });
      await until(() => word() === point || (point === "begun" && word() !== ""));
      const ended = once(script, "exit");
      if (script.pid !== undefined) process.kill(-script.pid, "SIGKILL");
      await ended;
      if (point !== "begun") expect([existsSync(manifest), existsSync(target.held)]).toEqual([false, true]);
      await restoreManifest(options);
      expect(attributes()).toEqual(before);
      writeFileSync(join(directory, "crictl"), crictl);
      rmSync(join(directory, "deaf"), { force: true });
      await restartByMovingManifest(options);
      expect([word(), attributes()]).toEqual(["done", before]);
    },
  );

  it("waits for a script that is already running instead of starting another", async () => {
    writeFileSync(join(directory, "deaf"), "");
    start();
    await until(() => word() === "out");
    expect(await restoreManifest(options)).toBe(false);
    const atWork = readFileSync(target.status, "utf8").split(" ")[1];
    rmSync(join(directory, "deaf"));
    await restartByMovingManifest(options);
    expect([readFileSync(target.status, "utf8"), existsSync(manifest)]).toEqual([`done ${atWork}`, true]);
  });
});

for (const name of ["dash", "busybox"] as const)
  it(`is valid syntax for ${name}`, needs(name), () => {
    const text = buildManifestRestartScript({
      manifest: "/m",
      held: "/h",
      status: "/s",
      runtime: "proc",
      program: "",
      socket: "",
      container: "etcd",
      pod: "",
      marks: "pid=1@2 0123456789abcdef",
      patience: 1,
      grace: 1,
      limit: 1,
    });
    const [program = "", ...args] = commands[name];
    expect(spawnSync(program, [...args, "-n"], { input: text, encoding: "utf8" })).toMatchObject({
      status: 0,
      stderr: "",
    });
  });
