// Resolves the server and credentials from one or more kubeconfigs, merged as client-go does (clientcmd/loader.go).
import { toReasonWithLine } from "../model/error-reason.ts";
import { AppError, attempt, isAppError } from "../model/errors.ts";
import type { KubeconfigFault, KubeconfigWarning } from "../model/faults.ts";
import { type Reason, foreignText, makeReason } from "../model/reason.ts";
import { type KubeconfigFile, parseKubeconfigInput } from "./kubeconfig-input.ts";
import { emptyMap, readNamedEntries, type KubeconfigSource, readSource } from "./kubeconfig.ts";
import type { OidcTokens } from "./oidc-tokens.ts";
import { booleanField, mapField, mapsField, textField, stringListField } from "./yaml/fields.ts";
import { yamlToJson } from "./yaml/yaml-to-json.ts";
import { child, type YamlMap } from "./yaml/yaml-tree.ts";

/** The location of a kubeconfig entry, for messages and for resolving relative paths. */
export interface EntryLocation {
  readonly path: string;
  /** The name of the entry, such as `users/admin`. */
  readonly entry: string;
}

export interface ClusterAccess {
  /** The name of the kubeconfig context, or null if a pod's service account is used. */
  readonly context: string | null;
  readonly namespace: string;
  readonly cluster: ClusterSettings;
  readonly user: UserSettings;
}

/** The settings of an entry in a kubeconfig's `clusters` list. Absent fields are undefined, and paths are not resolved. */
export interface ClusterSettings {
  readonly place: EntryLocation;
  readonly server: string;
  readonly authority: KubeconfigSource | undefined;
  readonly serverName?: string | undefined;
  /** A name that the server's certificate may have instead of `serverName`. No kubeconfig field sets it. */
  readonly alternativeServerName?: string | undefined;
  /** Verifies the chain and validity of the server's certificate, but not its names. No kubeconfig field sets it. */
  readonly acceptsAnyName?: true;
  readonly isUnverified?: boolean | undefined;
  readonly proxyUrl?: string | undefined;
  readonly disablesCompression?: boolean | undefined;
  /** The extension `client.authentication.k8s.io/exec`, which is passed to a credential plugin. */
  readonly pluginConfig?: unknown;
}

export interface UserSettings {
  readonly place: EntryLocation;
  readonly certificate?: KubeconfigSource | undefined;
  readonly key?: KubeconfigSource | undefined;
  readonly token?: string | undefined;
  readonly tokenFile?: string | undefined;
  readonly username?: string | undefined;
  readonly password?: string | undefined;
  readonly plugin?: CredentialPlugin | undefined;
  readonly oidc?: OidcSettings | undefined;
  readonly impersonation?: Impersonation | undefined;
}

/** The `oidc` auth-provider of a kubeconfig user. */
export interface OidcSettings extends OidcTokens {
  /** The name of the kubeconfig user. */
  readonly user: string;
  readonly issuer: string;
  readonly clientId: string;
  readonly clientSecret: string;
  readonly authority: KubeconfigSource | undefined;
}

/** The impersonation settings of a kubeconfig user: `as`, `as-uid`, `as-groups` and `as-user-extra`. */
export interface Impersonation {
  readonly user: string;
  readonly uid: string | undefined;
  readonly groups: readonly string[];
  readonly extra: ReadonlyMap<string, readonly string[]>;
}

/** The `exec` credential plugin of a kubeconfig user (API group client.authentication.k8s.io). */
export interface CredentialPlugin {
  readonly apiVersion: string;
  readonly command: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly wantsCluster: boolean;
  readonly installHint: string;
  /** `Never`, `IfAvailable` or `Always`. */
  readonly interactiveMode: string;
}

interface Tree {
  readonly path: string;
  readonly root: YamlMap;
}

interface FoundKubeconfigEntry {
  readonly place: EntryLocation;
  readonly body: YamlMap;
}

const fields = { contexts: "context", clusters: "cluster", users: "user" } as const;

/**
 * Returns the cluster and user of a kubeconfig context. If `context` is null, uses the first `current-context` in `files`.
 * Each entry is taken as a whole from the first file that defines its name.
 * @throws AppError `kubeconfig-unusable`
 */
export function readClusterAccess(
  files: readonly KubeconfigFile[],
  context: string | null,
  warn?: (warning: KubeconfigWarning) => void,
): ClusterAccess {
  const trees = files.flatMap((file) => {
    const { path, root, warnings } = withEntryContext({ path: file.path, entry: "" }, () =>
      parseKubeconfigInput(file),
    );
    for (const warning of warnings) warn?.(warning);
    return root === null ? [] : [{ path, root }];
  });
  const first = { path: files[0]?.path ?? "", entry: "" };
  const name = context || (currentContext(trees) ?? "");
  // To client-go, a missing name is the empty name. Entries without names therefore need no context.
  const isImplicit = name === "" && find(trees, "clusters", "") !== undefined;
  const chosen = find(trees, "contexts", name) ?? (isImplicit ? emptyEntry(first) : undefined);
  if (chosen === undefined && name === "")
    throw kubeconfigUnusable(first, "no-context", foreignText(namesOf(trees)));
  if (chosen === undefined)
    throw kubeconfigUnusable(
      { ...first, entry: `contexts/${name}` },
      "context-unknown",
      foreignText(namesOf(trees)),
    );
  return withEntryContext(chosen.place, () => {
    const clusterName = textField(chosen.body, "cluster", chosen.place.entry) ?? "";
    const userName = textField(chosen.body, "user", chosen.place.entry) ?? "";
    const cluster = find(trees, "clusters", clusterName);
    if (cluster === undefined)
      throw kubeconfigUnusable(chosen.place, "cluster-unknown", foreignText(clusterName));
    const user = find(trees, "users", userName) ?? (userName === "" ? emptyEntry(chosen.place) : undefined);
    if (user === undefined) throw kubeconfigUnusable(chosen.place, "user-unknown", foreignText(userName));
    return {
      context: name,
      namespace: textField(chosen.body, "namespace", chosen.place.entry) ?? "default",
      cluster: withEntryContext(cluster.place, () => readCluster(cluster)),
      user: withEntryContext(user.place, () => readUser(user, userName)),
    };
  });
}

export function kubeconfigUnusable(
  { path, entry }: EntryLocation,
  fault: KubeconfigFault,
  detail: Reason,
): AppError<"kubeconfig-unusable"> {
  return new AppError("kubeconfig-unusable", { path, entry, fault, detail });
}

/** Removes the user name and password from a URL, which need not be valid. */
export function withoutPassword(url: string): string {
  return url.replace(/^([a-z\d]+:\/\/)?.*@/is, "$1");
}

function currentContext(trees: readonly Tree[]): string | undefined {
  const currentContexts = trees.map(({ path, root }) =>
    withEntryContext({ path, entry: "" }, () => textField(root, "current-context", "the document")),
  );
  return currentContexts.find((name) => name !== undefined);
}

function find(
  trees: readonly Tree[],
  list: keyof typeof fields,
  name: string,
): FoundKubeconfigEntry | undefined {
  for (const { path, root } of trees) {
    const entries = withEntryContext({ path, entry: list }, () =>
      readNamedEntries(root, list, fields[list], ""),
    );
    const entry = entries.find((each) => each.name === name);
    if (entry) return { place: { path, entry: `${list}/${name}` }, body: entry.body };
  }
  return undefined;
}

function namesOf(trees: readonly Tree[]): string {
  const names = trees.flatMap(({ path, root }) =>
    withEntryContext({ path, entry: "contexts" }, () => readNamedEntries(root, "contexts", "context", "")),
  );
  return [...new Set(names.map(({ name }) => name))].join(", ");
}

function emptyEntry(place: EntryLocation): FoundKubeconfigEntry {
  return { place, body: emptyMap };
}

/** Calls `read`, and adds the file and the entry to any parse error. */
export function withEntryContext<T>(place: EntryLocation, read: () => T): T {
  const result = attempt(read);
  if (!isAppError(result)) return result;
  throw isAppError(result, "kubeconfig-unusable")
    ? result
    : kubeconfigUnusable(place, "malformed", toReasonWithLine(result));
}

function readCluster({ place, body }: FoundKubeconfigEntry): ClusterSettings {
  const { entry } = place;
  return {
    place,
    // A password in the URL would appear in messages.
    server: (textField(body, "server", entry) ?? "").replace(/^([^/]*\/\/)?[^/]*@/, "$1"),
    authority: readSource(body, "certificate-authority", entry),
    serverName: textField(body, "tls-server-name", entry),
    isUnverified: booleanField(body, "insecure-skip-tls-verify", entry),
    proxyUrl: textField(body, "proxy-url", entry),
    disablesCompression: booleanField(body, "disable-compression", entry),
    pluginConfig: readPluginConfig(body, entry),
  };
}

function readPluginConfig(cluster: YamlMap, at: string): unknown {
  const entry = mapsField(cluster, "extensions", at).find(
    (each) => textField(each, "name", at) === "client.authentication.k8s.io/exec",
  );
  const extension = entry && child(entry, "extension");
  return extension && yamlToJson(extension);
}

function readUser({ place, body }: FoundKubeconfigEntry, name: string): UserSettings {
  const { entry } = place;
  const plugin = mapField(body, "exec", entry);
  const provider = mapField(body, "auth-provider", entry);
  return {
    place,
    certificate: readSource(body, "client-certificate", entry),
    key: readSource(body, "client-key", entry),
    token: textField(body, "token", entry),
    tokenFile: textField(body, "tokenFile", entry),
    username: textField(body, "username", entry),
    password: textField(body, "password", entry),
    plugin: plugin && readPlugin(plugin, place),
    oidc: provider && readOidc(provider, place, name),
    impersonation: readImpersonation(body, place),
  };
}

/** Reads an `auth-provider`. kubectl 1.26 removed all but `oidc`. */
function readOidc(provider: YamlMap, place: EntryLocation, user: string): OidcSettings {
  const at = `${place.entry} auth-provider`;
  const name = textField(provider, "name", at) ?? "";
  if (name !== "oidc") throw kubeconfigUnusable(place, "auth-provider", foreignText(name));
  const config = mapField(provider, "config", at) ?? emptyMap;
  return {
    user,
    issuer: textField(config, "idp-issuer-url", at) ?? "",
    clientId: textField(config, "client-id", at) ?? "",
    clientSecret: textField(config, "client-secret", at) ?? "",
    authority: readSource(config, "idp-certificate-authority", at),
    idToken: textField(config, "id-token", at),
    refreshToken: textField(config, "refresh-token", at),
  };
}

function readImpersonation(body: YamlMap, place: EntryLocation): Impersonation | undefined {
  const { entry } = place;
  const user = textField(body, "as", entry);
  const uid = textField(body, "as-uid", entry);
  const groups = stringListField(body, "as-groups", entry);
  const map = mapField(body, "as-user-extra", entry);
  const extra = new Map(
    [...(map?.entries.keys() ?? [])].map((key) => [key, stringListField(map, key, `${entry} as-user-extra`)]),
  );
  const values = [user ?? [], uid ?? [], groups, ...extra.values()].flat();
  if (values.length === 0) return undefined;
  if (user === undefined)
    throw kubeconfigUnusable(place, "malformed", makeReason("impersonation-needs-user"));
  // Impersonation values are sent as HTTP headers, which cannot contain control characters.
  if (values.some((value) => /\p{Cc}/u.test(value)))
    throw kubeconfigUnusable(place, "malformed", makeReason("impersonation-name-invalid"));
  return { user, uid, groups, extra };
}

const pluginVersions = new Set(["client.authentication.k8s.io/v1", "client.authentication.k8s.io/v1beta1"]);

function readPlugin(body: YamlMap, place: EntryLocation): CredentialPlugin {
  const at = `${place.entry} exec`;
  const apiVersion = textField(body, "apiVersion", at) ?? "";
  if (!pluginVersions.has(apiVersion))
    throw kubeconfigUnusable(place, "plugin-version", foreignText(apiVersion));
  const command = textField(body, "command", at) ?? "";
  const env = mapsField(body, "env", at).map((each) => [
    textField(each, "name", at) ?? "",
    textField(each, "value", at) ?? "",
  ]);
  return {
    apiVersion,
    command,
    args: stringListField(body, "args", at),
    env: Object.fromEntries(env) as Readonly<Record<string, string>>,
    wantsCluster: booleanField(body, "provideClusterInfo", at) ?? false,
    installHint: textField(body, "installHint", at) ?? "",
    interactiveMode: textField(body, "interactiveMode", at) ?? "IfAvailable",
  };
}
