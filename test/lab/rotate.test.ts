// Runs all stages of `perennial rotate` on a single-host lab with a real etcd. Each test continues from the previous one's state.
// The Kubernetes components are fakes, because the real ones need about 30 s per stage. test/e2e covers pods and several nodes.
import { createPrivateKey, createPublicKey, sign, X509Certificate } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { request } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { Failpoint } from "../../src/engine/failpoints.ts";
import { runCli, spawnCli } from "../support/cli.ts";
import { needs } from "../support/prerequisites.ts";
import { snapshotTree } from "../support/tree.ts";
import { localShell, typeAdvice } from "../support/type-advice.ts";

const dir = join(mkdtempSync(join(tmpdir(), "ro-")), "l");
const root = join(dir, "m1");
const target = ["--root", root, "--probe"];
const cas = ["ca", "etcd/ca", "front-proxy-ca"];
const leafIssuers = {
  apiserver: "ca",
  "apiserver-kubelet-client": "ca",
  "apiserver-etcd-client": "etcd/ca",
  "etcd/server": "etcd/ca",
  "etcd/peer": "etcd/ca",
  "etcd/healthcheck-client": "etcd/ca",
  "front-proxy-client": "front-proxy-ca",
};

/** Runs a command that must succeed, and returns its output. */
async function perennial(...args: readonly string[]): Promise<string> {
  const { code, out, err } = await spawnCli([...args, ...target]);
  expect(code, out + err).toBe(0);
  return out;
}

async function killAt(failpoint: Failpoint, count: number, args: readonly string[]): Promise<void> {
  const environment = { PERENNIAL_FAILPOINT: `${failpoint}:${count}` };
  const { signal, out, err } = await spawnCli([...args, ...target], environment);
  expect(signal, out + err).toBe("SIGKILL");
}

async function readStatus(): Promise<unknown> {
  return JSON.parse(await perennial("rotate", "status", "-o", "json"));
}

function read(path: string): string {
  return readFileSync(join(root, "etc/kubernetes", path), "utf8");
}

function readBlocks(path: string): readonly string[] {
  return read(path).match(/-----BEGIN [^-]+-----[^-]+-----END [^-]+-----/g) ?? [];
}

/** Returns the first certificate of each CA's file, which is the one that signs. */
function readSigners(): Readonly<Record<string, string>> {
  return Object.fromEntries(cas.map((name) => [name, readBlocks(`pki/${name}.crt`)[0] ?? ""]));
}

function isSignedBy(certificate: string, ca = ""): boolean {
  return new X509Certificate(certificate).verify(new X509Certificate(ca).publicKey);
}

/** Returns the mode, owner and hash of the files that a rotation may change. */
function snapshotFiles(): Record<string, string> {
  return snapshotTree(root, ["lab", "proc", "run", "var/lib/etcd", "var/lib/perennial", "var/log"]);
}

interface Login {
  readonly server: string;
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

function readAdminLogin(): Login {
  const kubeconfig = read("admin.conf");
  const field = (name: string): string => new RegExp(` ${name}: (\\S+)`).exec(kubeconfig)?.[1] ?? "";
  const decode = (name: string): string => Buffer.from(field(`${name}-data`), "base64").toString();
  return {
    server: field("server"),
    ca: decode("certificate-authority"),
    cert: decode("client-certificate"),
    key: decode("client-key"),
  };
}

/** Sends a GET request, or a POST request if there is a body, on a new connection. */
function send({ server, ...tls }: Login, path: string, body?: object) {
  return new Promise<{ status: number | undefined; body: Promise<string> }>((resolve, reject) => {
    request(server + path, { ...tls, agent: false, method: body ? "POST" : "GET" }, (response) =>
      resolve({ status: response.statusCode, body: text(response) }),
    )
      .once("error", reject)
      .end(body && JSON.stringify(body));
  });
}

/** Returns the HTTP status for a login's client certificate. The server is verified with the current CA. */
async function authenticate(login: Login): Promise<number | undefined> {
  return (await send({ ...login, ca: read("pki/ca.crt") }, "/api/v1/nodes")).status;
}

async function isTokenAccepted(privateKey: string): Promise<boolean> {
  const signed = ['{"alg":"ES256"}', "{}"].map((part) => Buffer.from(part).toString("base64url")).join(".");
  const signature = sign("sha256", Buffer.from(signed), { key: privateKey, dsaEncoding: "ieee-p1363" });
  const spec = { token: `${signed}.${signature.toString("base64url")}` };
  const { body } = await send(readAdminLogin(), "/apis/authentication.k8s.io/v1/tokenreviews", { spec });
  return (JSON.parse(await body) as { status: { authenticated: boolean } }).status.authenticated;
}

function readState() {
  return {
    files: snapshotFiles(),
    signers: readSigners(),
    admin: readAdminLogin(),
    saKey: read("pki/sa.key"),
  };
}

describe.sequential("a key rotation on a running node", needs("lab"), () => {
  let original: ReturnType<typeof readState>;
  let beforeKeyLoss: typeof original;

  beforeAll(async () => {
    const up = await spawnCli(["lab", "up", "--dir", dir, "--pace", "0.1", "--key-algorithm", "ECDSA-P256"]);
    expect(up).toMatchObject({ code: 0, err: "" });
    original = readState();
  });

  afterAll(() => spawnCli(["lab", "down", "--dir", dir]));

  it("refuses a lifetime that is too short before the first stage changes a file", async () => {
    const config = join(root, "etc/kubernetes/kubeadm-config.yaml");
    writeFileSync(config, "kind: ClusterConfiguration\ncertificateValidityPeriod: 120m\n", { flag: "wx" });
    const environment = { PERENNIAL_ERROR_FORMAT: "json" };
    const { code, err } = await spawnCli(["rotate", "all", "--yes", ...target], environment);
    rmSync(config);
    expect(err).toContain('"code":"lifetime-too-short"');
    expect(code).toBe(4);
    expect(snapshotFiles()).toEqual(original.files);
  });

  it("restores every file with rollback after a SIGKILL in the clients stage", async () => {
    // Failpoints are counted per run, and `clients` is the first stage that reaches this one.
    await killAt("run.after-issue", 1, ["rotate", "all", "--yes"]);
    expect(await readStatus()).toMatchObject({ isOpen: true, nextStage: "clients" });
    expect(read("pki/sa.key")).not.toBe(original.saKey);
    expect(readBlocks("pki/ca.crt")).toHaveLength(2);
    const withdrawnKey = read("pki/sa.key");

    await perennial("rollback", "last", "--yes");
    expect(snapshotFiles()).toEqual(original.files);
    expect((await send(original.admin, "/api/v1/nodes")).status).toBe(200);
    expect(await isTokenAccepted(original.saKey)).toBe(true);
    expect(await isTokenAccepted(withdrawnKey)).toBe(false);
    expect(await readStatus()).toMatchObject({ isOpen: false });
  });

  it("pauses with all certificates signed by the new CAs, and accepts both keys", async () => {
    await perennial("rotate", "all", "--yes");
    const signers = readSigners();
    for (const name of cas) {
      const signer = signers[name] ?? "";
      expect(readBlocks(`pki/${name}.crt`)).toEqual([signer, original.signers[name]]);
      expect(new X509Certificate(signer).checkPrivateKey(createPrivateKey(read(`pki/${name}.key`)))).toBe(
        true,
      );
    }
    for (const [leaf, ca] of Object.entries(leafIssuers)) {
      expect(isSignedBy(read(`pki/${leaf}.crt`), signers[ca]), leaf).toBe(true);
      expect(isSignedBy(read(`pki/${leaf}.crt`), original.signers[ca]), leaf).toBe(false);
    }
    expect(await authenticate(original.admin)).toBe(200);
    expect(await authenticate(readAdminLogin())).toBe(200);
    expect(await isTokenAccepted(original.saKey)).toBe(true);
    expect(await isTokenAccepted(read("pki/sa.key"))).toBe(true);
    // A client that trusts only the old CA now rejects the server.
    await expect(send(original.admin, "/readyz")).rejects.toThrow(/self-signed|unable to verify/);
  });

  it("reports the pause in rotate status, without changing a file", async () => {
    const before = snapshotFiles();
    expect(await readStatus()).toMatchObject({
      isOpen: true,
      isPaused: true,
      nextStage: "distrust",
      keys: ["ca", "etcd-ca", "front-proxy-ca", "sa"],
      dependants: [],
    });
    expect(snapshotFiles()).toEqual(before);
  });

  it("signs with the new CA when a certificate is renewed during the pause", async () => {
    const before = readAdminLogin();
    await perennial("renew", "admin.conf", "--yes");
    const renewed = readAdminLogin();
    expect(renewed.cert).not.toBe(before.cert);
    expect(isSignedBy(renewed.cert, readSigners()["ca"])).toBe(true);
    expect(isSignedBy(renewed.cert, original.signers["ca"])).toBe(false);
    expect(await authenticate(renewed)).toBe(200);
  });

  it("refuses the old credentials after rotate finish, and leaves no rotation file", async () => {
    const signers = readSigners();
    await perennial("rotate", "finish", "--yes");
    expect(await authenticate(original.admin)).toBe(401);
    expect((await send(readAdminLogin(), "/api/v1/nodes")).status).toBe(200);
    expect(await isTokenAccepted(original.saKey)).toBe(false);
    expect(await isTokenAccepted(read("pki/sa.key"))).toBe(true);

    for (const name of cas) expect(readBlocks(`pki/${name}.crt`)).toEqual([signers[name]]);
    const saPublicKey = createPublicKey(read("pki/sa.key"));
    expect(readBlocks("pki/sa.pub").map((pem) => createPublicKey(pem).equals(saPublicKey))).toEqual([true]);
    const files = snapshotFiles();
    expect(Object.keys(files)).toEqual(Object.keys(original.files));
    const manifest = "etc/kubernetes/manifests/kube-controller-manager.yaml";
    expect(files[manifest]).toBe(original.files[manifest]);
    expect(await readStatus()).toMatchObject({ isOpen: false });
  });

  it("replaces a lost CA key with the command that renew recommends", async () => {
    beforeKeyLoss = readState();
    rmSync(join(root, "etc/kubernetes/pki/ca.key"));
    await typeAdvice("refusal externally-managed: perennial rotate", () =>
      runCli(["renew", "admin.conf", "--yes", ...target]),
    );
    const ca = new X509Certificate(read("pki/ca.crt"));
    expect(ca.checkPrivateKey(createPrivateKey(read("pki/ca.key")))).toBe(true);
    expect(isSignedBy(readAdminLogin().cert, ca.toString())).toBe(true);
    expect(isSignedBy(readAdminLogin().cert, beforeKeyLoss.signers["ca"])).toBe(false);
    expect(await readStatus()).toMatchObject({ isPaused: true, keys: ["ca"] });
  });

  it.each([
    ["rotate", "finish", "--yes"],
    ["renew", "apiserver-etcd-client", "--yes"],
  ])("refuses %s %s while the API server could not load sa.pub again", async (...args) => {
    const intact = read("pki/sa.pub");
    writeFileSync(join(root, "etc/kubernetes/pki/sa.pub"), "");
    const before = snapshotFiles();
    const { code, err } = await spawnCli([...args, ...target]);
    const after = snapshotFiles();
    writeFileSync(join(root, "etc/kubernetes/pki/sa.pub"), intact);
    expect(code, err).toBe(4);
    expect(err).toContain("/etc/kubernetes/pki/sa.pub");
    expect(after).toEqual(before);
  });

  it("completes the remaining stages with resume after a SIGKILL between two files", async () => {
    await killAt("run.after-swap", 2, ["rotate", "finish", "--yes"]);
    const intact = read("pki/sa.pub");
    writeFileSync(join(root, "etc/kubernetes/pki/sa.pub"), "");
    const refused = await spawnCli(["resume", ...target]);
    expect(refused.code, refused.err).toBe(4);
    const advice = (await spawnCli(["check", "--root", root])).out.trimEnd().split("\n").at(-1);
    expect(advice).toContain("openssl pkey -pubout");
    writeFileSync(join(root, "etc/kubernetes/pki/sa.pub"), intact);
    await perennial("resume");
    expect(await authenticate(beforeKeyLoss.admin)).toBe(401);
    expect((await send(readAdminLogin(), "/api/v1/nodes")).status).toBe(200);
    expect(Object.keys(snapshotFiles())).toEqual(Object.keys(original.files));
    expect(await readStatus()).toMatchObject({ isOpen: false });
    await perennial("verify");
  });

  it("repeats the restarts of a stage whose run had to be closed for a repair", async () => {
    const { saKey } = readState();
    await killAt("run.before-bounce", 1, ["rotate", "sa", "--finish", "--yes"]);
    writeFileSync(join(root, "etc/kubernetes/scheduler.conf"), "");

    await typeAdvice("error rotation-refused: perennial runs close", () => runCli(["resume", ...target]), {
      shell: (command) => localShell()(command.replace(" && ", " --yes && ")),
    });
    await perennial("renew", "--yes");
    expect(await perennial("resume")).toContain("Stage 1/6");

    expect(await isTokenAccepted(saKey)).toBe(false);
    expect(await isTokenAccepted(read("pki/sa.key"))).toBe(true);
    expect(await readStatus()).toMatchObject({ isOpen: false });
  });
});
