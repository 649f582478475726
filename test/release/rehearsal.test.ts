// A rehearsal of three expired control-plane nodes runs on their addresses, and is recovered as they would be.
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import type { HostsStatus } from "../../src/lab/hosts-status.ts";
import { en } from "../../src/report/catalog/en.ts";
import { anyValue, messagePattern } from "../support/catalog-patterns.ts";
import { runCli, spawnCli } from "../support/cli.ts";
import { freshFolder, unpackFixtures } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { check, collected } from "../support/rehearsal.ts";

/** A running rehearsal shows that the node is one of several etcd members, so its findings advise the renewal of all. */
function withoutAdvice(document: unknown): unknown {
  const { findings, ...rest } = document as { readonly findings: readonly object[] };
  return { ...rest, findings: findings.map((finding) => ({ ...finding, actions: [], next: [] })) };
}

describe("a running rehearsal", needs("lab-hosts", "openssl"), () => {
  const dir = join(freshFolder(), "l");
  const facts = freshFolder();
  const lab = (...words: readonly string[]) => spawnCli(["lab", ...words, "--dir", dir]);
  const names = ["m1", "m2", "m3"] as const;

  beforeAll(async () => {
    for (const name of names)
      await collected(join(unpackFixtures(), "kubeadm-ha-expired", name), `${name}.txt`, facts);
  });
  afterAll(async () => {
    await lab("down");
  });

  it("has the collected findings on the collected addresses, and no process is healthy", async () => {
    const up = await lab("up", "--like", facts, "--pace", "0.15");
    expect(up).toMatchObject({ code: 0, err: "" });
    for (const name of names)
      expect(withoutAdvice(await check(["--root", join(dir, name)]))).toEqual(
        withoutAdvice(await check(["--facts", join(facts, `${name}.txt`)])),
      );
    const { out } = await runCli(["lab", "status", "--dir", dir, "-o", "json"]);
    const { hosts, etcd } = JSON.parse(out) as HostsStatus;
    expect(hosts.map(({ address }) => address)).toEqual(["192.0.2.11", "192.0.2.12", "192.0.2.13"]);
    expect(etcd).toMatchObject({ members: 3, hasQuorum: false });
  });

  it("is recovered with one command, and everything is verified", async () => {
    const words = [
      "renew",
      "--yes",
      "-f",
      join(dir, "cluster.yaml"),
      "--state-dir",
      join(freshFolder(), "s"),
    ];
    const { code, out, err } = await spawnCli([...words, "--key-algorithm", "ECDSA-P256"]);
    expect({ code, err }).toEqual({ code: 0, err: "" });
    expect(out).toMatch(messagePattern(`[check] ${en.live.events.gate("quorum", anyValue)}`));
    await vi.waitFor(
      async () => {
        const status = await lab("status");
        expect(status.code, status.out).toBe(0);
      },
      { timeout: 180_000, interval: 700 },
    );
  });
});
