// Reads when the in-memory certificates of aggregated API servers expire. k8s.io/apiserver creates one at start-up for calls to
// itself.
import { resolveTargetPort } from "../../core/model/cluster/pod.ts";
import { dayMs } from "../../core/model/duration.ts";
import { attempt, isAppError } from "../../core/model/errors.ts";
import { parseCertificate } from "../../core/pki/certificate.ts";
import { tlsOver } from "../network/dial.ts";
import { anyCertificate, readPresentedChain } from "../network/presented-chain.ts";
import { getDeadlineMs } from "../system/deadlines.ts";
import { timeoutSignal } from "../system/timeout-signal.ts";
import type { KubeRequestOptions, KubeClient } from "./client/client.ts";
import { listApiServices } from "./resources/api-services.ts";
import { listPods, mainStart } from "./resources/pods.ts";
import { formatLabelSelector } from "./resources/schema.ts";
import { readService } from "./resources/services.ts";

const serverName = "apiserver-loopback-client";
/** The lifetime in k8s.io/apiserver before 1.33. */
const lifetimeMs = 365 * dayMs;

/**
 * Returns the expiry times of the in-memory loopback certificates of a namespace's aggregated API servers, by pod UID. If a pod
 * is unreachable, assumes that its certificate expires one year after the pod started.
 */
export async function readLoopbacks(
  client: KubeClient,
  namespace: string,
  requestOptions: KubeRequestOptions,
): Promise<ReadonlyMap<string, number>> {
  const services = (await listApiServices(client, requestOptions)).flatMap(({ spec }) =>
    spec.service?.namespace === namespace ? [spec.service] : [],
  );
  const dates = new Map<string, number>();
  for (const [name, port] of new Map(services.map((one) => [one.name, one.port]))) {
    const service = await readService(client, { namespace, name }, requestOptions);
    const labelSelector = formatLabelSelector({ matchLabels: service?.spec.selector ?? {} });
    if (labelSelector === "") continue;
    const target = service?.spec.ports.find((one) => one.port === port)?.targetPort ?? port;
    for (const pod of await listPods(client, namespace, { ...requestOptions, labelSelector })) {
      const startedAt = mainStart(pod);
      if (startedAt === null) continue;
      const podPort = resolveTargetPort(pod, target);
      const served =
        podPort === null ? null : await readServed(client, { namespace, name: pod.name, port: podPort });
      dates.set(pod.uid, served ?? startedAt + lifetimeMs);
    }
  }
  return dates;
}

async function readServed(
  client: KubeClient,
  pod: Parameters<KubeClient["connect"]>[0],
): Promise<number | null> {
  const signal = timeoutSignal(getDeadlineMs("handshake"));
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
