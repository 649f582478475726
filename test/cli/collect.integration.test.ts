// `perennial collect` and `check --facts`: the script runs under old shells, prints no key material, and
// gives the same findings on another machine.
import { execFileSync, spawnSync } from "node:child_process";
import { createPrivateKey } from "node:crypto";
import {
  copyFileSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmSync,
  lstatSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, resolve } from "node:path";
import { gzipSync } from "node:zlib";
import { beforeAll, describe, expect, it } from "vitest";
import { cksum, parseCollectedText } from "../../src/core/checks/collected/collected-text.ts";
import { en } from "../../src/report/catalog/en.ts";
import { zh } from "../../src/report/catalog/zh.ts";
import { catalogPattern, reasonPattern } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { controlPlane, pki as pkiOf } from "../support/control-plane.ts";
import { fixture, freshFolder, unpackFixtures } from "../support/fixtures.ts";
import { needs, programPath } from "../support/prerequisites.ts";
import { snapshotTree } from "../support/tree.ts";

const script = resolve(import.meta.dirname, "../../bin/perennial-collect");
const now = Date.parse("2026-11-22T20:00:00Z");

function collect(
  root: string,
  shell: readonly string[] = ["dash"],
  environment: Readonly<Record<string, string>> = {},
): string {
  const [command = "", ...args] = shell;
  const { status, stdout, stderr } = spawnSync(command, [...args, script], {
    encoding: "utf8",
    env: { PATH: process.env["PATH"] ?? "", ROOT: root, ...environment },
  });
  expect(stderr).toBe(
    process.geteuid?.() === 0 ? "" : "hint: run as root, or many files will be unreadable\n",
  );
  expect(status).toBe(0);
  return stdout;
}

function saved(text: string): string {
  const path = join(freshFolder(), "facts.txt");
  writeFileSync(path, text);
  return path;
}

interface Checked {
  readonly findings: readonly { readonly code: string; readonly name: string }[];
}

/** Removes the next-step commands, which name the root, and the time of the check. */
async function check(args: readonly string[]): Promise<Checked> {
  const { out, err } = await runCli(["check", "-o", "json", ...args], { now });
  expect(err).toBe("");
  const [, root = "/"] = args[0] === "--root" ? args : [];
  return JSON.parse(
    out
      .replaceAll(` --root ${root}`, "")
      .replaceAll(/ --facts [^" ;)]+/g, "")
      .replaceAll(`"root": "${root}"`, '"root": "/"')
      // One result has commands for the node, and the other for its tree.
      .replaceAll(`${root === "/" ? "" : root}/`, "/"),
  ) as Checked;
}

function withoutAdvice({ findings, ...result }: Checked): object {
  const advice = { next: null, actions: null, refusals: null };
  return { ...result, nextStep: null, findings: findings.map((finding) => ({ ...finding, ...advice })) };
}

function section(text: string, title: string): string {
  const found = parseCollectedText(Buffer.from(text), "f").find((one) => one.title === title);
  return Buffer.from(found?.bytes ?? []).toString();
}

/** Returns everything readable in the text: the text itself, its sections, and any base64 inside them. */
function everythingIn(text: string): string {
  const sections = parseCollectedText(Buffer.from(text), "f").map(({ bytes }) =>
    Buffer.from(bytes).toString("latin1"),
  );
  const inner = sections.flatMap((one) => one.match(/[A-Za-z0-9+/=]{60,}/g) ?? []);
  const decoded = inner.map((one) => Buffer.from(one, "base64").toString("latin1"));
  return [text.replace(/\n/g, ""), ...sections, ...decoded].join("\n");
}

/** Returns every base64 line of every private key in a directory, including embedded keys. */
function keyLinesBelow(directory: string): readonly string[] {
  return readdirSync(directory, { recursive: true, encoding: "utf8" })
    .map((name) => join(directory, name))
    .filter((path) => lstatSync(path).isFile())
    .flatMap((path) => {
      const text = readFileSync(path, "latin1");
      const embedded = [...text.matchAll(/client-key-data"?: "?([A-Za-z0-9+/=]+)/g)].map(
        ([, value = ""]) => value,
      );
      const texts = [text, ...embedded.map((value) => Buffer.from(value, "base64").toString("latin1"))];
      const blocks = texts.flatMap((one) => one.match(/-----BEGIN [A-Z ]*PRIVATE KEY-----[^-]*/g) ?? []);
      const lines = blocks.flatMap((block) =>
        block.split("\n").filter((line) => line.length >= 40 && !line.startsWith("-")),
      );
      return [...lines, ...embedded.map((value) => value.slice(0, 200).slice(60))];
    });
}

const tree = (name: string): string => join(unpackFixtures(), name);

describe("perennial collect", () => {
  it("gives the node's own findings with the Rust coreutils", needs("uutils", "openssl"), async () => {
    const root = tree("kubeadm-ecdsa-expired/m1");
    const text = collect(root, ["dash"], { PATH: `${programPath("uutils")}:${process.env["PATH"]}` });
    expect(await check(["--facts", saved(text)])).toEqual(await check(["--root", root]));
  });

  for (const [name, shell] of [
    ["kubeadm-ha-expired/m2", ["dash"]],
    ["kubeadm-half-done/m1", ["busybox", "sh"]],
    ["kubeadm-external-ca-expired/m1", ["bash", "--posix"]],
    ["kubeadm-ecdsa-expired/m1", ["dash"]],
  ] as const)
    it(
      `of ${name} under ${shell[0]} gives the node's own findings and writes nothing`,
      needs("openssl", shell[0]),
      async () => {
        const [temporary, before] = [freshFolder(), snapshotTree(tree(name))];
        const text = collect(tree(name), shell, { TMPDIR: temporary });
        expect(snapshotTree(tree(name))).toEqual(before);
        expect(readdirSync(temporary)).toEqual([]);
        const [otherNode, here] = [
          await check(["--root", tree(name)]),
          await check(["--facts", saved(text)]),
        ];
        expect(here.findings.length).toBeGreaterThan(0);
        // Backups are not collected, so only the node's own advice can name an old copy of a missing file.
        if (name === "kubeadm-half-done/m1") expect(withoutAdvice(here)).toEqual(withoutAdvice(otherNode));
        else expect(here).toEqual(otherNode);
        const everything = everythingIn(text);
        const keys = keyLinesBelow(tree(name));
        expect(keys.length).toBeGreaterThan(20);
        expect(keys.filter((line) => everything.includes(line))).toEqual([]);
      },
    );

  for (const awk of ["awk", "busybox"] as const)
    it(
      `removes secret values in every notation and keeps the rest, with ${awk}`,
      needs("dash", "busybox"),
      () => {
        const container = {
          args: ["--password", "<a b>", "--token=<c>", "--key="],
          env: [{ name: "API_KEY", value: '<d"e>' }],
        };
        const files = {
          "/etc/sysconfig/kubelet": [
            "DB_PASSWORD=<$a>",
            'MORE="--api-key=<a> --cert=/a.pem"',
            "export AWS_SECRET_ACCESS_KEY='<b c>'",
            'ARGS="--v=2 --token <d> --tls-private-key-file=/k --secret=<e> --cert-dir=/c"',
          ],
          "/etc/kubernetes/manifests/a.yaml": [
            "  - --password\n  - <a b>",
            "  - --db-password=<c d>",
            "  - '--api-key=<e f>'",
            "  - --key-file\n  - /k",
            "  - --feature-gates=TokenRequest=true,Other=false",
            "  - --auth-token-ttl=300",
            "  - --enable-bootstrap-token-auth\n  image: kept",
            "  args: [--password, <g>, --token=<h>]",
            "  - {name: DB_PASSWORD, value: </i j>}",
            "  - name: TOKEN\n    value: <|\n      k\n\n      l>",
            "  - name: OTHER\n    value: kept",
          ],
          "/etc/kubernetes/manifests/b.json": [JSON.stringify(container), JSON.stringify(container, null, 2)],
        };
        const [root, programs] = [freshFolder(), freshFolder()];
        if (awk === "busybox")
          writeFileSync(join(programs, "awk"), '#!/bin/sh\nexec busybox awk "$@"\n', { mode: 0o755 });
        for (const [path, lines] of Object.entries(files)) {
          mkdirSync(dirname(root + path), { recursive: true });
          writeFileSync(root + path, lines.join("\n").replaceAll(/[<>]/g, ""));
        }

        const text = collect(root, ["dash"], { PATH: `${programs}:${process.env["PATH"]}` });

        for (const [path, lines] of Object.entries(files))
          expect(section(text, `file ${path}`)).toContain(
            `${lines.join("\n").replaceAll(/<[^>]*>/g, "removed")}\n`,
          );
      },
    );

  it("rejects arguments, because an ignored --root would collect the facts of another node", () => {
    const { status, stdout, stderr } = spawnSync("dash", [script, "--root", "/srv"], { encoding: "utf8" });
    expect([status, stdout, stderr.split("\n")[0]]).toEqual([2, "", "error: unknown argument --root"]);
  });

  it("prints the same text with Node.js on the node", async () => {
    const root = tree("kubeadm-ha-expired/m1");
    const { code, out } = await runCli(["collect", "--root", root, "--log-lines", "5"]);
    expect(code).toBe(0);
    const withoutTime = (text: string): readonly string[] =>
      parseCollectedText(Buffer.from(text), "f")
        .slice(1)
        .map(({ title, bytes }) => `${title} ${Buffer.from(bytes).toString()}`);
    expect(withoutTime(out)).toEqual(withoutTime(collect(root)));
    expect((await runCli(["collect", "--script"])).out).toBe(readFileSync(script, "utf8"));
    expect((await runCli(["collect", "--root", root, "--log-lines", "-1"])).code).toBe(2);
    expect(await runCli(["collect", "--root", join(root, "gone")])).toMatchObject({ code: 1, out: "" });
  });
});

describe("perennial collect --bundle", needs("openssl"), () => {
  it("packs the facts and results of all nodes, without any key", async () => {
    const directory = freshFolder();
    const nodes = ["m1", "m2"].map(
      (name) => `- {name: ${name}, root: ${tree(`kubeadm-ha-expired/${name}`)}}`,
    );
    const cluster = join(directory, "cluster.yaml");
    const head = ["apiVersion: perennial/v1", "kind: Cluster", "name: prod", "nodes:"];
    writeFileSync(cluster, [...head, ...nodes, ""].join("\n"));
    const file = join(directory, "it's.tar.gz");
    const { code, out } = await runCli(["collect", "-f", cluster, "--bundle", file]);
    expect([code, lstatSync(file).mode & 0o777]).toEqual([0, 0o600]);
    const [, advised = ""] = /(tar -xzf .*)\n$/.exec(out) ?? [];
    expect(spawnSync("sh", ["-c", advised], { cwd: directory }).status).toBe(0);
    const read = (name: string): string => readFileSync(join(directory, "perennial", name), "utf8");
    expect(readdirSync(join(directory, "perennial")).toSorted()).toEqual(
      ["check.txt", "last-run.md", "nodes", "plan.txt", "runs.txt", "verify.txt", "version.txt"].toSorted(),
    );
    expect(read("check.txt")).toMatch(/^\$ perennial check -f .*\n[^]*\n\(exit 3\)\n$/);
    expect(read("verify.txt")).toMatch(/^\$ perennial verify --read-only -f /);
    expect(read("plan.txt")).toMatch(catalogPattern(en.plan.title, "prod"));
    const facts = saved(read("nodes/m2.txt"));
    expect(await check(["--facts", facts])).toEqual(await check(["--root", tree("kubeadm-ha-expired/m2")]));
    const answers = ["check.txt", "verify.txt", "plan.txt", "runs.txt", "last-run.md"].map(read);
    const collected = ["m1", "m2"].map((name) => everythingIn(read(`nodes/${name}.txt`)));
    const everything = [...answers, ...collected].join("\n");
    const keys = ["m1", "m2"].flatMap((name) => keyLinesBelow(tree(`kubeadm-ha-expired/${name}`)));
    expect(keys.length).toBeGreaterThan(40);
    expect(keys.filter((line) => everything.includes(line))).toEqual([]);
  });
});

describe("collected facts of a node with every kind of problem", needs("openssl"), () => {
  const root = fixture("kubeadm-ha-expired/m1");
  const pki = join(root, "etc/kubernetes/pki");
  const key = (name: string): string => readFileSync(join(pki, name), "utf8");
  const body = (pem: string): string => pem.replace(/-----.*-----\n/g, "");
  const conf = (name: string): string => join(root, "etc/kubernetes", name);
  const adminKey = Buffer.from(key("apiserver.key")).toString("base64");
  mkdirSync(join(root, "home/op/.kube"), { recursive: true });
  mkdirSync(join(root, "home/json/.kube"), { recursive: true });
  const encrypted = createPrivateKey(key("front-proxy-client.key")).export({
    type: "pkcs8",
    format: "pem",
    cipher: "aes-256-cbc",
    passphrase: "swordfish",
  });
  copyFileSync(join(pki, "sa.key"), join(pki, "apiserver.key"));
  writeFileSync(join(pki, "front-proxy-client.key"), encrypted);
  writeFileSync(join(pki, "etcd/peer.key"), key("etcd/peer.key").slice(0, 300));
  writeFileSync(
    join(pki, "etcd/server.crt"),
    readFileSync(join(pki, "etcd/server.crt"), "utf8").slice(0, 400),
  );
  writeFileSync(join(pki, "apiserver-etcd-client.crt"), "");
  rmSync(join(pki, "apiserver-kubelet-client.crt"));
  symlinkSync("/data/gone.crt", join(pki, "apiserver-kubelet-client.crt"));
  // A key that is labeled as a certificate, and a key after an unterminated certificate block.
  writeFileSync(
    join(pki, "lies.crt"),
    `-----BEGIN CERTIFICATE-----\n${body(key("ca.key"))}-----END CERTIFICATE-----\n`,
  );
  writeFileSync(
    join(pki, "both.pem"),
    readFileSync(join(pki, "ca.crt"), "utf8").replace(/-----END.*\n/, "") + key("ca.key"),
  );
  writeFileSync(
    conf("scheduler.conf"),
    readFileSync(conf("scheduler.conf"), "utf8").replace(
      / {4}client-c[\s\S]*/,
      "    token: abcdef.0123456789abcdef-hidden\n",
    ),
  );
  writeFileSync(
    join(root, "home/op/.kube/config"),
    [
      "apiVersion: v1",
      "kind: Config",
      "# password: swordfish",
      "clusters:",
      "- name: a",
      "  cluster: {server: https://me:swordfish@lb:6443}",
      "- name: b",
      "  cluster:",
      "    server: https://me:swordfish@lb:6443",
      `    certificate-authority-data: ${adminKey}`,
      "contexts: []",
      "users:",
      "- name: one",
      "  user:",
      "    client-key-data: |-",
      `      ${adminKey.slice(0, 300)}`,
      `      ${adminKey.slice(300)}`,
      "    password: swordfish",
      "    username: me",
      "    exec:",
      "      command: swordfish",
      '      "client-key-data": swordfish',
      "- name: two",
      `  user: {client-key-data: ${adminKey}, token: swordfish}`,
      "",
    ].join("\n"),
  );
  writeFileSync(
    join(root, "home/json/.kube/config"),
    `{"users":[{"user":{"token":"swordfish","client-key-data":"${adminKey}"}}]}`,
  );
  const manifest = join(root, "etc/kubernetes/manifests/kube-controller-manager.yaml");
  writeFileSync(
    manifest,
    readFileSync(manifest, "utf8").replace(
      "    image:",
      "    env:\n    - name: DB_PASSWORD\n      value: swordfish\n    image:",
    ),
  );
  mkdirSync(join(root, "var/log/pods/kube-system_etcd-m1_1/etcd"), { recursive: true });
  writeFileSync(
    join(root, "var/log/pods/kube-system_etcd-m1_1/etcd/0.log"),
    `${"old line\n".repeat(100)}2026-11-22T10:00:00Z stderr F rejected connection: remote error: tls: bad certificate Bearer swordfish.a.b\n`,
  );

  let text: string;
  beforeAll(() => {
    text = collect(root);
  });

  it("hold no key, token or password", () => {
    const everything = everythingIn(text);
    const lines = [
      ...keyLinesBelow(root),
      ...body(key("ca.key")).split("\n"),
      adminKey.slice(100, 200),
    ].filter((line) => line !== "");
    expect(lines.filter((line) => everything.includes(line))).toEqual([]);
    for (const secret of ["swordfish", "0123456789abcdef-hidden", "PRIVATE KEY-----"])
      expect(everything).not.toContain(secret);
    expect(section(text, "file /etc/kubernetes/scheduler.conf")).toContain("    token: removed\n");
    expect(section(text, "file /home/op/.kube/config")).toContain("    server: https://lb:6443\n");
  });

  it("show the same problems with keys and files as the node itself", async () => {
    const codes = ({ findings }: Checked): readonly string[] =>
      findings
        .filter(({ name }) => !name.includes("home/"))
        .map(({ code, name }) => `${name} ${code}`)
        .sort();
    const [otherNode, here] = [await check(["--root", root]), await check(["--facts", saved(text)])];
    expect(codes(here).filter((code) => !code.includes("lies.crt") && !code.includes("both.pem"))).toEqual(
      codes(otherNode).filter((code) => !code.includes("lies.crt") && !code.includes("both.pem")),
    );
    expect(codes(here)).toContain("apiserver key-does-not-match");
  });

  it("are inspected by path, and diagnosed with their logs", async () => {
    const path = saved(text);
    const inspected = await runCli(["inspect", "--facts", path, "/etc/kubernetes/pki/ca.crt"], { now });
    expect(inspected.out).toContain("CN=kubernetes");
    const lost = await runCli(["inspect", "--facts", path, "/etc/shadow"], { now });
    expect(lost.err).toMatch(catalogPattern(en.errors["not-collected"], { path: "/etc/shadow" }));
    const diagnosed = await runCli(["diagnose", "--facts", path, "-o", "json"], { now });
    expect(diagnosed.err).toBe("");
    expect(JSON.parse(diagnosed.out)).toMatchObject({
      logs: { lines: 40, sources: ["/var/log/pods/kube-system_etcd-m1_1/etcd/0.log"] },
    });
  });

  it("are read from stdin, survive email, and are refused with the name of a damaged section", async () => {
    const quoted = Buffer.from(text.replaceAll(/^/gm, "> ").replaceAll("\n", "\r\n"));
    const piped = await runCli(["check", "--facts", "-", "-o", "json"], { now, input: quoted });
    const unpiped = piped.out.replaceAll(" --facts -", "");
    expect(JSON.parse(unpiped)).toEqual(await check(["--facts", saved(text)]));
    const number = /^@(\d+) file \/etc\/kubernetes\/pki\/ca.crt$/m.exec(text)?.[1] ?? "";
    const damaged = text.replace(new RegExp(`^(@${number} file .*\n.*\n)..`, "m"), "$1xx");
    const refused = await runCli(["check", "--facts", saved(damaged)], { now });
    expect(refused.code).toBe(1);
    expect(refused.err).toMatch(
      catalogPattern(en.errors["facts-damaged"], {
        damages: [
          { section: Number(number), title: "file /etc/kubernetes/pki/ca.crt", fault: "sum-differs" },
        ],
      }),
    );
    const chinese = await runCli(["check", "--facts", saved(damaged)], { now, lang: "zh" });
    expect(chinese.err).toMatch(
      catalogPattern(zh.errors["facts-damaged"], {
        damages: [
          { section: Number(number), title: "file /etc/kubernetes/pki/ca.crt", fault: "sum-differs" },
        ],
      }),
    );
  });
});

describe("collected facts that were compressed in transit", () => {
  it("are read from gzip; another format is reported with the command that unpacks it", async () => {
    const text = collect(tree("kubeadm-ecdsa-expired/m1"));
    const path = join(freshFolder(), "facts.txt.gz");
    writeFileSync(path, gzipSync(text));
    expect(await check(["--facts", path])).toEqual(await check(["--facts", saved(text)]));
    const packed = join(freshFolder(), "facts.txt.xz");
    writeFileSync(packed, Buffer.from("fd377a585a000004", "hex"));
    const { code, err } = await runCli(["check", "--facts", packed]);
    expect(code).not.toBe(0);
    expect(err).toMatch(catalogPattern(en.errors["input-packed"], { path: packed, form: "xz" }));
    expect(err).toContain(`xz -dc ${packed} | perennial check --facts -`);
  });
});

describe("a control plane run by systemd units", needs("openssl"), () => {
  it("gives the node's own findings from drop-ins, environment and arguments, without their secrets", async () => {
    const root = freshFolder();
    const made = await controlPlane();
    const put = (path: string, text: string | Buffer): void => {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), text, { mode: 0o600 });
    };
    for (const name of ["ca", "apiserver", "apiserver-etcd-client", "front-proxy-client"]) {
      put(`srv/k8s/${name}.crt`, readFileSync(pkiOf(made, `${name}.crt`)));
      put(`srv/k8s/${name}.key`, readFileSync(pkiOf(made, `${name}.key`)));
    }
    put("srv/scheduler.conf", readFileSync(join(made, "etc/kubernetes/scheduler.conf")));
    put(
      "etc/systemd/system/kube-apiserver.service",
      "[Service]\nEnvironment=DB_PASSWORD=swordfish\nEnvironmentFile=-/etc/default/api\nExecStart=/bin/kube-apiserver $OPTS --tls-cert-file=/srv/k8s/apiserver.crt \\\n  --tls-private-key-file /srv/k8s/apiserver.key --etcd-certfile=/srv/gone.crt\n",
    );
    put(
      "etc/default/api",
      'API_TOKEN="swordfish"\nOPTS="--client-ca-file=/srv/k8s/ca.crt --secret swordfish --egress-selector-config-file=/srv/egress.yaml"\n',
    );
    put(
      "srv/egress.yaml",
      "tls:\n  clientCert: /srv/k8s/front-proxy-client.crt\n  clientKey: /srv/k8s/front-proxy-client.key\n",
    );
    put("etc/systemd/system/kube-scheduler.service", "[Service]\nExecStart=/opt/sched.sh\n# kube\n");
    put(
      "etc/systemd/system/kube-scheduler.service.d/a.conf",
      "[Service]\nExecStart=\nExecStart=/opt/other.sh\n",
    );
    put("opt/other.sh", "#!/bin/sh\nexec kube-scheduler --kubeconfig /srv/scheduler.conf\n");
    const text = collect(root);
    const [otherNode, here] = [await check(["--root", root]), await check(["--facts", saved(text)])];
    expect(otherNode.findings.map(({ name }) => name)).toEqual(
      expect.arrayContaining(["apiserver", "apiserver-etcd-client", "scheduler.conf"]),
    );
    expect(here).toEqual(otherNode);
    expect(everythingIn(text)).not.toContain("swordfish");
  });
});

describe("a control plane that docker runs", () => {
  for (const shell of [["dash"], ["busybox", "sh"]] as const)
    it(
      `gives the node's own findings under ${shell[0]}, and no secret of its containers`,
      needs("openssl", shell[0]),
      async () => {
        const root = freshFolder();
        const made = await controlPlane();
        const put = (path: string, text: string | Buffer): void => {
          mkdirSync(dirname(join(root, path)), { recursive: true });
          writeFileSync(join(root, path), text, { mode: 0o600 });
        };
        for (const extension of ["crt", "key"]) {
          put(`srv/k8s/apiserver.${extension}`, readFileSync(pkiOf(made, `apiserver.${extension}`)));
          put(`srv/etcd/server.${extension}`, readFileSync(pkiOf(made, `etcd/server.${extension}`)));
        }
        const container = (id: string, more: object): void =>
          put(
            `var/lib/docker/containers/${id}/config.v2.json`,
            JSON.stringify({ State: { Running: true }, Labels: { note: "swordfish" }, ...more }),
          );
        const apiserver = ["--tls-cert-file=/pki/apiserver.crt", "--tls-private-key-file=/pki/apiserver.key"];
        container("0a1b", {
          Name: "/kube-apiserver",
          Path: "/opt/rke-tools/entrypoint.sh",
          Args: ["kube-apiserver", ...apiserver, "--secret", "swordfish", "--x-token=swordfish", 'say "}"'],
          Config: { Env: ["DB=swordfish", "PATH=/bin"], Cmd: ["swordfish"] },
          MountPoints: { "/pki": { Source: "/srv/k8s", Destination: "/pki", Driver: "" } },
        });
        container("0c2d", {
          Name: "/etcd",
          Path: "/usr/local/bin/etcd",
          Args: [],
          Config: {
            WorkingDir: "/",
            Env: [
              "ETCD_CERT_FILE=/pki/server.crt",
              "ETCD_KEY_FILE=/pki/server.key",
              "ETCD_INITIAL_CLUSTER_TOKEN=swordfish",
            ],
          },
          MountPoints: { "/pki": { Source: "/srv/etcd", Destination: "/pki" } },
        });
        const text = collect(root, shell);
        const [otherNode, here] = [await check(["--root", root]), await check(["--facts", saved(text)])];
        expect(otherNode.findings.map(({ name }) => name)).toEqual(
          expect.arrayContaining([expect.stringContaining("apiserver")]),
        );
        expect(here).toEqual(otherNode);
        expect(JSON.stringify(here)).toContain("/srv/etcd/server.crt");
        expect(everythingIn(text)).not.toContain("swordfish");
      },
    );
});

describe("a node without openssl", () => {
  it("is collected, and its keys are reported as unread", async () => {
    const bin = freshFolder();
    for (const name of "dash awk sed grep tr fold cksum stat readlink base64 date id cut tail ls sort cat uname".split(
      " ",
    ))
      symlinkSync(
        execFileSync("sh", ["-c", `command -v ${name}`], { encoding: "utf8" }).trim(),
        join(bin, name),
      );
    const text = collect(tree("kubeadm-ha-expired/m1"), [join(bin, "dash")], { PATH: bin });
    const { out } = await runCli(["check", "--facts", saved(text), "-o", "json"], { now });
    expect(out).toMatch(reasonPattern("openssl-missing"));
  });
});

describe("the checksum", () => {
  it("matches the output of cksum", () => {
    const text = "a2luZCBmaWxl".repeat(100);
    expect(execFileSync("cksum", { input: text, encoding: "utf8" })).toBe(`${cksum(text)} ${text.length}\n`);
  });
});
