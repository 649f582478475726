// A fake kubelet, together with systemd's restart loop: the process stays, and the kubelet in it is retried after a failure.
//
//   load (configuration, client certificate) ──fails──▶ dead ──RestartSec──▶ load
//     └─▶ listens on 10250 and 10248, runs the manifests, sends heartbeats to the API server
// INPUTS  below the host's root: etc/kubernetes/kubelet.conf, var/lib/kubelet, the manifests
// OUTPUTS below the host's root: var/lib/kubelet/pki/kubelet.{crt,key}, var/log/messages, proc; containers through the CRI
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer as createPlain } from "node:http";
import { createServer as createTls } from "node:https";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { TLSSocket } from "node:tls";
import { type KubeletConfig, parseKubeletConfig, parseKubeletFlags } from "../core/formats/kubelet-config.ts";
import { errorMessage } from "../core/model/errors.ts";
import { type Credentials, createValidityCheck, readCredentials } from "./credentials.ts";
import { openCri } from "./cri-client.ts";
import { type Log, systemLog } from "./klog.ts";
import { type Lab, type LabHost, hostRootDirectory } from "./lab-file.ts";
import { runtimeSockets, kubeadmDefaultPorts } from "./lab-node.ts";
import { startListening } from "./listening.ts";
import { sendHeartbeat } from "./node-objects.ts";
import { makeSelfSigned } from "./self-signed.ts";
import { openPods } from "./static-pods.ts";

/** The RestartSec value of kubeadm's kubelet unit. */
const restartMs = 10_000;
/**
 * nodeStatusUpdateFrequency, and the wait after a first failure, which doubles up to seven seconds (kubelet,
 * tryRegisterWithAPIServer).
 */
const heartbeatMs = 10_000;
const retryMs = 200;
const longestRetryMs = 7000;
/** As in Kubernetes, a Node that has not changed is written less often than its lease. */
const leasesPerStatus = 5;
const syncMs = 1000;
/** The minimum sync interval, whatever the lab's `pace`. Syncing more often would overload a small machine. */
const shortestSyncMs = 400;
/**
 * The path of a marker file, relative to a lab host's root directory. If the file exists, the simulated kubelet starts even if
 * its certificate has expired. A lab that is built from the output of `collect` uses this once, to start the static pods.
 */
export const firstStartMarker = "lab/first-life";

export async function runKubelet(lab: Lab, host: LabHost): Promise<void> {
  const root = hostRootDirectory(lab, host);
  const log = systemLog(join(root, "var/log/messages"), host.name, "kubelet");
  showInProc(root);
  for (;;) {
    try {
      return await startKubelet(lab, host, log);
    } catch (error) {
      log("F", "server.go:269", `failed to run Kubelet: ${errorMessage(error)}`);
      // A host with namespaces has a PID 1, which restarts the kubelet as systemd would.
      if (root === "/") process.exit(1);
      await sleep(restartMs * lab.pace);
    }
  }
}

/** Links this process into the host's `proc` directory, which Perennial reads instead of /proc when it works below a root. */
function showInProc(root: string): void {
  for (const signal of ["SIGTERM", "SIGINT"] as const) process.once(signal, () => process.exit(0));
  // A host with its own PID namespace already lists it.
  if (root === "/") return;
  const proc = join(root, "proc");
  const own = join(proc, String(process.pid));
  mkdirSync(proc, { recursive: true });
  rmSync(own, { force: true });
  symlinkSync(`/proc/${process.pid}`, own);
  process.once("exit", () => rmSync(own, { force: true }));
}

/** Starts the kubelet, or rejects if it cannot start. Once started, it runs until the process exits. */
async function startKubelet(lab: Lab, host: LabHost, log: Log): Promise<void> {
  const root = hostRootDirectory(lab, host);
  const { config, socket } = readSettings(root, host);
  const credentials = isFirstStart(root, host) ? null : clientCredentials(root);
  await listen(root, host, config);
  const sync = openPods({
    folder: join(root, config.staticPodPath ?? "/etc/kubernetes/manifests"),
    node: host.name,
    cri: openCri(join(root, socket)),
    pace: lab.pace,
    log,
  });
  log("I", "kubelet.go:1842", "Starting kubelet main sync loop.");
  void repeatForever(Math.max(syncMs * lab.pace, shortestSyncMs), sync, (error) =>
    log("E", "kubelet.go:2183", String(error)),
  );
  if (credentials !== null) void report(lab, host, { credentials, log });
}

interface Settings {
  readonly config: KubeletConfig;
  readonly socket: string;
}

/** Reads the kubelet's settings. On a rehearsed node the files may be missing, and the defaults then apply. */
function readSettings(root: string, { rehearsed }: LabHost): Settings {
  const path = join(root, "var/lib/kubelet/config.yaml");
  if (rehearsed) {
    const bytes = readOrNull(path);
    return { config: bytes === null ? {} : parseKubeletConfig(Buffer.from(bytes)), socket: rehearsed.socket };
  }
  const flags = parseKubeletFlags(readFileSync(join(root, "var/lib/kubelet/kubeadm-flags.env"), "utf8"));
  const endpoint = flags.get("container-runtime-endpoint") ?? runtimeSockets.docker;
  return { config: parseKubeletConfig(readFileSync(path)), socket: endpoint.replace(/^unix:\/\//, "") };
}

/**
 * Checks whether a rehearsed kubelet may start without a valid certificate. The real one started its pods while its certificate
 * was valid, so this one does too, once. `lab up` then removes the marker and restarts it.
 */
function isFirstStart(root: string, { rehearsed }: LabHost): boolean {
  return rehearsed !== undefined && existsSync(join(root, firstStartMarker));
}

async function report(
  { pace }: Lab,
  host: LabHost,
  { credentials, log }: { readonly credentials: () => Credentials; readonly log: Log },
): Promise<never> {
  let retry = retryMs;
  let leases = 0;
  for (;;) {
    try {
      await sendHeartbeat(host, credentials(), leases % leasesPerStatus === 0);
      leases += 1;
      retry = retryMs;
      await sleep(heartbeatMs * pace);
    } catch (error) {
      log("E", "controller.go:144", `failed to ensure lease exists, error: ${errorMessage(error)}`);
      leases = 0;
      await sleep(retry * pace);
      retry = Math.min(retry * 2, longestRetryMs);
    }
  }
}

async function repeatForever(
  ms: number,
  work: () => Promise<void>,
  onError: (error: unknown) => void,
): Promise<never> {
  for (;;) {
    await work().catch(onError);
    await sleep(ms);
  }
}

/**
 * Loads the kubelet's client credentials, preferring a valid rotated pair. Throws if the kubeconfig's certificate is invalid,
 * because the real kubelet then needs the bootstrap kubeconfig, which kubeadm removes (pkg/kubelet/certificate/bootstrap,
 * LoadClientConfig).
 */
function clientCredentials(root: string): () => Credentials {
  const path = join(root, "etc/kubernetes/kubelet.conf");
  const embedded = readCredentials(root, path);
  if (!createValidityCheck(embedded.cert)()) {
    const bootstrap = "/etc/kubernetes/bootstrap-kubelet.conf";
    throw new Error(`unable to load bootstrap kubeconfig: stat ${bootstrap}: no such file or directory`);
  }
  let known: { readonly text: string; readonly isValid: () => boolean } | undefined;
  return () => {
    const text = readOrNull(join(root, "var/lib/kubelet/pki/kubelet-client-current.pem"));
    if (text === null) return embedded;
    if (known?.text !== text) known = { text, isValid: createValidityCheck(text) };
    return known.isValid() ? { ...embedded, cert: text, key: text } : embedded;
  };
}

function readOrNull(path: string): string | null {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return null;
    throw error;
  }
}

async function listen(root: string, host: LabHost, config: KubeletConfig): Promise<void> {
  const { cert, key } = await servingPair(root, host, config);
  const clientCa = config.clientCaFile === undefined ? null : readOrNull(join(root, config.clientCaFile));
  const own = createTls(
    { cert, key, requestCert: true, rejectUnauthorized: false, ...(clientCa && { ca: clientCa }) },
    (request, response) => {
      const isKnown = request.socket instanceof TLSSocket && request.socket.authorized;
      response.writeHead(isKnown ? 200 : 401).end(isKnown ? "ok" : "Unauthorized");
    },
  );
  const health = createPlain((request, response) => {
    response.writeHead(request.url === "/healthz" ? 200 : 404).end("ok");
  });
  await startListening(own, config.address ?? "0.0.0.0", config.port ?? String(kubeadmDefaultPorts.kubelet));
  await startListening(
    health,
    config.healthzBindAddress,
    config.healthzPort ?? String(kubeadmDefaultPorts.kubeletHealth),
  );
}

/** Returns the serving certificate and key. They are generated only if the files are missing, even if they have expired. */
async function servingPair(
  root: string,
  host: LabHost,
  config: KubeletConfig,
): Promise<{ cert: string; key: string }> {
  const directory = join(root, "var/lib/kubelet/pki");
  const certificate =
    config.tlsCertFile === undefined ? join(directory, "kubelet.crt") : join(root, config.tlsCertFile);
  const keyFile =
    config.tlsPrivateKeyFile === undefined
      ? join(directory, "kubelet.key")
      : join(root, config.tlsPrivateKeyFile);
  const [cert, key] = [readOrNull(certificate), readOrNull(keyFile)];
  if (cert !== null && key !== null) return { cert, key };
  const generated = await makeSelfSigned(host.name, [host.name]);
  // A rehearsed node keeps exactly the files that were collected.
  if (host.rehearsed) return generated;
  writeFileSync(keyFile, generated.key, { mode: 0o600 });
  writeFileSync(certificate, generated.cert, { mode: 0o644 });
  return generated;
}
