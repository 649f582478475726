// Hosts without namespaces, on 127.0.0.0/8, with an etcd that reads its files only at startup. Also covers
// the arguments that a multi-host lab refuses.
import type { X509Certificate } from "node:crypto";
import { existsSync, mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "node:tls";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { makeReason } from "../../src/core/model/reason.ts";
import { readLab } from "../../src/lab/lab-file.ts";
import { reasonText } from "../../src/report/reason-text.ts";
import { runCli } from "../support/cli.ts";
import { forceLabDown, lab, quickLab, statusOf, stored, traces } from "../support/hosts-lab.ts";
import { needs } from "../support/prerequisites.ts";

const base = mkdtempSync(join(tmpdir(), "hosts-"));

function served(host: string, port: number): Promise<X509Certificate | null> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, rejectUnauthorized: false }, () => {
      resolve(socket.getPeerX509Certificate() ?? null);
      socket.destroy();
    });
    socket.once("error", () => resolve(null));
  });
}

describe("hosts on loopback addresses, with an etcd that does not reload its files", needs("lab"), () => {
  const dir = join(base, "_l 1");

  beforeAll(async () => {
    const words = ["--hosts", "2", "--workers", "1", "--loopback", "--etcd-31", ...quickLab];
    expect(await lab(dir, "up", ...words)).toMatchObject({ code: 0, err: "" });
  }, 900_000);

  afterAll(() => forceLabDown(dir));

  it("are all healthy on separate addresses, and cluster.yaml names their roots", async () => {
    expect(await statusOf(dir)).toMatchObject({
      kind: "loopback",
      etcd: { members: 2, healthy: 2 },
      workers: { count: 1, ready: 1 },
    });
    const { hosts } = readLab(dir);
    expect(new Set(hosts.map(({ address }) => address)).size).toBe(3);
    expect(hosts.every(({ address }) => address?.startsWith("127."))).toBe(true);
    const text = readFileSync(join(dir, "cluster.yaml"), "utf8");
    expect(text).toContain(`root: ${join(dir, "m2")}`);
    expect(text).not.toContain("ssh:");
    expect(text).toMatch(/^name: lab_l-1$/m);
  });

  it("do not pick up a renewed etcd certificate", async () => {
    const { address = "", ports } = readLab(dir).hosts[0]!;
    const before = stored(dir, "m1", "etcd/peer.crt").serialNumber;
    expect(await runCli(["renew", "etcd-peer", "--root", join(dir, "m1"), "--yes"])).toMatchObject({
      code: 0,
    });
    expect(stored(dir, "m1", "etcd/peer.crt").serialNumber).not.toBe(before);
    expect((await served(address, ports.etcdPeer))?.serialNumber).toBe(before);
  });

  it("are down once the etcd CA has expired", { timeout: 900_000 }, async () => {
    expect((await lab(dir, "expire", "--ca", "etcd-ca")).code).toBe(0);
    expect(await statusOf(dir)).toMatchObject({
      etcd: { healthy: 0, hasQuorum: false },
      apiServers: { healthy: 0 },
      workers: { ready: null },
    });
  });

  it("are gone after `down`", async () => {
    const known = readLab(dir);
    expect(await lab(dir, "down")).toMatchObject({ code: 0, err: "" });
    expect(traces(known)).toEqual([]);
  });
});

describe("arguments that a multi-host lab refuses", () => {
  const refused = [
    { words: ["--hosts", "0"], says: reasonText(makeReason("expect-integer", { min: 1, max: 7 }), "en") },
    { words: ["--workers", "1"], says: reasonText(makeReason("expect-hosts-flag"), "en") },
    {
      words: ["--hosts", "2", "--ipv6", "--loopback"],
      says: reasonText(makeReason("expect-lab-prerequisites"), "en"),
    },
  ] as const;

  it.each(refused)("$words", async ({ words, says }) => {
    const dir = join(base, "none");
    const { code, err } = await runCli(["lab", "up", ...words, "--dir", dir]);
    expect(code).toBe(2);
    expect(err).toContain(says);
    expect(existsSync(dir)).toBe(false);
  });
});
