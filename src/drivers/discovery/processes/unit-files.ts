// Reads systemd units with their drop-ins and environment files, following systemd's rules.
import {
  expandUnitCommand,
  type Environment,
  parseEnvironmentFile,
  parseServiceUnit,
  type ServiceUnit,
} from "../../../core/formats/service-unit.ts";
import { malformed } from "../../../core/formats/yaml/fields.ts";
import { hasReason, makeReason } from "../../../core/model/reason.ts";
import type { NodeView } from "../../../engine/ports/node-view.ts";

/** The unit search path, in order of precedence (systemd.unit(5)). */
export const unitDirectories: readonly string[] = [
  "/etc/systemd/system",
  "/run/systemd/system",
  "/usr/local/lib/systemd/system",
  "/usr/lib/systemd/system",
  "/lib/systemd/system",
];

/**
 * Returns the paths in systemd's search path where a unit file or drop-in directory may exist, in order of precedence. A search
 * directory that cannot be listed is assumed to contain the name.
 */
export async function listUnitPaths(view: NodeView, name: string): Promise<readonly string[]> {
  const listed = await Promise.all(unitDirectories.map((directory) => view.list(directory)));
  return unitDirectories.flatMap((directory, index) => {
    const names = listed[index] ?? null;
    return names !== null && ("unreadable" in names || names.includes(name)) ? [`${directory}/${name}`] : [];
  });
}

/** Returns the path of a unit file, or null if the unit does not exist or is masked. */
export async function unitPath(view: NodeView, unit: string): Promise<string | null> {
  for (const path of await listUnitPaths(view, unit)) {
    const reading = await view.read(path);
    if (reading.state === "absent" && reading.danglingLink === null) continue;
    // `perennial collect` does not collect unit files, so this result does not show that the unit exists.
    if (reading.state === "unreadable" && hasReason(reading.reason, "not-collected")) continue;
    // A masked unit is an empty file or a link to /dev/null. The link dangles in a copied file tree.
    const isMasked =
      (reading.state === "absent" && reading.danglingLink === "/dev/null") ||
      (reading.state === "unreadable" && hasReason(reading.reason, "character-device")) ||
      (reading.state === "present" && reading.bytes.length === 0);
    return isMasked ? null : path;
  }
  return null;
}

export interface ResolvedUnit {
  /** The file with the effective `ExecStart`. */
  readonly manifest: string;
  /** The unit file and its drop-ins. */
  readonly files: readonly string[];
  /** The program and its arguments, with variables expanded. */
  readonly command: readonly string[];
  readonly environment: Environment;
  /** The environment file that sets each variable. Variables from the unit itself are absent. */
  readonly sources: ReadonlyMap<string, string>;
  readonly workingDirectory: string;
  readonly user: string | undefined;
}

/**
 * Reads a unit and resolves its command line.
 * @throws AppError `manifest-malformed` if a file is missing or unreadable, or a value is known only to the running systemd
 */
export async function readUnit(
  view: NodeView,
  { unit, path }: { readonly unit: string; readonly path: string },
): Promise<ResolvedUnit> {
  const files = [path, ...(await dropIns(view, unit))];
  const texts = await Promise.all(files.map((file) => readRequiredText(view, file)));
  const service = parseServiceUnit(texts, unit);
  const manifest = files[texts.findLastIndex((text) => /^\s*ExecStart\s*=\s*\S/m.test(text))] ?? path;
  const { environment, sources } = await environmentOf(view, service);
  const command = expandUnitCommand(service, environment);
  return {
    manifest,
    files,
    command,
    environment,
    sources,
    workingDirectory: service.workingDirectory,
    user: service.user,
  };
}

/** Lists a unit's drop-ins sorted by name. A file hides files of the same name in lower-priority directories. */
async function dropIns(view: NodeView, unit: string): Promise<readonly string[]> {
  const byName = new Map<string, string>();
  const directories = await listUnitPaths(view, `${unit}.d`);
  const listed = await Promise.all(directories.map((directory) => view.list(directory)));
  for (const [index, names] of listed.entries()) {
    const directory = directories[index] ?? "";
    if (names === null) continue;
    if ("unreadable" in names)
      throw malformed(makeReason("file-unreadable", { path: directory, cause: names.unreadable }));
    for (const name of names.filter((each) => each.endsWith(".conf") && !byName.has(each)))
      byName.set(name, `${directory}/${name}`);
  }
  return [...byName].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, path]) => path);
}

/** Builds a unit's environment. Environment files override `Environment=`, and later files override earlier ones. */
async function environmentOf(
  view: NodeView,
  { environment, environmentFiles }: ServiceUnit,
): Promise<{ readonly environment: Environment; readonly sources: ReadonlyMap<string, string> }> {
  const all = new Map(environment);
  const sources = new Map<string, string>();
  for (const { path, isOptional } of environmentFiles) {
    // Globs and specifiers are not expanded here, so such a path must not be skipped as a missing optional file.
    const isPlain = !/[*?[%]/.test(path);
    if (isOptional && isPlain && (await view.read(path)).state === "absent") continue;
    for (const [name, value] of parseEnvironmentFile(await readRequiredText(view, path))) {
      all.set(name, value);
      sources.set(name, path);
    }
  }
  return { environment: all, sources };
}

async function readRequiredText(view: NodeView, path: string): Promise<string> {
  return Buffer.from(await readRequiredFile(view, path)).toString("utf8");
}

export async function readRequiredFile(view: NodeView, path: string): Promise<Uint8Array> {
  const reading = await view.read(path);
  if (reading.state === "present") return reading.bytes;
  if (reading.state === "absent") throw malformed(makeReason("file-missing", { path }));
  throw malformed(makeReason("file-unreadable", { path, cause: reading.reason }));
}
