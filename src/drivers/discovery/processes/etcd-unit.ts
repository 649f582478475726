// Discovers an etcd that runs as a systemd unit, from its command line, environment and configuration file.
import { posix } from "node:path";
import { type EtcdSettings, etcdConfiguration, etcdSettings } from "../../../core/formats/etcd-settings.ts";
import { malformed } from "../../../core/formats/yaml/fields.ts";
import { addressAt } from "../../../core/model/address.ts";
import { toReasonWithLine } from "../../../core/model/error-reason.ts";
import { isAppError } from "../../../core/model/errors.ts";
import type { DiscoveryNote } from "../../../core/model/pki/inventory.ts";
import { makeReason } from "../../../core/model/reason.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import { type ProcessDefinition, createSyntheticPod } from "../context.ts";
import { readRequiredFile, readUnit, unitPath } from "./unit-files.ts";

/**
 * The result of reading etcd's systemd unit. `started` describes the etcd process, and is null if there is no unit or etcd uses no
 * certificates. `note` is the warning to report if the unit's command line could not be determined.
 */
export interface EtcdUnitResult {
  readonly started: ProcessDefinition | null;
  readonly note: DiscoveryNote | null;
}

export async function discoverEtcdUnit(view: NodeView, unit: string): Promise<EtcdUnitResult> {
  const path = await unitPath(view, unit);
  if (path === null) return { started: null, note: null };
  try {
    return { started: await startedBy(view, { unit, path }), note: null };
  } catch (error) {
    if (!isAppError(error)) throw error;
    const address = addressAt(view, path);
    return { started: null, note: { code: "etcd-unit-unclear", address, detail: toReasonWithLine(error) } };
  }
}

async function startedBy(
  view: NodeView,
  place: { readonly unit: string; readonly path: string },
): Promise<ProcessDefinition | null> {
  const { manifest, command, environment, sources, workingDirectory } = await readUnit(view, place);
  const etcdConfig = etcdSettings(command, environment);
  const configuration = etcdConfig.get("config-file")?.value;
  const file = configuration === undefined ? null : posix.resolve(workingDirectory, configuration);
  const settings = file === null ? etcdConfig : etcdConfiguration(await readRequiredFile(view, file));
  const flags = plainPaths(settings, workingDirectory);
  if (!flags.has("cert-file") && !flags.has("peer-cert-file")) return null;
  const origins = [...settings].map(([flag, { field }]) => {
    const source = file ?? (field.startsWith("--") ? manifest : (sources.get(field) ?? manifest));
    return [flag, { source, field }] as const;
  });
  const pod = createSyntheticPod("etcd", new Map([...flags].map(([name, value]) => [name, [value]])));
  return { pod, manifest, unit: place.unit, flagOrigins: new Map(origins) };
}

const pairs = [
  ["cert-file", "key-file"],
  ["peer-cert-file", "peer-key-file"],
] as const;

const paths = new Set<string>([
  ...pairs.flat(),
  "trusted-ca-file",
  "peer-trusted-ca-file",
  "data-dir",
  "wal-dir",
]);

/**
 * Resolves path settings against the working directory. Throws for a certificate without a key, or a path known only at run time.
 */
function plainPaths(settings: EtcdSettings, directory: string): ReadonlyMap<string, string> {
  for (const [certificate, key] of pairs)
    if (settings.has(certificate) && !settings.has(key))
      throw malformed(makeReason("setting-unpaired", { missing: key, present: certificate }));
  return new Map(
    [...settings].map(([flag, { value, field }]) => {
      if (!paths.has(flag)) return [flag, value];
      if (/%[A-Za-z]|[$`]/.test(value))
        throw malformed(makeReason("systemd-value-unresolved", { field, value }));
      return [flag, posix.resolve(directory, value)];
    }),
  );
}
