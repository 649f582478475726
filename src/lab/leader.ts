// A fake kube-controller-manager or kube-scheduler: it reads its kubeconfig once, and renews or loses a leader lease.
// INPUTS: the files its flags name. OUTPUTS: a listener; a lease at the API server
import { X509Certificate } from "node:crypto";
import { createServer } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";
import { errorMessage } from "../core/model/errors.ts";
import { isClientSignedBy, readPemBlocks } from "./authentication.ts";
import { type Credentials, sendLabApiRequest, readCredentials } from "./credentials.ts";
import { requireFlag, readFlags } from "./flags.ts";
import { klog } from "./klog.ts";
import { type Lab, type LabHost, hostRootDirectory } from "./lab-file.ts";
import { startListening } from "./listening.ts";
import { openNodeMonitor } from "./node-objects.ts";
import { makeSelfSigned } from "./self-signed.ts";

export interface LeaderOptions {
  readonly name: string;
  readonly args: readonly string[];
}

/** The RetryPeriod and RenewDeadline of client-go's leader election. */
const retryMs = 2000;
const renewDeadlineMs = 10_000;
/** The NodeMonitorPeriod of the node lifecycle controller. */
const nodeMonitorMs = 5000;
/** The minimum retry interval, whatever the lab's `pace`. Six processes that retry without a pause would use a whole CPU core. */
const shortestRetryMs = 1000;

export async function runLeader(
  lab: Lab,
  host: LabHost,
  { name, args: words }: LeaderOptions,
): Promise<void> {
  const flags = readFlags(words);
  for (const signal of ["SIGTERM", "SIGINT"] as const) process.once(signal, () => process.exit(0));
  const credentials = readCredentials(hostRootDirectory(lab, host), requireFlag(flags, "kubeconfig"));
  const pair = await makeSelfSigned("localhost", ["localhost", "127.0.0.1"]);
  const clientCas = readPemBlocks(flags, "client-ca-file");
  const tls = { ...pair, requestCert: clientCas.length > 0, rejectUnauthorized: false };
  const server = createServer(tls, (request, response) => {
    const isAllowed = request.url === "/healthz" || isClientSignedBy(request, clientCas);
    response.writeHead(isAllowed ? 200 : 403).end(isAllowed ? "ok" : 'Forbidden: User "system:anonymous"');
  });
  const port = flags.get("secure-port") ?? (name === "kube-scheduler" ? "10259" : "10257");
  await startListening(server, flags.get("bind-address"), port);
  klog("I", "leaderelection.go:243", `attempting to acquire leader lease kube-system/${name}...`);
  await lead(name, host, { credentials, pace: lab.pace });
}

/** Runs the leader election. A leader that cannot renew its lease exits, and is restarted as a follower. */
async function lead(
  name: string,
  host: LabHost,
  { credentials, pace }: { readonly credentials: Credentials; readonly pace: number },
): Promise<never> {
  const waitMs = Math.max(retryMs * pace, shortestRetryMs);
  const deadlineMs = Math.max(renewDeadlineMs * pace, retryMs + waitMs);
  let renewedAt: number | null = null;
  const holder = {
    holderIdentity: `${host.name}_${process.pid}`,
    // Record in the Lease which certificate this process uses.
    holderSerial: new X509Certificate(credentials.cert).serialNumber,
  };
  let renewals = 0;
  let lastCheckAt = -Infinity;
  const checkNodes = openNodeMonitor(credentials, pace);
  for (;;) {
    const failure = await renew(name, holder, credentials);
    if (failure === null) {
      if (renewedAt === null)
        klog("I", "leaderelection.go:253", `successfully acquired lease kube-system/${name}`);
      renewedAt = performance.now();
      if (
        name === "kube-controller-manager" &&
        renewedAt - lastCheckAt >= Math.max(nodeMonitorMs * pace, 2 * shortestRetryMs)
      ) {
        lastCheckAt = renewedAt;
        await checkNodes().catch(logError);
      }
    } else {
      klog("E", "leaderelection.go:325", `error retrieving resource lock kube-system/${name}: ${failure}`);
      if (renewedAt !== null && performance.now() - renewedAt > deadlineMs) {
        klog("F", "controllermanager.go:293", "leaderelection lost");
        process.exit(255);
      }
    }
    // Only the election needs to be fast. An established leader renews at the real interval.
    renewals = failure === null ? renewals + 1 : 0;
    await sleep(renewals > 3 ? Math.max(waitMs, retryMs) : waitMs);
  }
}

function logError(error: unknown): void {
  klog("E", "node_lifecycle_controller.go:1014", errorMessage(error));
}

/** Renews the lease. Returns null on success, or else the error message. */
async function renew(name: string, holder: object, credentials: Credentials): Promise<string | null> {
  const path = `/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/${name}`;
  const body = {
    apiVersion: "coordination.k8s.io/v1",
    kind: "Lease",
    metadata: { name, namespace: "kube-system" },
    spec: { ...holder, renewTime: new Date().toISOString() },
  };
  try {
    const { status } = await sendLabApiRequest(credentials, { method: "PUT", path, body });
    if (status < 300) return null;
    return status === 401 ? "Unauthorized" : `the server answered with ${status}`;
  } catch (error) {
    return `Get "${credentials.server.origin}${path}": ${errorMessage(error)}`;
  }
}
