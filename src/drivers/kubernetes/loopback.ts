// Reads when the in-memory certificates of aggregated API servers expire. k8s.io/apiserver creates one at start-up for calls to
// itself.
import { attempt, isAppError } from "../../core/model/errors.ts";
import { arrayOrEmpty, type Json, objectOrEmpty, stringOrEmpty } from "../../core/model/untrusted-json.ts";
import { parseCertificate } from "../../core/pki/certificate.ts";
import { anyCertificate, readPresentedChain } from "../shared/network/presented-chain.ts";
import { tlsOver } from "../shared/network/dial.ts";
import type { KubeRequestOptions, KubeClient } from "./client/client.ts";
import { readContainerStatuses, podName, podUid, formatLabelSelector, resolveTargetPort } from "./pods.ts";
import { timeoutSignal } from "../shared/timeout-signal.ts";

const serverName = "apiserver-loopback-client";
const handshakeMs = 5000;
/** The lifetime in k8s.io/apiserver before 1.33. */
const lifetimeMs = 365 * 86_400_000;

/**
 * Returns the expiry times of the in-memory loopback certificates of a namespace's aggregated API servers, by pod UID. If a pod
 * is unreachable, assumes that its certificate expires one year after the pod started.
 */
export async function readLoopbacks(
  client: KubeClient,
  namespace: string,
  requestOptions: KubeRequestOptions,
): Promise<ReadonlyMap<string, number>> {
  const { items } = await client.list("/apis/apiregistration.k8s.io/v1/apiservices", requestOptions);
  const services = items
    .map(({ spec }) => objectOrEmpty(objectOrEmpty(spec)["service"]))
    .filter((one) => one["namespace"] === namespace);
  const ports = new Map(services.map(({ name, port = 443 }) => [stringOrEmpty(name), port]));
  const dates = new Map<string, number>();
  for (const [name, port] of ports) {
    const spec = objectOrEmpty(
      (await client.get(`/api/v1/namespaces/${namespace}/services/${name}`, requestOptions))?.["spec"],
    );
    const labelSelector = formatLabelSelector({ matchLabels: spec["selector"] });
    if (labelSelector === "") continue;
    const target =
      arrayOrEmpty(spec["ports"])
        .map(objectOrEmpty)
        .find((one) => one["port"] === port)?.["targetPort"] ?? port;
    for (const pod of (
      await client.list(`/api/v1/namespaces/${namespace}/pods`, { ...requestOptions, labelSelector })
    ).items) {
      const startedAt = readStart(pod);
      if (startedAt === null) continue;
      const podPort = resolveTargetPort(pod, target);
      const served =
        podPort === null ? null : await readServed(client, { namespace, name: podName(pod), port: podPort });
      dates.set(podUid(pod), served ?? startedAt + lifetimeMs);
    }
  }
  return dates;
}

function readStart({ status }: Json): number | null {
  const starts = readContainerStatuses(status)
    .map(({ state }) =>
      Date.parse(stringOrEmpty(objectOrEmpty(objectOrEmpty(state)["running"])["startedAt"])),
    )
    .filter((at) => !Number.isNaN(at));
  return starts.length === 0 ? null : Math.min(...starts);
}

async function readServed(
  client: KubeClient,
  pod: Parameters<KubeClient["connect"]>[0],
): Promise<number | null> {
  const signal = timeoutSignal(handshakeMs);
  try {
    const socket = tlsOver(await client.connect(pod, signal), { ...anyCertificate, servername: serverName });
    signal.addEventListener("abort", () => socket.destroy(), { once: true });
    const [der = new Uint8Array()] = await readPresentedChain(socket).finally(() => socket.destroy());
    const certificate = attempt(() => parseCertificate(der));
    return isAppError(certificate) ? null : certificate.notAfter;
  } catch {
    return null;
  }
}
