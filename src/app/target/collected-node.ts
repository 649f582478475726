// Represents the output of `perennial collect` as a readable node.
import { resolve } from "node:path";
import { Readable } from "node:stream";
import { type CollectedNodeData, parseCollected } from "../../core/checks/collected/collected.ts";
import { formHeadBytes, detectTextForm } from "../../core/formats/text-form.ts";
import { fileAddress } from "../../core/model/address.ts";
import { AppError } from "../../core/model/errors.ts";
import { makeReason } from "../../core/model/reason.ts";
import { openFactsStore } from "../../drivers/files/facts-store.ts";
import { openFileStore } from "../../drivers/files/store.ts";
import { readText } from "../../drivers/files/text-input.ts";
import type { ReadableNode } from "./place.ts";

export interface CollectedNode extends ReadableNode {
  readonly collected: CollectedNodeData;
}

export function isCollected(node: ReadableNode): node is CollectedNode {
  return "collected" in node;
}

/** The maximum input size. A node's facts have about 100 KB, or a few MB with long logs. */
const limitBytes = 64 * 1024 * 1024;

/**
 * Reads a file that the `collect` command wrote.
 * @throws AppError `input-unreadable` if the file is missing, or another file access error
 */
export async function readFacts(path: string): Promise<Uint8Array> {
  const store = openFileStore({ root: "/", node: "local" });
  try {
    const found = await store.read(fileAddress("local", resolve(path)), { limitBytes });
    if (found.state === "absent")
      throw new AppError("input-unreadable", { path, reason: makeReason("no-such-file") });
    return found.bytes;
  } finally {
    store.close();
  }
}

/**
 * Decompresses the output of the `collect` command if it is compressed.
 * @throws AppError `input-packed` for a format that needs another program
 */
export async function unpackedFacts(bytes: Uint8Array, path: string): Promise<Uint8Array> {
  if (detectTextForm(bytes.subarray(0, formHeadBytes)).kind === "text") return bytes;
  const pieces: string[] = [];
  const end = await readText(Readable.from([bytes]), (text) => void pieces.push(text));
  if (end.state !== "foreign") return Buffer.from(pieces.join(""), "utf8");
  if (end.form === "binary" || end.form === "image") return bytes;
  throw new AppError("input-packed", { path, form: end.form });
}

/**
 * Parses the output of the `collect` command into a node whose files can be read. `path` is used in error messages.
 * @throws AppError `facts-damaged`
 */
export function collectedNode(text: Uint8Array, path: string): CollectedNode {
  const collected = parseCollected(text, path);
  return {
    root: "/",
    collected,
    hostName: collected.hostName ?? "node",
    openStore: (node) => openFactsStore(collected, node),
    running: async () => Promise.resolve(collected.running),
  };
}
