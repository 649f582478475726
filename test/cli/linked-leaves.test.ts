// Certificates that have symbolic or hard links.
import { linkSync, mkdirSync, readlinkSync, renameSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { en } from "../../src/report/catalog/en.ts";
import { catalogPattern, multilineRegex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { authorityIn, certificateIn, controlPlane } from "../support/control-plane.ts";
import { fixture } from "../support/fixtures.ts";
import { on } from "../support/operator.ts";
import { expiredClient, put, putPair } from "../support/unlisted-leaves.ts";

function addUnit(root: string, name: string, [certificate, key]: readonly [string, string]): void {
  const command = `/usr/bin/${name} --tls-cert-file=/${certificate} --tls-key-file=/${key}`;
  put(root, `etc/systemd/system/${name}.service`, `[Service]\nExecStart=${command}\n`);
  mkdirSync(join(root, "etc/systemd/system/multi-user.target.wants"), { recursive: true });
  symlinkSync(`../${name}.service`, join(root, `etc/systemd/system/multi-user.target.wants/${name}.service`));
}

async function addService(root: string, name: string): Promise<readonly [string, string]> {
  const files = [`opt/${name}/tls.crt`, `opt/${name}/tls.key`] as const;
  putPair(root, files, await expiredClient(authorityIn(root, "ca"), { commonName: name }));
  addUnit(root, name, files);
  return files;
}

describe("a pair behind certbot's symbolic links", () => {
  const live = ["opt/sym/live/cert.pem", "opt/sym/live/privkey.pem"] as const;
  const options = "--allow-links-to /opt/sym/archive/c1.crt --allow-links-to /opt/sym/archive/c1.key";

  async function setUp(): Promise<string> {
    const root = await controlPlane();
    putPair(
      root,
      ["opt/sym/archive/c1.crt", "opt/sym/archive/c1.key"],
      await expiredClient(authorityIn(root, "ca")),
    );
    mkdirSync(join(root, "opt/sym/live"));
    symlinkSync("../archive/c1.crt", join(root, live[0]));
    symlinkSync("../archive/c1.key", join(root, live[1]));
    addUnit(root, "sym", live);
    return root;
  }

  it.each([[[]], [["all"]]])("does not block the renewal of other certificates (renew %j)", async (names) => {
    const root = await setUp();
    const [other] = await addService(root, "other");
    const { code, err } = await on(root, "renew", ...names, "--yes");
    expect(err).toMatch(/skipped.*opt\/sym\/live\/cert.pem/);
    expect(code).toBe(3);
    expect(certificateIn(join(root, other)).notAfter).toBeGreaterThan(Date.now());
    expect(certificateIn(join(root, live[0])).notAfter).toBeLessThan(Date.now());
  });

  it("is renewed with the advised options, and then needs no attention", async () => {
    const root = await setUp();
    for (const args of [["check"], [], ["plan"], ["renew", "--yes"]]) {
      const { out, err } = await on(root, ...args);
      const advice = `${out}${err}`.split("\n").filter((line) => line.includes("--allow-links-to"));
      expect(advice).not.toEqual([]);
      for (const line of advice) expect(line).toContain(options);
    }
    expect(await on(root, "renew", live[0], ...options.split(" "), "--yes")).toMatchObject({ code: 0 });
    expect(readlinkSync(join(root, live[0]))).toBe("../archive/c1.crt");
    expect(await on(root, "check")).toMatchObject({ code: 0 });
    expect(await on(root)).toMatchObject({ code: 0 });
  });
});

it("reports that a hard-linked pair with two consumers becomes two pairs", async () => {
  const root = await controlPlane();
  const first = await addService(root, "gw1");
  const second = ["opt/gw2/tls.crt", "opt/gw2/tls.key"] as const;
  mkdirSync(join(root, "opt/gw2"));
  for (const half of [0, 1] as const) linkSync(join(root, first[half]), join(root, second[half]));
  addUnit(root, "gw2", second);
  const { code, out } = await on(root, "renew", "--yes");
  expect(code).toBe(0);
  expect(out).toMatch(
    multilineRegex`^Done: [^]*${catalogPattern(en.plan.notices["hard-links-split"], { paths: ["/opt/gw1/tls.crt", "/opt/gw2/tls.crt"], node: "m1" })}`,
  );
  for (const [path] of [first, second])
    expect(certificateIn(join(root, path)).notAfter).toBeGreaterThan(Date.now());
});

describe("a certificate directory that was moved to a data disk", () => {
  function setUp(): string {
    const root = fixture("kubeadm-ecdsa-expired/m1");
    mkdirSync(join(root, "data"));
    renameSync(join(root, "etc/kubernetes/pki"), join(root, "data/pki"));
    symlinkSync("/data/pki", join(root, "etc/kubernetes/pki"));
    return root;
  }

  it("is renewed by the last line with the one option that the advice names, and then needs no attention", async () => {
    const root = setUp();
    const { out } = await on(root);
    const [options = ""] = /--allow-links-to .*?(?= to allow)/s.exec(out) ?? [];
    const [, last = ""] = /add it to this command: perennial (.*)/.exec(out) ?? [];
    expect(options).toBe("--allow-links-to /data/pki");

    expect(await runCli(`${last} ${options} --yes`.split(" "))).toMatchObject({ code: 0 });

    const checked = await on(root, "check");
    expect(checked.code).toBe(0);
    expect(checked.out.match(/--allow-links-to/g)).toHaveLength(1);
  });

  it("is rolled back without repeating the option", async () => {
    const root = setUp();
    await on(root, "renew", "--allow-links-to", "/data/pki", "--yes");

    expect(await on(root, "rollback", "last", "--yes")).toMatchObject({ code: 0 });

    expect(certificateIn(join(root, "data/pki/apiserver.crt")).notAfter).toBeLessThan(Date.now());
  });
});
