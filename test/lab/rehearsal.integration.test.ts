// A rehearsal recreates a node from its collected facts. `check` gives the same findings for both, and the
// rehearsal is renewed as the node would be.
import { X509Certificate, createPrivateKey } from "node:crypto";
import {
  lstatSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { cksum } from "../../src/core/checks/collected/collected-text.ts";
import { makeReason } from "../../src/core/model/reason.ts";
import { makeControlPlane } from "../../src/lab/control-plane.ts";
import { kubeadmDefaultPorts } from "../../src/lab/lab-node.ts";
import { inferSymlinks, toSafeNodePath } from "../../src/lab/rehearsal/node-paths.ts";
import { cliLabEn } from "../../src/report/catalog/lab/en.ts";
import { reasonText } from "../../src/report/reason-text.ts";
import { anyValue, messagePattern } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { fixture, freshFolder, unpackFixtures } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { check, collected, now } from "../support/rehearsal.ts";

interface Rehearsed {
  readonly root: string;
  readonly said: string;
}

/** Returns the tree of the only node in a files-only rehearsal of these facts. */
async function rehearsed(facts: string): Promise<Rehearsed> {
  const dir = join(freshFolder(), "l");
  const words = ["lab", "up", "--dir", dir, "--like", facts, "--files-only"];
  const { code, out, err } = await runCli(words, { now });
  expect({ code, err }).toEqual({ code: 0, err: "" });
  const name = readdirSync(dir).find((one) => lstatSync(join(dir, one)).isDirectory()) ?? "";
  return { root: join(dir, name), said: out };
}

/** RSA keys are slow to generate, so each tree is created once and only read. */
const known = new Map<string, Promise<Rehearsed & { readonly facts: string }>>();
function rehearsalOf(tree: string): Promise<Rehearsed & { readonly facts: string }> {
  const made =
    known.get(tree) ??
    collected(join(unpackFixtures(), tree)).then(async (facts) => ({ facts, ...(await rehearsed(facts)) }));
  known.set(tree, made);
  return made;
}

const read = (root: string, path: string): X509Certificate =>
  new X509Certificate(readFileSync(join(root, "etc/kubernetes/pki", path)));

describe("a rehearsal of collected files", needs("openssl"), () => {
  it.each([
    "kubeadm-ha-expired/m2",
    "kubeadm-half-done/m1",
    "kubeadm-external-ca-expired/m1",
    "kubeadm-ecdsa-expired/m1",
    "kubeadm-valid/m1",
  ])("of %s has the same findings as the facts", { timeout: 900_000 }, async (tree) => {
    const { facts, root } = await rehearsalOf(tree);
    const there = (await check(["--facts", facts])) as { readonly findings: readonly unknown[] };
    expect(there.findings.length).toBeGreaterThan(0);
    expect(await check(["--root", root])).toEqual(there);
  });

  it("has the node's names, dates and serials, a valid chain, and none of its keys", async () => {
    const original = join(unpackFixtures(), "kubeadm-ha-expired/m2");
    const { root, said } = await rehearsalOf("kubeadm-ha-expired/m2");
    for (const path of ["apiserver.crt", "etcd/server.crt", "front-proxy-client.crt", "ca.crt"]) {
      const [old, next] = [read(original, path), read(root, path)];
      for (const field of [
        "subject",
        "issuer",
        "subjectAltName",
        "validFrom",
        "validTo",
        "serialNumber",
      ] as const)
        expect(next[field]).toBe(old[field]);
      expect(next.publicKey.asymmetricKeyDetails).toEqual(old.publicKey.asymmetricKeyDetails);
      expect(next.publicKey.equals(old.publicKey)).toBe(false);
      const key = readFileSync(join(root, "etc/kubernetes/pki", path.replace(".crt", ".key")));
      expect(next.checkPrivateKey(createPrivateKey(key))).toBe(true);
    }
    expect(read(root, "apiserver.crt").verify(read(root, "ca.crt").publicKey)).toBe(true);
    expect(read(root, "apiserver.crt").checkIssued(read(root, "ca.crt"))).toBe(true);
    expect(said).toContain(cliLabEn.madeUp.key(16));
  });

  it("is renewed and verified as the node's own files would be", { timeout: 900_000 }, async () => {
    const { root } = await rehearsed(await collected(join(unpackFixtures(), "kubeadm-ecdsa-expired/m1")));
    const { code, err } = await runCli(["renew", "--root", root, "--yes"], { now });
    expect(err).toBe("");
    expect(code).toBe(0);
    expect(Date.parse(read(root, "apiserver.crt").validTo)).toBeGreaterThan(now);
  });

  it("of a lab node with certificates in a custom location has the same findings too", async () => {
    const tree = join(freshFolder(), "tree");
    const issuedAt = now - 375 * 86_400_000;
    const usual = {
      directory: tree,
      node: "cp-01.example",
      keySpec: "ECDSA-P256",
      ports: kubeadmDefaultPorts,
    };
    await makeControlPlane({ ...usual, issuedAt, pkiDir: "/srv/pki", etcdVersion: "3.1.18" });
    const facts = await collected(tree);
    const { root } = await rehearsed(facts);
    expect(await check(["--root", root])).toEqual(await check(["--facts", facts]));
    expect(readFileSync(join(root, "etc/kubernetes/manifests/etcd.yaml"))).toEqual(
      readFileSync(join(tree, "etc/kubernetes/manifests/etcd.yaml")),
    );
    expect(readdirSync(join(root, "srv/pki/etcd")).sort()).toEqual(
      readdirSync(join(tree, "srv/pki/etcd")).sort(),
    );
  });

  it("reproduces problems: a mismatched key, a foreign signature, corrupt files, links and modes", async () => {
    const tree = fixture("kubeadm-ecdsa-expired/m1");
    const pki = join(tree, "etc/kubernetes/pki");
    const other = join(unpackFixtures(), "kubeadm-valid/m1/etc/kubernetes/pki");
    writeFileSync(join(pki, "apiserver.key"), readFileSync(join(pki, "sa.key")));
    writeFileSync(
      join(pki, "apiserver-kubelet-client.crt"),
      readFileSync(join(other, "apiserver-kubelet-client.crt")),
    );
    writeFileSync(join(pki, "etcd/peer.key"), readFileSync(join(pki, "etcd/peer.key"), "utf8").slice(0, 300));
    rmSync(join(pki, "front-proxy-client.crt"));
    symlinkSync("/data/gone.crt", join(pki, "front-proxy-client.crt"));
    writeFileSync(join(pki, "etcd/server.crt"), "");
    mkdirSync(join(tree, "data"));
    writeFileSync(join(tree, "data/admin.conf"), readFileSync(join(tree, "etc/kubernetes/admin.conf")), {
      mode: 0o644,
    });
    rmSync(join(tree, "etc/kubernetes/admin.conf"));
    symlinkSync("/data/admin.conf", join(tree, "etc/kubernetes/admin.conf"));
    const facts = await collected(tree);
    const { root } = await rehearsed(facts);
    expect(await check(["--root", root])).toEqual(await check(["--facts", facts]));
    expect(readlinkSync(join(root, "etc/kubernetes/admin.conf"))).toBe("/data/admin.conf");
    expect(lstatSync(join(root, "data/admin.conf")).mode & 0o777).toBe(0o644);
  });

  it("does not write outside its tree, whatever the facts contain", async () => {
    const outside = join(freshFolder(), "outside");
    const section = (number: number, header: readonly string[], content: string): string => {
      const body = Buffer.from(`${header.join("\n")}\n\n${content}`).toString("base64");
      return `@${number} x\n${body}\n@${number} end ${cksum(body)} ${body.length}\n`;
    };
    const file = (number: number, path: string, more: readonly string[] = []): string =>
      section(
        number,
        [
          "kind file",
          `path ${path}`,
          "attributes 4777 0 0 4 1700000000",
          "form text",
          "state found",
          ...more,
        ],
        "evil",
      );
    const honest = readFileSync(await collected(join(unpackFixtures(), "kubeadm-ecdsa-expired/m1")), "utf8");
    const count = Number(/^=== perennial facts end (\d+)/m.exec(honest)?.[1]);
    const evil = [
      file(count + 1, `/../../../../../../../..${outside}/a`),
      file(count + 2, "/etc/kubernetes/pki2/b", [`link ${outside}/b`]),
      file(count + 3, "/etc/kubernetes/pki2/c", [`link ${outside}/c`]),
      file(count + 4, "/lab/init"),
      file(count + 5, "/etc/ssh/authorized_keys"),
    ];
    const facts = join(freshFolder(), "evil.txt");
    writeFileSync(
      facts,
      honest.replace(
        /^=== perennial facts end .*$/m,
        `${evil.join("")}=== perennial facts end ${count + 5} ===`,
      ),
    );
    const { root, said } = await rehearsed(facts);
    expect(() => lstatSync(outside)).toThrow("ENOENT");
    expect(() => lstatSync(join(root, "lab/init"))).toThrow("ENOENT");
    expect(said).toMatch(messagePattern(cliLabEn.madeUp["left-out"](anyValue)));
    expect(() => lstatSync(join(root, outside, "a"))).toThrow("ENOENT");
  });

  it("refuses options for another kind of lab, duplicate facts of one node, and damaged facts", async () => {
    const facts = await collected(join(unpackFixtures(), "kubeadm-ha-expired/m1"));
    const dir = join(freshFolder(), "l");
    const up = (...words: readonly string[]) => runCli(["lab", "up", "--dir", dir, ...words], { now });
    expect((await up("--files-only")).err).toContain(reasonText(makeReason("expect-like-flag"), "en"));
    expect((await up("--like", facts, "--hosts", "3")).err).toContain(
      reasonText(makeReason("expect-no-like-flag"), "en"),
    );
    expect((await up("--like", facts, facts, "--files-only")).err).toContain(
      reasonText(makeReason("expect-facts-per-node"), "en"),
    );
    writeFileSync(facts, readFileSync(facts, "utf8").replace(/=== perennial facts end.*/, ""));
    expect(await up("--like", facts, "--files-only")).toMatchObject({ code: 1 });
    expect(() => lstatSync(dir)).toThrow("ENOENT");
  });
});

describe("symlinks of a collected node", () => {
  it("link a directory if all its files agree and nothing else writes to it, and otherwise single files", () => {
    const moved = ["ca.crt", "etcd/ca.crt"].map((name) => ({
      path: `/etc/kubernetes/pki/${name}`,
      real: `/data/pki/${name}`,
    }));
    const alone = { path: "/root/.kube/config", real: "/etc/kubernetes/admin.conf" };
    expect(inferSymlinks([...moved, alone, { path: "/etc/kubernetes/admin.conf", real: null }])).toEqual([
      { path: "/etc/kubernetes/pki", target: "/data/pki" },
      { path: "/root/.kube/config", target: "/etc/kubernetes/admin.conf" },
    ]);
    expect(
      inferSymlinks([
        { path: "/etc/a", real: "/x/a" },
        { path: "/etc/b", real: "/x/b" },
      ]),
    ).toEqual([
      { path: "/etc/a", target: "/x/a" },
      { path: "/etc/b", target: "/x/b" },
    ]);
  });

  it("resolve only to paths under the root", () => {
    expect(toSafeNodePath("/etc/kubernetes/../../../etc/hostname")).toBe("/etc/hostname");
    for (const path of ["/", "/..", "/proc/1/mem", "/lab/x", "/etc/ssh/sshd_config", "/var/log/pods"])
      expect(toSafeNodePath(path)).toBeNull();
  });
});
