// Reads a kubeconfig and the files that it refers to.
import { createReadStream } from "node:fs";
import { dirname, resolve } from "node:path";
import { type EntryLocation, kubeconfigUnusable } from "../../../core/formats/cluster-access.ts";
import { kubeconfigLimits } from "../../../core/formats/kubeconfig-input.ts";
import type { KubeconfigSource } from "../../../core/formats/kubeconfig.ts";
import { foreignText } from "../../../core/model/reason.ts";
import { errnoOf } from "../../system/errno.ts";

/** Returns a kubeconfig's embedded or referenced PEM data. @throws AppError `kubeconfig-unusable` if the file cannot be read */
export async function readPem(
  source: KubeconfigSource | undefined,
  place: EntryLocation,
): Promise<Buffer | undefined> {
  if (source === undefined) return undefined;
  return source.form === "embedded" ? Buffer.from(source.pem) : readKubeconfigReference(source.path, place);
}

/** Reads a file that a kubeconfig refers to, relative to the kubeconfig's directory. @throws AppError `kubeconfig-unusable` */
export async function readKubeconfigReference(path: string, place: EntryLocation): Promise<Buffer> {
  const file = resolve(dirname(place.path), path);
  try {
    return await readBoundedFile(file);
  } catch (cause) {
    throw kubeconfigUnusable(
      place,
      "file-unreadable",
      foreignText(`${file}: ${errnoOf(cause) ?? "unknown"}`),
    );
  }
}

/** Reads a file or a pipe. Rejects with the system's error, or with `EFBIG` if it is larger than a kubeconfig may be. */
export async function readBoundedFile(path: string): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of createReadStream(path) as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > kubeconfigLimits.sizeBytes)
      throw Object.assign(new Error("file too large"), { code: "EFBIG", syscall: "read" });
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
