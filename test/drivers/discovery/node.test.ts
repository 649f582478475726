// Path discovery from flags, host paths, the kubelet configuration and defaults, including nonstandard nodes.
import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import type { CheckResult } from "../../../src/core/model/checks/check.ts";
import { firstAddress } from "../../../src/drivers/discovery/files/expected-names.ts";
import { certificatePem, makeAuthority } from "../../../src/lab/lab-issuer.ts";
import { checked, controlPlane, day, edit, issuedAt, linesOf, pki } from "../../support/control-plane.ts";

const apiserver = "etc/kubernetes/manifests/kube-apiserver.yaml";

const rowOf = (result: CheckResult, name: string) => result.certificates.find((row) => row.name === name);

describe("paths", () => {
  it("come from flags, and the source flag is reported", async () => {
    const row = rowOf(await checked(await controlPlane()), "apiserver");
    expect(row).toMatchObject({
      path: "/etc/kubernetes/pki/apiserver.crt",
      origin: { kind: "flag", source: `/${apiserver}`, field: "--tls-cert-file" },
    });
  });

  it("are found in a custom certificate directory, including files that no flag references", async () => {
    const root = await controlPlane({ pkiDir: "/data/kube/pki" });
    const result = await checked(root);
    expect(await linesOf(root)).toEqual([]);
    expect(rowOf(result, "etcd-healthcheck-client")?.path).toBe("/data/kube/pki/etcd/healthcheck-client.crt");
    expect(result.authorities.map(({ keyPath }) => keyPath)).toEqual([
      "/data/kube/pki/ca.key",
      "/data/kube/pki/etcd/ca.key",
      "/data/kube/pki/front-proxy-ca.key",
    ]);
  });

  it("inside a container are mapped to the node through hostPath mounts", async () => {
    const root = await controlPlane();
    mkdirSync(join(root, "srv"));
    renameSync(pki(root, "etcd"), join(root, "srv/etcd-pki"));
    edit(root, "etc/kubernetes/manifests/etcd.yaml", "path: /etc/kubernetes/pki/etcd", "path: /srv/etcd-pki");
    const row = rowOf(await checked(root), "etcd-server");
    expect(row).toMatchObject({
      path: "/srv/etcd-pki/server.crt",
      keyPath: "/srv/etcd-pki/server.key",
      state: "ok",
    });
  });

  it("fall back to the defaults if no manifest sets them", async () => {
    const root = await controlPlane();
    rmSync(join(root, "etc/kubernetes/manifests"), { recursive: true });
    const result = await checked(root);
    expect(result.certificates.filter(({ isKubeadm }) => isKubeadm)).toHaveLength(11);
    expect(rowOf(result, "apiserver")?.origin).toEqual({ kind: "default" });
    expect((await linesOf(root)).filter((line) => !line.startsWith("info"))).toEqual([]);
  });

  it("of manifests come from the kubelet's staticPodPath", async () => {
    const root = await controlPlane();
    renameSync(join(root, "etc/kubernetes/manifests"), join(root, "etc/kubernetes/pods"));
    const config = "kind: KubeletConfiguration\nstaticPodPath: /etc/kubernetes/pods\n";
    writeFileSync(join(root, "var/lib/kubelet/config.yaml"), config);
    expect(rowOf(await checked(root), "apiserver")?.origin).toMatchObject({
      source: "/etc/kubernetes/pods/kube-apiserver.yaml",
    });
  });
});

describe("the kubelet's files", () => {
  it("include the serving certificate and key from its configuration", async () => {
    const root = await controlPlane();
    cpSync(pki(root, "apiserver.crt"), join(root, "srv-kubelet.crt"));
    cpSync(pki(root, "apiserver.key"), join(root, "srv-kubelet.key"));
    const config =
      "kind: KubeletConfiguration\ntlsCertFile: /srv-kubelet.crt\ntlsPrivateKeyFile: /srv-kubelet.key\n";
    writeFileSync(join(root, "var/lib/kubelet/config.yaml"), config);
    expect(rowOf(await checked(root), "kubelet-server")).toMatchObject({
      path: "/srv-kubelet.crt",
      keyPath: "/srv-kubelet.key",
      management: "renew",
      origin: { kind: "kubelet-config", source: "/var/lib/kubelet/config.yaml", field: "tlsCertFile" },
    });
  });

  it("are found in a custom --cert-dir, including a rotated client certificate next to an embedded one", async () => {
    const root = await controlPlane({ kubelet: "embedded" });
    const pair = Buffer.concat([
      readFileSync(pki(root, "apiserver.crt")),
      readFileSync(pki(root, "apiserver.key")),
    ]);
    mkdirSync(join(root, "var/lib/kubelet"), { recursive: true });
    mkdirSync(join(root, "data/kubelet-pki"), { recursive: true });
    for (const name of ["kubelet-server-current.pem", "kubelet-client-current.pem"])
      writeFileSync(join(root, "data/kubelet-pki", name), pair, { mode: 0o600 });
    writeFileSync(
      join(root, "var/lib/kubelet/kubeadm-flags.env"),
      'KUBELET_KUBEADM_ARGS="--cert-dir=/data/kubelet-pki"\n',
    );
    const result = await checked(root);
    expect([rowOf(result, "kubelet-server")?.path, rowOf(result, "kubelet-client")?.path]).toEqual([
      "/data/kubelet-pki/kubelet-server-current.pem",
      "/data/kubelet-pki/kubelet-client-current.pem",
    ]);
  });
});

describe("CAs", () => {
  it("a trust bundle without a key does not hide the CA that signs", async () => {
    const root = await controlPlane();
    const second = await makeAuthority("next", "ECDSA-P256", {
      notBefore: issuedAt,
      notAfter: issuedAt + 900 * day,
    });
    const bundle = Buffer.concat([readFileSync(pki(root, "ca.crt")), Buffer.from(certificatePem(second))]);
    writeFileSync(pki(root, "trusted.crt"), bundle);
    edit(
      root,
      apiserver,
      "client-ca-file=/etc/kubernetes/pki/ca.crt",
      "client-ca-file=/etc/kubernetes/pki/trusted.crt",
    );
    const ca = (await checked(root)).authorities.find(({ name }) => name === "ca");
    expect(ca).toMatchObject({
      path: "/etc/kubernetes/pki/ca.crt",
      keyPath: "/etc/kubernetes/pki/ca.key",
      externallyManaged: false,
    });
    expect((await linesOf(root)).filter((line) => !line.startsWith("info"))).toEqual([]);
  });
});

describe("other kinds of node", () => {
  it("expects no local etcd files with external etcd, and reports the source", async () => {
    const root = await controlPlane();
    rmSync(join(root, "etc/kubernetes/manifests/etcd.yaml"));
    for (const name of readdirSync(pki(root, "etcd")))
      if (name !== "ca.crt") rmSync(pki(root, `etcd/${name}`));
    edit(root, apiserver, "https://127.0.0.1:2379", "https://etcd.example:2379");
    const result = await checked(root);
    expect(result.findings.find(({ code }) => code === "external-etcd")?.params).toEqual({
      source: "https://etcd.example:2379",
    });
    expect(result.certificates.map(({ name }) => name).filter((name) => name.startsWith("etcd"))).toEqual([]);
    // The CA key is not on this node, so the certificate is externally managed and not in kubeadm's table.
    expect(rowOf(result, "apiserver-etcd-client")).toMatchObject({
      management: "renew",
      isKubeadm: false,
      externallyManaged: true,
    });
    expect(result.authorities.find(({ name }) => name === "etcd-ca")?.isKubeadm).toBe(false);
    expect((await linesOf(root)).filter((line) => !line.startsWith("info"))).toEqual([]);
  });

  it("finds only the kubelet certificate and a CA without its key on a worker", async () => {
    const root = await controlPlane();
    const ca = readFileSync(pki(root, "ca.crt"));
    for (const path of ["etc/kubernetes/manifests", "etc/kubernetes/pki", "root"])
      rmSync(join(root, path), { recursive: true });
    for (const name of ["admin", "super-admin", "controller-manager", "scheduler"])
      rmSync(join(root, `etc/kubernetes/${name}.conf`));
    mkdirSync(join(root, "etc/kubernetes/pki"));
    writeFileSync(pki(root, "ca.crt"), ca);
    const result = await checked(root);
    expect(result.certificates.map(({ name }) => name)).toEqual(["kubelet.conf"]);
    expect(await linesOf(root)).toEqual(["info externally-managed ca"]);
  });

  it("reports a broken manifest and falls back to the defaults", async () => {
    const root = await controlPlane();
    writeFileSync(join(root, apiserver), "kind: Pod\nspec: [\n");
    expect(await linesOf(root)).toEqual([`critical manifest-broken /${apiserver}`]);
  });
});

describe("the first address of a service range", () => {
  it.each([
    ["10.96.0.0/12", "10.96.0.1"],
    ["172.16.5.128/25", "172.16.5.129"],
    ["fd00:1::/108", "fd00:1::1"],
    ["nonsense", undefined],
  ])("of %s is %s", (range, expected) => {
    expect(firstAddress(range)).toBe(expected);
  });
});
