// Builds kubectl commands that investigate a rejected API request, or a lock held by a pod.
import { splitObjectPath } from "../../core/model/address.ts";
import type { ErrorParams } from "../../core/model/errors.ts";
import { shellQuote } from "../shell.ts";
import type { Tool } from "../tool-command.ts";

type Refused = ErrorParams["api-refused"];

/** Parses `/api/v1/…` and `/apis/GROUP/VERSION/…`. Returns null for a non-resource path such as `/version`. */
function parseResourcePath(path: string): {
  readonly group: string;
  readonly namespace: string | null;
  readonly kind: string;
  readonly name: string;
  readonly subresource: string;
} | null {
  const [, core, group = "", rest] = /^\/(?:(api)|apis\/([^/]+))\/[^/]+\/(.+)$/.exec(path) ?? [];
  if (rest === undefined || (core === undefined && group === "")) return null;
  const words = rest.split("/");
  const isInside = words[0] === "namespaces" && words.length > 2;
  const [kind = "", name = "", subresource = ""] = isInside ? words.slice(2) : words;
  return { group, namespace: isInside ? (words[1] ?? "") : null, kind, name, subresource };
}

/**
 * Returns the command that checks the permission for a rejected request, such as `kubectl auth can-i list secrets -n shop`. The
 * verb comes from the server's message if possible, because some requests need a different verb than their method implies.
 */
export function canICommand({ verb, path, message, kubectl }: Refused): string {
  const right = /cannot ([a-z]+) (?:resource|path) /.exec(message)?.[1] ?? verb;
  const words = ["kubectl", ...kubectl, "auth", "can-i", right];
  const found = parseResourcePath(path);
  if (found === null) return [...words, path].map(shellQuote).join(" ");
  const { group, namespace, kind, name, subresource } = found;
  const target = `${kind}${group === "" ? "" : `.${group}`}${name === "" ? "" : `/${name}`}`;
  const part = subresource === "" ? [] : [`--subresource=${subresource}`];
  const where = namespace === null ? ["-A"] : ["-n", namespace];
  return [...words, target, ...part, ...where].map(shellQuote).join(" ");
}

/** Returns the command that lists the resources in the API group of a rejected request. */
export function apiResourcesCommand({ path, kubectl }: Refused): string {
  const group = parseResourcePath(path)?.group ?? "";
  return ["kubectl", ...kubectl, "api-resources", `--api-group=${group}`].map(shellQuote).join(" ");
}

/** Returns the `kubectl get --raw` command for `path`, with the server and user of the rejected request. */
export function getRawCommand({ kubectl }: Pick<Refused, "kubectl">, path: string): string {
  return ["kubectl", ...kubectl, "get", "--raw", path].map(shellQuote).join(" ");
}

/** Returns `kubectl` with the `--kubeconfig` and `--context` options that this tool was called with. */
export function kubectlForTool(tool: Tool): string {
  return ["kubectl", ...tool.kubectlOptions.map(shellQuote)].join(" ");
}

/**
 * Returns two kubectl commands for the pod that holds the run lock: `log` prints its log, and `end` deletes the pod.
 * Returns null if the lock is not held by a pod.
 */
export function lockingPodCommands(
  { host, path }: ErrorParams["locked"],
  tool: Tool,
): { readonly log: string; readonly end: string } | null {
  const [, pod] = /^pod\/([-.a-z0-9]+)$/.exec(host) ?? [];
  if (pod === undefined) return null;
  const kubectl = `${kubectlForTool(tool)} -n ${shellQuote(splitObjectPath(path)?.namespace ?? "")}`;
  return { log: `${kubectl} logs ${pod}`, end: `${kubectl} delete pod ${pod}` };
}
