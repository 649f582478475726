// An external CA: CSRs, pending keys, certificates signed by openssl, and the rejection of wrong
// certificates.
import { execFileSync } from "node:child_process";
import {
  copyFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { makeReason } from "../../src/core/model/reason.ts";
import { subjectAltNames } from "../../src/core/pki/extensions.ts";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { reasonText } from "../../src/report/reason-text.ts";
import { type CaTeam, caTeamOf, signAll, signOne } from "../support/ca-team.ts";
import { anyText, catalogPattern, regex } from "../support/catalog-patterns.ts";
import { type CliResult, runCli } from "../support/cli.ts";
import { certificateIn, certificatesIn, controlPlane, pki } from "../support/control-plane.ts";
import { fixture, freshFolder } from "../support/fixtures.ts";
import { expectNoKeys, expectTidy, keyPieces, on, wholeTree } from "../support/operator.ts";
import { needs } from "../support/prerequisites.ts";

interface Site {
  readonly root: string;
  readonly team: CaTeam;
}

async function site(): Promise<Site> {
  const root = await controlPlane();
  mkdirSync(join(root, "var/lib"), { recursive: true });
  return { root, team: caTeamOf(root) };
}

function requestCsrs({ root, team }: Site, ...args: readonly string[]): Promise<CliResult> {
  return on(root, "csr", "generate", "--out", team.requests, ...args);
}

function install({ root, team }: Site, ...args: readonly string[]): Promise<CliResult> {
  return on(root, "csr", "install", team.answers, "--yes", ...args);
}

function pendingFiles({ root }: Site): readonly string[] {
  const directory = join(root, "var/lib/perennial/pending/m1");
  return existsSync(directory) ? readdirSync(directory).toSorted() : [];
}

const outside = [
  "admin.conf",
  "apiserver",
  "apiserver-kubelet-client",
  "controller-manager.conf",
  "scheduler.conf",
  "super-admin.conf",
];

describe("a node with an external CA", () => {
  it(
    "creates CSRs, installs the certificates that openssl signed, and rolls back exactly",
    needs("openssl"),
    async () => {
      const here = await site();
      const original = wholeTree(here.root);
      const requested = await requestCsrs(here, "--all");
      expect(requested).toMatchObject({ code: 0, err: "" });
      expect(readdirSync(here.team.requests).toSorted()).toEqual(
        outside.map((name) => `${name}.csr`).toSorted(),
      );
      expect(pendingFiles(here)).toEqual(
        outside.flatMap((name) => [`${name}.json`, `${name}.key`]).toSorted(),
      );
      for (const name of pendingFiles(here)) {
        const path = join(here.root, "var/lib/perennial/pending/m1", name);
        expect(lstatSync(path).mode & 0o777, name).toBe(0o600);
      }
      const keys = keyPieces(here.root);
      for (const directory of [here.team.requests, here.team.answers])
        for (const name of readdirSync(directory))
          expect(readFileSync(join(directory, name), "utf8")).not.toContain("PRIVATE KEY");
      signAll(here.team);
      const installed = await install(here);
      expect(installed).toMatchObject({ code: 0, err: "" });
      expect(pendingFiles(here)).toEqual([]);
      for (const name of ["apiserver", "apiserver-kubelet-client"]) {
        const path = pki(here.root, `${name}.crt`);
        expect(readFileSync(path, "utf8")).toBe(readFileSync(join(here.team.answers, `${name}.crt`), "utf8"));
        const line = execFileSync("openssl", ["verify", "-CAfile", here.team.certificate, path]);
        expect(line.toString()).toBe(`${path}: OK\n`);
      }
      const copy = certificateIn(join(here.root, "root/.kube/config"));
      expect(copy.der).toEqual(certificateIn(join(here.team.answers, "admin.conf.crt")).der);
      expectNoKeys(here.root, [requested, installed], new Set([...keys, ...keyPieces(here.root)]));
      expect(await install(here)).toMatchObject({ code: 0, err: "" });
      expect(await on(here.root, "rollback", "last", "--yes")).toMatchObject({ code: 0, err: "" });
      expect(wholeTree(here.root)).toEqual(original);
      expectTidy(here.root, original);
    },
  );

  it("renews what can be signed locally, and shows the next step for the rest (exit 3)", async () => {
    const here = await site();
    const renewed = await on(here.root, "renew", "--all", "--yes");
    expect(renewed.code).toBe(3);
    expect(renewed.err).toMatch(
      regex`${catalogPattern(cliEn.leftOut, "m1/apiserver", "")}${catalogPattern(en.plan.keepReasons["externally-managed"], { authority: "ca" })}\n`,
    );
    expect(renewed.err).toContain(`perennial csr generate --out DIR --all --root ${here.root}, then`);
    await requestCsrs(here, "--all");
    const again = await on(here.root, "renew", "--all", "--yes");
    expect(again.err).toMatch(
      regex`hint: ${catalogPattern(cliEn.askedAlready, "perennial csr install DIR --root")}`,
    );
  });

  it("returns the same CSR again, and a new one if the request changes", needs("openssl"), async () => {
    const here = await site();
    await requestCsrs(here, "apiserver");
    const first = readFileSync(join(here.team.requests, "apiserver.csr"), "utf8");
    expect((await requestCsrs(here, "apiserver")).out).toContain("unchanged");
    expect(readFileSync(join(here.team.requests, "apiserver.csr"), "utf8")).toBe(first);
    const more = await requestCsrs(here, "apiserver", "--add-san", "new.example");
    expect(more.out).toContain(cliEn.requests.key.replaced);
    signOne(here.team, "apiserver");
    expect((await install(here)).code).toBe(0);
    const names = subjectAltNames(certificateIn(pki(here.root, "apiserver.crt"))).map(({ value }) => value);
    expect(names).toContain("new.example");
  });

  it("keeps the current key on request, and leaves no pending key", needs("openssl"), async () => {
    const here = await site();
    const key = readFileSync(pki(here.root, "apiserver.key"));
    await requestCsrs(here, "apiserver", "--keep-key");
    expect(pendingFiles(here)).toEqual([]);
    signOne(here.team, "apiserver");
    expect((await install(here)).err).toContain(`csr install ${here.team.answers} --keep-key`);
    expect(await install(here, "--keep-key")).toMatchObject({ code: 0, err: "" });
    expect(readFileSync(pki(here.root, "apiserver.key"))).toEqual(key);
  });

  it("stores intermediates after the certificate", needs("openssl"), async () => {
    const here = await site();
    await requestCsrs(here, "apiserver", "admin.conf");
    const directory = join(here.team.answers, "..");
    const [key, csr, crt] = ["key", "csr", "crt"].map((kind) => join(directory, `middle.${kind}`));
    execFileSync(
      "openssl",
      [
        "req",
        "-new",
        "-newkey",
        "ec",
        "-pkeyopt",
        "ec_paramgen_curve:P-256",
        "-nodes",
        "-subj",
        "/CN=middle",
        "-keyout",
        key!,
        "-out",
        csr!,
      ],
      { stdio: "ignore" },
    );
    writeFileSync(join(directory, "ca.cnf"), "basicConstraints=critical,CA:TRUE\nkeyUsage=keyCertSign\n");
    execFileSync(
      "openssl",
      [
        "x509",
        "-req",
        "-in",
        csr!,
        "-CA",
        here.team.certificate,
        "-CAkey",
        here.team.key,
        "-CAcreateserial",
        "-CAserial",
        `${crt}.srl`,
        "-days",
        "900",
        "-extfile",
        join(directory, "ca.cnf"),
        "-out",
        crt!,
      ],
      { stdio: "ignore" },
    );
    const middle = { ...here.team, certificate: crt!, key: key! };
    signOne(middle, "apiserver");
    signOne(middle, "admin.conf");
    expect((await install(here)).err).toMatch(
      catalogPattern(en.refusals["answer-not-signed"], {
        reason: `/etc/kubernetes/pki/ca.crt: ${reasonText(makeReason("no-path"), "en")}${anyText}`,
      }),
    );
    copyFileSync(crt!, join(here.team.answers, "middle.pem"));
    expect(await install(here)).toMatchObject({ code: 0, err: "" });
    for (const path of [pki(here.root, "apiserver.crt"), join(here.root, "etc/kubernetes/admin.conf")])
      expect(certificatesIn(path).map(({ der }) => der)[1]).toEqual(certificateIn(crt!).der);
  });

  it("recovers fully when everything has expired and the CA key is external", needs("openssl"), async () => {
    const kept = fixture("kubeadm-external-ca-expired");
    const root = join(kept, "m1");
    const directory = freshFolder();
    const team = {
      requests: join(directory, "requests"),
      answers: join(directory, "answers"),
      certificate: pki(root, "ca.crt"),
      key: join(kept, "ca-key-kept-elsewhere/ca.key"),
    };
    mkdirSync(team.answers);
    const here = { root, team };
    expect((await on(root, "check")).code).toBe(3);
    const first = await on(root, "renew", "--yes");
    expect(first.code).toBe(3);
    expect(first.err).toContain(`perennial csr generate --out DIR --root ${root}, then`);
    expect(await requestCsrs(here)).toMatchObject({ code: 0, err: "" });
    expect(
      signAll(team)
        .map((path) => path.slice(path.lastIndexOf("/") + 1))
        .toSorted(),
    ).toEqual([
      "admin.conf.crt",
      "apiserver-kubelet-client.crt",
      "apiserver.crt",
      "controller-manager.conf.crt",
      "kubelet.conf.crt",
      "scheduler.conf.crt",
    ]);
    expect(await install(here)).toMatchObject({ code: 0, err: "" });
    expect(pendingFiles(here)).toEqual([]);
    expect(await on(root, "renew", "--yes")).toMatchObject({ code: 0, err: "" });
    const checked = await on(root, "check", "-o", "json");
    expect(JSON.parse(checked.out).findings).not.toContainEqual(
      expect.objectContaining({ severity: "critical" }),
    );
  });

  it("describes its CSRs in machine-readable output with public data only", async () => {
    const here = await site();
    const { out } = await requestCsrs(here, "apiserver", "-o", "json");
    const { type, requests } = JSON.parse(out);
    expect(type).toBe("requests");
    expect(requests).toEqual([
      {
        node: "m1",
        slot: "m1/apiserver",
        name: "apiserver",
        authority: "ca",
        algorithm: "ECDSA-P256",
        spkiSha256: expect.stringMatching(/^[0-9a-f]{64}$/),
        key: "new",
        file: join(here.team.requests, "apiserver.csr"),
      },
    ]);
    const again = await requestCsrs(here, "apiserver", "-o", "json");
    expect(JSON.parse(again.out).requests).toEqual([{ ...requests[0], key: "reused" }]);
  });

  it("skips a missing certificate (exit 3), and refuses a CSR for it by name", async () => {
    const here = await site();
    rmSync(pki(here.root, "apiserver.crt"));
    const { code, out, err } = await requestCsrs(here, "--all");
    expect(err).toMatch(catalogPattern(cliEn.leftOut, "m1/apiserver"));
    expect(out).toContain("5 CSRs in ");
    expect(code).toBe(3);
    const named = await requestCsrs(here, "apiserver");
    expect(named.err).toMatch(
      catalogPattern(en.refusals["missing-not-requested"], { path: "/etc/kubernetes/pki/apiserver.crt" }),
    );
    expect(named.code).toBe(4);
  });

  it("refuses a CSR for a certificate that can be signed locally", async () => {
    const here = await site();
    const { code, err } = await requestCsrs(here, "front-proxy-client");
    expect(code).toBe(4);
    expect(err).toMatch(catalogPattern(en.refusals["authority-key-here"], { authority: "front-proxy-ca" }));
    expect(existsSync(here.team.requests)).toBe(false);
  });
});

const apiserverExtensions =
  "keyUsage=critical,digitalSignature,keyEncipherment\nextendedKeyUsage=serverAuth\nsubjectAltName=DNS:kubernetes,DNS:kubernetes.default,DNS:kubernetes.default.svc,DNS:kubernetes.default.svc.cluster.local,DNS:lb.example.internal,DNS:m1,IP:10.96.0.1,IP:192.0.2.11\n";

describe("a wrong signed certificate", needs("openssl"), () => {
  it.each([
    [
      "without extensions",
      { extensions: "" },
      catalogPattern(en.refusals["san-lost"], { missing: ["dns:kubernetes", anyText] }),
    ],
    [
      "without its usages",
      { extensions: apiserverExtensions.replace(/extendedKey.*\n/, "") },
      catalogPattern(en.refusals["eku-lost"], { missing: ["serverAuth"] }),
    ],
    [
      "with fewer names",
      { extensions: apiserverExtensions.replace("DNS:m1,", "") },
      regex`${catalogPattern(en.refusals["san-lost"], { missing: ["dns:m1"] })}\n`,
    ],
    [
      "with fewer key usages",
      { extensions: apiserverExtensions.replace(",keyEncipherment", "") },
      catalogPattern(en.refusals["ku-lost"], { missing: ["keyEncipherment"] }),
    ],
    [
      "that is a CA",
      { extensions: `${apiserverExtensions}basicConstraints=critical,CA:TRUE\n` },
      catalogPattern(en.refusals["answer-is-authority"]),
    ],
    [
      "that has expired",
      { days: -1 },
      catalogPattern(en.refusals["answer-expired"], { address: `${anyText}apiserver.crt` }),
    ],
    [
      "with another subject",
      { more: ["-subj", "/CN=somebody"] },
      catalogPattern(en.refusals["subject-differs"], { expected: "CN=kube-apiserver" }),
    ],
  ])("%s is refused", async (_, signing, text) => {
    const here = await site();
    await requestCsrs(here, "apiserver");
    const before = wholeTree(here.root);
    signOne(here.team, "apiserver", signing);
    const { code, err } = await install(here);
    expect(err).toMatch(text);
    expect(code).toBe(4);
    expect(wholeTree(here.root)).toEqual(before);
    expect(pendingFiles(here)).toEqual(["apiserver.json", "apiserver.key"]);
  });

  it("is reported if it is from another CA, matches no CSR, is a duplicate or is unreadable", async () => {
    const [here, otherSite] = [await site(), await site()];
    await requestCsrs(here, "apiserver");
    signOne(
      {
        ...here.team,
        certificate: pki(otherSite.root, "etcd/ca.crt"),
        key: pki(otherSite.root, "etcd/ca.key"),
      },
      "apiserver",
    );
    expect((await install(here)).err).toMatch(
      catalogPattern(en.refusals["answer-not-signed"], {
        reason: `/etc/kubernetes/pki/ca.crt: ${reasonText(makeReason("no-path"), "en")}${anyText}`,
      }),
    );
    signOne(here.team, "apiserver");
    signOne(here.team, "apiserver", { as: "again.crt" });
    expect((await install(here)).err).toMatch(catalogPattern(en.refusals["answers-differ"]));
    await requestCsrs(otherSite, "apiserver");
    signOne(otherSite.team, "apiserver");
    execFileSync("rm", [join(here.team.answers, "again.crt")]);
    copyFileSync(join(otherSite.team.answers, "apiserver.crt"), join(here.team.answers, "b\u001b[31m.crt"));
    execFileSync("mkfifo", [join(here.team.answers, "pipe")]);
    const result = await install(here);
    expect(result.code).toBe(3);
    expect(result.out).toMatch(
      catalogPattern(en.plan.notices["answer-unmatched"], {
        subject: "CN=kube-apiserver",
        because: "no-request",
      }),
    );
    expect(result.out).toMatch(
      catalogPattern(en.plan.notices["answer-unreadable"], { address: `/${anyText}pipe` }),
    );
    expect(result.out).not.toContain("\u001b");
  });

  it("that is not yet valid is refused", async () => {
    const here = await site();
    await requestCsrs(here, "apiserver");
    signOne(here.team, "apiserver");
    const before = wholeTree(here.root);
    const args = ["csr", "install", here.team.answers, "--yes", "--root", here.root];
    const { code, err } = await runCli(args, { now: Date.now() - 86_400_000 });
    expect(err).toMatch(
      catalogPattern(en.refusals["answer-not-yet-valid"], { address: `/${anyText}apiserver.crt` }),
    );
    expect(code).toBe(4);
    expect(wholeTree(here.root)).toEqual(before);
  });

  it("with the name of another node is refused", async () => {
    const here = await site();
    const key = join(here.team.requests, "../etcd-ca.key");
    renameSync(pki(here.root, "etcd/ca.key"), key);
    const etcd = { ...here.team, certificate: pki(here.root, "etcd/ca.crt"), key };
    await requestCsrs(here, "etcd-peer");
    signOne(etcd, "etcd-peer", { more: ["-subj", "/CN=m2"] });
    const { code, err } = await install(here);
    expect(err).toMatch(
      catalogPattern(en.refusals["other-node"], { subjects: ["m1/etcd-peer"], node: "m2" }),
    );
    expect(code).toBe(4);
  });

  it("for another node's CSR in the same state directory is refused", async () => {
    const here = await site();
    const other = await controlPlane({ node: "m2", address: "192.0.2.12" });
    const otherSite = { root: other, team: caTeamOf(other) };
    const state = ["--state-dir", join(freshFolder(), "state")];
    expect((await requestCsrs(otherSite, "apiserver", ...state)).code).toBe(0);
    signOne(otherSite.team, "apiserver");
    const { code, err } = await install({ ...here, team: otherSite.team }, ...state);
    expect(err).toMatch(
      catalogPattern(en.refusals["other-node"], { subjects: ["CN=kube-apiserver"], node: "m2" }),
    );
    expect(code).toBe(4);
  });
});
