// Files of systemd's units: where a unit lies, its drop-ins and the files of its environment, read as systemd reads them.
import { malformed } from "../../core/kubeconfig/fields.ts";
import {
  commandOf,
  type Environment,
  parseEnvironmentFile,
  parseServiceUnit,
  type ServiceUnit,
} from "../../core/kubeconfig/service-unit.ts";
import type { NodeView } from "../../engine/ports/node-view.ts";
import { hasReason, isSameReason, makeReason } from "../../core/model/reason.ts";

/** Where systemd looks for units, first come first served (systemd.unit(5)). */
export const unitFolders: readonly string[] = [
  "/etc/systemd/system",
  "/run/systemd/system",
  "/usr/local/lib/systemd/system",
  "/usr/lib/systemd/system",
  "/lib/systemd/system",
];

/** Where a unit or its folder of drop-ins lies, in systemd's order; with folders that do not tell what they hold. */
export async function listedUnits(view: NodeView, name: string): Promise<readonly string[]> {
  const listed = await Promise.all(unitFolders.map((folder) => view.list(folder)));
  return unitFolders.flatMap((folder, index) => {
    const names = listed[index] ?? null;
    return names !== null && ("unreadable" in names || names.includes(name)) ? [`${folder}/${name}`] : [];
  });
}

/** null without such a unit, and for a masked one. */
export async function unitPath(view: NodeView, unit: string): Promise<string | null> {
  for (const path of await listedUnits(view, unit)) {
    const reading = await view.read(path);
    if (reading.state === "absent" && reading.danglingLink === null) continue;
    // Facts that were collected have no units: that tells nothing.
    if (reading.state === "unreadable" && hasReason(reading.reason, "it was not collected")) continue;
    // Masked: an empty file, or a link to /dev/null, which a tree of files may not have.
    const isMasked =
      (reading.state === "absent" && reading.danglingLink === "/dev/null") ||
      (reading.state === "unreadable" &&
        isSameReason(reading.reason, makeReason("not a regular file but a {}", "character-device"))) ||
      (reading.state === "present" && reading.bytes.length === 0);
    return isMasked ? null : path;
  }
  return null;
}

export interface StartedUnit {
  /** The file with the `ExecStart` that counts. */
  readonly manifest: string;
  /** The program and its words, variables filled in. */
  readonly command: readonly string[];
  readonly environment: Environment;
  /** The file that sets a variable, where it is none of the unit's own. */
  readonly sources: ReadonlyMap<string, string>;
  readonly workingDirectory: string;
  readonly user: string | undefined;
}

/** @throws AppError `manifest-malformed` for what only the running systemd knows, and for files that are missing or closed */
export async function readUnit(
  view: NodeView,
  { unit, path }: { readonly unit: string; readonly path: string },
): Promise<StartedUnit> {
  const files = [path, ...(await dropIns(view, unit))];
  const texts = await Promise.all(files.map((file) => textOf(view, file)));
  const service = parseServiceUnit(texts, unit);
  const manifest = files[texts.findLastIndex((text) => /^\s*ExecStart\s*=\s*\S/m.test(text))] ?? path;
  const { environment, sources } = await environmentOf(view, service);
  const command = commandOf(service, environment);
  return {
    manifest,
    command,
    environment,
    sources,
    workingDirectory: service.workingDirectory,
    user: service.user,
  };
}

/** Of all folders, by name: one of a folder that comes first hides its namesakes. */
async function dropIns(view: NodeView, unit: string): Promise<readonly string[]> {
  const byName = new Map<string, string>();
  const folders = await listedUnits(view, `${unit}.d`);
  const listed = await Promise.all(folders.map((folder) => view.list(folder)));
  for (const [index, names] of listed.entries()) {
    const folder = folders[index] ?? "";
    if (names === null) continue;
    if ("unreadable" in names)
      throw malformed(makeReason("its file {} cannot be read: {}", folder, names.unreadable));
    for (const name of names.filter((each) => each.endsWith(".conf") && !byName.has(each)))
      byName.set(name, `${folder}/${name}`);
  }
  return [...byName].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, path]) => path);
}

/** What files say wins over `Environment=`, a later file over one before it. */
async function environmentOf(
  view: NodeView,
  { environment, environmentFiles }: ServiceUnit,
): Promise<{ readonly environment: Environment; readonly sources: ReadonlyMap<string, string> }> {
  const all = new Map(environment);
  const sources = new Map<string, string>();
  for (const { path, isOptional } of environmentFiles) {
    // A pattern, or a name that only systemd can fill in, is not looked for here: it is no file that may be missing.
    const isPlain = !/[*?[%]/.test(path);
    if (isOptional && isPlain && (await view.read(path)).state === "absent") continue;
    for (const [name, value] of parseEnvironmentFile(await textOf(view, path))) {
      all.set(name, value);
      sources.set(name, path);
    }
  }
  return { environment: all, sources };
}

async function textOf(view: NodeView, path: string): Promise<string> {
  return Buffer.from(await bytesOf(view, path)).toString("utf8");
}

export async function bytesOf(view: NodeView, path: string): Promise<Uint8Array> {
  const reading = await view.read(path);
  if (reading.state === "present") return reading.bytes;
  if (reading.state === "absent") throw malformed(makeReason("its file {} is not there", path));
  throw malformed(makeReason("its file {} cannot be read: {}", path, reading.reason));
}
