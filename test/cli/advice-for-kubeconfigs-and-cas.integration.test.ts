// Runs the advice about kubeconfigs and CAs on the affected tree. The finding must disappear, and no new one
// may appear.
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, readlinkSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { kubeconfigText } from "../../src/lab/kubeconfig-text.ts";
import { certificatePem, keyPem, makeAuthority, makeLeaf } from "../../src/lab/lab-issuer.ts";
import { cliEn } from "../../src/report/catalog/cli/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { catalogPattern, regex, anyText } from "../support/catalog-patterns.ts";
import { type CliResult, runCli } from "../support/cli.ts";
import { withIntermediate } from "../support/company-pki.ts";
import { authorityIn, controlPlane, day, edit, pki } from "../support/control-plane.ts";
import { wholeTree } from "../support/operator.ts";
import { needs } from "../support/prerequisites.ts";
import { typeAdvice } from "../support/type-advice.ts";

const now = Math.floor(Date.now() / 1000) * 1000;
const issuedAt = now - 10 * day;
const year = { notBefore: issuedAt, notAfter: issuedAt + 365 * day };

const runOn = (root: string, ...args: readonly string[]): Promise<CliResult> =>
  runCli([...args, "--root", root]);

/** Returns `code name` for every finding of severity warning or higher. */
async function findings(root: string): Promise<readonly string[]> {
  const { out } = await runOn(root, "check", "-o", "json");
  const data = JSON.parse(out) as {
    readonly findings: readonly { readonly code: string; readonly severity: string; readonly name: string }[];
  };
  return data.findings
    .filter(({ severity }) => severity !== "info")
    .map(({ code, name }) => `${code} ${name}`);
}

const checked = (root: string): Promise<CliResult> => runOn(root, "check", "-o", "json");

// https://github.com/kubernetes/kubeadm/issues/3221
it("replaces a kubeconfig from before a cluster reset with the current one", async () => {
  const root = await controlPlane({ issuedAt });
  const older = await makeAuthority("kubernetes", "ECDSA-P256", year);
  const request = { ...year, commonName: "kubernetes-admin", organizations: ["system:masters"] };
  const leaf = await makeLeaf(older, "ECDSA-P256", { ...request, usages: ["clientAuth"] });
  const text = kubeconfigText({
    user: "kubernetes-admin",
    server: "https://lb.example.internal:6443",
    authorityPem: certificatePem(older),
    credential: { certificatePem: certificatePem(leaf), keyPem: keyPem(leaf) },
  });
  mkdirSync(join(root, "home/ops/.kube"), { recursive: true });
  writeFileSync(join(root, "home/ops/.kube/config"), text, { mode: 0o600 });
  expect(await findings(root)).toEqual(["kubeconfig-of-older-cluster home/ops/.kube/config"]);
  await typeAdvice("finding kubeconfig-of-older-cluster: cp", await checked(root));
  expect(await findings(root)).toEqual([]);
});

// https://github.com/kubernetes/kubeadm/issues/2502
it("turns a kubelet client certificate that is a regular file back into a symlink", async () => {
  const root = await controlPlane({ issuedAt });
  const current = join(root, "var/lib/kubelet/pki/kubelet-client-current.pem");
  const bytes = readFileSync(current);
  rmSync(realpathSync(current));
  rmSync(current, { force: true });
  writeFileSync(current, bytes, { mode: 0o600 });
  expect(await findings(root)).toEqual(["kubelet-client-no-link kubelet.conf"]);
  const kubelet = join(root, "var/lib/kubelet");
  const before = wholeTree(kubelet);
  expect((await runOn(root, "renew", "kubelet.conf", "--yes")).code).toBe(0);
  expect(readlinkSync(current)).toMatch(/^kubelet-client-\d{4}(?:-\d\d){5}\.pem$/);
  expect(await findings(root)).toEqual([]);
  expect((await runOn(root, "rollback", "last", "--yes")).code).toBe(0);
  expect(wholeTree(kubelet)).toEqual(before);
  await typeAdvice("finding kubelet-client-no-link: mv", await checked(root));
  expect(await findings(root)).toEqual([]);
});

it("recreates a deleted kubelet client certificate as a symlink, and rollback removes it completely", async () => {
  const root = await controlPlane({ issuedAt });
  const directory = join(root, "var/lib/kubelet/pki");
  const current = join(directory, "kubelet-client-current.pem");
  execFileSync("rm", [realpathSync(current), current]);
  const before = wholeTree(directory);
  expect((await runOn(root, "renew", "kubelet.conf", "--yes")).code).toBe(0);
  expect(await findings(root)).toEqual([]);
  expect((await runOn(root, "rollback", "last", "--yes")).code).toBe(0);
  expect(wholeTree(directory)).toEqual(before);
});

// https://github.com/kubernetes/kubeadm/issues/338
it("reports kubeconfigs that use the node's old address until they use the current one", async () => {
  const root = await controlPlane({ issuedAt, endpoint: "192.0.2.11" });
  for (const name of ["etcd", "kube-apiserver"])
    edit(root, `etc/kubernetes/manifests/${name}.yaml`, "192.0.2.11", "192.0.2.77");
  expect((await runOn(root, "renew", "apiserver", "etcd-server", "etcd-peer", "--yes")).code).toBe(0);
  const moved = await findings(root);
  expect(moved.length).toBeGreaterThan(3);
  expect(new Set(moved.map((line) => line.split(" ")[0]))).toEqual(new Set(["server-has-moved"]));
  await typeAdvice("finding server-has-moved: sed", await checked(root));
  expect(await findings(root)).toEqual([]);
});

describe("with a corporate PKI", () => {
  // https://github.com/kubernetes/kubeadm/issues/2360
  it(
    "signs with an intermediate CA's key and appends the intermediate to every new certificate",
    needs("openssl"),
    async () => {
      const { root, intermediate } = await withIntermediate();
      writeFileSync(pki(root, "ca.key"), keyPem(intermediate));
      expect(await findings(root)).toEqual(["certificate-expired apiserver"]);
      expect((await runOn(root, "check")).out).toMatch(
        catalogPattern(en.findings["authority-is-intermediate"], {
          params: { subject: "CN=kubernetes-intermediate" },
        }),
      );
      const requested = await runOn(root, "renew", "--csr-dir", join(root, "requests"));
      expect(requested.out).toMatch(regex`${cliEn.requests.none(`perennial renew --root ${root}`)}\n$`);
      const { code, err } = await runOn(root, "renew", "apiserver", "apiserver-kubelet-client", "--yes");
      expect({ code, err }).toEqual({ code: 0, err: "" });
      expect(await findings(root)).toEqual([]);
      for (const name of ["apiserver", "apiserver-kubelet-client"]) {
        const path = pki(root, `${name}.crt`);
        const args = ["verify", "-CAfile", pki(root, "ca.crt"), "-untrusted", path, path];
        expect(execFileSync("openssl", args, { encoding: "utf8" })).toBe(`${path}: OK\n`);
      }
    },
  );

  // https://github.com/kubernetes/kubeadm/issues/3011
  it("moves one certificate to a separate file when a chain in ca.crt stops the controller-manager", async () => {
    const { root, intermediate } = await withIntermediate();
    const chain = [intermediate, authorityIn(root, "ca")].map((each) => certificatePem(each));
    writeFileSync(pki(root, "ca.crt"), Buffer.concat(chain));
    writeFileSync(pki(root, "ca.key"), keyPem(intermediate));
    await typeAdvice("notice signing-bundle: awk", () => runOn(root, "plan", "controller-manager.conf"));
    const signingCertificate = readFileSync(pki(root, "ca-signing.crt"), "utf8");
    expect(signingCertificate).toBe(Buffer.from(certificatePem(intermediate)).toString());
    const manifest = readFileSync(
      join(root, "etc/kubernetes/manifests/kube-controller-manager.yaml"),
      "utf8",
    );
    expect(manifest).toContain("--cluster-signing-cert-file=/etc/kubernetes/pki/ca-signing.crt\n");
    expect((await runOn(root, "plan", "controller-manager.conf")).out).not.toMatch(
      catalogPattern(en.plan.notices["signing-bundle"]),
    );
  });
});

describe("expired CAs", () => {
  const seconds = 5 * 365 * 86_400;
  const expired = { issuedAt: now - 6 * 365 * day, caValiditySeconds: seconds, validitySeconds: seconds };

  it("are renewed by the advised command, with all certificates that they signed", async () => {
    const root = await controlPlane(expired);
    const command = `renew --ca ca --ca etcd-ca --ca front-proxy-ca --root ${root}`;
    for (const args of [[], ["check"]]) {
      const { out } = await runOn(root, ...args);
      expect(out).toMatch(new RegExp(`next: perennial ${command}$`, "im"));
    }
    expect((await runOn(root, "diagnose")).out.trimEnd().endsWith(`\nperennial ${command}`)).toBe(true);
    expect((await runCli([...command.split(" "), "--yes"])).code).toBe(0);
    expect(await findings(root)).toEqual([]);
  });
});

it("does not report an unknown parameter as a certificate", async () => {
  const { err } = await runOn(await controlPlane({ issuedAt }), "check", "--set", "pkidir=/x");
  expect(err).toMatch(
    regex`^error: ${catalogPattern(en.errors["name-unknown"], { name: "pkidir", option: "--set" })}\nhint: ${catalogPattern(en.actions["known-names"], { known: [`${anyText}pkiDir`] })}`,
  );
});

it.each(["/srv/other.crt", "pki/etcd/ca.crt"])(
  "reports a kubelet.conf that names %s as its CA",
  async (named) => {
    const root = await controlPlane({ issuedAt });
    execFileSync("install", ["-D", pki(root, "etcd/ca.crt"), join(root, "srv/other.crt")]);
    const path = join(root, "etc/kubernetes/kubelet.conf");
    const trust = (file: string) =>
      writeFileSync(
        path,
        readFileSync(path, "utf8").replace(/certificate-authority.*/, `certificate-authority: ${file}`),
      );
    trust(named);
    expect(await findings(root)).toEqual(["trusted-file-differs kubelet.conf"]);
    const result = await runOn(root, "check", "-o", "json");
    expect(await typeAdvice("finding trusted-file-differs: perennial inspect", result)).toContain("etcd-ca");
    trust(/certificate-authority to (\S+)/.exec(result.out)![1]!);
    expect(await findings(root)).toEqual([]);
  },
);

it("reports a refused renewal in machine-readable output", async () => {
  const { code, out } = await runOn(await controlPlane({ issuedAt }), "renew", "sa", "--yes", "-o", "json");
  expect([code, JSON.parse(out)]).toMatchObject([4, { type: "error", code: "refused" }]);
});
