// Finds the certificates, CAs, kubeconfigs and keys that each process references in its command line and configuration files.
// named-slots.ts builds slots from the result.
import { posix } from "node:path";
import type { ObjectReading } from "../../../core/checks/facts.ts";
import { findAnonymousDenial } from "../../../core/formats/anonymous-access.ts";
import { readFlags } from "../../../core/formats/command-line.ts";
import { etcdConfiguration } from "../../../core/formats/etcd-settings.ts";
import {
  type Setting,
  disablesSigning,
  findVerifier,
  type FileReference,
  findFileReferences,
} from "../../../core/formats/file-references.ts";
import { currentUser, parseKubeconfig } from "../../../core/formats/kubeconfig.ts";
import { settingsInYaml } from "../../../core/formats/yaml/yaml-settings.ts";
import {
  type FileRole,
  isSigningFile,
  type NamedFile,
  type ConfiguredProcess,
  type TokenSettings,
  type UnreadableReference,
} from "../../../core/model/cluster/processes.ts";
import { toReasonWithLine } from "../../../core/model/error-reason.ts";
import { attempt, isAppError } from "../../../core/model/errors.ts";
import { type Reason, foreignText, makeReason } from "../../../core/model/reason.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import type { FoundCommand } from "./commands.ts";

/** Finds the certificates, keys and kubeconfigs that each process refers to, in its command line or in its configuration files. */
export async function resolveProcessFiles(
  view: NodeView,
  commands: readonly FoundCommand[],
): Promise<readonly ConfiguredProcess[]> {
  const read = await Promise.all(commands.map((command) => followed(view, command)));
  const processes = read.filter(({ files, unread }) => files.length > 0 || unread.length > 0);
  return processes.map((one) => ({
    ...one,
    files: one.files.map((file) => ({ ...file, verifiedWith: verifiedWith(processes, one, file) })),
  }));
}

/** Returns the CA file with which the receiving component verifies this certificate. With several instances, uses the first. */
function verifiedWith(
  processes: readonly ConfiguredProcess[],
  { component }: ConfiguredProcess,
  file: NamedFile,
): string | null {
  const verifier = findVerifier(component, file);
  if (verifier === null) return null;
  const [verifyingComponent, purpose] = verifier;
  const files = processes.filter((one) => one.component === verifyingComponent).flatMap((one) => one.files);
  return files.find((one) => one.role === "authority" && one.purpose === purpose)?.path ?? null;
}

async function followed(view: NodeView, command: FoundCommand): Promise<ConfiguredProcess> {
  const commandSettings = settingsOf(command);
  const names = findFileReferences(command.component, commandSettings);
  const more = await Promise.all(names.map((name) => settingsBehind(view, command, name)));
  const inFiles = more.flatMap(({ settings }) => settings);
  const nested = findFileReferences(command.component, inFiles);
  // An AdmissionConfiguration references further configuration files. Nesting goes no deeper than that.
  const last = await Promise.all(nested.map((name) => settingsBehind(view, command, name)));
  const all = [
    ...names,
    ...nested,
    ...findFileReferences(
      command.component,
      last.flatMap(({ settings }) => settings),
    ),
  ];
  const located = all.flatMap((name) => locate(command, name, commandSettings));
  const files = await Promise.all(
    located.flatMap((one) => ("role" in one ? [throughMounts(view, command, one)] : [])),
  );
  const anonymousDeniedBy =
    command.component === "kube-apiserver" ? findAnonymousDenial([...commandSettings, ...inFiles]) : null;
  return {
    node: view.node,
    name: command.name,
    component: command.component,
    runBy: command.runBy,
    source: command.source,
    ...(command.user === undefined ? {} : { user: command.user }),
    ...(command.component === "kube-apiserver" && { tokens: readTokenSettings(command) }),
    ...(anonymousDeniedBy !== null && { anonymousDeniedBy }),
    files: [
      ...files,
      ...(await findGeneratedCertificates(view, command, [...commandSettings, ...inFiles])),
      ...(await mountedFiles(view, command)),
    ],
    unread: [...more, ...last]
      .flatMap(({ unread }) => unread)
      .concat(located.flatMap((one) => ("reason" in one ? [one] : []))),
  };
}

function readTokenSettings({ words }: FoundCommand): TokenSettings {
  const flags = readFlags(words);
  return {
    // New tokens name the first issuer. Further ones are only accepted.
    issuer: flags.get("service-account-issuer")?.[0],
    jwksUri: flags.get("service-account-jwks-uri")?.at(-1),
    signingEndpoint: flags.get("service-account-signing-endpoint")?.at(-1),
  };
}

/** Returns the settings from a command's flags and relevant environment variables. Flags take precedence. */
function settingsOf(command: FoundCommand): readonly Setting[] {
  const { component, words, environment, source, sources } = command;
  // A flag can come from a variable that another file sets.
  const sourceOf = (name: string): string => {
    const [variable] = [...environment].find(([, value]) => value.includes(`--${name}`)) ?? [];
    return (variable === undefined ? undefined : sources.get(variable)) ?? source;
  };
  const flags = [...readFlags(words)].flatMap(([name, values]) => {
    const own = repeated.has(name) ? values : values.slice(-1);
    return own.map((value): Setting => ({ name, value, field: `--${name}`, source: sourceOf(name) }));
  });
  if (component === null) return [...flags, ...clientSettings(command, flags)];
  if (component !== "etcd") return flags;
  const variables = [...environment].flatMap(([field, value]): readonly Setting[] => {
    const name = /^ETCD_([A-Z0-9_]+)$/.exec(field)?.[1]?.toLowerCase().replaceAll("_", "-");
    if (name === undefined || value === "" || flags.some((flag) => flag.name === name)) return [];
    return [{ name, value, field, source: sources.get(field) ?? source }];
  });
  return [...flags, ...variables, ...etcdctlSettings({ environment, source, sources })];
}

/**
 * Returns the variables that name a program's credentials, such as `KUBECONFIG`, `TLS_CERT_FILE` and flannel's
 * `FLANNELD_ETCD_CERTFILE`. A flag overrides the variable of the same name, and so does `docker run -e`.
 */
function clientSettings(
  { words, environment, source, sources }: FoundCommand,
  flags: readonly Setting[],
): readonly Setting[] {
  const passed = words.flatMap((word, index): readonly (readonly [string, string])[] => {
    const option = /^(?:-e|--env)$/.test(words[index - 1] ?? "") ? `--env=${word}` : word;
    const [, field, value] = /^--env=(\w+)=(.*)$/.exec(option) ?? [];
    return field === undefined || value === undefined ? [] : [[field, value]];
  });
  return [...new Map([...environment, ...passed])].flatMap(([field, value]): readonly Setting[] => {
    const name = settingNameOf(field, value);
    if (name === null || flags.some((flag) => flag.name === name)) return [];
    const values = name === "kubeconfig" ? value.split(":") : [value];
    return values.map((one) => ({ name, value: one, field, source: sources.get(field) ?? source }));
  });
}

/** Returns the flag that a variable corresponds to, or null if the variable names no credential. */
function settingNameOf(variable: string, value: string): string | null {
  // Felix omits the underscores: FELIX_ETCDCERTFILE.
  const ofEtcd = /(?:^|_)ETCD_?((?:CA|CERT|KEY)\w*)$/.exec(variable)?.[1];
  // SSL_CERT_FILE is OpenSSL's trust store.
  const isCredential =
    /KUBE_?CONFIG|CERT|CRT|KEY/.test(variable) && variable !== "SSL_CERT_FILE" && value.startsWith("/");
  if (ofEtcd === undefined && !isCredential) return null;
  return (ofEtcd === undefined ? variable : `etcd-${ofEtcd}`).toLowerCase().replaceAll("_", "-");
}

/** Returns the settings that etcdctl's environment variables (`ETCDCTL_*`) specify. */
function etcdctlSettings({
  environment,
  source,
  sources,
}: Pick<FoundCommand, "environment" | "source" | "sources">): readonly Setting[] {
  // Version 2 of etcdctl has the suffix _FILE.
  const suffix = environment.has("ETCDCTL_CERT") ? "" : "_FILE";
  return ["CERT", "KEY"].flatMap((part) => {
    const field = `ETCDCTL_${part}${suffix}`;
    const value = environment.get(field);
    const name = `etcdctl-client-${part.toLowerCase()}`;
    return value === undefined ? [] : [{ name, value, field, source: sources.get(field) ?? source }];
  });
}

/** Flags that can be repeated, so that all their values apply. */
const repeated = new Set(["controllers", "tls-sni-cert-key", "service-account-key-file"]);

interface ConfigFileSettings {
  readonly settings: readonly Setting[];
  readonly unread: readonly UnreadableReference[];
}

const nothingBehind: ConfigFileSettings = { settings: [], unread: [] };

async function settingsBehind(
  view: NodeView,
  command: FoundCommand,
  name: FileReference,
): Promise<ConfigFileSettings> {
  if (name.role !== "configuration" && name.role !== "configuration-folder") return nothingBehind;
  const { field, source } = name.setting;
  const path = resolveReferencedPath(command, name);
  // `locate` reports a path that is not on the node.
  if (path === null) return nothingBehind;
  const unread = (component: string, reason: Reason): ConfigFileSettings => ({
    settings: [],
    unread: command.component === null ? [] : [{ path: component, source, field, reason }],
  });
  if (name.role === "configuration") return settingsIn(command, path, await view.read(path), unread);
  const names = await view.list(path);
  if (names === null) return unread(path, foreignText("ENOENT"));
  if ("unreadable" in names) return unread(path, names.unreadable);
  // The kubelet reads only these files, in this order, and later ones override (cmd/kubelet/app/server.go,
  // mergeKubeletConfigurations).
  const parts = await Promise.all(
    names
      .filter((one) => one.endsWith(".conf"))
      .map(async (one) => settingsIn(command, `${path}/${one}`, await view.read(`${path}/${one}`), unread)),
  );
  return {
    settings: parts.flatMap(({ settings }) => settings),
    unread: parts.flatMap((part) => part.unread),
  };
}

function settingsIn(
  { component }: FoundCommand,
  path: string,
  reading: ObjectReading,
  unread: (path: string, reason: Reason) => ConfigFileSettings,
): ConfigFileSettings {
  if (reading.state === "absent") return unread(path, foreignText("ENOENT"));
  if (reading.state === "unreadable") return unread(path, reading.reason);
  try {
    if (component !== "etcd") return { settings: settingsInYaml(reading.bytes, path), unread: [] };
    const settings = [...etcdConfiguration(reading.bytes)].map(([name, { value, field }]): Setting => ({
      name,
      value,
      field,
      source: path,
    }));
    return { settings, unread: [] };
  } catch (error) {
    if (!isAppError(error)) throw error;
    return unread(path, toReasonWithLine(error));
  }
}

/**
 * Resolves a referenced path on the node. In the configuration files of the API server and kubelet, a relative path starts at the
 * file's directory. Any other starts at the process's working directory.
 */
function resolveReferencedPath(
  { component, onNode }: FoundCommand,
  { value, setting }: FileReference,
): string | null {
  const isInFile = !/^(?:--|ETCD_)/.test(setting.field);
  return isInFile && !value.startsWith("/") && (component === "kube-apiserver" || component === "kubelet")
    ? posix.resolve(posix.dirname(setting.source), value)
    : onNode(value);
}

/**
 * Converts a reference to a file on the node, or to the reason why it has none. Configuration files were already read and yield
 * nothing.
 */
function locate(
  command: FoundCommand,
  name: FileReference,
  flags: readonly Setting[],
): readonly (NamedFile | UnreadableReference)[] {
  const { value, role, purpose, key, setting } = name;
  const { source, field } = setting;
  const path = /[$%]/.test(value) ? null : resolveReferencedPath(command, name);
  if (path === null) {
    const reason: Reason = /[$%]/.test(value)
      ? makeReason("path-needs-process")
      : makeReason("only-in-container");
    return command.component === null ? [] : [{ path: value, source, field, reason, isHidden: true }];
  }
  if (role === "configuration" || role === "configuration-folder") return [];
  // The kubelet removes its bootstrap kubeconfig once it has a certificate. etcd runs without etcdctl's files.
  const isOptional =
    /bootstrap-kubeconfig$|^etcdctl-/.test(setting.name) ||
    (isSigningFile({ role, purpose }) && disablesSigning(flags));
  return [
    {
      role: role satisfies FileRole,
      purpose,
      path,
      key: key === null ? null : command.onNode(key),
      verifiedWith: null,
      source,
      field,
      ...(isOptional ? { isOptional: true as const } : {}),
    },
  ];
}

/**
 * Replaces a kubeconfig with the certificate and key files that it refers to, if their paths in the container differ from those on
 * the node.
 */
async function throughMounts(view: NodeView, command: FoundCommand, file: NamedFile): Promise<NamedFile> {
  if (command.component !== null || file.role !== "kubeconfig") return file;
  const reading = await view.read(file.path);
  const kubeconfig = reading.state === "present" ? attempt(() => parseKubeconfig(reading.bytes)) : null;
  const user = kubeconfig === null || isAppError(kubeconfig) ? undefined : currentUser(kubeconfig);
  if (user?.certificate?.form !== "file" || user.key?.form !== "file") return file;
  const inside = user.certificate.path;
  const path = inside.startsWith("/") ? command.onNode(inside) : null;
  if (path === null || path === inside) return file;
  return { ...file, role: "certificate", path, key: command.onNode(user.key.path) };
}

/** Returns the certificates and kubeconfigs that are mounted as single files, like kube-vip's kubeconfig. */
async function mountedFiles(
  view: NodeView,
  { mounted = [], source }: FoundCommand,
): Promise<readonly NamedFile[]> {
  const files = await Promise.all(
    mounted.map(async (path): Promise<readonly NamedFile[]> => {
      const reading = await view.read(path);
      const text = reading.state === "present" ? Buffer.from(reading.bytes).toString("latin1") : "";
      const isKubeconfig = /^"?(?:kind|users|clusters)"?:/m.test(text) && text.includes("users");
      if (!isKubeconfig && !text.includes("-----BEGIN CERTIFICATE-----")) return [];
      const role = isKubeconfig ? "kubeconfig" : "certificate";
      return [
        { role, purpose: "client", path, key: null, verifiedWith: null, source, field: "volumeMounts" },
      ];
    }),
  );
  return files.flat();
}

/**
 * The locations of the certificates that servers generate if none is configured (k8s.io/apiserver pkg/server/options/serving.go,
 * kubelet's server.go).
 */
const ownCertificates: Readonly<Record<string, { readonly folder?: string; readonly file: string }>> = {
  "kube-apiserver": { folder: "/var/run/kubernetes", file: "apiserver" },
  kubelet: { folder: "/var/lib/kubelet/pki", file: "kubelet" },
  // Without --cert-dir, these two keep their certificate in memory.
  "kube-controller-manager": { file: "kube-controller-manager" },
  "kube-scheduler": { file: "kube-scheduler" },
};

async function findGeneratedCertificates(
  view: NodeView,
  command: FoundCommand,
  settings: readonly Setting[],
): Promise<readonly NamedFile[]> {
  const own = ownCertificates[command.component ?? ""];
  if (own === undefined || settings.some(({ name }) => /^(?:tls-cert-file|tlsCertFile)$/.test(name)))
    return [];
  const isRequested = ({ name, value }: Setting): boolean =>
    /^(?:rotate-server-certificates|serverTLSBootstrap)$/.test(name) && value === "true";
  if (settings.some(isRequested)) return [];
  const directory = settings.find(({ name }) => name === "cert-dir")?.value ?? own.folder;
  const path = directory === undefined ? null : command.onNode(`${directory}/${own.file}.crt`);
  if (path === null || (await view.read(path)).state === "absent") return [];
  return [
    {
      role: "certificate",
      purpose: "serving",
      path,
      key: path.replace(/\.crt$/, ".key"),
      verifiedWith: null,
      source: command.source,
      field: "--cert-dir",
      isOptional: true,
    },
  ];
}
