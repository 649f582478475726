// The drivers for real nodes find, stop, remove and restore a lab's pods through crictl and docker.
import { readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { openProcesses } from "../../src/drivers/runtime/open-processes.ts";
import { openLocalHost } from "../../src/drivers/ssh/local-host.ts";
import type { NodeProcesses, ProcessInstance } from "../../src/engine/ports/node-processes.ts";
import { openCri } from "../../src/lab/cri-client.ts";
import { lostLogin } from "../drivers/runtime/support/expired-kube-vip.ts";
import { localShell, typeAdvice } from "../support/type-advice.ts";

export interface Runtime {
  readonly name: "crictl" | "docker";
  /** The path under the host's root, as in the kubelet's flags, or null if they do not specify it. */
  readonly endpoint: string | null;
  readonly socket: string;
}

function processesOf(dir: string, { name, endpoint }: Runtime): NodeProcesses {
  const directory = "/etc/kubernetes/manifests";
  return openProcesses({
    host: openLocalHost({ name: "m1" }),
    root: join(dir, "m1"),
    consumers: ["etcd", "kube-scheduler"].map((consumer) => ({
      name: consumer,
      manifest: `${directory}/${consumer}.yaml`,
    })),
    runtimeEndpoint: endpoint,
    workDirectory: join(dir, "work"),
    runtime: name,
    find: (program) => (program === name ? join(dir, "bin", program) : null),
    fileCheckSeconds: 1,
    graceSeconds: 5,
    pollMs: 300,
  });
}

/** Needs a running, healthy single-host lab with that runtime. */
export function describeRuntime(dir: string, one: Runtime): void {
  describe("the lab's runtime", () => {
    it(`is queried and controlled through ${one.name}`, { timeout: 900_000 }, async () => {
      const processes = processesOf(dir, one);
      const running = async (consumer: string): Promise<ProcessInstance | undefined> =>
        (await processes.observe(consumer)).instances.find(({ state }) => state === "running");

      const found = await processes.observe("kube-scheduler");
      expect(found.through).toBe(`${one.name} ${join(dir, "m1", one.socket)}`);
      expect(found.instances).toMatchObject([
        { state: "running", image: "registry.k8s.io/kube-scheduler:v1.20.2" },
      ]);
      const etcd = await running("etcd");
      const first = found.instances[0]?.id ?? "";

      expect(await processes.stop("kube-scheduler", { graceSeconds: 5 })).toEqual([first]);
      await expect.poll(() => running("kube-scheduler"), { timeout: 180_000, interval: 500 }).toBeDefined();
      const second = (await running("kube-scheduler"))?.id ?? "";
      expect(second).not.toBe(first);
      expect((await processes.observe("kube-scheduler")).instances.map(({ id }) => id)).toEqual([second]);

      const manifest = join(dir, "m1/etc/kubernetes/manifests/kube-scheduler.yaml");
      const before = readFileSync(manifest, "utf8");
      await processes.revive("kube-scheduler", { timeoutSeconds: 30 });
      await expect
        .poll(async () => (await running("kube-scheduler"))?.id ?? second, {
          timeout: 180_000,
          interval: 500,
        })
        .not.toBe(second);
      expect(readFileSync(manifest, "utf8")).toBe(before);
      expect(readdirSync(join(dir, "m1/etc/kubernetes/.perennial-held"))).toEqual([]);
      expect((await running("etcd"))?.id).toBe(etcd?.id);
    });

    if (one.name !== "crictl") return;

    // The lab's crictl is a fake. For the real syntax, see docs/crictl.md and cmd/crictl/container.go in
    // kubernetes-sigs/cri-tools.
    it("restarts only the container of a pod whose credential has expired, as advised", async () => {
      const socket = join(dir, "m1", one.socket);
      const cri = openCri(socket);
      const running = async (isVip: boolean): Promise<readonly string[]> =>
        (await cri.containers()).flatMap(({ id, name, state }) =>
          state === "running" && (name === "vip") === isVip ? [id] : [],
        );
      const manifest = join(dir, "m1/etc/kubernetes/manifests/kube-vip.yaml");
      const spec = { containers: [{ name: "vip", image: "kube-vip:v0.8.9", command: ["sleep", "600"] }] };
      writeFileSync(
        manifest,
        JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name: "kube-vip" }, spec }),
      );
      const until = (count: number) =>
        vi.waitUntil(async () => (await running(true)).length === count, { timeout: 60_000, interval: 200 });
      onTestFinished(async () => {
        rmSync(manifest);
        await until(0).finally(() => cri.close());
      });
      await until(1);
      const [old, others] = [await running(true), await running(false)];
      const shell = localShell({ environment: { PATH: `${join(dir, "bin")}:${process.env["PATH"]}` } });
      await typeAdvice("finding pod-loses-certificate: crictl", await lostLogin("crio.sock", socket), {
        shell,
      });
      await until(1);
      expect(await running(true)).not.toEqual(old);
      expect(await running(false)).toEqual(others);
    });
  });
}
