// Builds kubectl commands for problems that `verify` found through the API. They use the same kubeconfig as `verify`.
import type { ClusterScanPart } from "../../core/checks/verify/sweep-findings.ts";
import type { FindingParams } from "../../core/model/checks/finding.ts";
import { formatResource, tryParseObjectName } from "../../core/model/cluster/api-object.ts";
import { shellQuote } from "../shell.ts";
import { kubectlAs } from "./processes.ts";

interface Pod {
  /** `NAMESPACE/NAME`. */
  readonly pod: string;
  readonly path?: string;
}

function onPod(verb: string, target: Pod): string {
  const [namespace = "", name = ""] = target.pod.split("/");
  return `${kubectlAs(target)} -n ${shellQuote(namespace)} ${verb} ${shellQuote(name)}`;
}

export function kubectlLogs(target: Pod & { readonly container: string }): string {
  return `${onPod("logs", target)} -c ${shellQuote(target.container)}`;
}

export function deletePod(target: Pod): string {
  return onPod("delete pod", target);
}

/** Checks whether a pod is the mirror pod of a static pod, by testing whether its name ends with the node's name. */
export function isMirror(pod: string, node: string): boolean {
  return pod.endsWith(`-${node}`);
}

/** Returns the kubectl command that repeats an API query that failed while `verify` scanned the cluster. */
export function repeatQueryCommand(params: FindingParams["sweep-incomplete"]): string {
  const { pod } = params;
  if (pod !== undefined) return `${onPod("logs", { ...params, pod })} --all-containers --tail=1`;
  const { resource } = params;
  if (resource !== undefined) return `${kubectlAs(params)} get ${searchArguments(resource)}`;
  const resources: Partial<Record<ClusterScanPart, string>> = {
    apiservices: "apiservices,endpoints",
    "ca-copies": "configmaps,secrets",
  };
  return `${kubectlAs(params)} get ${resources[params.what] ?? "nodes,pods"} -A`;
}

/** Returns the `kubectl get` arguments for `searched`, which names a resource, an object or an API server. */
function searchArguments(searched: string): string {
  if (searched === "kube-apiserver") return "--raw '/readyz?verbose'";
  if (searched === "tke-platform-api") return "apiservices";
  const object = tryParseObjectName(searched);
  if (object === null) return `${shellQuote(searched)} -A`;
  const scope = object.namespace === null ? [] : ["-n", object.namespace];
  return [formatResource(object), object.name, ...scope].map(shellQuote).join(" ");
}
