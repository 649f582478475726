// What kubectl answers about a request that was refused and a lock that a pod holds, as commands to type.
import { splitObjectPath } from "../../../core/model/address.ts";
import type { ErrorParams } from "../../../core/model/errors.ts";
import type { Tool } from "../../tool-command.ts";
import { shellQuote } from "../../shell.ts";

type Refused = ErrorParams["api-refused"];

/** `/api/v1/…` and `/apis/GROUP/VERSION/…`; null for what is no object, as `/version`. */
function resourceIn(path: string): {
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
 * Whether the same user may do that: `kubectl auth can-i list secrets -n shop`. The server's message knows the right best: some requests need
 * another one than their method says.
 */
export function rightQuestion({ verb, path, message, kubectl }: Refused): string {
  const right = /cannot ([a-z]+) (?:resource|path) /.exec(message)?.[1] ?? verb;
  const words = ["kubectl", ...kubectl, "auth", "can-i", right];
  const found = resourceIn(path);
  if (found === null) return [...words, path].map(shellQuote).join(" ");
  const { group, namespace, kind, name, subresource } = found;
  const what = `${kind}${group === "" ? "" : `.${group}`}${name === "" ? "" : `/${name}`}`;
  const part = subresource === "" ? [] : [`--subresource=${subresource}`];
  const where = namespace === null ? ["-A"] : ["-n", namespace];
  return [...words, what, ...part, ...where].map(shellQuote).join(" ");
}

/** Which kinds of that group the server has. */
export function kindsQuestion({ path, kubectl }: Refused): string {
  const group = resourceIn(path)?.group ?? "";
  return ["kubectl", ...kubectl, "api-resources", `--api-group=${group}`].map(shellQuote).join(" ");
}

/** What the same server answers the same user. */
export function rawQuestion({ kubectl }: Pick<Refused, "kubectl">, path: string): string {
  return ["kubectl", ...kubectl, "get", "--raw", path].map(shellQuote).join(" ");
}

/** kubectl with the way to the cluster that the tool's own commands take. */
export function kubectlBeside(tool: Tool): string {
  return ["kubectl", ...tool.kubectlOptions.map(shellQuote)].join(" ");
}

/** What shows the run in a pod that holds a lock, and what ends it; null for a lock of a process on a host. */
export function lockingPod(
  { host, path }: ErrorParams["locked"],
  tool: Tool,
): { readonly log: string; readonly end: string } | null {
  const [, pod] = /^pod\/([-.a-z0-9]+)$/.exec(host) ?? [];
  if (pod === undefined) return null;
  const kubectl = `${kubectlBeside(tool)} -n ${shellQuote(splitObjectPath(path)?.namespace ?? "")}`;
  return { log: `${kubectl} logs ${pod}`, end: `${kubectl} delete pod ${pod}` };
}
