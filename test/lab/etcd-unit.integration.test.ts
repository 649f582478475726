// A real etcd, started as its unit specifies, is snapshotted, renewed while running, and verified through its
// listeners.
import { type ChildProcess, spawn } from "node:child_process";
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { en } from "../../src/report/catalog/en.ts";
import { anyValue, messagePattern } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { etcdUnitHost } from "../support/external-etcd.ts";
import { freePorts } from "../support/free-ports.ts";
import { needs } from "../support/prerequisites.ts";

const running: ChildProcess[] = [];

afterAll(() => {
  for (const child of running) child.kill("SIGKILL");
});

/** Starts a single-member cluster on loopback, and returns its flags as the node sees them. */
async function alone(root: string): Promise<readonly string[]> {
  const [client, peer] = await freePorts(2);
  const file = join(root, "etc/systemd/system/etcd.service");
  const text = readFileSync(file, "utf8")
    .replaceAll(/(client-urls=)\S+/g, `$1https://127.0.0.1:${client}`)
    .replaceAll(/(peer-urls=)\S+/g, `$1https://127.0.0.1:${peer}`)
    .replace(/(initial-cluster=)\S+/, `$1etcd-1=https://127.0.0.1:${peer}`);
  writeFileSync(file, text);
  return text.match(/--\S+/g) ?? [];
}

describe("a running etcd outside of pods", needs("lab"), () => {
  it("presents its new pair to clients and peers without a restart", async () => {
    const root = etcdUnitHost("m1", "flags");
    const flags = await alone(root);
    // It has expired, so the first renewal changes files only.
    expect((await runCli(["renew", "--root", root, "--yes"])).code).toBe(0);
    mkdirSync(join(root, "var/lib/etcd"), { recursive: true, mode: 0o700 });
    symlinkSync("/proc", join(root, "proc"));
    const own = flags.map((flag) => flag.replace(/=(\/(?:etc|var)\/)/, `=${root}$1`));
    const child = spawn("etcd", own, { stdio: ["ignore", "ignore", "pipe"] });
    running.push(child);
    await new Promise<void>((resolve, reject) => {
      child.once("exit", () => reject(new Error("etcd has ended")));
      child.stderr?.on("data", (data: Buffer) => {
        if (data.includes("ready to serve client requests") || data.includes("serving client")) resolve();
      });
    });

    const renewed = await runCli(["renew", "etcd-server", "--root", root, "--probe", "--yes", "--verbose"]);
    const output = `${renewed.out}${renewed.err}`;
    expect([renewed.code, output]).toEqual([
      0,
      expect.stringMatching(
        messagePattern(`[snapshot] ${en.live.events.snapshot(anyValue, anyValue, "snapshot")}`),
      ),
    ]);
    expect(output).toContain(en.live.events.process.reloaded("etcd"));
    expect(output).toContain(en.live.events.proved(2, false, null));
    expect(child.exitCode).toBeNull();
  });
});
