// Reads the kubelet's configuration and flags, and finds its client certificate.
import { posix } from "node:path";
import { readFlags } from "../../../core/formats/command-line.ts";
import {
  type KubeletConfig,
  parseKubeletConfig,
  parseKubeletFlags,
} from "../../../core/formats/kubelet-config.ts";
import { addressAt } from "../../../core/model/address.ts";
import { toReasonWithLine } from "../../../core/model/error-reason.ts";
import { attempt, isAppError } from "../../../core/model/errors.ts";
import type { CertificateSlot, DiscoveryNote } from "../../../core/model/pki/inventory.ts";
import { type KubeconfigDescription, type Profile, substitute } from "../../../core/profile/profile.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import { type Discovery, expandPathTemplate } from "../context.ts";
import { readUnitCommands } from "../processes/commands.ts";
import { listDirectoryOrEmpty } from "./list-directory-or-empty.ts";
import { observedSlot } from "./observed-slot.ts";

export interface KubeletSettings {
  /** The path of the configuration file. */
  readonly source: string;
  /** The configuration, merged with the files in `--config-dir`. */
  readonly config: KubeletConfig;
  /** False if the configuration file is missing, unreadable or malformed. */
  readonly hasConfig: boolean;
  /** The file that sets each field of `config`, if it is not `source`. */
  readonly fieldSources: ReadonlyMap<string, string>;
  readonly flags: ReadonlyMap<string, string>;
  /** The file that contains the flags, or the first of several. */
  readonly flagsSource: string;
  /** The systemd unit that provides all the flags; null if there is none. */
  readonly unit: string | null;
  readonly notes: readonly DiscoveryNote[];
}

/**
 * Reads the kubelet's flags and configuration file. Missing files are ignored. An unreadable or malformed configuration is
 * recorded as a warning.
 */
export async function readKubelet(
  view: NodeView,
  profile: Profile,
  params: Readonly<Record<string, string>>,
): Promise<KubeletSettings> {
  const { flags, flagsSource, unit } = await flagsOfKubelet(
    view,
    substitute(profile.kubelet.flags, params, profile.id),
  );
  const configFlag = flags.get("config");
  const source = configFlag?.startsWith("/")
    ? posix.resolve(configFlag)
    : substitute(profile.kubelet.configuration, params, profile.id);
  const notes: DiscoveryNote[] = [];
  const config = await configAt(view, source, notes);
  const hasConfig = notes.length === 0 && (await view.read(source)).state === "present";
  const sourceByName = new Map<string, string>();
  for (const path of await dropInsOfKubelet(view, flags.get("config-dir"))) {
    const own = await configAt(view, path, notes);
    Object.assign(config, own);
    for (const field of Object.keys(own)) sourceByName.set(field, path);
  }
  return { source, config, hasConfig, fieldSources: sourceByName, flags, flagsSource, unit, notes };
}

export const defaultKubeletUnit = "kubelet.service";

/**
 * The environment files from which the kubelet's deb and rpm packages read extra flags, in addition to the file that kubeadm
 * writes.
 */
export const packagedFlags: readonly string[] = ["/etc/default/kubelet", "/etc/sysconfig/kubelet"];

/**
 * Reads the kubelet's flags from its systemd unit (of any name), including drop-ins and variables. Without a usable unit, reads
 * the files that kubeadm's packaged unit would, in the same order (kubernetes/release
 * cmd/krel/templates/latest/kubeadm/10-kubeadm.conf).
 */
async function flagsOfKubelet(
  view: NodeView,
  kubeadms: string,
): Promise<Pick<KubeletSettings, "flags" | "flagsSource" | "unit">> {
  const started = (await readUnitCommands(view)).found.filter(({ component }) => component === "kubelet");
  const command = started.find(({ name }) => name === defaultKubeletUnit) ?? started[0];
  if (command !== undefined) {
    const flags = [...readFlags(command.words)].map(([name, all]) => [name, all.at(-1) ?? ""] as const);
    return { flags: new Map(flags), flagsSource: command.source, unit: command.name };
  }
  const texts: string[] = [];
  for (const file of [kubeadms, ...packagedFlags]) {
    const reading = await view.read(file);
    if (reading.state === "present") texts.push(Buffer.from(reading.bytes).toString("utf8"));
  }
  return { flags: parseKubeletFlags(texts.join("\n")), flagsSource: kubeadms, unit: null };
}

/** Lists the `.conf` files in `--config-dir`, sorted by name as the kubelet reads them (KEP-3983). */
async function dropInsOfKubelet(view: NodeView, directory: string | undefined): Promise<readonly string[]> {
  if (directory === undefined || !directory.startsWith("/")) return [];
  const names = await listDirectoryOrEmpty(view, posix.resolve(directory));
  return names.filter((name) => name.endsWith(".conf")).map((name) => posix.resolve(directory, name));
}

async function configAt(
  view: NodeView,
  path: string,
  notes: DiscoveryNote[],
): Promise<{ -readonly [K in keyof KubeletConfig]: KubeletConfig[K] }> {
  const address = addressAt(view, path);
  const reading = await view.read(path);
  if (reading.state === "unreadable")
    notes.push({ code: "kubelet-config-unreadable", address, detail: reading.reason });
  if (reading.state !== "present") return {};
  const config = attempt(() => parseKubeletConfig(reading.bytes));
  if (!isAppError(config)) return config;
  notes.push({ code: "kubelet-config-broken", address, detail: toReasonWithLine(config) });
  return {};
}

/**
 * Sets the profile parameters for the manifest directory and the kubelet's certificate directory from the kubelet's configuration,
 * and returns all parameters. Values that the operator has set are kept.
 */
export function applyKubeletDirectories(
  profile: Profile,
  params: Readonly<Record<string, string>>,
  { config, flags }: KubeletSettings,
): Readonly<Record<string, string>> {
  const discovered = {
    manifestsDir: flags.get("pod-manifest-path") ?? config.staticPodPath,
    kubeletPkiDir: flags.get("cert-dir"),
  };
  return { ...params, ...overrideDefaultParams(profile, params, discovered) };
}

/**
 * Checks whether client certificate rotation is disabled, which is the KubeletConfiguration default. False if the setting is
 * unknown.
 */
export function isRotationOff({ config, flags, hasConfig }: KubeletSettings): boolean {
  const flag = flags.get("rotate-certificates");
  if (flag !== undefined) return flag === "false";
  return hasConfig && config.rotateCertificates !== true;
}

/**
 * Checks whether the kubelet is standalone or uses a kubeconfig other than kubeadm's kubelet.conf. If so, the kubelet files that
 * kubeadm creates are not expected on the node.
 */
export function isNonKubeadmKubelet(
  { profile, params }: Pick<Discovery, "profile" | "params">,
  { flags, unit }: KubeletSettings,
): boolean {
  const role = kubeletRole(profile);
  return (
    unit !== null &&
    role !== undefined &&
    flags.get("kubeconfig") !== expandPathTemplate({ profile, params }, role.path)
  );
}

/**
 * Selects the paths found on the node that may replace profile parameters. A path is selected if it is absolute and the
 * corresponding parameter still has its default value.
 */
export function overrideDefaultParams(
  profile: Profile,
  params: Readonly<Record<string, string>>,
  discovered: Readonly<Record<string, string | undefined>>,
): Readonly<Record<string, string>> {
  const isDefault = (name: string): boolean =>
    params[name] === substitute(`{${name}}`, profile.params, profile.id);
  return Object.fromEntries(
    Object.entries(discovered).flatMap(([name, value]) =>
      value?.startsWith("/") && isDefault(name) ? [[name, posix.resolve(value)]] : [],
    ),
  );
}

/**
 * Returns the location of the kubelet's rotated client certificate, unless the file is absent or already in `known`. The kubelet
 * prefers this certificate to the one embedded in kubelet.conf.
 */
export async function kubeletClient(
  discovery: Discovery,
  known: readonly CertificateSlot[],
): Promise<readonly CertificateSlot[]> {
  const { profile, view } = discovery;
  const path = expandPathTemplate(discovery, profile.kubelet.rotatedClient);
  const isKnown = known.some(({ holder }) => holder.form === "pem" && holder.certificate.path === path);
  if (isKnown || (await isAbsent(view, path))) return [];
  const origin = { kind: "default" } as const;
  const slot = observedSlot(view, { name: "kubelet-client", certificate: path, key: path, origin });
  const role = known.find(({ name }) => name === kubeletRole(profile)?.name);
  if (!role) return [slot];
  // A leftover pair from another CA prevents the kubelet from authenticating, regardless of kubelet.conf.
  return [{ ...slot, authority: role.authority, expected: role.expected, management: "kubelet" }];
}

function kubeletRole(profile: Profile): KubeconfigDescription | undefined {
  return profile.kubeconfigs.find(({ role }) => role === "kubelet");
}

/**
 * Checks whether nothing exists at a path. Returns false for a broken symlink, because the link shows that a file is expected
 * there.
 */
export async function isAbsent(view: NodeView, path: string): Promise<boolean> {
  const reading = await view.read(path);
  return reading.state === "absent" && reading.danglingLink === null;
}

export function runtimeEndpointOf({ flags, config }: KubeletSettings): string | null {
  return flags.get("container-runtime-endpoint") ?? config.containerRuntimeEndpoint ?? null;
}
