// Reads a cluster with only a kubeconfig: the kubeconfig's own certificates, that of the API server, and the facts in the API.
import { connect } from "node:net";
import type { ConnectionFacts, InClusterFacts, Served } from "../../../core/checks/in-cluster/facts.ts";
import type { ClusterAccess } from "../../../core/formats/cluster-access.ts";
import { toFailureReason } from "../../../core/model/error-reason.ts";
import { isAppError } from "../../../core/model/errors.ts";
import { makeReason } from "../../../core/model/reason.ts";
import { getDeadlineMs } from "../../system/deadlines.ts";
import { timeoutSignal } from "../../system/timeout-signal.ts";
import { refusalStatus } from "../client/client.ts";
import { type Environment, kubeSource, openKubeSource } from "../client/kube-source.ts";
import { readPem } from "../client/kubeconfig-files.ts";
import { connectKubeClient, type KubeClientOptions, kubectlFlags } from "../client/open-kube-client.ts";
import { dialThroughProxy, proxyFor } from "../client/proxy.ts";
import { bareHost, portOf } from "../client/server-url.ts";
import { handshake, toHandshakeError } from "./handshake.ts";
import { parseBundle } from "./parse-pem-value.ts";
import { emptyFacts, type ReadOptions, tryReadInCluster } from "./read-in-cluster.ts";

/**
 * Reads all facts, including `connection`. An unreachable API server or rejected credentials are reported in
 * `connection.failure`.
 * @throws AppError `kubeconfig-missing`, `kubeconfig-unusable`, `input-unreadable`, `value-invalid`; the signal's reason
 */
export async function readWithKubeconfig(
  source: Omit<KubeClientOptions, "dial">,
  options: ReadOptions,
): Promise<InClusterFacts> {
  const { environment, session } = source;
  const access = await openKubeSource(kubeSource(source), source);
  const certificates = await readCertificates(access);
  const client = connectKubeClient({ access, environment, session }, kubectlFlags(source));
  const url = new URL(client.server);
  const serverName = access.cluster.serverName ?? bareHost(url);
  try {
    const [facts, served] = await Promise.all([
      tryReadInCluster(client, options),
      probeServer({ access, environment, url, serverName }, options.signal),
    ]);
    const connection = {
      path: access.context === null ? null : access.user.place.path,
      context: access.context,
      server: client.server,
      serverName,
      ...certificates,
      served,
      failure: isAppError(facts) ? toFailureReason(facts) : null,
      ...(refusalStatus(facts) === 401 && { isUnauthorized: true as const }),
    };
    return { ...(isAppError(facts) ? emptyFacts(options) : facts), connection };
  } finally {
    client.close();
  }
}

async function readCertificates({
  cluster,
  user,
}: ClusterAccess): Promise<Pick<ConnectionFacts, "clientChain" | "authorities">> {
  const [client, authority] = await Promise.all([
    readPem(user.certificate, user.place),
    cluster.isUnverified === true ? undefined : readPem(cluster.authority, cluster.place),
  ]);
  return {
    clientChain: client ? parseBundle(client) : [],
    authorities: authority ? parseBundle(authority) : [],
  };
}

interface Server {
  readonly access: ClusterAccess;
  readonly environment: Environment;
  readonly url: URL;
  readonly serverName: string;
}

/** Uses a separate connection without verification, so that it also reads a certificate that the client rejects. */
async function probeServer(
  { access, environment, url, serverName }: Server,
  signal: AbortSignal | undefined,
): Promise<Served> {
  if (url.protocol === "http:")
    return { state: "not-checked", reason: makeReason("not-tls"), isPlaintext: true };
  const target = { host: bareHost(url), port: portOf(url) };
  const proxy = proxyFor(access.cluster, url, environment);
  try {
    const stream = proxy
      ? await dialThroughProxy(proxy, { environment, cluster: access.cluster })(
          { kind: "tcp", ...target },
          AbortSignal.any([timeoutSignal(getDeadlineMs("handshake")), ...(signal ? [signal] : [])]),
        )
      : connect(target);
    return await handshake(stream, serverName, signal);
  } catch (error) {
    signal?.throwIfAborted();
    return { state: "failed", reason: toFailureReason(toHandshakeError(error, target)) };
  }
}
