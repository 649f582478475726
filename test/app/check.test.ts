// `check` on fixtures from real nodes: kubeadm-compatible tables and JSON fields, and exit codes.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { en } from "../../src/report/catalog/en.ts";
import { runCli } from "../support/cli.ts";
import { controlPlane, day, today } from "../support/control-plane.ts";
import { fixture, unpackFixtures } from "../support/fixtures.ts";

const now = Date.UTC(2026, 10, 22, 15, 40);

/** Before 1.24, kubeadm omits the CA of a kubeconfig. Perennial prints it, as later versions do. */
function withAuthorities(table: string): string {
  return table
    .split("\n")
    .map((line) =>
      /^\S+\.conf /.test(line) ? line.replace(/d {36}no/, "d            ca                      no") : line,
    )
    .join("\n");
}

describe("check of a valid node", () => {
  it("prints kubeadm's two tables exactly, except for the CA column of kubeconfigs", async () => {
    const root = fixture("kubeadm-valid/m1");
    const expected = readFileSync(join(unpackFixtures(), "kubeadm-valid/check-expiration.txt"), "utf8");
    const { out, code } = await runCli(["check", "--root", root], { now });
    expect(code).toBe(0);
    const tables = withAuthorities(expected.trim());
    expect(tables).not.toBe(expected.trim());
    expect(out.startsWith(tables)).toBe(true);
  });

  it("returns arrays with exactly kubeadm's JSON fields", async () => {
    const { out } = await runCli(["check", "--root", fixture("kubeadm-valid/m1"), "-o", "json"], { now });
    const json = JSON.parse(out) as Record<
      "certificates" | "certificateAuthorities",
      readonly Record<string, unknown>[]
    >;
    expect(json).toMatchObject({
      kind: "CertificateExpirationInfo",
      apiVersion: "output.kubeadm.k8s.io/v1alpha3",
    });
    const fields = ["caName", "expirationDate", "externallyManaged", "missing", "name", "residualTime"];
    expect(json.certificates.map((row) => Object.keys(row).toSorted())).toEqual(
      json.certificates.map(() => fields),
    );
    expect(json.certificates).toHaveLength(10);
    expect(json.certificateAuthorities.map((row) => Object.keys(row).toSorted())).toEqual(
      json.certificateAuthorities.map(() => fields.slice(1)),
    );
    expect(json.certificates[0]).toEqual({
      name: "admin.conf",
      expirationDate: "2027-11-22T15:35:38Z",
      residualTime: 31_535_738,
      externallyManaged: false,
      caName: "ca",
      missing: false,
    });
  });
});

describe("exit codes", () => {
  it("exits with 3 if certificates have expired or are about to expire", async () => {
    expect((await runCli(["check", "--root", fixture("kubeadm-ha-expired/m1")], { now })).code).toBe(3);
    const root = await controlPlane();
    expect((await runCli(["check", "--root", root], { now: today })).code).toBe(0);
    expect((await runCli(["check", "--root", root, "--within", "400d"], { now: today })).code).toBe(3);
  });

  it("--at evaluates another date without changing the clock", async () => {
    const root = fixture("kubeadm-valid/m1");
    const at = async (date: string): Promise<number> =>
      (await runCli(["check", "--root", root, "--at", date], { now })).code;
    expect([await at("2027-10-01"), await at("2027-11-01"), await at("2027-11-23")]).toEqual([0, 3, 3]);
    const { out } = await runCli(["check", "--root", root, "--at", "2027-11-23"], { now });
    expect(out).toContain("Nov 22, 2027");
    const json = await runCli(["check", "--root", root, "--at", "2027-11-23", "-o", "json"], { now });
    expect(JSON.parse(json.out)).toMatchObject({
      findings: expect.arrayContaining([expect.objectContaining({ code: "certificate-expired" })]) as unknown,
    });
  });

  it("leads from a future --at to a renewal that works today", async () => {
    const root = await controlPlane();
    const lastCommand = async (args: readonly string[]): Promise<string[]> => {
      const { out } = await runCli(args, { now: today });
      return /.* perennial (.*)\n$/.exec(out)?.[1]?.split(" ") ?? [];
    };
    const at = new Date(today + 400 * day).toISOString();
    const check = await lastCommand(["check", "--root", root, "--at", at]);
    expect(check).toEqual(["check", "--within", "430d", "--root", root]);
    expect(await lastCommand(check)).toEqual(["renew", "--within", "430d", "-f", "cluster.yaml"]);

    const distant = await lastCommand(["check", "--root", root, "--at", "9999-01-01"]);
    expect((await runCli(distant, { now: today })).code).toBe(3);
  });

  it("adds no advice for today to a past --at, or to a future date without problems", async () => {
    const root = await controlPlane();
    const check = (clock: number, at: number) =>
      runCli(["check", "--root", root, "--at", new Date(at).toISOString()], { now: clock });
    const results = [await check(today + 401 * day, today + 400 * day), await check(today, today + day)];
    expect(results.map(({ code, out }) => [code, out.includes("--within")])).toEqual([
      [3, false],
      [0, false],
    ]);
  });

  it.each(["hosted-mesh-expired", "tos-expired"])(
    "reports that %s is not a node and suggests a next step",
    async (name) => {
      const root = fixture(name);
      const { code, out, err } = await runCli(["check", "--root", root], { now });
      expect([code, out]).toEqual([1, ""]);
      expect(err).toContain(`error: ${en.errors["not-a-node"]({ root })}`);
      expect(err).toMatch(/\nhint: /);
    },
  );
});
