// Parses a kubeconfig: its contexts, the users' client certificates, and the CA of each cluster.
import { AppError } from "../model/errors.ts";
import { type Reason, foreignText, makeReason } from "../model/reason.ts";
import { decodeBase64 } from "./base64.ts";
import { decodeYaml, parseYaml } from "./yaml/yaml-source.ts";
import { child } from "./yaml/yaml-tree.ts";
import type { YamlMap, YamlNode } from "./yaml/yaml-tree.ts";

export interface Kubeconfig {
  readonly currentContext?: string;
  readonly contexts: readonly KubeconfigContext[];
  readonly clusters: readonly KubeconfigCluster[];
  readonly users: readonly KubeconfigUser[];
}

/**
 * An entry in a kubeconfig's `contexts` list. `cluster` and `user` are entry names, and are empty if the context does not set
 * them.
 */
export interface KubeconfigContext {
  readonly name: string;
  readonly cluster: string;
  readonly user: string;
}

export interface KubeconfigCluster {
  readonly name: string;
  readonly server?: string;
  /** The value of `tls-server-name`. */
  readonly serverName?: string;
  readonly authority: KubeconfigSource | { readonly form: "none" };
}

/** A kubeconfig user. `other` lists its authentication methods besides the certificate; client-go may combine them. */
export interface KubeconfigUser {
  readonly name: string;
  readonly certificate: KubeconfigSource | undefined;
  readonly key: KubeconfigSource | undefined;
  readonly other: readonly OtherCredential[];
}

/** PEM that a kubeconfig embeds, or the path of a PEM file, which may be relative to the kubeconfig's directory. */
export type KubeconfigSource =
  | { readonly form: "embedded"; readonly pem: Uint8Array }
  | { readonly form: "file"; readonly path: string };

export type OtherCredential = "token" | "tokenFile" | "exec" | "auth-provider" | "username";

const others = [
  "token",
  "tokenFile",
  "exec",
  "auth-provider",
  "username",
] as const satisfies readonly OtherCredential[];

/**
 * Parses a kubeconfig in YAML or JSON. As in client-go, a `*-data` field takes precedence over a path, an empty value counts as
 * unset, and names must be unique within their list. Source: k8s.io/client-go/tools/clientcmd/api/v1 types.go and conversion.go.
 * @throws AppError `yaml-malformed`, `kubeconfig-malformed`
 */
export function parseKubeconfig(bytes: Uint8Array): Kubeconfig {
  return readKubeconfig(parseKubeconfigTree(decodeYaml(bytes)));
}

/** Parses a kubeconfig's text and returns its root mapping. */
export function parseKubeconfigTree(text: string): YamlMap {
  const [root, second] = parseYaml(text);
  if (root === undefined) throw malformed(makeReason("empty"));
  if (second !== undefined) throw malformed(makeReason("several-documents"));
  return toKubeconfigRoot(root);
}

/** Checks that a YAML document is a kubeconfig, and returns its root mapping. */
export function toKubeconfigRoot(document: YamlNode): YamlMap {
  if (document.kind !== "map")
    throw malformed(makeReason("not-a-mapping", { field: makeReason("whole-document") }));
  const kind = readTextField(document, "kind", "kind");
  if (kind !== undefined && kind !== "Config") throw malformed(makeReason("kind-not-config"));
  return document;
}

/** Converts the result of `parseKubeconfigTree` to a `Kubeconfig`. */
export function readKubeconfig(root: YamlMap): Kubeconfig {
  const currentContext = readTextField(root, "current-context", "current-context");
  return {
    ...(currentContext === undefined ? {} : { currentContext }),
    contexts: readNamedEntries(root, "contexts", "context").map(({ name, body, at }) => ({
      name,
      cluster: readTextField(body, "cluster", at) ?? "",
      user: readTextField(body, "user", at) ?? "",
    })),
    clusters: readNamedEntries(root, "clusters", "cluster").map(readCluster),
    users: readNamedEntries(root, "users", "user").map(readUser),
  };
}

/** Returns the user of the current context, or undefined if the context or the user does not exist. */
export function currentUser(kubeconfig: Kubeconfig): KubeconfigUser | undefined {
  const context = kubeconfig.contexts.find(({ name }) => name === kubeconfig.currentContext);
  return kubeconfig.users.find(({ name }) => name === context?.user);
}

export interface NamedEntry {
  readonly name: string;
  readonly body: YamlMap;
  /** True if the list or the entry involves a YAML anchor, alias or merge key. */
  readonly shared: boolean;
  /** The entry's path for messages, such as `users[0]`. */
  readonly at: string;
}

/**
 * Returns the entries of `users`, `clusters` or `contexts`. An entry without the mapping `field` gets an empty body. An entry
 * without a name is an error, unless `defaultName` is given.
 */
export function readNamedEntries(
  root: YamlMap,
  list: string,
  field: string,
  defaultName?: string,
): readonly NamedEntry[] {
  const node = child(root, list);
  if (node === undefined) return [];
  if (node.kind !== "list") throw malformed(makeReason("not-a-list", { field: list }));
  const seen = new Set<string>();
  return node.items.map((item, index) => {
    const at = `${list}[${index}]`;
    const entry = asMap(item, at);
    const name = readTextField(entry, "name", at) ?? defaultName;
    if (name === undefined) throw malformed(makeReason("name-missing", { field: at }));
    if (seen.has(name)) throw malformed(makeReason("name-repeated", { field: list, name }));
    seen.add(name);
    const body = child(entry, field) ?? emptyMap;
    return {
      name,
      body: asMap(body, `${at}.${field}`),
      shared: node.shared || entry.shared || body.shared,
      at,
    };
  });
}

export const emptyMap: YamlMap = {
  kind: "map",
  entries: new Map(),
  start: 0,
  end: 0,
  shared: false,
  weight: 1,
};

function readCluster({ name, body, at }: NamedEntry): KubeconfigCluster {
  const server = readTextField(body, "server", at);
  const authority = readSource(body, "certificate-authority", at) ?? { form: "none" as const };
  const serverName = readTextField(body, "tls-server-name", at);
  return {
    name,
    ...(server === undefined ? {} : { server }),
    ...(serverName !== undefined && { serverName }),
    authority,
  };
}

function readUser({ name, body, at }: NamedEntry): KubeconfigUser {
  return {
    name,
    certificate: readSource(body, "client-certificate", at),
    key: readSource(body, "client-key", at),
    other: others.filter((key) => isGiven(child(body, key))),
  };
}

export function isGiven(node: YamlNode | undefined): boolean {
  return node !== undefined && !(node.kind === "scalar" && node.text === "");
}

/** Returns the embedded PEM or the file path of a kubeconfig field: `certificate-authority`, `client-certificate` or `client-key`. */
export function readSource(body: YamlMap, field: string, at: string): KubeconfigSource | undefined {
  const data = readTextField(body, `${field}-data`, at);
  const path = readTextField(body, field, at);
  const pem = data === undefined ? undefined : decodeBase64(data);
  if (data !== undefined && pem === undefined)
    throw malformed(makeReason("data-not-base64", { entry: at, field }));
  if (pem !== undefined && pem.length > 0) return { form: "embedded", pem };
  return path === undefined ? undefined : { form: "file", path };
}

/** Returns the text of a field, or undefined if the field is absent, null or empty. */
function readTextField(map: YamlMap, key: string, at: string): string | undefined {
  const node = child(map, key);
  if (node === undefined) return undefined;
  if (node.kind !== "scalar") throw malformed(makeReason("not-a-string", { field: `${at} ${key}` }));
  return node.text === "" ? undefined : node.text;
}

function asMap(node: YamlNode, at: string): YamlMap {
  if (node.kind !== "map") throw malformed(makeReason("not-a-mapping", { field: foreignText(at) }));
  return node;
}

function malformed(reason: Reason): AppError<"kubeconfig-malformed"> {
  return new AppError("kubeconfig-malformed", { reason });
}
