// Detects writes to the directories in which Perennial keeps the state of this machine and of this user.
import { lstatSync, readdirSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

const userBases = [join(homedir(), ".local/state"), process.env["XDG_STATE_HOME"] ?? ""].filter(Boolean);
const stateDirectories = ["/var/lib", ...userBases].map((base) => join(base, "perennial"));

/** Returns a function that lists the paths that have been created, changed or removed since this call. */
export function watchState(directories: readonly string[] = stateDirectories): () => readonly string[] {
  const before = new Map(directories.flatMap(listChangeTimes));
  return () => {
    const after = new Map(directories.flatMap(listChangeTimes));
    return [...new Set([...before.keys(), ...after.keys()])].filter(
      (path) => before.get(path) !== after.get(path),
    );
  };
}

function listChangeTimes(path: string): readonly (readonly [string, number])[] {
  try {
    const stats = lstatSync(path);
    const names = stats.isDirectory() ? readdirSync(path) : [];
    return [[path, stats.ctimeMs], ...names.flatMap((name) => listChangeTimes(join(path, name)))];
  } catch (error) {
    // Tests cannot write to another user's state either.
    if (["ENOENT", "EACCES"].includes((error as NodeJS.ErrnoException).code ?? "")) return [];
    throw error;
  }
}
