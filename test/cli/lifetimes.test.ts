// The lifetime of new certificates: where it comes from, and that a change is shown in the summary of the plan.
import { utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { readValidityPeriod } from "../../src/core/formats/kubeadm-config.ts";
import type { Plan } from "../../src/core/model/plan/plan.ts";
import { encodeTime } from "../../src/core/pki/der-time.ts";
import { encodeBitString } from "../../src/core/pki/der-values.ts";
import { encodeSequence } from "../../src/core/pki/der.ts";
import { signerFor } from "../../src/core/pki/signatures.ts";
import { certificatePem } from "../../src/lab/lab-issuer.ts";
import { en } from "../../src/report/catalog/en.ts";
import { regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import {
  authorityIn,
  certificateIn,
  controlPlane,
  day,
  issuedAt,
  pki,
  today,
} from "../support/control-plane.ts";
import { etcdUnitHost } from "../support/external-etcd.ts";
import { freshFolder } from "../support/fixtures.ts";
import { expiredServer, kubeletPair, putPair } from "../support/unlisted-leaves.ts";

const daySeconds = day / 1000;
const twoYears = `apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
certificateValidityPeriod: 17520h0m0s
`;

/** The CAs are older than the certificates, as since kubeadm 1.31. */
const nodeWithLifetime = (days: number) =>
  controlPlane({ validitySeconds: days * daySeconds, caIssuedAt: issuedAt - 100 * day });
const run = (...args: readonly string[]) => runCli(args, { now: today });
const summary = async (...args: readonly string[]) =>
  (await run("plan", "apiserver", ...args)).out.split("\n").filter((line) => line.startsWith("Lifetime:"));

function configure(root: string): void {
  writeFileSync(join(root, "etc/kubernetes/kubeadm-config.yaml"), twoYears);
}

function clusterFile(root: string, validity: string): string {
  const path = join(freshFolder(), "cluster.yaml");
  const nodes = `nodes: [{name: m1, root: ${root}}]`;
  writeFileSync(path, `apiVersion: perennial/v1\nkind: Cluster\nname: c\nvalidity: ${validity}\n${nodes}\n`);
  return path;
}

async function renewedDays(root: string, ...args: readonly string[]): Promise<number> {
  expect(await run("renew", "apiserver", "--keep-key", "--yes", ...args)).toMatchObject({ code: 0 });
  const { notBefore, notAfter } = certificateIn(pki(root, "apiserver.crt"));
  return Math.round((notAfter - notBefore) / day);
}

describe("the lifetime of a new certificate", () => {
  it("follows kubeadm's configuration on the node, unless --validity is given", async () => {
    const root = await nodeWithLifetime(730);
    configure(root);
    expect(await summary("--root", root)).toEqual([]);
    expect(await renewedDays(root, "--root", root)).toBe(730);
    expect(await renewedDays(root, "--root", root, "--validity", "90d")).toBe(90);
  });

  it("stays the same for an etcd unit, which kubeadm does not renew, unless --validity is given", async () => {
    const root = etcdUnitHost("m1", "environment");
    const renew = async (...args: readonly string[]): Promise<number> => {
      expect(await run("renew", "--keep-key", "--yes", "--root", root, ...args)).toMatchObject({ code: 0 });
      const { notBefore, notAfter } = certificateIn(join(root, "opt/etcd/ssl/etcd.pem"));
      return Math.round((notAfter - notBefore) / day);
    };
    expect(await renew("--validity", "500d")).toBe(500);
    expect(await renew("--add-san", "etcd-server=192.0.2.99")).toBe(500);
  });

  it("does not end earlier because a SAN is added, unless the operator has set a lifetime", async () => {
    const root = await nodeWithLifetime(2000);
    const expiry = () => certificateIn(pki(root, "apiserver.crt")).notAfter;
    const before = expiry();

    const { code, out } = await run("renew", "--add-san", "a.example.com", "--yes", "--root", root);

    expect(code).toBe(0);
    expect(out).not.toMatch(/Lifetime:|expire earlier/);
    expect(Math.floor((expiry() - before) / day)).toBe(0);
    const cluster = ["-f", clusterFile(root, "500d"), "--state-dir", freshFolder()];
    expect(await renewedDays(root, ...cluster, "--add-san", "b.example.com")).toBe(500);
    expect(await renewedDays(root, "--root", root, "--add-san", "c.example.com", "--validity", "90d")).toBe(
      90,
    );
    expect(await renewedDays(root, "--root", root, "--add-san", "d.example.com")).toBe(365);
  });

  it("follows the cluster file before kubeadm's configuration", async () => {
    const root = await nodeWithLifetime(730);
    configure(root);
    const file = clusterFile(root, "3y");
    expect(await summary("-f", file)).toEqual([expect.stringMatching(/1095 days.*cluster file.*730 days/)]);
    expect(await renewedDays(root, "-f", file, "--state-dir", freshFolder())).toBe(1095);
  });

  it("is shortened to the CA's expiry date, and not refused, if it is only configured", async () => {
    const { code, out } = await run(
      "plan",
      "--all",
      "-f",
      clusterFile(await controlPlane(), "100y"),
      "-o",
      "json",
    );
    expect(code).toBe(0);
    expect((JSON.parse(out) as Plan).notices.map((notice) => notice.code)).toContain("validity-capped");
  });

  it.each(["0d", "two years"])("is rejected in a cluster file as %s, with its line", async (validity) => {
    const { code, err } = await run("plan", "-f", clusterFile(await controlPlane(), validity));
    expect(code).toBe(2);
    expect(err).toContain(`line 4: validity: invalid duration ${validity}`);
  });
});

describe.each([
  ["is after its notAfter", today - 35 * day],
  ["equals its notAfter", today - 5 * day],
])("a certificate whose notBefore %s", (_, notAfter) => {
  const notBefore = today - 5 * day;

  /** Signs the certificate again with these dates, which the product's issuer refuses. */
  function redate(root: string, path: string): void {
    const old = certificateIn(path);
    const validity = (...dates: readonly number[]) => encodeSequence(...dates.map(encodeTime));
    const tbs = Buffer.from(old.tbsDer);
    tbs.set(validity(notBefore, notAfter), tbs.indexOf(validity(old.notBefore, old.notAfter)));
    const signer = signerFor(authorityIn(root, "ca").key);
    const certificateDer = encodeSequence(tbs, signer.algorithmDer, encodeBitString(signer.sign(tbs)));
    writeFileSync(path, certificatePem({ certificateDer }));
    expect(certificateIn(path)).toMatchObject({ notBefore, notAfter });
  }

  it("has no old lifetime in the plan, and gets the default one", async () => {
    const root = await controlPlane();
    redate(root, pki(root, "apiserver.crt"));
    expect(await summary("--root", root)).toEqual([]);
    expect(await renewedDays(root, "--root", root)).toBe(365);
  });

  it("gets the default lifetime where the old one would be kept", async () => {
    const root = await controlPlane();
    const path = join(root, kubeletPair[0]);
    putPair(root, kubeletPair, await expiredServer(authorityIn(root, "ca")));
    redate(root, path);
    expect(await run("renew", "--yes", "--root", root)).toMatchObject({ code: 0 });
    const renewed = certificateIn(path);
    expect(Math.round((renewed.notAfter - renewed.notBefore) / day)).toBe(365);
  });
});

describe("the summary of a plan", () => {
  it("shows the old and the new lifetime, and the flag that keeps the old one", async () => {
    const root = await nodeWithLifetime(730);
    expect(await summary("--root", root)).toEqual([
      expect.stringMatching(
        regex`^\S+ +365 .* 730 .* 1 .*; ${en.actions["keep-lifetime"]({ option: "--validity 730d" })}$`,
      ),
    ]);
    expect(await summary("--root", root, "--validity", "730d")).toEqual([]);
  });

  it("advises a --validity that the CA allows", async () => {
    const root = await nodeWithLifetime(3650);
    expect(await summary("--root", root)).toEqual([
      expect.stringMatching(regex`${en.actions["longest-lifetime"]({ option: "--validity 3540d" })}$`),
    ]);
    expect(await run("plan", "apiserver", "--root", root, "--validity", "3540d")).toMatchObject({ code: 0 });
  });

  it("does not mistake the age of the CA for a lifetime where kubeadm backdated the certificate to it", async () => {
    // Renewed by kubeadm 1.30 in the cluster's third year.
    const start = today - 800 * day;
    const root = await controlPlane({
      issuedAt: start,
      caIssuedAt: start,
      validitySeconds: 1100 * daySeconds,
    });
    const writeAt = (at: number): void => {
      for (const file of ["apiserver.crt", "apiserver.key"])
        utimesSync(pki(root, file), at / 1000, at / 1000);
    };
    writeAt(start + 735 * day);
    expect(await summary("--root", root)).toEqual([]);
    writeAt(start);
    expect(await summary("--root", root)).toEqual([expect.stringContaining("instead of 1100 days")]);
  });
});

describe("kubeadm's certificateValidityPeriod", () => {
  it.each([
    [twoYears, 730 * daySeconds],
    [twoYears.replace("certificateValidityPeriod", "caCertificateValidityPeriod"), null],
    [twoYears.replace("17520h0m0s", "0s"), null],
    [twoYears.replace("ClusterConfiguration", "JoinConfiguration"), null],
    ["{", null],
  ])("is read from a ClusterConfiguration only: %#", (text, seconds) => {
    expect(readValidityPeriod(text)).toBe(seconds);
  });
});
