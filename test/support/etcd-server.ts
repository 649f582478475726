// Runs real etcd servers on free ports of 127.0.0.1, with generated certificates.
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { sha256Hex } from "../../src/core/pki/fingerprints.ts";
import {
  certificatePem,
  keyPem,
  type LabPair,
  makeAuthority,
  makeLeaf,
  type Validity,
} from "../../src/lab/lab-issuer.ts";
import { freshFolder } from "./fixtures.ts";
import { withFreePorts } from "./free-ports.ts";
import { requireIntegrationTier } from "./tier.ts";

export interface EtcdProcess {
  readonly port: number;
  readonly dataDir: string;
  /** Stops the server and waits for it to exit. Its data stays until `remove` is called. */
  stop(): Promise<void>;
  /** Stops the server and removes its data. */
  remove(): Promise<void>;
}

export interface EtcdOptions {
  /** Default: `etcd` on the PATH. */
  readonly program?: string;
  readonly tls?: TlsFiles;
  readonly name?: string;
  readonly ports?: readonly number[];
  readonly more?: readonly string[];
}

/** The running servers, which are killed on exit if a test does not clean up. */
const running = new Set<ChildProcess>();
process.once("exit", () => {
  for (const child of running) child.kill("SIGKILL");
});

/** Starts etcd, and resolves when it logs that it serves clients. */
export async function startEtcd(options: EtcdOptions = {}): Promise<EtcdProcess> {
  requireIntegrationTier("starts etcd");
  if (options.ports === undefined) return withFreePorts(2, (ports) => startEtcd({ ...options, ports }));
  const { program = "etcd", tls, name = "m1", more = [] } = options;
  const [port = 0, peerPort = 0] = options.ports;
  const dataDir = join(freshFolder(), "etcd");
  const client = `${tls ? "https" : "http"}://127.0.0.1:${port}`;
  const peer = `http://127.0.0.1:${peerPort}`;
  const child = spawn(
    program,
    [
      `--name=${name}`,
      `--data-dir=${dataDir}`,
      `--listen-client-urls=${client}`,
      `--advertise-client-urls=${client}`,
      `--listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${peer}`,
      ...(more.some((flag) => flag.startsWith("--initial-cluster="))
        ? []
        : [`--initial-cluster=${name}=${peer}`]),
      ...(tls
        ? [
            "--client-cert-auth",
            "--trusted-ca-file",
            tls.ca,
            "--cert-file",
            tls.certificate,
            "--key-file",
            tls.key,
          ]
        : []),
      ...more,
    ],
    { stdio: ["ignore", "ignore", "pipe"] },
  );
  running.add(child);
  child.once("exit", () => running.delete(child));
  await untilServing(child);
  const stop = () => end(child);
  const remove = async () => {
    await stop();
    rmSync(dataDir, { recursive: true, force: true });
  };
  return { port, dataDir, stop, remove };
}

async function untilServing(child: ChildProcess): Promise<void> {
  const output: string[] = [];
  await new Promise<void>((resolve, reject) => {
    createInterface({ input: child.stderr! }).on("line", (line) => {
      output.push(line);
      if (line.includes("ready to serve client requests")) resolve();
    });
    child.once("error", reject);
    child.once("close", () => reject(new Error(`etcd ended:\n${output.join("\n")}`)));
  });
}

async function end(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const gone = once(child, "exit");
  child.kill("SIGKILL");
  await gone;
}

export interface TlsFiles {
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
}

/** A certificate and its key in PEM format. */
export interface TlsPair {
  readonly certificatePem: Uint8Array;
  readonly keyPem: Uint8Array;
  readonly spkiSha256: string;
}

export function pairOf(pair: LabPair): TlsPair {
  return {
    certificatePem: certificatePem(pair),
    keyPem: keyPem(pair),
    spkiSha256: sha256Hex(pair.key.spkiDer),
  };
}

export async function etcdAuthority(validity: Validity): Promise<LabPair> {
  return makeAuthority("etcd-ca", "ECDSA-P256", validity);
}

/** Issues an etcd server certificate like kubeadm's: for localhost and 127.0.0.1, by default for both server and client use. */
export async function serverPair(
  authority: LabPair,
  validity: Validity,
  usages?: readonly string[],
): Promise<TlsPair> {
  const request = {
    ...validity,
    commonName: "m1",
    usages: usages ?? ["serverAuth", "clientAuth"],
    sans: [
      { kind: "dns", value: "localhost" },
      { kind: "ip", value: "127.0.0.1" },
    ],
  } as const;
  return pairOf(await makeLeaf(authority, "ECDSA-P256", request));
}

export async function clientPair(authority: LabPair, validity: Validity): Promise<TlsPair> {
  const request = { ...validity, commonName: "kube-etcd-healthcheck-client", usages: ["clientAuth"] };
  return pairOf(await makeLeaf(authority, "ECDSA-P256", request));
}

export function writeTls(authority: LabPair, pair: TlsPair): TlsFiles {
  const directory = freshFolder();
  const write = (name: string, bytes: Uint8Array) => {
    writeFileSync(join(directory, name), bytes, { mode: 0o600 });
    return join(directory, name);
  };
  return {
    ca: write("ca.crt", certificatePem(authority)),
    certificate: write("server.crt", pair.certificatePem),
    key: write("server.key", pair.keyPem),
  };
}

/** Runs etcdctl with API version 3, and returns its output. */
export function etcdctl(...words: readonly string[]): string {
  return execFileSync("etcdctl", words, {
    encoding: "utf8",
    env: { PATH: process.env["PATH"], ETCDCTL_API: "3" },
    stdio: ["ignore", "pipe", "pipe"],
  });
}
