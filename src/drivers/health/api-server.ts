// Implements the `ApiServer` port with the credentials of a kubeconfig. Verifies writes by creating and deleting a ConfigMap.
import { type Agent, type RequestOptions, request } from "node:https";
import { parseKubeconfig, type Kubeconfig, type KubeconfigSource } from "../../core/kubeconfig/kubeconfig.ts";
import type { ApiServer, WriteCheckRequest } from "../../engine/ports/live.ts";
import { type ConnectionOptions, createSecureContext, type SecureContext } from "node:tls";
import type { Dial } from "../shared/network/dial.ts";
import {
  type ProbeResponse,
  sendHttpRequest,
  describeRequestError,
  buildConnectionOptions,
} from "./probes.ts";
import { type ReasonOrText, makeReason } from "../../core/model/reason.ts";
import { timeoutSignal } from "../shared/timeout-signal.ts";

/** The timeout of one request, and of the whole write check. */
const deadlineMs = 10_000;
const namespace = "kube-system";
const collection = `/api/v1/namespaces/${namespace}/configmaps`;

/**
 * Creates the `ApiServer` client that the engine uses. Connects through `dial` if given, otherwise directly from this machine.
 */
export function openApiServer(dial?: Dial): ApiServer {
  return {
    writeFailure: (proof, signal) => writeFailure({ ...proof, dial }, signal),
    nodeReports: async (scriptCall, signal) =>
      (await import("./api-nodes.ts")).readNodeReports({ ...scriptCall, dial }, signal),
    leases: async (scriptCall, signal) =>
      (await import("./api-leases.ts")).readLeaderLeases({ ...scriptCall, dial }, signal),
    releaseLease: async (release, signal) =>
      (await import("./api-leases.ts")).releaseLease({ ...release, dial }, signal),
    isRejectedByKubelet: async (scriptCall, signal) =>
      (await import("./api-nodes.ts")).isRejectedByKubelet({ ...scriptCall, dial }, signal),
  };
}

/**
 * Sends one request to the API server with the kubeconfig's credentials. `limit` is the number of response characters to keep.
 */
export type SendApiRequest = (
  method: string,
  path: string,
  body?: object,
  limit?: number,
) => Promise<ProbeResponse>;

/**
 * Creates an API client without connecting. Each request has a separate connection, unless an `agent` is given.
 * @throws Error if the kubeconfig does not embed the CA, client certificate and key
 */
export function createApiClient(
  {
    kubeconfig,
    user,
    endpoint,
    dial,
    agent,
  }: Omit<WriteCheckRequest, "name"> & { readonly dial?: Dial | undefined; readonly agent?: Agent },
  caller?: AbortSignal,
): SendApiRequest {
  const identity = identityOf(parseKubeconfig(kubeconfig), user);
  let secureContext: SecureContext | undefined;
  const { host, port } = endpoint;
  return async (method, path, body, limit) => {
    secureContext ??= createSecureContext(identity);
    const tls = { secureContext, ...verification };
    const signal = AbortSignal.any([timeoutSignal(deadlineMs), ...(caller ? [caller] : [])]);
    const connectionOptions = agent
      ? { agent }
      : await buildConnectionOptions(endpoint, { dial, tls, signal });
    const options: RequestOptions = { host, port, signal, ...tls, ...connectionOptions };
    return sendHttpRequest(
      request({ ...options, method, path, ...headersOf(body) }),
      body && JSON.stringify(body),
      limit,
    );
  };
}

type WriteCheck = WriteCheckRequest & { readonly dial: Dial | undefined };

async function writeFailure(proof: WriteCheck, signal?: AbortSignal): Promise<ReasonOrText | null> {
  const deadline = timeoutSignal(deadlineMs);
  const either = AbortSignal.any([deadline, ...(signal ? [signal] : [])]);
  try {
    const send = createApiClient(proof, either);
    const created = await send("POST", collection, configMap(proof.name));
    // 409 means that an interrupted run left the object behind. Deleting it still verifies write access.
    if (created.status !== 201 && created.status !== 409)
      return describeApiFailure("creating an object", created);
    const deleted = await send("DELETE", `${collection}/${proof.name}`);
    return deleted.status === 200 ? null : describeApiFailure("deleting an object", deleted);
  } catch (error) {
    return describeRequestError(error, deadline);
  }
}

interface Identity {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** Returns the user's embedded credentials. kubeadm embeds them, and a file path would be valid only on the node itself. */
function identityOf(kubeconfig: Kubeconfig, name: string): Identity {
  const user = kubeconfig.users.find((each) => each.name === name);
  const context = kubeconfig.contexts.find((each) => each.user === name);
  const cluster = kubeconfig.clusters.find((each) => each.name === context?.cluster);
  const authority = cluster?.authority;
  const pem = (
    source: KubeconfigSource | { readonly form: "none" } | undefined,
    operation: string,
  ): string => {
    if (source?.form === "embedded") return Buffer.from(source.pem).toString("utf8");
    throw new Error(`the kubeconfig embeds no ${operation} for ${name}`);
  };
  return {
    ca: pem(authority, "authority"),
    cert: pem(user?.certificate, "certificate"),
    key: pem(user?.key, "key"),
  };
}

/**
 * TLS options that verify the chain and validity but not the host name. The served certificate has already been compared, and the
 * loopback address need not be among its names.
 */
const verification = {
  servername: "kubernetes",
  checkServerIdentity: () => undefined,
} as const satisfies ConnectionOptions;

function headersOf(body?: object): Pick<RequestOptions, "headers"> {
  const accept = "application/json";
  return { headers: body ? { accept, "content-type": "application/json" } : { accept } };
}

function configMap(name: string): object {
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name, namespace, labels: { "app.kubernetes.io/managed-by": "perennial" } },
    data: { why: "written and deleted to prove that the API accepts writes" },
  };
}

/**
 * Describes a failed request with its HTTP status and the `message` of its `Status` object
 * (k8s.io/apimachinery/pkg/apis/meta/v1).
 */
export function describeApiFailure(operation: string, { status, body }: ProbeResponse): ReasonOrText {
  const message = /"message":\s*"((?:[^"\\]|\\.){0,200})/.exec(body)?.[1] ?? "";
  return makeReason("{} is answered with {}", operation, message === "" ? status : `${status}: ${message}`);
}
