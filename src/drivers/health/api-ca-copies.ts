// Reads where the API holds the cluster CA, and which running pods mount it.
import type { CaCopies } from "../../core/model/ca-copies.ts";
import { type Json, objectOf, textOf } from "../../core/model/foreign-json.ts";
import { ReasonError } from "../../core/model/reason.ts";
import { parsePodInputs, parsePublished } from "../shared/kubernetes/pod-inputs.ts";
import { isTerminating } from "../shared/kubernetes/pods.ts";
import { listObjects } from "./api-objects.ts";
import { type AskApi, complaint } from "./api-server.ts";

const rootCa = "kube-root-ca.crt";
const clusterInfoPath = "/api/v1/namespaces/kube-public/configmaps/cluster-info";
const responseLimit = 2 ** 20;

/** `askMetadata` sends `metadataOnly`, so that no token leaves the API server. @throws Error if the API rejects a request */
export async function readCaCopies(
  { ask, askMetadata }: { readonly ask: AskApi; readonly askMetadata: AskApi },
  pods: readonly Json[],
): Promise<CaCopies> {
  const mountsSecret = pods.some((pod) =>
    parsePodInputs(pod, new Set()).objects.some((one) => one.startsWith("secrets/")),
  );
  const [clusterInfo, configMaps, secrets] = await Promise.all([
    readClusterInfo(ask),
    listObjects(ask, "/api/v1/configmaps", `metadata.name=${rootCa}`),
    mountsSecret
      ? listObjects(askMetadata, "/api/v1/secrets", "type=kubernetes.io/service-account-token")
      : [],
  ]);
  const tokens = new Set(
    secrets
      .map((one) => objectOf(one["metadata"]))
      .map((one) => `${textOf(one["namespace"])}/${textOf(one["name"])}`),
  );
  return {
    clusterInfo,
    published: configMaps.map(parsePublished),
    clients: pods
      .filter((pod) => !isTerminating(pod))
      .map((pod) => parsePodInputs(pod, tokens))
      .flatMap(({ workload, caLoadedAt }) =>
        caLoadedAt === null ? [] : [{ workload, startedAt: caLoadedAt }],
      ),
  };
}

async function readClusterInfo(ask: AskApi): Promise<string | null> {
  const response = await ask("GET", clusterInfoPath, undefined, responseLimit);
  if (response.status === 404) return null;
  if (response.status !== 200) throw new ReasonError(complaint(`GET ${clusterInfoPath}`, response));
  const kubeconfig = textOf(objectOf(objectOf(JSON.parse(response.body))["data"])["kubeconfig"]);
  const data = /certificate-authority-data"?:\s*"?([A-Za-z\d+/=]+)/.exec(kubeconfig)?.[1];
  return data === undefined ? null : Buffer.from(data, "base64").toString("utf8");
}
