// Decides which listeners are tested for a rotated key, and with which identity.
import { type Endpoint, hostPort, type LiveFacts, type ProcessSlot } from "../../model/cluster/live.ts";
import type { RotatedKeyName } from "../../model/plan/key-rotation.ts";
import { type Reason, makeReason } from "../../model/reason.ts";
import { commonName, parseName } from "../../pki/names.ts";
import type { Facts } from "../facts.ts";

/** The user of all probes. It has no group and no role binding, because the servers are not verified. */
export const probeUser = "perennial:rotation-probe";

/** The flags of a process, without dashes. */
export type ProcessFlags = ReadonlyMap<string, readonly string[]>;

export interface CertificateTest {
  readonly form: "certificate";
  readonly endpoint: Endpoint;
  readonly commonName: string;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  /** etcd refuses a certificate by ending the TLS connection. Kubernetes components respond with an HTTP status. */
  readonly refusesIn: "tls" | "http";
}

export interface TokenTest {
  readonly form: "token";
  readonly endpoint: Endpoint;
  /** Null if the API server's flags are unknown. */
  readonly issuer: string | null;
}

export type ListenerTest =
  | CertificateTest
  | TokenTest
  | { readonly form: "none"; readonly endpoint: Endpoint | null; readonly reason: Reason };

export interface ProbedProcess {
  readonly facts: Facts;
  readonly live: LiveFacts;
  readonly component: ProcessSlot;
  /** Returns the flags of a process on the same node, or null if it has no readable manifest. */
  readonly flagsOf: (consumer: string) => ProcessFlags | null;
}

/** For each key, the processes that verify it, and the flags of which one must be set. An empty list needs no flag. */
const verifiers: Readonly<Record<RotatedKeyName, Readonly<Record<string, readonly string[]>>>> = {
  ca: {
    "kube-apiserver": ["client-ca-file"],
    "kube-controller-manager": ["client-ca-file", "authentication-kubeconfig"],
    "kube-scheduler": ["client-ca-file", "authentication-kubeconfig"],
    kubelet: [],
  },
  "front-proxy-ca": {
    "kube-apiserver": ["requestheader-client-ca-file"],
    "kube-controller-manager": ["requestheader-client-ca-file", "authentication-kubeconfig"],
  },
  "etcd-ca": { etcd: [] },
  sa: { "kube-apiserver": ["service-account-issuer"] },
};

/** Lists the tests of one process for one key. The list is empty if the process does not verify that key. */
export function listListenerTests(key: RotatedKeyName, probed: ProbedProcess): readonly ListenerTest[] {
  const { component, live, flagsOf } = probed;
  const needed = verifiers[key][component.consumer];
  if (needed === undefined || component.isOther) return [];
  const flags = flagsOf(component.consumer);
  const isConfigured = flags === null || needed.length === 0 || needed.some((name) => flags.has(name));
  // The endpoint with a server name is the same listener again.
  const listeners = component.endpoints.filter(({ endpoint }) => endpoint.serverName === null);
  if (listeners.length === 0)
    return [{ form: "none", endpoint: null, reason: makeReason("no-tls-listener") }];
  const isRunning =
    live.processes.get(component.consumer)?.state === "running" ||
    listeners.some(({ id }) => live.served.get(id)?.state === "served");
  const distinct = new Map(listeners.map((listener) => [hostPort(listener.endpoint), listener]));
  return [...distinct.values()].map(({ endpoint, slot }): ListenerTest => {
    if (!isRunning) return { form: "none", endpoint, reason: makeReason("process-not-running") };
    if (!isConfigured) return { form: "none", endpoint, reason: makeReason("credential-not-checked") };
    if (key === "sa")
      return { form: "token", endpoint, issuer: flags?.get("service-account-issuer")?.[0] ?? null };
    if (key === "etcd-ca") return etcdTest(endpoint, slot === `${component.node}/etcd-peer`, probed);
    return key === "ca" ? clientTest(endpoint, component.consumer) : frontProxyTest(endpoint, probed);
  });
}

function clientTest(endpoint: Endpoint, consumer: string): CertificateTest {
  const path = consumer === "kubelet" ? "/pods" : "/metrics";
  return { form: "certificate", endpoint, commonName: probeUser, path, headers: {}, refusesIn: "http" };
}

function frontProxyTest(endpoint: Endpoint, { facts, component, flagsOf }: ProbedProcess): CertificateTest {
  // Without a CA file, the controller-manager gets the API server's settings from extension-apiserver-authentication.
  const own = flagsOf(component.consumer);
  const flags = own?.has("requestheader-client-ca-file") === true ? own : flagsOf("kube-apiserver");
  const stored = facts.slots.get(`${component.node}/front-proxy-client`)?.certificate;
  const storedName =
    stored?.state === "present" ? commonName(parseName(stored.value.leaf.subjectDer)) : undefined;
  return {
    ...clientTest(endpoint, component.consumer),
    commonName: storedName ?? firstItem(flags, "requestheader-allowed-names") ?? "front-proxy-client",
    headers: { [firstItem(flags, "requestheader-username-headers") ?? "X-Remote-User"]: probeUser },
  };
}

function etcdTest(listener: Endpoint, isPeer: boolean, { live, flagsOf }: ProbedProcess): ListenerTest {
  const flags = flagsOf("etcd");
  // A separate HTTP listener has the same TLS settings as the gRPC listeners.
  const [endpoint] = (isPeer ? undefined : live.inventory.etcd?.httpClients) ?? [listener];
  if (endpoint === undefined)
    return { form: "none", endpoint: listener, reason: makeReason("listener-grpc-only") };
  if (firstItem(flags, `${isPeer ? "peer" : "client"}-cert-allowed-hostname`) !== undefined)
    return {
      form: "none",
      endpoint,
      reason: makeReason("listener-restricts-names"),
    };
  const name = (isPeer ? firstItem(flags, "peer-cert-allowed-cn") : undefined) ?? probeUser;
  return { form: "certificate", endpoint, commonName: name, path: "/version", headers: {}, refusesIn: "tls" };
}

/** Returns the first item of a flag that takes a comma-separated list. */
function firstItem(flags: ProcessFlags | null, name: string): string | undefined {
  return flags
    ?.get(name)
    ?.flatMap((value) => value.split(","))
    .find((item) => item !== "");
}
