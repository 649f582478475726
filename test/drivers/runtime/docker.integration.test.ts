// docker against a real dockerd.
import { execSync } from "node:child_process";
import { mkdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { openProcesses } from "../../../src/drivers/runtime/open-processes.ts";
import { openLocalHost } from "../../../src/drivers/ssh/local-host.ts";
import type { NodeProcesses } from "../../../src/engine/ports/node-processes.ts";
import { containerExecPrefix, logCommand, stopCommand } from "../../../src/report/commands/processes.ts";
import { toolCommand } from "../../../src/report/tool-command.ts";
import { needs } from "../../support/prerequisites.ts";
import { localShell, typeAdvice } from "../../support/type-advice.ts";
import { startDocker, type Docker } from "./support/docker.ts";
import { lostLogin } from "./support/expired-kube-vip.ts";
import { deafLine, politeLine } from "./support/image.ts";
import { inScript } from "./support/script-functions.ts";

describe("a real docker", needs("root", "dockerd", "docker", "containerd", "ctr", "runc", "busybox"), () => {
  let docker: Docker;
  beforeAll(async () => {
    docker = await startDocker();
  });
  afterAll(() => docker?.stop());

  function open(manifest = "/nowhere/etcd.yaml"): NodeProcesses {
    return openProcesses({
      host: openLocalHost({ name: "m1" }),
      consumers: [{ name: "etcd", manifest }],
      fileCheckSeconds: -4,
      graceSeconds: 10,
      runtimeEndpoint: null,
      workDirectory: join(docker.folder, "work"),
      // Never use the machine's own dockerd.
      sockets: { cri: [], docker: docker.socket, containerd: "/nowhere" },
      runtime: "docker",
      pollMs: 50,
    });
  }

  it("finds the container rather than its sandbox, terminates it with SIGTERM, and stops both", async () => {
    const made = docker.makePod("etcd");
    const other = docker.makePod("kube-apiserver");
    const { through, instances } = await open().observe("etcd");
    expect(through).toBe(`docker ${docker.socket}`);
    expect(instances).toEqual([
      {
        id: made.container,
        state: "running",
        startedAt: Date.parse(docker.docker("inspect", "-f", "{{.State.StartedAt}}", made.container)),
        image: "localhost/perennial-test:1",
        pid: Number(docker.docker("inspect", "-f", "{{.State.Pid}}", made.container)),
        podUid: expect.any(String),
      },
    ]);
    expect(await open().stop("etcd", { graceSeconds: 20 })).toEqual([made.container]);
    const running = docker.docker("ps", "-q", "--no-trunc").split("\n").sort();
    expect(running).toEqual([other.container, other.sandbox].sort());
    expect(docker.docker("ps", "-a", "-q", "--no-trunc")).not.toContain(made.container);
    await expect(open().stop("etcd", { graceSeconds: 1 })).rejects.toMatchObject({
      code: "process-not-found",
      params: { consumer: "etcd", through: `docker ${docker.socket}` },
    });
  });

  it("accepts the advised commands to enter the container, stop it and read its log", async () => {
    docker.makePod("etcd", `echo last words; ${politeLine}`);
    const container = (await open().observe("etcd")).container!;
    const env = { ...process.env, DOCKER_HOST: `unix://${docker.socket}` };
    const type = (command: string): string => execSync(command, { env, encoding: "utf8" });
    expect(type(`${containerExecPrefix(container, "A=3")} sh -c 'echo $A'`)).toBe("3\n");
    type(stopCommand(container));
    expect((await open().observe("etcd")).instances).toMatchObject([{ state: "exited" }]);
    expect(type(logCommand({ consumer: "etcd", container }, toolCommand([])))).toBe("last words\n");
    await open().stop("etcd", { graceSeconds: 1 });
  });

  it("stops only the container of a pod with expired credentials, using the advised command", async () => {
    const { container } = docker.makePod("kube-vip");
    const running = (): readonly string[] => docker.docker("ps", "-q", "--no-trunc").split("\n");
    const others = running().filter((id) => id !== container);
    const shell = localShell({ environment: { DOCKER_HOST: `unix://${docker.socket}` } });
    await typeAdvice(
      "finding pod-loses-certificate: docker",
      await lostLogin("cri-dockerd.sock", "/nowhere"),
      { shell },
    );
    expect(running()).toEqual(others);
  });

  it("removes a container that has crashed", async () => {
    const made = docker.makePod("etcd", "exit 1");
    docker.docker("wait", made.container);
    expect((await open().observe("etcd")).instances.map(({ id, state }) => [id, state])).toEqual([
      [made.container, "exited"],
    ]);
    expect(await open().stop("etcd", { graceSeconds: 1 })).toEqual([made.container]);
    expect((await open().observe("etcd")).instances).toEqual([]);
  });

  it("waits for the requested grace period, then sends SIGKILL", async () => {
    const made = docker.makePod("etcd", deafLine);
    const since = performance.now();
    expect(await open().stop("etcd", { graceSeconds: 1 })).toEqual([made.container]);
    expect(performance.now() - since).toBeGreaterThan(1000);
    expect((await open().observe("etcd")).instances).toEqual([]);
  });

  it("moves a manifest out and back, using the docker CLI if no kubelet stops the pod", async () => {
    const made = docker.makePod("etcd");
    const directory = join(docker.folder, "manifests");
    mkdirSync(directory);
    const manifest = join(directory, "etcd.yaml");
    writeFileSync(manifest, "kind: Pod\n", { mode: 0o640 });
    const before = statSync(manifest);
    await open(manifest).revive("etcd", { timeoutSeconds: 40 });
    const after = statSync(manifest);
    expect([after.ino, after.mode, after.mtimeMs]).toEqual([before.ino, before.mode, before.mtimeMs]);
    const left = docker.docker("ps", "-a", "-q", "--no-trunc").split("\n");
    expect([made.container, made.sandbox].filter((id) => left.includes(id))).toEqual([]);
  });

  it.each(["docker", "nerdctl"])(
    "restarts a pod with the script from plan --script through %s",
    { timeout: 900_000 },
    async (name) => {
      const directory = join(docker.folder, `script-${name}`);
      mkdirSync(directory);
      // nerdctl takes docker's arguments after the namespace. The script must pick the CLI that knows the pod, not
      // the first one.
      const shim = `#!/bin/sh\n[ "$1 $2" = '-n k8s.io' ] || exit 9\nshift 2\nDOCKER_HOST='unix://${docker.socket}' exec docker "$@"\n`;
      writeFileSync(join(directory, "nerdctl"), shim, { mode: 0o755 });
      const host = name === "docker" ? docker.socket : join(directory, "nobody");
      const path = `${name === "nerdctl" ? `${directory}:` : ""}${process.env["PATH"] ?? ""}`;
      const environment = { DOCKER_HOST: `unix://${host}`, PATH: path, CONTAINERD_ADDRESS: "/nowhere" };
      const first = docker.makePod("etcd");
      const looked = await inScript(
        `choose_runtime etcd; id=$(containers etcd)
        in_etcd sh -c 'exit 3'; echo "$runtime $id $?"`,
        directory,
        environment,
      );
      expect(looked).toEqual({ code: 0, out: `${name} ${first.container} 3\n` });
      const cycled = inScript("cycle etcd 5", directory, environment);
      const idsOf = (...words: readonly string[]): readonly string[] =>
        docker.docker("ps", "-q", "--no-trunc", ...words).split("\n");
      if (name === "docker") {
        await expect
          .poll(() => idsOf("-a"), { timeout: 180_000 })
          .not.toEqual(
            expect.arrayContaining([expect.stringMatching(`${first.container}|${first.sandbox}`)]),
          );
      } else {
        await expect.poll(() => idsOf(), { timeout: 180_000 }).not.toContain(first.container);
        docker.docker("rm", "-f", first.container, first.sandbox);
      }
      const second = docker.makePod("etcd");
      expect(await cycled).toEqual({
        code: 0,
        out: `etcd: stopping\netcd: new container ${second.container} is running\n`,
      });
      // Run it again, as after a crash. The replacement container must not be stopped.
      expect(await inScript("cycle etcd 5", directory, environment)).toMatchObject({ code: 0 });
      expect(idsOf()).toContain(second.container);
      docker.docker("rm", "-f", second.container, second.sandbox);
    },
  );
});
