// An expired CA gets a new certificate for its existing key. The result is verified with openssl and byte by
// byte, and a rollback restores the original.
import { execFileSync } from "node:child_process";
import { copyFileSync, readFileSync, readdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { parseKubeconfig } from "../../src/core/formats/kubeconfig.ts";
import { subjectKeyId } from "../../src/core/pki/extensions.ts";
import { en } from "../../src/report/catalog/en.ts";
import { catalogPattern, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { certificatesIn, certificateIn, controlPlane, day, issuedAt, pki } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { snapshotTree } from "../support/tree.ts";

/** Its CAs expired five days ago, but none of the certificates that they signed has. */
const expired = { caValiditySeconds: (5 * day) / 1000 };
const leaves = {
  ca: ["apiserver.crt", "apiserver-kubelet-client.crt"],
  "etcd/ca": ["etcd/server.crt", "etcd/peer.crt", "etcd/healthcheck-client.crt", "apiserver-etcd-client.crt"],
  "front-proxy-ca": ["front-proxy-client.crt"],
} as const;

function openssl(...args: readonly string[]): string {
  return execFileSync("openssl", args, { encoding: "utf8", stdio: ["ignore", "pipe", "pipe"] });
}

async function renew(root: string, ...args: readonly string[]): ReturnType<typeof runCli> {
  return runCli(["renew", ...args, "--root", root]);
}

/** Returns the last line of a command's output. */
function lastLine({ out, err }: { readonly out: string; readonly err: string }): string {
  return (err === "" ? out : err).trimEnd().split("\n").at(-1) ?? "";
}

describe("a node with expired CAs", () => {
  it("has the same number of renewals in the plan and in the result", async () => {
    const root = await controlPlane(expired);

    const { out } = await renew(root, "--ca", "ca", "--ca", "etcd-ca", "--ca", "front-proxy-ca", "--yes");

    expect(out.match(/^(?:Plan|Done): \d+/gm)).toEqual(["Plan: 3", "Done: 3"]);
  });

  it(
    "gets the same advice from every command, and that advice makes it healthy",
    needs("openssl"),
    async () => {
      const root = await controlPlane(expired);
      const before = snapshotTree(root);
      const command = `renew --ca ca --ca etcd-ca --ca front-proxy-ca --root ${root}`;
      for (const args of [["check"], ["renew"], ["renew", "--all", "--yes"], ["diagnose"]]) {
        const answer = await runCli([...args, "--root", root]);
        expect([args, lastLine(answer)]).toEqual([args, expect.stringContaining(`perennial ${command}`)]);
        expect(answer.code).not.toBe(0);
      }
      expect((await runCli(["--root", root])).out).toContain(`\nNext: perennial ${command}\n`);
      expect(snapshotTree(root)).toEqual(before);

      expect((await runCli([...command.split(" "), "--ca-validity", "3650d", "--yes"])).code).toBe(0);
      expect((await runCli(["check", "--root", root])).code).toBe(0);
      for (const [authority, names] of Object.entries(leaves))
        for (const name of names)
          expect(openssl("verify", "-CAfile", pki(root, `${authority}.crt`), pki(root, name))).toContain(
            ": OK",
          );

      expect((await runCli(["rollback", "last", "--yes", "--root", root])).code).toBe(0);
      expect(snapshotTree(root)).toEqual(before);
    },
  );

  it("keeps the key, name, key identifier and extensions, and gets a new serial and dates", async () => {
    const root = await controlPlane(expired);
    const old = certificateIn(pki(root, "etcd/ca.crt"));
    expect((await renew(root, "--ca", "etcd-ca", "--yes")).code).toBe(0);
    const renewed = certificateIn(pki(root, "etcd/ca.crt"));
    const kept = ({ subjectDer, issuerDer, spkiDer, extensions }: typeof old): unknown => [
      subjectDer,
      issuerDer,
      spkiDer,
      extensions.map(({ der }) => der),
    ];
    expect(kept(renewed)).toEqual(kept(old));
    expect(subjectKeyId(renewed)).toEqual(subjectKeyId(old));
    expect(renewed.serialHex).not.toBe(old.serialHex);
    // The old one was issued for less than a year.
    expect(Math.abs(renewed.notAfter - Date.now() - 365 * day)).toBeLessThan(day / 24);
  });

  it("gets the new certificate wherever the old one is stored, and nothing else changes there", async () => {
    const root = await controlPlane(expired);
    const other = readFileSync(pki(root, "front-proxy-ca.crt"), "utf8");
    const [bundle, chain] = [pki(root, "ca.crt"), pki(root, "apiserver.crt")];
    const [old, leaf] = [readFileSync(bundle, "utf8"), readFileSync(chain, "utf8")];
    writeFileSync(bundle, `# ours\n${old}# another one\n${other}`);
    writeFileSync(chain, leaf + old);
    expect((await renew(root, "--ca", "ca", "--yes")).code).toBe(0);

    const [first, second] = certificatesIn(bundle);
    const pem = (der: Uint8Array): string =>
      `-----BEGIN CERTIFICATE-----\n${Buffer.from(der)
        .toString("base64")
        .replace(/.{64}(?!$)/g, "$&\n")}\n-----END CERTIFICATE-----\n`;
    const renewed = pem(first?.der ?? new Uint8Array());
    expect(renewed).not.toBe(old);
    expect(second?.notAfter).toBe(certificateIn(pki(root, "front-proxy-ca.crt")).notAfter);
    expect(readFileSync(bundle, "utf8")).toBe(`# ours\n${renewed}# another one\n${other}`);
    expect(readFileSync(chain, "utf8")).toBe(leaf + renewed);
    const confs = ["admin", "super-admin", "controller-manager", "scheduler", "kubelet"];
    for (const name of [...confs.map((each) => `etc/kubernetes/${each}.conf`), "root/.kube/config"]) {
      const [cluster] = parseKubeconfig(readFileSync(join(root, name))).clusters;
      const authority = cluster?.authority.form === "embedded" ? cluster.authority.pem : new Uint8Array();
      expect([name, Buffer.from(authority).toString()]).toEqual([name, renewed]);
    }
  });

  it(
    "renews due leaf certificates in the same run, for longer than the old CA would have allowed",
    needs("openssl"),
    async () => {
      const root = await controlPlane({
        caValiditySeconds: (15 * day) / 1000,
        validitySeconds: (15 * day) / 1000,
      });
      const answer = await renew(root, "--ca", "etcd-ca", "--ca-validity", "3650d", "--yes");
      expect(answer.err).toContain("perennial renew --ca ca --ca front-proxy-ca");
      const [authority, server] = [pki(root, "etcd/ca.crt"), pki(root, "etcd/server.crt")];
      expect(certificateIn(server).notAfter).toBeGreaterThan(issuedAt + 300 * day);
      expect(openssl("verify", "-CAfile", authority, server)).toContain(": OK");
      // No certificate of an unchanged CA was renewed.
      expect(certificateIn(pki(root, "apiserver.crt")).notAfter).toBe(issuedAt + 15 * day);
    },
  );

  it(
    "keeps the serial if a certificate refers to it, as those from openssl do",
    needs("openssl"),
    async () => {
      const root = await controlPlane(expired);
      const directory = freshFolder();
      const [authority, key] = [pki(root, "etcd/ca.crt"), pki(root, "etcd/ca.key")];
      const [request, extensions] = [join(directory, "csr"), join(directory, "ext")];
      writeFileSync(extensions, "authorityKeyIdentifier=keyid,issuer:always\nextendedKeyUsage=clientAuth\n");
      openssl(
        "req",
        "-new",
        "-newkey",
        "rsa:2048",
        "-nodes",
        "-subj",
        "/CN=backup",
        "-keyout",
        join(directory, "key"),
        "-out",
        request,
      );
      openssl(
        "x509",
        "-req",
        "-in",
        request,
        "-CA",
        authority,
        "-CAkey",
        key,
        "-set_serial",
        "7",
        "-days",
        "900",
        "-extfile",
        extensions,
        "-out",
        pki(root, "etcd/backup.crt"),
      );
      const { serialHex } = certificateIn(authority);
      expect((await renew(root, "--ca", "etcd-ca", "--yes")).code).toBe(0);
      expect(certificateIn(authority).serialHex).toBe(serialHex);
      expect(openssl("verify", "-CAfile", authority, pki(root, "etcd/backup.crt"))).toContain(": OK");
    },
  );
});

it("advises renewing all members if it is one of several etcd members", async () => {
  const root = await controlPlane({ ...expired, validitySeconds: (5 * day) / 1000 });
  const manifest = join(root, "etc/kubernetes/manifests/etcd.yaml");
  const text = readFileSync(manifest, "utf8");
  expect(text).toMatch(/--initial-cluster=\S+/);
  writeFileSync(manifest, text.replace(/--initial-cluster=(\S+)/, "$&,m2=https://192.0.2.12:2380"));
  const { out } = await runCli(["--root", root]);
  const command = "perennial renew --ca ca --ca etcd-ca --ca front-proxy-ca";
  expect(out).toContain(`perennial init --root ${root}`);
  expect(out).toContain(`${command} -f cluster.yaml`);
  for (const args of [["check"], ["renew", "--yes"], ["renew", "--all", "--yes"], ["diagnose"]]) {
    const last = lastLine(await runCli([...args, "--root", root]));
    expect([args, last]).toEqual([
      args,
      expect.stringMatching(
        regex`perennial init --root ${root}(?:; |${en.nextStep.joiner}|; ${en.actions["renew-all-nodes"]}: )${command} -f cluster.yaml$`,
      ),
    ]);
  }
  const { out: plan } = await runCli(["plan", "--ca", "etcd-ca", "--root", root]);
  expect(plan).toContain(
    `perennial init --root ${root}\n    -> ${en.actions["renew-all-nodes"]}: perennial renew --ca etcd-ca -f cluster.yaml\n`,
  );
});

describe("the key of a CA", () => {
  it(
    "may be stored elsewhere, must match the installed certificate, and is never copied",
    needs("openssl"),
    async () => {
      const root = await controlPlane(expired);
      const elsewhere = join(freshFolder(), "etcd-ca-key.pem");
      renameSync(pki(root, "etcd/ca.key"), elsewhere);
      const before = snapshotTree(root);
      const without = await renew(root, "--ca", "etcd-ca", "--yes");
      expect(without.code).toBe(4);
      expect(without.err).toContain("--ca-key FILE");

      const wrong = await renew(root, "--ca", "etcd-ca", "--ca-key", pki(root, "ca.key"), "--yes");
      const fingerprint = (path: string, ...how: readonly string[]): string => {
        const der = execFileSync("openssl", [...how, "-in", path, "-outform", "DER"]);
        return `SHA256:${execFileSync("sha256sum", { input: der }).toString().slice(0, 64)}`;
      };
      expect(wrong.code).toBe(4);
      expect(wrong.err).toContain(fingerprint(pki(root, "ca.key"), "pkey", "-pubout"));
      expect(wrong.err).toContain(fingerprint(elsewhere, "pkey", "-pubout"));
      expect(snapshotTree(root)).toEqual(before);

      const right = await renew(root, "--ca", "etcd-ca", "--ca-key", elsewhere, "--yes");
      expect([right.code, right.err]).toEqual([0, expect.any(String)]);
      const [, secret = ""] = readFileSync(elsewhere, "utf8").split("\n");
      const files = readdirSync(root, { recursive: true, withFileTypes: true }).filter((entry) =>
        entry.isFile(),
      );
      const holders = files
        .map(({ parentPath, name }) => join(parentPath, name))
        .filter((path) => readFileSync(path, "latin1").includes(secret));
      expect(holders).toEqual([]);
    },
  );

  it("is refused if it belongs to a different CA", async () => {
    const root = await controlPlane(expired);
    copyFileSync(pki(root, "ca.key"), pki(root, "etcd/ca.key"));
    const { code, err } = await renew(root, "--ca", "etcd-ca", "--yes");
    expect(code).toBe(4);
    expect(err).toMatch(catalogPattern(en.refusals["authority-key-other"], { authority: "etcd-ca" }));
  });
});

it("is refused without a CA, as is an unknown CA name", async () => {
  const root = await controlPlane(expired);
  expect((await renew(root, "--ca", "etcd", "--yes")).err).toContain("etcd-ca");
  const keyOnly = await renew(root, "--ca-key", "/tmp/key");
  expect([keyOnly.code, keyOnly.err]).toEqual([2, expect.stringContaining("--ca-key requires --ca")]);
});
