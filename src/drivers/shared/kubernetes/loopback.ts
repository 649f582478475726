// Reads when the in-memory certificates of aggregated API servers expire. k8s.io/apiserver creates one at start-up for calls to
// itself.
import { attempt, isAppError } from "../../../core/model/errors.ts";
import { arrayOf, type Json, objectOf, textOf } from "../../../core/model/foreign-json.ts";
import { parseCertificate } from "../../../core/pki/certificate.ts";
import { anyCertificate, chainShown } from "../network/chain-shown.ts";
import { tlsOver } from "../network/dial.ts";
import type { Asking, KubeClient } from "./client.ts";
import { containersOf, podName, podUid, selectorOf } from "./pods.ts";

const serverName = "apiserver-loopback-client";
const handshakeMs = 5000;
/** The lifetime in k8s.io/apiserver before 1.33. */
const lifetimeMs = 365 * 86_400_000;

/** Returns the expiry dates of the loopback certificates, by pod UID. For an unreachable pod, assumes a year after its start. */
export async function readLoopbacks(
  client: KubeClient,
  namespace: string,
  asking: Asking,
): Promise<ReadonlyMap<string, number>> {
  const { items } = await client.list("/apis/apiregistration.k8s.io/v1/apiservices", asking);
  const services = items
    .map(({ spec }) => objectOf(objectOf(spec)["service"]))
    .filter((one) => one["namespace"] === namespace);
  const ports = new Map(services.map(({ name, port = 443 }) => [textOf(name), port]));
  const dates = new Map<string, number>();
  for (const [name, port] of ports) {
    const spec = objectOf(
      (await client.get(`/api/v1/namespaces/${namespace}/services/${name}`, asking))?.["spec"],
    );
    const labelSelector = selectorOf({ matchLabels: spec["selector"] });
    if (labelSelector === "") continue;
    const target =
      arrayOf(spec["ports"])
        .map(objectOf)
        .find((one) => one["port"] === port)?.["targetPort"] ?? port;
    for (const pod of (
      await client.list(`/api/v1/namespaces/${namespace}/pods`, { ...asking, labelSelector })
    ).items) {
      const startedAt = readStart(pod);
      if (startedAt === null) continue;
      const served = await readServed(client, {
        namespace,
        name: podName(pod),
        port: resolvePort(pod, target),
      });
      dates.set(podUid(pod), served ?? startedAt + lifetimeMs);
    }
  }
  return dates;
}

function readStart({ status }: Json): number | null {
  const starts = containersOf(status)
    .map(({ state }) => Date.parse(textOf(objectOf(objectOf(state)["running"])["startedAt"])))
    .filter((at) => !Number.isNaN(at));
  return starts.length === 0 ? null : Math.min(...starts);
}

function resolvePort({ spec }: Json, target: unknown): number {
  const ports = arrayOf(objectOf(spec)["containers"]).flatMap((one) =>
    arrayOf(objectOf(one)["ports"]).map(objectOf),
  );
  return Number(ports.find(({ name }) => name === target)?.["containerPort"] ?? target);
}

async function readServed(
  client: KubeClient,
  pod: Parameters<KubeClient["connect"]>[0],
): Promise<number | null> {
  const signal = AbortSignal.timeout(handshakeMs);
  try {
    const socket = tlsOver(await client.connect(pod, signal), { ...anyCertificate, servername: serverName });
    signal.addEventListener("abort", () => socket.destroy(), { once: true });
    const [der = new Uint8Array()] = await chainShown(socket).finally(() => socket.destroy());
    const certificate = attempt(() => parseCertificate(der));
    return isAppError(certificate) ? null : certificate.notAfter;
  } catch {
    return null;
  }
}
