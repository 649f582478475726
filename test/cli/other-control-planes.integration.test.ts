// Real-world control planes that differ from kubeadm's: what is reported, and what the advised command does.
import { execFileSync } from "node:child_process";
import { chownSync, cpSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, expect, it } from "vitest";
import { extendedKeyUsages } from "../../src/core/pki/extensions.ts";
import { commonName, parseName } from "../../src/core/pki/names.ts";
import { isSignedBy } from "../../src/core/pki/verify.ts";
import { diagnoseEn } from "../../src/report/catalog/diagnose/en.ts";
import { en } from "../../src/report/catalog/en.ts";
import { anyText, anyTime, catalogPattern, regex } from "../support/catalog-patterns.ts";
import { type CliResult, runCli } from "../support/cli.ts";
import {
  apiserverLeaf,
  authorityIn,
  certificateIn,
  controlPlane,
  day,
  edit,
  issuedAt,
  pki,
  replacePair,
} from "../support/control-plane.ts";
import { freshFolder } from "../support/fixtures.ts";
import { needs } from "../support/prerequisites.ts";
import { makeUnitsMaster } from "../support/systemd-control-plane.ts";
import { snapshotTree } from "../support/tree.ts";

const afterExpiry = issuedAt + 366 * day;

const run = (root: string, ...args: readonly string[]): Promise<CliResult> =>
  runCli([...args, "--root", root], { now: afterExpiry });

function put(root: string, path: string, text: string | Uint8Array): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text, { mode: 0o600 });
}

/**
 * https://github.com/kelseyhightower/kubernetes-the-hard-way/issues/711: only systemd units, and one CA for
 * everything.
 */
async function hardWay(): Promise<string> {
  const made = await controlPlane();
  const root = freshFolder();
  const directory = "var/lib/kubernetes";
  const files = { "ca.crt": "ca.pem", "ca.key": "ca-key.pem", "apiserver.crt": "kubernetes.pem" };
  for (const [from, to] of Object.entries(files))
    put(root, `${directory}/${to}`, readFileSync(pki(made, from)));
  put(root, `${directory}/kubernetes-key.pem`, readFileSync(pki(made, "apiserver.key")));
  await replacePair(made, "etcd/server", { ...apiserverLeaf, authority: authorityIn(made, "ca") });
  put(root, "etc/etcd/ca.pem", readFileSync(pki(made, "ca.crt")));
  put(root, "etc/etcd/etcd.pem", readFileSync(pki(made, "etcd/server.crt")));
  put(root, "etc/etcd/etcd-key.pem", readFileSync(pki(made, "etcd/server.key")));
  const unit = (name: string, flags: readonly string[]): void =>
    put(
      root,
      `etc/systemd/system/${name}.service`,
      `[Service]\nExecStart=/usr/local/bin/${name} \\\n  ${flags.join(" \\\n  ")}\nRestart=on-failure\n`,
    );
  unit("kube-apiserver", [
    `--tls-cert-file=/${directory}/kubernetes.pem`,
    `--tls-private-key-file /${directory}/kubernetes-key.pem`,
    `"--client-ca-file=/${directory}/ca.pem"`,
  ]);
  unit("kube-controller-manager", [
    `--cluster-signing-cert-file=/${directory}/ca.pem`,
    `--cluster-signing-key-file=/${directory}/ca-key.pem`,
  ]);
  unit("etcd", [
    "--name=m1",
    "--cert-file=/etc/etcd/etcd.pem",
    "--key-file=/etc/etcd/etcd-key.pem",
    "--trusted-ca-file=/etc/etcd/ca.pem",
    "--peer-cert-file=/etc/etcd/etcd.pem",
    "--peer-key-file=/etc/etcd/etcd-key.pem",
    "--peer-trusted-ca-file=/etc/etcd/ca.pem",
  ]);
  return root;
}

describe("a control plane of systemd units", () => {
  it("set up manually is renewed from the paths in its units, and is healthy afterwards", async () => {
    const root = await hardWay();
    const before = await run(root);
    expect(before.code).toBe(3);
    expect(before.out).toContain(diagnoseEn.harms["api-refused"]);
    expect(before.out).toMatch(/^Next: perennial renew /m);

    const renewed = await run(root, "renew", "--yes");
    expect([renewed.code, renewed.err]).toEqual([0, ""]);
    for (const [file, authority] of [
      ["etc/etcd/etcd.pem", "etc/etcd/ca.pem"],
      ["var/lib/kubernetes/kubernetes.pem", "var/lib/kubernetes/ca.pem"],
    ] as const) {
      const leaf = certificateIn(join(root, file));
      expect(leaf.notAfter).toBeGreaterThan(afterExpiry);
      expect(isSignedBy(leaf, certificateIn(join(root, authority)))).toBe(true);
    }
    // A renewal uses the real clock.
    expect((await runCli(["check", "--root", root])).code).toBe(0);
  });

  it("is not reported as healthy if `--profile` selects it and no files exist", async () => {
    const { code, err } = await run(freshFolder(), "check", "--profile", "units");
    expect([code, err]).toEqual([
      1,
      expect.stringMatching(catalogPattern(en.errors["not-a-node"], { cause: undefined })),
    ]);
  });

  it("with custom paths and external etcd is a control-plane node, and reports where etcd is", async () => {
    const root = await hardWay();
    rmSync(join(root, "etc/systemd/system/etcd.service"));
    const directory = join(root, "var/lib/kubernetes");
    rmSync(join(directory, "ca-key.pem"));
    renameSync(join(directory, "kubernetes.pem"), join(directory, "api.pem"));
    edit(root, "etc/systemd/system/kube-apiserver.service", "kubernetes.pem", "api.pem");
    edit(
      root,
      "etc/systemd/system/kube-apiserver.service",
      "--tls-cert",
      "--etcd-servers=https://192.0.2.50:2379 --tls-cert",
    );
    expect((await run(root, "check")).out).toMatch(
      catalogPattern(en.findings["external-etcd"], { params: { source: "https://192.0.2.50:2379" } }),
    );
  });

  it("has the kubelet restarted when the certificate that it serves is renewed", async () => {
    const root = await hardWay();
    for (const file of ["etcd.pem", "etcd-key.pem"])
      put(root, `srv/kubelet/${file}`, readFileSync(join(root, "etc/etcd", file)));
    const flags = "--tls-cert-file=/srv/kubelet/etcd.pem --tls-private-key-file=/srv/kubelet/etcd-key.pem";
    put(root, "etc/systemd/system/kubelet.service", `[Service]\nExecStart=/usr/bin/kubelet ${flags}\n`);
    expect((await run(root, "plan")).out).toMatch(/restart afterwards: kubelet, etcd, kube-apiserver/);
  });

  it("from kubeasz keeps the subject, every role of a pair, the original lifetime and the CA key", async () => {
    const root = freshFolder();
    const lifeDays = 18_250;
    const ports = { api: 6443, client: 2379, peer: 2380 };
    const expired = { notAfter: issuedAt, lifeDays };
    await makeUnitsMaster({ root, programs: "/opt/kube/bin", ports, ...expired });
    const file = (name: string): string => join(root, "etc/kubernetes/ssl", name);
    const [old, key] = [certificateIn(file("kubernetes.pem")), readFileSync(file("ca-key.pem"))];
    const { code, out } = await run(root, "renew", "--yes");
    expect(code).toBe(0);
    expect(out).toContain("Secret kube-system/calico-etcd-secrets");
    const renewed = certificateIn(file("kubernetes.pem"));
    expect(renewed.subjectDer).toEqual(old.subjectDer);
    expect(extendedKeyUsages(renewed)).toEqual(extendedKeyUsages(old));
    expect(Math.round((renewed.notAfter - renewed.notBefore) / day)).toBe(lifeDays);
    expect(readFileSync(file("ca-key.pem"))).toEqual(key);
    // Only a configuration file refers to it.
    const scheduler = certificateIn(join(root, "etc/kubernetes/kube-scheduler.kubeconfig"));
    expect(Math.round((scheduler.notAfter - scheduler.notBefore) / day)).toBe(lifeDays);
    expect((await runCli(["check", "--root", root])).out).toMatch(/^0 critical, 0 warnings/m);
  });
});

describe("units as installation guides create them", () => {
  const ssl = "etc/kubernetes/ssl";
  const units = "etc/systemd/system";
  async function expiredMaster(): Promise<string> {
    const root = freshFolder();
    const ports = { api: 6443, client: 2379, peer: 2380 };
    await makeUnitsMaster({ root, programs: "/opt/kube/bin", ports, notAfter: issuedAt, lifeDays: 3650 });
    return root;
  }

  it.each([
    ["root/admin.kubeconfig", [], true],
    ["root/.kube/config", [], true],
    ["home/me/admin.kubeconfig", [], false],
    ["home/me/admin.kubeconfig", ["--set", "adminKubeconfig=/home/me/admin.kubeconfig"], true],
  ])(
    "has the Kubernetes the Hard Way credential in %s, with %j renewed: %s",
    async (path, args, isRenewed) => {
      const root = await expiredMaster();
      mkdirSync(join(root, "home/me"), { recursive: true });
      renameSync(join(root, "root/.kube/config"), join(root, path));
      expect(
        (await run(root, "renew", "--yes", "--verbose", "--profile", "hard-way", ...args)).out,
      ).toContain(path);
      expect(certificateIn(join(root, path)).notAfter > afterExpiry).toBe(isRenewed);
    },
  );

  it("does not advise revoking a unit user's access to its key", needs("root"), async () => {
    const root = await expiredMaster();
    edit(root, `${units}/etcd.service`, "[Service]", "[Service]\nUser=etcd");
    for (const name of ["etcd", "kubernetes"]) chownSync(join(root, ssl, `${name}-key.pem`), 321, 321);
    const { out } = await run(root, "check");
    expect(out).toMatch(/chown .*kubernetes-key/);
    expect(out).not.toMatch(/chown .*etcd-key/);
  });

  // https://github.com/easzlab/kubeasz/issues/805
  it("renews a worker's credentials with a CA that no flag names, without a bootstrap file", async () => {
    const [controlPlaneNode, root] = [await expiredMaster(), freshFolder()];
    for (const file of ["ca.pem", "ca-key.pem"])
      put(root, `${ssl}/${file}`, readFileSync(join(controlPlaneNode, ssl, file)));
    const more = { kubelet: "--experimental-bootstrap-kubeconfig=/etc/kubernetes/gone", "kube-proxy": "" };
    for (const [name, flag] of Object.entries(more)) {
      const login = `/etc/kubernetes/${name}.kubeconfig`;
      put(root, login, readFileSync(join(controlPlaneNode, "etc/kubernetes/kube-scheduler.kubeconfig")));
      put(
        root,
        `${units}/${name}.service`,
        `[Service]\nExecStart=/bin/${name} --kubeconfig=${login} ${flag}\n`,
      );
    }
    const { out } = await run(root, "renew", "--yes", "--verbose");
    expect(out).toMatch(/kubelet\.conf renewed.*proxy\.conf renewed/s);
    expect(out).not.toMatch(/bootstrap|gone/);
    for (const missingFile of [
      catalogPattern(en.plan.notices["bootstrap-not-needed"]),
      catalogPattern(en.plan.notices["key-pair-missing"]),
      catalogPattern(en.plan.keepReasons["authority-missing"], { isThere: true, found: null }),
      catalogPattern(en.plan.keepReasons["authority-missing"], { isThere: true }),
    ])
      expect(out).not.toMatch(missingFile);
  });

  it("keeps the lifetime across several renewals", async () => {
    const root = await expiredMaster();
    const lengths = async () =>
      (await run(root, "plan", "--all", "-o", "json")).out.match(/"validitySeconds": ?\d+/g);
    const before = await lengths();
    expect(before?.length).toBeGreaterThan(1);
    expect((await run(root, "renew", "--yes")).code).toBe(0);
    expect(await lengths()).toEqual(before);
  });

  it("does not advise a renewal that would be refused on a worker without a CA", async () => {
    const [controlPlaneNode, root] = [await expiredMaster(), freshFolder()];
    const login = "/etc/kubernetes/kubelet.kubeconfig";
    put(root, login, readFileSync(join(controlPlaneNode, "etc/kubernetes/kube-scheduler.kubeconfig")));
    put(root, `${units}/kubelet.service`, `[Service]\nExecStart=/bin/kubelet --kubeconfig=${login}\n`);
    for (const args of [[], ["check"], ["diagnose"]]) {
      const { code, out } = await run(root, ...args);
      expect([code, out]).toEqual([3, expect.not.stringContaining("perennial renew")]);
    }
  });

  it("does not report an etcd without TLS as being on another node", async () => {
    const root = await expiredMaster();
    put(root, `${units}/etcd.service`, "[Service]\nExecStart=/usr/bin/etcd\n");
    edit(root, `${units}/kube-apiserver.service`, "https://127.0.0.1", "http://192.0.2.11");
    for (const verb of ["check", "plan"])
      expect((await run(root, verb)).out).toMatch(
        regex`${catalogPattern(en.findings["external-etcd"], { params: { source: `http://${anyText}` } })}|${catalogPattern(en.plan.notices["etcd-not-in-plan"])}`,
      );
  });

  it("confirms no cause from a file that no unit names, and is healthy once that file is moved", async () => {
    const root = await expiredMaster();
    cpSync(join(root, ssl, "etcd.pem"), join(root, ssl, "spare.pem"));
    await run(root, "renew", "--yes");
    const today = (verb: string) => runCli([verb, "--root", root]);
    expect((await today("diagnose")).out).toMatch(
      regex`${diagnoseEn.certainties.likely} ${catalogPattern(diagnoseEn.causes["certificate-expired"])}`,
    );
    expect((await today("check")).out).toContain(
      en.actions["reissue-without-key"]({ path: join(root, ssl, "spare.pem") }),
    );
    renameSync(join(root, ssl, "spare.pem"), join(root, "spare.pem"));
    expect((await today("check")).code).toBe(0);
  });
});

describe("a node of Canonical Kubernetes", () => {
  it("gets the distribution's own command, and is never written to", async () => {
    const made = await controlPlane();
    const root = freshFolder();
    cpSync(join(made, "etc/kubernetes/pki"), join(root, "etc/kubernetes/pki"), { recursive: true });
    put(root, "etc/kubernetes/pki/client-ca.crt", readFileSync(pki(made, "front-proxy-ca.crt")));
    const flag = "--kubelet-client-certificate=/etc/kubernetes/pki/apiserver-kubelet-client.crt";
    put(root, "var/snap/k8s/common/args/kube-apiserver", `${flag}\n--secure-port=6443\n`);
    const original = snapshotTree(root);
    const { code, out } = await run(root);
    expect([code, out]).toEqual([
      3,
      expect.stringMatching(/^Next:\n +-> .*: k8s refresh-certs --expires-in 1y$/m),
    ]);
    expect(out).toContain(diagnoseEn.harms["exec-logs"]);
    expect((await run(root, "renew", "--yes")).code).toBe(4);
    expect(snapshotTree(root)).toEqual(original);
  });
});

describe("a kubeadm control plane with additions", () => {
  // https://github.com/kube-vip/kube-vip/issues/684
  it("loses its address when kube-vip's credential expires, and names kube-vip after the renewal", async () => {
    const root = await controlPlane();
    put(
      root,
      "etc/kubernetes/manifests/kube-vip.yaml",
      "apiVersion: v1\nkind: Pod\nmetadata: {name: kube-vip}\nspec:\n  containers:\n  - name: vip\n    image: kube-vip:v0.8.9\n    args: [manager]\n    volumeMounts:\n    - {name: k, mountPath: /etc/kubernetes/admin.conf}\n  volumes:\n  - name: k\n    hostPath: {path: /etc/kubernetes/super-admin.conf}\n",
    );
    const { out } = await run(root, "check");
    expect(out).toMatch(
      catalogPattern(en.findings["pod-loses-certificate"], {
        params: { holdsAddress: true, notAfter: anyTime },
        at: anyTime + 1,
      }),
    );
    expect(out).toContain(`ctr -a ${root}/run/containerd/containerd.sock -n k8s.io tasks kill`);
    expect((await run(root)).out).toMatch(
      catalogPattern(diagnoseEn.harmed, `${anyText}${diagnoseEn.harms["api-address"]}`),
    );
    expect((await run(root, "renew", "super-admin.conf", "--yes")).out).toContain("restarted: kube-vip");
  });

  // https://github.com/kubernetes/kubeadm/issues/2823
  it("is told to move copies of manifests away before anything is restarted", async () => {
    const root = await controlPlane();
    const manifests = "etc/kubernetes/manifests";
    cpSync(join(root, manifests, "etcd.yaml"), join(root, manifests, "etcd.yaml.bak"));
    const { out } = await run(root, "plan");
    expect(out).toContain(`mv ${root}/${manifests}/etcd.yaml.bak ${root}/etc/kubernetes/manifests-kept/`);
    rmSync(join(root, manifests, "etcd.yaml.bak"));
    expect((await run(root, "plan")).out).not.toContain("manifests-kept");
  });

  it("gets its manifests back from the advised commands after their directory was renamed", async () => {
    const root = await controlPlane();
    const manifests = join(root, "etc/kubernetes/manifests");
    mkdirSync(join(root, "var/lib/etcd/member"), { recursive: true });
    const before = snapshotTree(manifests);
    renameSync(manifests, `${manifests}.bak`);
    const overview = (): Promise<CliResult> => runCli(["--root", root], { now: Date.now() });
    const { out } = await overview();
    for (const command of new Set(out.match(/mkdir -p .*/g))) execFileSync("sh", ["-c", command]);
    expect(snapshotTree(manifests)).toEqual(before);
    expect((await overview()).code).toBe(0);
  });

  // https://github.com/kubernetes/minikube/issues/10726
  it("has minikube's copy of admin.conf updated, and no warning about a server's subject", async () => {
    const root = await controlPlane();
    const admin = join(root, "etc/kubernetes/admin.conf");
    const copy = join(root, "var/lib/minikube/kubeconfig");
    put(root, "var/lib/minikube/kubeconfig", readFileSync(admin));
    const subject = { commonName: "minikube", organizations: ["system:masters"] };
    const usages = ["serverAuth", "clientAuth"] as const;
    const authority = authorityIn(root, "ca");
    await replacePair(root, "apiserver", { ...apiserverLeaf, ...subject, usages, authority });
    expect((await run(root, "renew", "--yes")).code).toBe(0);
    expect(certificateIn(copy).der).toEqual(certificateIn(admin).der);
    // A renewal uses the real clock.
    expect((await runCli(["check", "--root", root])).out).not.toContain("WARNING");
  });

  it("gets a kubelet.conf for the node that --hostname-override names", async () => {
    const root = await controlPlane();
    edit(root, "etc/kubernetes/manifests/etcd.yaml", "--name=m1", "--name=default");
    put(root, "etc/hostname", "ip-192-0-2-7\n");
    put(root, "var/lib/kubelet/kubeadm-flags.env", 'KUBELET_KUBEADM_ARGS="--hostname-override=m1"\n');
    rmSync(join(root, "etc/kubernetes/kubelet.conf"));
    rmSync(join(root, "var/lib/kubelet/pki"), { recursive: true, force: true });
    await run(root, "renew", "kubelet.conf", "--yes");
    const made = certificateIn(join(root, "etc/kubernetes/kubelet.conf"));
    expect(commonName(parseName(made.subjectDer))).toBe("system:node:m1");
  });
});
