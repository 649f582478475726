// Builds the real image, for which npm downloads Node.js, and runs it in a real dockerd.
import { spawn } from "node:child_process";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { followJob } from "../../src/app/target/follow-job.ts";
import { type Docker, startDocker } from "../drivers/runtime/support/docker.ts";
import { finished } from "../support/cli.ts";
import { failureOf } from "../support/errors.ts";
import { memoryCluster } from "../support/memory-cluster.ts";
import { needs } from "../support/prerequisites.ts";
import { typeAdvice } from "../support/type-advice.ts";

describe("a real docker", needs("root", "dockerd", "docker", "containerd", "ctr", "runc", "busybox"), () => {
  let docker: Docker;
  beforeAll(async () => {
    docker = await startDocker();
  });
  afterAll(() => docker?.stop());

  it("runs a Job's missing image after it is built and loaded as advised", async () => {
    const root = join(import.meta.dirname, "../..");
    const { version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as { version: string };
    const image = `perennial:${version}`;
    const job = { metadata: { name: "renew", namespace: "default" } };
    const status = { containerStatuses: [{ image, state: { waiting: { reason: "ErrImagePull" } } }] };
    const kube = {
      ...memoryCluster().client,
      get: async () => job,
      async *pages() {
        yield [{ ...job, spec: { nodeName: "m1" }, status }];
      },
    };
    const timer = { elapsedMs: () => 0, sleep: (ms: number) => sleep(ms) };
    const lacking = failureOf(() =>
      followJob(kube, job, { timer, signal: AbortSignal.timeout(60_000), onText: () => {} }),
    );
    const FILE = join(root, `dist-packages/perennial-${version}-image-linux-${process.arch}.tar`);
    rmSync(FILE, { force: true });
    const env = { ...process.env, DOCKER_HOST: `unix://${docker.socket}` };
    const shell = (command: string) => finished(spawn("sh", ["-c", command], { cwd: root, env }));
    await typeAdvice("error job-not-started: npm, docker", lacking, { shell, fill: { FILE } });
    expect(
      docker.docker("run", "--rm", "--pull", "never", "--network", "none", image, "--version"),
    ).toContain(version);
  });
});
