// Discovery of a systemd-managed etcd: its certificates and CA on each kind of node, and units that cannot be
// interpreted.
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, expect, it } from "vitest";
import { checkResult } from "../../../src/app/queries/check/check-result.ts";
import { gather } from "../../../src/app/snapshot/gather.ts";
import type { CheckResult } from "../../../src/core/model/checks/check.ts";
import { certificatePem, keyPem, makeAuthority } from "../../../src/lab/lab-issuer.ts";
import { choice, nodeAt } from "../../support/control-plane.ts";
import { etcdUnitHost, masterWithout } from "../../support/external-etcd.ts";
import { fixture } from "../../support/fixtures.ts";
import { needs } from "../../support/prerequisites.ts";
import { gatherLive } from "../../support/snapshots.ts";

/** No certificate has expired or is due. */
const at = Date.parse("2025-09-20T00:00:00Z");
const unitFile = "etc/systemd/system/etcd.service";

async function checkOf(root: string, params: Readonly<Record<string, string>> = {}): Promise<CheckResult> {
  const { facts } = await gather(nodeAt(root), { id: null, params }, at);
  return checkResult(facts, { withinMs: 0, root });
}

function put(root: string, path: string, text: string | Uint8Array): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text, { mode: 0o600 });
}

function change(root: string, path: string, from: string | RegExp, to: string): void {
  const text = readFileSync(join(root, path), "utf8");
  const changed = text.replace(from, to);
  if (changed === text) throw new TypeError(`nothing to change in ${path}`);
  writeFileSync(join(root, path), changed);
}

const rows = (result: CheckResult): readonly unknown[] =>
  result.certificates.map(({ name, path, keyPath, origin }) => [
    name,
    path,
    keyPath,
    origin?.source,
    origin?.field,
  ]);
/** The fixture's control-plane nodes are renamed copies of m2 that still have kubeadm's etcd CA. */
const lines = (result: CheckResult): readonly string[] =>
  result.findings
    .filter(({ code, name }) => !(code === "common-name-unexpected" && name === "kubelet.conf"))
    .filter(({ code }) => code !== "certificate-anomaly")
    .map(({ severity, code, name }) => `${severity} ${code} ${name}`);

describe("a host with a systemd-managed etcd", () => {
  it.each([
    {
      form: "flags",
      folder: "/etc/etcd/ssl",
      keys: ["etcd-key.pem", "ca-key.pem"],
      peer: "etcd",
      source: "/etc/systemd/system/etcd.service",
      fields: ["--peer-cert-file", "--cert-file"],
    },
    {
      form: "environment",
      folder: "/opt/etcd/ssl",
      keys: ["etcd-key.pem", "ca-key.pem"],
      peer: "peer",
      source: "/opt/etcd/cfg/etcd.conf",
      fields: ["ETCD_PEER_CERT_FILE", "ETCD_CERT_FILE"],
    },
    {
      form: "configuration",
      folder: "/etc/etcd/pki",
      keys: ["etcd-key.pem", "ca.key"],
      peer: "peer",
      source: "/etc/etcd/etcd.config.yml",
      fields: ["peer-transport-security.cert-file", "client-transport-security.cert-file"],
    },
  ] as const)(
    "lists the certificates from its $form and the adjacent CA key, with no findings",
    async (sample) => {
      const { form, folder, keys, peer, source, fields } = sample;
      const result = await checkOf(etcdUnitHost("m1", form));
      expect(rows(result)).toEqual([
        ["etcd-peer", `${folder}/${peer}.pem`, `${folder}/${peer}-key.pem`, source, fields[0]],
        ["etcd-server", `${folder}/etcd.pem`, `${folder}/${keys[0]}`, source, fields[1]],
      ]);
      expect(result.authorities.map(({ name, keyPath, state }) => [name, keyPath, state])).toEqual([
        ["etcd-ca", `${folder}/${keys[1]}`, "ok"],
      ]);
      expect(lines(result)).toEqual([]);
    },
  );

  it("has an externally managed CA if the key is absent, unless --set gives its path", async () => {
    const root = etcdUnitHost("m1", "flags");
    put(root, "root/cfssl/etcd-root-key.pem", readFileSync(join(root, "etc/etcd/ssl/ca-key.pem")));
    rmSync(join(root, "etc/etcd/ssl/ca-key.pem"));
    expect((await checkOf(root)).authorities[0]?.externallyManaged).toBe(true);
    const given = await checkOf(root, { etcdCaKey: "/root/cfssl/etcd-root-key.pem" });
    expect(given.authorities[0]).toMatchObject({
      externallyManaged: false,
      keyPath: "/root/cfssl/etcd-root-key.pem",
    });
    await expect(checkOf(root, { etcdCaKey: "ca-key.pem" })).rejects.toMatchObject({ code: "value-invalid" });
  });

  it("may use a different unit name", async () => {
    const root = etcdUnitHost("m1", "flags");
    renameSync(join(root, unitFile), join(root, "etc/systemd/system/etcd3.service"));
    await expect(checkOf(root)).rejects.toMatchObject({ code: "not-a-node" });
    const params = { etcdUnit: "etcd3.service" };
    expect((await checkOf(root, params)).certificates).toHaveLength(2);
    const { live } = await gatherLive(nodeAt(root), { id: null, params }, { at });
    expect(live.processes.find(({ consumer }) => consumer === "etcd")).toMatchObject({
      manifest: null,
      unit: "etcd3.service",
    });
  });

  it("distinguishes the peer CA from the client CA", async () => {
    const root = etcdUnitHost("m1", "environment");
    const other = await makeAuthority("etcd-peers", "ECDSA-P256", { notBefore: at, notAfter: at + 1e11 });
    put(root, "opt/etcd/ssl/peer-ca.pem", certificatePem(other));
    put(root, "opt/etcd/ssl/peer-ca-key.pem", keyPem(other));
    change(root, "opt/etcd/cfg/etcd.conf", /(PEER_TRUSTED_CA_FILE=").*"/, '$1/opt/etcd/ssl/peer-ca.pem"');
    const result = await checkOf(root);
    expect(result.authorities.map(({ name, keyPath }) => [name, keyPath])).toEqual([
      ["etcd-ca", "/opt/etcd/ssl/ca-key.pem"],
      ["etcd-peer-ca", "/opt/etcd/ssl/peer-ca-key.pem"],
    ]);
    expect(lines(result)).toContain("critical wrong-issuer etcd-peer");
    expect(lines(result)).not.toContain("critical wrong-issuer etcd-server");
  });

  it("may also be a worker node", async () => {
    const root = etcdUnitHost("m1", "flags");
    const master = fixture("kubeadm-ha-expired/m2");
    for (const path of ["etc/kubernetes/kubelet.conf", "etc/kubernetes/pki/ca.crt"])
      put(root, path, readFileSync(join(master, path)));
    const result = await checkOf(root);
    expect(result.nodes).toEqual(["m2"]);
    expect(result.certificates.map(({ name }) => name)).toEqual(["etcd-peer", "etcd-server", "kubelet.conf"]);
    expect(result.authorities.map(({ name }) => name)).toEqual(["ca", "etcd-ca"]);
  });
});

describe("a control-plane node with a systemd-managed etcd", () => {
  it("lists its own and etcd's certificates, but not kubeadm's etcd certificates", async () => {
    const root = masterWithout("cp1");
    const host = etcdUnitHost("m1", "flags");
    for (const path of [
      unitFile,
      ...["ca", "ca-key", "etcd", "etcd-key"].map((name) => `etc/etcd/ssl/${name}.pem`),
    ])
      put(root, path, readFileSync(join(host, path)));
    const result = await checkOf(root);
    expect(
      result.certificates.filter(({ path }) => path.startsWith("/etc/etcd")).map(({ name }) => name),
    ).toEqual(["etcd-peer", "etcd-server"]);
    expect(result.certificates.map(({ name }) => name)).toContain("apiserver-etcd-client");
    expect(result.certificates.map(({ name }) => name)).not.toContain("etcd-healthcheck-client");
    expect(lines(result).filter((line) => !line.startsWith("info"))).toEqual([]);
  });
});

describe("a unit whose etcd configuration cannot be determined", () => {
  const reasons: readonly (readonly [string, (root: string) => void, string])[] = [
    [
      "a script",
      (root) => change(root, unitFile, "/usr/local/bin/etcd", "/opt/etcd/start.sh"),
      "it starts /opt/etcd/start.sh, which is not etcd",
    ],
    [
      "a value of systemd's",
      (root) =>
        change(root, unitFile, "--cert-file=/etc/etcd/ssl/etcd.pem", "--cert-file=/etc/etcd/ssl/%H.pem"),
      "only systemd knows what --cert-file is: /etc/etcd/ssl/%H.pem",
    ],
    [
      "a file of its environment that is not there",
      (root) => change(root, unitFile, "Type=notify", "EnvironmentFile=/etc/etcd/etcd.env"),
      "its file /etc/etcd/etcd.env is not there",
    ],
    [
      "no key",
      (root) => change(root, unitFile, / {2}--key-file=\S+ \\\n/, ""),
      "there is no key-file beside cert-file",
    ],
  ];

  it.each(reasons)("is reported without guessing: %s", needs("root"), async (_, spoil, reason) => {
    const root = etcdUnitHost("m1", "flags");
    spoil(root);
    const result = await checkOf(root);
    expect(result.certificates).toMatchObject([{ name: "etc/etcd/ssl/etcd.pem", management: "observe" }]);
    expect(result.findings.map(({ code, severity, params }) => [code, severity, params])).toEqual([
      ["etcd-unit-unclear", "warning", { path: `/${unitFile}`, reason }],
    ]);
  });

  it("does not cause kubeadm's etcd certificates to be reported as missing", async () => {
    const root = masterWithout("cp1");
    put(root, unitFile, "[Service]\nExecStart=/opt/etcd/start.sh\n");
    change(
      root,
      "etc/kubernetes/manifests/kube-apiserver.yaml",
      /--etcd-servers=\S+/,
      "--etcd-servers=https://127.0.0.1:2379",
    );
    expect(lines(await checkOf(root)).filter((line) => !line.startsWith("info"))).toEqual([
      `warning etcd-unit-unclear /${unitFile}`,
    ]);
  });
});

describe("an etcd unit is ignored", () => {
  it("if it is masked or starts etcd without certificates, as distribution packages do", async () => {
    const root = etcdUnitHost("m1", "flags");
    rmSync(join(root, unitFile));
    put(root, "etc/default/etcd", "# ETCD_NAME=default\n");
    put(
      root,
      "usr/lib/systemd/system/etcd.service",
      "[Service]\nEnvironment=DAEMON_ARGS=\nEnvironment=ETCD_NAME=%H\nEnvironment=ETCD_DATA_DIR=/var/lib/etcd/default\nEnvironmentFile=-/etc/default/%p\nExecStart=/usr/bin/etcd $DAEMON_ARGS\n",
    );
    await expect(checkOf(root)).rejects.toMatchObject({ code: "not-a-node" });
    put(
      root,
      "usr/lib/systemd/system/etcd.service",
      "[Service]\nExecStart=/usr/bin/etcd --cert-file=/a --key-file=/b\n",
    );
    expect((await checkOf(root)).certificates).toHaveLength(1);
    symlinkSync("/dev/null", join(root, unitFile));
    await expect(checkOf(root)).rejects.toMatchObject({ code: "not-a-node" });
  });

  it("if an etcd static pod manifest exists", async () => {
    const root = fixture("kubeadm-ha-expired/m1");
    put(root, unitFile, "[Service]\nExecStart=/usr/bin/etcd --cert-file=/a --key-file=/b\n");
    const { certificates } = await checkOf(root);
    expect(certificates.find(({ name }) => name === "etcd-server")?.path).toBe(
      "/etc/kubernetes/pki/etcd/server.crt",
    );
    expect(existsSync(join(root, "a"))).toBe(false);
  });
});

it("discovers etcd as a systemd process, and queries it with its own key pair", async () => {
  const root = etcdUnitHost("m1", "flags");
  const { live } = await gatherLive(nodeAt(root), choice, { at });
  expect(live.processes.map(({ consumer, manifest, unit }) => [consumer, manifest, unit])).toEqual([
    ["etcd", null, "etcd.service"],
  ]);
  expect(live.etcd).toMatchObject({ dataDirectory: "/var/lib/etcd", members: 3, client: "node/etcd-server" });
});
