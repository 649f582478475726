// Restarting a static pod by moving its manifest, with a real kubelet and containerd.
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { openProcesses } from "../../../src/drivers/runtime/open-processes.ts";
import { openLocalHost } from "../../../src/drivers/ssh/local-host.ts";
import { freshFolder } from "../../support/fixtures.ts";
import { requireTestHost } from "./test-host.ts";

requireTestHost();

const manifests = "/etc/kubernetes/manifests";
const held = "/etc/kubernetes/.perennial-held";
const others = ["etcd", "kube-apiserver", "kube-controller-manager"];
const processes = openProcesses({
  host: openLocalHost({ name: "m1" }),
  consumers: [...others, "kube-scheduler"].map((name) => ({
    name,
    manifest: join(manifests, `${name}.yaml`),
  })),
  runtimeEndpoint: "unix:///run/containerd/containerd.sock",
  workDirectory: join(freshFolder(), "work"),
  pollMs: 100,
});

async function runningId(name: string): Promise<string | undefined> {
  const { instances } = await processes.observe(name);
  return instances.find(({ state }) => state === "running")?.id;
}

async function expectRestarted(name: string, previousId: string | undefined): Promise<void> {
  await expect.poll(async () => [undefined, previousId].includes(await runningId(name))).toBe(false);
}

it("restarts only that pod, and leaves its manifest unchanged", async () => {
  const manifest = join(manifests, "kube-scheduler.yaml");
  const [text, { mtimeMs, ino }] = [readFileSync(manifest, "utf8"), statSync(manifest)];
  const [before, otherIds] = [await runningId("kube-scheduler"), await Promise.all(others.map(runningId))];

  await processes.revive("kube-scheduler", { timeoutSeconds: 90 });

  expect(readFileSync(manifest, "utf8")).toBe(text);
  expect(statSync(manifest)).toMatchObject({ mtimeMs, ino, mode: 0o100600 });
  expect(readdirSync(held)).toEqual([]);
  await expectRestarted("kube-scheduler", before);
  expect(await Promise.all(others.map(runningId))).toEqual(otherIds);
});

it("puts the manifest back when the restart is aborted, and the API server returns", async () => {
  const before = await runningId("kube-apiserver");
  const controller = new AbortController();
  const restart = processes.revive("kube-apiserver", { timeoutSeconds: 90, signal: controller.signal });
  await expect.poll(() => existsSync(join(held, "kube-apiserver.yaml")), { interval: 20 }).toBe(true);

  controller.abort();

  await expect(restart).rejects.toThrow();
  await expect
    .poll(() => existsSync(join(manifests, "kube-apiserver.yaml")), { timeout: 100_000 })
    .toBe(true);
  await expectRestarted("kube-apiserver", before);
  const readiness = () => spawnSync("kubectl", ["get", "--raw", "/readyz"], { encoding: "utf8" }).stdout;
  await expect.poll(readiness).toBe("ok");
});
