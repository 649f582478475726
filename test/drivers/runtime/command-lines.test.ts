// The crictl, docker, nerdctl and ctr drivers: the commands and their order, with output as the real tools print
// it.
import { describe, expect, it, onTestFinished, vi } from "vitest";
import {
  commandLineRuntime,
  type CommandLineName,
} from "../../../src/drivers/runtime/command-line-runtimes.ts";
import { type CommandResult, createCommandRunner } from "../../../src/drivers/runtime/commands.ts";
import { openRuntimeChoice } from "../../../src/drivers/runtime/runtime-choice.ts";
import { createStaticPodDriver } from "../../../src/drivers/runtime/static-pods.ts";
import { openLocalHost } from "../../../src/drivers/ssh/local-host.ts";

const labels = {
  "io.kubernetes.pod.name": "etcd-m1",
  "io.kubernetes.pod.namespace": "kube-system",
  "io.kubernetes.pod.uid": "u1",
};
const ofContainer = { ...labels, "io.kubernetes.container.name": "etcd" };

/** A fake program that records every call and returns its output. Unknown calls exit with a non-zero code. */
function fake(name: CommandLineName, answer: (args: string, calls: readonly string[]) => string | null) {
  const calls: string[] = [];
  const runtime = commandLineRuntime(name, {
    program: `/usr/bin/${name}`,
    socket: "/s",
    pollMs: 1,
    run: (program, args): Promise<CommandResult> => {
      const line = args.join(" ");
      const stdout = answer(line, calls);
      calls.push(line);
      expect(program).toBe(`/usr/bin/${name}`);
      return Promise.resolve({ code: stdout === null ? 1 : 0, stdout: stdout ?? "", stderr: "E: refused\n" });
    },
  });
  const host = openLocalHost({ name: "m1" });
  const manifestRestart = {
    host,
    find: () => null,
    consumer: "etcd",
    manifest: "/m",
    workDirectory: "/w",
    container: "etcd",
  };
  const driver = createStaticPodDriver({
    consumer: "etcd",
    container: "etcd",
    pod: null,
    procLocation: { host, proc: "/proc" },
    runtimes: openRuntimeChoice([runtime]),
    pollMs: 1,
    manifestRestart: { ...manifestRestart, kubeletTimeoutSeconds: 1, graceSeconds: 1, pollMs: 1 },
    alternativeRestart: null,
  });
  return { calls, runtime, driver };
}
const effects = (calls: readonly string[]): readonly string[] =>
  calls.filter((call) => / (stop|stopp|rm|rmp|kill) /.test(call));

describe("crictl", () => {
  const ps = JSON.stringify({
    containers: [
      {
        id: "c2",
        podSandboxId: "s1",
        metadata: { name: "etcd", attempt: 1 },
        image: { image: "sha256:aa", annotations: {} },
        state: "CONTAINER_RUNNING",
        createdAt: "1795375469799000000",
        labels: ofContainer,
      },
      {
        id: "c1",
        podSandboxId: "s1",
        state: "CONTAINER_EXITED",
        createdAt: "1795375460000000000",
        labels: ofContainer,
      },
      {
        id: "c9",
        podSandboxId: "s9",
        state: "CONTAINER_RUNNING",
        createdAt: "1",
        labels: { ...ofContainer, "io.kubernetes.pod.namespace": "default" },
      },
    ],
  });
  const pods = JSON.stringify({
    items: [
      { id: "s1", state: "SANDBOX_READY", labels, annotations: { "kubernetes.io/config.source": "file" } },
    ],
  });

  /** A stopped sandbox stays listed until the kubelet removes it. */
  const podsAfter = (calls: readonly string[]): string =>
    calls.some((call) => call.includes(" stopp ")) ? pods.replace("SANDBOX_READY", "SANDBOX_NOTREADY") : pods;

  it("requests JSON, and stops a container gracefully before removing it", async () => {
    const { calls, driver } = fake("crictl", (args, before) => {
      const isRemoved = before.some((call) => call.includes(" rm "));
      if (args.endsWith("ps -a -o json")) return isRemoved ? '{"containers":[]}' : ps;
      if (args.endsWith("pods -o json")) return podsAfter(before);
      return "";
    });
    expect(await driver.observe()).toEqual({
      through: "crictl /s",
      container: { through: "crictl /s", name: "etcd", id: "c2" },
      instances: [
        { id: "c2", state: "running", startedAt: 1795375469799, image: "sha256:aa", pid: null, podUid: "u1" },
        { id: "c1", state: "exited", startedAt: 1795375460000, image: null, pid: null, podUid: "u1" },
      ],
    });
    expect(await driver.stop({ graceSeconds: 60 })).toEqual(["c2", "c1"]);
    const of = "-r unix:///s -t 20s";
    expect(effects(calls)).toEqual([`${of} stop -t 60 c2`, `${of} stopp s1`, `${of} rm c2`, `${of} rm c1`]);
  });

  it("does not force-remove a container that it could not stop", async () => {
    const { calls, driver } = fake("crictl", (args) => {
      if (args.endsWith("ps -a -o json")) return ps;
      return args.endsWith("pods -o json") ? pods : null;
    });
    await expect(driver.stop({ graceSeconds: 60 })).rejects.toMatchObject({
      code: "process-not-stopped",
      params: { consumer: "etcd", through: "crictl /s", ids: ["c2"], reason: "E: refused" },
    });
    const requested = "-r unix:///s -t 20s stop -t 60 c2";
    expect(effects(calls)).toEqual([requested, requested]);
  });

  it("stops a pod although the runtime refuses to remove an exited container", async () => {
    const exited = JSON.stringify({
      containers: (JSON.parse(ps) as { containers: object[] }).containers.slice(1),
    });
    const { driver } = fake("crictl", (args, before) => {
      if (args.endsWith("ps -a -o json")) return before.some((call) => call.endsWith(" rm c2")) ? exited : ps;
      if (args.endsWith("pods -o json")) return podsAfter(before);
      return args.endsWith(" rm c1") ? null : "";
    });
    await driver.stop({ graceSeconds: 60 });
    expect((await driver.observe()).instances).toMatchObject([{ id: "c1", state: "exited" }]);
  });

  it("treats a container as stopped if it exits during a failed stop and stays listed briefly", async () => {
    // Freeze the clock so that the delay is counted in polls, regardless of machine load.
    const clock = vi.spyOn(performance, "now").mockReturnValue(performance.now());
    onTestFinished(() => clock.mockRestore());
    const exited = ps.replaceAll("CONTAINER_RUNNING", "CONTAINER_EXITED");
    const { calls, driver } = fake("crictl", (args, before) => {
      const isRemoved = before.some((call) => call.includes(" rm "));
      const since = before.findIndex((call) => call.includes(" stop "));
      const probes = before.slice(since).filter((call) => call.includes(" ps ")).length;
      if (args.includes(" stop ")) return null;
      if (args.endsWith("pods -o json")) return podsAfter(before);
      if (!args.endsWith("ps -a -o json")) return "";
      if (isRemoved) return '{"containers":[]}';
      return since >= 0 && probes > 2 ? exited : ps;
    });
    expect(await driver.stop({ graceSeconds: 60 })).toEqual(["c2", "c1"]);
    expect(effects(calls).filter((call) => call.includes(" stop "))).toHaveLength(1);
  });

  it("does not treat unexpected output as an empty list", async () => {
    const { driver } = fake("crictl", () => "I1122 connecting\n");
    await expect(driver.observe()).rejects.toMatchObject({
      code: "process-unknowable",
      params: { consumer: "etcd", tried: ["crictl /s: its output is not JSON"] },
    });
  });
});

describe("nerdctl", () => {
  it("lists without filters, and stops CRI containers without removing them", async () => {
    const item = (id: string, more: object, running: boolean) => ({
      Id: id,
      Created: "2026-11-22T19:00:00Z",
      Image: "registry.k8s.io/etcd:3.5.0",
      State: { Status: running ? "running" : "exited", Running: running, Pid: running ? 7 : 0 },
      Config: { Labels: { ...labels, ...more } },
    });
    const { calls, driver } = fake("nerdctl", (args, before) => {
      const isUp = !before.some((call) => call.includes(" stop "));
      if (args.endsWith("ps -a -q --no-trunc")) return "c1\ns1\n";
      if (!args.includes(" inspect ")) return "";
      return JSON.stringify([
        item("c1", { "io.kubernetes.container.name": "etcd", "io.cri-containerd.kind": "container" }, isUp),
        item("s1", { "io.cri-containerd.kind": "sandbox" }, isUp),
      ]);
    });
    expect((await driver.observe()).instances).toEqual([
      {
        id: "c1",
        state: "running",
        startedAt: Date.parse("2026-11-22T19:00:00Z"),
        image: "registry.k8s.io/etcd:3.5.0",
        pid: 7,
        podUid: "u1",
      },
    ]);
    await driver.stop({ graceSeconds: 60 });
    const of = "-a unix:///s -n k8s.io";
    expect(effects(calls)).toEqual([`${of} stop -t 60 c1`, `${of} stop -t 5 s1`]);
  });
});

describe("docker", () => {
  it("tolerates a container that disappears between list and inspect", async () => {
    const { runtime } = fake("docker", (args) => (args.includes(" inspect ") ? "[]" : "gone\n"));
    expect(await runtime.list()).toEqual({ containers: [], sandboxes: [] });
  });
});

describe("a program on the node", () => {
  const run = createCommandRunner(openLocalHost({ name: "m1" }));

  it("receives its arguments unchanged, in the C locale", async () => {
    const result = await run("/bin/sh", ["-c", 'echo "$1 $LC_ALL"; exit 3', "x", "$(id) *"], {
      timeoutMs: 5000,
    });
    expect(result).toEqual({ code: 3, stdout: "$(id) * C\n", stderr: "" });
    expect(await run("/nowhere/x", [], { timeoutMs: 5000 })).toMatchObject({ code: 127 });
  });

  it("is killed with its children on timeout, and at the output limit", async () => {
    await expect(run("/bin/sh", ["-c", "sleep 30 & wait"], { timeoutMs: 100 })).rejects.toMatchObject({
      code: "command-failed",
      params: { reason: "no answer within 0.1 s" },
    });
    await expect(run("/bin/sh", ["-c", "yes"], { timeoutMs: 5000, limitBytes: 1000 })).rejects.toMatchObject({
      code: "command-failed",
      params: { reason: "more than 1000 bytes of output" },
    });
  });
});
