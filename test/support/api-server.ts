// Runs a real kube-apiserver with a dedicated etcd, on free ports of 127.0.0.1.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { isAppError } from "../../src/core/model/errors.ts";
import { openKubeClient } from "../../src/drivers/kubernetes/client/open-kube-client.ts";
import { certificatePem, keyPem, makeAuthority, makeLeaf, type LabPair } from "../../src/lab/lab-issuer.ts";
import { startEtcd } from "./etcd-server.ts";
import { freshFolder } from "./fixtures.ts";
import { withFreePorts } from "./free-ports.ts";
import { kubeconfigText } from "./kubeconfig-text.ts";
import { valid, years } from "./machine-time.ts";
import { programPath } from "./prerequisites.ts";
import { requireIntegrationTier } from "./tier.ts";
import { servingPair } from "./tls-server.ts";

export interface RealApiServer {
  readonly port: number;
  /** The kubeconfig of an administrator. */
  readonly kubeconfig: string;
  /** The kubeconfig of a user without permissions. */
  readonly strangerKubeconfig: string;
  readonly etcdPort: number;
  readonly etcdDataDir: string;
  stop(): Promise<void>;
}

/** Starts the server, with `flags` in addition to the default ones. */
export async function startApiServer(flags: readonly string[] = [], ca?: LabPair): Promise<RealApiServer> {
  requireIntegrationTier("starts an API server");
  return withFreePorts(1, ([port = 0]) => startOnPort(port, flags, ca));
}

async function startOnPort(port: number, flags: readonly string[], ca?: LabPair): Promise<RealApiServer> {
  const program = join(programPath("kubernetes"), "kube-apiserver");
  const etcd = await startEtcd();
  const directory = freshFolder();
  const write = (name: string, bytes: Uint8Array | string): string => {
    writeFileSync(join(directory, name), bytes, { mode: 0o600 });
    return join(directory, name);
  };
  const authority = ca ?? (await makeAuthority("kubernetes", "ECDSA-P256", years));
  const server = await servingPair(authority, valid);
  const accounts = await makeAuthority("accounts", "RSA-2048", years);
  const accountKey = write("sa.key", keyPem(accounts));
  const child = spawn(
    program,
    [
      `--etcd-servers=http://127.0.0.1:${etcd.port}`,
      `--secure-port=${port}`,
      "--bind-address=127.0.0.1",
      "--advertise-address=127.0.0.1",
      `--cert-dir=${directory}`,
      `--tls-cert-file=${write("server.crt", certificatePem(server))}`,
      `--tls-private-key-file=${write("server.key", keyPem(server))}`,
      `--client-ca-file=${write("ca.crt", certificatePem(authority))}`,
      "--authorization-mode=RBAC",
      "--service-account-issuer=https://kubernetes.default.svc",
      `--service-account-key-file=${accountKey}`,
      `--service-account-signing-key-file=${accountKey}`,
      // The server calls webhooks and aggregated APIs at their cluster IPs, which must not leave this machine.
      "--service-cluster-ip-range=127.96.0.0/16",
      "--disable-admission-plugins=ServiceAccount",
      ...flags,
    ],
    { stdio: ["ignore", "ignore", "pipe"] },
  );
  const output: string[] = [];
  child.stderr.on("data", (chunk: Buffer) => void output.push(chunk.toString("utf8")));
  const killed = (): void => void child.kill("SIGKILL");
  process.once("exit", killed);
  const stop = async (): Promise<void> => {
    process.off("exit", killed);
    await end(child);
    await etcd.remove();
  };
  const own = async (name: string, organization?: string): Promise<string> => {
    const request = { ...valid, commonName: name, usages: ["clientAuth"] };
    const pair = await makeLeaf(
      authority,
      "ECDSA-P256",
      organization === undefined ? request : { ...request, organizations: [organization] },
    );
    return write(`${name}.conf`, kubeconfigText({ authority, pair, port, name }));
  };
  const kubeconfig = await own("admin", "system:masters");
  const strangerKubeconfig = await own("stranger");
  while (!(await isReady(kubeconfig))) {
    if (child.exitCode !== null) {
      await stop();
      throw new Error(`kube-apiserver ended:\n${output.join("").slice(-4000)}`);
    }
    await sleep(200);
  }
  return { port, kubeconfig, strangerKubeconfig, etcdPort: etcd.port, etcdDataDir: etcd.dataDir, stop };
}

/** Checks that the server is fully ready. RBAC rules and the default namespaces appear some time after it starts listening. */
async function isReady(kubeconfig: string): Promise<boolean> {
  const kube = await openKubeClient({ environment: {}, kubeconfig, context: null });
  try {
    return (await kube.text("/readyz")) === "ok" && (await kube.get("/api/v1/namespaces/default")) !== null;
  } catch (error) {
    if (!isAppError(error)) throw error;
    return false;
  } finally {
    kube.close();
  }
}

async function end(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const gone = once(child, "exit");
  child.kill("SIGKILL");
  await gone;
}
