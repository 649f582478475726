// A paused key rotation on files that the real kubeadm wrote, loaded by a real etcd, API server and controller-manager.
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { get, type RequestOptions } from "node:https";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { describe, expect, it, onTestFinished } from "vitest";
import { check } from "../../src/core/checks/check.ts";
import { rotatedKeyNames } from "../../src/core/model/plan/key-rotation.ts";
import { beginOnTrees, readTrees, runOnTrees, runToPause } from "../core/plan/rotation/file-trees.ts";
import { startApiServer } from "../support/api-server.ts";
import { day, pki } from "../support/control-plane.ts";
import { startEtcd } from "../support/etcd-server.ts";
import { freshFolder } from "../support/fixtures.ts";
import { needs, programPath } from "../support/prerequisites.ts";
import { put } from "../support/unlisted-leaves.ts";

const manifest = "etc/kubernetes/manifests/kube-controller-manager.yaml";
const read = (path: string): string => readFileSync(path, "utf8");
const program = (name: string): string => join(programPath("kubernetes"), name);

function kubeadm(root: string, command: string): void {
  execFileSync(program("kubeadm"), [...command.split(" "), "--rootfs", root, "--config", "/kubeadm.yaml"], {
    stdio: "pipe",
  });
}

/** Writes a control-plane node. As in a join, it first gets the files that `--upload-certs` copies from `first`. */
function createNode(number: number, first?: string): string {
  const root = freshFolder();
  const version = execFileSync(program("kubeadm"), ["version", "-o", "short"], { encoding: "utf8" }).trim();
  const minor = Number(version.split(".")[1]);
  const header = `apiVersion: kubeadm.k8s.io/v1beta${minor < 22 ? 2 : minor < 31 ? 3 : 4}`;
  const config = `${header}
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: 192.0.2.${number}}
nodeRegistration: {name: m${number}, criSocket: "unix:///none.sock"}
---
${header}
kind: ClusterConfiguration
kubernetesVersion: ${version}
controlPlaneEndpoint: 127.0.0.1:6443
`;
  put(root, "kubeadm.yaml", config);
  put(root, "var/lib/kubelet/config.yaml", "kind: KubeletConfiguration\nrotateCertificates: true\n");
  const shared = ["ca", "etcd/ca", "front-proxy-ca"].flatMap((ca) => [`${ca}.crt`, `${ca}.key`]);
  if (first !== undefined)
    for (const name of [...shared, "sa.key", "sa.pub"]) put(pki(root, ""), name, read(pki(first, name)));
  for (const phase of ["certs all", "kubeconfig all", "control-plane all", "etcd local"])
    kubeadm(root, `init phase ${phase}`);
  return root;
}

async function listCritical(roots: readonly string[]): Promise<readonly string[]> {
  return check((await readTrees(roots)).facts, { withinMs: 30 * day })
    .filter(({ severity }) => severity === "critical")
    .map(({ code, node, address }) => `${code} ${node} ${address.path.split("/").at(-1)}`)
    .sort();
}

/** Returns the HTTP status, or null if the handshake fails. */
function request(url: string, options: RequestOptions): Promise<number | null> {
  return new Promise((resolve) => {
    get(url, { ...options, agent: false }, (response) => resolve(response.resume().statusCode ?? null)).once(
      "error",
      () => resolve(null),
    );
  });
}

function writeCa(pem: string): string {
  const directory = freshFolder();
  put(directory, "ca.crt", pem);
  return join(directory, "ca.crt");
}

/** Runs the controller-manager with its manifest's signing flags. Returns "started", or its output if it exits. */
async function startSigner(root: string, kubeconfig: string): Promise<string> {
  const signing = read(join(root, manifest)).match(/--cluster-signing-\S+/g) ?? [];
  const flags = [
    `--kubeconfig=${kubeconfig}`,
    "--controllers=csrsigning",
    "--leader-elect=false",
    "--secure-port=0",
    "-v=2",
  ];
  const child = spawn(program("kube-controller-manager"), [
    ...flags,
    ...signing.map((flag) => flag.replace("=", `=${root}`)),
  ]);
  onTestFinished(() => void child.kill("SIGKILL"));
  let output = "";
  for await (const line of createInterface({ input: child.stderr })) {
    if (line.includes("Starting certificate controller")) return "started";
    output += line;
  }
  return output;
}

describe("a paused rotation", needs("api-server", "kubectl", "etcdctl", "root"), () => {
  it("serves Go and OpenSSL peers that trust either CA, until it is closed", async () => {
    const root = createNode(1);
    const rotation = await beginOnTrees([root], rotatedKeyNames);
    const [ca, etcdCa, proxyCa] = rotation.record.keys.map(({ oldPem, newPem }) => [
      oldPem,
      newPem,
      newPem + oldPem,
    ]);
    await runToPause([root], rotation);
    expect(await runOnTrees([root], "renew", "all", "--yes")).toMatchObject({ code: 0 });
    expect(await listCritical([root])).toEqual([]);
    // kubeadm validates the existing files, including their chains.
    kubeadm(root, "init phase certs all");
    const [certificate, key] = [pki(root, "etcd/server.crt"), pki(root, "etcd/server.key")];
    const etcd = await startEtcd({ tls: { ca: pki(root, "etcd/ca.crt"), certificate, key } });
    onTestFinished(() => etcd.remove());
    const api = await startApiServer([
      `--tls-sni-cert-key=${pki(root, "apiserver.crt")},${pki(root, "apiserver.key")}:kubernetes`,
      // An aggregated API server authenticates the front proxy with the same code.
      `--requestheader-client-ca-file=${writeCa(proxyCa![0]!)}`,
      "--requestheader-allowed-names=front-proxy-client",
      "--requestheader-username-headers=X-Remote-User",
    ]);
    onTestFinished(() => api.stop());
    const [apiUrl, etcdUrl] = [`https://127.0.0.1:${api.port}`, `https://127.0.0.1:${etcd.port}`];
    const reachApi = async (pem: string) => [
      (await request(`${apiUrl}/readyz`, { ca: pem, servername: "kubernetes" })) === 200,
      spawnSync("kubectl", [
        `--kubeconfig=${api.kubeconfig}`,
        `--certificate-authority=${writeCa(pem)}`,
        "--tls-server-name=kubernetes",
        "get",
        "--raw=/readyz",
      ]).status === 0,
    ];
    // The serving pair is also the client's, as on TOS.
    const reachEtcd = async (pem: string) => [
      (await request(`${etcdUrl}/version`, { ca: pem, cert: read(certificate), key: read(key) })) === 200,
      spawnSync("etcdctl", [
        `--endpoints=${etcdUrl}`,
        `--cacert=${writeCa(pem)}`,
        `--cert=${certificate}`,
        `--key=${key}`,
        "get",
        "x",
      ]).status === 0,
    ];
    const proxy = () =>
      request(`${apiUrl}/api`, {
        ca: ca![1]!,
        servername: "kubernetes",
        cert: read(pki(root, "front-proxy-client.crt")),
        key: read(pki(root, "front-proxy-client.key")),
        headers: { "X-Remote-User": "someone" },
      });
    for (const pem of ca!) expect(await reachApi(pem)).toEqual([true, true]);
    for (const pem of etcdCa!) expect(await reachEtcd(pem)).toEqual([true, true]);
    expect(await proxy()).toBe(200);

    kubeadm(root, "init phase control-plane controller-manager");
    expect(await startSigner(root, api.kubeconfig)).toContain("expected 1 certificate, found 2");
    await rotation.run("trust");
    expect(await startSigner(root, api.kubeconfig)).toBe("started");

    await rotation.run("distrust");
    expect((await rotation.run("close")).restarts).toEqual([]);
    await expect.poll(() => reachApi(ca![0]!), { timeout: 90_000, interval: 1000 }).toEqual([false, false]);
    expect(await reachEtcd(etcdCa![0]!)).toEqual([false, false]);
    expect([...(await reachApi(ca![1]!)), ...(await reachEtcd(etcdCa![1]!))]).toEqual([
      true,
      true,
      true,
      true,
    ]);
    expect(await proxy()).toBe(401);
  });

  it.each([false, true])("is repaired after an upgrade and a join (--revoke-now: %s)", async (revokesNow) => {
    const first = createNode(1);
    const roots = [first];
    const original = read(join(first, manifest));
    const rotation = await beginOnTrees(roots, rotatedKeyNames, { revokesNow });
    await runToPause(roots, rotation);
    const pause = await rotation.next();
    kubeadm(first, "certs renew all");
    kubeadm(first, "init phase control-plane all");
    roots.push(createNode(2, first));

    const files = [
      "apiserver.crt",
      "front-proxy-client.crt",
      ...(revokesNow ? [] : ["kube-controller-manager.yaml"]),
      "peer.crt",
      "server.crt",
    ];
    expect(await listCritical(roots)).toEqual(
      ["m1", "m2"].flatMap((node) => files.map((file) => `rotation-change-missing ${node} ${file}`)),
    );
    expect((await runOnTrees(roots, "check")).out.trimEnd().split("\n").at(-1)).toContain(
      "perennial resume -f",
    );
    expect(await rotation.next()).toBe("trust");
    const { restarts } = await rotation.run("trust");

    expect([...new Set(restarts.map(({ consumer }) => consumer))].sort()).toEqual(
      revokesNow ? [] : ["kube-controller-manager", "kube-scheduler", "kubelet"],
    );
    const hasRecord = () => roots.map((root) => existsSync(pki(root, "perennial-rotation.json")));
    expect([await listCritical(roots), await rotation.next(), hasRecord()]).toEqual([
      [],
      pause,
      [true, true],
    ]);
    for (const stage of ["distrust", "close"] as const) await rotation.run(stage);
    expect([await listCritical(roots), await rotation.next(), hasRecord()]).toEqual([
      [],
      "close",
      [false, false],
    ]);
    expect(roots.map((root) => read(join(root, manifest)))).toEqual([original, original]);
  });
});
