// Dependencies and helpers shared by the steps that replace a local file.
import { unlinkSync } from "node:fs";
import { AppError } from "../../core/model/errors.ts";
import { foreignText } from "../../core/model/reason.ts";
import type { Failpoints } from "../../engine/ports/environment.ts";
import { errnoOf } from "../system/errno.ts";
import { childPath, syncDirectory } from "./directory-handles.ts";
import type { Labels } from "./file-labels.ts";
import type { Target } from "./file-target.ts";
import type { NodeFiles } from "./node-files.ts";
import type { DirectoryEntry } from "./node-walk.ts";
import { withWriteErrors } from "./temporary-file.ts";

export interface FileStoreContext {
  readonly files: NodeFiles;
  readonly labels: Labels;
  readonly failpoints: Failpoints | undefined;
  readonly sync: (file: number) => void;
}

/** Throws `store-write-failed` (ENOENT) for a file whose parent directory does not exist. */
export function failForMissingDirectory(object: string): never {
  throw new AppError("store-write-failed", {
    address: object,
    operation: "open-directory",
    cause: foreignText("ENOENT"),
  });
}

export function unlinkIfThere(place: DirectoryEntry, name: string, object: string): void {
  withWriteErrors(object, "unlink-temporary", () => {
    try {
      unlinkSync(childPath(place.directory, name));
    } catch (error) {
      if (errnoOf(error) !== "ENOENT") throw error;
    }
  });
}

export function syncParent(
  store: FileStoreContext,
  { object, place }: Pick<Target, "object" | "place">,
): void {
  withWriteErrors(object, "sync-directory", () => syncDirectory(place.directory, store.sync));
}
