// States that result from renewing a CA manually with openssl, based on public reports.
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { en } from "../../src/report/catalog/en.ts";
import { catalogPattern, multilineRegex, reasonPattern, regex } from "../support/catalog-patterns.ts";
import { runCli } from "../support/cli.ts";
import { certificateIn, controlPlane, day, findingsOf, pki } from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";

function openssl(args: readonly string[], input = ""): string {
  return execFileSync("openssl", args, { encoding: "utf8", input, stdio: "pipe" });
}

/** Uses the key of `ca`. */
function underName(root: string, subject: string): string {
  return openssl(["req", "-x509", "-new", "-key", pki(root, "ca.key"), "-subj", subject, "-days", "3650"]);
}

function trustedBy(root: string): readonly string[] {
  const confs = ["admin", "scheduler", "kubelet"].map((name) => `etc/kubernetes/${name}.conf`);
  const all = [...confs, "root/.kube/config"].map((path) =>
    atob(/certificate-authority-data: (\S+)/.exec(readFileSync(join(root, path), "utf8"))![1]!),
  );
  return [...new Set(all)];
}

async function renew(root: string, ...args: readonly string[]): Promise<number> {
  return (await runCli(["renew", ...args, "--yes", "--root", root])).code;
}

// https://github.com/strimzi/strimzi-kafka-operator/issues/6811: the same key, and another common name.
it("kubeconfigs get a CA that has the same key and a different name", needs("openssl"), async () => {
  const root = await controlPlane();
  const renamed = underName(root, "/CN=kubernetes-ca");
  writeFileSync(pki(root, "ca.crt"), renamed);
  expect(await renew(root)).toBe(0);
  expect(trustedBy(root)).toEqual([renamed]);
});

// The workaround in that report puts both certificates in one file.
it("a renewed CA does not replace one with the same key and a different name", needs("openssl"), async () => {
  const root = await controlPlane();
  const old = readFileSync(pki(root, "ca.crt"), "utf8");
  writeFileSync(pki(root, "ca.crt"), underName(root, "/CN=kubernetes-ca") + old);
  expect(await renew(root, "--ca", "ca")).toBe(0);
  expect(openssl(["verify", "-CAfile", pki(root, "ca.crt"), pki(root, "apiserver.crt")])).toContain(": OK");
});

// https://kbsonlong.pages.dev/posts/kubernetes-binary-deployment-certificate-renewal-guide makes a new ca.crt from ca.key.
// `openssl req` writes the name as UTF8String where kubeadm wrote a PrintableString, and Go compares bytes.
it(
  "a node differs from the others if its CA has the same key but a differently encoded name",
  needs("openssl"),
  async () => {
    const directory = freshFolder();
    const archive = join(import.meta.dirname, "../fixtures/control-planes.tar.gz");
    execFileSync("tar", ["-xzf", archive, "-C", directory, "--strip-components=1", "kubeadm-ha-expired"]);
    const nodes = ["m1", "m2", "m3"].map((name) => ({ name, root: name }));
    const [file, first] = [join(directory, "cluster.yaml"), join(directory, "m1")];
    writeFileSync(file, JSON.stringify({ apiVersion: "perennial/v1", kind: "Cluster", name: "k", nodes }));
    writeFileSync(pki(first, "ca.crt"), underName(first, "/CN=kubernetes"));
    expect((await runCli(["check", "-f", file])).out).toMatch(
      regex`m1/ca: ${catalogPattern(en.findings["authority-differs-between-nodes"], { params: { others: ["m2", "m3"] } })}`,
    );
    const { code, err } = await runCli([
      "renew",
      "--ca",
      "ca",
      "--yes",
      "-f",
      file,
      "--state-dir",
      freshFolder(),
    ]);
    expect([code, err]).toEqual([4, expect.stringMatching(reasonPattern("ca-subject-differs"))]);
  },
);

/** ca.crt is valid for ten years, and its copies in the kubeconfigs expire in `days`. */
async function extended(days: number): Promise<string> {
  const root = await controlPlane();
  const resignArgs = [
    "x509",
    "-in",
    pki(root, "ca.crt"),
    "-signkey",
    pki(root, "ca.key"),
    "-days",
    `${days}`,
  ];
  const old = btoa(openssl(resignArgs));
  const confs = ["admin", "scheduler", "kubelet"].map((name) => `etc/kubernetes/${name}.conf`);
  for (const path of [...confs, "root/.kube/config"].map((each) => join(root, each)))
    writeFileSync(path, readFileSync(path, "utf8").replace(/(?<=certificate-authority-data: )\S+/, old));
  return root;
}

// https://github.com/kubernetes/kubeadm/issues/2027: the kubeconfigs keep the previous CA.
it.each([[[]], [["--ca", "ca"]]])(
  "kubeconfigs with the previous CA are reported before it expires, and fixed by renew %j",
  needs("openssl"),
  async (args) => {
    const root = await extended(5);
    const { code, out } = await runCli(["check", "--root", root]);
    expect([code, out]).toEqual([
      3,
      expect.stringMatching(
        catalogPattern(en.findings["replica-differs"], {
          node: "m1",
          entry: "clusters/",
          params: { original: "ca" },
        }),
      ),
    ]);
    expect(await renew(root, ...args)).toBe(0);
    expect(trustedBy(root)).toEqual([readFileSync(pki(root, "ca.crt"), "utf8")]);
    expect((await runCli(["check", "--root", root])).code).toBe(0);
  },
);

it(
  "the previous CA makes nothing due while it is valid, and does not block a script",
  needs("openssl"),
  async () => {
    const root = await extended(200);
    expect((await runCli(["check", "--root", root])).code).toBe(0);
    expect((await runCli(["plan", "--root", root])).out).toMatch(
      catalogPattern(en.plan.summary, 0, 0, undefined, 0),
    );
    expect((await runCli(["plan", "--all", "--script", "--root", root])).out).toMatch(/^#!/);
    expect(await renew(root, "--within", "201d")).toBe(0);
    expect(trustedBy(root)).toEqual([readFileSync(pki(root, "ca.crt"), "utf8")]);
  },
);

// https://andrei.ghitea.ro/renew-expired-certificate-authority.html, without its file of extensions.
it(
  "accepts a version 1 root certificate as a CA, like Go and OpenSSL",
  needs("openssl-v1-certificates", "openssl"),
  async () => {
    const root = await controlPlane();
    const [path, key] = [pki(root, "etcd/ca.crt"), pki(root, "etcd/ca.key")];
    const request = openssl(["x509", "-x509toreq", "-in", path, "-signkey", key]);
    writeFileSync(path, openssl(["x509", "-req", "-days", "1826", "-signkey", key], request));
    expect(certificateIn(path).version).toBe(1);
    const problems = (await findingsOf(root, Date.now())).filter(({ severity }) => severity !== "info");
    expect(problems.map(({ code }) => code)).toEqual(["certificate-anomaly"]);
  },
);

// https://github.com/openshift/openshift-ansible/issues/578: a CA for a month, as openssl makes one without -days.
it("a CA that was issued for one month is not due again after its renewal", async () => {
  const root = await controlPlane({ caValiditySeconds: (30 * day) / 1000 });
  const all = ["ca", "etcd-ca", "front-proxy-ca"].flatMap((name) => ["--ca", name]);
  expect(await renew(root, ...all)).toBe(0);
  expect((await runCli(["check", "--root", root])).code).toBe(0);
});

it(
  "never advises a renewal under a CA whose name the other nodes do not know",
  needs("openssl"),
  async () => {
    const root = await controlPlane({ issuedAt: Math.floor(Date.now() / day - 400) * day });
    writeFileSync(pki(root, "ca.crt"), underName(root, "/CN=kubernetes"));
    for (const args of [[], ["diagnose"]]) {
      const { out } = await runCli([...args, "--root", root]);
      expect(out.match(/perennial \w+(?= .*--root)/g)?.at(-1)).toBe("perennial check");
    }
    const { out } = await runCli(["check", "--root", root]);
    expect(out).toMatch(
      catalogPattern(en.findings["authority-renamed"], { params: { subject: "", issuer: "" } }),
    );
    expect(out).not.toMatch(multilineRegex`^${en.nextStep.here("perennial renew")}`);
  },
);

it(
  "a CA file with the expired certificate before the new one is healthy and can sign",
  needs("openssl"),
  async () => {
    const root = await controlPlane();
    const [path, key] = [pki(root, "etcd/ca.crt"), pki(root, "etcd/ca.key")];
    writeFileSync(
      path,
      openssl(["x509", "-in", path, "-signkey", key, "-days", "-1"]) + readFileSync(path, "utf8"),
    );
    expect((await runCli(["check", "--root", root])).code).toBe(0);
    expect(await renew(root, "etcd-server")).toBe(0);
    expect(certificateIn(pki(root, "etcd/server.crt")).notAfter).toBeGreaterThan(Date.now() + 300 * day);
  },
);
