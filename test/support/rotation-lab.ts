// A single-host lab for key rotations, with independent checks of its files and of the credentials that its API accepts.
import { sign, X509Certificate } from "node:crypto";
import { mkdtempSync, readFileSync } from "node:fs";
import { request } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, expect } from "vitest";
import type { Failpoint } from "../../src/engine/failpoints.ts";
import { spawnCli } from "./cli.ts";
import { snapshotTree } from "./tree.ts";

const dir = join(mkdtempSync(join(tmpdir(), "ro-")), "l");
export const root = join(dir, "m1");
export const target = ["--root", root, "--probe"];
export const cas = ["ca", "etcd/ca", "front-proxy-ca"];

/** Runs the lab for the tests of the current suite. */
export function useLab(): void {
  beforeAll(async () => {
    const up = await spawnCli(["lab", "up", "--dir", dir, "--pace", "0.1", "--key-algorithm", "ECDSA-P256"]);
    expect(up).toMatchObject({ code: 0, err: "" });
  });
  afterAll(() => spawnCli(["lab", "down", "--dir", dir]));
}

/** Runs a command that must succeed, and returns its output. */
export async function perennial(...args: readonly string[]): Promise<string> {
  const { code, out, err } = await spawnCli([...args, ...target]);
  expect(code, out + err).toBe(0);
  return out;
}

export async function killAt(failpoint: Failpoint, count: number, args: readonly string[]): Promise<void> {
  const environment = { PERENNIAL_FAILPOINT: `${failpoint}:${count}` };
  const { signal, out, err } = await spawnCli([...args, ...target], environment);
  expect(signal, out + err).toBe("SIGKILL");
}

export async function readStatus(): Promise<unknown> {
  return JSON.parse(await perennial("rotate", "status", "-o", "json"));
}

export function read(path: string): string {
  return readFileSync(join(root, "etc/kubernetes", path), "utf8");
}

export function readBlocks(path: string): readonly string[] {
  return read(path).match(/-----BEGIN [^-]+-----[^-]+-----END [^-]+-----/g) ?? [];
}

/** Returns the first certificate of each CA's file, which is the one that signs. */
export function readSigners(): Readonly<Record<string, string>> {
  return Object.fromEntries(cas.map((name) => [name, readBlocks(`pki/${name}.crt`)[0] ?? ""]));
}

export function isSignedBy(certificate: string, ca = ""): boolean {
  return new X509Certificate(certificate).verify(new X509Certificate(ca).publicKey);
}

/** Returns the mode, owner and hash of the files that a rotation may change. */
export function snapshotFiles(): Record<string, string> {
  return snapshotTree(root, ["lab", "proc", "run", "var/lib/etcd", "var/lib/perennial", "var/log"]);
}

interface Login {
  readonly server: string;
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

export function readAdminLogin(): Login {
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
export function send({ server, ...tls }: Login, path: string, body?: object) {
  return new Promise<{ status: number | undefined; body: Promise<string> }>((resolve, reject) => {
    request(server + path, { ...tls, agent: false, method: body ? "POST" : "GET" }, (response) =>
      resolve({ status: response.statusCode, body: text(response) }),
    )
      .once("error", reject)
      .end(body && JSON.stringify(body));
  });
}

/** Returns the HTTP status for a login's client certificate. The server is verified with the current CA. */
export async function authenticate(login: Login): Promise<number | undefined> {
  return (await send({ ...login, ca: read("pki/ca.crt") }, "/api/v1/nodes")).status;
}

export async function isTokenAccepted(privateKey: string): Promise<boolean> {
  const signed = ['{"alg":"ES256"}', "{}"].map((part) => Buffer.from(part).toString("base64url")).join(".");
  const signature = sign("sha256", Buffer.from(signed), { key: privateKey, dsaEncoding: "ieee-p1363" });
  const spec = { token: `${signed}.${signature.toString("base64url")}` };
  const { body } = await send(readAdminLogin(), "/apis/authentication.k8s.io/v1/tokenreviews", { spec });
  return (JSON.parse(await body) as { status: { authenticated: boolean } }).status.authenticated;
}

export function readState() {
  return {
    files: snapshotFiles(),
    signers: readSigners(),
    admin: readAdminLogin(),
    saKey: read("pki/sa.key"),
  };
}
