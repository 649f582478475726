// `inspect` lists every item in a file of any kind, with its location.
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, symlinkSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { en } from "../../src/report/catalog/en.ts";
import { catalogPattern, reasonPattern, regex } from "../support/catalog-patterns.ts";
import { type CliOptions, runCli } from "../support/cli.ts";
import { neverMs, setDeadlines } from "../support/deadlines.ts";
import { freshFolder } from "../support/fixtures.ts";
import { pki, today } from "../support/hostile.ts";
import { needs } from "../support/prerequisites.ts";
import { closeServers, http, https, silent } from "../support/tls-server.ts";
import { root, at, inspect, items } from "./inspect-support.ts";

describe("inspect", () => {
  it("shows a certificate, a key and a kubeconfig", async () => {
    expect(await items([at(`${pki}/apiserver.crt`)])).toEqual(["certificate line 1"]);
    expect(await items([at(`${pki}/apiserver.key`)])).toEqual(["private-key line 1"]);
    expect(await items([at("etc/kubernetes/admin.conf")])).toEqual([
      "certificate clusters/kubernetes",
      "certificate users/kubernetes-admin",
      "private-key users/kubernetes-admin",
    ]);
    const { code, out } = await inspect([at(`${pki}/apiserver.crt`)]);
    expect(code).toBe(0);
    expect(out).toContain("CN=kube-apiserver");
  });

  it("reads DER", needs("openssl"), async () => {
    const der = at("apiserver.der");
    execFileSync("openssl", ["x509", "-in", at(`${pki}/apiserver.crt`), "-outform", "DER", "-out", der]);
    expect(await items([der])).toEqual(["certificate file"]);
  });

  it("lists every block of a bundle with its line number, despite trailing garbage", async () => {
    const crt = readFileSync(at(`${pki}/apiserver.crt`), "latin1");
    const ca = readFileSync(at(`${pki}/ca.crt`), "latin1");
    const bundle = `# two\r\n\r\n${crt}foreign: -----\n${ca}-----BEGIN X509 CRL-----\nAAAA\n-----END X509 CRL-----\nrubbish`;
    const line = (text: string): number => bundle.slice(0, bundle.indexOf(text)).split("\n").length;
    expect(await items(["-"], { input: Buffer.from(bundle) })).toEqual([
      "certificate line 3",
      `certificate line ${line(ca)}`,
      `other line ${line("-----BEGIN X509 CRL")}`,
    ]);
  });

  it("prints JSON and YAML, with a list for several files", async () => {
    const files = [at(`${pki}/apiserver.crt`), at(`${pki}/ca.crt`)];
    const json = await inspect([...files, "-o", "json"]);
    expect(JSON.parse(json.out)).toHaveLength(2);
    const yaml = await inspect([...files, "-o", "yaml"]);
    expect(yaml.out.match(/^- /gm)).toHaveLength(2);
    expect((await inspect(files)).code).toBe(0);
  });

  it("evaluates validity at another date", async () => {
    expect((await inspect([at(`${pki}/apiserver.crt`), "--at", "2027-11-21"])).code).toBe(0);
    expect((await inspect([at(`${pki}/apiserver.crt`), "--at", "2027-11-24"])).code).toBe(3);
    expect((await inspect([at(`${pki}/apiserver.crt`), "--at", "2026-11-01"])).code).toBe(3);
  });

  it.each<readonly [string, Uint8Array]>([
    ["nothing", new Uint8Array()],
    ["garbage", Uint8Array.from({ length: 500 }, (_, i) => (i * 31 + 0x80) & 255)],
    ["half a certificate", readFileSync(at(`${pki}/apiserver.crt`)).subarray(0, 600)],
    ["truncated DER", Buffer.from("308203e8a003", "hex")],
    ["10,000 levels of DER", Buffer.from("3080".repeat(10_000), "hex")],
    ["10,000 levels of YAML", Buffer.from(`a: ${"[".repeat(10_000)}`)],
    ["a lone header", Buffer.from("-----BEGIN CERTIFICATE-----\n")],
  ])("%s exits 3 in every output format, without a crash", async (_, input) => {
    for (const form of ["table", "json", "yaml"]) {
      expect((await inspect(["-", "-o", form], { input })).code).toBe(3);
    }
  });

  it.each<readonly [string, () => string, number, string]>([
    ["a missing file", () => at("nowhere.crt"), 1, "no such file"],
    ["a directory", () => at(pki), 1, "directory"],
    [
      "a pipe",
      () => {
        execFileSync("mkfifo", [at("pipe")]);
        return at("pipe");
      },
      1,
      "fifo",
    ],
    [
      "a dangling link",
      () => {
        symlinkSync("/nowhere/x", at("dangling"));
        return at("dangling");
      },
      1,
      "/nowhere/x",
    ],
    [
      "100 MB",
      () => {
        writeFileSync(at("huge"), "");
        truncateSync(at("huge"), 100 * 1024 * 1024);
        return at("huge");
      },
      1,
      "huge",
    ],
  ])("%s is an error that names it", async (_, make, code, text) => {
    const path = make();
    const result = await inspect([path]);
    expect({ code: result.code, out: result.out }).toEqual({ code, out: "" });
    expect(result.err).toContain(text);
    expect(result.err).toContain(path.split("/").at(-1));
  });

  it("resolves paths under --root, as the hints of `check` require", async () => {
    mkdirSync(at("sub"), { recursive: true });
    const { code, out } = await inspect([`/${pki}/apiserver.crt`, "--root", root]);
    expect({ code, found: out.includes("CN=kube-apiserver") }).toEqual({ code: 0, found: true });
  });

  it("reports an encrypted key without printing any of it", needs("openssl"), async () => {
    const path = at("encrypted.key");
    const keyFiles = ["-passout", "pass:secret", "-in", at(`${pki}/apiserver.key`), "-out", path];
    execFileSync("openssl", ["pkcs8", "-topk8", ...keyFiles]);
    expect(await items([path])).toEqual(["encrypted-key line 1"]);
  });
});

describe("inspect of kubectl output", () => {
  const text = (path: string): string => readFileSync(at(path), "utf8");
  const base64 = (value: string): string => Buffer.from(value).toString("base64");
  const secret = (name: string, data: Readonly<Record<string, string>>, more: object = {}): object => ({
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name, namespace: "istio-system" },
    data,
    ...more,
  });
  const certs = secret("demo-kube-certs", {
    "ca.crt": base64(text(`${pki}/ca.crt`)),
    "chain.crt": base64(text(`${pki}/apiserver.crt`) + text(`${pki}/ca.crt`)),
    "apiserver.key": base64(text(`${pki}/apiserver.key`)),
    config: base64(text("etc/kubernetes/admin.conf")),
    "ca.srl": base64("01\n"),
  });
  const held = [
    "certificate secrets/istio-system/demo-kube-certs/ca.crt",
    "certificate secrets/istio-system/demo-kube-certs/chain.crt",
    `certificate secrets/istio-system/demo-kube-certs/chain.crt line ${text(`${pki}/apiserver.crt`).split("\n").length}`,
    "private-key secrets/istio-system/demo-kube-certs/apiserver.key",
    "certificate secrets/istio-system/demo-kube-certs/config clusters/kubernetes",
    "certificate secrets/istio-system/demo-kube-certs/config users/kubernetes-admin",
    "private-key secrets/istio-system/demo-kube-certs/config users/kubernetes-admin",
  ];
  const objects = (value: unknown): CliOptions => ({ input: Buffer.from(JSON.stringify(value)) });

  it("shows only the Secret values that hold certificates, keys or a kubeconfig", async () => {
    expect(await items(["-"], objects(certs))).toEqual(held);
    const { code, out } = await inspect(["-"], objects(certs));
    expect(code).toBe(0);
    expect(out).toContain("matches        secrets/istio-system/demo-kube-certs/chain.crt\n");
  });

  it("reads a List, and a typed list whose items omit their kind", async () => {
    const map = {
      kind: "ConfigMap",
      metadata: { name: "certs", namespace: "tke" },
      data: { "etcd.crt": text(`${pki}/apiserver-etcd-client.crt`) },
    };
    const list = { apiVersion: "v1", kind: "List", items: [certs, map, { kind: "Pod", data: { a: "b" } }] };
    expect(await items(["-"], objects(list))).toEqual([...held, "certificate configmaps/tke/certs/etcd.crt"]);
    const { kind: _, ...bare } = { ...certs } as { readonly kind?: string };
    expect(await items(["-"], objects({ kind: "SecretList", items: [bare] }))).toEqual(held);
  });

  it("reads YAML, multiple documents, and values that are not base64-encoded", async () => {
    const indented = text(`${pki}/ca.crt`).replaceAll(/^(?=.)/gm, "    ");
    const yaml = `---\napiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\ndata:\n  ca.crt: |\n${indented}---\nkind: Secret\nmetadata:\n  name: b\nstringData:\n  ca.crt: |\n${indented}`;
    expect(await items(["-"], { input: Buffer.from(yaml) })).toEqual([
      "certificate configmaps/a/ca.crt",
      "certificate secrets/b/ca.crt",
    ]);
  });

  it("reports damage with the object and the key", async () => {
    const half = base64(text(`${pki}/ca.crt`).slice(0, 400));
    const damaged = secret("x", { "a.crt": "%%%", "b.crt": half });
    const { code, out } = await inspect(["-"], { ...objects(damaged), lang: "zh" });
    expect(code).toBe(3);
    expect(out).toContain("secrets/istio-system/x/a.crt  已损坏\n  原因    不是 base64（base64-malformed）");
    expect(out).toContain("secrets/istio-system/x/b.crt 第 1 行  已损坏");
  });
});

describe("inspect of a listener", () => {
  afterEach(closeServers);
  const identity = {
    cert: Buffer.concat([readFileSync(at(`${pki}/apiserver.crt`)), readFileSync(at(`${pki}/ca.crt`))]),
    key: readFileSync(at(`${pki}/apiserver.key`)),
  };
  const listening = (more: object = {}) =>
    https(null, (_, answer) => void answer.end(), { ...identity, ...more });

  it.each([
    ["that requires no client certificate", {}],
    [
      "that requires a client certificate",
      { requestCert: true, rejectUnauthorized: true, ca: identity.cert },
    ],
    [
      "that wants one in the handshake of TLS 1.2",
      { requestCert: true, rejectUnauthorized: true, ca: identity.cert, maxVersion: "TLSv1.2" },
    ],
  ])("%s: shows the chain as presented", async (_, more) => {
    const { port } = await listening(more);
    expect(await items([`127.0.0.1:${port}`])).toEqual([
      "certificate handshake 1",
      "certificate handshake 2",
    ]);
    const { code, out } = await inspect([`https://127.0.0.1:${port}/readyz`]);
    expect(code).toBe(0);
    expect(out).toMatch(/^chain position 1 {2}certificate\n {2}subject +CN=kube-apiserver$/m);
    expect(out).not.toContain(en.inspect.labels.keyAt);
    expect(out).not.toContain(en.inspect.kinds["private-key"]);
  });

  it("sends the given server name, and otherwise the listener's own", async () => {
    const requested: string[] = [];
    const SNICallback = (name: string, done: (error: null) => void): void => {
      requested.push(name);
      done(null);
    };
    const { port } = await listening({ SNICallback });
    await items([`localhost:${port}`]);
    await items([`127.0.0.1:${port}`, "--server-name", "apiserver-loopback-client"]);
    await items([`127.0.0.1:${port}`]);
    expect(requested).toEqual(["localhost", "apiserver-loopback-client"]);
  });

  it("gives a readable error if it does not speak TLS or is not listening", async () => {
    const { port } = await http((_, answer) => void answer.end());
    const plain = await inspect([`127.0.0.1:${port}`]);
    expect(plain).toMatchObject({ code: 1, out: "" });
    expect(plain.err).toMatch(regex`https://127\.0\.0\.1:${String(port)}: ${reasonPattern("not-tls")}`);
    await closeServers();
    expect((await inspect([`127.0.0.1:${port}`])).err).toContain("connection refused");
  });

  it("times out if it never responds", async () => {
    setDeadlines({ min: neverMs, handshake: 50 });
    const { port } = await silent();
    expect((await inspect([`127.0.0.1:${port}`])).err).toContain("timed out");
  });

  it("treats the argument as a file if one has that name, or under another root", async () => {
    expect((await inspect(["127.0.0.1:1", "--root", root])).err).toMatch(reasonPattern("no-such-file"));
    expect((await inspect([at(`${pki}/ca.crt`), "--server-name", "x"])).code).toBe(2);
  });
});

describe("files as users save them", () => {
  const pem = readFileSync(at(`${pki}/apiserver.crt`), "utf8");
  const found = async (bytes: Uint8Array): Promise<unknown> => {
    const { out } = await runCli(["inspect", "-", "-o", "json"], { input: bytes, now: today });
    const answer = JSON.parse(out) as {
      form: string;
      items: readonly { kind: string; subject?: string }[];
    };
    return [answer.form, answer.items.map(({ kind, subject }) => `${kind} ${subject ?? ""}`)];
  };
  const secret = (name: string): object => ({
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name, namespace: "shop" },
    data: { "tls.crt": Buffer.from(pem).toString("base64") },
  });
  const certificate = ["pem", ["certificate CN=kube-apiserver"]];

  it.each([
    ["with a mark", Buffer.from(`\ufeff${pem}`)],
    ["by PowerShell, in UTF-16", Buffer.from(`\ufeff${pem}`, "utf16le")],
    ["with CRLF line endings", Buffer.from(pem.replaceAll("\n", "\r\n"))],
    ["with CR line endings", Buffer.from(pem.replaceAll("\n", "\r"))],
    ["indented, as YAML holds it", Buffer.from(pem.replaceAll(/^/gm, "    "))],
    ["from a chat, in a fence", Buffer.from(`\`\`\`\n${pem}\`\`\`\n`)],
    ["still in base64", Buffer.from(Buffer.from(pem).toString("base64"))],
    ["still in base64, with its key", Buffer.from(`  tls.crt: ${Buffer.from(pem).toString("base64")}\n`)],
  ])("are read %s", async (_, bytes) => {
    expect(await found(bytes)).toEqual(certificate);
  });

  // https://github.com/kubernetes/kubectl/issues/1023
  it("are reported as base64-encoded twice if a kubeconfig embeds them that way", async () => {
    const twice = Buffer.from(Buffer.from(pem).toString("base64")).toString("base64");
    const text = `apiVersion: v1\nkind: Config\nclusters:\n- name: c\n  cluster: {server: "https://192.0.2.1:6443", certificate-authority-data: ${twice}}\n`;
    const { code, out } = await runCli(["inspect", "-"], { input: Buffer.from(text), now: today });
    expect([code, out]).toEqual([3, expect.stringMatching(reasonPattern("base64-twice"))]);
  });

  it("are read as far as possible if a list of Secrets is truncated", async () => {
    const list = { apiVersion: "v1", items: [secret("one"), secret("two")], kind: "List" };
    const json = JSON.stringify(list, null, 4);
    const cut = json.slice(0, json.indexOf('"two"'));
    for (const text of [cut, `\ufeff${cut}`]) {
      const { code, out } = await runCli(["inspect", "-"], { input: Buffer.from(text), now: today });
      expect(code).toBe(3);
      expect(out).toContain("secrets/shop/one/tls.crt");
      expect(out).toMatch(
        regex`${catalogPattern(en.inspect.fault, undefined, "")}${reasonPattern("content-truncated")}`,
      );
    }
    expect(await found(Buffer.from(json))).toEqual([
      "objects",
      Array(2).fill("certificate CN=kube-apiserver"),
    ]);
  });

  it(
    "are reported with the command that opens them if they have another format",
    needs("openssl"),
    async () => {
      const store = join(freshFolder(), "store.p12");
      const args = [
        "pkcs12",
        "-export",
        "-nokeys",
        "-passout",
        "pass:x",
        "-in",
        at(`${pki}/apiserver.crt`),
        "-out",
        store,
      ];
      execFileSync("openssl", args);
      const { code, out } = await runCli(["inspect", store], { now: today });
      const [, command = ""] = /open with\s+(.*) \| perennial inspect -\n/.exec(out) ?? [];
      expect([code, command]).toEqual([3, `openssl pkcs12 -nokeys -in ${store}`]);
      const opened = execFileSync("sh", ["-c", `${command} -passin pass:x`]);
      expect(await found(opened)).toEqual(certificate);
    },
  );
});
