// Reads the kubelet's configuration file, and the flags it gets from systemd and kubeadm.
import { makeReason } from "../model/reason.ts";
import { readFlags, splitWords } from "./command-line.ts";
import { asMap, booleanField, malformed, mapField, textField } from "./yaml/fields.ts";
import { decodeYaml, parseYaml } from "./yaml/yaml-source.ts";
import { child, type YamlMap } from "./yaml/yaml-tree.ts";

/**
 * The settings read from a KubeletConfiguration file. A field is absent if the file does not set it, because the kubelet's
 * defaults are not applied.
 */
export interface KubeletConfig {
  /** `authentication.x509.clientCAFile`. */
  readonly clientCaFile?: string;
  readonly tlsCertFile?: string;
  readonly tlsPrivateKeyFile?: string;
  readonly rotateCertificates?: boolean;
  readonly serverTLSBootstrap?: boolean;
  readonly staticPodPath?: string;
  /** The listen address. This and the next three fields locate the kubelet's server and its health endpoint. */
  readonly address?: string;
  readonly port?: string;
  readonly healthzBindAddress?: string;
  readonly healthzPort?: string;
  /** Supported since Kubernetes 1.27; earlier versions have only the flag. */
  readonly containerRuntimeEndpoint?: string;
  /** A Go duration; the kubelet's default is 20s. */
  readonly fileCheckFrequency?: string;
  readonly clusterDomain?: string;
  /** The thresholds for free disk space, by signal. Empty if the field lists only other signals. */
  readonly evictionHard?: Readonly<Record<string, string | undefined>>;
  readonly evictionSoft?: Readonly<Record<string, string | undefined>>;
  readonly mergeDefaultEvictionSettings?: boolean;
}

/**
 * Reads the KubeletConfiguration among the documents of `/var/lib/kubelet/config.yaml`.
 * @throws AppError `yaml-malformed`, `manifest-malformed`
 */
export function parseKubeletConfig(bytes: Uint8Array): KubeletConfig {
  const documents = parseYaml(decodeYaml(bytes)).map((node, index) => asMap(node, `document ${index + 1}`));
  const config = documents.find(
    (document) => textField(document, "kind", "configuration") === "KubeletConfiguration",
  );
  if (!config) throw malformed(makeReason("no-kubelet-configuration"));
  const x509 = mapField(mapField(config, "authentication", "configuration"), "x509", "authentication");
  return withoutAbsent({
    clientCaFile: textField(x509, "clientCAFile", "authentication.x509"),
    tlsCertFile: textField(config, "tlsCertFile", "configuration"),
    tlsPrivateKeyFile: textField(config, "tlsPrivateKeyFile", "configuration"),
    rotateCertificates: booleanField(config, "rotateCertificates", "configuration"),
    serverTLSBootstrap: booleanField(config, "serverTLSBootstrap", "configuration"),
    staticPodPath: textField(config, "staticPodPath", "configuration"),
    address: textField(config, "address", "configuration"),
    port: scalarText(config, "port"),
    healthzBindAddress: textField(config, "healthzBindAddress", "configuration"),
    healthzPort: scalarText(config, "healthzPort"),
    containerRuntimeEndpoint: textField(config, "containerRuntimeEndpoint", "configuration"),
    fileCheckFrequency: textField(config, "fileCheckFrequency", "configuration"),
    clusterDomain: textField(config, "clusterDomain", "configuration"),
    evictionHard: readDiskThresholds(config, "evictionHard"),
    evictionSoft: readDiskThresholds(config, "evictionSoft"),
    mergeDefaultEvictionSettings: booleanField(config, "mergeDefaultEvictionSettings", "configuration"),
  });
}

function readDiskThresholds(config: YamlMap, key: string): KubeletConfig["evictionHard"] {
  const node = child(config, key);
  if (node?.kind !== "map") return undefined;
  const entries = ["nodefs.available", "imagefs.available"].map(
    (name) => [name, scalarText(node, name)] as const,
  );
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}

function scalarText(config: YamlMap, key: string): string | undefined {
  const node = child(config, key);
  return node?.kind === "scalar" ? node.text : undefined;
}

type OrUndefined<T> = { readonly [K in keyof T]-?: T[K] | undefined };

function withoutAbsent(config: OrUndefined<KubeletConfig>): KubeletConfig {
  return Object.fromEntries(Object.entries(config).filter(([, value]) => value !== undefined));
}

/**
 * Returns the kubelet's flags from `kubeadm-flags.env`, `/etc/default/kubelet`, a systemd unit or its drop-ins. Several files can
 * be joined with line breaks, in the order in which systemd reads them. The last `ExecStart` is used, with its variables expanded
 * (unknown ones are empty); without one, all variables are read. The last value of a flag wins. Never throws.
 */
export function parseKubeletFlags(text: string): ReadonlyMap<string, string> {
  const variables = new Map<string, string>();
  let start: string | undefined;
  for (const line of text.replaceAll("\r\n", "\n").replaceAll("\\\n", " ").split("\n")) {
    const [, key = "", value = ""] = /^\s*(?:export\s+)?([A-Za-z_]\w*)\s*=(.*)$/.exec(line) ?? [];
    if (key === "ExecStart") start = value.trim() === "" ? undefined : value;
    else if (key === "Environment") for (const word of splitWords(value)) assign(variables, word);
    else if (key !== "" && key !== "EnvironmentFile") variables.set(key, unquoted(value.trim()));
  }
  const values = start === undefined ? [...variables.values()] : [expand(start, variables)];
  const flags = readFlags(values.flatMap((words) => splitWords(words)));
  return new Map([...flags].map(([name, all]) => [name, all.at(-1) ?? ""]));
}

function assign(variables: Map<string, string>, assignment: string): void {
  const equals = assignment.indexOf("=");
  if (equals > 0) variables.set(assignment.slice(0, equals), assignment.slice(equals + 1));
}

function unquoted(value: string): string {
  return /^["']/.test(value) ? splitWords(value).join(" ") : value;
}

function expand(line: string, variables: ReadonlyMap<string, string>): string {
  return line.replaceAll(/\$(?:\{(\w+)\}|(\w+))/g, (_, braced?: string, bare?: string) => {
    return variables.get(braced ?? bare ?? "") ?? "";
  });
}
