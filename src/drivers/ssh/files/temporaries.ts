// Manages staged (temporary) files on a remote node: renames them for a new lock holder, discards them, and removes those of
// earlier lock holders.
import { posix } from "node:path";
import type { StoredAddress } from "../../../core/model/address.ts";
import type { StagedFile } from "../../../core/model/run/run.ts";
import { nameOfTemporary } from "../../files/file-target.ts";
import { joinNodePath } from "../../files/node-walk.ts";
import { runOfTemporary, tokenOfTemporary, withToken } from "../../files/temporary-file.ts";
import { decodeScriptField } from "../parse-responses.ts";
import { toScriptPath, type RemoteFiles } from "./remote-files.ts";

/**
 * Returns the directory and name of a staged (temporary) file. Throws `value-invalid` if the path is not one that Perennial uses
 * for temporary files.
 */
export function splitTemporaryPath(staged: StagedFile): { readonly folder: string; readonly name: string } {
  return { folder: posix.dirname(staged.temporary), name: nameOfTemporary(staged) };
}

/**
 * Takes over a remote staged (temporary) file from an earlier lock holder, by renaming it for the current lock. Implements
 * `WritableStore.adopt`.
 */
export async function adoptRemote(
  files: RemoteFiles,
  staged: StagedFile,
  token: number,
): Promise<StagedFile> {
  if (staged.unchanged) return staged;
  const { folder, name } = splitTemporaryPath(staged);
  const newName = withToken(name, token);
  const first = tokenOfTemporary(name) ?? token;
  const prefix = `.perennial-${runOfTemporary(name) ?? ""}-`;
  await files.run({
    object: staged.object,
    call: "adopt",
    changes: `${toScriptPath(folder)}/.`,
    values: {
      folder: toScriptPath(folder),
      prefix,
      suffix: name.slice(prefix.length + String(first).length),
      first,
      token,
      sha: staged.sha256,
    },
    results: ["adopted"],
  });
  return { ...staged, temporary: joinNodePath(folder, newName) };
}

/** Removes a remote staged (temporary) file. Implements `WritableStore.discard`. */
export async function discardRemote(files: RemoteFiles, staged: StagedFile): Promise<void> {
  if (staged.unchanged) return;
  const { folder, name } = splitTemporaryPath(staged);
  const values = { folder: toScriptPath(folder), temporary: name };
  const changes = `${values.folder}/.`;
  await files.run({ object: staged.object, call: "discard", changes, values, results: ["discarded"] });
}

/** Removes the temporary files that earlier lock holders left on a remote node. Implements `WritableStore.sweep`. */
export async function sweepRemote(
  files: RemoteFiles,
  addresses: readonly StoredAddress[],
  token: number,
): Promise<readonly string[]> {
  // Search the addresses' directories and those of their symlink targets.
  const named = new Map(addresses.map((address) => [posix.dirname(address.path), address]));
  const found = await Promise.all([
    ...[...named].map(([directory, address]) => {
      const path = `${toScriptPath(directory)}/.`.replace(/^\//, "");
      return findSiblingTemporaries(files, address, { path, linked_only: 0 });
    }),
    ...addresses.map((address) =>
      findSiblingTemporaries(files, address, { path: toScriptPath(address.path), linked_only: 1 }),
    ),
  ]);
  const old = new Map<string, { readonly object: string; readonly names: readonly string[] }>();
  for (const { object, folder, names } of found.flatMap((one) => one ?? [])) {
    const older = names.filter((name) => (tokenOfTemporary(name) ?? token) < token);
    if (older.length > 0) old.set(folder, { object, names: older });
  }
  await Promise.all(
    [...old].map(([directory, { object, names }]) =>
      files.run({
        object,
        call: "sweep",
        args: names,
        changes: `${toScriptPath(directory)}/.`,
        values: { folder: toScriptPath(directory) },
        results: ["swept"],
      }),
    ),
  );
  return [...old]
    .flatMap(([directory, { names }]) => names.map((name) => joinNodePath(directory, name)))
    .sort();
}

interface TemporaryListing {
  readonly object: string;
  readonly folder: string;
  readonly names: readonly string[];
}

async function findSiblingTemporaries(
  files: RemoteFiles,
  address: StoredAddress,
  values: { readonly path: string; readonly linked_only: number },
): Promise<TemporaryListing | null> {
  const object = files.object(address);
  const [kind, directory, ...names] = await files.run({
    object,
    call: "temporaries",
    values,
    results: ["temporaries", "none"],
    answerBytes: 1024 * 1024,
  });
  return kind === "none"
    ? null
    : { object, folder: decodeScriptField(directory) || "/", names: names.map(decodeScriptField) };
}
