// Discovers a control plane that runs as systemd units. Expresses each process's settings as the flags of a manifest, whether
// they come from the unit, a variable or a configuration file.
import { readFlags } from "../../../core/formats/command-line.ts";
import { isPath } from "../../../core/formats/file-references.ts";
import type { Component, NamedFile } from "../../../core/model/cluster/processes.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";
import { type ProcessDefinition, createSyntheticPod } from "../context.ts";
import { type FoundCommand, readUnitCommands } from "./commands.ts";
import { discoverEtcdUnit } from "./etcd-unit.ts";
import { resolveProcessFiles } from "./processes.ts";

/** Returns the systemd unit of each component. If a component has several units, the first is used. */
export async function discoverComponentUnits(
  view: NodeView,
): Promise<ReadonlyMap<Component, ProcessDefinition>> {
  const started = new Map<Component, ProcessDefinition>();
  for (const command of (await readUnitCommands(view)).found) {
    const { component, name } = command;
    if (component === null || started.has(component)) continue;
    const unit =
      component === "etcd"
        ? (await discoverEtcdUnit(view, name)).started
        : await describeUnitProcess(view, command);
    if (unit !== null) started.set(component, unit);
  }
  return started;
}

async function describeUnitProcess(view: NodeView, command: FoundCommand): Promise<ProcessDefinition> {
  const { component, name, source, words, onNode } = command;
  const [process] = await resolveProcessFiles(view, [command]);
  const flags = new Map<string, readonly string[]>();
  for (const [flag, values] of readFlags(words)) {
    const value = values.at(-1) ?? "";
    // Drop paths that exist only in the process's container.
    const placed = isPath(value) ? onNode(value) : value;
    if (placed !== null) flags.set(flag, [placed]);
  }
  const origins = new Map<string, { readonly source: string; readonly field: string }>();
  for (const file of process?.files ?? []) {
    const [flag, keyFlag] = flagsFor(file);
    if (flag === null) continue;
    if (!file.field.startsWith("--")) {
      // A flag takes precedence over a configuration file.
      if (flags.has(flag)) continue;
      flags.set(flag, [file.path]);
      if (keyFlag !== null && file.key !== null) flags.set(keyFlag, [file.key]);
    }
    origins.set(flag, { source: file.source, field: file.field });
  }
  return {
    pod: createSyntheticPod(component ?? name, flags),
    manifest: source,
    unit: name,
    flagOrigins: origins,
  };
}

type FlagNames = readonly [certificate: string | null, key: string | null];

/** Returns the flag that corresponds to a referenced file, and the flag for its key. */
function flagsFor({ field, role, purpose }: NamedFile): FlagNames {
  if (field.startsWith("--")) return [field.slice(2), null];
  if (role === "kubeconfig") return ["kubeconfig", null];
  if (role === "authority" && purpose === "client") return ["client-ca-file", null];
  const isServing = role === "certificate" && purpose === "serving";
  return isServing ? ["tls-cert-file", "tls-private-key-file"] : [null, null];
}
