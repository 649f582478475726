// Health checks of a real kube-apiserver that rejects anonymous requests, by the tool and by the script of `plan --script`.
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { gatherLiveInventory } from "../../src/app/snapshot/gather.ts";
import { openLocalPlace } from "../../src/app/target/local-place.ts";
import type { Reason } from "../../src/core/model/reason.ts";
import { nodeRuntime, scriptKubeconfig, scriptServed } from "../../src/core/shell/shell.gen.ts";
import { discoverLive } from "../../src/drivers/discovery/processes/live.ts";
import { openProbes } from "../../src/drivers/network/probes.ts";
import { choice, controlPlane, pki } from "../support/control-plane.ts";
import { type EtcdProcess, startEtcd } from "../support/etcd-server.ts";
import { freshFolder } from "../support/fixtures.ts";
import { freePorts } from "../support/free-ports.ts";
import { needs, programPath } from "../support/prerequisites.ts";

describe("an API server with --anonymous-auth=false", needs("api-server", "openssl"), () => {
  const made = {} as { root: string; port: number; etcd: EtcdProcess; server: ChildProcess };
  const endpoint = () => ({ scheme: "https", host: "127.0.0.1", port: made.port, serverName: null }) as const;

  async function checkHealth(root = made.root): Promise<Reason | null | undefined> {
    const place = openLocalPlace({
      root,
      node: null,
      allowLinksTo: [],
      environment: {},
      live: { runtime: null },
    });
    const live = await place.live(await gatherLiveInventory(place, choice, discoverLive), {});
    return live?.probes.checkHealth(endpoint(), "/readyz").then((failure) => failure && failure.reason);
  }

  function isHealthyForScript(user = "/etc/kubernetes/admin.conf kubernetes-admin"): boolean {
    const check = `answers https 127.0.0.1 ${made.port} GET /readyz ${user}`;
    const script = [nodeRuntime, scriptKubeconfig, scriptServed, check].join("\n");
    const env = { PATH: process.env["PATH"], ROOT: made.root, W: freshFolder() };
    return spawnSync("sh", ["-c", script], { env, stdio: "ignore" }).status === 0;
  }

  beforeAll(async () => {
    const root = await controlPlane();
    const [port = 0] = await freePorts(1);
    const etcd = await startEtcd();
    const flags = [
      "--anonymous-auth=false",
      "--authorization-mode=RBAC",
      `--etcd-servers=http://127.0.0.1:${etcd.port}`,
      `--secure-port=${port}`,
      "--bind-address=127.0.0.1",
      "--advertise-address=127.0.0.1",
      `--tls-cert-file=${pki(root, "apiserver.crt")}`,
      `--tls-private-key-file=${pki(root, "apiserver.key")}`,
      `--client-ca-file=${pki(root, "ca.crt")}`,
      "--service-account-issuer=https://kubernetes.default.svc",
      `--service-account-key-file=${pki(root, "sa.pub")}`,
      `--service-account-signing-key-file=${pki(root, "sa.key")}`,
      "--service-cluster-ip-range=10.96.0.0/16",
    ];
    const program = join(programPath("kubernetes"), "kube-apiserver");
    Object.assign(made, { root, port, etcd, server: spawn(program, flags, { stdio: "ignore" }) });
  });

  afterAll(async () => {
    made.server.kill("SIGKILL");
    await made.etcd.remove();
  });

  it("is healthy for a client certificate of the node, and never for an anonymous request", async () => {
    await expect.poll(() => checkHealth(), { timeout: 180_000, interval: 500 }).toBeNull();
    expect(isHealthyForScript()).toBe(true);
    expect(String((await openProbes().checkHealth(endpoint(), "/readyz"))?.reason)).toMatch(
      /^\/readyz returns 401/,
    );
    expect(isHealthyForScript("")).toBe(false);
  });

  it("tries the next certificate when one is malformed or rejected", async () => {
    const [root, other] = [await controlPlane(), await controlPlane({ node: "other" })];
    const admin = "etc/kubernetes/admin.conf";
    writeFileSync(join(root, admin), readFileSync(join(other, admin)));
    writeFileSync(join(root, "etc/kubernetes/super-admin.conf"), "{");
    expect(await checkHealth(root)).toBeNull();
    expect(String(await checkHealth(other))).toBe(
      "/readyz returns 401, and no client certificate on this node is accepted",
    );
  });

  it("is unhealthy without etcd", async () => {
    await made.etcd.stop();
    // The server waits 2 s for each of its two etcd checks, which may exceed the probe's deadline.
    await expect
      .poll(async () => String(await checkHealth()), { interval: 500 })
      .toMatch(/500: \[-\]etcd|no answer in time/);
    await expect
      .poll(async () => String((await openProbes().checkHealth(endpoint(), "/readyz"))?.reason))
      .toMatch(/^\/readyz returns 401/);
    expect(isHealthyForScript()).toBe(false);
  });
});
