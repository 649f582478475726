// The CRI and ctr against a real containerd.
import { execSync } from "node:child_process";
import { once } from "node:events";
import {
  existsSync,
  mkdirSync,
  readFileSync,
  statSync,
  utimesSync,
  writeFileSync,
  symlinkSync,
} from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { openKubeClient } from "../../../src/drivers/kubernetes/client/open-kube-client.ts";
import { openProcesses } from "../../../src/drivers/runtime/open-processes.ts";
import { openLocalHost } from "../../../src/drivers/ssh/local-host.ts";
import type { NodeProcesses } from "../../../src/engine/ports/node-processes.ts";
import { makeAuthority } from "../../../src/lab/lab-issuer.ts";
import { containerExecPrefix, stopCommand } from "../../../src/report/commands/processes.ts";
import { authorityIn, controlPlane } from "../../support/control-plane.ts";
import { errorOf } from "../../support/errors.ts";
import { proxyToRuntime } from "../../support/fake-kubelet.ts";
import { freePorts } from "../../support/free-ports.ts";
import { kubeconfigText } from "../../support/kubeconfig-text.ts";
import { valid, years } from "../../support/machine-time.ts";
import { on } from "../../support/operator.ts";
import { needs } from "../../support/prerequisites.ts";
import { closeServers, https, servingPair } from "../../support/tls-server.ts";
import { typeAdvice } from "../../support/type-advice.ts";
import { addAgentContainer, expiredClient, kubeconfigFor, put } from "../../support/unlisted-leaves.ts";
import { startContainerd, type Containerd } from "./support/containerd.ts";
import { lostLogin } from "./support/expired-kube-vip.ts";
import { deafLine } from "./support/image.ts";
import { inScript } from "./support/script-functions.ts";

describe("a real containerd", needs("root", "containerd", "ctr", "runc", "busybox"), () => {
  let containerd: Containerd;
  beforeAll(async () => {
    containerd = await startContainerd();
  });
  afterAll(() => containerd?.stop());

  function open(runtime?: "cri" | "ctr"): NodeProcesses {
    return openProcesses({
      host: openLocalHost({ name: "m1" }),
      consumers: [
        ...["etcd", "kube-apiserver", "kube-scheduler", "kube-controller-manager"].map((name) => ({
          name,
          manifest: join(containerd.folder, "manifests", `${name}.yaml`),
        })),
        ...["cri", "ctr", "job"].map((pod) => ({
          name: `mon/${pod}/c`,
          manifest: null,
          isFromApi: true as const,
          namespace: "mon",
          pod,
          container: "c",
        })),
      ],
      runtimeEndpoint: `unix://${containerd.socket}`,
      workDirectory: join(containerd.folder, "work"),
      // Never use the machine's own containerd.
      sockets: { cri: [containerd.socket], docker: "/nowhere", containerd: containerd.socket },
      pollMs: 50,
      fileCheckSeconds: -4,
      graceSeconds: 5,
      find: (name) => (name === "ctr" ? "/usr/bin/ctr" : null),
      ...(runtime && { runtime }),
    });
  }
  const idsOf = async (consumer: string): Promise<readonly string[]> =>
    (await open("cri").observe(consumer)).instances.map(({ id }) => id);

  it("shows the same container through the CRI and through ctr, with the host's pid", async () => {
    const made = await containerd.makePod({ container: "kube-scheduler" });
    const [cri, ctr] = [
      await open("cri").observe("kube-scheduler"),
      await open("ctr").observe("kube-scheduler"),
    ];
    expect([cri.through, ctr.through]).toEqual([
      `cri unix://${containerd.socket}`,
      `ctr ${containerd.socket}`,
    ]);
    expect(cri.instances.map(({ id, state, image }) => ({ id, state, image }))).toEqual([
      { id: made.container, state: "running", image: "localhost/perennial-test:1" },
    ]);
    expect(ctr.instances.map(({ id, state, image }) => ({ id, state, image }))).toEqual([
      { id: made.container, state: "running", image: "localhost/perennial-test:1" },
    ]);
    const pid = cri.instances[0]?.pid ?? 0;
    expect(ctr.instances[0]?.pid).toBe(pid);
    expect(readFileSync(`/proc/${pid}/cmdline`, "utf8")).toContain("/bin/busybox");
    const startedAt = cri.instances[0]?.startedAt ?? 0;
    expect(Math.abs(startedAt - statSync(`/proc/${pid}`).ctimeMs)).toBeLessThan(10_000);
  });

  it("removes the container and its crashed predecessors through the CRI, stops the sandbox, and leaves other pods alone", async () => {
    const first = await containerd.makePod({ container: "etcd", line: "exit 1" });
    const second = await containerd.makePod({ container: "etcd", sandbox: first.sandbox, attempt: 1 });
    const other = await containerd.makePod({ container: "etcd", namespace: "default", pod: "etcd-0" });
    const daemon = await containerd.makePod({ container: "etcd", pod: "etcd-x", source: "api" });
    expect((await open("cri").observe("etcd")).instances.map(({ id, state }) => [id, state])).toEqual([
      [second.container, "running"],
      [first.container, "exited"],
    ]);
    expect([...(await open("cri").stop("etcd", { graceSeconds: 10 }))].sort()).toEqual(
      [first.container, second.container].sort(),
    );
    const left = containerd.ctr("containers", "ls", "-q").split("\n");
    expect([first.container, second.container].filter((id) => left.includes(id))).toEqual([]);
    // The kubelet stops it again, and an error would delay its sync.
    expect(left).toContain(first.sandbox);
    expect(containerd.ctr("tasks", "ls")).not.toMatch(new RegExp(`^${first.sandbox} .*RUNNING`, "m"));
    expect([other, daemon].flatMap(Object.values).every((id) => left.includes(id))).toBe(true);
    await expect(open("cri").stop("etcd", { graceSeconds: 10 })).rejects.toMatchObject({
      code: "process-not-found",
      params: { consumer: "etcd", through: `cri unix://${containerd.socket}` },
    });
  });

  it("removes a crash-looping container so that the next one starts without delay", async () => {
    const made = await containerd.makePod({ container: "kube-apiserver", line: "exit 1" });
    expect(await open("cri").stop("kube-apiserver", { graceSeconds: 10 })).toEqual([made.container]);
    expect(await idsOf("kube-apiserver")).toEqual([]);
  });

  it("stops only the container of a pod with expired credentials, using the advised command", async () => {
    const running = () =>
      containerd
        .ctr("tasks", "ls")
        .match(/^\S+(?= .*RUNNING)/gm)!
        .toSorted();
    const { sandbox, container: crashed } = await containerd.makePod({
      container: "kube-vip",
      line: "exit 1",
    });
    const { container } = await containerd.makePod({ container: "kube-vip", sandbox, attempt: 1 });
    await expect.poll(() => containerd.ctr("tasks", "ls")).not.toContain(crashed);
    const others = running().filter((id) => id !== container);
    await typeAdvice(
      "finding pod-loses-certificate: ctr",
      await lostLogin("containerd.sock", containerd.socket),
    );
    await expect.poll(running).toEqual(others);
  });

  it("stops only the container in another namespace that reads a renewed kubeconfig, using the advised command", async () => {
    const running = () =>
      containerd
        .ctr("tasks", "ls")
        .match(/^\S+(?= .*RUNNING)/gm)!
        .toSorted();
    const pod = { container: "agent", pod: "agent-x", source: "api" } as const;
    const { container } = await containerd.makePod({ ...pod, namespace: "monitoring" });
    await containerd.makePod({ ...pod, namespace: "default", uid: "other" });
    const others = running().filter((id) => id !== container);
    const root = await controlPlane();
    put(root, "opt/agent/kubeconfig", kubeconfigFor(root, await expiredClient(authorityIn(root, "ca"))));
    addAgentContainer(root, { namespace: "monitoring", pod: "agent-x" });
    symlinkSync(containerd.socket, join(root, "run/containerd/containerd.sock"));
    await typeAdvice("notice pod-restart-needed: ctr", () => on(root, "renew", "--yes"));
    await expect.poll(running).toEqual(others);
  });

  it.each(["cri", "ctr"] as const)(
    "stops one container of a DaemonSet in another namespace through %s",
    async (pod) => {
      const running = () =>
        containerd
          .ctr("tasks", "ls")
          .match(/^\S+(?= .*RUNNING)/gm)!
          .toSorted();
      const wish = { container: "c", pod, namespace: "mon", source: "api" } as const;
      const { container, sandbox } = await containerd.makePod({
        ...wish,
        labels: { "pod-template-generation": "1" },
      });
      await containerd.makePod({ ...wish, container: "sidecar", sandbox });
      await containerd.makePod({ ...wish, namespace: "default", uid: `other-${pod}` });
      const others = running().filter((id) => id !== container);
      expect(await open(pod).startability(`mon/${pod}/c`)).toEqual({ state: "can" });
      expect(await open(pod).stop(`mon/${pod}/c`, { graceSeconds: 5 })).toEqual([container]);
      await expect.poll(running).toEqual(others);
    },
  );

  it("leaves the restart of a Job's container to the operator", async () => {
    const labels = { "job-name": "job" };
    await containerd.makePod({ container: "c", pod: "job", namespace: "mon", source: "api", labels });
    expect(await open("cri").startability("mon/job/c")).toEqual({ state: "manual" });
  });

  it("accepts the advised commands without crictl", async () => {
    await containerd.makePod({ container: "kube-apiserver" });
    const container = (await open("cri").observe("kube-apiserver")).container!;
    expect(
      execSync(`${containerExecPrefix(container, "A=3")} sh -c 'echo $PATH'`, { encoding: "utf8" }),
    ).toBe("/bin\n");
    execSync(stopCommand(container));
    await expect
      .poll(() => open("cri").observe("kube-apiserver"))
      .toMatchObject({ instances: [{ state: "exited" }] });
    await open("cri").stop("kube-apiserver", { graceSeconds: 1 });
  });

  it("refuses two pods with the same container, and stops neither", async () => {
    const pods = ["kube-apiserver-m1", "kube-apiserver-m2"];
    const made = [];
    for (const pod of pods) made.push(await containerd.makePod({ container: "kube-apiserver", pod }));
    await expect(open().stop("kube-apiserver", { graceSeconds: 1 })).rejects.toMatchObject({
      code: "process-ambiguous",
      params: { consumer: "kube-apiserver", pods },
    });
    const { instances } = await open().observe("kube-apiserver");
    expect(instances.map(({ id, state }) => [id, state])).toEqual(
      made.reverse().map(({ container }) => [container, "running"]),
    );
  });

  it("stops through ctr with SIGTERM and then SIGKILL, and leaves removal to the CRI", async () => {
    const made = await containerd.makePod({ container: "kube-controller-manager", line: deafLine });
    const since = performance.now();
    expect(await open("ctr").stop("kube-controller-manager", { graceSeconds: 1 })).toEqual([made.container]);
    expect(performance.now() - since).toBeGreaterThan(1000);
    const { instances } = await open("cri").observe("kube-controller-manager");
    expect(instances.map(({ id, state }) => [id, state])).toEqual([[made.container, "exited"]]);
    expect(await open("cri").stop("kube-controller-manager", { graceSeconds: 1 })).toEqual([made.container]);
    expect(await idsOf("kube-controller-manager")).toEqual([]);
  });

  it("moves a manifest out and back, stopping the pod itself if no kubelet does", async () => {
    const directory = join(containerd.folder, "manifests");
    const manifest = join(directory, "kube-scheduler.yaml");
    mkdirSync(directory);
    writeFileSync(manifest, "kind: Pod\n", { mode: 0o640 });
    utimesSync(manifest, 1000, 2000);
    const before = statSync(manifest);
    await open("cri").revive("kube-scheduler", { timeoutSeconds: 30 });
    const after = statSync(manifest);
    expect([after.ino, after.mode, after.mtimeMs]).toEqual([before.ino, before.mode, before.mtimeMs]);
    const { instances } = await open("cri").observe("kube-scheduler");
    expect(instances.map(({ state }) => state)).toEqual(["exited"]);
  });

  it("finds the pod's processes by cgroup without a runtime CLI, ignoring others with the same name", async () => {
    const made = await containerd.makePod({ container: "busybox", pod: "shell-m1" });
    const other = await containerd.makePod({ container: "busybox", pod: "shell-m2", namespace: "default" });
    const directory = join(containerd.folder, "bare");
    mkdirSync(directory);
    const manifest = join(directory, "shell.yaml");
    writeFileSync(manifest, "kind: Pod\n");
    const bare = openProcesses({
      host: openLocalHost({ name: "m1" }),
      consumers: [{ name: "shell", container: "busybox", manifest }],
      runtimeEndpoint: `unix://${containerd.socket}`,
      workDirectory: join(containerd.folder, "work"),
      sockets: { cri: [containerd.socket], docker: "/nowhere", containerd: containerd.socket },
      pollMs: 50,
      fileCheckSeconds: 15,
      find: () => null,
    });
    // As the kubelet would, once it sees that the manifest is gone.
    const kubelet = expect
      .poll(() => existsSync(manifest), { timeout: 180_000, interval: 20 })
      .toBe(false)
      .then(() => bare.stop("shell", { graceSeconds: 5 }));
    await bare.revive("shell", { timeoutSeconds: 40 });
    expect(await kubelet).toEqual([made.container]);
    expect([
      existsSync(manifest),
      readFileSync(join(containerd.folder, "work", "bounce-shell.status"), "utf8"),
    ]).toEqual([true, expect.stringMatching(/^done /)]);
    const script = readFileSync(join(containerd.folder, "work", "bounce-shell.sh"), "utf8");
    expect(script).toContain("runtime='proc'");
    expect(script).toContain(made.container);
    expect(script).not.toContain(other.container);
    const tasks = containerd.ctr("tasks", "ls");
    expect(tasks).toMatch(new RegExp(`${other.container}\\s+\\d+\\s+RUNNING`));
  });

  it("restarts a pod through ctr with the script from plan --script", { timeout: 900_000 }, async () => {
    const directory = join(containerd.folder, "script");
    mkdirSync(directory);
    const environment = { CONTAINERD_ADDRESS: containerd.socket, DOCKER_HOST: "unix:///nowhere" };
    const first = await containerd.makePod({ container: "kube-controller-manager" });
    const looked = await inScript(
      `choose_runtime kube-controller-manager; id=$(containers kube-controller-manager)
      in_etcd sh -c 'exit 3'; echo "$runtime $id $?"`,
      directory,
      environment,
    );
    expect(looked).toEqual({ code: 0, out: `ctr ${first.container} 3\n` });
    const cycled = inScript("cycle kube-controller-manager 10", directory, environment);
    const isRunning = (): boolean =>
      new RegExp(`^${first.container} .*RUNNING`, "m").test(containerd.ctr("tasks", "ls"));
    await expect.poll(isRunning, { timeout: 180_000 }).toBe(false);
    const wish = { container: "kube-controller-manager", sandbox: first.sandbox, attempt: 1 };
    const second = await containerd.makePod(wish);
    expect(await cycled).toEqual({
      code: 0,
      out: `kube-controller-manager: stopping\nkube-controller-manager: new container ${second.container} is running\n`,
    });
  });

  it("kills a container through ctr if it outlives its grace period", { timeout: 900_000 }, async () => {
    const directory = join(containerd.folder, "script-deaf");
    mkdirSync(directory);
    const environment = { CONTAINERD_ADDRESS: containerd.socket, DOCKER_HOST: "unix:///nowhere" };
    // Use a unique name, because the test asserts that no such process remains.
    const made = await containerd.makePod({ container: "kube-deaf", pod: "deaf-m1", line: deafLine });
    const commands = `runtime=ctr process=kube-deaf; stop_container ${made.container} 1; echo $?; wait_for 10 is_gone; echo $?`;
    expect(await inScript(commands, directory, environment)).toEqual({ code: 0, out: "0\n0\n" });
  });

  it("forwards a port to an API client through the kubelet", async () => {
    const { sandbox } = await containerd.makePod({ container: "web" });
    const inner = createServer((socket) => socket.pipe(socket)).listen(0, "127.0.0.1");
    await once(inner, "listening");
    const authority = await makeAuthority("kubernetes", "ECDSA-P256", years);
    const api = await https(await servingPair(authority, valid), () => {}, {
      onUpgrade: (request, socket) => {
        const port = Number(new URL(request.url ?? "", "https://api").searchParams.get("ports"));
        void containerd.portForward(sandbox, port).then((url) => proxyToRuntime(url, request, socket));
      },
    });
    const kubeconfig = join(containerd.folder, "kubeconfig");
    writeFileSync(kubeconfig, kubeconfigText({ authority, port: api.port }));
    const kube = await openKubeClient({ environment: {}, kubeconfig, context: null });
    const connect = (port: number) =>
      kube.connect({ namespace: "kube-system", name: "web", port }, AbortSignal.timeout(60_000));

    const stream = await connect((inner.address() as AddressInfo).port);
    const sent = Buffer.alloc(200_000, "0123456789abcdef-");
    stream.write(sent);
    const chunks: Buffer[] = [];
    for await (const chunk of stream as AsyncIterable<Buffer>) {
      chunks.push(chunk);
      if (Buffer.concat(chunks).length >= sent.length) break;
    }
    expect(Buffer.concat(chunks).equals(sent)).toBe(true);

    inner.close();
    const [free = 0] = await freePorts(1);
    const refused = await connect(free);
    refused.resume();
    expect(await errorOf(once(refused, "end"))).toMatchObject({
      code: "endpoint-unreachable",
      params: { endpoint: `pod kube-system/web:${free}`, reason: "refused" },
    });
    kube.close();
    await closeServers();
  });
});
